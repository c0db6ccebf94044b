/* Puts the group's answers into sentences, and its members into JSON. */
#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/group/internal.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"
#include "proto/base/utc.h"

#define HALF_SECOND_MS 500
#define STATE_MAX (GROUP_WHY_MAX + 40)
#define WAITS "this node waits for the group's member %.120s"

static const char *const codes[GROUP_REASON_COUNT] = {
    [GROUP_WAIT_LOOK] = "group-look",       [GROUP_WAIT_SLOT] = "group-slot",
    [GROUP_WAIT_TRIAL] = "group-trial",     [GROUP_WAIT_TURN] = "group-turn",
    [GROUP_WAIT_SUSPECT] = "group-version", [GROUP_WAIT_KEEP] = "group-keep",
    [GROUP_WAIT_LINK] = "group-link",       [GROUP_WAIT_PEERS] = "group-peers",
    [GROUP_WAIT_CLOCK] = "group-clock",     [GROUP_TOO_SMALL] = "group-too-small",
    [GROUP_NOT_LISTED] = "group-unlisted",  [GROUP_LISTED_TWICE] = "group-twice",
    [GROUP_WAIT_RELAPSE] = "group-version", [GROUP_WAIT_UNCHANGED] = "group-version",
    [GROUP_WAIT_HEALTH] = "group-version",  [GROUP_WAIT_SENTRY] = "group-order",
};

static const struct agent_reason nothing = {.code = NULL};

/* --- sentences --- */

static const char *get_member_url(const struct agent_group *group, uint32_t member)
{
    return member == GROUP_NOBODY ? "" : group->list.urls[member].shown;
}

static const char *get_member_name(const struct agent_group *group, uint32_t member)
{
    bool is_named = member != GROUP_NOBODY && *group->facts[member].name;
    return is_named ? group->facts[member].name : get_member_url(group, member);
}

/* Says what is wrong with a member that is not in sync. Watchers are shown each new sentence, so it
 * has no number that changes with each block. */
static const char *describe_ailment(const struct agent_group *group, uint32_t index,
                                    char text[STATE_MAX])
{
    const struct group_member *member = &group->rule.members[index];
    if (member->health == GROUP_UNSEEN)
        return "has not answered yet";
    if (member->health == GROUP_BEHIND && member->is_cut)
        return "has lost its connection to the validator";
    if (member->health == GROUP_BEHIND)
        return member->look.claim == GROUP_BEHIND ? "is catching up" : "is behind the chain";
    return text_fit(text, STATE_MAX, "is down (%s)", group->facts[index].why);
}

static struct agent_reason describe_clock(const struct agent_group *group, uint32_t index)
{
    const char *code = codes[GROUP_WAIT_CLOCK], *name = get_member_name(group, index);
    char skew[INPUT_DURATION_MAX];
    input_duration_text(group->rule.terms.skew_ms / 1000 * 1000, skew);
    if (group->rule.members[index].look.date.ms == 0)
        return reason_format(code, true,
                             WAITS ", whose clock is not known: its answers have no Date header; "
                                   "let the proxy in front of it pass that on",
                             name);
    return reason_advise(
        reason_format(code, true,
                      WAITS ", whose clock differs from this agent's: they must agree within %s",
                      name, skew),
        advice_mention(SHELL_LINE("timedatectl"), "check that on both hosts"));
}

static struct agent_reason describe_unlisted(const struct agent_group *group)
{
    const char *code = codes[GROUP_NOT_LISTED];
    char ailment[STATE_MAX];
    if (!*group->facts[GROUP_OWN].status.node_id)
        return reason_format(code, true, "this node's place in its group is not known: it %s",
                             describe_ailment(group, GROUP_OWN, ailment));
    return reason_format(code, true,
                         "no address in group.members leads to this node: list it there, and let "
                         "its RPC listen on that address (laddr in config.toml)");
}

static struct shell_line make_patch_command(const struct agent *agent)
{
    return SHELL_LINE("stagger", "reboot", "--to", runtime_target(agent->runtime));
}

/* Describes a member to which the requested version might have done harm, and the two ways on. */
static struct agent_reason describe_suspicion(const struct agent *agent,
                                              const struct group_answer *answer,
                                              const char *ailment)
{
    struct agent_reason why = reason_format(codes[answer->reason], true, WAITS ", which %.100s",
                                            get_member_name(agent->group, answer->member), ailment);
    why = reason_advise(why, advice_mention(SHELL_LINE("stagger", "cancel"),
                                            "if the same version is the cause, cancel"));
    return reason_advise(why, advice_mention(make_patch_command(agent), "if not, %s repeat this",
                                             answer->reason == GROUP_WAIT_SUSPECT
                                                 ? "repair that node, or"
                                                 : "waiting does not help, so"));
}

