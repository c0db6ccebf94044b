/* At a height the program that runs can go no further, and the next one has to take over, everywhere at once (height.h decides).
 * It does what cosmovisor does, in cosmovisor's tree, so that either can go on where the other has stopped. That is the part of the
 * driver `process`; operators with another one change the program themselves, and are told so. */
#include <inttypes.h>
#include <string.h>

#include "node/runtime/asked.h"
#include "node/runtime/halted.h"
#include "node/runtime/places.h"
#include "node/runtime/preupgrade.h"
#include "node/upgrade/history.h"
#include "node/upgrade/internal.h"
#include "proto/base/input.h"
#include "proto/base/stranger.h"

#define NEAR_BLOCKS 10
#define RESTS_MS 5000 /* without a new block: its own settings may have stopped it */

/* No version: what is current stays so. */
static const struct height_plan again = {.height = 1};

/* --- our node --- */

static bool answers(const struct agent *agent)
{
    return zclock_mono() - agent->upgrade->node.answered_ms < NODE_FRESH_MS;
}

/* The whole chain stands from now on, and waits for us. */
static void on_asked(void *owner)
{
    node_forget(owner);
    alone_look(owner);
}

/* --- what is so --- */

static struct height_plan planned(const struct agent *agent)
{
    const struct query_plan *next = plan_next(agent, WAY_ALONE);
    struct height_plan plan = {.height = 0};
    if (!next || !*next->name)
        return plan;
    snprintf(plan.name, sizeof plan.name, "%s", next->name);
    plan.height = (uint64_t)next->height;
    return plan;
}

/* The chain's blocks since the last one that the journal has, by the clock, while no node has told this agent of any: ours may have
 * reached the height while nobody looked. */
static uint64_t unheard(const struct agent *agent, struct height head)
{
    const struct view_pulse *pulse = head.n > 0 ? view_pulse(agent_view(agent), head) : NULL;
    int64_t block_ms = agent_block_ms(agent);
    if (!pulse || head.n != agent->found.head.n || block_ms <= 0)
        return 0;
    int64_t since_ms = instant_since(agent_now(), pulse->time);
    return since_ms > 0 ? (uint64_t)(since_ms / block_ms) : 0;
}

/* Of the chain, as far as anybody knows; our node may have said more before it ended than anybody has read of its blocks. */
static uint64_t head_of(const struct agent *agent)
{
    struct height read = agent->feed ? feed_head(agent->feed) : HEIGHT_NONE;
    uint64_t head = read.n + unheard(agent, read), stored = agent->upgrade->node.stored;
    return head > 0 && head < stored ? stored : head;
}

/* Not known without blocks. */
static bool is_alone(const struct agent *agent)
{
    const struct view *view = agent_view(agent);
    uint32_t members = 0;
    for (uint32_t i = 0; view && members < 2 && i < view_count(view); i++)
        members += view_in_set(view, i, view_head(view));
    return members == 1;
}

static enum height_node node_of(const struct agent *agent, bool ours)
{
    enum runtime_health health = agent->runtime ? runtime_health(agent->runtime) : RUNTIME_UNKNOWN;
    bool up = health == RUNTIME_UP && answers(agent);
    if (ours &&
        (health == RUNTIME_STARTING || (health == RUNTIME_DOWN && agent_turn_cannot_start(agent))))
        return HEIGHT_NODE_ENDS;
    return ours && up ? HEIGHT_NODE_ANSWERS : HEIGHT_NODE_UNKNOWN;
}

static bool fails(const struct upgrade_alone *alone)
{
    return *alone->failure.text != '\0';
}

/* What the chain has named and names no more, before its height. The history has it as well, once the agent knows its validator. */
static void look_named(const struct agent *agent, const struct height_plan *next)
{
    struct upgrade_alone *alone = &agent->upgrade->alone;
    const struct chain_facts *facts = agent_facts(agent);
    const struct height_plan *named = &alone->named;
    uint64_t told = (uint64_t)facts->plan_at.height, head = head_of(agent);
    if (told == 0) /* not every node says of which height its answer is */
        told = head > 0 ? head : agent->upgrade->node.stored;
    if (next->height > 0)
        alone->named = *next;
    else if (facts->plan_at.known && told > 0 && told < named->height)
        alone->gone = *named;
}

