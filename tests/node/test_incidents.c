/* Tests what an operator reads during an incident. The tables in incidents_*.c describe each
 * incident by what happens, and by what an informed colleague would say about it in ten seconds.
 * All five outputs must say that, and nothing else, within a minute of its start. They must be calm
 * before it, and again a minute after its end, apart from a closing message.
 *
 *     test_incidents            runs all incidents
 *     test_incidents signer     runs those whose name contains this word, and prints the outputs
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/agent/desk.h"
#include "node/status/concern.h"
#include "node/command/status_check.h"
#include "node/upgrade/internal.h"
#include "tests/node/incidents.h"
#include "tests/node/lines.h"

static const struct night *const tables[] = {nights_of_validator, nights_of_network,
                                             nights_of_upgrade};
static const char *name_filter;      /* from the command line */
static const struct night *incident; /* the one that is running */
static const char *when;
static uint32_t failures;
static const char *const moments[] = {"after a minute", "ten minutes later",
                                      "as a new agent has it"};

int __wrap_runtime_pid(const struct runtime *runtime);

int __wrap_runtime_pid(const struct runtime *runtime)
{
    (void)runtime;
    return 0;
}

/* Prints `status`, the line of `status --check` and all messages that were sent. */
static void print_outputs(FILE *out, const struct night_outputs *outputs)
{
    char line[MESSAGE_TEXT_MAX];
    fprintf(out, "%s%s", outputs->text, outputs->check);
    for (uint32_t i = 0; i < night.sent_count; i++)
        fprintf(out, "sent       %s\n", message_format_line(&night.sent[i], line, sizeof line));
    fputc('\n', out);
}

/* --- expectations --- */

/* Counts a failure unless `good`, and prints it with the outputs. Returns `good`. */
__attribute__((format(printf, 3, 4))) static bool expect_that(const struct night_outputs *outputs,
                                                              bool good, const char *format, ...)
{
    char text[2000];
    va_list list;
    if (good)
        return true;
    va_start(list, format);
    vsnprintf(text, sizeof text, format, list);
    va_end(list);
    fprintf(stderr, "%s, %s: %s\n", incident->name, when, text);
    print_outputs(stderr, outputs);
    failures++;
    return false;
}

/* Returns the string object[key], or "" if there is none. */
static const char *get_json_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text ? text : "";
}

/* Expects the gauge stagger_concern to show this incident's level for its kind and 0 for all
 * others. With NULL, all must be 0. */
static void expect_metrics(const struct night_outputs *outputs, const struct night *one)
{
    for (enum message_kind kind = 0; kind < MESSAGE_TEST; kind++) {
        char series[80];
        int value = one && kind == one->kind ? (int)one->level + 1 : 0;
        snprintf(series, sizeof series, "stagger_concern{kind=\"%s\",", message_kind_name(kind));
        const char *line = strstr(outputs->metrics, series);
        if (!one || !one->allows_more || value)
            expect_that(outputs, line && strchr(line, '\n')[-1] == '0' + value,
                        "metrics lack %s with %d", series, value);
    }
}

/* Expects the web page to have the same headline, concerns and past concerns as `status`. */
static void expect_page_matches_status(const struct night_outputs *outputs)
{
    static const char *const keys[] = {"verdict", "headline", "concerns", "past"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        expect_that(outputs,
                    json_equal(json_object_get(outputs->page, keys[i]),
                               json_object_get(outputs->status, keys[i])),
                    "the page has another %s", keys[i]);
}

/* Expects that the text of `status` has no two phrases that exclude each other. */
static void expect_no_contradiction(const struct night_outputs *outputs)
{
    static const char *const pairs[][2] = {
        {"and signing", "CRITICAL: this node is down"},
        {"and signing", "CRITICAL: this node hangs"},
        {"and signing", "CRITICAL: this node does not answer"},
        {"is signing blocks", "in the set, but"},
        {"can no longer be abandoned", "can be rolled back"},
        {"goes as planned", "does not work here"},
        {"goes as planned", "has exited"},
        {"goes as planned", "CRITICAL: its node is stuck"},
    };
    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++)
        expect_that(outputs,
                    !strstr(outputs->text, pairs[i][0]) || !strstr(outputs->text, pairs[i][1]),
                    "\"%s\" is said next to \"%s\"", pairs[i][0], pairs[i][1]);
}

