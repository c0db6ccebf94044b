/* Life, and whose turn it is; the operator's words. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/exit_status.h"
#include "node/base/json_value.h"
#include "node/upgrade/internal.h"

/* --- what is due --- */

/* The program of the one that is to be installed next; also when the chain stands, since whoever has not got it by then still needs
 * it. What is there may also go again. */
static void look_program(struct agent *agent)
{
    const struct halt *halt = &agent->upgrade->halt;
    const struct upgrade_program *program = &agent->upgrade->program;
    bool late = halt->core.memory.state > LADDER_READY &&
                halt->core.memory.state != LADDER_PROVEN && halt_attempt(halt).new_program;
    if (late) {
        ready_hurry(program->ready);
        if (ready_state(program->ready) == READY_THERE)
            return;
    }
    next_look(agent,
              late || halt_is_planned(halt) ? halt->kept.name
              : rolling_looks(agent)        ? agent->upgrade->rolling.name
                                            : "",
              NULL);
}

void upgrade_look(struct agent *agent)
{
    const struct upgrade *upgrade = agent->upgrade;
    if (!agent->life.rests) {
        confirmed_check_plan(agent);
        alone_look(agent);
    }
    if (agent->turn.started && !agent->follow.halted && upgrade->alone.fresh.plan.height == 0)
        verdict_look(agent);
    reopen_look(&agent->upgrade->halt);
    if (upgrade->timed)
        rolling_wake(agent);
    if (!upgrade->timed || upgrade_mode(agent) == UPGRADE_OFF)
        return;
    if (upgrade->alone.plan.height == 0)
        look_program(agent);
    halt_look(&agent->upgrade->halt);
    rolling_prepare(agent);
    beside_look(agent);
    rolling_look(agent);
}

void upgrade_heard(struct agent *agent, bool first)
{
    halt_heard(&agent->upgrade->halt, first);
}

void upgrade_ended(struct agent *agent, enum coord_step_kind step, bool ok, bool late,
                   const char *text)
{
    if (step == STEP_NONE && agent->upgrade->halt.on)
        node_fell(agent);
    else if (step != STEP_NONE && agent->life.rests)
        work_ended(&agent->upgrade->halt, step, ok, late);
    else if (step != STEP_NONE && agent->upgrade->halt.reopen.change.step != STEP_NONE)
        reopen_ended(&agent->upgrade->halt, ok);
    else if (step != STEP_NONE)
        alone_ended(agent, step, ok, text);
    agent_changed(agent);
}

/* --- the operator --- */

static bool let_begin(struct agent *agent, struct fault *fault)
{
    const struct upgrade *upgrade = agent->upgrade;
    bool rolls = rolling_open(agent);
    if (!confirmed_save_plan(agent, fault) ||
        !(rolls ? rolling_go(agent, fault) : halt_go(&agent->upgrade->halt, fault)))
        return false;
    if (ready_state(upgrade->program.ready) == READY_UNTRIED)
        look_program(agent);
    agent_say(agent, LEVEL_INFO, "upgrade %.60s: the operator confirms it",
              rolls ? upgrade->rolling.name : upgrade->halt.kept.name);
    if (!rolls)
        halt_heard(&agent->upgrade->halt, false);
    return true;
}

#define WAY_BACK "; `stagger tx submit-upgrade --back` proposes to return from one that is final"

/* Why there is nothing to decide. */
static const char *idle(const struct agent *agent)
{
    const struct upgrade *upgrade = agent->upgrade;
    bool told = upgrade->halt.begun && agent->chain && chain_facts(agent->chain)->plan_at.known;
    const struct coord_memory *m = &agent->core.memory;
    bool asked = *upgrade->rolling.name && upgrade->rolling.stage == ROLLING_ASKED;
    return !upgrade->timed ? "plans of this chain have a height, and need no confirmation"
           : upgrade_mode(agent) == UPGRADE_OFF
               ? "upgrade.mode is off: take this node through upgrades by hand"
           : !upgrade->halt.on ? "runtime.driver is none: this agent cannot change the node"
           : !told ? "this agent is asking where the chain is: try again in a few seconds"
           : asked && m->errand == ERRAND_REBOOT
               ? "its turn is requested already: `stagger status --watch` shows how it goes"
           : asked && m->failed
               ? "its turn failed: `stagger explain` shows why, and `stagger reboot --to` with its "
                 "name requests the next one"
               : "no upgrade that halts the chain is scheduled or in progress" WAY_BACK;
}

