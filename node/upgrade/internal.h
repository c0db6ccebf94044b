/* Declares what the files of this folder share. Each file calls only those below it in this
 * list.
 *
 *     upgrade.c      creates the state, and passes on events and the operator's commands
 *     steps.c        passes on the steps that the owner of the node runs
 *     report.c       describes the present upgrade as one value (report.h)
 *     prospect*.c    says who is ready for the halt, and whom to call (prospect.h)
 *     readiness.c, releases.c, own_note.c, sentries.c  find that out (readiness.h)
 *     confirmed.c    remembers which plan the operator has confirmed
 *     at_height.c    upgrades at a height, as cosmovisor does; height.h decides, and
 *                    home/upgrade_info.h reads what the node asks for
 *     at_height_report.c  says how far such an upgrade is
 *     name_check.c   tries whether a dcld knows the plan's name (name_check.h)
 *     supervised.c   adds what it needs with the drivers docker, systemd and command
 *     agreed*.c      makes the node halt at a height for which the chain has no plan (agreed.h)
 *     versions.c     knows where each driver has its versions (versions.h)
 *     rolling_hold.c  lets one validator at a time try a rolling upgrade (rolling_hold.h)
 *     plan_requests.c  ends the requests of a plan that is cancelled or changed
 *     rolling.c      upgrades in turns, while the chain continues
 *     missed_switch.c  finds the upgrade at which the node has halted without the others
 *     halt.c         upgrades with a halt; halt_internal.h lists the files below it
 *     loss.c         follows what an export loses (loss.h)
 *     node_height.c  polls the node, to detect a halt and an attempt's progress
 *     verdict.c      records the outcome of each upgrade in the history (history.h)
 *     rolling_outcome.c  remembers whether its version has passed its trial here
 *     rolling_installed.c  keeps a rolling plan done when a patch follows it
 *     next_binary.c  prepares the binary that the upgrade needs
 *     prepared_image.c  follows its image on KIRA (prepared_image.h)
 *     services.c     follows the other services that the plan lists
 *     era.c          watches which version follows the chain in which era
 *     plan.c         classifies plans */
#ifndef STAGGER_NODE_UPGRADE_INTERNAL_H
#define STAGGER_NODE_UPGRADE_INTERNAL_H

#include "coord/spread.h"
#include "node/base/argv.h"
#include "node/base/watch.h"
#include "node/binary/image_watch.h"
#include "node/binary/resource.h"
#include "node/backup/space_check.h"
#include "node/runtime/services.h"
#include "node/upgrade/halt_internal.h"
#include "node/upgrade/height.h"
#include "node/upgrade/name_check.h"
#include "node/upgrade/notes.h"
#include "node/upgrade/sentries.h"
#include "node/upgrade/situation.h"
#include "node/upgrade/upgrade.h"
#include "node/upgrade/versions.h"
#include "proto/gossip/host_note.h"

/* --- plan.c --- */

enum upgrade_method { METHOD_NONE, METHOD_AT_HEIGHT, METHOD_ROLLING, METHOD_HALT };

/* Returns how the plan is carried out: by each node at a height, in turns, or by all nodes
 * together at a halt. */
enum upgrade_method plan_get_method(const struct query_plan *plan);
/* Returns whether a plan with a halt keeps the data, forks, or forks with a new chain id. */
enum ladder_kind plan_get_halt_kind(const struct agent *agent, const struct query_plan *plan);
/* Returns whether the plan has resources and all of them are known to be something other than the
 * node's binary, such as KIRA's "infra" or "interx". */
bool plan_leaves_node_unchanged(const struct agent *agent, const struct query_plan *plan);
/* Computes the id by which all agents refer to the plan (proto/GOSSIP.md, section 5). */
void plan_compute_id(const struct query_plan *plan, uint8_t id[HASH_SIZE]);
/* Computes the SHA-256 of the plan's resources. */
void plan_hash_resources(const struct query_plan *plan, uint8_t hash[HASH_SIZE]);
/* Returns a number for what the plan installs and how, or 0 if there is no plan. */
uint64_t plan_compute_content(const struct query_plan *plan);
/* Returns the fingerprint of the plan with this name, time and content. */
uint64_t plan_combine_fingerprint(const char *name, int64_t time_s, uint64_t content);
/* Returns the fingerprint by which a request knows its plan, or 0 if there is no plan. */
uint64_t plan_compute_fingerprint(const struct query_plan *plan);
/* Returns whether the chain has halted for the plan and continued on the same data: blocks of the
 * new binary follow the two at which every node halts. It is always false for a fork. The plan that
 * a node reports might be older than that. */
