/* Loads the jq migration rules and runs them with libjq. */
#include "node/genesis/rules.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <jq.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/secret.h"
#include "node/genesis/text.h"
#include "proto/base/shown.h"

#define FILE_MAX ((size_t)1 << 20)
#define SUFFIX ".jq"
#define DEFINITIONS "definitions" SUFFIX
#define READS "# Reads:"
#define NEEDS "# Needs:"

extern const struct rule_text rules_shipped[];

/* --- loading rules --- */

static int compare_rule_names(const void *a, const void *b)
{
    return strcmp(((const struct rule *)a)->name, ((const struct rule *)b)->name);
}

/* Moves *line to its next word, and returns that word's length, or 0 at the end of the line. */
static size_t find_next_word(const char **line)
{
    *line += strspn(*line, " ,\t\r");
    return strcspn(*line, " ,\t\r\n");
}

/* Fills rule->reads with the module names on the rule's "# Reads:" line, if it has one. */
static bool parse_reads_line(struct rule *rule, struct fault *fault)
{
    const char *line = strstr(rule->text, READS);
    size_t count = 0;
    if (!line)
        return true;
    line += strlen(READS);
    for (size_t size; (size = find_next_word(&line)) > 0; line += size) {
        if (count == RULES_READS_MAX || size >= RULES_NAME_MAX)
            return fault_set(fault, "%s: it reads more than %d modules", rule->name,
                             RULES_READS_MAX);
        snprintf(rule->reads[count++], RULES_NAME_MAX, "%.*s", (int)size, line);
    }
    return true;
}

/* Adds a rule, or replaces the one with the same name. Takes ownership of `text`. `own` marks a
 * rule from the operator's folder. */
static bool add_rule(struct rules *rules, const char *name, char *text, bool own,
                     struct fault *fault)
{
    struct rule rule = {.text = text, .own = own};
    size_t i = 0;
    if (!text || strlen(name) >= RULES_NAME_MAX) {
        free(text);
        return fault_set(fault, "%s: %s", text_brief(name).text,
                         text ? "the name is too long" : "out of memory");
    }
    snprintf(rule.name, sizeof rule.name, "%s", name);
    snprintf(rule.module, sizeof rule.module, "%.*s", (int)strcspn(name, "."), name);
    while (i < rules->count && strcmp(rules->list[i].name, name) != 0)
        i++;
    if (i == rules->count) {
        struct rule *more = realloc(rules->list, (i + 1) * sizeof *more);
        if (!more) {
            free(text);
            return fault_set(fault, "out of memory");
        }
        rules->list = more;
        rules->count++;
    } else {
        free(rules->list[i].text);
    }
    rules->list[i] = rule;
    return parse_reads_line(&rules->list[i], fault);
}

/* Adds every NAME.jq file in the folder as a rule. A folder without one is a fault. */
static bool load_rule_folder(struct rules *rules, const char *path, struct fault *fault)
{
    DIR *LISTED folder = opendir(path);
    if (!folder)
        return fault_set(fault, "%s: %s", text_brief(path).text, strerror(errno));
    bool ok = true, any = false;
    for (const char *name; ok && (name = disk_next(folder)) != NULL;) {
        const char *dot = strrchr(name, '.');
        char file[4096];
        if (!dot || strcmp(dot, SUFFIX) != 0 || name[0] == '.')
            continue;
        snprintf(file, sizeof file, "%.3000s/%s", path, name);
        char *text = text_read_file(file, FILE_MAX, fault);
        ok = text && add_rule(rules, name, text, true, fault);
        any = true;
    }
    return ok && (any || fault_set(fault, "%s: it has no file called MODULE" SUFFIX,
                                   text_brief(path).text));
}

bool rules_load(struct rules *rules, const char *folder, struct fault *fault)
{
    *rules = (struct rules){0};
    bool ok = true;
    for (const struct rule_text *text = rules_shipped; ok && text->name; text++)
        ok = add_rule(rules, text->name, strdup(text->text), false, fault);
    ok = ok && (!folder || load_rule_folder(rules, folder, fault));
    assert(!ok || rules->list); /* some rules are shipped */
    if (ok)
        qsort(rules->list, rules->count, sizeof *rules->list, compare_rule_names);
    else
        rules_clear(rules);
    return ok;
}

void rules_clear(struct rules *rules)
{
    for (size_t i = 0; i < rules->count; i++)
        free(rules->list[i].text);
    free(rules->list);
    *rules = (struct rules){0};
}

bool rules_cover_module(const struct rules *rules, const char *module)
{
    for (size_t i = 0; i < rules->count; i++)
        if (strcmp(rules->list[i].module, module) == 0)
            return true;
    return false;
}

