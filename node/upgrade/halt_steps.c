/* The ladder's part in the steps that the owner of the node runs for an attempt (coord/owner.h).
 * Each step can be requested again.
 *
 *     OWNER_STOP       until the agent's START the node has no signing state
 *     OWNER_BUILD      `stagger upgrade step make` builds data and genesis next to the node's,
 *                      between hooks.pre_export and hooks.post_export
 *     OWNER_PUT_DATA   `stagger upgrade step install` makes them the node's; after `retry` it adapts
 *                      the genesis to a fixed binary
 *     OWNER_INSTALL    the journal records it, to do it only once */
#include <inttypes.h>
#include <string.h>

#include "node/base/argv.h"
#include "node/base/name_text.h"
#include "node/guard/guard.h"
#include "node/guard/basis.h"
#include "node/home/launch_settings.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/old_version.h"
#include "proto/base/encoding.h"

#define STEP_MS (INT64_C(13) * 3600 * 1000) /* longer than the program's export may take */

struct plan_id {
    char text[HEX_TEXT(HASH_SIZE)];
};

static struct plan_id format_plan_id(const struct halt *halt)
{
    struct plan_id id;
    hex_encode(halt->core.memory.plan.id, HASH_SIZE, id.text);
    return id;
}

static const char *get_chain_id(const struct halt *halt, const struct ladder_rung *attempt)
{
    return attempt->new_id ? halt->kept.chain_id : halt->agent->self.chain_id;
}

void halt_steps_ask(struct halt *halt, enum owner_goal goal, const struct ladder_effect *wish)
{
    halt->work.wish = *wish;
    halt->agent->callbacks.ask(halt->agent, CAUSE_LADDER, goal);
}

static bool has_launched_attempt(const struct halt *halt)
{
    enum ladder_state state = halt->core.memory.state;
    return halt->agent->instance.suspended &&
           (state == LADDER_LAUNCHED || state == LADDER_ENROLLED || state == LADDER_PROVEN);
}

bool halt_is_launched(const struct halt *halt)
{
    const struct owner_record *owner = &halt->agent->owner;
    return has_launched_attempt(halt) && owner->wanted[CAUSE_LADDER] == WANT_NOTHING &&
           (owner->doing.cause != CAUSE_LADDER || owner->doing.step == OWNER_START);
}

void halt_steps_add_sight(const struct halt *halt, struct owner_sight *sight)
{
    const struct ladder_rung *attempt = &halt->work.wish.node.rung;
    bool is_launched = has_launched_attempt(halt) && halt->work.wish.kind == LADDER_LAUNCH;
    if (halt->agent->instance.suspended)
        sight->ladder = is_launched ? OWNER_LADDER_LAUNCHED : OWNER_LADDER_HOLDS;
    sight->is_return = !attempt->new_program;
    sight->has_attempts_version = halt->kept.placed == attempt->attempt + 1;
}

/* --- what the validator has signed --- */

struct ladder_signed halt_raise_to_copy(const struct halt *halt, const char *chain_id,
                                        struct ladder_signed own)
{
    const struct guard_signing *signing = &halt->agent->guard.signing;
    const struct signing_point point = signing->copy.point;
    const struct ladder_signed copy = {height_at(point.height), point.round, point.step};
    char copys_id[CHAIN_ID_MAX];
    signing_owner_get_chain_id(&signing->owner, copys_id);
    return strcmp(copys_id, chain_id) == 0 && ladder_signed_after(copy, own) ? copy : own;
}

/* Returns whether the node's signing state can be read, and has no vote of this attempt. Under a
 * new id any height could be such a vote, so the signature has to name it. */
static bool shows_no_vote(const struct halt *halt, const struct ladder_rung *attempt)
{
    struct ladder_signed own;
    int made_for;
    return attempt_read_signing_state(halt->home, format_plan_id(halt).text, &made_for, &own,
                                      NULL) &&
           (own.height.n < attempt->first.n ||
            (attempt->new_id && !attempt_has_signed_on(halt->home, halt->kept.chain_id)));
}