bool plan_is_past(const struct agent *agent, const struct query_plan *plan);
/* Returns the scheduled plan if it is carried out in this way. Returns NULL otherwise, or if the
 * plan is not known yet. */
const struct query_plan *plan_find_scheduled(const struct agent *agent, enum upgrade_method way);
/* Returns the `info` of the upgrade at a height with this name, from the chain or else from
 * upgrade-info.json; "" if neither has one. It is valid until the next call. */
const char *plan_read_info(const struct agent *agent, const char *name);

/* Returns the scheduled plan, or else the chain's current one. */
const struct query_plan *plan_find_latest(const struct agent *agent);

/* Returns the latest plan that the chain reports and that is past, whatever is scheduled after it.
 * Returns NULL if there is none, or if the time of a further halt has come. */
const struct query_plan *plan_find_passed_switch(const struct agent *agent);

/* Returns whether the chain's answer without a plan shows that this one is cancelled. Once it is
 * due, the others might have carried it out, and a node that is behind might not have heard of
 * it. */
bool plan_is_cancellation_known(const struct agent *agent, struct instant due);

/* Returns KIRA's scheduled plan, or else a proposed one, of which one that has passed comes first.
 * Returns NULL if there is none. */
const struct query_plan *plan_find_coming(const struct chain_facts *facts);
/* Returns that plan unless it is past, or else a switch that an upgraded node has executed and
 * after which the chain has not continued yet; or NULL. */
const struct query_plan *plan_find_open(const struct agent *agent);
/* Returns the first plan with a time that is not scheduled yet, or NULL. */
const struct query_plan *plan_find_proposed(const struct chain_facts *facts);
/* Returns the votes on the plan, which can be NULL. Returns NULL if none is known. */
const struct chain_ballot *plan_find_ballot(const struct chain_facts *facts,
                                            const struct query_plan *plan);

/* --- era.c --- */

/* Begins the era of a switch that the chain has passed, and notes the version that follows the
 * chain. */
void era_follow_node(struct agent *agent);
/* Returns whether the node shows blocks from after the latest upgrade. */
bool era_has_node_entered(const struct agent *agent);
/* Returns whether the installed version has followed the chain since then. */
bool era_has_running_version(const struct agent *agent);
/* Returns whether it has done so only before that upgrade. */
bool era_is_running_version_earlier(const struct agent *agent);
/* Returns the same of this version. */
bool era_is_version_earlier(const struct agent *agent, const char *version);
/* Returns whether this version, as runtime_version() would name it, is from an era that has ended.
 * It is not if the node's data are from before the latest upgrade, or the node is set to skip that.
 * Neither is a version of which only the name is known. */
bool era_rules_out_version(const struct agent *agent, const char *version);

/* --- next_binary.c --- */

struct next_binary {
    struct cosmovisor tree; /* without `has_tree`, at most its home is set */
    bool has_tree;
    enum versions_kind kind;    /* for upgrades at a height, as are the next two */
    bool is_run_by_command;     /* `ready` tries it through the driver's setting `program` */
    struct image_watch *images; /* NULL unless the driver takes images */
    struct ready *ready; /* NULL: the driver provides the binary, and nothing is known of it */
    struct unchanged_watch *unchanged; /* whether it is the version that runs */
    struct resource source;            /* where the plan says that the binary is */
    char image[RUNTIME_TARGET_MAX];    /* the image that the driver docker builds from it */
    char trouble[FAULT_MAX];           /* why it is not available there; "" if it is */
    bool undecided;                    /* the plan lists a resource that no setting explains */
    bool unneeded;                     /* plan_leaves_node_unchanged() */
    char services[FAULT_MAX];          /* the plan's other services, for the operator to change */
    const char *name;                  /* of the upgrade for which it is prepared */
    uint64_t plan;                     /* the fingerprint of the plan that was read last; 0: none */
};

