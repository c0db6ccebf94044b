/* Builds the state of the live page, about this agent and its network, once a second while a page
 * is open. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/agent/page.h"
#include "node/agent/internal.h"
#include "node/base/json_value.h"
#include "node/feed/observer.h"
#include "node/feed/turns.h"
#include "node/rollcall/rollcall.h"
#include "node/status/checklist.h"
#include "node/status/concern.h"
#include "node/status/standing.h"
#include "node/upgrade/checklist.h"
#include "node/upgrade/halt.h"
#include "node/state/pace.h"
#include "node/upgrade/prospect.h"
#include "node/upgrade/upgrade.h"
#include "node/group/group.h"
#include "node/guard/guard.h"

#define LOG_LINES_SHOWN 12
#define ROUGHLY_MS 10000 /* an estimate that moves by less is the same */
#define STILL_MIN_MS 5000
#define LATE_BLOCK_MS 2000
#define RESTING_MS 660000 /* where blocks without transactions are rare */
#define KEEP_MS 300000    /* between two writes of the day */
#define NEWS_BLOCKS 600   /* for which the result of an upgrade is shown */
#define NAMED_MAX 50      /* validators with a missing YES that are named */

/* Returns a JSON string, or NULL for an empty text. json_pack() leaves out a NULL for "o*". */
static json_t *make_text_or_null(const char *text)
{
    return text && *text ? json_text(text) : NULL;
}

/* --- this validator --- */

/* Returns the next expected event of the turn with its rounded time, or NULL if there is none. */
static json_t *make_estimate_json(const struct status_estimate *estimate)
{
    int64_t at_ms = agent_now().ms + estimate->in_ms;
    if (!estimate->what)
        return NULL;
    return json_pack("{s:s, s:o, s:o*}", "what", estimate->what, "from", json_text(estimate->from),
                     "at", estimate->known ? json_integer(at_ms / ROUGHLY_MS * ROUGHLY_MS) : NULL);
}

/* Returns the node's version, the work in progress on it, and whether it answers or is catching
 * up. `down` means that its driver sees it down too. */
static json_t *make_node_json(const struct agent *agent)
{
    const struct vitals_run *own = agent->feed ? &agent->vitals.run : NULL;
    const struct runtime *runtime = agent->runtime;
    bool is_down = vitals_is_node_down(&agent->vitals);
    return json_pack("{s:b, s:o*, s:o*, s:o*, s:o*, s:o*}", "down", is_down, "reports",
                     make_text_or_null(vitals_get_version(&agent->vitals)), "version",
                     runtime ? make_text_or_null(runtime_installed(runtime)) : NULL, "work",
                     agent->node.step != STEP_NONE ? make_text_or_null(agent->node.text) : NULL,
                     "answers", own ? json_boolean(own->answers) : NULL, "behind",
                     own ? json_boolean(own->answer.is_catching_up) : NULL);
}

/* Returns the page's "mine" object: this validator's status, position in the queue, signatures and
 * node. */
static json_t *make_own_validator_json(const struct agent *agent,
                                       const struct validator_status *status)
{
    const struct status_estimate estimate = status_estimate_wait(agent, status);
    const struct coord_memory *memory = &agent->core.memory;
    bool has_reason = memory->errand == ERRAND_MAINTENANCE || !coord_between_turns(memory->state);
    return json_pack(
        "{s:o*, s:o*, s:o*, s:s, s:o*, s:o*, s:o*, s:b, s:o*, s:o*, s:s, s:o, s:o*}", "follower",
        agent_is_follower(agent) ? json_true() : NULL, "name",
        make_text_or_null(agent->self.moniker), "number",
        agent_is_ready(agent) && !agent_is_follower(agent) ? json_integer(agent->core.self) : NULL,
        "sentence", status->sentence, "why",
        status->why.code ? json_text(status->why.sentence) : NULL, "when",
        make_estimate_json(&estimate), "place",
        status->place > 0 ? json_integer(status->place) : NULL, "permit", status->permit, "target",
        make_text_or_null(status->target), "reason",
        make_text_or_null(has_reason ? agent->turn.reason : ""), "signs", agent->page->signs,
        "node", make_node_json(agent), "trial", agent_trial_json(agent));
}

/* Returns the members of the node's group, or NULL if it has none. */
static json_t *make_group_json(const struct agent *agent)
{
    json_t *group = group_build_json(agent);
    json_t *members = json_incref(json_object_get(group, "members")), *member;
    size_t index;
    json_decref(group);
    json_array_foreach(members, index, member)
    {
        (void)json_object_del(member, "head"); /* the list would be sent again with each block */
    }
    return members;
}

