/* Tests the reader of a node's output with recordings of real programs (tests/real/last_words.py),
 * and with lines that no recording has. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/base/reason.h"
#include "node/problem/problem.h"
#include "tests/node/lines.h"

#define RECORDING_MAX (1 << 20)

/* --- recordings --- */

static const struct expectation {
    const char *failure, *quoted;
    enum error_cause cause;
    enum failure_kind kind;
} expectations[] = {
    {"unknown-flag", "unknown flag: --x-retired", ERROR_FLAG, FAILURE_NONE},
    {"refused-setting", "pruning strategy sometimes", ERROR_UNKNOWN, FAILURE_NONE},
    {"no-gas-price", "set min gas price", ERROR_UNKNOWN, FAILURE_NONE},
    {"broken-config", "toml: ", ERROR_UNKNOWN, FAILURE_NONE},
    {"port-in-use", "26657: bind: address already in use", ERROR_HOST_LACKS, FAILURE_NONE},
    {"broken-database", "manifest corrupted", ERROR_UNKNOWN, FAILURE_NONE},
    {"signer-away plain info alone stays", "Ping timeout", ERROR_SIGNER_AWAY, FAILURE_NONE},
    {"signer-away", "can't get pubkey", ERROR_SIGNER_AWAY, FAILURE_NONE},
    {"wrong-hash", "AppHash does not match", ERROR_WRONG_HASH, FAILURE_WRONG_HASH},
    {"unknown-error", "priv_validator_state.json: no such file", ERROR_UNKNOWN, FAILURE_NONE},
    {"disk-full", "no space left on device", ERROR_HOST_LACKS, FAILURE_DISK_FULL},
    {"consensus-failure", "no such file or directory", ERROR_UNKNOWN, FAILURE_CONSENSUS},
    {"needs-upgrade", "UPGRADE \"v2\" NEEDED at height: 70", ERROR_NO_HANDLER,
     FAILURE_NEEDS_UPGRADE},
};

struct findings {
    struct failure_line failure;
    bool is_signer_away;
    uint64_t needed_height;
};

static void take_line(void *owner, const struct node_line *line)
{
    struct findings *found = owner;
    char name[8];
    failure_update_from_line(&found->failure, line);
    found->is_signer_away |= reason_read_signer_news(line) == SIGNER_IS_AWAY;
    if (reason_read_needed_upgrade(line, name, sizeof name, &found->needed_height))
        assert_string_equal(name, "v2");
}

static const struct expectation *find_expectation(const char *heading)
{
    for (size_t i = 0; i < sizeof expectations / sizeof *expectations; i++)
        if (strncmp(heading, expectations[i].failure, strlen(expectations[i].failure)) == 0)
            return &expectations[i];
    fail_msg("nothing is expected of %s", heading);
    return expectations;
}

static bool is_quoted_well(const char *quote, const struct expectation *expected)
{
    return strstr(quote, expected->quoted) && !strstr(quote, "goroutine") &&
           !strstr(quote, "\"level\"") && !strstr(quote, "[0m");
}

/* A node can also panic for what usually ends only its consensus. */
static void check_run(const char *heading, const char *output)
{
    const struct expectation *expected = find_expectation(heading);
    const struct node_words words = node_words_find_in_text(output);
    struct findings found = {.failure.kind = FAILURE_NONE};
    node_line_pass_text(output, take_line, &found);
    bool has_panicked = expected->kind == FAILURE_CONSENSUS && strstr(heading, " exits");
    enum failure_kind kind = has_panicked ? FAILURE_NONE : expected->kind;
    if (words.cause != expected->cause || !is_quoted_well(words.quote, expected))
        fail_msg("%s: cause %d, and the quotation %s", heading, words.cause, words.quote);
    if (found.failure.kind != kind ||
        (kind != FAILURE_NONE && !is_quoted_well(found.failure.text, expected)))
        fail_msg("%s: failure %d, in %s", heading, found.failure.kind, found.failure.text);
    assert_int_equal(found.is_signer_away, expected->cause == ERROR_SIGNER_AWAY);
    assert_int_equal(found.needed_height, kind == FAILURE_NEEDS_UPGRADE ? 70 : 0);
}

