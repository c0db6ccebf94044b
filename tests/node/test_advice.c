/* Tests the cases in which a piece of advice must not be given (coord/VITALS.md, "The way out"). */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "coord/way_out.h"
#include "node/backup/config_copy.h"
#include "node/status/concern.h"
#include "node/status/incident.h"
#include "node/status/planned.h"
#include "node/status/status.h"
#include "node/upgrade/situation.h"
#include "tests/node/incident_world.h"

#define FILLER                                                                                     \
    "moniker = \"a node with a name that is much longer than the other lines together\"\n"
#define REMOTE "priv_validator_laddr = \"tcp://10.0.0.1:1\"\n"
#define LOCAL "priv_validator_laddr = \"\"\n"

static char home[] = "/tmp/stagger-advice-XXXXXX";

int __wrap_runtime_pid(const struct runtime *runtime);

int __wrap_runtime_pid(const struct runtime *)
{
    return 0;
}

static int begin_test(void **)
{
    night_begin();
    return 0;
}

static int end_test(void **)
{
    (void)unsetenv("DAEMON_HOME");
    night_end();
    return 0;
}

static bool has_step(const struct problem *problem, const char *part)
{
    for (uint32_t i = 0; i < problem->step_count; i++)
        if (strstr(advice_describe(problem->steps[i]).text, part))
            return true;
    return false;
}

static bool is_advised(const char *part)
{
    struct concerns *all = concerns_collect(night.agent);
    bool is_there = false;
    for (uint32_t i = 0; i < all->count; i++)
        is_there |= has_step(&all->list[i].problem, part);
    free(all);
    return is_there;
}

/* --- the data --- */

static void a_node_on_a_fork_keeps_its_data_in_a_halt(void **)
{
    night.own.conflict = true;
    night.chain.silent[US] = true;
    night_advance(MINUTE_MS);
    assert_true(is_advised("snapshot"));
    night.chain_stopped = true;
    night_advance(2 * MINUTE_MS);
    assert_int_equal(way_out_judge_chain(&night.agent->vitals), WAY_OUT_CHAIN_HALTED);
    assert_false(is_advised("snapshot"));
    assert_true(is_advised("keep its data"));
}

static void a_node_without_an_error_keeps_its_data_with_or_without_peers(void **)
{
    night.cut_off = true;
    night_advance(2 * MINUTE_MS);
    for (uint32_t peers = 0; peers <= 3; peers += 3) {
        tell_peer_count(night.agent, peers);
        assert_false(is_advised("snapshot"));
        assert_true(is_advised("sentries"));
    }
}

/* Writes a file below the home, and gives it this Unix time. */
static void write_file(const char *name, const char *text, int64_t time_ms)
{
    char path[PATH_MAX];
    text_fit(path, sizeof path, "%s/%s", home, name);
    for (char *slash = strchr(path + strlen(home) + 1, '/'); slash;
         slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        (void)mkdir(path, S_IRWXU);
        *slash = '/';
    }
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0 && fclose(file) == 0);
    const struct timespec times[] = {{.tv_sec = time_ms / 1000}, {.tv_sec = time_ms / 1000}};
    assert_int_equal(utimensat(AT_FDCWD, path, times, 0), 0);
}

static void the_wal_of_an_earlier_restore_does_not_return_with_a_remote_signer(void **)
{
    const int64_t block_ms = night.agent->vitals.run.answer.block.time.ms;
    struct problem problem = {};
    char command[PATH_MAX];
    assert_non_null(mkdtemp(home));
    write_file("config/config.toml", REMOTE, block_ms);
    write_file("data/priv_validator_state.json", "{}", block_ms - (9 * MINUTE_MS));
    write_file("data-replaced-1/cs.wal/wal", "old", block_ms - (5 * MINUTE_MS));
    write_file("data-replaced-2/cs.wal/wal", "the votes", block_ms + MINUTE_MS);
    write_file("data-replaced-3/cs.wal/wal", "without them", block_ms + (2 * MINUTE_MS));
    assert_int_equal(setenv("DAEMON_HOME", home, 1), 0);
    situation_advise_on_signing_state(night.agent, &problem);
    assert_int_equal(system(text_fit(command, sizeof command, "rm -r %s", home)), 0);
    assert_true(has_step(&problem, "data-replaced-2/cs.wal"));
}

