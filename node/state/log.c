/* The agent's log, clocks and journal sync, and the calls from its parts to the upper layer. */
#include "node/state/state.h"

#include <signal.h>
#include <stdarg.h>
#include <string.h>

#include "node/base/file.h"
#include "node/base/name_text.h"
#include "proto/base/text.h"
#include "proto/base/shown.h"

struct instant agent_now(void)
{
    return (struct instant){zclock_time()};
}

struct instant agent_clock(const struct agent *agent)
{
    return (struct instant){agent->log.clock_base_ms + zclock_mono()};
}

const struct view *agent_view(const struct agent *agent)
{
    if (agent->follow.blind)
        return agent->follow.blind;
    return agent->feed ? feed_view(agent->feed) : NULL;
}

/* --- calls to the upper layer --- */

void agent_event(struct agent *agent, struct coord_event *event)
{
    agent->callbacks.step(agent, event);
}

void agent_changed(struct agent *agent)
{
    agent->callbacks.changed(agent);
}

void agent_request_restart(struct agent *agent)
{
    agent->instance.restarts = true;
    agent->config.anew(agent->config.owner);
}

/* --- a hook for tests --- */

void agent_mark_crash_point(struct agent *agent)
{
    if (agent->log.die_at > 0 && --agent->log.die_at == 0)
        (void)raise(SIGKILL);
}

/* --- the log and the status --- */

static bool differ_only_in_numbers(const char *one, const char *other)
{
    for (;; one++, other++) {
        one += strspn(one, "0123456789");
        other += strspn(other, "0123456789");
        if (!*one || *one != *other)
            return *one == *other;
    }
}

/* Returns whether the newer half of the kept lines has this sentence often enough. */
static bool is_repetition(const struct agent_log *log, const char *text)
{
    uint32_t count = 0;
    for (uint64_t back = 1; back <= log->line_count && back <= AGENT_LOG_LINES_MAX / 2; back++)
        count += differ_only_in_numbers(
            text, log->lines[(log->line_count - back) % AGENT_LOG_LINES_MAX].text);
    return count >= AGENT_LOG_REPEATS_MAX;
}

/* Keeps the line for the key `said`. Returns whether agent.log asks for its level. */
static bool keep_line(struct agent *agent, struct agent_log_line *line)
{
    agent_mark_crash_point(agent); /* sending and the runtime log each of their steps here */
    (void)text_shown(line->text, line->text, sizeof line->text);
    line->at = agent_now();
    line->height = agent->node.facts.height;
    /* A node that stays down must not push the turn in which it has failed out of `explain`. */
    if (agent->vitals.run.answers || !is_repetition(&agent->log, line->text))
        agent->log.lines[agent->log.line_count++ % AGENT_LOG_LINES_MAX] = *line;
    return line->level >= (enum coord_level)settings_choice(agent->settings, SETTING_AGENT_LOG);
}

void agent_say(struct agent *agent, enum coord_level level, const char *format, ...)
{
    struct agent_log_line line = {.level = level};
    va_list list;
    va_start(list, format);
    if (vsnprintf(line.text, sizeof line.text, format, list) >= (int)sizeof line.text)
        text_mark_cut(line.text, sizeof line.text);
    va_end(list);
    if (keep_line(agent, &line) && agent->config.say)
        agent->config.say(agent->config.owner, level, line.text);
}

void agent_say_of_upgrade(struct agent *agent, enum coord_level level, const char *name,
                          const char *format, ...)
{
    struct agent_log_line line = {.level = level};
    char text[sizeof line.text];
    va_list list;
    va_start(list, format);
    if (vsnprintf(text, sizeof text, format, list) >= (int)sizeof text)
        text_mark_cut(text, sizeof text);
    va_end(list);
    (void)text_shown(text, text, sizeof text);
    if (name)
        text_fit(line.text, sizeof line.text, "upgrade %s: %s", name_shorten(name).text, text);
    else
        memcpy(line.text, text, sizeof text);
    if (!keep_line(agent, &line))
        return;
    if (agent->config.say_of_upgrade)
        agent->config.say_of_upgrade(agent->config.owner, level, name, text);
    else if (agent->config.say)
        agent->config.say(agent->config.owner, level, line.text);
}

static void note_trouble(struct agent *agent, const char text[FAULT_MAX])
{
    struct agent_log *log = &agent->log;
    if (!*text)
        log->trouble_since_ms = 0;
    else if (agent_measure_trouble_ms(agent) == 0)
        log->trouble_since_ms = zclock_mono() - 1;
    log->trouble_ms = zclock_mono();
    snprintf(log->trouble, sizeof log->trouble, "%s", text);
    log->trouble_step = ADVICE_NONE;
}

/* Stores the sentence that says what the agent waits for, and announces a change. It is logged only
 * if it differs in substance from the last one. `progresses` marks normal progress. */
static void set_waiting_status(struct agent *agent, bool progresses, const char *format,
                               va_list list)
{
    char text[FAULT_MAX];
    vsnprintf(text, sizeof text, format, list);
    bool is_new = text_gist(text) != text_gist(agent->log.waiting_for);
    if (!progresses)
        note_trouble(agent, text);
    agent->log.progresses = progresses;
    if (strcmp(text, agent->log.waiting_for) == 0)
        return;
    memcpy(agent->log.waiting_for, text, sizeof text);
    if (text[0] && is_new)
        agent_say(agent, LEVEL_UNUSUAL, "%s", text);
    agent_changed(agent);
}

void agent_wait_for(struct agent *agent, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    set_waiting_status(agent, false, format, list);
    va_end(list);
}

void agent_wait_for_step(struct agent *agent, const char *cause, struct advice step)
{
    agent_wait_for(agent, "%s; %s", cause, advice_describe(step).text);
    text_fit(agent->log.trouble, sizeof agent->log.trouble, "%s", cause);
    agent->log.trouble_step = step;
}

void agent_report_progress(struct agent *agent, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    set_waiting_status(agent, true, format, list);
    va_end(list);
}

struct errand *agent_start_child(struct agent *agent, struct errand_config config,
                                 const char *output, struct fault *fault)
{
    config.loop = agent->loop;
    config.dir = agent_dir(agent);
    config.output = output;
    config.as_agent = true;
    return errand_run(&config, fault);
}

/* --- the journal --- */

bool agent_sync(struct agent *agent)
{
    struct fault fault;
    agent_mark_crash_point(agent);
    bool good = journal_sync(agent->journal, &fault);
    agent_mark_crash_point(agent);
    if (!good && !agent->log.journal_unsynced)
        agent_say(agent, LEVEL_BROKEN, "%s: %s", agent_dir(agent), fault.text);
    agent->log.journal_unsynced |= !good;
    return good;
}
