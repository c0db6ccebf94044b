/* Finds out why the node is stuck or keeps exiting: from its output, and by comparing its app
 * hash with the one in the chain's next block. The cause is kept in a file, since a node that
 * hangs says it only once. It belongs to one run of the node. No driver sees each restart, so the
 * lines that follow a failure decide whether that is over. */
#include <inttypes.h>
#include <string.h>

#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/base/light_save.h"
#include "node/base/phrase.h"
#include "node/guard/evidence.h"
#include "node/guard/guard.h"
#include "node/guard/last_words.h"
#include "node/vitals/writer.h"
#include "proto/base/encoding.h"

#define NAME "failure.json"
#define READ_MS 5000
#define IDLE_MS 10000
#define SEEN_LATE_MS 5000 /* by which the agent can see a block after the node has logged it */
#define CRASHING_EXITS 2

static void take_failure(struct agent *agent, struct vitals_failure failure)
{
    writer_take_event(agent, (struct vitals_event){.kind = VITALS_FAILURE, .failure = &failure});
}

/* Returns whether a failure that was found takes the place of the known one. Only one of the data
 * outranks what a later run has logged. */
static bool is_failure_news(const struct vitals *vitals, const struct failure_line *found)
{
    const struct failure_line *known = &vitals_get_failure(vitals)->line;
    const bool is_of_earlier_run = vitals->run.failure.line.kind == FAILURE_NONE;
    return failure_is_replaced_by(known, found) ||
           (is_of_earlier_run && !failure_stays_with_data(known->kind));
}

/* Keeps and saves `found` as the cause of the node's failure, if it explains that better than the
 * known cause. The next search begins after it, and so shows what has become of the node since. */
static void record_cause(struct agent *agent, const struct failure_line *found)
{
    struct guard_cause *cause = &agent->guard.cause;
    uint64_t height = vitals_get_height(&agent->vitals);
    if (found->kind != FAILURE_NEEDS_UPGRADE) {
        cause->since = cause->read_to;
        cause->exits_at_failure = agent->vitals.exits.without_block;
    }
    if (!is_failure_news(&agent->vitals, found))
        return;
    take_failure(agent, (struct vitals_failure){*found, height, zclock_mono()});
    cause->is_saved = true;
    json_t *record = json_pack("{s:i, s:i, s:o, s:o}", "version", 1, "kind", found->kind, "text",
                               json_text(found->text), "height", json_number(height));
    if (found->is_measured)
        json_set(record, "measured", json_true());
    (void)!light_save_json(agent_dir(agent), NAME, record, NULL);
    agent_changed(agent);
}

/* Ends a search of the node's log. If it has met a line about the remote signer or an upgrade, the
 * next one begins after it, so that no such line counts twice. A supervisor's restarts do not pass
 * the start gate, so the signer's socket is removed here too. */
static void end_search(struct agent *agent)
{
    struct guard_cause *cause = &agent->guard.cause;
    if (cause->signer.search == EXIT_BEING_READ)
        cause->signer.search = EXIT_READ;
    if (guard_end_upgrade_search(agent) || cause->signer.is_in_search)
        cause->since = cause->next_since = cause->read_to;
    if (!cause->signer.is_in_search)
        return;
    cause->signer.is_in_search = false;
    guard_remove_stale_socket(agent);
    agent_changed(agent);
}

/* Begins a search of the node's log, unless one is in progress. That of a file ends at once. */
static void begin_search(struct agent *agent)
{
    struct guard_cause *cause = &agent->guard.cause;
    if (node_log_is_reading(&cause->log))
        return;
    if (cause->signer.search == EXIT_ASKED)
        cause->signer.search = EXIT_BEING_READ;
    guard_begin_signer_search(agent);
    guard_begin_upgrade_search(agent);
    cause->later_words = (struct node_words){.rank = WORDS_NONE};
    cause->has_replayed = false;
    cause->read_to = node_log_find_end(&cause->log);
    node_log_read(&cause->log, cause->since);
    if (!node_log_is_reading(&cause->log))
        end_search(agent);
}