/* Returns whether neither the node's file, the journal nor the agent's copy has a vote of this
 * attempt. */
static bool has_signed_nothing(const struct halt *halt, const struct ladder_rung *attempt)
{
    const struct ladder_signed known = halt_raise_to_copy(halt, get_chain_id(halt, attempt),
                                                          halt->core.memory.own[attempt->new_id]);
    return known.height.n < attempt->first.n && shows_no_vote(halt, attempt);
}

bool halt_might_have_voted(const struct halt *halt)
{
    const struct ladder_rung attempt = halt_get_attempt(halt);
    return halt->core.memory.launched && !has_signed_nothing(halt, &attempt);
}

const char *halt_explain_kept_genesis(const struct halt *halt)
{
    const struct ladder_memory *m = &halt->core.memory;
    const struct ladder_rung attempt = halt_get_attempt(halt);
    if (attempt.form != FORM_UPDATED || m->seen.n > 0 || !halt_might_have_voted(halt))
        return "";
    return m->blind ? "the remote signer might have signed in this attempt, so the genesis keeps "
                      "its version, and a fix must accept that"
                    : "this validator has signed in this attempt, so the genesis keeps its "
                      "version, and a fix must accept that";
}

/* --- data and genesis --- */

static bool is_building(const struct halt *halt)
{
    return halt->agent->owner.doing.step == OWNER_BUILD;
}

/* Returns whether the ladder has asked for something else since the step began. */
static bool is_step_outdated(const struct halt *halt)
{
    return halt->agent->owner.wanted[CAUSE_LADDER] != WANT_NOTHING;
}

static void end_data_step(void *owner, bool ok, const char *text)
{
    struct halt *halt = owner;
    if (!ok && !is_step_outdated(halt))
        agent_say_of_upgrade(halt->agent, LEVEL_BROKEN, halt->kept.name, "%.250s", text);
    halt->agent->callbacks.ended(halt->agent, ok, text);
}

/* Ends the step after `stagger upgrade step` has exited. A build ends with hooks.post_export. */
static void on_data_command_ended(void *owner, bool ok, const char *text)
{
    struct halt *halt = owner;
    halt->work.errand = NULL;
    if (ok && is_building(halt) && !is_step_outdated(halt))
        runtime_export_hook(halt->agent->runtime, true, halt->kept.name, end_data_step, halt);
    else
        end_data_step(halt, ok, *halt->work.line ? halt->work.line : text);
}

/* Finds how to run the new binary. Fails if it is not here yet: nothing begins then, and that
 * does not count against the version. */
static bool find_new_binary(const struct halt *halt, struct runtime_beside *program,
                            struct fault *fault)
{
    enum ready_state state = ready_get_state(halt->program->ready);
    if (state == READY_ABSENT || state == READY_FETCHING)
        return fault_set(fault, "%s", ready_get_text(halt->program->ready));
    return runtime_beside(halt->agent->runtime, halt->kept.name, program, fault);
}

/* Adds the commands of the old and the new binary, as the driver runs them, if they are needed
 * to make a genesis. */
static bool add_binary_arguments(const struct halt *halt, const char *before, struct argv *words,
                                 struct fault *fault)
{
    const struct halt_steps *work = &halt->work;
    const struct ladder_rung *attempt = &work->wish.node.rung;
    struct runtime_beside old, new;
    if (attempt->new_program && !find_new_binary(halt, &new, fault))
        return false;
    if (attempt->form == FORM_DATA)
        return true;
    if (!runtime_beside(halt->agent->runtime, before, &old, fault))
        return false;
    if (old.needs_root)
        argv_add(words, "--programs-need-root");
    argv_add(words, "--program=%s", old.command);
    if (attempt->new_program)
        argv_add(words, "--next=%s", new.command);
    return true;
}

/* Returns whether the attempt's data are made again before a binary gets them, since an earlier one
 * or a snapshot can have changed them. Votes that the network might still need exist only in these
 * data, and keep them. */