/* A file that was written before the height outlives a plan that the chain has cancelled or postponed since. */
static bool is_off(const struct agent *agent)
{
    const struct height_plan *asked = &agent->upgrade->alone.facts.asked;
    const struct height_plan *gone = &agent->upgrade->alone.gone, next = planned(agent);
    look_named(agent, &next);
    if (asked->height == 0 || strcmp(next.name, asked->name) == 0)
        return next.height != asked->height;
    return (gone->height == asked->height && strcmp(gone->name, asked->name) == 0) ||
           history_is_off(agent_dir(agent), asked->name, asked->height);
}

/* What the node's file has before its height, from whomever. */
static void look_noted(struct upgrade_alone *alone)
{
    struct height_facts *facts = &alone->facts;
    uint64_t asked = facts->off ? 0 : facts->asked.height;
    bool before = asked > 0 && facts->node == HEIGHT_NODE_ANSWERS && facts->stored < asked;
    bool early = before && height_is_by_hand(facts);
    alone->noted = before ? asked : alone->noted == asked ? asked : 0;
    facts->noted = alone->noted > 0;
    alone->by_hand = early ? asked : alone->by_hand == asked ? asked : 0;
    facts->by_hand = alone->by_hand > 0;
}

/* A node that its settings have stopped and that still answers has read them at its start: what is taken out of them counts after
 * the next one. One that has exited is started by its driver. */
static void look_halted(struct agent *agent, bool ours)
{
    struct upgrade_alone *alone = &agent->upgrade->alone;
    struct height_facts *facts = &alone->facts;
    const struct feed_own *own = agent_own(agent);
    char text[FAULT_MAX];
    if (agent->feed && own->latest.n != alone->shown) {
        alone->shown = own->latest.n;
        alone->shown_ms = zclock_mono();
    }
    facts->shown = agent->node.facts.shown = alone->shown;
    facts->rests_ms = zclock_mono() - alone->shown_ms;
    bool lives = ours && own->answers && facts->rests_ms >= RESTS_MS;
    bool ends = facts->node == HEIGHT_NODE_ENDS;
    facts->halted = (lives || ends) && halted_now(agent->settings, alone->shown, text, sizeof text);
    if (agent->node.halted && lives && !ends && !facts->halted)
        facts->anew = &again;
    agent->node.halted = facts->halted || facts->anew;
    if (!facts->anew && fresh_is_due(agent))
        facts->anew = &alone->fresh.plan;
}

/* Data of after an upgrade, as a snapshot has them, or a new program that was started by hand: the old one ends there and writes nothing
 * into them. What the chain asked for last may be among them, and is past. */
static void look_snapshot(struct agent *agent)
{
    static const char before[] = "upgrade handler is missing for ", behind[] = " upgrade plan";
    const struct cosmovisor *tree = &agent->upgrade->program.tree;
    const struct height_facts *facts = &agent->upgrade->alone.facts;
    const char *at = strstr(agent->node.trouble, before);
    const char *end = at ? strstr(at += strlen(before), behind) : NULL;
    struct height_plan plan = {.height = place_signed_height(tree->home)};
    struct fault fault;
    plan.height = plan.height > 0 ? plan.height : 1;
    if (!end || end - at >= HEIGHT_NAME_MAX || facts->node != HEIGHT_NODE_ENDS ||
        facts->asked.height >= plan.height)
        return;
    snprintf(plan.name, sizeof plan.name, "%.*s", (int)(end - at), at);
    stranger_disarm_text(plan.name);
    /* Strangers can write into a node's log, and such a line must not replace `stagger upgrade go`. */
    if (!*plan.name || cosmovisor_is_current(tree, plan.name) ||
        (agent->upgrade->timed && fetch_is_from_plan(tree, plan.name)))
        return;
    if (asked_write(tree, &plan, "", &fault))
        agent_say(agent, LEVEL_INFO,
                  "the node's data are of after upgrade %.60s, and need its program", plan.name);
    else
        agent_say(agent, LEVEL_UNUSUAL, "%s", fault.text);
}

