/* `stagger demo --emergency`: the validators agree on a height without a vote, and each operator
 * runs `stagger upgrade prepare --height`. Too few have the new binary, so the chain stays halted
 * there. The demo then acts as a coordinator: it reads the roll call of
 * `stagger upgrade status --node`, and "calls" the first name on the list, whose operator brings
 * the binary. */
#include <czmq.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sim/demo/internal.h"

#define AHEAD_BLOCKS 30 /* until the height, and for each validator's turn before it: */
#define TURN_BLOCKS 18
#define CALL_MS 5000 /* until an operator answers a call, so that there is time to look */
#define PATIENCE_MS 120000
#define SIGNED_BLOCKS 5 /* after the halt, in which all have to be back */
#define BAR_WIDTH 30

static uint32_t count_needed(const struct demo *demo)
{
    return demo->count * 2 / 3 + 1;
}

static uint32_t count_prepared(const struct demo *demo)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < demo->count; i++)
        count += demo->emergency.has_binary[i];
    return count;
}

static bool bring_binary(struct demo *demo, uint32_t validator)
{
    demo->emergency.has_binary[validator] = true;
    return demo_place_new_version(demo, validator) || demo_fail(demo);
}

/* --- reading the roll call --- */

static bool start_onlooker(struct demo *demo)
{
    char url[DEMO_WEB_MAX], log[DEVNET_PATH_MAX];
    char *words[] = {"stagger", "upgrade", "status", "--watch", "--json", "--node", url, NULL};
    (void)snprintf(url, sizeof url, "http://127.0.0.1:%u", demo->base_port);
    (void)snprintf(log, sizeof log, "%.800s/roll-call.log", demo->dir);
    return demo_child_start(&demo->emergency.onlooker, words, log, &demo->fault) || demo_fail(demo);
}

/* Reads the onlooker's new lines, and keeps the roll call of the last one if it has sums. */
static void read_roll_call(struct demo_emergency *emergency)
{
    FILE *log = fopen(emergency->onlooker.log, "re");
    char *line = NULL;
    size_t room = 0;
    ssize_t size = 0;
    if (!log)
        return;
    (void)fseek(log, emergency->read_bytes, SEEK_SET);
    while ((size = getline(&line, &room, log)) > 0 && line[size - 1] == '\n') {
        json_t *status = json_loads(line, 0, NULL), *call = json_object_get(status, "roll_call");
        emergency->read_bytes += size;
        json_decref(emergency->roll_call);
        emergency->roll_call = json_object_get(call, "missing") ? json_incref(call) : NULL;
        json_decref(status);
    }
    free(line);
    (void)fclose(log);
}

/* Returns the number of the validator at this place in the list of missing ones, or demo->count. */
static uint32_t find_missing_validator(const struct demo *demo, size_t place)
{
    const json_t *who =
        json_array_get(json_object_get(demo->emergency.roll_call, "missing"), place);
    const char *moniker = json_string_value(json_object_get(who, "moniker"));
    for (uint32_t i = 0; moniker && i < demo->count; i++)
        if (strcmp(demo->net.genesis.validators[i].moniker, moniker) == 0)
            return i;
    return demo->count;
}

/* Returns whether the roll call names exactly the validators that lack the binary. */
static bool is_roll_call_right(const struct demo *demo)
{
    size_t missing = json_array_size(json_object_get(demo->emergency.roll_call, "missing"));
    for (size_t place = 0; place < missing; place++) {
        uint32_t validator = find_missing_validator(demo, place);
        if (validator == demo->count || demo->emergency.has_binary[validator])
            return false;
    }
    return missing > 0 && missing == demo->count - count_prepared(demo);
}

/* --- the phases --- */

void demo_emergency_begin(struct demo *demo)
{
    struct demo_emergency *emergency = &demo->emergency;
    int64_t blocks = AHEAD_BLOCKS + (int64_t)TURN_BLOCKS * demo->count;
    uint32_t prompt = count_needed(demo) > 4 ? count_needed(demo) - 3 : 1;
    emergency->height = judge_head(demo->judge) + blocks;
    demo->limit_ms = zclock_mono() + 2 * blocks * (int64_t)demo->options.number[DEMO_BLOCK_TIME] +
                     PATIENCE_MS + (int64_t)demo->count * CALL_MS;
    demo->phase = DEMO_AGREEING;
    for (uint32_t i = 0; i < prompt && !demo->failed; i++)
        (void)bring_binary(demo, i);
    if (!demo->failed)
        (void)start_onlooker(demo);
}

void demo_emergency_agree(struct demo *demo)
{
    char height[24];
    const char *const words[] = {"upgrade",  "prepare", "--name", DEMO_VERSION_NEW,
                                 "--height", height,    NULL};
    (void)snprintf(height, sizeof height, "%" PRId64, demo->emergency.height);
    for (uint32_t i = 0; i < demo->count && !demo->failed; i++)
        (void)demo_order(demo, i, words);
    if (judge_head(demo->judge) >= demo->emergency.height)
        demo->phase = DEMO_CALLING;
}

