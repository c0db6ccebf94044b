/* Finds the concerns about the node and the agent: whether they run, and whether the node
 * follows the chain. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "coord/way_out.h"
#include "node/base/name_text.h"
#include "node/base/phrase.h"
#include "node/base/recent.h"
#include "node/guard/basis.h"
#include "node/guard/guard.h"
#include "node/chain/obstacle.h"
#include "node/backup/backup.h"
#include "node/backup/folder.h"
#include "node/home/free_space.h"
#include "node/home/places.h"
#include "node/status/concern.h"
#include "node/status/concern_agreed.h"
#include "node/status/planned.h"
#include "node/status/status.h"
#include "proto/base/encoding.h"
#include "proto/base/input.h"
#include "node/upgrade/missed_fork.h"
#include "node/upgrade/upgrade.h"
#include "node/upgrade/situation.h"

#define BURST_GAP_MS 10000
#define WRITE_BYTES (1 << 20) /* a file system can refuse a write while so many are free */
#define HANGS_BLOCKS 2        /* the lag at which a node that signs nothing counts as hanging */

/* Reports that the node signs with a different consensus key from this validator's. */
static void report_wrong_key(const struct agent *agent, const struct vitals_answer *own,
                             struct concerns *all)
{
    bool is_open = settings_watches_only(agent->settings);
    struct problem problem = problem_make(is_open ? PROBLEM_KEY_CHANGED : PROBLEM_OTHER_VALIDATOR);
    char theirs[2 * ADDRESS_SIZE + 1], ours[2 * ADDRESS_SIZE + 1];
    hex_encode_upper(own->address, ADDRESS_SIZE, theirs);
    hex_encode_upper(agent->self.validator, ADDRESS_SIZE, ours);
    problem_explain(&problem, "%s signs for %s, and %s %s", rpc_endpoint_url(agent->rpc, 0), theirs,
                    is_open ? "not for" : "the account's is", ours);
    if (is_open)
        problem_advise(&problem,
                       advice_offer(SHELL_LINE("stagger", "forget"),
                                    "if the validator has a new key, start from scratch"));
    problem_advise(&problem,
                   is_open ? advice_say("otherwise set chain.node to its own node")
                           : advice_say("set chain.node to this validator's own node, or [account] "
                                        "to that node's account"));
    problem_advise(&problem,
                   advice_say("never copy a node's priv_validator_key.json: two nodes that "
                              "sign with it lose their stake"));
    problem_warn(&problem, "nothing new is started until then");
    concern_add(agent, all, MESSAGE_ERROR, problem);
}

/* Reports that the validator's node has a key that the chain does not know. There is no remedy to
 * type: `stagger forget` would hide a lost key. */
static void report_unknown_key(const struct agent *agent, struct concerns *all)
{
    struct problem problem = problem_make_because(
        PROBLEM_UNKNOWN_KEY, "a node whose priv_validator_key.json is missing invents one");
    problem_advise(&problem, basis_advise_on_signer_line(agent));
    problem_advise(&problem,
                   advice_mention(SHELL_LINE("stagger", "reboot"),
                                  "check that file and chain.node; once the key is back, "
                                  "and if no other node signs with it, restart the node"));
    if (settings_watches_only(agent->settings))
        problem_advise(&problem,
                       advice_mention(SHELL_LINE("stagger", "forget"),
                                      "if the validator has a new key, start from scratch"));
    problem_advise(&problem, advice_say("if this node is no longer the validator, set "
                                        "chain.validator = no and restart the agent"));
    concern_add(agent, all, MESSAGE_CRITICAL, problem);
}

/* Reports that the others have continued after upgrade `name` without this node, if upgrade.mode is
 * off or the node is `down` (its log does not help then). Otherwise the agent itself requests a
 * turn or a confirmation. */
static void report_missed_upgrade(const struct agent *agent, const char *name, bool down,
                                  struct concerns *all)
{
    bool by_hand = settings_choice(agent->settings, SETTING_UPGRADE_MODE) == UPGRADE_OFF;
    struct problem problem = problem_make_about(PROBLEM_MISSED_UPGRADE, name);
    problem_advise(&problem, by_hand ? advice_offer(SHELL_LINE("stagger", "reboot", "--to", name),
                                                    "once its binary is in place, install it")
                                     : advise_on_passed_upgrade(agent));
    if (by_hand || down)
        concern_add(agent, all, MESSAGE_CRITICAL, problem);
}