/* Sets up the finding, downloading and testing of upgrade binaries for the node's driver. */
MUST_CHECK bool next_binary_open(struct agent *agent, struct fault *fault);
/* Fills agent->upgrade->program from the resources of a KIRA plan: where the binary comes from or
 * why it cannot be used, the name of its image, and which other services the plan lists. What was
 * known of a different plan's binary is forgotten, and its download ends. */
void next_binary_read_plan(struct agent *agent, const struct query_plan *plan);
/* Finds, downloads and tests the binary of upgrade `name` ("" for none). `info` is the text of a
 * plan with a height, or NULL. Does nothing while a turn has the node down. */
void next_binary_prepare(struct agent *agent, const char *name, const char *info);
/* Returns whether the file or the image of a proposed upgrade is on this host already. */
bool next_binary_is_in_place(const struct agent *agent, const char *name);
/* Returns whether the node's image is built from sources, and so has the name that an upgrade
 * gives it. */
bool next_binary_is_image_built_here(const struct agent *agent);
/* Returns whether the folder of version `name` has a download for a different plan of that name. */
bool next_binary_is_outdated(const struct agent *agent, const char *name);
/* Returns whether the ready file of version `name` was downloaded for a plan, or has the checksum
 * of this one. */
bool next_binary_is_from_plan(const struct agent *agent, const char *name);
/* Returns the version or image that the turn installs; "" only restarts the node. */
const char *next_binary_get_target(const struct agent *agent);
/* Returns the latest request for the rolling upgrade's version, of any owner, or NULL. */
const struct request *next_binary_find_request(const struct agent *agent);

/* --- rehearse.c --- */

/* Adds the variables with which `stagger upgrade rehearse` finds the binaries, since it does not
 * read the agent's file. */
void rehearse_add_driver_variables(const struct settings *settings, struct argv *variables);

/* --- node_height.c --- */

struct node_height {
    struct wake *look;
    int64_t looked_ms; /* zclock_mono() of the latest look or answer */
};

/* Creates the timer that polls the node's heights. */
MUST_CHECK bool node_height_open(struct agent *agent, struct fault *fault);
/* Cancels any open request for the node's heights, and frees the timer. */
void node_height_close(struct agent *agent);
/* Returns the best known height of the chain, or 0. Before it exited, the node might have reported
 * a later block than the feed has read. */
uint64_t node_height_estimate_head(const struct agent *agent);
/* Returns the same without the blocks that a new agent estimates by the clock. */
uint64_t node_height_find_seen_head(const struct agent *agent);
/* Returns how far the old version has come once a halt is due, or HEIGHT_NONE. One that has exited
 * since then might have reached the halt unseen. */
struct height node_height_find_reached(const struct agent *agent);
/* Returns how many blocks the node can lack of a chain that has halted at `due`, at twice its
 * pace. */
uint64_t node_height_bound_missed_blocks(const struct agent *agent, struct instant due);
/* Sets the timer for the next poll of the node. */
void node_height_schedule_poll(struct agent *agent);
/* Counts an exit of the node after the plan's time, and tells the state machine if an attempt was
 * running. */
void node_height_record_exit(struct agent *agent);
/* Returns whether the node's latest answer shows that it has halted for a plan with this time. */
bool node_height_shows_halt(const struct agent *agent, struct instant time);
/* Returns whether the node has exited repeatedly since the plan became due, or does so in a turn. A
 * version that fails its trial is rolled back first. */
bool node_height_keeps_exiting(const struct agent *agent);

/* --- verdict.c --- */

/* The upgrade that the history has without a verdict. */
struct pending_verdict {
    char name[128];         /* "": there is none */
    int64_t time_s, height; /* one of the two */
    bool late;              /* its time has come, and our node does not run it */
    uint64_t failed;        /* the latest upgrade's proposal, if the network came back from it */
    char from[RUNTIME_TARGET_MAX]; /* the version before it, as this agent has last recorded it */
};

/* Loads the history's last entry into upgrade->open if it has no verdict yet. If its verdict is
 * "fail", only its proposal is remembered, in open.failed. */