static void take_facts(struct agent *agent, bool ours)
{
    struct upgrade_alone *alone = &agent->upgrade->alone;
    const struct cosmovisor *tree = &agent->upgrade->program.tree;
    struct height_facts *facts = &alone->facts;
    const struct feed_own *own = agent_own(agent);
    if (answers(agent) || alone->heard_ms == 0)
        alone->heard_ms = zclock_mono();
    if (ours && own->ours)
        asked_next(tree, own->latest.n);
    *facts = (struct height_facts){.now = {zclock_mono()},
                                   .asked = asked_read(tree),
                                   .planned = planned(agent),
                                   .elsewhere = asked_elsewhere(tree),
                                   .node = node_of(agent, ours),
                                   .head = head_of(agent),
                                   .alone = is_alone(agent),
                                   .silent_ms = zclock_mono() - alone->heard_ms,
                                   .stored = agent->upgrade->node.stored,
                                   .applied = agent->upgrade->node.applied};
    bool current = facts->planned.height > 0 && cosmovisor_is_current(tree, facts->planned.name);
    alone->early = current && facts->head > 0 && facts->head + 1 < facts->planned.height;
    if (current && !alone->early)
        facts->planned.height = 0;
    facts->skipped =
        facts->asked.height > 0 && halted_is_skipped(agent->settings, facts->asked.height);
    facts->off = is_off(agent);
    facts->there = facts->asked.height > 0 && ready_to_switch(tree, facts->asked.name);
    look_noted(alone);
    look_halted(agent, ours);
    look_snapshot(agent);
    facts->signed_to = facts->node == HEIGHT_NODE_ENDS ? place_signed_height(tree->home) : 0;
    facts->says_so = agent->guard.cause.line.kind == FAILURE_NEEDS_UPGRADE ||
                     strstr(agent->node.trouble, "\" NEEDED at height");
    struct height_plan due = height_due(facts);
    if (!height_works(&alone->machine))
        fresh_look(agent);
    if (alone->fresh.plan.height == 0 &&
        (facts->asked.height != alone->machine.plan.height || facts->skipped))
        alone->failure.text[0] = '\0';
    if (!height_works(&alone->machine))
        alone->plan = due.height > 0                 ? due
                      : alone->fresh.plan.height > 0 ? alone->fresh.plan
                      : fails(alone)                 ? alone->machine.plan
                      : facts->by_hand               ? facts->asked
                                                     : facts->planned;
    facts->there = alone->plan.height > 0 && ready_to_switch(tree, alone->plan.name);
    if (facts->asked.height > 0 || agent->node.halted || alone->fresh.plan.height > 0 ||
        (facts->planned.height > 0 && facts->head + 1 >= facts->planned.height))
        node_ask(agent);
}

/* The program, and what has to come before it: what can be known before the height. */
static void look_program(struct agent *agent)
{
    static char info[QUERY_INFO_MAX];
    struct upgrade_alone *alone = &agent->upgrade->alone;
    const struct height_plan *plan = &alone->plan;
    const struct cosmovisor *tree = &agent->upgrade->program.tree;
    const struct query_plan *next = plan_next(agent, WAY_ALONE);
    struct fault now = {""};
    bool scheduled = next && strcmp(plan->name, next->name) == 0;
    snprintf(info, sizeof info, "%s", scheduled ? next->info : "");
    if (!scheduled || alone->facts.asked.height == plan->height)
        asked_info(tree, info, sizeof info);
    next_look(agent, plan->height > 0 ? plan->name : "", info);
    if (plan->height > 0)
        room_look(&agent->upgrade->room, agent->loop, agent->settings);
    if (plan->height > 0 && preupgrade_check(tree, &now))
        (void)fault_set(&now, "%s", agent->upgrade->room.text);
    if (*now.text && strcmp(now.text, alone->hindrance.text) != 0)
        agent_say(agent, LEVEL_UNUSUAL, "upgrade %.60s at height %" PRIu64 ": %.280s", plan->name,
                  plan->height, now.text);
    alone->hindrance = now;
}

/* --- what is done --- */

