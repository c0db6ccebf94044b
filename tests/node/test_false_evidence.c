/* Tests that a fact is not taken for a different one that it resembles: late votes for none, one
 * validator's signatures for another's, or an earlier turn's failure for the latest's. */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/agent/internal.h"
#include "node/agent/role.h"
#include "node/base/file.h"
#include "tests/node/incident_world.h"

int __wrap_runtime_pid(const struct runtime *runtime);

int __wrap_runtime_pid(const struct runtime *runtime)
{
    (void)runtime;
    return 0;
}

static int begin_test(void **state)
{
    (void)state;
    night_begin();
    return 0;
}

static int end_test(void **state)
{
    (void)state;
    night_end();
    return 0;
}

static void write_signing_state(uint64_t height)
{
    static const char config[] = "priv_validator_state_file = \"state.json\"\n";
    const char *home = agent_dir(night.agent);
    char state[80], folder[FILE_PATH_MAX];
    struct fault fault;
    text_fit(folder, sizeof folder, "%s/config", home);
    (void)mkdir(folder, S_IRWXU);
    text_fit(state, sizeof state, "{\"height\": \"%" PRIu64 "\"}", height);
    assert_true(file_save(folder, "config.toml", config, strlen(config), &fault));
    assert_true(file_save(home, "state.json", state, strlen(state), &fault));
    assert_true(settings_read_flag((struct settings *)night.agent->settings, SETTING_PROCESS_HOME,
                                   home, &fault));
}

static void remove_node_settings(void)
{
    char folder[FILE_PATH_MAX];
    text_fit(folder, sizeof folder, "%s/config", agent_dir(night.agent));
    assert_true(file_remove(folder, "config.toml"));
    assert_int_equal(rmdir(folder), 0);
}

static void two_late_votes_on_an_idle_chain_prove_no_mute_node(void **state)
{
    struct agent *agent = night.agent;
    (void)state;
    night.chain.silent[US] = true;
    night_advance(WORLD_BLOCK_MS);
    const struct height head = view_head(night.chain.view);
    agent->writer.empty_block_ms = 10 * MINUTE_MS;
    writer_refresh_facts(agent);
    tell_event(agent,
               (struct vitals_event){.kind = VITALS_LATEST_COMMIT, .block.dated.height = head.n});
    assert_true(vitals_is_node_mute(&agent->vitals));
    assert_false(vitals_is_absence_proven(&agent->vitals));
    tell_event(agent,
               (struct vitals_event){.kind = VITALS_COMPLAINT, .complaint.line = "timed out"});
    assert_true(vitals_is_absence_proven(&agent->vitals));
    tell_event(agent, (struct vitals_event){.kind = VITALS_COMPLAINT, .complaint.line = ""});
    write_signing_state(head.n);
    writer_refresh_facts(agent);
    assert_false(vitals_is_absence_proven(&agent->vitals));
    write_signing_state(head.n - 2);
    writer_refresh_facts(agent);
    assert_true(vitals_is_absence_proven(&agent->vitals));
    remove_node_settings();
}

static enum role_doubt find_doubt_after(int64_t ms)
{
    night_advance(ms);
    agent_role_poll(night.agent);
    return night.agent->role.doubt;
}

static void a_namesake_that_signs_excuses_no_validator_of_the_account(void **state)
{
    struct query_record records[] = {{.moniker = "v0"}, {.moniker = "own", .account = {7}}};
    struct agent *agent = night.agent;
    (void)state;
    for (uint32_t i = 0; i < 2; i++)
        memcpy(records[i].consensus, view_validator(night.chain.view, i + 1)->address,
               ADDRESS_SIZE);
    memset(night.own.address, 0xEE, ADDRESS_SIZE);
    agent->self.is_follower = agent->self.has_seen_namesake = true;
    agent->self.signer = (struct signer *)records; /* nothing is signed */
    memcpy(agent->self.account, records[1].account, ACCOUNT_ADDRESS_SIZE);
    night.facts->records = records;
    night.facts->record_count = 2;
    enum role_doubt while_signing = find_doubt_after(30000);
    night.chain.silent[2] = true;
    enum role_doubt while_silent = find_doubt_after(30000);
    records[0].moniker[0] = '\0'; /* so the one that was seen to sign is the account's */
    enum role_doubt without_namesake = find_doubt_after(30000);
    night.facts->records = NULL;
    night.facts->record_count = 0;
    assert_int_equal(while_signing, DOUBT_NONE);
    assert_int_equal(while_silent, DOUBT_NAMESAKE);
    assert_int_equal(without_namesake, DOUBT_NONE);
}

static void an_earlier_failure_is_not_that_of_a_cancelled_upgrade(void **state)
{
    struct agent *agent = night.agent;
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    struct request *request = &agent->owner.requests.list[agent->owner.requests.count++];
    (void)state;
    text_fit(rolling->name, sizeof rolling->name, "v2");
    rolling->stage = ROLLING_ASKED;
    agent->core.memory.failed = true;
    *request = (struct request){.id = 1, .version = "v2", .stage = REQUEST_FAILED};
    assert_false(rolling_is_pending(agent));
    request->stage = REQUEST_CANCELLED;
    assert_true(rolling_is_pending(agent));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_test, end_test)
    const struct CMUnitTest tests[] = {
        TEST(two_late_votes_on_an_idle_chain_prove_no_mute_node),
        TEST(a_namesake_that_signs_excuses_no_validator_of_the_account),
        TEST(an_earlier_failure_is_not_that_of_a_cancelled_upgrade),
    };
#undef TEST
    return cmocka_run_group_tests(tests, NULL, NULL);
}