static void report_missed_fork(const struct agent *agent, struct concerns *all)
{
    struct problem problem = problem_make(PROBLEM_MISSED_FORK);
    problem_advise(&problem,
                   advice_say("stop the agent and the node, and set up a new node with the "
                              "others' binary and genesis, their chain.id, and a new "
                              "agent.dir"));
    concern_add(agent, all, MESSAGE_CRITICAL, problem);
}

/* Returns the chain id of a node that has left the chain which the agent knows and expects, without
 * an upgrade of the agent's. Returns NULL if it has not. */
static const char *find_new_chain(const struct agent *agent)
{
    const char *id = agent->vitals.run.foreign_chain;
    return *id && !halt_begins_chain(agent, id) ? id : NULL;
}

/* Returns whether a node of chain.others answers for a chain other than `id`. */
static bool has_others_elsewhere(const struct agent *agent, const char *id)
{
    const struct chain_comparison *all = chain_comparison(agent->chain);
    for (uint32_t i = 1; i < all->count; i++)
        if (all->witnesses[i].answered && strcmp(all->witnesses[i].status.chain_id, id) != 0)
            return true;
    return false;
}

/* Reports that the node is on the chain `id` now, with all that the agent needs to follow it there.
 * There is no remedy to type, since only the operator knows whether that chain is the right one. */
static void report_new_chain(const struct agent *agent, const char *id, struct concerns *all)
{
    bool has_setting = settings_text(agent->settings, SETTING_CHAIN_ID) != NULL;
    struct problem problem = problem_make(PROBLEM_OTHER_CHAIN);
    problem_explain(&problem, "its node is on chain %s, and this agent's chain was %s so far", id,
                    agent->self.chain_id);
    problem_advise(&problem, advice_say("if that is wrong, correct chain.node"));
    problem_advise(
        &problem,
        advice_mention(
            SHELL_LINE("stagger", "forget"),
            "if the network has forked, %s%s%s%srestart the agent, and then start from "
            "scratch",
            has_setting ? "set chain.id = " : "", has_setting ? id : "", has_setting ? ", " : "",
            has_others_elsewhere(agent, id) ? "list only nodes of that chain in chain.others, "
                                            : ""));
    concern_add(agent, all, MESSAGE_CRITICAL, problem);
}

/* Reports that the node is at block `own` and does not catch up with `head`. It is critical if
 * it also signs nothing (`silent`), or if a follower or a sync takes no blocks at all. */
static void report_node_lag(const struct agent *agent, uint64_t own, uint64_t head, bool silent,
                            struct concerns *all)
{
    bool hangs = silent || vitals_is_sync_stalled(&agent->vitals) ||
                 (agent_is_follower(agent) && vitals_is_node_stalled(&agent->vitals));
    struct problem problem = problem_make(hangs ? PROBLEM_NODE_STUCK : PROBLEM_NODE_LAGS);
    problem_explain(
        &problem, "it %s block %" PRIu64 ", %" PRIu64 " behind the others, and is not catching up",
        silent ? "signs nothing, and is at" : "shows", own, head - own);
    status_explain_peers(agent, &problem);
    if (hangs)
        advise_ways_out(agent, ERROR_UNKNOWN, advise_undo_or_restart(agent), &problem);
    else
        problem_advise(&problem, advice_say("check its peers and its disk"));
    problem_advise(&problem, remedy_advise_log(agent->settings));
    concern_add(agent, all, hangs ? MESSAGE_CRITICAL : MESSAGE_WARNING, problem);
}

/* Reports a node that has stopped at its halt-height, has missed an upgrade, or is behind and not
 * catching up. A smaller lag counts if it signs nothing; one that signs might only be slow to
 * report. The height shows whether it is catching up, whatever the node says. */