static void step(struct agent *agent, enum coord_step_kind kind)
{
    struct fault fault;
    const struct height_plan *plan = &agent->upgrade->alone.machine.plan;
    const struct node_step next = {.kind = kind,
                                   .version = plan->name,
                                   .plain = ready_is_plain(agent->upgrade->program.ready)};
    if (agent->ways.node(agent, &next, &fault))
        return;
    agent_say(agent, LEVEL_BROKEN, "upgrade %.60s: %.250s", plan->name, fault.text);
    alone_ended(agent, kind, false, fault.text);
}

static void write_asked(struct agent *agent)
{
    struct upgrade_alone *alone = &agent->upgrade->alone;
    const struct query_plan *next = plan_next(agent, WAY_ALONE);
    const struct height_plan *plan = &alone->machine.plan;
    struct fault fault;
    if (!asked_write(&agent->upgrade->program.tree, plan, next ? next->info : "", &fault)) {
        agent_say(agent, LEVEL_BROKEN, "%s", fault.text);
        return;
    }
    alone->machine.again.ms = 0; /* nothing has to be waited for */
    if (alone->facts.elsewhere)
        agent_say(agent, LEVEL_INFO,
                  "upgrade %.60s is noted in process.home, where the node keeps no data",
                  plan->name);
    else
        agent_say(agent, LEVEL_UNUSUAL,
                  "the node has halted at height %" PRIu64 " and has written no upgrade-info.json: "
                  "writing it, from the chain's plan %.60s",
                  plan->height, plan->name);
}

static void pass(struct agent *agent)
{
    const struct height_plan *asked = &agent->upgrade->alone.facts.asked;
    struct fault fault;
    if (asked_pass(&agent->upgrade->program.tree, &fault))
        agent_say(agent, LEVEL_INFO, "the node is beyond height %" PRIu64 " without upgrade %.60s",
                  asked->height, asked->name);
    else
        agent_say(agent, LEVEL_UNUSUAL, "%s", fault.text);
}

static void tell_begun(struct agent *agent)
{
    const struct upgrade_alone *alone = &agent->upgrade->alone;
    const struct height_plan *plan = &alone->machine.plan;
    if (!*plan->name)
        agent_say(agent, LEVEL_INFO,
                  "halt-height is removed from the node's settings: starting it again");
    else if (plan->height == alone->fresh.plan.height)
        agent_say(agent, LEVEL_INFO, "upgrade %.60s: %s, and the node is started again", plan->name,
                  alone->fresh.hangs ? "its binary hangs" : "its binary was replaced");
    else
        agent_say(agent, LEVEL_INFO,
                  "height %" PRIu64 " has come, and upgrade %.60s with it: stopping the node, "
                  "backing up its data, and continuing with the new version",
                  plan->height, plan->name);
}

static void perform(struct agent *agent, enum height_effect effect)
{
    struct upgrade_alone *alone = &agent->upgrade->alone;
    enum coord_step_kind next = alone->machine.change.step;
    if (effect == HEIGHT_WRITE)
        write_asked(agent);
    if (effect == HEIGHT_PASS)
        pass(agent);
    if (effect != HEIGHT_STEP)
        return;
    if (next == STEP_STOP)
        tell_begun(agent);
    if (next == STEP_START) {
        agent->node.halted = false;
        fresh_start(agent);
    }
    step(agent, next);
}

/* Whose the node is. Also between two tries, and while the program is missing: then it is not the core's to start. */
static void tell_holder(struct agent *agent)
{
    const struct upgrade_alone *alone = &agent->upgrade->alone;
    enum node_holder *holder = &agent->node.holder;
    bool turns = agent->node.step != STEP_NONE; /* and nothing is known of the node */
    bool waits = fails(alone) || alone->fresh.plan.height > 0 ||
                 height_due(&alone->facts).height > 0 || (turns && *holder == HELD_FOR_UPGRADE);
    if (!agent->life.rests)
        *holder = height_works(&alone->machine) ? HELD_BY_UPGRADE
                  : waits                       ? HELD_FOR_UPGRADE
                                                : HELD_BY_TURN;
    agent->node.fails = alone_fails(agent) != NULL;
    upgrade_tell_halt(agent);
}