/* Removes the file of a failure that is over. Returns whether there was one. */
static bool remove_past_failure(struct agent *agent)
{
    if (!agent->guard.cause.is_saved || vitals_get_failure_kind(&agent->vitals) != FAILURE_NONE)
        return false;
    file_remove(agent_dir(agent), NAME);
    agent->guard.cause.is_saved = false;
    return true;
}

/* Returns whether the node has exited with a different error since it has last shown its failure.
 * A stop logs errors too, so a line that is no last word counts only if the node keeps exiting. */
static bool has_failed_differently(const struct agent *agent)
{
    const struct guard_cause *cause = &agent->guard.cause;
    bool keeps_exiting =
        agent->vitals.exits.without_block >= cause->exits_at_failure + CRASHING_EXITS;
    return !agent->vitals.run.answers &&
           cause->later_words.rank >= (keeps_exiting ? WORDS_ERROR : WORDS_LAST) &&
           !failure_is_repeated_in(&vitals_get_failure(&agent->vitals)->line, &cause->later_words);
}

/* Forgets the failure of an earlier run, after a search that has not found it again. The need for
 * an upgrade is the chain's, and outlasts each run. */
static void drop_past_failure(struct agent *agent)
{
    struct guard_cause *cause = &agent->guard.cause;
    if (vitals_get_failure_kind(&agent->vitals) == FAILURE_NONE ||
        vitals_get_failure_kind(&agent->vitals) == FAILURE_NEEDS_UPGRADE)
        return;
    if (has_failed_differently(agent))
        last_words_replace(agent, &cause->later_words, cause->since);
    else if (vitals_get_failure_kind(&agent->vitals) != FAILURE_CONSENSUS || !cause->has_replayed ||
             !agent->vitals.run.answers)
        return;
    take_failure(agent, (struct vitals_failure){});
    agent_changed(agent);
}

/* Records the failure that the search of the node's log has found, or that it has found none. */
static void on_log_read(void *owner, const struct failure_line *found)
{
    if (found->kind == FAILURE_NONE)
        drop_past_failure(owner);
    else
        record_cause(owner, found);
    end_search(owner);
}

/* Notes why the node has rejected a proposed block, which explains a halt. It is not saved, since
 * the node repeats it in later rounds. Nor is what it says about its signer or an upgrade. */
static void on_log_line(void *owner, const struct node_line *line)
{
    struct agent *agent = owner;
    struct guard_cause *cause = &agent->guard.cause;
    if (vitals_get_failure_kind(&agent->vitals) != FAILURE_NONE) {
        node_words_follow(&cause->later_words, line);
        cause->has_replayed |= phrase_is_in(line->text, PHRASE_WAL_REPLAYED);
    }
    failure_update_from_rejection(&cause->rejection, line);
    if (phrase_is_in(line->text, PHRASE_ROUND_WAS_SIGNED))
        memcpy(cause->refused_vote, node_words_quote(line->text).quote, sizeof cause->refused_vote);
    guard_take_signer_news(agent, line);
    guard_take_upgrade_news(agent, line);
}

/* Forgets what the search has gathered about the node's failure. */
static void clear_cause(struct agent *agent)
{
    struct guard_cause *cause = &agent->guard.cause;
    cause->rejection = (struct failure_line){.kind = FAILURE_NONE};
    cause->refused_vote[0] = '\0';
    cause->exits_at_failure = 0;
    cause->signer.connections = 0;
}

void guard_forget_failure_cause(struct agent *agent)
{
    struct guard_cause *cause = &agent->guard.cause;
    clear_cause(agent);
    writer_take_event(agent, (struct vitals_event){.kind = VITALS_CHANGE});
    (void)remove_past_failure(agent);
    cause->searched_run = agent->vitals.exits.latest_run;
    guard_forget_needed_upgrade(agent);
    node_log_close(&cause->log);
    cause->signer =
        (struct guard_remote_signer){.search = EXIT_NOT_ASKED, .search_ms = zclock_mono()};
    if (cause->log.settings)
        cause->since = cause->next_since = node_log_find_end(&cause->log);
    last_words_outdate(agent, cause->since);
}