void verdict_restore_pending(struct agent *agent);
/* Updates the history when the chain schedules a plan or drops one. */
void verdict_follow_plans(struct agent *agent);
/* Saves an upgrade at an agreed height in the history. `verdict` is NULL while the node runs the
 * version before it, which is then noted. */
void verdict_record_agreed(struct agent *agent, const struct height_plan *plan, const char *verdict,
                           const char *reason);
/* Saves in the history that the chain has carried out this switch, which it no longer reports. */
void verdict_record_missed_switch(struct agent *agent, const struct query_plan *plan);
/* Saves in the history that the upgrade has moved to another attempt ("fail" on leaving the first)
 * or has become final ("pass" if in the first). `before` is the state machine's previous memory.
 * Call it before the journal gets the new one: repeating it after a crash changes nothing. */
void verdict_record_attempt(struct halt *halt, const struct ladder_memory *before);

/* --- supervised.c --- */

#define OPENING_MS 15000 /* after its start, most nodes have locked their databases by then */

/* Returns whether the node answers, has exited by itself, or neither, as when its operator has
 * stopped it. */
enum height_node supervised_classify_node(const struct agent *agent);
/* Adds to the facts whether the agent has to start the node, and what is not known of it. */
void supervised_add_facts(struct agent *agent);

/* --- at_height.c --- */

struct upgrade_at_height {
    bool manages;       /* versions_are_switched(); otherwise the operator changes the binary */
    bool is_supervised; /* it does, and others keep the node running; the next is for that */
    struct height_machine machine;
    struct height_plan plan; /* that comes or is due */
    struct height_facts facts;
    struct height_plan named, gone; /* the chain's latest plan, and one that it has withdrawn */
    uint64_t noted;                 /* the height in an upgrade-info.json that was written early */
    uint64_t by_hand;               /* the height of one that nobody voted for, 0: none */
    int64_t heard_ms; /* when the node answered last; in the beginning, when it was looked at */
    uint64_t shown;   /* its latest block, */
    int64_t shown_ms; /* since then */
    /* Of the version that is installed for it: its file as last seen and since when, and since when
     * its node answers. */
    uint64_t seen_file;
    int64_t seen_ms, answers_ms;
    bool is_stuck;          /* the node has to be restarted as it is */
    bool early;             /* its program is current before its height */
    struct fault failure;   /* of the latest try, "" once it is through or not asked for */
    bool is_failure_exit;   /* that is an exit of the node, which can have last words */
    struct fault hindrance; /* what has to come before the new program, and cannot; or "" */
    struct name_check name_check;
    struct watch *asked; /* upgrade-info.json */
    struct wake *soon;   /* the next look, once the node has confirmed it */
};

/* Sets up upgrades at a height. If the agent installs them, it watches upgrade-info.json. */
MUST_CHECK bool at_height_open(struct agent *agent, struct fault *fault);
/* Stops watching upgrade-info.json, and frees the timer. */
void at_height_close(struct agent *agent);
/* Starts the switch to the next binary if an upgrade at a height is due, and until then prepares
 * that binary. If the agent does not install it, it only tracks the plan and the halt. It runs
 * each second and when the timer `soon` fires. */
void at_height_poll(void *agent);
/* Passes an event of this plan to the life of the version. */
void at_height_note(struct agent *agent, enum life_event event, const struct height_plan *plan);
/* Has `target` installed at once for the upgrade that is due or fails, in place of the plan's
 * version. */
MUST_CHECK bool at_height_name_version(struct agent *agent, const char *target,
                                       struct fault *fault);
/* Do what upgrade_prepare_step() and upgrade_end_change() say (steps.h). */
MUST_CHECK bool at_height_prepare_step(struct agent *agent, struct node_step *step,
                                       struct fault *fault);
void at_height_end_change(struct agent *agent, bool ok, const char *text);
/* Has the node judged from scratch, as it is being started. */
void at_height_note_start(struct agent *agent);
/* Returns whether the file of the version on trial has been replaced, and is not installed yet. */
bool at_height_has_hotfix(const struct agent *agent);
/* Has a waiting hotfix installed before the node, which a restart has stopped, is started. */
void at_height_install_hotfix(struct agent *agent);
/* Returns whether the node is stopped for a maintenance, and the chain lacks at most one block to
 * the upgrade's height. */
