/* No two lines of `status` contradict each other, whatever happens to the validator: seeded random streams of events,
 * and behind each of them the answer is compared with itself. STAND_SEED=n runs that one alone and prints its pages.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/agent/internal.h"
#include "node/command/status_page.h"
#include "tests/effort.h"
#include "tests/node/desk_world.h"

#define SEEDS 60
#define STEPS 150

static uint64_t running, chance_state;
static uint32_t seen[COORD_STATE_COUNT], seen_place, seen_known, seen_still, seen_target;

/* --- chance --- */

static uint32_t roll(uint32_t sides)
{
    uint64_t z = chance_state += UINT64_C(0x9e3779b97f4a7c15); /* splitmix64 */
    z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
    return (uint32_t)((z ^ z >> 31) % sides);
}

static bool chance(uint32_t of_1000)
{
    return roll(1000) < of_1000;
}

/* --- what happens --- */

static void others_act(struct member_world *w)
{
    for (uint32_t v = 1; v < w->setup.members && w->tx_count + 4 < WORLD_TXS_MAX; v++) {
        if (w->want[v] && chance(60))
            world_join(w, v, 1 + roll(9));
        if (w->want[v] && chance(20))
            world_tx(w, v, TX_PAUSE, 0);
        else if (!w->want[v] && chance(150))
            world_tx(w, v, TX_UNPAUSE, 0);
        if (chance(w->silent[v] ? 200 : 8))
            w->silent[v] = !w->silent[v];
    }
}

static void aim(void)
{
    struct fault fault;
    if (desk_agent->core.memory.errand == ERRAND_REBOOT)
        assert_true(runtime_aim(desk_agent->runtime, "v2", &fault));
}

static void command(struct member_world *w)
{
    static const enum coord_command usual[] = {
        COMMAND_REBOOT, COMMAND_PAUSE,  COMMAND_UNPAUSE, COMMAND_UNPAUSE, COMMAND_CANCEL,
        COMMAND_HOLD,   COMMAND_UNHOLD, COMMAND_UNHOLD,  COMMAND_FORCE,   COMMAND_UNFREEZE};
    static const int64_t works[] = {0, WORLD_WORK_MS, 10 * MINUTE_MS};
    bool wanted = desk_agent->core.memory.errand != ERRAND_NONE;
    world_command(w, usual[roll(10)], works[roll(3)]);
    desk_changed();
    if (!wanted)
        aim();
}

static void host_acts(struct member_world *w)
{
    if (chance(60))
        world_fate(w, 1 + (enum tx_kind)roll(4), 1 + (enum world_fate)roll(3), 1 + roll(3));
    if (chance(40))
        world_fail_step(w, STEP_STOP + (enum coord_step_kind)roll(4), roll(5));
    if (chance(w->node.catching_up ? 200 : 20))
        w->node.catching_up = !w->node.catching_up;
    if (chance(w->node.stuck ? 200 : 20))
        w->node.stuck = !w->node.stuck;
    if (chance(w->silent[US] ? 200 : 10))
        w->silent[US] = !w->silent[US];
    w->manual = chance(100);
}

static void chain_acts(struct member_world *w)
{
    if (chance(20))
        world_plan(w, (int64_t)roll(30) * MINUTE_MS, chance(700));
    else if (chance(60))
        world_event(w, (struct coord_event){.kind = EVENT_PLAN});
    if (chance(8) && w->self.status == COORD_ACTIVE)
        world_tx(w, US, TX_PAUSE, 0);
    if (chance(5) && w->self.status == COORD_ACTIVE && w->want[US]) {
        w->self.status = chance(300) ? COORD_JAILED : COORD_INACTIVE;
        w->self.inactive_until = instant_after(w->time, (int64_t)roll(5) * MINUTE_MS);
        world_put(w, US, false);
    } else if (chance(50) && w->self.status == COORD_JAILED) {
        w->self.status = COORD_INACTIVE;
    }
}

/* --- what is told --- */

static void fail_with(const json_t *s, const char *what)
{
    status_page(stderr, s);
    fail_msg("seed %llu, block %llu: %s", (unsigned long long)running,
             (unsigned long long)desk_world.height, what);
}