void guard_load_failure_cause(struct agent *agent)
{
    struct guard_cause *cause = &agent->guard.cause;
    json_t *kept = json_load(agent_dir(agent), NAME);
    int64_t kind = in_number(kept, "kind");
    cause->log = (struct node_log){.loop = agent->loop,
                                   .settings = agent->settings,
                                   .dir = agent_dir(agent),
                                   .owner = agent,
                                   .line = on_log_line,
                                   .done = on_log_read};
    cause->since = cause->next_since = node_log_find_end(&cause->log);
    last_words_outdate(agent, cause->since);
    if (kind > FAILURE_NONE && kind <= FAILURE_DISK_FULL) {
        struct vitals_failure failure = {
            .line = {.kind = (enum failure_kind)kind, .is_measured = in_bool(kept, "measured")},
            .height = (uint64_t)in_number(kept, "height")};
        text_fit(failure.line.text, sizeof failure.line.text, "%s", in_text(kept, "text"));
        failure.line.cause = kind == FAILURE_WRONG_HASH ? ERROR_WRONG_HASH
                                                        : node_words_find_cause(failure.line.text);
        take_failure(agent, failure);
        cause->seen_height = failure.height;
        cause->is_saved = true;
    }
    json_decref(kept);
}

/* --- the app hash --- */

/* Records a wrong app hash as the cause if the node is left behind and the next block's header has
 * a different hash from the node's. */
static void check_app_hash(struct agent *agent, const json_t *header)
{
    const struct guard_cause *cause = &agent->guard.cause;
    struct failure_line found = {
        .kind = FAILURE_WRONG_HASH, .cause = ERROR_WRONG_HASH, .is_measured = true};
    char height[24], ours[HEX_TEXT(GUARD_HASH_MAX)];
    const char *theirs = in_text(header, "app_hash");
    snprintf(height, sizeof height, "%" PRIu64, cause->app_height + 1);
    hex_encode_upper(cause->app_hash, cause->app_hash_size, ours);
    if (strcmp(in_text(header, "height"), height) != 0 || strlen(theirs) != strlen(ours) ||
        strcmp(theirs, ours) == 0 || !vitals_is_left_behind(&agent->vitals))
        return;
    text_fit(found.text, sizeof found.text,
             "its app hash after block %" PRIu64 " is %.8s, and the chain's is %.8s",
             cause->app_height, ours, theirs);
    record_cause(agent, &found);
}

/* Checks the node's app hash against the next block. The answer is another node's block, or the one
 * that this node's consensus could not commit. */
static void on_next_block(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    const json_t *result = answer->outcome == RPC_OK ? answer->result : NULL;
    const json_t *block = json_object_get(result, "signed_header");
    agent->guard.cause.ticket = 0;
    if (!block)
        block = json_object_get(json_object_get(result, "round_state"), "proposal_block");
    if (!block) /* as Sei calls it */
        block = json_object_get(json_object_get(result, "round_state"), "ProposalBlock");
    check_app_hash(agent, json_object_get(block, "header"));
}

/* Returns the index of a different RPC endpoint that is healthy, or 0, the node itself, if there is
 * none. */
static uint32_t find_other_endpoint(const struct agent *agent)
{
    const struct chain_comparison *all = chain_comparison(agent->chain);
    for (uint32_t i = 1; i < all->count; i++)
        if (all->witnesses[i].answered && all->witnesses[i].verdict == CHAIN_WELL)
            return i;
    return 0;
}

/* Stores the node's app hash and height from its answer to abci_info, and requests the next block
 * to compare them with. */