/* Expects the text to have the first problem's command, and no command twice. */
static void expect_commands_once(const struct night_outputs *outputs)
{
    const json_t *first = json_array_get(json_object_get(outputs->status, "concerns"), 0);
    const char *remedy = get_json_text(first, "remedy"), *close;
    char command[MESSAGE_TEXT_MAX];
    if (*remedy && strcmp(get_json_text(first, "level"), "info") != 0) {
        snprintf(command, sizeof command, "\nto type    %s\n", remedy);
        expect_that(outputs, strstr(outputs->text, command), "the line to type is missing");
        snprintf(command, sizeof command, "`%s`", remedy);
        expect_that(outputs, !strstr(outputs->text, command), "%s is said twice", command);
    }
    for (const char *open = outputs->text;
         (open = strchr(open, '`')) && (close = strchr(open + 1, '`')); open = close + 1) {
        snprintf(command, sizeof command, "%.*s", (int)(close + 1 - open), open);
        expect_that(outputs, !strchr(command, ' ') || !strstr(close, command), "%s is said twice",
                    command);
    }
}

/* Expects that no output reports a concern. */
static void expect_calm(const struct night_outputs *outputs)
{
    expect_that(outputs, json_array_size(json_object_get(outputs->status, "concerns")) == 0,
                "something is told");
    expect_that(outputs,
                incident->before || strcmp(get_json_text(outputs->status, "headline"),
                                           "in the set and signing") == 0,
                "the headline is: %s", get_json_text(outputs->status, "headline"));
    expect_that(outputs, outputs->level == CHECK_OK, "--check ends with %d", outputs->level);
    expect_metrics(outputs, NULL);
    expect_page_matches_status(outputs);
}

/* Expects that the incident is over, and that only the info about what follows as planned is
 * shown. */
static void expect_follow_up_info(const struct night_outputs *outputs)
{
    const json_t *list = json_object_get(outputs->status, "concerns"),
                 *first = json_array_get(list, 0);
    expect_that(outputs,
                json_array_size(list) == 1 && strcmp(get_json_text(first, "level"), "info") == 0,
                "something else is told");
    expect_that(outputs, strstr(get_json_text(first, "text"), incident->then), "\"%s\" is not said",
                incident->then);
    expect_that(outputs, outputs->level == CHECK_OK, "--check ends with %d", outputs->level);
    expect_page_matches_status(outputs);
}

/* Expects the texts that the incident requires, and not the one that it forbids. */
static void expect_wording(const struct night_outputs *outputs, const char *headline,
                           const char *text)
{
    for (int i = 0; i < 3 && incident->says[i]; i++)
        expect_that(outputs, strstr(headline, incident->says[i]) || strstr(text, incident->says[i]),
                    "\"%s\" is not said", incident->says[i]);
    if (incident->until_restart && strcmp(when, moments[2]) != 0)
        expect_that(outputs, strstr(text, incident->until_restart), "\"%s\" is not said",
                    incident->until_restart);
    if (incident->never)
        expect_that(outputs,
                    !strstr(outputs->text, incident->never) &&
                        !strstr(outputs->check, incident->never),
                    "\"%s\" is said", incident->never);
}

/* Remembers since when the concern is shown, and expects a restarted agent to show the same
 * time. */
static void expect_start_time_survives_restart(const struct night_outputs *outputs,
                                               const char *since)
{
    static char before[40];
    if (strcmp(when, moments[2]) == 0)
        expect_that(outputs, strcmp(since, before) == 0, "it has stood since %s, and not %s",
                    before, since);
    snprintf(before, sizeof before, "%s", since);
}

/* Expects every output but the messages to report the incident, with its kind, level, wording and
 * remedy. */