/* Returns whether the "# Needs:" line of a rule lists this path. Without that line, a rule needs
 * everything. */
static bool lists_path(const struct rule *rule, const char *path)
{
    const char *line = strstr(rule->text, NEEDS);
    if (!line)
        return true;
    line += strlen(NEEDS);
    for (size_t size; (size = find_next_word(&line)) > 0; line += size)
        if (size == strlen(path) && memcmp(line, path, size) == 0)
            return true;
    return false;
}

bool rules_need_member(const struct rules *rules, const char *module, const char *path)
{
    for (const struct rule *rule = rules->list; rule < rules->list + rules->count; rule++) {
        bool is_of_module = strcmp(rule->module, module) == 0;
        if (rule->own && (is_of_module || strcmp(rule->name, DEFINITIONS) == 0))
            return true;
        if (is_of_module && lists_path(rule, path))
            return true;
    }
    return false;
}

/* --- running rules --- */

struct jq_error {
    char text[200];
};

/* The exit statuses of the process that runs jq. */
enum jq_status { JQ_HAS_RESULT, JQ_HAS_ERROR, JQ_LACKS_MEMORY };

[[noreturn]] static void exit_without_memory(void *)
{
    _exit(JQ_LACKS_MEMORY);
}

/* Keeps jq's first error message in the struct jq_error at `owner`, and frees `message`. */
static void on_jq_error(void *owner, jv message)
{
    struct jq_error *error = owner;
    jv text = jv_get_kind(message) == JV_KIND_STRING ? message : jv_dump_string(message, 0);
    if (!*error->text)
        snprintf(error->text, sizeof error->text, "%s", jv_string_value(text));
    jv_free(text);
}

/* Returns a new jq object with the variables $example, $genesis and $modules. */
static jv make_jq_arguments(const struct rules_variables *view)
{
    jv named = jv_object();
    named = jv_object_set(named, jv_string("example"), jv_parse(view->example));
    named = jv_object_set(named, jv_string("genesis"), jv_parse(view->genesis));
    return jv_object_set(named, jv_string("modules"), jv_parse(view->modules));
}

/* Checks that `result` is an object and that the program produces nothing after it, since anything
 * else would be lost silently. Otherwise it sets `error`. */
static bool check_single_object(jq_state *jq, jv result, struct jq_error *error)
{
    jv more = jq_next(jq);
    if (jv_get_kind(result) != JV_KIND_OBJECT)
        snprintf(error->text, sizeof error->text,
                 "it returns a value that is not an object; expected the module");
    else if (jv_is_valid(more))
        snprintf(error->text, sizeof error->text,
                 "it returns more than one value; expected the module");
    else if (jv_invalid_has_msg(jv_copy(more)))
        on_jq_error(error, jv_invalid_get_msg(jv_copy(more)));
    jv_free(more);
    return !*error->text;
}

/* Returns the one object that a started jq program produces, as canonical JSON that the caller
 * frees. Returns NULL otherwise, with any message in `error`. */
static char *take_jq_result(jq_state *jq, struct jq_error *error)
{
    char *text = NULL;
    jv result = jq_next(jq);
    if (jv_is_valid(result) && !check_single_object(jq, result, error)) {
        jv_free(result);
        return NULL;
    }
    if (jv_is_valid(result)) {
        jv dumped = jv_dump_string(result, 0);
        errno = 0;
        text = text_make_canonical(jv_string_value(dumped),
                                   (size_t)jv_string_length_bytes(jv_copy(dumped)));
        jv_free(dumped);
        if (!text && errno == ENOMEM)
            exit_without_memory(nullptr);
        return text;
    }
    if (jv_invalid_has_msg(jv_copy(result)))
        on_jq_error(error, jv_invalid_get_msg(result));
    else
        jv_free(result);
    return NULL;
}

/* Compiles a jq program and runs it on the JSON `text`. Returns the result, which the caller frees,
 * or NULL with any message in `error`. It does not return if memory runs out. */
static char *run_jq_here(const char *program, const char *text, const struct rules_variables *view,
                         struct jq_error *error)
{
    char *after = NULL;
    jq_state *jq = jq_init();
    *error->text = '\0';
    if (!jq)
        exit_without_memory(nullptr);
    jq_set_nomem_handler(jq, exit_without_memory, nullptr);
    jq_set_error_cb(jq, on_jq_error, error);
    if (jq_compile_args(jq, program, make_jq_arguments(view))) {
        jq_start(jq, jv_parse(text), 0);
        after = take_jq_result(jq, error);
    }
    jq_teardown(&jq);
    return after;
}

/* Runs the program, writes its result or error to `answer`, and exits. If the host runs out of
 * memory, the kernel is to end this process, and not the node. */