bool at_height_is_near_in_maintenance(const struct agent *agent);

/* Returns whether the owner of the node is running the steps of an upgrade at a height. */
static inline bool at_height_is_switching(const struct agent *agent)
{
    return agent->owner.doing.cause == CAUSE_HEIGHT;
}

/* Returns whether the operator has forced a different version on a node that an upgrade has. */
static inline bool at_height_is_overruled(const struct agent *agent)
{
    const struct life *life = &agent->owner.life;
    return life_awaits_upgrade(life) && *life->version &&
           requests_is_forced(&agent->owner.requests, life->version);
}

/* --- at_height_report.c --- */

/* Returns why the upgrade's version fails here by this verdict, NULL if nothing is wrong with it,
 * or "" if that is not known yet. */
const char *at_height_explain_verdict(const struct agent *agent, enum verdict verdict);

/* Returns whether the latest switch to the new binary has failed, or that binary fails here. */
static inline bool at_height_has_failed(const struct upgrade_at_height *at_height)
{
    return *at_height->failure.text != '\0';
}

/* Returns whether an upgrade at a height keeps the node from following the chain: it is due, is
 * being installed, has failed or was installed too early, or the chain has no block after that
 * height yet. */
bool at_height_has_halted(const struct agent *agent);
/* Returns the name of the upgrade that has failed here and is being retried, or NULL. */
const char *at_height_get_failing_name(const struct agent *agent);
/* Returns whether the upgrade's binary, and what must run before it, are ready. `text` receives
 * the explanation. */
enum ready_state at_height_get_readiness(const struct agent *agent, const char **text);
/* Returns whether the operator has to bring a version: it is missing, unfit, or has failed. */
bool at_height_lacks_version(const struct agent *agent);
/* Returns whether the new version has been silent for half of the time after which the validator is
 * jailed, while no other node shows that the chain is still halted. */
bool at_height_risks_jail(const struct agent *agent);
/* Writes the state of the upgrade at a height as one sentence for the operator. Returns false if
 * there is no such upgrade. */
MUST_CHECK bool at_height_describe(const struct agent *agent, char *text, size_t size);

/* --- missed_switch.c --- */

/* Returns whether the node has halted for a switch after which the others have continued. If so, it
 * copies that plan to upgrade->missed, where it stays until the node is in the present era. Sets
 * *is_guess if the node only keeps exiting, perhaps for another reason. */
bool missed_switch_poll(struct agent *agent, bool *is_guess);
/* Returns whether the node needs a different upgrade before this plan. */
bool missed_switch_precedes(const struct agent *agent, const struct query_plan *plan);
/* Makes the version that a turn has just installed final, if the chain has passed a further switch
 * since the missed one. The node exits at that, which must not roll it back. */
void missed_switch_note_install(struct agent *agent);

/* --- rolling.c --- */

/* The stages that the journal stores. */
enum rolling_stage {
    ROLLING_SEEN,
    ROLLING_GO,
    ROLLING_ASKED,
    ROLLING_OFF,     /* the operator has cancelled the turn, and must confirm it again */
    ROLLING_CHANGED, /* seen after a plan of the same name, whose binary might still be in place */
    ROLLING_GONE,    /* the chain has withdrawn it */
};

/* How the rolling upgrade's turn stands to the other validators (rolling_hold.c). */
struct rolling_wait {
    struct spread_tally tally; /* its plan is 0 while there is nothing to decide */
    struct spread_turn turn;
    enum spread_answer answer;
    enum coord_reason obstacle;     /* of SPREAD_CANNOT_GO */
    uint8_t first[ADDRESS_SIZE];    /* the validator of SPREAD_AWAITS_FIRST */
    json_t *spent;                  /* the milliseconds of each validator, by its address */
    int64_t decided_ms, unsaved_ms; /* zclock_mono(); how much of `spent` no note has */
};

