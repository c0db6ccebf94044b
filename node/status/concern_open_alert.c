/* Shows a page that is open although no problem says so (C9 in concern.h). It reads which alerts
 * have been opened, and not which have arrived, so status waits for no receiver. */
#include <string.h>

#include "node/notify/open_alerts.h"
#include "node/notify/queue.h"
#include "node/status/concern.h"

const struct reported_concern *concerns_find_open_page(const struct agent *agent)
{
    const struct reported_concern *page =
        agent->open_alerts ? reported_find_page(&agent->open_alerts->list) : NULL;
    if (!page && agent->messages) /* notify.rules can give a receiver an alert of its own */
        page = reported_find_page(message_queue_get_reported(agent->messages));
    return page;
}

static struct problem explain_relapse(int64_t left_ms)
{
    struct problem problem = problem_make(PROBLEM_ALERT_OPEN);
    char whole[INPUT_DURATION_MAX], left[INPUT_DURATION_MAX];
    problem_explain(&problem,
                    "one outage has soon followed another, so the alert is open until the node "
                    "has worked for %s (%s left)",
                    concern_format_duration(RELAPSE_MS, whole),
                    concern_format_duration(left_ms, left));
    problem_advise(&problem, advice_offer(SHELL_LINE("stagger", "history"), "see the outages"));
    problem_warn(&problem, "until then a further outage sends no new page");
    return problem;
}

static struct problem explain_missing_evidence(const struct reported_concern *page)
{
    struct problem problem = problem_make(PROBLEM_ALERT_OPEN);
    char headline[PROBLEM_HEADLINE_MAX];
    problem_explain(&problem, "it has said \"%s\", and nothing shows yet that this is over",
                    problem_write_headline(page->code, page->subject, false, headline));
    problem_advise(&problem, advice_say("this ends by itself"));
    return problem;
}

/* Adds the warning to a sorted list, after all other warnings. */
static void insert_warning(const struct agent *agent, struct problem problem,
                           const struct reported_concern *page, struct concerns *all)
{
    uint32_t at = 0;
    concerns_make_room_for_case(all, problem.code, "");
    while (at < all->count && all->list[at].level > MESSAGE_INFO)
        at++;
    struct concern warning = *concern_add(agent, all, MESSAGE_WARNING, problem);
    warning.since_ms = agent_now().ms - reported_measure_quiet_ms(page);
    memmove(&all->list[at + 1], &all->list[at], (all->count - 1 - at) * sizeof warning);
    all->list[at] = warning;
}

/* Returns whether a warning about past misses explains the page. The time for which a relapse keeps
 * it open begins only after that warning. */
static bool are_past_misses_shown(const struct concerns *all)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].problem.code == PROBLEM_SIGNS_AGAIN)
            return true;
    return false;
}

void concerns_show_open_page(const struct agent *agent, struct concerns *all)
{
    const struct reported_concern *page = concerns_find_open_page(agent);
    if (!page || are_past_misses_shown(all))
        return;
    const struct reported_concern *kept = open_alerts_find_kept(agent->open_alerts);
    if (kept && !reported_shows_outage(all))
        insert_warning(agent, explain_relapse(relapse_measure_left_ms(agent->open_alerts->relapse)),
                       kept, all);
    else if (concerns_are_calm(all))
        insert_warning(agent, explain_missing_evidence(page), page, all);
}
