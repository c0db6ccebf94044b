/* Asks the chain what a KIRA plan would do (plan_risks.h). */
#include "node/command/plan_risks.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "node/upgrade/history.h"
#include "node/upgrade/loss.h"

/* Returns the node's answer about its application, with an empty version if there is none. */
static struct reply_abci_info ask_application(struct session *session)
{
    struct reply_abci_info application;
    struct fault unused;
    json_t *result = session_call(session, "abci_info", NULL,
                                  session_facts(session)->status_at.endpoint, NULL, &unused);
    if (!result || !reply_abci_info(result, &application, &unused))
        memset(&application, 0, sizeof application);
    json_decref(result);
    return application;
}

json_t *plan_risks_describe_loss(struct session *session, const struct settings *settings,
                                 const struct query_plan *plan)
{
    if (plan->upgrade_time_s <= 0 || (plan->instate && plan->skip_handler))
        return json_null();
    struct unexported result = session ? unexported_ask_now(session) : (struct unexported){0};
    unexported_note_halt(&result, plan->upgrade_time_s);
    if (result.found != 0) {
        const struct reply_abci_info application = ask_application(session);
        struct plan_notes notes = plan_notes_load(settings_text(settings, SETTING_AGENT_DIR));
        result.found &= ~loss_read_exported(&notes, application.version);
        plan_notes_free(&notes);
    }
    return unexported_describe(result, !plan->instate);
}

/* Returns whether both are numbers such as v0.4.13, and `version` is the lower one. */
static bool is_earlier_number(const char *version, const char *running)
{
    version += *version == 'v';
    running += *running == 'v';
    if (!strchr(version, '.'))
        return false;
    while (isdigit((unsigned char)*version) && isdigit((unsigned char)*running)) {
        char *version_end, *running_end;
        unsigned long one = strtoul(version, &version_end, 10);
        unsigned long other = strtoul(running, &running_end, 10);
        if (one != other)
            return one < other;
        version = version_end + (*version_end == '.');
        running = running_end + (*running_end == '.');
    }
    return !*version && isdigit((unsigned char)*running);
}

bool plan_risks_is_switch_back(struct session *session, const struct settings *settings,
                               const struct query_plan *plan)
{
    if (!session || !plan->instate || plan->skip_handler)
        return false;
    const struct query_plan *current = &session_facts(session)->current;
    const struct reply_abci_info application = ask_application(session);
    const char *dir = settings_text(settings, SETTING_AGENT_DIR);
    struct height_plan since;
    return (current->present && strcmp(current->name, plan->name) == 0) ||
           strcmp(plan->name, application.version) == 0 ||
           is_earlier_number(plan->name, application.version) ||
           (dir && history_is_version_obsolete(dir, plan->name, &since));
}