struct upgrade_rolling {
    char name[RUNTIME_TARGET_MAX];      /* "": there is no such plan */
    char withdrawn[RUNTIME_TARGET_MAX]; /* its name instead, while the stage is ROLLING_GONE */
    int64_t time_s;
    uint64_t content; /* plan_compute_content(); 0: an earlier release has seen the plan */
    enum rolling_stage stage;
    /* These two are for a halt after which the others have continued without this node
     * (node.missed). */
    bool fallen;        /* it exits at each start, perhaps for another reason */
    uint64_t confirmed; /* text_hash() of its name, if that was confirmed before the halt */
    int64_t again_ms;
    struct fault refusal; /* of the latest request for its turn; "": none */
    uint32_t refusals;    /* in a row */
    struct rolling_wait wait;
};

/* Returns the fingerprint of the rolling upgrade's plan. */
static inline uint64_t rolling_compute_fingerprint(const struct upgrade_rolling *rolling)
{
    return plan_combine_fingerprint(rolling->name, rolling->time_s, rolling->content);
}

/* Restores the rolling upgrade and its stage from the journal. */
void rolling_restore_state(struct agent *agent);
/* Updates node.missed: the upgrade whose halt this node has missed. */
void rolling_detect_missed_halt(struct agent *agent);
/* Forgets a rolling upgrade whose plan no longer stands. Before that, it completes the records of
 * an earlier release, which have no fingerprint. */
void rolling_check_plan(struct agent *agent);
/* Has the turn requested again, if its request for this plan has ended and the plan is still the
 * same. */
void rolling_repeat_request(struct agent *agent, uint64_t plan);
/* Returns whether the rolling upgrade's folder has the download for a different plan of its
 * name. */
bool rolling_has_withdrawn_binary(const struct agent *agent);
/* Saves a new rolling upgrade, as the chain reports, and checks the disk space for the backup while
 * one is pending. */
void rolling_prepare(struct agent *agent);
/* Saves that the turn for the rolling upgrade is requested, if it is, and returns whether it is. */
bool rolling_note_request(struct agent *agent);
/* Requests the turn for the rolling upgrade once it is confirmed and ready, and saves that it is
 * requested. If the operator cancels that turn, it needs a new confirmation. */
void rolling_request_if_due(struct agent *agent);
/* Returns whether a rolling upgrade is still to be installed on this node. */
bool rolling_is_pending(const struct agent *agent);
/* Returns whether a later plan with a halt is active. The status, and what is known of the next
 * binary, are then about that one. */
bool rolling_is_overtaken(const struct agent *agent);
/* Returns whether the pending rolling upgrade needs a binary that next_binary.c must prepare. */
bool rolling_needs_binary(const struct agent *agent);
/* Returns the state of the binary or image that the pending rolling upgrade needs, and sets `text`
 * to a sentence about it. The state is READY_NOTHING with "" if the agent follows none. */
enum ready_state rolling_get_binary_state(const struct agent *agent, const char **text);
/* Returns why the request for the turn keeps being refused, or "". */
const char *rolling_get_lasting_refusal(const struct agent *agent);
/* Forgets the refusals, and lets the next request come at once. */
void rolling_forget_refusal(struct agent *agent);
/* Returns whether the upgrade can be installed now. `needs` receives what is missing, or "". */
bool rolling_is_ready(const struct agent *agent, const char **needs);
/* Returns whether the operator or upgrade.mode allows the turn to be requested. */
bool rolling_is_allowed(const struct agent *agent);
/* Saves the operator's confirmation of the rolling upgrade durably. */
MUST_CHECK bool rolling_confirm(struct agent *agent, struct fault *fault);
/* Withdraws the operator's confirmation of the rolling upgrade, unless its turn is already
 * requested. */
void rolling_withdraw_confirmation(struct agent *agent);

/* --- rolling_installed.c --- */

/* Notes when the rolling plan's version is installed, and forgets that after a rollback. */
void rolling_follow_installation(struct agent *agent);
/* Returns whether that version was installed, and a patch has replaced it since. */
bool rolling_is_patched(const struct agent *agent);

/* --- rolling_outcome.c --- */

/* Notes that a turn has stopped the node, if it now installs the rolling upgrade's version. */
void rolling_outcome_note_stop(struct agent *agent);
/* Saves and announces the result of that turn, once it has one. */
void rolling_outcome_poll(struct agent *agent);
/* Returns the latest result, which can be that of an earlier plan. */
struct record_outcome rolling_outcome_get(const struct plan_notes *notes);
/* Returns whether a turn has stopped the node for the rolling upgrade, and has no result yet. */
bool rolling_outcome_is_open(const struct agent *agent);
/* Returns whether this host has undone the rolling upgrade's version, and is not trying it again. */
bool rolling_outcome_is_undone(const struct agent *agent);
/* Returns the result that the latest turn for a plan of this name and time has had here. */
enum spread_result rolling_outcome_find(const struct agent *agent, const char *name,
                                        int64_t time_s);