static void check_node_lag(const struct agent *agent, const struct vitals_answer *own,
                           struct concerns *all)
{
    uint64_t head = vitals_find_head(&agent->vitals);
    bool is_unseen = head > agent->vitals.facts.feed.head; /* only its peers know these blocks */
    bool silent = agent_is_ready(agent) && agent_in_set(agent) &&
                  (is_unseen || !view_live(agent_view(agent), agent->core.self));
    uint64_t most = silent ? HANGS_BLOCKS : CONCERN_BEHIND_BLOCKS;
    bool fresh = zclock_mono() - agent->vitals.run.answered_ms <
                 HALTED_MS; /* what it told before is outdated */
    /* A node that gains on the chain takes its blocks in bursts, and one that has just gone back
     * has had no time to. Only an answer shows that it stands: one that is frozen gives none. */
    const struct vitals_run *run = &agent->vitals.run;
    bool has_risen =
        vitals_is_node_rising(&agent->vitals) || run->answered_ms - run->height_ms < BURST_GAP_MS;
    bool rests = is_unseen ? vitals_is_node_stalled(&agent->vitals) : !has_risen;
    bool is_syncing = own->is_catching_up && !vitals_is_sync_stalled(&agent->vitals);
    bool lags = fresh && !is_syncing && rests && own->block.height + most < head;
    const char *missed = agent->node.missed;
    struct problem problem;
    if (status_explain_own_halt(agent, own->block.height, &problem)) {
        concern_add(agent, all, MESSAGE_CRITICAL, problem);
    } else if (lags && *missed) {
        report_missed_upgrade(agent, missed, false, all);
    } else if (lags && !planned_explains_absence(agent)) {
        report_node_lag(agent, own->block.height, head, silent, all);
    }
}

static void report_fork(const struct agent *agent, const struct vitals_answer *own,
                        struct concerns *all)
{
    struct problem problem = problem_make(PROBLEM_NODE_ON_FORK);
    problem_explain(&problem,
                    "%s has a different block %" PRIu64 " from the verified chain of the others",
                    rpc_endpoint_url(agent->rpc, 0), own->block.height);
    problem_advise(&problem,
                   way_out_judge_chain(&agent->vitals) == WAY_OUT_CHAIN_HALTED
                       ? advice_say("keep its data while the chain has halted, and compare that "
                                    "block with the other operators")
                       : advise_new_data(agent, ""));
    concern_add(agent, all, MESSAGE_CRITICAL, problem);
}

/* Checks that a node that answers has the right key, is not on a fork, and does not lag. */
static void check_node_blocks(const struct agent *agent, struct concerns *all)
{
    const struct vitals_answer *own = &agent->vitals.run.answer;
    if (!agent->vitals.run.answers)
        return;
    const struct vitals_answer *told = &agent->vitals.run.status;
    bool is_other_key = !agent_is_own_validator(agent, told->address);
    if (is_other_key && chain_record_at(agent_facts(agent), told->address))
        report_wrong_key(agent, told, all);
    else if (is_other_key)
        report_unknown_key(agent, all);
    if (agent->vitals.facts.feed.has_conflict)
        report_fork(agent, own, all);
    else if (!agent->follow.halted && !concern_has_node_error(all))
        check_node_lag(agent, own, all);
}

/* --- why it does not work --- */

/* Returns the wall time since which the node has not answered, or 0. */
static int64_t get_down_since_ms(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    int64_t unanswered_ms = vitals_measure_unanswered_ms(vitals);
    return unanswered_ms > 0 ? vitals->now.ms - unanswered_ms : 0;
}

/* Reports that the operator must restore or reset the signing state. The remedy is the choice
 * that cannot lead to a second signature. */
static void report_lowered_signing_state(const struct agent *agent, struct concerns *all)
{
    bool has_halted = agent->guard.answer == START_NOT_BELOW_HALT;
    struct problem problem = problem_make(PROBLEM_SIGNING_STATE_LOWER);
    problem_explain(
        &problem,
        "it could sign a height twice; the highest that the agent has seen is of height "
        "%" PRIu64 "%s",
        agent->guard.signing.copy.point.height, has_halted ? ", at which the chain halted" : "");
    problem_advise(&problem, advice_offer(SHELL_LINE("stagger", "signing-state", "restore"),
                                          "put the highest back"));
    if (!has_halted)
        problem_advise(&problem,
                       advice_say("if you have saved a later one, put that in its place instead"));
    problem_advise(&problem, advice_mention(SHELL_LINE("stagger", "signing-state", "reset"),
                                            "if the network has restarted or all validators have "
                                            "agreed to reset it, keep the present file"));
    concern_add(agent, all, MESSAGE_CRITICAL, problem)->since_ms = get_down_since_ms(agent);
}