/* Calls the first validator on the list, a while after the roll call has shown the last one
 * back. */
static void call_next_operator(struct demo *demo)
{
    struct demo_emergency *emergency = &demo->emergency;
    if (!is_roll_call_right(demo)) {
        emergency->call_ms = 0;
    } else if (emergency->call_ms == 0) {
        emergency->call_ms = zclock_mono() + CALL_MS;
    } else if (zclock_mono() >= emergency->call_ms) {
        emergency->calls++;
        (void)bring_binary(demo, find_missing_validator(demo, 0));
    }
}

void demo_emergency_call(struct demo *demo)
{
    struct demo_emergency *emergency = &demo->emergency;
    int64_t head = judge_head(demo->judge);
    read_roll_call(emergency);
    if (head <= emergency->height) {
        call_next_operator(demo);
        return;
    }
    if (emergency->resumed_with == 0)
        emergency->resumed_with = count_prepared(demo);
    for (uint32_t i = 0; i < demo->count && !demo->failed; i++)
        if (!emergency->has_binary[i])
            (void)bring_binary(demo, i);
    if (head > emergency->height + SIGNED_BLOCKS && judge_all_live(demo->judge) &&
        demo_versions_new(demo) == demo->count)
        demo->phase = DEMO_OVER;
}

/* --- in words --- */

void demo_emergency_describe_node(const struct demo *demo, uint32_t validator,
                                  char text[DEMO_DOING_MAX])
{
    const struct demo_node *node = &demo->nodes[validator];
    const struct judge_turn turn = judge_turn(demo->judge, validator);
    bool has_binary = demo->emergency.has_binary[validator];
    const char *doing = "waits for a turn, to set its halt-height";
    if (strcmp(node->version, DEMO_VERSION_NEW) == 0)
        doing = "runs " DEMO_VERSION_NEW;
    else if (demo->phase != DEMO_AGREEING)
        doing = has_binary ? "has halted, and its agent installs " DEMO_VERSION_NEW
                           : "has halted without the new binary";
    else if (turn.back)
        doing = has_binary ? "armed, and has the new binary" : "armed, but has no new binary";
    else if (turn.paused.n > 0)
        doing = "restarts with its halt-height";
    (void)snprintf(text, DEMO_DOING_MAX, "%s", doing);
}

void demo_emergency_describe(const struct demo *demo, char text[DEMO_DOING_MAX])
{
    const json_t *call = demo->emergency.roll_call;
    json_int_t back = json_integer_value(json_object_get(call, "back"));
    json_int_t total = json_integer_value(json_object_get(call, "total"));
    uint32_t first = find_missing_validator(demo, 0);
    char bar[BAR_WIDTH + 1] = "";
    *text = '\0';
    if (demo->phase == DEMO_AGREEING)
        (void)snprintf(text, DEMO_DOING_MAX, "the chain will halt after block %" PRId64,
                       demo->emergency.height);
    if (total == 0 || first == demo->count)
        return;
    for (int i = 0; i < BAR_WIDTH; i++)
        bar[i] = i * total < back * BAR_WIDTH ? '#' : '-';
    (void)snprintf(text, DEMO_DOING_MAX, "roll call [%.20s|%s] %d %% back; call %.24s", bar,
                   bar + 2 * BAR_WIDTH / 3, (int)(100 * back / total),
                   demo->net.genesis.validators[first].moniker);
}

/* --- the end --- */

bool demo_emergency_end(struct demo *demo)
{
    const struct demo_emergency *emergency = &demo->emergency;
    uint32_t upgraded = demo_versions_new(demo), needed = count_needed(demo);
    bool has_resumed = emergency->resumed_with > 0;
    bool all_sign = has_resumed && judge_all_live(demo->judge) && upgraded == demo->count;
    bool good = all_sign && emergency->calls > 0 && emergency->resumed_with == needed;
    printf("\n%s of it is true, judged from the chain's own blocks:\n", good ? "All" : "Not all");
    demo_finding(demo, emergency->calls > 0, "roll call",
                 "it named exactly the validators without %s before each of %u calls",
                 DEMO_VERSION_NEW, emergency->calls);
    if (has_resumed)
        demo_finding(demo, emergency->resumed_with == needed, "resumed",
                     "block %" PRId64 " came when %u of %u had %s; %u are more than two thirds",
                     emergency->height + 1, emergency->resumed_with, demo->count, DEMO_VERSION_NEW,
                     needed);
    else
        demo_finding(demo, false, "resumed", "block %" PRId64 " has not come",
                     emergency->height + 1);
    demo_finding(demo, all_sign, "upgraded", "%u of %u nodes show %s on their RPC, and %u sign",
                 upgraded, demo->count, DEMO_VERSION_NEW,
                 has_resumed ? judge_live(demo->judge) : 0);
    if (!demo->remove)
        printf("\nEverything else: %s\n", demo->dir);
    (void)fflush(stdout);
    return good;
}