/* Remembers the start of the prepared binary's SHA-256, which is not followed from its turn on. */
void rolling_outcome_note_binary(struct agent *agent);
/* Writes that start, and leaves `binary` as it is if none is remembered for the rolling upgrade. */
void rolling_outcome_recall_binary(const struct agent *agent, uint8_t binary[RECORD_BINARY_SIZE]);
/* Returns why that turn was undone, in words that are only for this host's operator, or "". */
const char *rolling_outcome_get_words(const struct plan_notes *notes);

/* --- rolling_hold.c --- */

/* Decides whether the rolling upgrade's turn has to wait, and if so takes it out of the queue. */
void rolling_hold_poll(struct agent *agent);
/* Returns what this agent tells the others of the rolling upgrade, or else of an earlier one. */
struct record_outcome rolling_hold_describe_own(const struct agent *agent);
/* Describes the wait for the first trial. Returns false if the turn does not wait for that. */
bool rolling_hold_describe_wait(const struct agent *agent, struct report_first_trial *wait);

/* --- prospect.c --- */

/* Has the validators' records read again soon, if one without a YES has entered or left the set. */
void prospect_refresh_records(struct agent *agent);
/* Follows what this agent's note rests on. Call it each second. */
void prospect_poll_note(struct agent *agent);

/* --- own_note.c --- */

struct upgrade_readiness {
    int64_t trying_since_ms; /* the binary has been on its way; 0: it is not */
    bool is_page_due;        /* KIRA's plan is so near that a lack of ready hosts pages */
    struct host_note told;   /* this agent's note at the latest poll */
    struct sentry_watch sentries;
    char release[HOST_NOTE_RELEASE_MAX + 1]; /* releases_get_leading() */
};

/* Builds the note, and announces a change. `upgrade` is NULL unless a height is ahead. */
void own_note_poll(struct agent *agent, const struct upgrade_report *upgrade);
/* These return the note for KIRA's halt, and for the height in this report. */
struct host_note own_note_build_for_halt(const struct agent *agent);
struct host_note own_note_build_for_height(const struct agent *agent,
                                           const struct upgrade_report *upgrade);

/* --- loss.c --- */

struct upgrade_loss {
    uint64_t proposal; /* for which the node was last asked */
    int64_t again_ms;  /* zclock_mono(), as is the next */
    bool is_asking;
    bool was_due;       /* the plan's time had come when the node was last asked */
    uint64_t halted_at; /* the last executed block of a halt at the latest question; 0: none */
    /* The latest export: its start, its version, the modules that had records, its last line. */
    struct errand *errand;
    int64_t exported_ms;
    char version[RUNTIME_TARGET_MAX];
    uint32_t tried;
    char line[ERRAND_LINE_MAX];
};

/* Asks for the records that a coming halt can lose. */
void loss_poll(struct agent *agent);
/* Tells the ladder's policy what a return would lose, and whether that is accepted. */
void loss_update_policy(struct halt *halt);
/* Saves that the operator accepts the loss of the present upgrade, and that of `proposal` unless it
 * is NULL. */
MUST_CHECK bool loss_accept(struct agent *agent, const struct query_plan *proposal,
                            struct fault *fault);
/* Records what a final attempt has lost. It can be repeated. */
void loss_record_if_final(struct halt *halt);
void loss_close(struct upgrade_loss *loss);

/* --- plan_requests.c --- */

/* The plans of the latest answer that was not stale, and the one that the node has missed. */
struct standing_plans {
    struct request_plans plans;
    bool is_known;
    int64_t height; /* of that answer; 0: its node has not said */
};

/* Returns whether the chain's plans come from a node that is behind what the agent has seen
 * before. */
bool plan_requests_is_answer_stale(const struct agent *agent);
/* Ends the requests of a plan that no longer stands, and cancels their turn unless it has
 * others. */
