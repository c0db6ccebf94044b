/* Sends one request to one of this host's agents, from a child with that agent's rights. */
#include "node/command/host_agent.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/command/control.h"

#define COMMAND "status" /* advice for a missing agent names a command that takes --config */
#define SAID_BY "stagger " COMMAND ": "

/* What the child asks. A command takes only words, so this reaches it through the fork. */
static struct {
    json_t *request;
    int64_t extra_ms, silence_ms;
} asked;

static int send_request(struct command_call *call)
{
    const struct control_talk talk = {.command = COMMAND,
                                      .settings = call->settings,
                                      .json = true,
                                      .silence_ms = asked.silence_ms};
    int64_t expected_ms = in_number(asked.request, "expected_ms");
    if (expected_ms == 0)
        expected_ms = settings_ms(call->settings, SETTING_AGENT_EXPECTED);
    if (asked.extra_ms > 0)
        json_set(asked.request, "expected_ms", json_integer(expected_ms + asked.extra_ms));
    return (int)control_talk(&talk, asked.request);
}

/* Runs the request as a command in the child, with all output to `output`, and exits. */
static void run_child(const char *config, int output)
{
    static const struct command_input input = {.settings = control_settings,
                                               .rights = COMMAND_LOWERED};
    static const struct command command = {COMMAND, "", send_request, .input = &input};
    char name[] = COMMAND, option[] = "--config", path[SETTINGS_PATH_MAX];
    char *words[] = {name, option, path, NULL};
    snprintf(path, sizeof path, "%s", config);
    /* These would send the requests for all configurations to the same agent. */
    unsetenv("STAGGER_AGENT_DIR");
    unsetenv("STAGGER_AGENT_CONTROL");
    if (dup2(output, STDOUT_FILENO) < 0 || dup2(output, STDERR_FILENO) < 0)
        _exit(COMMAND_USAGE);
    int status = command_do(&command, 3, words);
    (void)fflush(stdout);
    _exit(status);
}

/* Returns the first object that the child prints. Without one, its first error is the refusal. */
static json_t *read_first_object(FILE *from)
{
    char *line = NULL, error[2 * FAULT_MAX] = "";
    size_t room = 0;
    json_t *object = NULL;
    while (!object && getline(&line, &room, from) > 0) {
        const char *text = line + (strncmp(line, SAID_BY, strlen(SAID_BY)) ? 0 : strlen(SAID_BY));
        if (*line == '{')
            object = json_loads(line, 0, NULL);
        else if (!*error && strncmp(text, "note: ", strlen("note: ")) != 0)
            snprintf(error, sizeof error, "%.*s", (int)strcspn(text, "\n"), text);
    }
    free(line);
    return object ? object
                  : json_refusal(COMMAND_NO_NETWORK, "no-agent", "%s",
                                 *error ? error : "its agent has not answered");
}

json_t *host_agent_ask(const char *config, json_t *request, int64_t extra_ms, int64_t silence_ms)
{
    int ends[2];
    asked.request = request;
    asked.extra_ms = extra_ms;
    asked.silence_ms = silence_ms;
    (void)fflush(NULL);
    if (pipe(ends) != 0) {
        json_decref(request);
        return json_refusal(COMMAND_NO_NETWORK, "no-agent", "pipe: %s", strerror(errno));
    }
    pid_t child = fork();
    if (child == 0) {
        close(ends[0]);
        run_child(config, ends[1]);
    }
    FILE *from = child > 0 ? fdopen(ends[0], "r") : NULL;
    int why = errno;
    close(ends[1]);
    json_decref(request);
    json_t *answer = from ? read_first_object(from)
                          : json_refusal(COMMAND_NO_NETWORK, "no-agent", "fork: %s", strerror(why));
    if (from)
        (void)fclose(from);
    else
        close(ends[0]);
    if (child > 0) {
        (void)kill(child, SIGKILL); /* it might wait for more, and has changed nothing itself */
        (void)waitpid(child, NULL, 0);
    }
    return answer;
}
