/* Tests that no two lines of `status` contradict each other, whatever happens to the validator. It
 * runs seeded streams of random events, and checks the status after each. STAND_SEED=n runs only
 * that seed and prints its pages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/agent/internal.h"
#include "node/base/quote.h"
#include "node/command/status_check.h"
#include "node/command/status_page.h"
#include "proto/base/text.h"
#include "tests/support/effort.h"
#include "tests/node/desk_world.h"

#define SEEDS 60
#define STEPS 150

static uint64_t current_seed, random_state;
static uint32_t seen[COORD_STATE_COUNT], seen_place, seen_known, seen_still, seen_target, seen_draw;

/* --- random numbers --- */

/* Returns a pseudo-random number from 0 to sides - 1. */
static uint32_t draw_below(uint32_t sides)
{
    uint64_t z = random_state += UINT64_C(0x9e3779b97f4a7c15); /* splitmix64 */
    z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
    return (uint32_t)((z ^ z >> 31) % sides);
}

/* Returns true with a probability of so many thousandths. */
static bool draw_chance(uint32_t of_1000)
{
    return draw_below(1000) < of_1000;
}

/* --- random events --- */

/* Lets each other validator, at random, join, pause, unpause, or stop or resume signing. */
static void randomize_other_validators(struct member_world *w)
{
    for (uint32_t v = 1; v < w->setup.members && w->tx_count + 4 < WORLD_TXS_MAX; v++) {
        if (w->want[v] && draw_chance(60))
            world_join(w, v, 1 + draw_below(9));
        if (w->want[v] && draw_chance(20))
            world_tx(w, v, TX_PAUSE, 0);
        else if (!w->want[v] && draw_chance(150))
            world_tx(w, v, TX_UNPAUSE, 0);
        if (draw_chance(w->silent[v] ? 200 : 8))
            w->silent[v] = !w->silent[v];
    }
}

/* Gives the runtime the target version "v2" if a restart is requested. */
static void set_target_version(void)
{
    struct fault fault;
    if (desk_agent->core.memory.errand == ERRAND_REBOOT)
        assert_true(runtime_aim(desk_agent->runtime, "v2", &fault));
}

/* Gives the agent a random command of its operator. A new restart gets a target version. */
static void send_random_command(struct member_world *w)
{
    static const enum coord_command usual[] = {
        COMMAND_REBOOT, COMMAND_PAUSE,  COMMAND_UNPAUSE, COMMAND_UNPAUSE, COMMAND_CANCEL,
        COMMAND_HOLD,   COMMAND_UNHOLD, COMMAND_UNHOLD,  COMMAND_FORCE,   COMMAND_UNFREEZE};
    static const int64_t works[] = {0, WORLD_WORK_MS, 10 * MINUTE_MS};
    bool wanted = desk_agent->core.memory.errand != ERRAND_NONE;
    world_command(w, usual[draw_below(10)], works[draw_below(3)]);
    desk_changed();
    if (!wanted)
        set_target_version();
}

/* At random, makes our transactions or runtime steps fail, and our node lag, hang or stop
 * signing. */
static void randomize_our_host(struct member_world *w)
{
    if (draw_chance(60))
        world_fate(w, 1 + (enum tx_kind)draw_below(4), 1 + (enum world_fate)draw_below(3),
                   1 + draw_below(3));
    if (draw_chance(40))
        world_fail_step(w, STEP_STOP + (enum coord_step_kind)draw_below(4), draw_below(5));
    if (draw_chance(w->node.catching_up ? 200 : 20))
        w->node.catching_up = !w->node.catching_up;
    if (draw_chance(w->node.stuck ? 200 : 20))
        w->node.stuck = !w->node.stuck;
    if (draw_chance(w->silent[US] ? 200 : 10))
        w->silent[US] = !w->silent[US];
    w->manual = draw_chance(100);
}

/* At random, schedules or clears an upgrade, and pauses, jails, deactivates or releases our
 * validator. */
static void randomize_chain(struct member_world *w)
{
    if (draw_chance(20))
        world_plan(w, (int64_t)draw_below(30) * MINUTE_MS, draw_chance(700));
    else if (draw_chance(60))
        world_event(w, (struct coord_event){.kind = EVENT_PLAN});
    if (draw_chance(8) && w->self.status == COORD_ACTIVE)
        world_tx(w, US, TX_PAUSE, 0);
    if (draw_chance(5) && w->self.status == COORD_ACTIVE && w->want[US]) {
        w->self.status = draw_chance(300) ? COORD_JAILED : COORD_INACTIVE;
        w->self.inactive_until = instant_after(w->time, (int64_t)draw_below(5) * MINUTE_MS);
        world_put(w, US, false);
    } else if (draw_chance(50) && w->self.status == COORD_JAILED) {
        w->self.status = COORD_INACTIVE;
    }
}