void plan_requests_poll(struct agent *agent);
/* Does that when the turn has stopped the node. It also ends a request if no node has reported the
 * plans since the agent's start; that one is repeated. */
void plan_requests_check_before_install(struct agent *agent);
/* Takes back the rolling upgrade's request, which is made again when it is due. Call it only before
 * the turn's pause is sent. It does nothing while a maintenance pauses. */
void plan_requests_put_off(struct agent *agent);

/* --- confirmed.c, confirmed_proposal.c --- */

/* Saves the name and a digest of the resources of the plan that the operator confirms now. Does
 * nothing unless upgrade.mode is ask and a plan is known. */
MUST_CHECK bool confirmed_save_plan(const struct agent *agent, struct fault *fault);
/* Withdraws the operator's confirmation if the plan was replaced by one with the same name and
 * different resources. */
void confirmed_check_plan(struct agent *agent);
/* Returns the proposal that `stagger upgrade go` would confirm before it is scheduled, or NULL. It
 * is the only one that has passed or has this validator's YES, so that no stranger's is taken. */
const struct query_plan *confirmed_find_proposal(const struct agent *agent);
/* Saves that confirmation, or forgets it if `plan` is NULL. */
bool confirmed_save_proposal(struct plan_notes *notes, const struct query_plan *plan,
                             struct fault *fault);
/* Returns whether the operator has confirmed exactly this plan as a proposal. */
bool confirmed_has_proposal(const struct plan_notes *notes, const struct query_plan *plan);

/* --- services.c --- */

struct upgrade_services {
    int64_t again_ms;
};

/* Tells the runtime which other services, such as INTERX, the scheduled plan installs on this host.
 * For a confirmed plan with a halt, it requests a turn to install them before that. */
void upgrade_services_poll(struct agent *agent);
/* Returns whether the plan makes the agent install other services or reboot the host. */
bool upgrade_services_have_work(const struct agent *agent, const struct query_plan *plan);
/* Lists the other services of a proposed plan, or of the scheduled one if `plan` is NULL, in the
 * form of services_json(). */
json_t *upgrade_services_json(const struct agent *agent, const struct query_plan *plan);

/* --- report.c --- */

/* Returns the refusal for a turn while a halt prevents all turns, with a command to run instead.
 * Returns NULL if none does. */
json_t *report_refuse_turn(const struct agent *agent);
/* Returns why the agent takes no part in KIRA's upgrades, or NULL if it does. */
const char *report_explain_unmanaged(const struct agent *agent);

struct upgrade {
    bool timed;          /* the chain's plans name a time */
    int64_t era_seen_ms; /* when the node took the block for which its version was last noted */
    uint64_t era_seen;   /* the era of that note */
    struct next_binary program;
    struct space_check room; /* for the backup before it is installed */
    struct pending_verdict open;
    struct node_height node;
    struct upgrade_at_height at_height;
    struct agreed *agreed; /* agreed_internal.h */
    struct upgrade_rolling rolling;
    struct query_plan missed; /* missed_switch_poll() */
    struct standing_plans standing;
    struct upgrade_services services;
    struct upgrade_loss loss;
    struct upgrade_readiness readiness;
    struct plan_notes notes;
    struct situation_watch situation;
    struct halt halt; /* halt_internal.h */
};

/* Updates follow.halted. Call it after anything that might change halt_has_begun() or
 * at_height_has_halted(). */
static inline void upgrade_update_halted(struct agent *agent)
{
    agent->follow.halted =
        halt_has_begun(&agent->upgrade->halt) ||
        (agent->upgrade->at_height.plan.height > 0 && at_height_has_halted(agent));
}

/* Returns the later of the local time and the chain's, so that a slow clock does not miss a
 * halt. */
static inline struct instant upgrade_now(const struct agent *agent)
{
    struct instant ours = agent_now(), chain = agent_chain_time(agent);
    return chain.ms > ours.ms ? chain : ours;
}

/* Returns the setting upgrade.mode: ask, auto or off. */
static inline enum upgrade_mode upgrade_mode(const struct agent *agent)
{
    return (enum upgrade_mode)settings_choice(agent->settings, SETTING_UPGRADE_MODE);
}

#endif