static struct agent_reason describe_small_group(uint32_t keep)
{
    if (keep > 1)
        return reason_format(codes[GROUP_TOO_SMALL], true,
                             "this node can never be stopped: group.keep is %" PRIu32 ", and fewer "
                             "members can take its place; lower that, or add to group.members",
                             keep);
    return reason_advise(
        reason_format(codes[GROUP_TOO_SMALL], true,
                      "this node can never be stopped in a turn, as no member can take its place: "
                      "add one to group.members, or remove [group] on this host"),
        advice_mention(SHELL_LINE("stagger", "reboot", "--now"),
                       "or restart it anyway, which cuts off what depends on it"));
}

static struct agent_reason describe_own_ailment(const struct agent *agent)
{
    struct agent_reason why = reason_format(codes[GROUP_WAIT_HEALTH], true,
                                            "this node has become unhealthy since the request");
    why = reason_advise(why, advice_mention(SHELL_LINE("stagger", "reboot"), "only restart it"));
    return reason_advise(why,
                         advice_mention(make_patch_command(agent), "or install the version now"));
}

/* Describes an obstacle that is a member which is down or behind. */
static struct agent_reason describe_absence(const struct agent *agent,
                                            const struct group_answer *answer)
{
    const struct agent_group *group = agent->group;
    const char *code = codes[answer->reason], *name = get_member_name(group, answer->member);
    char text[STATE_MAX];
    const char *ailment = describe_ailment(group, answer->member, text);
    if (answer->reason == GROUP_WAIT_TURN)
        return reason_format(code, true, WAITS ", which %s: members go one after another", name,
                             ailment);
    if (answer->reason == GROUP_WAIT_SUSPECT)
        return describe_suspicion(agent, answer, ailment);
    return reason_format(code, true,
                         WAITS ", which %s: without this node, %" PRIu32 " would be left that "
                               "count, and group.keep is %" PRIu32,
                         name, ailment, answer->helpers, group->rule.terms.keep);
}

struct agent_reason group_describe_answer(const struct agent *agent,
                                          const struct group_answer *answer)
{
    const struct agent_group *group = agent->group;
    const char *code = codes[answer->reason], *name = get_member_name(group, answer->member);
    char until[UTC_TEXT_MAX];
    utc_text_whole(agent_now().ms + answer->wait_ms + HALF_SECOND_MS, until);
    switch (answer->reason) {
    case GROUP_WAIT_LOOK:
        return reason_format(code, false, "checking the group's members once more");
    case GROUP_WAIT_SLOT:
        return reason_format(code, false, "this node waits for its slot in the group, at %s",
                             until);
    case GROUP_WAIT_TRIAL:
        return reason_format(code, true,
                             WAITS ", which has to stay in sync until %s: it was down, or this "
                                   "agent has not watched it for group.trial yet",
                             name, until);
    case GROUP_WAIT_TURN:
    case GROUP_WAIT_SUSPECT:
    case GROUP_WAIT_KEEP:
        return describe_absence(agent, answer);
    case GROUP_WAIT_RELAPSE:
        return describe_suspicion(agent, answer, "went down twice, as in a rollback");
    case GROUP_WAIT_UNCHANGED:
        return describe_suspicion(agent, answer,
                                  "went down, and is back with its previous version");
    case GROUP_WAIT_HEALTH:
        return describe_own_ailment(agent);
    case GROUP_WAIT_SENTRY:
        return reason_format(
            code, true,
            WAITS ", which has its slot first: sentries try a version before the validator", name);
    case GROUP_WAIT_LINK:
        return reason_format(code, true,
                             WAITS ", to which the validator %.120s is not connected: check the "
                                   "validator's persistent_peers",
                             name, get_member_name(group, answer->validator));
    case GROUP_WAIT_PEERS:
        return reason_format(code, true,
                             WAITS ", a validator that does not tell to which sentries it is "
                                   "connected: this host has to reach its /net_info",
                             name);
    case GROUP_WAIT_CLOCK:
        return describe_clock(group, answer->member);
    case GROUP_TOO_SMALL:
        return describe_small_group(group->rule.terms.keep);
    case GROUP_NOT_LISTED:
        return describe_unlisted(group);
    case GROUP_LISTED_TWICE:
        return reason_format(code, true,
                             "%.120s has the node id of another address in group.members: list "
                             "each node once, and give each its own node_key.json",
                             name);
    default:
        return nothing;
    }
}

/* --- who asks --- */

struct agent_reason group_explain_no_stop(const struct agent *agent)
{
    if (!agent->group)
        return nothing;
    const struct group_answer answer = group_ask_rule(agent);
    return group_describe_answer(agent, &answer);
}

struct agent_reason group_explain_wait(const struct agent *agent)
{
    if (!agent->group)
        return nothing;
    const struct group_answer answer = group_ask_rule(agent);
    return group_is_waited_for(agent, answer.reason) ? group_describe_answer(agent, &answer)
                                                     : nothing;
}