/* The whole chain will wait for us: what can be done before is done now. */
static void look_near(struct agent *agent, bool ours)
{
    const struct height_facts *facts = &agent->upgrade->alone.facts;
    const struct height_plan *next = facts->by_hand ? &facts->asked : &facts->planned;
    uint64_t head = agent->feed ? feed_head(agent->feed).n : 0;
    if (ours && facts->there && head < next->height && head + NEAR_BLOCKS >= next->height &&
        !halted_is_skipped(agent->settings, next->height))
        runtime_ahead(agent->runtime, next->name);
}

void alone_look(void *owner)
{
    struct agent *agent = owner;
    struct upgrade_alone *alone = &agent->upgrade->alone;
    bool ours = agent_node_is_free(agent);
    if (agent->upgrade->halt.reopen.change.step != STEP_NONE)
        return;
    if (!alone->manages) {
        alone->plan = planned(agent);
        alone->facts.head = head_of(agent);
        look_halted(agent, ours);
        upgrade_tell_halt(agent);
        return;
    }
    asked_watch(&agent->upgrade->program.tree, alone->asked);
    take_facts(agent, ours);
    if (ours || height_works(&alone->machine)) {
        enum height_effect effect = height_look(&alone->machine, &alone->facts);
        tell_holder(agent);
        perform(agent, effect);
    }
    tell_holder(agent);
    int64_t again_ms = instant_since(alone->machine.again, alone->facts.now);
    if (again_ms > 0)
        wake_set(alone->soon, again_ms);
    if (height_works(&alone->machine))
        return; /* nothing else is to be run beside the switch */
    if (!agent->upgrade->timed || alone->plan.height > 0)
        look_program(agent);
    look_near(agent, ours);
}

void alone_ended(struct agent *agent, enum coord_step_kind kind, bool ok, const char *text)
{
    struct upgrade_alone *alone = &agent->upgrade->alone;
    struct instant now = {zclock_mono()};
    const char *name = alone->machine.plan.name;
    char pause[INPUT_DURATION_MAX];
    enum height_effect next = height_ended(&alone->machine, now, ok);
    node_forget(agent); /* that was the old program */
    if (ok && kind == STEP_REINIT && *name)
        fresh_begin(agent, &alone->machine.plan);
    if (!ok) {
        (void)fault_set(&alone->failure, "%s", text);
        input_duration_text(instant_since(alone->machine.again, now), pause);
        agent_say(agent, LEVEL_UNUSUAL, "upgrade %.60s is tried again in %s", name, pause);
    } else if (kind == STEP_START && *name) {
        alone->failure.text[0] = '\0';
        agent_say(
            agent, LEVEL_INFO,
            "upgrade %.60s: the new version is installed; it counts as good when this validator signs with it",
            name);
    }
    tell_holder(agent);
    perform(agent, next);
}

/* --- what is told --- */

bool alone_stands(const struct agent *agent)
{
    const struct upgrade_alone *alone = &agent->upgrade->alone;
    const struct height_plan *plan = &alone->plan;
    if (!alone->manages)
        return plan->height > 0 && alone->facts.head == plan->height;
    /* the others do not run it yet either */
    bool first = alone->fresh.plan.height > 0 && alone->facts.head <= alone->fresh.plan.height &&
                 !agent->node.halted;
    return alone->early || height_works(&alone->machine) || fails(alone) || first ||
           height_due(&alone->facts).height > 0 || alone->machine.stands.ms > 0;
}

const char *alone_fails(const struct agent *agent)
{
    const struct upgrade_alone *alone = &agent->upgrade->alone;
    return fails(alone) && alone->plan.height > 0 ? alone->plan.name : NULL;
}

enum ready_state alone_ready(const struct agent *agent, const char **text)
{
    const struct upgrade_alone *alone = &agent->upgrade->alone;
    const struct ready *ready = agent->upgrade->program.ready;
    bool hindered = *alone->hindrance.text && ready_state(ready) == READY_THERE;
    if (alone->fresh.plan.height > 0 && alone->plan.height == alone->fresh.plan.height) {
        *text = "it is installed, and this validator has not signed with it yet";
        return READY_THERE;
    }
    *text = hindered ? alone->hindrance.text : ready_text(ready);
    return hindered ? READY_UNFIT : ready_state(ready);
}