static bool needs_fresh_data(const struct halt *halt)
{
    const struct ladder_rung *attempt = &halt->work.wish.node.rung;
    if (halt->kept.placed == attempt->attempt + 1 || halt->core.memory.state == LADDER_PROVEN)
        return false;
    return (halt->core.memory.over &&
            halt->core.memory.seen.n < attempt->first.n + halt->policy.trial) ||
           shows_no_vote(halt, attempt);
}

/* Lets the step adapt the agreed genesis to the attempt's binary, if the operator has the attempt
 * repeated and its validator has signed nothing in it. The first launch takes the genesis as it was
 * agreed. A binary that cannot be run fails in its own step. */
static void add_fix_arguments(const struct halt *halt, const char *before, struct argv *words)
{
    const struct ladder_rung *attempt = &halt->work.wish.node.rung;
    char agreed[HEX_TEXT(HASH_SIZE)];
    struct runtime_beside fix;
    struct fault ignored;
    const char *version = attempt->new_program ? halt->kept.name : before;
    if (attempt->form == FORM_DATA || !has_signed_nothing(halt, attempt) ||
        !attempt_was_installed(halt->home, format_plan_id(halt).text) ||
        !runtime_beside(halt->agent->runtime, version, &fix, &ignored))
        return;
    hex_encode(halt->core.memory.genesis, HASH_SIZE, agreed);
    argv_add(words, "--adapt=%s", agreed);
    argv_add(words, "--next=%s", fix.command);
    if (fix.needs_root)
        argv_add(words, "--programs-need-root");
}

/* Builds the command line of `stagger upgrade step`. */
static bool build_step_arguments(const struct halt *halt, struct argv *words, struct fault *fault)
{
    const struct ladder_memory *m = &halt->core.memory;
    const struct ladder_rung *attempt = &halt->work.wish.node.rung;
    const struct ladder_signed *own = &halt->work.wish.node.own;
    const char *ca_file = settings_text(halt->agent->settings, SETTING_CHAIN_CA_FILE);
    char before[RUNTIME_TARGET_MAX];
    old_version_get(halt->agent, before);
    argv_add_own_command(words, "upgrade", "step");
    argv_add(words, is_building(halt) ? "make" : "install");
    argv_add(words, "--process-home=%s", halt->home);
    argv_add(words, "--plan=%s", format_plan_id(halt).text);
    argv_add(words, "--chain=%s", get_chain_id(halt, attempt));
    argv_add(words, "--kind=%d", (int)m->plan.kind);
    argv_add(words, "--last=%" PRIu64, m->last.n);
    argv_add(words, "--attempt=%" PRIu32, attempt->attempt);
    argv_add(words, "--time=%" PRId64, m->plan.time.ms / 1000);
    if (ca_file)
        argv_add(words, "--ca-file=%s", ca_file);
    argv_add(words, "--signed=%" PRIu64 "/%" PRIu32 "/%" PRIu32, own->height.n, own->round,
             own->step);
    argv_add(words, "--before=%s", before);
    if (is_building(halt))
        return add_binary_arguments(halt, before, words, fault);
    if (needs_fresh_data(halt)) {
        argv_add(words, "--fresh");
        add_fix_arguments(halt, before, words);
    }
    return true;
}

/* Writes STAGGER_CHAIN_OTHERS: the nodes that can provide the genesis if this node's data end
 * too early. It is not an argument, because everybody can read a command line and URLs can hold
 * passwords. Returns false if there are none. */
static bool format_others_variable(const struct halt *halt, char *text, size_t room)
{
    const char *urls[SETTINGS_LIST_MAX];
    uint32_t count = settings_list(halt->agent->settings, SETTING_CHAIN_OTHERS, urls);
    size_t used = (size_t)snprintf(text, room, "STAGGER_CHAIN_OTHERS=");
    for (uint32_t i = 0; i < count && used + strlen(urls[i]) + 2 < room; i++)
        used += (size_t)snprintf(text + used, room - used, "%s%s", i ? "," : "", urls[i]);
    return count > 0;
}