/* --- the signer --- */

static bool is_put_back(const char *saved, const char *present, const char *line)
{
    char *merged = config_merge_as_it_is("/nowhere", "config.toml", saved, present);
    const bool is_there = merged && strstr(merged, line);
    free(merged);
    return is_there;
}

static void no_file_is_put_back_if_its_signer_is_not_known(void **)
{
    static const char *const cases[][2] = {
        {LOCAL FILLER, "priv_validator_laddr: \"tcp://10.0.0.1:1\"\n" FILLER},
        {LOCAL FILLER, LOCAL FILLER REMOTE},
        {REMOTE FILLER, "priv_validator_laddr \"tcp://10.0.0.1:1\"\n" FILLER},
        {REMOTE FILLER, "an overwritten file\n"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct config_keys keys = {};
        assert_false(is_put_back(cases[i][0], cases[i][1], ""));
        config_list_staying_differences("config.toml", cases[i][0], cases[i][1], &keys);
        assert_true(keys.has_signer);
    }
    assert_true(is_put_back(REMOTE FILLER, "", REMOTE)); /* it is torn */
    assert_true(is_put_back(LOCAL FILLER, "an overwritten file\n", FILLER));
    assert_true(is_put_back(REMOTE FILLER, "# " REMOTE FILLER, FILLER));
    assert_false(is_put_back(REMOTE FILLER, "# " REMOTE FILLER, REMOTE));
}

static void the_operators_check_for_a_second_signer_stays(void **)
{
    const char *const present = "[consensus]\ndouble_sign_check_height = 10\n";
    assert_true(
        is_put_back("[consensus]\ndouble_sign_check_height = 0\n" FILLER, present, present));
}

static void a_maintenance_is_not_to_be_ended_while_the_key_signs_elsewhere(void **)
{
    struct guard_key *key = &night.agent->guard.key;
    world_command(&night.chain, COMMAND_PAUSE, 10 * MINUTE_MS);
    while (world_state(&night.chain) != COORD_OFFLINE)
        night_advance(WORLD_BLOCK_MS);
    assert_non_null(strstr(advice_describe(advise_on_absence(night.agent)).text, "unpause"));
    key->is_local = key->evidence.is_open = true;
    assert_null(strstr(advice_describe(advise_on_absence(night.agent)).text, "unpause"));
}

/* --- the settings of the agent --- */

static void other_nodes_are_not_asked_for_while_they_are_set(void **)
{
    night.reachable = false;
    night.chain_stopped = true;
    night_advance(3 * MINUTE_MS);
    assert_true(is_advised("node of chain.others"));
    assert_false(is_advised("would show"));
}

/* --- the alerts --- */

static void work_explains_no_absence_during_an_incident(void **)
{
    world_command(&night.chain, COMMAND_PAUSE, 10 * MINUTE_MS);
    while (world_state(&night.chain) != COORD_OFFLINE)
        night_advance(WORLD_BLOCK_MS);
    night.chain.node.up = false;
    night.chain.manual = true;
    night_advance(MINUTE_MS);
    assert_int_equal(status_judge_incident(night.agent), INCIDENT_IN_WORK);
    assert_true(planned_explains_absence(night.agent));
    night.agent->alarm.incident.answer = INCIDENT_OUTAGE; /* it has begun before the work */
    assert_false(planned_explains_absence(night.agent));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_test, end_test)
    const struct CMUnitTest tests[] = {
        TEST(a_node_on_a_fork_keeps_its_data_in_a_halt),
        TEST(a_node_without_an_error_keeps_its_data_with_or_without_peers),
        TEST(the_wal_of_an_earlier_restore_does_not_return_with_a_remote_signer),
        cmocka_unit_test(no_file_is_put_back_if_its_signer_is_not_known),
        cmocka_unit_test(the_operators_check_for_a_second_signer_stays),
        TEST(a_maintenance_is_not_to_be_ended_while_the_key_signs_elsewhere),
        TEST(other_nodes_are_not_asked_for_while_they_are_set),
        TEST(work_explains_no_absence_during_an_incident),
    };
#undef TEST
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