/* Returns the latest log lines, keyed by their number so that a patch carries only the new ones. */
static json_t *make_log_json(const struct agent *agent)
{
    const struct agent_log *log = &agent->log;
    json_t *all = json_object();
    char key[24];
    for (uint64_t i = log->line_count > LOG_LINES_SHOWN ? log->line_count - LOG_LINES_SHOWN : 0;
         i < log->line_count; i++) {
        const struct agent_log_line *said = &log->lines[i % AGENT_LOG_LINES_MAX];
        snprintf(key, sizeof key, "%020llu", (unsigned long long)i);
        if (said->level >= LEVEL_INFO)
            json_object_set_new(all, key,
                                json_pack("[I, i, o]", (json_int_t)said->at.ms, (int)said->level,
                                          json_text(said->text)));
    }
    return all;
}

/* --- the upgrade: its progress, what the agents report, and its outcome --- */

/* The page's letter for each state that an agent can report in an upgrade. */
static const char state_letters[ROLL_WORD_COUNT + 1] = {
    [ROLL_SILENT] = '-',   [ROLL_PREPARING] = 'p', [ROLL_READY] = 'r',    [ROLL_HALTED] = 'h',
    [ROLL_BUILDING] = 'b', [ROLL_WAITING] = 'w',   [ROLL_LAUNCHED] = 'l', [ROLL_ENROLLED] = 'e',
    [ROLL_STALLED] = 's',  [ROLL_BARRED] = 'l',    [ROLL_GIVEN_UP] = 'x', [ROLL_PROVEN] = 'v',
};

/* Returns each validator's name, and one letter for the upgrade state that its agent reports.
 * Returns NULL unless the chain has halted for an upgrade. */
static json_t *make_upgrade_states_json(const struct agent *agent)
{
    const struct halt_summary summary = halt_summarize(agent);
    if (!summary.ladder || !agent->follow.halted || summary.roll->count == 0)
        return NULL;
    char *states = calloc(summary.roll->count + 1, 1), key[12];
    json_t *names = json_object();
    for (uint32_t i = 0; states && i < summary.roll->count; i++) {
        const struct roll_record said =
            i == summary.self ? ladder_record(summary.ladder) : summary.roll->voices[i].record;
        const struct query_record *record =
            chain_record_of(chain_facts(agent->chain), summary.voters[i].account);
        states[i] = state_letters[said.word];
        snprintf(key, sizeof key, "%" PRIu32, i);
        json_object_set_new(names, key,
                            json_pack("[o, o]", json_text(record ? record->moniker : ""),
                                      json_hex(summary.voters[i].validator, ADDRESS_SIZE)));
    }
    json_t *roll =
        json_pack("{s:o, s:s, s:{}, s:i}", "names", names, "states", states ? states : "", "out",
                  "self", summary.self == VALIDATOR_NONE ? -1 : (int)summary.self);
    free(states);
    return roll;
}

/* Returns the upgrade without its members that change every second, or NULL if there is none. */
static json_t *make_upgrade_json(const struct upgrade_report *report)
{
    static const char *const keys[] = {"left_ms", "sha256", "seen", "waits_until", "waits_ms"};
    json_t *upgrade = report_to_json(report);
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        (void)json_object_del(upgrade, keys[i]);
    return json_is_null(upgrade) ? NULL : upgrade;
}

/* Returns how an upgrade has ended: with the new version, or back on the old one. Returns NULL
 * until that is final, and once it is no news any more. */
static json_t *make_upgrade_outcome_json(const struct agent *agent)
{
    const struct halt_summary summary = halt_summarize(agent);
    char text[200];
    if (!summary.ladder || summary.ladder->memory.state != LADDER_PROVEN ||
        agent->instance.suspended)
        return NULL;
    uint64_t final = summary.attempt.first.n + summary.ladder->policy->trial;
    if (agent_is_ready(agent) && view_head(agent_view(agent)).n > final + NEWS_BLOCKS)
        return NULL;
    snprintf(text, sizeof text,
             summary.attempt.new_program ? "The new version is final: %" PRIu32
                                           " blocks since block %" PRIu64 "."
                                         : "The network returned to the old version: %" PRIu32
                                           " blocks since block %" PRIu64 ".",
             summary.ladder->policy->trial, summary.attempt.first.n);
    return json_pack("{s:o, s:b, s:s}", "name", json_text(summary.name), "stays",
                     summary.attempt.new_program, "text", text);
}