/* --- checks of the status --- */

/* Prints the status page, and fails the test with the seed, the block and `what`. */
static void fail_with_status(const json_t *status, const char *what)
{
    status_page(stderr, status);
    fail_msg("seed %llu, block %llu: %s", (unsigned long long)current_seed,
             (unsigned long long)desk_world.height, what);
}

/* Fails the test with the description `what` unless the condition holds. */
static void assert_consistent(const json_t *status, bool holds, const char *what)
{
    if (!holds)
        fail_with_status(status, what);
}

static bool state_sentence_contains(const json_t *status, const char *part)
{
    return strstr(desk_text_in(status, "state_sentence"), part) != NULL;
}

static bool is_json_true(const json_t *status, const char *key)
{
    return json_is_true(json_object_get(status, key));
}

/* Returns our own entry in the status's list of validators that are down, or NULL. */
static const json_t *find_us_among_down(const json_t *status)
{
    const json_t *down = json_object_get(status, "down");
    for (size_t i = 0; i < json_array_size(down); i++)
        if (is_json_true(json_array_get(down, i), "me"))
            return json_array_get(down, i);
    return NULL;
}

/* Checks that the counts, the list of those down and the state sentence agree on who is in the set
 * and signs. */
static void check_set_consistency(const json_t *status)
{
    const json_t *down = json_object_get(status, "down"), *us = find_us_among_down(status);
    bool in_set = is_json_true(status, "in_set"), signing = is_json_true(status, "signing");
    int64_t missing = 0;
    for (size_t i = 0; i < json_array_size(down); i++) {
        const char *why = desk_text_in(json_array_get(down, i), "why");
        missing += strcmp(why, "silent") == 0 || strcmp(why, "going") == 0;
    }
    assert_consistent(
        status, desk_number(status, "live", NULL) + missing == desk_number(status, "members", NULL),
        "members that are not live are listed as down");
    assert_consistent(status, !state_sentence_contains(status, "out of the set") || !in_set,
                      "out of the set and in it");
    assert_consistent(status, !state_sentence_contains(status, "in the set again,") || in_set,
                      "in the set again and not in it");
    assert_consistent(status, !state_sentence_contains(status, "not signing") || !signing,
                      "not signing and signing");
    assert_consistent(status, !state_sentence_contains(status, "and signing") || signing,
                      "signing and not signing");
    assert_consistent(status, !signing || !us, "we sign and are down");
    assert_consistent(status, signing || us, "we do not sign and are not down");
}

/* Checks that the turn's state, queue position, permit and estimated time agree with each other. */
static void check_turn_consistency(const json_t *status)
{
    const char *state = desk_text_in(status, "state"), *from;
    const json_t *estimate = json_object_get(status, "estimate"),
                 *place = json_object_get(status, "place");
    bool wanted = strcmp(desk_text_in(status, "errand"), "none") != 0;
    bool between = strcmp(state, "IDLE") == 0 || strcmp(state, "DONE") == 0;
    bool known = json_is_true(json_object_get(estimate, "known"));
    char before[64];
    assert_consistent(status, !json_is_integer(place) || (wanted && strcmp(state, "WAITING") == 0),
                      "a place in line of who wants none");
    assert_consistent(status, !between || wanted || json_is_null(estimate), "a time for nothing");
    assert_consistent(status, !between || !is_json_true(status, "forced"),
                      "a turn by force while none is under way");
    assert_consistent(status, !known || !is_json_true(status, "still"),
                      "a time on a chain that stands");
    assert_consistent(status,
                      !is_json_true(status, "permit") ||
                          json_integer_value(place) <= desk_number(status, "draw", "permit_count"),
                      "a permit behind the last one");
    seen_known += known;
    seen_still += is_json_true(status, "still");
    if (!json_is_integer(place))
        return;
    seen_place++;
    from = desk_text_in(estimate, "from");
    snprintf(before, sizeof before, "%lld ahead,", (long long)json_integer_value(place) - 1);
    assert_consistent(status,
                      !strstr(from, " ahead,") || strncmp(from, before, strlen(before)) == 0,
                      "another place than that behind those before us");
}

/* Checks that no time is estimated for the turn while a reason prevents it that does not pass by
 * itself. */