static void expect_incident_reported(const struct night_outputs *outputs)
{
    static const enum check_level levels[] = {CHECK_OK, CHECK_WARNING, CHECK_WARNING,
                                              CHECK_CRITICAL};
    static const char *const whose[] = {"validator", "upgrade", "network"};
    const json_t *list = json_object_get(outputs->status, "concerns"),
                 *first = json_array_get(list, 0);
    const char *text = get_json_text(first, "text"),
               *headline = get_json_text(outputs->status, "headline");
    if (!expect_that(outputs, json_array_size(list) == 1 || incident->allows_more,
                     "%zu things are told", json_array_size(list)))
        return;
    expect_that(outputs,
                strcmp(get_json_text(first, "kind"), message_kind_name(incident->kind)) == 0,
                "it is of the kind %s", get_json_text(first, "kind"));
    expect_that(outputs, strcmp(get_json_text(first, "whose"), whose[incident->whose]) == 0,
                "it concerns the %s", get_json_text(first, "whose"));
    expect_that(outputs,
                strcmp(get_json_text(first, "level"), message_level_name(incident->level)) == 0,
                "it is of the level %s", get_json_text(first, "level"));
    expect_wording(outputs, headline, text);
    expect_start_time_survives_restart(outputs, get_json_text(first, "since"));
    expect_that(outputs,
                !incident->remedy || strstr(get_json_text(first, "remedy"), incident->remedy),
                "the line to type is: %s", get_json_text(first, "remedy"));
    expect_that(outputs, outputs->level == (int)levels[incident->level], "--check ends with %d",
                outputs->level);
    expect_metrics(outputs, incident);
    expect_page_matches_status(outputs);
}

/* Checks the messages from number `before`: one for the incident, repeated only if it grew more
 * urgent. If it is `over`, its closing message and any follow-up come next. */
static void expect_messages(const struct night_outputs *outputs, uint32_t before, bool over)
{
    const struct message *first = &night.sent[before], *worst = first, *last = first;
    uint32_t count = night.sent_count - before, again = 0;
    for (uint32_t i = 1; i < count; i++) {
        bool same = strcmp(first[i].began, first->id) == 0;
        again += same && !first[i].over;
        worst = same && first[i].level > worst->level ? &first[i] : worst;
        last = first[i].over ? &first[i] : last;
    }
    count -= again;
    if (incident->allows_more ||
        !expect_that(outputs, (over && incident->then ? count > 2 : count == 1U + over),
                     "%u messages were sent", count))
        return;
    expect_that(outputs,
                first->kind == incident->kind && worst->level == incident->level && !first->over,
                "the message is: %s", first->text);
    expect_that(outputs, !over || (last->over && strcmp(last->began, first->id) == 0),
                "the last message is: %s", last->text);
    expect_that(outputs, !over || !incident->last || strstr(last->text, incident->last),
                "the last word is: %s", last->text);
}

/* --- running an incident --- */

/* Captures the outputs at the named moment, and prints them if a name filter was given. */
static void capture_outputs(const char *moment, struct night_outputs *outputs)
{
    when = moment;
    night_read_outputs(outputs);
    expect_no_contradiction(outputs);
    expect_commands_once(outputs);
    if (!name_filter)
        return;
    printf("--- %s, %s\n", incident->name, when);
    print_outputs(stdout, outputs);
}

/* Runs one incident, and checks the outputs before it, after a minute, after ten, after a restart
 * of the agent, and after its end. */
static void run_incident(const struct night *one)
{
    struct night_outputs outputs;
    bool quiet = one->kind == MESSAGE_KIND_COUNT;
    incident = one;
    night_begin();
    if (one->before)
        one->before();
    uint32_t before = night.sent_count;
    capture_outputs("before it begins", &outputs);
    expect_calm(&outputs);
    night_free_outputs(&outputs);
    one->begins();
    night_advance(MINUTE_MS);
    for (int look = 0; look < 3; look++) {
        capture_outputs(moments[look], &outputs);
        if (quiet)
            expect_calm(&outputs);
        else
            expect_incident_reported(&outputs);
        if (!quiet)
            expect_messages(&outputs, before, false);
        night_free_outputs(&outputs);
        if (look == 1)
            night_restart_agent();
        night_advance(look ? MINUTE_MS : 9 * MINUTE_MS);
    }
    if (one->ends) {
        one->ends();
        night_advance(MINUTE_MS);
        capture_outputs("a minute after its end", &outputs);
        if (one->then)
            expect_follow_up_info(&outputs);
        else
            expect_calm(&outputs);
        if (!quiet)
            expect_messages(&outputs, before, true);
        night_free_outputs(&outputs);
    }
    night_end();
}

