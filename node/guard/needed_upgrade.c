/* Finds out from the node's own words that it is at the height of an upgrade.
 *
 * A node that catches up can get there in one go, and exit before the agent has seen a block or the
 * plan. Neither its log nor upgrade-info.json proves that alone: a bad version can print anything,
 * and the file is also written ahead of time, and stays for good. So both have to name one plan,
 * and the line has to be of the node's latest run. */
#include <string.h>

#include "node/guard/evidence.h"
#include "node/guard/snapshot.h"
#include "node/home/halt_settings.h"
#include "node/home/places.h"
#include "node/home/upgrade_info.h"

/* Returns whether upgrade-info.json has this plan. A node writes that before it logs its line. */
static bool is_plan_in_file(const struct agent *agent, const struct height_plan *plan)
{
    const char *home = place_home(agent->settings);
    if (!home)
        return false;
    const struct height_plan asked = upgrade_info_read_plan(home);
    return asked.height == plan->height && strcmp(asked.name, plan->name) == 0;
}

/* Returns whether this host has got beyond the plan in upgrade-info.json before. A version that
 * asks for it then is a bad one, or has older data. */
static bool is_plan_past(const struct agent *agent, const struct height_plan *plan)
{
    const struct life *life = &agent->owner.life;
    struct cosmovisor tree;
    if (vitals_get_height(&agent->vitals) > plan->height ||
        guard_is_behind_replaced_data(agent, plan->height) ||
        place_signed_height(place_home(agent->settings)) > plan->height ||
        (life->is_upgraded && life->upgrade.height >= plan->height))
        return true;
    return runtime_traits(agent->runtime)->keeps_tree &&
           cosmovisor_find(&tree, agent->settings, NULL) &&
           upgrade_info_read_pending(&tree).height == 0;
}

static bool is_logged_plan_needed(const struct agent *agent)
{
    const struct guard_needed_upgrade *needed = &agent->guard.needed;
    const struct height_plan *plan = &needed->logged;
    return plan->height > 0 && !is_plan_past(agent, plan) &&
           !halt_settings_skip_height(agent->settings, plan->height) &&
           !(needed->is_cancelled && needed->is_cancelled(agent, plan));
}

/* Returns whether the node has shown since its line that it is elsewhere, as after a restore. */
static bool has_node_shown_other_height(const struct agent *agent)
{
    const struct guard_needed_upgrade *needed = &agent->guard.needed;
    return agent->vitals.run.answers && agent->vitals.run.answered_ms > needed->read_ms &&
           vitals_get_height(&agent->vitals) != needed->logged.height &&
           vitals_get_height(&agent->vitals) + 1 != needed->logged.height;
}

void guard_poll_needed_upgrade(struct agent *agent)
{
    struct guard_needed_upgrade *needed = &agent->guard.needed;
    if (needed->logged.height > 0 &&
        (has_node_shown_other_height(agent) || !is_plan_in_file(agent, &needed->logged)))
        needed->logged.height = 0;
    needed->height = is_logged_plan_needed(agent) ? needed->logged.height : 0;
}

void guard_forget_needed_upgrade(struct agent *agent)
{
    struct guard_needed_upgrade *needed = &agent->guard.needed;
    needed->height = needed->logged.height = needed->found.height = 0;
    needed->is_in_search = false;
}

bool guard_might_need_upgrade(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    return home && upgrade_info_read_plan(home).height > 0;
}

/* --- a search of the log --- */

void guard_begin_upgrade_search(struct agent *agent)
{
    struct guard_needed_upgrade *needed = &agent->guard.needed;
    const struct vitals *vitals = &agent->vitals;
    bool has_new_exit = vitals->exits.latest_run > needed->exited_run;
    needed->exited_run = vitals->exits.latest_run;
    needed->searched_run =
        has_new_exit ? needed->exited_run : vitals->run.number + vitals->run.is_exit_counted;
}

void guard_take_upgrade_news(struct agent *agent, const struct node_line *line)
{
    struct guard_needed_upgrade *needed = &agent->guard.needed;
    struct height_plan plan = {.height = 0};
    bool is_needed = reason_read_needed_upgrade(line, plan.name, sizeof plan.name, &plan.height);
    bool has_asked = needed->is_in_search || needed->logged.height > 0;
    if (is_needed || (has_asked && node_words_begin_crash(line->text))) {
        needed->found = plan;
        needed->is_in_search = true;
    }
}

bool guard_end_upgrade_search(struct agent *agent)
{
    struct guard_needed_upgrade *needed = &agent->guard.needed;
    bool has_news = needed->is_in_search;
    if (has_news) {
        needed->logged = needed->found;
        needed->logged_run = needed->searched_run;
        needed->read_ms = zclock_mono();
    } else if (needed->exited_run > needed->logged_run) { /* it has exited without the line */
        needed->logged.height = 0;
    }
    needed->is_in_search = false;
    guard_poll_needed_upgrade(agent);
    return has_news;
}