/* Writes the path of the node's data. Returns false if its home is not known. */
static bool find_data_folder(const struct agent *agent, char data[PLACE_MAX])
{
    const char *home = place_home(agent->settings);
    snprintf(data, PLACE_MAX, "%s/data", home ? home : "");
    return home != NULL;
}

/* Writes a folder's path to `owner` and returns false, if its disk is full. */
static bool note_full_folder(void *owner, const char *folder)
{
    bool is_full = backup_is_full(folder);
    if (is_full)
        snprintf(owner, PLACE_MAX, "%s", folder);
    return !is_full;
}

/* Replaces `folder`, the node's data, with a folder of its state whose disk is full. Returns false,
 * and leaves it, if all have room. */
static bool find_full_folder(const struct agent *agent, char folder[PLACE_MAX])
{
    struct backup backup;
    return backup_is_full(folder) || (backup_open_home(&backup, agent->settings, NULL) &&
                                      !backup_visit_places(&backup, note_full_folder, folder));
}

/* Returns whether the disk that the node has found full is seen to have room again. A quota cannot
 * be measured, and a node that keeps exiting might lack something else that is not. */
static bool has_room_again(const struct agent *agent)
{
    char folder[PLACE_MAX];
    return find_data_folder(agent, folder) && access(folder, F_OK) == 0 &&
           !find_full_folder(agent, folder) && !vitals_is_crashing(&agent->vitals) &&
           !phrase_is_in(vitals_get_failure(&agent->vitals)->line.text, PHRASE_QUOTA_EXCEEDED);
}

/* Advises making room, and the restart without which a node that has caught the error stays
 * stuck. */
static void advise_on_full_disk(const struct agent *agent, struct problem *problem)
{
    char folder[PLACE_MAX];
    bool is_known = find_data_folder(agent, folder);
    if (is_known)
        (void)find_full_folder(agent, folder);
    problem_advise(problem,
                   advice_offer(is_known ? SHELL_LINE("df", "-h", folder) : SHELL_LINE("df", "-h"),
                                "see where to make room"));
    problem_advise(problem,
                   advice_say("after that the node needs a restart, unless it gets one anyway"));
}

/* Reports a node that answers and does not do its job, if its disk has no room for a write. Such a
 * node need not log that. */
static void check_room_of_silent_node(const struct agent *agent, struct concerns *all)
{
    struct free_space space;
    char figures[FAULT_MAX];
    bool has_node;
    if (!vitals_is_node_silent(&agent->vitals) || alarm_is_excuse(agent->alarm.answer) ||
        !agent->vitals.run.answers || !free_space_find_least(agent->settings, &space, &has_node) ||
        strcmp(space.folder, agent_dir(agent)) == 0 || !free_space_is_used_up(&space) ||
        (!space.is_of_inodes && space.free_bytes >= WRITE_BYTES))
        return;
    struct problem problem = problem_make(PROBLEM_NODE_DISK_FULL);
    problem_explain(&problem, "%s, and the node %s", free_space_describe(&space, figures),
                    agent_is_follower(agent) ? "is not in sync" : "signs nothing");
    problem_advise(&problem, advice_offer(free_space_make_command(&space), "make room"));
    problem_advise(&problem, advice_say("after that the node might need a restart"));
    concern_add(agent, all, MESSAGE_CRITICAL, problem);
}

/* Advises on the failure that the node's log shows. */
static void advise_on_failure(const struct agent *agent, const struct failure_line *failure,
                              struct problem *problem)
{
    const bool has_wrong_state = failure->kind == FAILURE_WRONG_HASH;
    if (has_wrong_state && advise_after_missed_height(agent, problem))
        return;
    if (failure->kind == FAILURE_DISK_FULL)
        advise_on_full_disk(agent, problem);
    else if (has_wrong_state)
        advise_ways_out(agent, ERROR_WRONG_HASH, advise_undo(agent), problem);
    else
        advise_ways_out(agent, failure->cause, advise_undo_or_restart(agent), problem);
}