static void every_incident_is_reported(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++)
        for (const struct night *one = tables[i]; one->name; one++)
            if (!name_filter || strstr(one->name, name_filter))
                run_incident(one);
    assert_int_equal(failures, 0);
}

/* A warning that lasts seconds is not logged. A longer one is logged once, even if others last with
 * it. */
static void only_lasting_warnings_are_logged(void **state)
{
    (void)state;
    night_begin();
    const struct agent_log *voice = &night.agent->log;
    uint64_t before = voice->line_count;
    for (int64_t looked_ms = voice->warned_ms; voice->warned_ms == looked_ms;)
        night_advance(1000);
    night.journal_error = "no space left on device";
    night_advance(6000);
    night.journal_error = "";
    night_advance(MINUTE_MS);
    assert_int_equal(voice->line_count, before);
    night.journal_error = "no space left on device";
    night.other_charters = 3;
    night_advance(10 * MINUTE_MS);
    assert_int_equal(voice->line_count, before + 2);
    night_end();
}

/* Asserts that `status` contains one text and not the other. */
static void assert_status_says(const char *said, const char *unsaid)
{
    struct night_outputs outputs;
    night_read_outputs(&outputs);
    char *text = json_dumps(json_object_get(outputs.status, "concerns"), 0);
    if (!strstr(text, said) || strstr(text, unsaid))
        fail_msg("%s\n  expected \"%s\", and not \"%s\"", text, said, unsaid);
    free(text);
    night_free_outputs(&outputs);
}

static void change_setting(enum setting setting, const char *value)
{
    struct fault fault;
    assert_true(
        settings_read_flag((struct settings *)night.agent->settings, setting, value, &fault));
}

static void a_disk_with_room_again_needs_a_restart(void **state)
{
    (void)state;
    char data[PATH_MAX];
    night_begin();
    change_setting(SETTING_PROCESS_HOME, agent_dir(night.agent));
    snprintf(data, sizeof data, "%s/data", agent_dir(night.agent));
    assert_int_equal(symlink(".", data), 0);
    hang_our_node();
    night.disk_full = true;
    tell_failure(night.agent, FAILURE_DISK_FULL, "no space left", 0);
    night_advance(MINUTE_MS);
    assert_status_says("its node's disk is full", "stagger reboot");

    night.disk_full = false;
    assert_status_says("its node's disk was full", "df -h");
    assert_status_says("\"remedy\": \"stagger reboot\"", "\"node-disk-full\"");

    night.full_folder = "/config"; /* on a disk of its own */
    assert_status_says("/config", "has room again");

    night.full_folder = NULL;
    tell_failure(night.agent, FAILURE_DISK_FULL, "disk quota exceeded", 0);
    assert_status_says("df -h", "has room again");

    tell_failure(night.agent, FAILURE_DISK_FULL, "no space left", 0);
    tell_exit(night.agent);
    tell_exit(night.agent); /* restarts have not helped */
    assert_status_says("df -h", "stagger reboot");
    night_end();
}

/* Lets the nodes of chain.others report that they have stayed at this height for a minute. */
static void report_others_stopped_at(uint64_t height)
{
    tell_standing_source(night.agent, VITALS_STRANGERS, height, MINUTE_MS);
    tell_standing_source(night.agent, VITALS_OTHERS, height, MINUTE_MS);
}

static void a_wrong_hash_in_a_halt_blames_no_one(void **state)
{
    (void)state;
    night_begin();
    stop_chain_for_all();
    night_advance(2 * MINUTE_MS);
    tell_failure(night.agent, FAILURE_WRONG_HASH, "wrong AppHash", 0);
    report_others_stopped_at(night.chain.height);
    assert_status_says("\"hash-disputed\"", "snapshot");
    assert_status_says("the chain has stopped for everyone", "state differs");

    report_others_stopped_at(night.chain.height + 20); /* they have accepted what it rejects */
    assert_status_says("state differs", "cannot tell");
    night_end();
}