/* --- the next upgrade, as anyone can read it from the chain --- */

/* Returns the names and the number of validators that have not voted YES. Returns NULL on DCL,
 * where trustees vote instead. */
static json_t *make_missing_votes_json(const struct chain *chain, const struct chain_ballot *ballot)
{
    const struct chain_facts *facts = chain_facts(chain);
    uint32_t count = 0;
    if (!chain_driver_of(chain)->validators_vote)
        return NULL;
    json_t *names = json_array();
    for (uint32_t i = 0; i < facts->record_count; i++)
        if (chain_vote_missing(ballot, facts->records[i].account) && count++ < NAMED_MAX)
            json_array_append_new(names, json_text(facts->records[i].moniker));
    return json_pack("{s:o, s:i}", "names", names, "lacking", count);
}

json_t *page_build_plan_json(const struct chain *chain)
{
    const struct chain_facts *facts = chain_facts(chain);
    const struct chain_ballot *ballot = facts->ballot_count > 0 ? facts->ballots : NULL;
    if (!ballot && !facts->next.present)
        return NULL;
    const struct query_plan *plan = ballot ? &ballot->plan : &facts->next;
    bool timed = plan->height <= 0;
    json_t *object = json_pack("{s:o, s:b, s:b, s:o}", "name", json_text(plan->name), "scheduled",
                               !ballot || ballot->scheduled, "stops",
                               !(plan->instate && plan->skip_handler), timed ? "time" : "height",
                               json_integer(timed ? chain_upgrade_time(plan).ms : plan->height));
    if (ballot)
        json_object_update_new(object, make_missing_votes_json(chain, ballot));
    return object;
}

/* --- the whole state --- */

void agent_page_cache_network(struct agent *agent)
{
    struct agent_page *page = agent->page;
    json_t *now =
        page && agent->feed && agent->follow.ready ? observer_make_summary(agent->feed) : NULL;
    if (now) {
        json_decref(page->network);
        page->network = now;
    }
}

/* Returns the summary of the network. While no blocks are read it stays as it was, except for what
 * agents report about the upgrade. */
static json_t *make_network_json(struct agent *agent)
{
    const struct agent_page *page = agent->page;
    agent_page_cache_network(agent);
    json_t *network = page->network ? json_copy(page->network) : json_object();
    json_object_update_new(network, make_upgrade_states_json(agent));
    json_object_update_new(network, agent_open_draw_page_json(agent));
    return network;
}

/* Returns whether no node can show the chain's latest block, so that the one which the agent has
 * says nothing about now. The members of a group tell only their heights, and a node that is
 * catching up shows old blocks. */
static bool is_without_source(const struct vitals *vitals)
{
    const struct vitals_facts *facts = &vitals->facts;
    if (vitals_is_report_fresh(vitals, VITALS_OTHERS))
        return false;
    if (vitals->run.answers)
        return vitals->run.answer.is_catching_up &&
               instant_since(vitals->now, vitals->course.head.time) >
                   vitals_get_limit_ms(vitals, VITALS_STILL_LIMIT);
    return vitals->now_ms - facts->feed.seen_ms > facts->pace.usual_ms + LATE_BLOCK_MS;
}

bool agent_page_are_blocks_old(const struct agent *agent)
{
    return !agent_is_ready(agent) || status_compute(agent).still ||
           is_without_source(&agent->vitals);
}

/* Returns the whole state of the live page as a new JSON object. */
static json_t *make_page_state(struct agent *agent)
{
    struct concerns *all = concerns_collect(agent);
    const struct validator_status status = status_compute_with_concerns(agent, all);
    json_t *state = make_network_json(agent);
    struct upgrade_report upgrade;
    report_collect_any_plan(agent, &upgrade);
    json_object_update_new(state, concerns_json(agent, all));
    json_object_update_new(
        state, json_pack("{s:o*, s:b, s:o, s:o, s:o*, s:o*, s:o*}", "group", make_group_json(agent),
                         "still", status.still || agent->follow.halted, "mine",
                         make_own_validator_json(agent, &status), "said", make_log_json(agent),
                         "upgrade", make_upgrade_json(&upgrade), "plan",
                         agent->chain ? page_build_plan_json(agent->chain) : NULL, "outcome",
                         make_upgrade_outcome_json(agent)));
    status_add_upgrade(agent, all, &upgrade, state);
    json_set(state, "day", day_chart_to_json(&agent->page->day));
    if (agent_is_ready(agent) && is_without_source(&agent->vitals))
        json_set(state, "no_source", json_true());
    if (agent_is_ready(agent))
        json_set(state, "far_pace", json_integer(pace_estimate_far_block_ms(agent)));
    report_release(&upgrade);
    free(all);
    if (rollcall_get(agent->rollcall))
        json_set(state, ROLLCALL_KEY, json_incref(rollcall_get(agent->rollcall)));
    return state;
}