bool status_is_hash_disputed(const struct agent *agent)
{
    const struct guard_cause *cause = &agent->guard.cause;
    bool rejects = vitals_get_failure_kind(&agent->vitals) == FAILURE_WRONG_HASH ||
                   (vitals_get_failure_kind(&agent->vitals) == FAILURE_NONE &&
                    cause->rejection.kind == FAILURE_WRONG_HASH);
    return rejects && agent->vitals.run.answers &&
           vitals_judge_chain(&agent->vitals) == VERDICT_CHAIN_HALTED &&
           vitals_find_head(&agent->vitals) <= vitals_get_height(&agent->vitals) + 1;
}

/* Reports the failure that the node's log shows, with its remedy. */
static void report_logged_failure(const struct agent *agent, struct concerns *all)
{
    static const enum problem_code codes[] = {[FAILURE_CONSENSUS] = PROBLEM_CONSENSUS_FAILURE,
                                              [FAILURE_NEEDS_UPGRADE] = PROBLEM_CONSENSUS_FAILURE,
                                              [FAILURE_WRONG_HASH] = PROBLEM_WRONG_HASH,
                                              [FAILURE_DISK_FULL] = PROBLEM_NODE_DISK_FULL};
    const struct failure_line *logged = &vitals_get_failure(&agent->vitals)->line;
    const struct failure_line *cause =
        logged->kind != FAILURE_NONE ? logged : &agent->guard.cause.rejection;
    struct problem problem = problem_make(codes[cause->kind]);
    if (cause->kind == FAILURE_DISK_FULL && has_room_again(agent)) {
        problem.code = PROBLEM_NODE_DISK_WAS_FULL;
        problem_advise(&problem, advise_restart(agent));
    } else if (status_is_hash_disputed(agent)) {
        problem.code = PROBLEM_HASH_DISPUTED;
        problem_explain(&problem,
                        "the agent cannot tell whether this node or the proposer is wrong");
        problem_advise(&problem, advice_say("keep this node running and its data as they are, and "
                                            "compare versions and app hashes with the other "
                                            "operators"));
    } else {
        advise_on_failure(agent, cause, &problem);
    }
    if (cause->is_measured)
        problem_explain(&problem, "%s", cause->text);
    else
        problem_quote(&problem, QUOTE_NODE, cause->text);
    if (problem_get_remedy(&problem).count == 0)
        problem_advise(&problem, remedy_advise_log(agent->settings));
    concern_add(agent, all, MESSAGE_CRITICAL, problem)->since_ms = get_down_since_ms(agent);
}

/* Returns whether the node's log shows a failure to report. A planned halt also logs one, which
 * is left to the upgrade's concerns. No waiting ends a dispute about the app hash. */
static bool has_logged_failure(const struct agent *agent)
{
    enum failure_kind kind = vitals_get_failure_kind(&agent->vitals);
    bool is_planned = agent->node.halted || *agent->node.missed || agent->follow.halted;
    return !agent->instance.suspended && !agent_is_in_maintenance(agent) &&
           (kind >= FAILURE_WRONG_HASH || status_is_hash_disputed(agent) ||
            (kind == FAILURE_CONSENSUS && !is_planned));
}

/* Reports that the node lacks its remote signer. A node that nothing restarts needs a start too. */
static void report_missing_signer(const struct agent *agent, struct concerns *all)
{
    const char *line = vitals_get_complaint(&agent->vitals)->line;
    bool stays_down = agent->vitals.process.state == VITALS_PROCESS_DOWN && agent_is_idle(agent) &&
                      !guard_is_on_trial(agent) && !agent_node_is_upgrading(agent);
    const struct advice next =
        stays_down ? advise_start(agent) : remedy_advise_log(agent->settings);
    const char *repair =
        phrase_is_in(line, PHRASE_ADDRESS_IN_USE)
            ? "free the address in priv_validator_laddr: remove a socket that the node has left "
              "behind, or stop what listens there"
            : "start the signer, or repair its connection to the node's priv_validator_laddr";
    if (reason_is_signer_connection(line))
        repair = "it connects again and again, and signs nothing; check the signer, and that "
                 "enough of its cosigners run";
    struct problem problem = problem_make(PROBLEM_SIGNER_AWAY);
    problem_quote(&problem, QUOTE_NODE, line);
    problem_advise(&problem, basis_advise_on_signer_line(agent));
    problem_advise(&problem, advice_say("%s", repair));
    if (agent->vitals.run.answers)
        problem_advise(&problem, advise_restart(agent));
    problem_advise(&problem, advice_add_condition(stays_down ? "then " : "", next));
    concern_add(agent, all, MESSAGE_CRITICAL, problem)->since_ms = get_down_since_ms(agent);
}

