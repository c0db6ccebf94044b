/* `stagger upgrade prepare --json`: prints the result as one object (JSON.md). The lines for people
 * go to standard error instead. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "node/base/json_value.h"
#include "node/binary/plan_info.h"
#include "node/command/prepare.h"

/* Writes to the real standard output again. */
static void restore_output(const struct prepare_wishes *args)
{
    (void)fflush(stdout);
    (void)dup2(args->output, STDOUT_FILENO);
}

void prepare_print_dry_run(const struct command_call *call, const struct dry_run_own *own)
{
    const struct prepare_wishes *args = call->wishes;
    json_t *answer = dry_run_ask_for_upgrade(call, own->new_version, args->height);
    if (args->json) {
        answer = answer ? answer : json_pack("{s:b, s:[]}", "ok", true, "steps");
        json_set(answer, "name", json_some(own->new_version));
        restore_output(args);
        dry_run_print_json(own, answer);
        args->result->is_printed = true;
    } else {
        dry_run_print(own, answer);
    }
    json_decref(answer);
}

static json_t *build_success(const struct prepare_wishes *args)
{
    const struct prepare_result *result = args->result;
    bool is_height_new = args->height > 0 && !args->is_height_known;
    return json_pack("{s:b, s:b, s:o, s:o?, s:o, s:o, s:o, s:b, s:o, s:s}", "ok", true, "changed",
                     result->is_changed || is_height_new, "name",
                     json_some(args->name ? args->name : args->result->name), "height",
                     args->height > 0 ? json_number(args->height) : NULL, "path",
                     json_some(result->path), "sha256", json_some(result->sha256), "image",
                     json_some(result->image), "runs", result->runs, "version",
                     json_some(result->version), "platform", plan_info_get_platform());
}

static json_t *build_failure(const struct command_call *call, int status)
{
    const struct prepare_wishes *args = call->wishes;
    const char *text = *call->fault.text ? call->fault.text : args->result->fault.text;
    if (args->refusal)
        return json_pack("{s:b, s:i, s:s, s:s}", "ok", false, "status", status, "code",
                         in_text(args->refusal, "code"), "text", in_text(args->refusal, "text"));
    return json_pack("{s:b, s:i, s:s, s:o}", "ok", false, "status", status, "code", "not-prepared",
                     "text", json_text(*text ? text : "nothing is prepared: see standard error"));
}

void prepare_print_early_failure(struct command_call *call, int status)
{
    if (((const struct prepare_wishes *)call->wishes)->json)
        json_print(
            json_refusal((enum command_status)status, "not-prepared", "%s", call->fault.text));
}

int prepare_run_with_result(struct command_call *call, int (*work)(struct command_call *call))
{
    struct prepare_wishes *args = call->wishes;
    args->result =
        mmap(NULL, sizeof *args->result, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (args->result == MAP_FAILED)
        return command_fail(call, COMMAND_FAILED, "out of memory: %s", strerror(errno));
    if (args->json) {
        args->output = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
        (void)dup2(STDERR_FILENO, STDOUT_FILENO);
    }
    int status = work(call);
    if (args->json) {
        restore_output(args);
        (void)close(args->output);
        if (!args->result->is_printed)
            json_print(status == COMMAND_DONE ? build_success(args) : build_failure(call, status));
    }
    json_decref(args->refusal);
    (void)munmap(args->result, sizeof *args->result);
    args->result = NULL;
    return status;
}