/* Starts `stagger upgrade step`, which builds or installs the attempt's data. */
static void start_data_command(struct halt *halt)
{
    struct halt_steps *work = &halt->work;
    char others[8000], *environment[] = {others, NULL};
    struct argv words = {.count = 0};
    struct fault fault;
    bool known = format_others_variable(halt, others, sizeof others);
    const struct errand_config config = {.argv = words.list,
                                         .environment = known ? environment : NULL,
                                         .timeout_ms = STEP_MS,
                                         .mark = "upgrade.pid",
                                         .last = work->line,
                                         .owner = halt,
                                         .done = on_data_command_ended};
    work->errand = build_step_arguments(halt, &words, &fault)
                       ? agent_start_child(halt->agent, config, "upgrade-step.log", &fault)
                       : NULL;
    if (!work->errand)
        end_data_step(halt, false, fault.text);
}

/* Starts building the attempt's data once hooks.pre_export has succeeded. */
static void on_pre_export_hook_ended(void *owner, bool ok, const char *text)
{
    struct halt *halt = owner;
    if (ok && !is_step_outdated(halt))
        start_data_command(halt);
    else
        end_data_step(halt, false, text);
}

void halt_steps_begin_data(struct halt *halt)
{
    if (is_building(halt))
        runtime_export_hook(halt->agent->runtime, false, halt->kept.name, on_pre_export_hook_ended,
                            halt);
    else
        start_data_command(halt);
}

/* --- the node itself --- */

/* Changes the settings that would keep the node from starting on a genesis. A return restores the
 * old settings, so this comes before each start. If it fails, the node's own error tells the
 * rest. */
static void adapt_settings_to_genesis(const struct halt *halt)
{
    char changes[FAULT_MAX];
    struct fault fault;
    if (!launch_settings_adapt(halt->home, get_chain_id(halt, &halt->work.served), changes, &fault))
        agent_say_of_upgrade(halt->agent, LEVEL_UNUSUAL, halt->kept.name, "%s", fault.text);
    if (!*changes)
        return;
    basis_adapt_to_genesis(halt->agent, get_chain_id(halt, &halt->work.served));
    agent_say_of_upgrade(halt->agent, LEVEL_INFO, halt->kept.name,
                         "the node starts from a genesis, so it now has %s", changes);
}

bool halt_steps_prepare(struct halt *halt, struct node_step *step, struct fault *fault)
{
    struct agent *agent = halt->agent;
    halt->work.served = halt->work.wish.node.rung;
    step->back = agent->owner.doing.goal != WANT_STOP && !halt->work.served.new_program;
    if (step->back)
        old_version_get(halt->agent, step->version);
    else
        snprintf(step->version, sizeof step->version, "%s", halt->kept.name);
    bool has_new_version = halt->kept.placed == 1; /* only the first attempt installs it */
    snprintf(agent->node.facts.plan, sizeof agent->node.facts.plan, "%s",
             step->back && has_new_version ? halt->kept.name : "");
    /* The way back leads to the version that runs, unless that is on trial and has not worked
     * yet. */
    if (step->kind == STEP_STOP && !halt->core.memory.begun && !guard_is_new_version_silent(agent))
        return runtime_forget_way_back(agent->runtime, fault);
    if (step->kind != STEP_START)
        return true;
    if (halt->work.served.form != FORM_DATA)
        adapt_settings_to_genesis(halt);
    node_height_schedule_poll(agent);
    return attempt_unhide_signing_state(halt->home, fault);
}

/* Records in the journal that the attempt's binary is installed. If the journal fails, the binary
 * is only installed once more. */
static void record_binary_installed(struct halt *halt)
{
    halt->kept.placed = halt->work.served.attempt + 1;
    halt->kept.memory = halt->core.memory;
    journal_append_upgrade(halt->agent->journal, &halt->kept);
    if (!agent_sync(halt->agent))
        halt->kept.placed = 0;
}