/* Returns why the agent's chain cannot be followed, or "". */
static const char *find_obstacle(const struct agent *agent)
{
    bool is_following = agent->follow.stage == AGENT_RUNNING;
    return is_following || !agent->chain ? "" : obstacle_get_cause(agent->chain);
}

static void advise_on_agent_trouble(const struct agent *agent, struct problem *problem)
{
    if (agent_is_in_maintenance(agent))
        problem_advise(problem, advise_on_absence(agent));
    if (*find_obstacle(agent)) {
        problem_advise(problem, (struct advice){.command = SHELL_LINE("stagger", "check")});
        problem_advise(problem, advice_mention(SHELL_LINE("stagger", "setup", "--node", "URL"),
                                               "if that is the wrong node, set the right one"));
        return;
    }
    problem_advise(problem, agent->log.trouble_step);
    /* The agent accepts this only if the node has a different chain or key. */
    problem_advise(problem, (struct advice){.command = SHELL_LINE("stagger", "forget")});
}

/* Returns the problem that keeps the agent from working, or "". While it reads blocks, one counts
 * only after it has lasted or kept returning for a while, because more blocks might follow. An
 * agent that is started during planned work can have no node to read blocks from. */
static const char *find_agent_trouble(const struct agent *agent)
{
    const struct agent_log *log = &agent->log;
    bool lacks_node = !agent->vitals.run.answers || agent->vitals.run.answer.is_catching_up;
    bool is_joining = agent->vitals.run.answers &&
                      vitals_measure_start_ms(&agent->vitals) < WORK_START_MS &&
                      !*find_obstacle(agent);
    bool is_absence_known = planned_explains_absence(agent) || vitals_is_starting(&agent->vitals) ||
                            is_joining || (agent->alarm.work.is_repair && agent_is_away(agent));
    if (!agent->follow.ready && lacks_node && is_absence_known)
        return "";
    if (*find_obstacle(agent))
        return find_obstacle(agent);
    if (agent->node.agreed.is_start_unsafe) /* its advice would be to start the node */
        return "";
    if (agent->follow.stage != AGENT_READING && log->progresses)
        return "";
    if (agent->follow.stage != AGENT_READING)
        return advice_exists(&log->trouble_step) ? log->trouble : log->waiting_for;
    return agent_measure_trouble_ms(agent) > PROBLEM_DOWN_SETTLE_MS ? log->trouble : "";
}

/* Reports this trouble of the agent. It is critical while a turn has the node away. */
static void report_agent_trouble(const struct agent *agent, const char *trouble,
                                 struct concerns *all)
{
    bool is_away = agent->turn.started && !coord_between_turns(agent->core.memory.state);
    bool is_of_request = !*find_obstacle(agent) && agent->self.known;
    struct problem problem = problem_make_because(PROBLEM_AGENT_BLOCKED, trouble);
    if (is_of_request && !agent->vitals.run.answers)
        problem.code = PROBLEM_AGENT_LACKS_NODE;
    else if (is_of_request && agent->follow.stage == AGENT_READING)
        problem.code = PROBLEM_AGENT_LACKS_BLOCKS;
    advise_on_agent_trouble(agent, &problem);
    concern_add(agent, all, is_away ? MESSAGE_CRITICAL : MESSAGE_ERROR, problem);
}

static void report_silent_rpc(const struct agent *agent, struct concerns *all)
{
    struct problem problem = problem_make(PROBLEM_RPC_SILENT);
    problem_quote(&problem, QUOTE_SOURCE, agent->vitals.run.why_silent);
    problem_advise(&problem, advice_say("check chain.node, and the node's RPC"));
    const enum vitals_change change = vitals_find_settings_change(&agent->vitals);
    const struct shell_line restart = SHELL_LINE("stagger", "reboot", "--now");
    if (change == VITALS_CHANGED)
        basis_advise_on_settings(agent, true, &problem);
    if ((change == VITALS_CHANGED || change == VITALS_CHANGE_UNDONE) &&
        advice_is_safe(agent, &restart))
        problem_advise(&problem, advice_mention(restart, "with those settings back, restart it "
                                                         "while the chain can spare it"));
    problem_warn(&problem, "the agent starts no turns until it answers");
    concern_add(agent, all, MESSAGE_WARNING, problem);
}