static void claim(const json_t *s, bool holds, const char *what)
{
    if (!holds)
        fail_with(s, what);
}

static bool says(const json_t *s, const char *part)
{
    return strstr(desk_text_in(s, "state_sentence"), part) != NULL;
}

static bool is_true(const json_t *s, const char *key)
{
    return json_is_true(json_object_get(s, key));
}

static const json_t *ourselves_down(const json_t *s)
{
    const json_t *down = json_object_get(s, "down");
    for (size_t i = 0; i < json_array_size(down); i++)
        if (is_true(json_array_get(down, i), "me"))
            return json_array_get(down, i);
    return NULL;
}

static void compare_set(const json_t *s)
{
    const json_t *down = json_object_get(s, "down"), *us = ourselves_down(s);
    bool in_set = is_true(s, "in_set"), signing = is_true(s, "signing");
    int64_t missing = 0;
    for (size_t i = 0; i < json_array_size(down); i++) {
        const char *why = desk_text_in(json_array_get(down, i), "why");
        missing += strcmp(why, "silent") == 0 || strcmp(why, "going") == 0;
    }
    claim(s, desk_number(s, "live", NULL) + missing == desk_number(s, "members", NULL),
          "members that are not live are listed as down");
    claim(s, !says(s, "out of the set") || !in_set, "out of the set and in it");
    claim(s, !says(s, "in the set again,") || in_set, "in the set again and not in it");
    claim(s, !says(s, "not signing") || !signing, "not signing and signing");
    claim(s, !says(s, "and signing") || signing, "signing and not signing");
    claim(s, !signing || !us, "we sign and are down");
    claim(s, signing || us, "we do not sign and are not down");
}

static void compare_turn(const json_t *s)
{
    const char *state = desk_text_in(s, "state"), *from;
    const json_t *estimate = json_object_get(s, "estimate"), *place = json_object_get(s, "place");
    bool wanted = strcmp(desk_text_in(s, "errand"), "none") != 0;
    bool between = strcmp(state, "IDLE") == 0 || strcmp(state, "DONE") == 0;
    bool known = json_is_true(json_object_get(estimate, "known"));
    char before[64];
    claim(s, !json_is_integer(place) || (wanted && strcmp(state, "WAITING") == 0),
          "a place in line of who wants none");
    claim(s, !between || wanted || json_is_null(estimate), "a time for nothing");
    claim(s, !between || !is_true(s, "forced"), "a turn by force while none is under way");
    claim(s, !known || !is_true(s, "still"), "a time on a chain that stands");
    claim(s,
          !is_true(s, "permit") ||
              json_integer_value(place) <= desk_number(s, "draw", "permit_count"),
          "a permit behind the last one");
    seen_known += known;
    seen_still += is_true(s, "still");
    if (!json_is_integer(place))
        return;
    seen_place++;
    from = desk_text_in(estimate, "from");
    snprintf(before, sizeof before, "%lld ahead,", (long long)json_integer_value(place) - 1);
    claim(s, !strstr(from, " ahead,") || strncmp(from, before, strlen(before)) == 0,
          "another place than that behind those before us");
}

/* Whatever stands under "why" and does not pass by itself keeps a time from being told. */
static void compare_why(const json_t *s)
{
    static const char *const lasting[] = {"hold",       "frozen",  "store",          "funds",
                                          "not-member", "jailed",  "no-yes-vote",    "window",
                                          "still",      "hours",   "catching-up",    "by-hand",
                                          "silent",     "history", "joins-exhausted"};
    const char *code = desk_text_in(json_object_get(s, "why"), "code");
    bool known = json_is_true(desk_at(s, "estimate", "known"));
    if (!json_is_object(json_object_get(s, "estimate")))
        return;
    for (size_t i = 0; i < sizeof lasting / sizeof *lasting; i++)
        claim(s, !known || strcmp(code, lasting[i]) != 0,
              "a time though something stands against it");
    bool held = is_true(s, "held") && (strcmp(desk_text_in(s, "state"), "WAITING") == 0 ||
                                       strcmp(desk_text_in(s, "state"), "IDLE") == 0);
    claim(s, !held || !known, "a time for a turn of who is held");
}