[[noreturn]] static void answer_as_child(const char *program, const char *text,
                                         const struct rules_variables *view, int answer)
{
    static const char first_to_go[] = "1000";
    struct jq_error error;
    int OPENED score = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    (void)!write(score, first_to_go, strlen(first_to_go));
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    const char *after = run_jq_here(program, text, view, &error);
    const char *said = after ? after : error.text;
    _exit(secret_show(answer, said, strlen(said)) && after ? JQ_HAS_RESULT : JQ_HAS_ERROR);
}

/* Returns the result of a child that has ended with this wait status, or NULL with any message in
 * `error`. Takes what it has `said`. */
static char *take_childs_answer(struct text *said, int status, struct jq_error *error)
{
    const int code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    if (code == JQ_HAS_RESULT && !said->failed)
        return said->bytes;
    if (code == JQ_LACKS_MEMORY || said->failed)
        text_fit(error->text, sizeof error->text, "it has run out of memory");
    else if (code == JQ_HAS_ERROR)
        text_fit(error->text, sizeof error->text, "%s", said->bytes ? said->bytes : "");
    else
        text_fit(error->text, sizeof error->text,
                 "signal %d has ended it, as when it runs out of memory or nests too deeply",
                 WTERMSIG(status));
    free(said->bytes);
    return nullptr;
}

/* Does what run_jq_here() does in a child process, since libjq survives no lack of memory. */
static char *run_jq_program(const char *program, const char *text,
                            const struct rules_variables *view, struct jq_error *error)
{
    struct text said = {};
    char piece[65536];
    int ends[2] = {-1, -1}, status = 0;
    *error->text = '\0';
    (void)signal(SIGCHLD, SIG_DFL); /* if it is ignored, no status can be waited for */
    const pid_t child = pipe2(ends, O_CLOEXEC) == 0 ? fork() : -1;
    if (child == 0)
        answer_as_child(program, text, view, ends[1]);
    if (child < 0)
        text_fit(error->text, sizeof error->text, "it cannot be run: %s", strerror(errno));
    disk_close(&ends[1]);
    int OPENED answer = ends[0];
    if (child < 0)
        return nullptr;
    for (ssize_t got; (got = TEMP_FAILURE_RETRY(read(answer, piece, sizeof piece))) > 0;)
        text_append_bytes(&said, piece, (size_t)got);
    (void)TEMP_FAILURE_RETRY(waitpid(child, &status, 0));
    return take_childs_answer(&said, status, error);
}

/* Joins the shared definitions and all rules of a module, or just the rule `only`, into one jq
 * program that the caller frees. One program is faster, because jq parses its library for each,
 * which takes longer than most rules do. */
static char *build_jq_program(const struct rules *rules, const char *module,
                              const struct rule *only)
{
    struct text program = {0};
    bool first = true;
    for (size_t i = 0; i < rules->count; i++)
        if (strcmp(rules->list[i].name, DEFINITIONS) == 0)
            text_append_format(&program, "%s\n", rules->list[i].text);
    for (size_t i = 0; i < rules->count; i++) {
        const struct rule *rule = &rules->list[i];
        if (only ? rule != only : strcmp(rule->module, module) != 0)
            continue;
        text_append_format(&program, "%s(%s\n)", first ? "" : "|", rule->text);
        first = false;
    }
    if (!program.failed)
        return program.bytes;
    free(program.bytes);
    return NULL;
}

/* Runs a module's rules one at a time after they have failed together, and sets a fault that names
 * the one that fails. */
static void find_failing_rule(const struct rules *rules, const char *module, const char *text,
                              const struct rules_variables *view, struct fault *fault)
{
    struct jq_error error;
    char *before = strdup(text);
    (void)fault_set(fault, "out of memory");
    for (size_t i = 0; before && i < rules->count; i++) {
        if (strcmp(rules->list[i].module, module) != 0)
            continue;
        char *program = build_jq_program(rules, module, &rules->list[i]);
        char *after = program ? run_jq_program(program, before, view, &error) : NULL;
        if (program && !after)
            (void)fault_set(fault, "rule %s: %s", rules->list[i].name,
                            *error.text ? error.text : "it returns nothing; expected the module");
        free(program);
        free(before);
        before = after;
    }
    free(before);
}

char *rules_run(const struct rules *rules, const char *module, const char *text,
                const struct rules_variables *view, struct fault *fault)
{
    struct jq_error error;
    char *program = build_jq_program(rules, module, NULL);
    char *after = program ? run_jq_program(program, text, view, &error) : NULL;
    free(program);
    if (!after)
        find_failing_rule(rules, module, text, view, fault);
    return after;
}
