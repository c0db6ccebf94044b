/* Finds out why a node exits during an attempt, for the status and the alerts. Most drivers quote
 * the node's error themselves. For the others, it is read from the node's log. */
#include <string.h>

#include "node/upgrade/internal.h"
#include "proto/base/text.h"

static void on_log_line(void *owner, const char *line)
{
    struct halt_exit *last = &((struct halt *)owner)->last_exit;
    if (*line)
        reason_follow_node(last->error, sizeof last->error, line);
}

static void on_log_read(void *owner, const struct failure_line *found)
{
    (void)found;
    agent_changed(((struct halt *)owner)->agent);
}

void halt_exit_note_start(struct halt *halt)
{
    struct halt_exit *last = &halt->last_exit;
    node_log_close(&last->log);
    last->log = (struct node_log){.loop = halt->agent->loop,
                                  .settings = halt->agent->settings,
                                  .dir = agent_dir(halt->agent),
                                  .owner = halt,
                                  .line = on_log_line,
                                  .done = on_log_read};
    last->since = node_log_find_end(&last->log);
}

void halt_exit_record(struct halt *halt)
{
    const struct runtime_driver *driver = runtime_driver(halt->agent->settings);
    struct halt_exit *last = &halt->last_exit;
    bool quotes_node = driver->is_parent || driver->keeper == KEEPER_CONTAINER;
    if (quotes_node || !last->log.settings || node_log_is_reading(&last->log))
        return;
    last->error[0] = '\0';
    node_log_read(&last->log, last->since);
}

const char *halt_describe_failure(const struct halt *halt, char text[HALT_FAILURE_MAX])
{
    const struct ladder_memory *m = &halt->core.memory;
    const char *told = halt->agent->node.failure, *error = halt->last_exit.error;
    bool adds_error = *error && m->state != LADDER_BUILDING && !strstr(told, error);
    *text = '\0';
    bool is_built = m->state == LADDER_AGREEING || m->state == LADDER_BARRED;
    if (m->ends > 0 && !is_built)
        text_fit(text, HALT_FAILURE_MAX, "%s%s%s", adds_error ? error : "", adds_error ? "; " : "",
                 told);
    return text;
}