static void a_rejected_proposal_is_quoted_only_in_a_halt(void **state)
{
    (void)state;
    night_begin();
    failure_update_from_rejection(&night.agent->guard.cause.rejection,
                                  read_line("ERR prevoting nil err=wrong Block.Header.AppHash"));
    assert_status_says("", "AppHash");
    stop_chain_for_all();
    night_advance(2 * MINUTE_MS);
    report_others_stopped_at(night.chain.height);
    assert_status_says("\"text\": \"prevoting nil", "snapshot");

    report_others_stopped_at(night.chain.height + 20);
    assert_status_says("", "AppHash");
    night_end();
}

static void a_plain_cancel_keeps_a_version_that_signs_without_rpc(void **state)
{
    (void)state;
    const struct agent_request cancel = {.question = ASK_CANCEL};
    night_begin();
    struct agent *agent = night.agent;
    night.target = "v2";
    agent->owner.life.stage = LIFE_ON_TRIAL;
    tell_start(agent, MINUTE_MS);
    tell_silence(agent, VITALS_SILENCE_SLOW);
    assert_false(agent_cancels_version(agent, &cancel));

    const struct vitals signing = agent->vitals;
    night.chain.node.up = false; /* it has exited */
    writer_follow_driver(agent);
    assert_true(agent_cancels_version(agent, &cancel));

    night.chain.node.up = true;
    writer_follow_driver(agent); /* the signatures are from before this start */
    assert_true(agent_cancels_version(agent, &cancel));

    agent->vitals = signing;
    change_setting(SETTING_RUNTIME_SIGNS_ON, "yes");
    writer_refresh_facts(agent);
    assert_true(agent_cancels_version(agent, &cancel));
    night_end();
}

/* Sets up the fixture, and plays the beginning of the upgrade's incident with this name. Returns
 * what the agent remembers of the upgrade. */
static struct ladder_memory *begin_upgrade_incident(const char *name)
{
    const struct night *one = nights_of_upgrade;
    while (one->name && strcmp(one->name, name) != 0)
        one++;
    assert_non_null(one->name);
    night_begin();
    one->before();
    one->begins();
    night_advance(MINUTE_MS);
    return &night.agent->upgrade->halt.core.memory;
}

static void a_version_that_exits_does_not_go_as_planned(void **state)
{
    (void)state;
    struct ladder_memory *upgrade = begin_upgrade_incident("a halt that goes well");
    night_set_upgrade(LADDER_LAUNCHED, 0);
    assert_status_says("goes as planned", "failed");
    night.agent->upgrade->halt.kept.placed = 1;
    stop_our_node();
    night_advance(WORLD_BLOCK_MS);
    snprintf(night.agent->node.failure, sizeof night.agent->node.failure, "no such module");
    upgrade->ends = 2;
    assert_status_says("does not work here", "as planned");
    assert_status_says("no such module", "is starting");
    json_t *summary = concerns_summarize_upgrade(night.agent);
    assert_true(json_is_false(json_object_get(summary, "ready")));
    json_decref(summary);
    night_end();
}

static void an_attempt_that_cannot_be_abandoned_promises_no_rollback(void **state)
{
    (void)state;
    struct ladder_memory *upgrade =
        begin_upgrade_incident("the new version stops after its first blocks");
    assert_status_says("can be rolled back", "can no longer be abandoned");
    upgrade->seen = height_after(upgrade->seen, ladder_policy_default().trial / 2);
    assert_status_says("can no longer be abandoned", "can be rolled back");
    night_end();
}

int main(int count, char **words)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_lasting_warnings_are_logged),
        cmocka_unit_test(a_disk_with_room_again_needs_a_restart),
        cmocka_unit_test(a_wrong_hash_in_a_halt_blames_no_one),
        cmocka_unit_test(a_rejected_proposal_is_quoted_only_in_a_halt),
        cmocka_unit_test(a_plain_cancel_keeps_a_version_that_signs_without_rpc),
        cmocka_unit_test(a_version_that_exits_does_not_go_as_planned),
        cmocka_unit_test(an_attempt_that_cannot_be_abandoned_promises_no_rollback),
        cmocka_unit_test(every_incident_is_reported)};
    name_filter = count > 1 ? words[1] : NULL;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