static const char *doing(const struct upgrade_alone *alone)
{
    static const char *const steps[] = {
        [STEP_NONE] = "it cannot continue without the new version",
        [STEP_STOP] = "the node is being stopped",
        [STEP_REINIT] = "its data is backed up, and the new version is installed",
        [STEP_START] = "the new version is starting"};
    return steps[alone->machine.change.step];
}

bool alone_sentence(const struct agent *agent, char *text, size_t size)
{
    const struct upgrade_alone *alone = &agent->upgrade->alone;
    const struct height_plan *plan = &alone->plan;
    const char *program;
    char quoted[SHELL_TEXT_MAX];
    bool stands = alone_stands(agent), works = height_works(&alone->machine);
    (void)alone_ready(agent, &program);
    if (plan->height == 0)
        return false;
    if (!alone->manages && stands)
        snprintf(text, size,
                 "the chain has halted at height %" PRIu64 " for upgrade %.60s, and this agent "
                 "does not install the new version (runtime.driver = process does): "
                 "install it and start the node, unless cosmovisor does",
                 plan->height, plan->name);
    else if (!alone->manages)
        snprintf(text, size,
                 "upgrade %.60s comes at height %" PRIu64
                 ", and this agent cannot install it then (runtime.driver = process can): do it by "
                 "hand, or let cosmovisor do it",
                 plan->name, plan->height);
    else if (alone->early)
        snprintf(text, size,
                 "the node runs the version of upgrade %.60s, which stops before height "
                 "%" PRIu64 ": make the previous version current again (HOME/cosmovisor/current), "
                 "and restart the node",
                 plan->name, plan->height);
    else if (fails(alone) && plan->height == alone->fresh.plan.height && !works)
        snprintf(
            text, size,
            "upgrade %.60s at height %" PRIu64
            " does not work here: %.200s; bring a binary that works, and it is used at once: `stagger upgrade "
            "prepare --name %s --file FILE` (the previous one cannot follow this chain any more)",
            plan->name, plan->height, alone->failure.text, shell_quote_word(plan->name, quoted));
    else if (fails(alone))
        snprintf(text, size,
                 "the node has halted at height %" PRIu64 " for upgrade %.60s: the last try "
                 "failed, and the next one follows: %.200s",
                 plan->height, plan->name, alone->failure.text);
    else if (!works && plan->height == alone->fresh.plan.height)
        snprintf(text, size, "upgrade %.60s at height %" PRIu64 ": %s", plan->name, plan->height,
                 program);
    else if (stands && !works && ready_state(agent->upgrade->program.ready) == READY_ABSENT)
        snprintf(
            text, size,
            "the node has halted at height %" PRIu64 " for upgrade %.60s: it cannot continue "
            "without the new version: `stagger upgrade prepare --name %s --file FILE` brings it (%.*s)",
            plan->height, plan->name, shell_quote_word(plan->name, quoted),
            (int)strcspn(program, ";"), program);
    else if (stands)
        snprintf(text, size,
                 "the node has halted at height %" PRIu64 " for upgrade %.60s: "
                 "%s%s%.200s",
                 plan->height, plan->name, doing(alone), works ? "" : ": ", works ? "" : program);
    else
        snprintf(text, size, "upgrade %.60s comes at height %" PRIu64 "%s: %.250s", plan->name,
                 plan->height,
                 alone->facts.by_hand ? ", as HOME/data/upgrade-info.json says and no plan of the "
                                        "chain (remove that file to keep the present program)"
                                      : "",
                 program);
    return true;
}

/* --- life --- */

bool alone_open(struct agent *agent, struct fault *fault)
{
    struct upgrade_alone *alone = &agent->upgrade->alone;
    alone->manages = runtime_driver(agent->settings)->keeps_tree;
    if (alone->manages) {
        alone->asked = watch_create(agent->loop, ASKED_NAME, on_asked, agent);
        fresh_find(agent);
    }
    return wake_open(&alone->soon, agent->loop, alone_look, agent, fault);
}

void alone_close(struct agent *agent)
{
    struct upgrade_alone *alone = &agent->upgrade->alone;
    watch_destroy(&alone->asked);
    wake_destroy(&alone->soon);
}