static void on_app_info(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    struct guard_cause *cause = &agent->guard.cause;
    const json_t *info =
        answer->outcome == RPC_OK ? json_object_get(answer->result, "response") : NULL;
    const char *hash = in_text(info, "last_block_app_hash");
    uint32_t other = find_other_endpoint(agent);
    cause->ticket = 0;
    if (!*hash || !input_whole(in_text(info, "last_block_height"), &cause->app_height) ||
        !base64_decode(hash, strlen(hash), cause->app_hash, sizeof cause->app_hash,
                       &cause->app_hash_size))
        return;
    if (other > 0)
        cause->ticket =
            rpc_call(agent->rpc, "commit", params_height((int64_t)cause->app_height + 1), other,
                     on_next_block, agent);
    else
        cause->ticket = rpc_call(agent->rpc, "dump_consensus_state", NULL, 0, on_next_block, agent);
}

/* --- each second --- */

/* Moves the start of the log's search to where the log ended at an earlier block, when the node
 * shows a new one. A line about the next blocks can be written before the agent sees this one. */
static void skip_lines_before_block(struct agent *agent, bool had_cause)
{
    struct guard_cause *cause = &agent->guard.cause;
    uint64_t before = cause->seen_height;
    if (!agent->vitals.run.answers)
        return;
    cause->seen_height = vitals_get_height(&agent->vitals);
    if (vitals_get_height(&agent->vitals) <= before)
        return;
    int64_t marked_ms = zclock_time() - cause->next_since.unix_ms;
    clear_cause(agent);
    if (had_cause || marked_ms < 0 || marked_ms >= SEEN_LATE_MS) {
        cause->since = cause->next_since;
        cause->next_since = node_log_find_end(&cause->log);
    }
    last_words_outdate(agent, cause->since);
}

/* Returns whether a version on trial takes no block on a chain that can idle. Only its log tells
 * then whether it waits or has failed. The usual gap between blocks can be longer than the
 * trial. */
static bool is_idle_on_trial(const struct agent *agent)
{
    return guard_is_on_trial(agent) && agent_may_idle(agent) &&
           zclock_mono() - agent->vitals.run.height_ms >= IDLE_MS;
}

void guard_find_failure_cause(struct agent *agent)
{
    struct guard_cause *cause = &agent->guard.cause;
    skip_lines_before_block(agent, remove_past_failure(agent));
    bool has_exited = agent->vitals.exits.latest_run > cause->searched_run;
    cause->searched_run = agent->vitals.exits.latest_run;
    last_words_poll(agent);
    if (has_exited || !agent->vitals.run.answers)
        cause->signer.connections = 0;
    bool works = agent->vitals.run.answers && !is_idle_on_trial(agent) &&
                 !vitals_stands_far_behind(&agent->vitals) &&
                 (!vitals_is_node_stalled(&agent->vitals) ||
                  vitals_judge_chain(&agent->vitals) == VERDICT_CHAIN_IDLES);
    if (agent_is_in_maintenance(agent))
        guard_forget_failure_cause(agent); /* its operator is changing the node */
    else if (has_exited || (!works && zclock_mono() - cause->read_ms >= READ_MS)) {
        cause->read_ms = zclock_mono();
        begin_search(agent);
        if (vitals_get_failure_kind(&agent->vitals) < FAILURE_NEEDS_UPGRADE && cause->ticket == 0 &&
            vitals_is_left_behind(&agent->vitals))
            cause->ticket = rpc_call(agent->rpc, "abci_info", NULL, 0, on_app_info, agent);
    }
}

bool guard_explain_exit(struct agent *agent)
{
    struct guard_remote_signer *signer = &agent->guard.cause.signer;
    bool is_tried = guard_is_on_trial(agent) && !agent_is_in_maintenance(agent);
    bool might_lack_signer = is_tried && guard_might_sign_remotely(agent);
    bool matters = might_lack_signer || (is_tried && guard_might_need_upgrade(agent));
    if (matters && signer->search == EXIT_NOT_ASKED)
        signer->search = EXIT_ASKED;
    if (matters && signer->search == EXIT_ASKED)
        begin_search(agent);
    if (matters && signer->search != EXIT_READ)
        return false;
    signer->search = EXIT_NOT_ASKED;
    signer->has_caused_exit = false;
    if (might_lack_signer)
        guard_judge_exit(agent);
    return true;
}