static void each_recorded_failure_is_quoted_with_its_cause(void **state)
{
    char path[1000], *text = calloc(1, RECORDING_MAX);
    int runs = 0;
    snprintf(path, sizeof path, STAGGER_SOURCE_DIR "/tests/node/recordings/%s.txt",
             (const char *)*state);
    FILE *file = fopen(path, "r");
    assert_true(text && file);
    assert_in_range(fread(text, 1, RECORDING_MAX - 1, file), 1, RECORDING_MAX - 2);
    assert_int_equal(fclose(file), 0);
    for (char *run = text, *next; run; run = next ? next + 1 : NULL, runs++) {
        char *output = run + strcspn(run, "\n");
        next = strstr(output, "\n=== ");
        if (next)
            *next = '\0';
        *output = '\0';
        check_run(run + strlen("=== "), output + 1);
    }
    assert_true(runs >= 10);
    free(text);
}

/* --- other lines --- */

static void each_form_gives_the_same_line(void **state)
{
    static const char *const forms[] = {
        "3:04PM ERR it fails err=\"no \\\"x\\\" here\" height=7 stack=\"goroutine 1 \\\"\\n\" z=1",
        "\033[90m2030-01-01 15:04:05\033[0m \033[31mERR\033[0m it fails \033[36merr=\033[0m"
        "\"no \\\"x\\\" here\" height=7 z=1\r",
        "30-01-01 15:04:05.000 ERRO it fails err=\"no \\\"x\\\" here\" height=7 z=1",
        "E[2030-01-01|15:04:05.000] it fails err=\"no \\\"x\\\" here\" height=7 z=1",
        "{\"level\":\"error\",\"height\":7,\"err\":\"no \\\"x\\\" here\",\"stack\":\"goroutine\","
        "\"z\":1,\"time\":\"2030\",\"message\":\"it fails\"}",
        "{\"_msg\":\"it fails\",\"err\":\"no \\\"x\\\" here\",\"height\":7,\"level\":\"error\","
        "\"z\":1}"};
    (void)state;
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        const struct node_line *line = read_line(forms[i]);
        assert_int_equal(line->level, LINE_ERROR);
        assert_string_equal(line->text, "it fails err=\"no \"x\" here\" height=7 z=1");
    }
    assert_string_equal(read_line("{\"level\":\"err")->text, "{\"level\":\"err");
}

static void the_best_line_explains_an_exit(void **state)
{
    static const struct {
        const char *output, *quote;
        enum error_cause cause;
    } cases[] = {
        {"", "", ERROR_UNKNOWN},
        {"ERR one\nno such table\nINF closing\n", "no such table", ERROR_UNKNOWN},
        {"Error: no such table\nError: exit status 1\nnode.service: Failed with result 'x'.\n"
         "Started node.service - A node.\n",
         "Error: no such table", ERROR_UNKNOWN},
        {"ERR too many open files\npanic: closed\n", "panic: closed", ERROR_UNKNOWN},
        {"ERR too many open files\nINF committed state height=7\npanic: nil map\n",
         "panic: nil map", ERROR_UNKNOWN},
        {"ERR Error while pruning err=\"version does not exist\"\npanic: nil map\n",
         "panic: nil map", ERROR_UNKNOWN},
        {"ERR a peer has sent a wrong Block.Header.AppHash\npanic: nil map\n", "panic: nil map",
         ERROR_UNKNOWN},
        {"ERR SignerListener: Ping timeout\npanic: nil map\n", "panic: nil map", ERROR_UNKNOWN},
        {"ERR prevoting nil err=\"wrong Block.Header.AppHash\"\nError: no\n", "Error: no",
         ERROR_UNKNOWN},
        {"INF reading config.toml\nWRN app.toml is old\nError: no\n", "Error: no", ERROR_UNKNOWN},
        {"panic: nil map\n\ngoroutine 1 [running]:\ngoleveldb/leveldb.(*DB).Get(0x1, 0x2)\n"
         "\tleveldb/db.go:5\n",
         "panic: nil map", ERROR_UNKNOWN},
        {"Error: no\nUsage:\nFlags:\n--pruning string  as in app.toml\n", "Error: no",
         ERROR_UNKNOWN},
        {"panic: UPGRADE \"v2\" NEEDED at height: 7: see app.toml\nno space left on device\n",
         "panic: UPGRADE \"v2\" NEEDED at height: 7", ERROR_NO_HANDLER},
        {"INF UPGRADE \"v2\" SKIPPED at 7: app.toml\n", "UPGRADE \"v2\" SKIPPED at 7",
         ERROR_UNKNOWN},
        {"2030-01-01T15:04:05Z INFO opening goleveldb\npanic: nil map\n", "panic: nil map",
         ERROR_UNKNOWN},
        {"noded[7]: 3:04PM INF Completed ABCI Handshake appHash=0A\npanic: nil map\n",
         "panic: nil map", ERROR_UNKNOWN},
        {"level=error msg=\"UPGRADE \\\"v2\\\" NEEDED at height: 7: \"\n",
         "level=error msg=\"UPGRADE \"v2\" NEEDED at height: 7", ERROR_NO_HANDLER},
        {"Error: run `rm -r data`\n", "Error: run 'rm -r data'", ERROR_UNKNOWN},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct node_words words = node_words_find_in_text(cases[i].output);
        assert_string_equal(words.quote, cases[i].quote);
        assert_int_equal(words.cause, cases[i].cause);
    }
}