static void check_estimate_against_reason(const json_t *status)
{
    static const char *const lasting[] = {"hold",       "frozen",  "store",          "funds",
                                          "not-member", "jailed",  "no-yes-vote",    "window",
                                          "still",      "hours",   "catching-up",    "by-hand",
                                          "silent",     "history", "joins-exhausted"};
    const char *code = desk_text_in(json_object_get(status, "why"), "code");
    bool known = json_is_true(desk_at(status, "estimate", "known"));
    if (!json_is_object(json_object_get(status, "estimate")))
        return;
    for (size_t i = 0; i < sizeof lasting / sizeof *lasting; i++)
        assert_consistent(status, !known || strcmp(code, lasting[i]) != 0,
                          "a time though something stands against it");
    bool held =
        is_json_true(status, "held") && (strcmp(desk_text_in(status, "state"), "WAITING") == 0 ||
                                         strcmp(desk_text_in(status, "state"), "IDLE") == 0);
    assert_consistent(status, !held || !known, "a time for a turn of who is held");
}

/* Checks that a target version is only shown while a restart is requested or running, and not
 * during a rollback. */
static void check_target_consistency(const json_t *status)
{
    const json_t *target = desk_at(status, "runtime", "target");
    const char *step = desk_text_in(json_object_get(status, "runtime"), "step");
    bool reboot = strcmp(desk_text_in(status, "errand"), "reboot") == 0 ||
                  is_json_true(status, "reboot_later");
    assert_consistent(status, !json_is_string(target) || reboot || strcmp(step, "none") != 0,
                      "something to become though nothing is to be done");
    assert_consistent(status, !json_is_string(target) || strcmp(step, "restore") != 0,
                      "something to become while the version before is restored");
    seen_target += json_is_string(target);
}

/* Returns the text that `print` makes of the status. The caller frees it. */
static char *print_to_text(void (*print)(FILE *, const json_t *), const json_t *status)
{
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    print(out, status);
    fclose(out);
    return text;
}

static void print_check_line(FILE *out, const json_t *status)
{
    (void)status_check(out, status);
}

/* Checks that the first line is a verdict that agrees with `--check` and with the lines below
 * it. */
static void check_verdict(const json_t *status, const char *page)
{
    char *check = print_to_text(print_check_line, status);
    assert_consistent(status, text_starts_with(page, "verdict    "), "the verdict comes first");
    const char *verdict = page + strlen("verdict    ");
    bool is_calm = text_starts_with(verdict, "OK: ") || text_starts_with(verdict, "NO ALARM: ");
    assert_consistent(status,
                      is_calm == text_starts_with(check, "OK: ") &&
                          text_starts_with(verdict, "CRITICAL: ") ==
                              text_starts_with(check, "CRITICAL: "),
                      "the verdict is not that of --check");
    assert_consistent(status, !is_calm || !strstr(page, "\nto type "), "calm, with a line to type");
    assert_consistent(status,
                      !text_starts_with(verdict, "OK: this validator is signing") ||
                          (is_json_true(status, "signing") && !is_json_true(status, "still")),
                      "it is called signing, and is not");
    free(check);
}

/* Checks that the terms of draw and gossip appear only in a wait for a turn, or on request. */
static void check_terms(const json_t *status, const char *page)
{
    char *details = print_to_text(status_page_print_details, status);
    bool waits = strcmp(desk_text_in(status, "state"), "WAITING") == 0;
    assert_consistent(status, waits || !strstr(page, "\ndraw "), "a draw that explains no wait");
    assert_consistent(status, !strstr(page, "\ngossip "), "gossip that explains nothing");
    assert_consistent(status, strstr(details, "\ndraw ") && strstr(details, "\ngossip "),
                      "the details lack draw or gossip");
    seen_draw += strstr(page, "\ndraw ") != NULL;
    free(details);
}

/* Checks that the text has no two phrases that exclude each other, and none that is never true. */
static void check_phrases(const json_t *status, const char *page)
{
    static const char *const pairs[][2] = {
        {"\nstate      in the set and signing", "verdict    CRITICAL: "},
        {"and signing", "the node is stopped"},
        {"and signing", "the node is being worked on"},
        {"\npeers ", ", down"},
        {"OK: this validator is signing", "not known to be up"},
        {"in block 0", ""},
        {", or it is not known", ""},
    };
    const json_t *worst = json_array_get(json_object_get(status, "concerns"), 0);
    bool is_about_node = strcmp(desk_text_in(worst, "kind"), "node") == 0;
    for (size_t i = is_about_node ? 0 : 1; i < sizeof pairs / sizeof *pairs; i++)
        assert_consistent(status, !strstr(page, pairs[i][0]) || !strstr(page, pairs[i][1]),
                          pairs[i][0]);
    const char *headline = desk_text_in(status, "headline");
    assert_consistent(status,
                      !strstr(headline, "and signing") ||
                          strcmp(desk_text_in(status, "state"), "OFFLINE") != 0,
                      "the headline calls a stopped node signing");
}