#define LET_GO "this node needs your confirmation: `stagger upgrade go`"
/* What stands against a word of the operator's; NULL: nothing. */
static const char *against(const struct halt *halt, enum ladder_command command)
{
    const struct ladder_memory *m = &halt->core.memory;
    bool asks = halt->asks && m->state <= LADDER_READY;
    if (command == LADDER_TRUST)
        return m->state == LADDER_HALTED || m->state == LADDER_AGREEING ? NULL
               : asks
                   ? LET_GO
                   : "no last block and no genesis is being compared now: `stagger upgrade status` "
                     "shows how far it is";
    return m->state == LADDER_PROVEN ? "the upgrade is over" WAY_BACK
           : m->state == LADDER_FAILED
               ? "this attempt is abandoned already, and waits for the others: `stagger upgrade "
                 "status` shows them"
           : m->begun && m->state == LADDER_STOPPING ? "this attempt is being abandoned already"
           : m->begun                                ? NULL
           : asks                                    ? LET_GO
           : halt->core.behind.n > 0 || m->state >= LADDER_HALTED
               ? "the chain has halted, and no attempt has begun: see `stagger upgrade status`"
               : "nothing has begun: the chain continues. `stagger tx cancel-upgrade` proposes to "
                 "cancel the upgrade";
}

static enum ladder_command find_command(const char *word)
{
    if (strcmp(word, "give-up") == 0)
        return LADDER_GIVE_UP;
    return strcmp(word, "retry") == 0 ? LADDER_RETRY : LADDER_TRUST;
}

/* NULL: it is so. */
static const char *tell_core(struct agent *agent, enum ladder_command command)
{
    struct halt *halt = &agent->upgrade->halt;
    const struct ladder_memory *m = &halt->core.memory;
    if (command == LADDER_RETRY)
        halt->kept.placed = 0; /* there may be another program */
    halt->event(halt, (struct ladder_event){.kind = LADDER_OPERATOR, .command = command});
    return command != LADDER_GIVE_UP || (m->given_up && m->stalled) ? NULL
           : m->blind
               ? "a remote signer knows what this validator has signed last, so it cannot abandon "
                 "an attempt by itself: stop the node, and return to the old version by hand"
               : "an attempt can be abandoned only in the first half of its trial";
}

json_t *upgrade_refusal(const struct agent *agent, const char *word)
{
    const struct halt *halt = &agent->upgrade->halt;
    bool go = strcmp(word, "go") == 0, turn = strcmp(word, "turn") == 0;
    json_t *barred = turn || !halt_is_open(&agent->upgrade->halt) ? told_barred(agent) : NULL;
    if (turn || barred)
        return barred;
    if (!(go && rolling_open(agent)) && !halt_is_open(&agent->upgrade->halt))
        return json_refusal(COMMAND_REFUSED, halt->on && !halt->begun ? "starting" : "no-upgrade",
                            "%s", idle(agent));
    const char *why = go ? NULL : against(halt, find_command(word));
    return why ? json_refusal(COMMAND_REFUSED, "too-late", "%s", why) : NULL;
}

json_t *upgrade_command(struct agent *agent, const char *word)
{
    bool go = strcmp(word, "go") == 0;
    struct fault fault;
    json_t *refusal = upgrade_refusal(agent, word);
    if (refusal)
        return refusal;
    if (go && !let_begin(agent, &fault))
        return json_refusal(COMMAND_FAILED, "store", "%s", fault.text);
    const char *why = go ? NULL : tell_core(agent, find_command(word));
    if (why)
        return json_refusal(COMMAND_REFUSED, "too-late", "%s", why);
    json_t *now = upgrade_json(agent);
    json_t *answer = json_pack("{s:b, s:O*}", "ok", 1, "text", json_object_get(now, "text"));
    json_decref(now);
    return answer;
}

bool upgrade_is_idle(const struct agent *agent)
{
    const struct chain_facts *facts = chain_facts(agent->chain);
    const struct upgrade_open *open = &agent->upgrade->open;
    json_t *some = upgrade_json(agent);
    bool none = json_is_null(some) && facts->plan_at.known && !facts->next.present &&
                facts->ballot_count == 0 && (!*open->name || open->late);
    json_decref(some);
    return none && agent->turn.started && !agent->follow.blind && !agent->life.rests;
}

/* --- life --- */

void upgrade_found(struct agent *agent)
{
    halt_found(&agent->upgrade->halt);
    reopen_found(&agent->upgrade->halt);
    if (agent->upgrade->timed && upgrade_mode(agent) != UPGRADE_OFF)
        rolling_found(agent);
    verdict_found(agent);
}

bool upgrade_create(struct agent *agent, struct fault *fault)
{
    struct upgrade *upgrade = agent->upgrade = calloc(1, sizeof *upgrade);
    assert(upgrade);
    upgrade->halt.agent = agent;
    upgrade->halt.program = &upgrade->program;
    upgrade->timed = settings_chain(agent->settings)->plans_have_time;
    return next_open(agent, fault) && node_open(agent, fault) && alone_open(agent, fault) &&
           halt_open(&agent->upgrade->halt, fault);
}

void upgrade_destroy(struct agent *agent)
{
    if (!agent->upgrade)
        return;
    node_close(agent);
    alone_close(agent);
    halt_close(&agent->upgrade->halt);
    room_end(&agent->upgrade->room);
    ready_destroy(&agent->upgrade->program.ready);
    free(agent->upgrade);
    agent->upgrade = NULL;
}