/* Reports a journal that cannot be written, or a full disk below agent.dir. */
static void check_agent_disk(const struct agent *agent, struct concerns *all)
{
    const char *store = agent->journal ? journal_trouble(agent->journal) : NULL;
    if (!store && !backup_is_full(agent_dir(agent)))
        return;
    struct problem problem = store ? problem_make_because(PROBLEM_JOURNAL_BROKEN, store)
                                   : problem_make(PROBLEM_AGENT_DISK_FULL);
    problem_advise(&problem, advice_offer(SHELL_LINE("df", "-h", agent_dir(agent)),
                                          store ? "see whether its disk is full" : "make room"));
    if (!store)
        problem_warn(&problem, "until then no turn can start, and a node on the same disk crashes");
    concern_add(agent, all, store ? MESSAGE_CRITICAL : MESSAGE_ERROR, problem);
}

/* Returns whether the node's start is all that there is to say. A further start does not renew
 * that time, and one after a crash or in a repair does not end the outage. */
static bool is_start_ordinary(const struct agent *agent)
{
    const struct agent_alarm *alarm = &agent->alarm;
    if (!agent->runtime || !agent_node_is_meant_to_run(agent) || planned_explains_absence(agent))
        return false;
    return vitals_is_starting(&agent->vitals) &&
           vitals_measure_unanswered_ms(&agent->vitals) < WORK_START_MS &&
           agent->vitals.exits.without_block == 0 && !alarm->work.is_repair &&
           alarm->answer != ALARM_RINGS;
}

/* Shows that the node is starting. It is a warning once the validator is known to miss blocks. */
static void report_starting_node(const struct agent *agent, struct concerns *all)
{
    bool is_missed = vitals_is_node_silent(&agent->vitals) && agent->alarm.answer != ALARM_STARTING;
    concern_add(agent, all, is_missed ? MESSAGE_WARNING : MESSAGE_INFO, status_explain_start(agent))
        ->settle_ms = PROBLEM_NEVER_SENT;
}

void concerns_check_node(const struct agent *agent, struct concerns *all)
{
    bool ours = !agent->instance.suspended && !agent->follow.halted;
    const char *waits = find_agent_trouble(agent), *new_chain = ours ? find_new_chain(agent) : NULL;
    struct problem problem;
    concern_mark_known(all, MESSAGE_NODE, guard_judge_health(agent).is_proven);
    check_agent_disk(agent, all);
    bool down = ours && status_explain_node_down(agent, false, &problem);
    if (guard_signs_elsewhere(agent))
        concerns_report_key_elsewhere(agent, all);
    else if (halt_has_network_left(agent))
        report_missed_fork(agent, all);
    else if (new_chain)
        report_new_chain(agent, new_chain, all);
    else if (guard_awaits_signing_choice(agent))
        report_lowered_signing_state(agent, all);
    else if (has_logged_failure(agent))
        report_logged_failure(agent, all);
    else if (vitals_is_signer_away(&agent->vitals) && !agent->instance.suspended)
        report_missing_signer(agent, all);
    else if (down && *agent->node.missed && !status_is_node_worked_on(agent))
        report_missed_upgrade(agent, agent->node.missed, true, all);
    else if (is_start_ordinary(agent))
        report_starting_node(agent, all);
    else if (down)
        concern_add(agent, all, MESSAGE_CRITICAL, problem)->since_ms = get_down_since_ms(agent);
    else if (ours && vitals_signs_without_rpc(&agent->vitals))
        report_silent_rpc(agent, all);
    else if (ours && *waits && !status_is_outside_at_start(agent))
        report_agent_trouble(agent, waits, all);
    if (ours && !concern_has_node_error(all))
        check_room_of_silent_node(agent, all);
    if (agent->turn.started && agent->feed && agent->follow.ready)
        check_node_blocks(agent, all);
}