/* Checks that the state, the chain and the reason are on the first screen of the smallest
 * terminal. */
static void check_first_screen(const json_t *status, const char *page)
{
    char *window = NULL;
    size_t size;
    FILE *out = open_memstream(&window, &size);
    (void)status_page_fit_terminal(out, page, 79, 22);
    fclose(out);
    uint32_t rows = 0;
    for (const char *at = window; (at = strchr(at, '\n')); at++)
        rows++;
    assert_consistent(status,
                      rows <= 22 && (strstr(window, "\nstate ") || !strstr(page, "\nstate ")) &&
                          strstr(window, "\nchain "),
                      "the first screen holds state and chain");
    assert_consistent(status,
                      json_is_null(json_object_get(status, "why")) || strstr(window, "\nwhy ") ||
                          !strstr(page, "\nwhy "),
                      "the first screen says why");
    if (getenv("STAND_SEED"))
        printf("%s\n", page);
    free(window);
}

/* Takes the agent's status, counts its state as covered, and runs all consistency checks on it. */
static void check_status(void)
{
    json_t *status = agent_status(desk_agent);
    if (is_json_true(status, "signing")) /* this agent has no feed, which would report that */
        json_object_set_new(status, "node", json_pack("{s:b}", "answers", 1));
    seen[desk_agent->core.memory.state]++;
    check_set_consistency(status);
    check_turn_consistency(status);
    check_estimate_against_reason(status);
    check_target_consistency(status);
    char *page = print_to_text(status_page, status);
    check_verdict(status, page);
    check_terms(status, page);
    check_phrases(status, page);
    check_first_screen(status, page);
    free(page);
    json_decref(status);
}

/* --- runs --- */

/* Pretends that the runtime's note was saved. */
static bool on_runtime_note(void *owner, const char *kept)
{
    (void)owner;
    (void)kept;
    return true;
}

/* Gives the agent a runtime that only remembers the target version. The simulated world performs
 * the steps. */
static void attach_runtime(void)
{
    static const struct life life = {.stage = LIFE_PROVEN};
    static const struct runtime_facts facts = {.life = &life};
    struct settings *settings = (struct settings *)desk_agent->settings;
    struct fault fault;
    assert_true(settings_read_flag(settings, SETTING_RUNTIME_DRIVER, "command", &fault));
    assert_true(settings_read_flag(settings, SETTING_COMMAND_STOP, "/bin/true", &fault));
    assert_true(settings_read_flag(settings, SETTING_COMMAND_REINIT, "/bin/true", &fault));
    assert_true(settings_read_flag(settings, SETTING_COMMAND_START, "/bin/true", &fault));
    const struct runtime_config config = {.loop = desk_agent->loop,
                                          .settings = settings,
                                          .facts = &facts,
                                          .dir = settings_text(settings, SETTING_AGENT_DIR),
                                          .kept = "",
                                          .keep = on_runtime_note};
    desk_agent->runtime = runtime_create(&config, &fault);
    if (!desk_agent->runtime)
        fail_msg("%s", fault.text);
}

/* Runs STEPS blocks with the random events of this seed, and checks the status after each. */
static void run_seed(uint64_t seed)
{
    void *state = NULL;
    current_seed = random_state = seed;
    assert_int_equal(desk_begin(&state), 0);
    attach_runtime();
    struct member_world *w = &desk_world;
    for (int i = 0; i < STEPS; i++) {
        if (draw_chance(150))
            send_random_command(w);
        randomize_our_host(w);
        randomize_chain(w);
        randomize_other_validators(w);
        if (draw_chance(30)) { /* no block for a while */
            world_wait(w, 2 * MINUTE_MS);
            desk_changed();
            check_status();
        }
        desk_blocks(1);
        check_status();
    }
    runtime_destroy(&desk_agent->runtime, false);
    desk_end(&state);
}

static void no_two_lines_contradict_each_other(void **state)
{
    (void)state;
    const char *wanted = getenv("STAND_SEED");
    uint64_t first = wanted ? strtoull(wanted, NULL, 10) : 1;
    for (uint64_t seed = first; seed <= (wanted ? first : SEEDS); seed += ONE_IN(4))
        run_seed(seed);
    if (wanted)
        return;
    for (int i = 0; i < COORD_STATE_COUNT; i++)
        if (seen[i] == 0 && i != COORD_LEFT) /* LEFT ends within the step in which it begins */
            fail_msg("no run came by %s", coord_state_name((enum coord_state)i));
    assert_true(seen_place > 0 && seen_known > 0 && seen_still > 0 && seen_target > 0 &&
                seen_draw > 0);
}