static void a_plans_info_is_no_failure(void **state)
{
    struct findings found = {.failure.kind = FAILURE_NONE};
    (void)state;
    node_line_pass_text("INF UPGRADE \"v1\" SKIPPED at 5: UPGRADE \"v3\" NEEDED at height: 9: \n"
                        "ERR UPGRADE \"v2\" NEEDED at height: 7: can't get pubkey\n"
                        "if there is no space left on device, prune module=x/upgrade\n",
                        take_line, &found);
    assert_int_equal(found.failure.kind, FAILURE_NEEDS_UPGRADE);
    assert_false(found.is_signer_away);
}

static void only_the_quotation_is_shortened(void **state)
{
    static const int before[] = {0, 100, 150, 200, 5000}, after[] = {0, 100, 5000};
    char line[11000];
    (void)state;
    for (size_t i = 0; i < sizeof before / sizeof *before; i++)
        for (size_t j = 0; j < sizeof after / sizeof *after; j++) {
            snprintf(line, sizeof line, "Error: %0*d: too many open files %0*d", before[i], 0,
                     after[j], 0);
            const struct node_words words = node_words_find_in_text(line);
            assert_int_equal(words.cause, ERROR_HOST_LACKS);
            assert_ptr_equal(strstr(words.quote, "Error: 0"), words.quote);
            assert_non_null(strstr(words.quote, "too many open files"));
        }
    snprintf(line, sizeof line, "Error: %05000d: its origin", 0);
    assert_non_null(strstr(node_words_find_in_text(line).quote, "0: its origin"));
}

/* An alert has our commands between backquotes. A hook's output passes no reader of lines. */
static void no_quotation_looks_like_a_command(void **state)
{
    struct problem problem = problem_make(PROBLEM_NODE_DOWN);
    (void)state;
    problem_quote(&problem, QUOTE_DRIVER, "run `rm -r data`");
    assert_non_null(strstr(problem_describe(problem).text, "run 'rm -r data'"));
}

#define RECORDED(program)                                                                          \
    {                                                                                              \
        .name = (program), .test_func = each_recorded_failure_is_quoted_with_its_cause,            \
        .initial_state = (char[])                                                                  \
        {                                                                                          \
            program                                                                                \
        }                                                                                          \
    }

int main(void)
{
    const struct CMUnitTest tests[] = {RECORDED("simd-0.50"),
                                       RECORDED("sekaid"),
                                       RECORDED("gaiad"),
                                       RECORDED("dcld"),
                                       cmocka_unit_test(each_form_gives_the_same_line),
                                       cmocka_unit_test(the_best_line_explains_an_exit),
                                       cmocka_unit_test(a_plans_info_is_no_failure),
                                       cmocka_unit_test(no_quotation_looks_like_a_command),
                                       cmocka_unit_test(only_the_quotation_is_shortened)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
