/* The agent's log, clocks and journal sync, and the calls from its parts to the upper layer. */
#include "node/state/state.h"

#include <signal.h>
#include <stdarg.h>
#include <string.h>

#include "node/base/file.h"
#include "proto/base/text.h"
#include "proto/base/shown.h"

struct instant agent_now(void)
{
    return (struct instant){zclock_time()};
}

struct instant agent_clock(const struct agent *agent)
{
    return (struct instant){agent->voice.clock_base_ms + zclock_mono()};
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
    agent->ways.step(agent, event);
}

void agent_changed(struct agent *agent)
{
    agent->ways.changed(agent);
}

void agent_anew(struct agent *agent)
{
    agent->life.anew = true;
    agent->config.anew(agent->config.owner);
}

/* --- a hook for tests --- */

void agent_point(struct agent *agent)
{
    if (agent->voice.die_at > 0 && --agent->voice.die_at == 0)
        (void)raise(SIGKILL);
}

/* --- the log and the status --- */

void agent_say(struct agent *agent, enum coord_level level, const char *format, ...)
{
    struct agent_said *said = &agent->voice.said[agent->voice.said_count++ % AGENT_SAID_MAX];
    agent_point(agent); /* sending and the runtime log each of their steps here */
    va_list list;
    va_start(list, format);
    vsnprintf(said->text, sizeof said->text, format, list);
    va_end(list);
    (void)text_shown(said->text, said->text, sizeof said->text);
    said->at = agent_now();
    said->level = level;
    said->height = agent->node.facts.height;
    if (agent->config.say &&
        level >= (enum coord_level)settings_choice(agent->settings, SETTING_AGENT_LOG))
        agent->config.say(agent->config.owner, level, said->text);
}

/* Stores the sentence that says what the agent waits for, and announces a change. It is logged only
 * if its gist is new. `progresses` marks normal progress. */
static void set_waiting_status(struct agent *agent, bool progresses, const char *format,
                               va_list list)
{
    char text[FAULT_MAX];
    vsnprintf(text, sizeof text, format, list);
    bool is_new = text_gist(text) != text_gist(agent->voice.waiting_for);
    agent->voice.progresses = progresses;
    if (strcmp(text, agent->voice.waiting_for) == 0)
        return;
    memcpy(agent->voice.waiting_for, text, sizeof text);
    agent->voice.waits_ms = zclock_mono();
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

void agent_progress(struct agent *agent, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    set_waiting_status(agent, true, format, list);
    va_end(list);
}

struct errand *agent_errand(struct agent *agent, struct errand_config config, const char *output,
                            struct fault *fault)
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
    agent_point(agent);
    bool good = journal_sync(agent->journal, &fault);
    agent_point(agent);
    if (!good && !agent->voice.unwritten)
        agent_say(agent, LEVEL_BROKEN, "%s: %s", agent_dir(agent), fault.text);
    agent->voice.unwritten |= !good;
    return good;
}