/* A waiting step gets the reason "upgrade" only if an upgrade holds the node. It can also be
 * waiting for a previous step that a command has cut short. */
static void waiting_step_blames_only_a_real_upgrade(void **state)
{
    assert_int_equal(desk_begin(state), 0);
    attach_runtime();
    desk_agent->core.memory.state = COORD_OFFLINE;
    desk_agent->core.memory.errand = ERRAND_REBOOT;
    desk_agent->core.memory.step = STEP_STOP;
    desk_agent->owner.wanted[CAUSE_TURN] = WANT_STOP;
    desk_agent->node.step = STEP_RESTORE;
    desk_agent->node.step_ms = zclock_mono();
    const char *code = status_compute(desk_agent).why.code;
    assert_true(!code || strcmp(code, "upgrade") != 0);
    desk_agent->owner.doing.cause = CAUSE_HEIGHT;
    assert_string_equal(status_compute(desk_agent).why.code, "upgrade");
    runtime_destroy(&desk_agent->runtime, false);
    desk_end(state);
}

/* The latest blocks still have the signature of a node that has just exited. */
static void node_that_is_down_is_not_called_signing(void **state)
{
    assert_int_equal(desk_begin(state), 0);
    attach_runtime();
    desk_blocks(3);
    snprintf(desk_agent->node.trouble, sizeof desk_agent->node.trouble, "simd ended with status 2");
    json_t *status = agent_status(desk_agent);
    char *page = print_to_text(status_page, status);
    assert_true(is_json_true(status, "signing"));
    assert_true(text_starts_with(page, "verdict    CRITICAL: this node is down\n"));
    assert_non_null(strstr(page, "\nstate      in the set, but its node is down\n"));
    assert_null(strstr(page, "signing"));
    free(page);
    json_decref(status);
    runtime_destroy(&desk_agent->runtime, false);
    desk_end(state);
}

/* An agent without an account cannot know how its validator has voted. */
static void pending_plan_claims_no_vote_without_an_account(void **state)
{
    assert_int_equal(desk_begin_open(state), 0);
    json_t *status = agent_status(desk_agent);
    json_object_set_new(status, "account", json_null());
    json_object_set_new(status, "plan", json_pack("{s:b}", "voted_yes", true));
    char *page = print_to_text(status_page, status);
    assert_non_null(strstr(page, "\nupgrade    pending; `stagger chain plan` shows it\n"));
    free(page);
    json_decref(status);
    desk_end(state);
}

/* A terminal cuts no line while the whole text fits, and otherwise its caller is told. */
static void long_line_is_cut_only_without_room(void **state)
{
    char text[400] = "1\n2\n3\n4\n5\n6\n7\n8\nupgrade    ", *window = NULL;
    size_t size, used = strlen(text);
    (void)state;
    for (int i = 0; i < 40; i++)
        used += (size_t)snprintf(text + used, sizeof text - used, "word ");
    snprintf(text + used, sizeof text - used, "reason\n");
    for (int rows = 12; rows <= 24; rows += 12) {
        FILE *out = open_memstream(&window, &size);
        bool fits = status_page_fit_terminal(out, text, 40, rows);
        fclose(out);
        assert_int_equal(fits, rows == 24);
        assert_int_equal(strstr(window, "reason") != NULL, fits);
        free(window);
    }
}

static void quoted_line_loses_only_the_programs_folders(void **state)
{
    char line[] = "/my node/bin/simd: /lib/libc.so.6: no GLIBC_2.38 (required by /v2/bin/simd), "
                  "see /v2/simd.log, /v2/xsimd and http://host/simd";
    (void)state;
    quote_shorten_program_paths(line, "/my node/bin/simd");
    assert_string_equal(line, "simd: /lib/libc.so.6: no GLIBC_2.38 (required by simd), "
                              "see /v2/simd.log, /v2/xsimd and http://host/simd");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(waiting_step_blames_only_a_real_upgrade),
        cmocka_unit_test(node_that_is_down_is_not_called_signing),
        cmocka_unit_test(pending_plan_claims_no_vote_without_an_account),
        cmocka_unit_test(long_line_is_cut_only_without_room),
        cmocka_unit_test(quoted_line_loses_only_the_programs_folders),
        cmocka_unit_test(no_two_lines_contradict_each_other),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