/* Tells the operator and the other agents if the genesis has got the version of a fixed binary. */
static void report_fix(struct halt *halt)
{
    char before[sizeof halt->fix];
    memcpy(before, halt->fix, sizeof before);
    voters_note_genesis(halt, halt->core.memory.attempt, halt->core.memory.genesis);
    if (strcmp(before, halt->fix) == 0)
        return;
    agent_say_of_upgrade(halt->agent, LEVEL_INFO, halt->kept.name,
                         "the genesis now has the version of the fixed binary, %s", halt->fix);
    halt->agent->callbacks.announce(halt->agent);
}

bool halt_steps_note(struct halt *halt, enum owner_step step)
{
    struct fault fault;
    if (step == OWNER_PUT_DATA && halt_get_attempt(halt).form != FORM_DATA)
        report_fix(halt);
    if (step == OWNER_INSTALL) { /* once: then the mempool's size is the operator's again */
        reopen_set_mempool_for_launch(halt, &halt->work.served);
        record_binary_installed(halt);
    }
    if (step != OWNER_STOP || attempt_hide_signing_state(halt->home, &fault))
        return true;
    agent_say(halt->agent, LEVEL_BROKEN, "%s", fault.text);
    return false;
}

/* Tells the state machine whether the attempt was built, with the genesis digest from the
 * child's last line. */
static void report_build_result(struct halt *halt, bool ok)
{
    static const char mark[] = "genesis ";
    const struct halt_steps *work = &halt->work;
    struct ladder_event event = {.kind = LADDER_BUILT};
    const char *digits = work->line + sizeof mark - 1;
    event.built.attempt = work->wish.node.rung.attempt;
    event.built.ok = ok && strncmp(work->line, mark, sizeof mark - 1) == 0 &&
                     hex_decode(digits, strlen(digits), event.built.genesis, HASH_SIZE);
    event.built.has_votes = !attempt_was_installed(halt->home, format_plan_id(halt).text);
    /* A fork's genesis is built with the new version, whose image can be gone. */
    if (!event.built.ok && halt->core.memory.ends == 0 && halt_get_attempt(halt).new_program &&
        ready_get_state(halt->program->ready) == READY_OK)
        ready_poll_binary(halt->program->ready, "", NULL, false); /* it is looked for again */
    if (event.built.ok)
        voters_note_genesis(halt, event.built.attempt, event.built.genesis);
    halt->event(halt, event);
}

/* Returns whether the new version cannot have run, as its file or image is gone. Only a test shows
 * that of an image, and the first failed installation asks for one. */
static bool is_new_binary_missing(const struct halt *halt)
{
    const struct next_binary *program = halt->program;
    if (!halt_get_attempt(halt).new_program)
        return false;
    if (program->has_tree && runtime_driver(halt->agent->settings)->uses_tree)
        return !ready_is_binary_installed(&program->tree, halt->kept.name);
    return halt->kept.placed == 0 && ready_get_state(program->ready) != READY_OK;
}

void halt_steps_report_exit(struct halt *halt)
{
    bool is_missing = is_new_binary_missing(halt);
    bool is_in_doubt = halt->kept.placed == 0 && halt->core.memory.ends == 0;
    if ((is_missing || is_in_doubt) && ready_get_state(halt->program->ready) == READY_OK)
        ready_poll_binary(halt->program->ready, "", NULL, false); /* it is looked for again */
    halt->event(halt, (struct ladder_event){.kind = is_missing ? LADDER_PREPARED : LADDER_ENDED});
}

void halt_steps_end_change(struct halt *halt, enum owner_goal goal, bool ok)
{
    if (goal == WANT_BUILD) {
        report_build_result(halt, ok);
    } else if (goal == WANT_STOP) {
        uint32_t *failed_stops = &halt->agent->upgrade->situation.failed_stops;
        *failed_stops = ok ? 0 : *failed_stops + 1;
        halt->event(halt, (struct ladder_event){.kind = LADDER_STOPPED, .ok = ok});
    } else if (!ok) {
        halt_steps_report_exit(halt);
    }
}