static void compare_target(const json_t *s)
{
    const json_t *target = desk_at(s, "runtime", "target");
    const char *step = desk_text_in(json_object_get(s, "runtime"), "step");
    bool reboot = strcmp(desk_text_in(s, "errand"), "reboot") == 0 || is_true(s, "reboot_later");
    claim(s, !json_is_string(target) || reboot || strcmp(step, "none") != 0,
          "something to become though nothing is to be done");
    claim(s, !json_is_string(target) || strcmp(step, "restore") != 0,
          "something to become while the version before is restored");
    seen_target += json_is_string(target);
}

/* The first lines are there whole on the smallest terminal, and as `status` prints them. */
static void compare_page(const json_t *s)
{
    char *page = NULL, *window = NULL;
    size_t size;
    FILE *out = open_memstream(&page, &size);
    status_page(out, s);
    fclose(out);
    out = open_memstream(&window, &size);
    (void)status_fit(out, page, 79, 22);
    fclose(out);
    uint32_t rows = 0;
    for (const char *at = window; (at = strchr(at, '\n')); at++)
        rows++;
    claim(s, rows <= 22 && strstr(window, "\nstate ") && strstr(window, "\nchain "),
          "the first screen holds state and chain");
    claim(s,
          json_is_null(json_object_get(s, "why")) || strstr(window, "\nwhy ") ||
              strstr(window, "\ncritical ") || strstr(window, "\nwarning "),
          "the first screen says why");
    if (getenv("STAND_SEED"))
        printf("%s\n", page);
    free(page);
    free(window);
}

static void compare(void)
{
    json_t *s = agent_status(desk_agent);
    seen[desk_agent->core.memory.state]++;
    compare_set(s);
    compare_turn(s);
    compare_why(s);
    compare_target(s);
    compare_page(s);
    json_decref(s);
}

/* --- runs --- */

static bool keep(void *owner, const char *kept)
{
    (void)owner;
    (void)kept;
    return true;
}

/* It does nothing here but to remember what the node is to become: the world does the steps. */
static void give_runtime(void)
{
    static const struct runtime_facts facts = {.height = 0};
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
                                          .keep = keep};
    desk_agent->runtime = runtime_create(&config, &fault);
    if (!desk_agent->runtime)
        fail_msg("%s", fault.text);
}

static void run(uint64_t seed)
{
    void *state = NULL;
    running = chance_state = seed;
    assert_int_equal(desk_begin(&state), 0);
    give_runtime();
    struct member_world *w = &desk_world;
    for (int i = 0; i < STEPS; i++) {
        if (chance(150))
            command(w);
        host_acts(w);
        chain_acts(w);
        others_act(w);
        if (chance(30)) { /* no block for a while */
            world_wait(w, 2 * MINUTE_MS);
            desk_changed();
            compare();
        }
        desk_blocks(1);
        compare();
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
        run(seed);
    if (wanted)
        return;
    for (int i = 0; i < COORD_STATE_COUNT; i++)
        if (seen[i] == 0 && i != COORD_LEFT) /* which ends with the step that it begins in */
            fail_msg("no run came by %s", coord_state_name((enum coord_state)i));
    assert_true(seen_place > 0 && seen_known > 0 && seen_still > 0 && seen_target > 0);
}

/* A step may also wait for the one before it, which a command has cut short. */
static void only_an_upgrade_is_called_one(void **state)
{
    assert_int_equal(desk_begin(state), 0);
    give_runtime();
    desk_agent->core.memory.state = COORD_OFFLINE;
    desk_agent->core.memory.errand = ERRAND_REBOOT;
    desk_agent->core.memory.step = desk_agent->node.waits = STEP_STOP;
    desk_agent->node.step = STEP_RESTORE;
    desk_agent->node.step_ms = zclock_mono();
    const char *code = agent_stand(desk_agent).why.code;
    assert_true(!code || strcmp(code, "upgrade") != 0);
    desk_agent->node.holder = HELD_BY_UPGRADE;
    assert_string_equal(agent_stand(desk_agent).why.code, "upgrade");
    runtime_destroy(&desk_agent->runtime, false);
    desk_end(state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_an_upgrade_is_called_one),
        cmocka_unit_test(no_two_lines_contradict_each_other),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