/* Members are down, and connections are missing, in every turn of the group. That is trouble only
 * once it has lasted for longer than a turn takes. A relapse never passes by itself. */
struct agent_reason group_explain_trouble(const struct agent *agent)
{
    const struct agent_group *group = agent->group;
    if (!group)
        return nothing;
    const struct group_answer answer = group_ask_rule(agent);
    bool lasts = answer.reason == group->told.reason &&
                 instant_since(group_now(), group->told_at) >= group->rule.terms.lost_ms;
    bool needs_person =
        answer.reason == GROUP_WAIT_RELAPSE || answer.reason > GROUP_WAIT_SENTRY ||
        (lasts && answer.reason >= GROUP_WAIT_SUSPECT && answer.reason != GROUP_WAIT_SENTRY);
    return needs_person ? group_explain_wait(agent) : nothing;
}

struct agent_reason group_explain_misfit(const struct agent *agent, bool is_maintenance)
{
    if (!agent->group)
        return nothing;
    if (is_maintenance && !runtime_driver(agent->settings)->starts)
        return reason_format("no-runtime", true,
                             "runtime.driver is none, and in a group the agent has to stop the "
                             "node itself: set a driver");
    const struct group_answer answer = group_ask_rule(agent);
    return answer.reason == GROUP_TOO_SMALL ? group_describe_answer(agent, &answer) : nothing;
}

/* Nobody counts on a node within its turn, so a rollback then needs no slot. A pause precedes work
 * on the node, which on a chain without a pause would still run until its slot. */
struct agent_reason group_explain_need(const struct agent *agent, enum group_demand demand)
{
    if (!agent->group)
        return nothing;
    const struct group_watch *rule = &agent->group->rule;
    const struct group_answer answer = group_ask_rule(agent);
    bool is_needed = !group_is_ready(answer.reason);
    if (demand == GROUP_DEMAND_UNDO)
        is_needed = rule->members[GROUP_OWN].health == GROUP_IN_SYNC &&
                    !group_allows(answer.reason) && answer.helpers < rule->terms.keep;
    else if (demand == GROUP_DEMAND_PAUSE && answer.reason == GROUP_WAIT_SLOT)
        is_needed = settings_watches_only(agent->settings) && !agent_is_follower(agent);
    return is_needed ? group_describe_answer(agent, &answer) : nothing;
}

/* --- JSON --- */

static const char *name_member_state(const struct group_watch *rule, uint32_t index)
{
    static const char *const names[] = {[GROUP_UNSEEN] = "unknown",
                                        [GROUP_CLOSED] = "down",
                                        [GROUP_SILENT] = "down",
                                        [GROUP_BEHIND] = "behind",
                                        [GROUP_IN_SYNC] = "trial"};
    return group_is_steady(rule, index, group_now()) ? "healthy"
                                                     : names[rule->members[index].health];
}

static json_t *build_member_json(const struct agent_group *group, uint32_t index)
{
    const struct group_member *member = &group->rule.members[index];
    bool answers = member->health >= GROUP_BEHIND;
    char ailment[STATE_MAX];
    const char *text = "is in sync, but has not been seen so for group.trial yet";
    if (group_is_steady(&group->rule, index, group_now()))
        text = "";
    else if (member->health != GROUP_IN_SYNC)
        text = describe_ailment(group, index, ailment);
    return json_pack("{s:o, s:b, s:b, s:s, s:o?, s:o, s:o, s:o}", "url",
                     json_text(get_member_url(group, index)), "me", index == group->rule.self,
                     "validator", member->is_validator, "state",
                     name_member_state(&group->rule, index), "head",
                     answers ? json_number(member->look.height.n) : NULL, "text", json_some(text),
                     "name", json_text(get_member_name(group, index)), "version",
                     json_some(group->facts[index].version));
}

json_t *group_build_json(const struct agent *agent)
{
    const struct agent_group *group = agent->group;
    if (!group)
        return json_null();
    const struct group_terms *terms = &group->rule.terms;
    const struct group_answer answer = group_ask_rule(agent);
    bool waits = group_is_waited_for(agent, answer.reason);
    json_t *members = json_array();
    uint32_t healthy = 0;
    for (uint32_t i = 0; i < terms->count; i++) {
        json_array_append_new(members, build_member_json(group, i));
        healthy += group_is_steady(&group->rule, i, group_now());
    }
    return json_pack(
        "{s:i, s:i, s:I, s:I, s:o, s:o, s:s?, s:o, s:b}", "keep", terms->keep, "healthy", healthy,
        "slot_ms", (json_int_t)terms->slot_ms, "trial_ms", (json_int_t)terms->trial_ms, "members",
        members, "waits_for", json_some(waits ? get_member_url(group, answer.member) : ""), "code",
        codes[answer.reason], "text", json_some(group_describe_answer(agent, &answer).sentence),
        "versions_alike", group_is_blind_to_versions(agent));
}