/* Sends the current state to all browsers that have the live page open. */
static void publish_page_state(void *owner)
{
    struct agent *agent = owner;
    page_publish_state(agent->page->page, make_page_state(agent), page_build_initial_json());
}

json_t *page_build_initial_json(void)
{
    return json_pack("{s:I}", "now", (json_int_t)agent_now().ms);
}

int64_t page_get_halt_threshold_ms(bool empty_blocks)
{
    return empty_blocks ? STILL_MIN_MS : RESTING_MS;
}

void page_record_block(struct day_chart *day, const struct view *view)
{
    const struct draw *draw = observer_get_current_draw(view);
    if (view_head(view).n == view_first(view).n)
        return; /* no commit shows yet who is live */
    const struct day_chart_block block = {
        .time = view_pulse(view, view_head(view))->time,
        .height = view_head(view),
        .live = observer_count_live(view),
        .floor = draw ? draw->floor : 0,
        .members = observer_count_members(view),
    };
    day_chart_add_block(day, &block, page_get_halt_threshold_ms(view_empty_blocks(view)));
}

/* Appends whether this validator signed the latest block to the page's history. An empty history is
 * first filled from the blocks that the view has. */
static void record_own_signatures(struct agent *agent)
{
    const struct view *view = feed_view(agent->feed);
    uint32_t self = view_find(view, agent->self.validator);
    struct height head = view_head(view), h = head;
    char *signs = agent->page->signs;
    if (head.n != agent->page->signs_to + 1)
        *signs = '\0'; /* the blocks are read again, or some were skipped */
    agent->page->signs_to = head.n;
    size_t length = strlen(signs);
    if (length == 0)
        while (h.n > 2 && h.n > agent->follow.signatures_from.n &&
               head.n - h.n + 3 < VIEW_BLOCKS_KEPT && view_pulse(view, height_before(h, 1)))
            h.n--;
    if (h.n > 1 && !view_pulse(view, height_before(h, 1)))
        h.n++; /* the set whose signatures are in that block was not read */
    for (; h.n <= head.n; h.n++) {
        if (length == PAGE_SIGNS)
            memmove(signs, signs + 1, length--);
        signs[length++] = turns_sign(view, self, h);
        signs[length] = '\0';
    }
}

void agent_page_record_block(struct agent *agent)
{
    if (!agent->page)
        return;
    page_record_block(&agent->page->day, feed_view(agent->feed));
    record_own_signatures(agent);
}

static void save_day_history(struct agent *agent)
{
    struct fault fault;
    if (!day_chart_save(&agent->page->day, agent_dir(agent), &fault))
        agent_say(agent, LEVEL_DEBUG, "the last day's live counts are not kept: %s", fault.text);
    agent->page->kept_ms = zclock_mono();
}

/* --- the node's version --- */

const char *agent_page_get_version(const struct agent *agent)
{
    if (agent->page && *vitals_get_version(&agent->vitals))
        return vitals_get_version(&agent->vitals);
    return agent->runtime ? runtime_version(agent->runtime) : "";
}

void agent_page_publish(struct agent *agent)
{
    if (agent->page && web_count_streams(agent->web) > 0)
        publish_page_state(agent);
}

void agent_page_poll(struct agent *agent)
{
    if (!agent->page)
        return;
    agent_page_publish(agent);
    if (zclock_mono() - agent->page->kept_ms >= KEEP_MS)
        save_day_history(agent);
}

/* --- creation and destruction --- */

void agent_page_start(struct agent *agent)
{
    struct agent_page *page = agent->page = calloc(1, sizeof *page);
    assert(page);
    page->page = page_create(agent->web, publish_page_state, agent);
    day_chart_load(&page->day, agent_dir(agent));
    page->kept_ms = zclock_mono();
}

void agent_page_stop(struct agent *agent)
{
    if (!agent->page)
        return;
    if (agent->page->day.count > 0)
        save_day_history(agent);
    page_destroy(&agent->page->page);
    json_decref(agent->page->network);
    free(agent->page);
    agent->page = NULL;
}
