/* Searches the latest blocks of each source for signatures of one key (key_scan.h). */
#include "node/guard/key_scan.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "coord/source.h"
#include "node/base/recent.h"
#include "node/base/stall.h"
#include "node/guard/key_source.h"
#include "node/rpc/refusal.h"
#include "node/rpc/spare.h"

#define PRECOMMIT 3        /* the step of a commit's votes in a signing state */
#define FRESH_MS 1500      /* a round that ended so lately need not be repeated for a start */
#define NOTE_BLOCKS 512    /* that are searched for the previous agent's note */
#define SAME_HEIGHT_MS 200 /* between two rounds of an own node whose height has not changed */
#define ALIVE_MS 60000     /* a source that has answered so lately is expected to answer again */

static void ask_commit(struct source *source, uint64_t height);
static void ask_next_block(struct source *source);
static void ask_newest_final_commit(struct source *source);
static void ask_member_status(struct source *source);

/* --- calls --- */

/* The operator's own nodes each get a client that uses no proxy. */
struct rpc *key_scan_connect(struct source *source)
{
    const struct key_scan *scan = source->scan;
    const char *urls[] = {source->url};
    const struct rpc_config config = {.urls = urls,
                                      .url_count = 1,
                                      .begins_with_own = true,
                                      .ca_file = scan->ca_file,
                                      .timeout_ms = scan->timeout_ms};
    struct fault unused;
    if (!source->rpc)
        source->rpc = rpc_create(scan->config.loop, &config, &unused);
    return source->rpc;
}

static void drop_commit(struct source *source)
{
    free(source->commit.sigs);
    source->commit = (struct commit){.sigs = NULL};
}

/* Returns whether the key is in one of the last two commits. If the final ones could not be read
 * that far, as from a node that lags, the latest that was read stands in for them. */
static bool is_in_latest_commits(const struct source_memory *seen)
{
    uint64_t reach = seen->signed_at >= seen->read_to ? SOURCE_BEHIND_BLOCKS : 1;
    return seen->signed_at > 0 && seen->signed_at + reach >= seen->head;
}

/* A round is as old as its latest commit, so that a start never relies on a shared one. */
static void end_round(struct source *source, bool has_answered)
{
    drop_commit(source);
    source->called = NULL;
    source->seen.has_answered = has_answered;
    source->seen.searched_to = source->seen.read_to;
    source->seen.has_backlog = source->height > 0 && source->height + 2 < source->seen.head;
    source->seen.was_signing = is_in_latest_commits(&source->seen);
    source->seen.finished_ms = zclock_mono() - source->head_age_ms;
    source->seen.asked_ms -= source->head_age_ms;
    if (has_answered)
        source->seen.answered_ms = source->seen.asked_ms;
    if (has_answered && source->seen.read_to + 1 >= source->seen.head) {
        source->seen.whole.head = source->seen.head;
        source->seen.whole.head_time = source->seen.head_time;
        source->seen.whole.asked_ms = source->seen.asked_ms;
    }
    source->scan->config.round_ended(source->scan->config.owner);
}

/* An older head serves only while neither a start nor the release of the key can depend on it. */
static struct rpc_needs describe_needs(const struct source *source)
{
    const struct key_scan_wish *wish = &source->scan->wish;
    bool can_wait = wish->is_idle && (!wish->awaits_quiet || source->seen.was_signing);
    return (struct rpc_needs){.is_for_key = true,
                              .wants_final = true,
                              .head_age_ms = can_wait ? rpc_choose_head_age_ms(wish->pace_ms) : 0};
}

/* Continues the round of `source` with a call to `asked`. Takes the reference to `params`. */
static void call_node(struct source *source, struct source *asked, const char *method,
                      json_t *params, rpc_done *done)
{
    source->called = key_scan_connect(asked);
    if (source->called) {
        source->ticket = rpc_call_with(source->called, method, params, asked->endpoint,
                                       describe_needs(source), done, source);
        return;
    }
    json_decref(params);
    end_round(source, false);
}

static bool read_status(const struct rpc_answer *answer, struct reply_status *status)
{
    struct fault unused;
    return answer->outcome == RPC_OK && reply_status(answer->result, status, &unused);
}

/* --- commits --- */

/* Finds the key's vote in a commit. A vote for no block is a signature too. */
static bool find_vote(const struct key_scan *scan, const struct commit *commit, uint32_t *index)
{
    for (*index = 0; *index < commit->count; ++*index) {
        const struct commit_sig *sig = &commit->sigs[*index];
        if (sig->flag != COMMIT_ABSENT &&
            memcmp(sig->address, scan->target.address, ADDRESS_SIZE) == 0)
            return true;
    }
    return false;
}

static struct key_signature read_signature(const struct commit *commit, uint32_t index)
{
    return (struct key_signature){{(uint64_t)commit->height, (uint32_t)commit->round, PRECOMMIT},
                                  {time_stamp_ms(&commit->sigs[index].time)}};
}

static bool is_signature_genuine(const struct key_scan *scan, const struct commit *commit,
                                 uint32_t index)
{
    const struct commit_sig *sig = &commit->sigs[index];
    uint8_t vote[COMMIT_VOTE_MAX];
    size_t size = commit_vote_bytes(commit, scan->target.chain_id, index, vote);
    return scan->has_public_key && sig->signature_size == ED25519_SIGNATURE_SIZE &&
           ed25519_verify(scan->public_key, sig->signature, vote, size);
}

/* Adds the key's vote to the history, unless a different node shows it and it is false. */
static void take_vote(struct key_scan *scan, const struct commit *commit, uint32_t index,
                      struct key_vote vote)
{
    vote.signature = read_signature(commit, index);
    if (!key_is_in_question(scan->config.history, vote.signature))
        return;
    if (!vote.is_proven && !scan->target.is_other_kind) {
        if (!is_signature_genuine(scan, commit, index))
            return;
        vote.is_proven = true;
    }
    key_take_vote(scan->config.history, vote);
    scan->config.found_vote(scan->config.owner);
}

/* Keeps the public key if it is the target's. It needs no trust, as the address is its hash. */
static void take_public_key(struct key_scan *scan, const struct member *member)
{
    uint8_t address[ADDRESS_SIZE];
    if (scan->has_public_key)
        return;
    memcpy(scan->public_key, member->public_key, ED25519_KEY_SIZE);
    member_address(scan->public_key, address);
    scan->has_public_key = memcmp(address, scan->target.address, ADDRESS_SIZE) == 0;
}

bool key_scan_questions_commit(const struct key_scan *scan, const struct commit *commit)
{
    uint32_t index;
    return find_vote(scan, commit, &index) &&
           key_is_in_question(scan->config.history, read_signature(commit, index));
}

void key_scan_take_commit(struct key_scan *scan, const struct feed_commit *shown)
{
    uint32_t index;
    key_take_block_time(scan->config.history, (struct instant){time_stamp_ms(&shown->header->time)},
                        zclock_mono());
    if (!find_vote(scan, shown->commit, &index))
        return;
    take_public_key(scan, &shown->signers[index]);
    take_vote(scan, shown->commit, index,
              (struct key_vote){.is_final = true, .is_proven = shown->is_own});
}

/* Counts the commit that was searched, and asks for the next one or ends the round. The latest
 * commit is still incomplete: it can show a signature, but not that there is none. */
static void continue_with_next_commit(struct source *source)
{
    struct source_memory *seen = &source->seen;
    uint64_t above = source->scan->wish.above, noted = source->scan->wish.noted;
    if (source->height > 0 && source->is_provisional) {
        ask_next_block(source);
        return;
    }
    if (seen->has_backlog && source->kind == SOURCE_OTHER && !source->has_no_commits) {
        ask_newest_final_commit(source);
        return;
    }
    if (source->height > 0)
        seen->read_to = source->height;
    if (seen->read_from == 0)
        seen->read_from = source->height;
    uint64_t next = height_before(height_at(seen->head), KEY_QUIET_BLOCKS).n;
    uint64_t oldest = height_before(height_at(seen->head), NOTE_BLOCKS).n;
    if (noted > 0 && noted < next)
        next = noted > oldest ? noted : oldest;
    if (next <= above)
        next = above + 1 < seen->head ? above + 1 : seen->head - 1;
    if (next <= seen->read_to)
        next = seen->read_to + 1;
    drop_commit(source);
    if (next > 0 && next < seen->head)
        ask_commit(source, next);
    else
        end_round(source, true);
}

static void take_sources_vote(struct source *source)
{
    const struct key_vote vote = {.is_final = !source->is_provisional &&
                                              (uint64_t)source->commit.height < source->seen.head,
                                  .is_proven = source->kind == SOURCE_OWN};
    take_vote(source->scan, &source->commit, source->index, vote);
    continue_with_next_commit(source);
}

/* Takes the public key from a page of the validator set. */
static void on_validators(void *owner, const struct rpc_answer *answer)
{
    struct source *source = owner;
    struct key_scan *scan = source->scan;
    struct reply_validators page = {.count = 0};
    struct fault unused;
    if (answer->outcome == RPC_OK)
        (void)!reply_validators(answer->result, &page, &unused);
    for (uint32_t i = 0; i < page.count; i++)
        take_public_key(scan, &page.members[i]);
    reply_validators_destroy(&page);
    if (scan->has_public_key)
        take_sources_vote(source);
    else
        end_round(source, false);
}

static bool is_head_recent(const struct source *source)
{
    return source_is_block_recent(source->seen.head_time, (struct instant){zclock_time()},
                                  source->scan->wish.pace_ms);
}

static void search_commit(struct source *source)
{
    const struct key_scan *scan = source->scan;
    uint64_t height = (uint64_t)source->commit.height;
    bool has_vote = find_vote(scan, &source->commit, &source->index);
    if (has_vote && height > source->seen.signed_at) {
        source->seen.signed_at = height;
        source->seen.signed_time = read_signature(&source->commit, source->index).time;
        if (is_head_recent(source))
            source->seen.signed_ms = zclock_mono();
    }
    if (!has_vote ||
        !key_is_in_question(scan->config.history, read_signature(&source->commit, source->index)))
        continue_with_next_commit(source);
    else if (scan->has_public_key || scan->target.is_other_kind || source->kind == SOURCE_OWN)
        take_sources_vote(source);
    else
        call_node(source, source, "validators",
                  params_page(source->commit.height, source->index / REPLY_PAGE + 1),
                  on_validators);
}

/* Reads a commit, or the last commit of a block, into source->commit. */
static bool read_commit(struct source *source, const json_t *result, struct header *header)
{
    struct reply_block block;
    struct block_id id;
    struct fault unused;
    if (!json_object_get(result, "block"))
        return reply_header(result, header, &id, &source->commit, &unused);
    if (!reply_block(result, &block, &unused))
        return false;
    *header = block.header;
    source->commit = block.last_commit;
    block.last_commit.sigs = NULL;
    reply_block_destroy(&block);
    return true;
}

/* Records the source's latest block. A source that has gone back is read from the beginning. */
static void record_head(struct source *source, const struct header *header)
{
    struct source_memory *seen = &source->seen;
    uint64_t head = (uint64_t)header->height;
    if (head + KEY_QUIET_BLOCKS < seen->head)
        *seen = (struct source_memory){.asked_ms = seen->asked_ms, .is_twin = seen->is_twin};
    if (head <= seen->head)
        return;
    seen->head_time.ms = time_stamp_ms(&header->time);
    key_take_block_time(source->scan->config.history, seen->head_time, zclock_mono());
    if (seen->head > 0)
        seen->rose_ms = zclock_mono();
    seen->head_seen_ms = zclock_mono();
    seen->head = head;
}

static void on_commit(void *owner, const struct rpc_answer *answer)
{
    struct source *source = owner;
    struct header header;
    bool is_read = answer->outcome == RPC_OK && read_commit(source, answer->result, &header);
    if (!is_read && answer->outcome != RPC_FAILED && !rpc_is_ahead_of_node(answer) &&
        !source->has_no_commits) {
        source->has_no_commits = true;
        ask_commit(source, source->height);
        return;
    }
    if (!is_read || strcmp(header.chain_id, source->scan->target.chain_id) != 0) {
        source->has_no_commits = false;
        end_round(source, source->height > 0); /* it need not keep earlier blocks */
        return;
    }
    source->is_provisional = rpc_is_commit_provisional(answer->result);
    if (source->height == 0) {
        source->head_age_ms = answer->age_ms;
        record_head(source, &header);
    }
    search_commit(source);
}

static void on_next_block(void *owner, const struct rpc_answer *answer)
{
    if (answer->outcome == RPC_OK && json_object_get(answer->result, "block") &&
        !rpc_is_commit_provisional(answer->result))
        on_commit(owner, answer);
    else
        end_round(owner, true);
}

/* Asks for the block that has the final commit, since a cache can keep the provisional one. */
static void ask_next_block(struct source *source)
{
    drop_commit(source);
    call_node(source, source, RPC_BLOCK_WITHOUT_TXS, params_height((int64_t)source->height + 1),
              on_next_block);
}

static void on_newest_final_commit(void *owner, const struct rpc_answer *answer)
{
    struct source *source = owner;
    struct header header;
    if (answer->outcome == RPC_OK && read_commit(source, answer->result, &header) &&
        strcmp(header.chain_id, source->scan->target.chain_id) == 0) {
        source->is_provisional = rpc_is_commit_provisional(answer->result);
        search_commit(source);
    } else {
        continue_with_next_commit(source);
    }
}

/* Looks ahead of a backlog, which a provider's limit can keep from shrinking. The head's commit
 * often lacks a small validator. Like that one, this commit counts as no quiet block yet. */
static void ask_newest_final_commit(struct source *source)
{
    source->seen.has_backlog = false;
    drop_commit(source);
    call_node(source, source, "commit", params_height((int64_t)source->seen.head - 1),
              on_newest_final_commit);
}

static void ask_commit(struct source *source, uint64_t height)
{
    uint64_t asked = height + source->has_no_commits; /* the next block has it */
    source->height = height;
    call_node(source, source, source->has_no_commits ? RPC_BLOCK_WITHOUT_TXS : "commit",
              height > 0 ? params_height((int64_t)asked) : NULL, on_commit);
}

/* --- members with the same key --- */

/* Passes a member with the key to the owner. If it does not count, it can be the own node, whose
 * blocks are no outside view. */
static void report_twin(struct source *source, bool does_own_answer)
{
    const struct key_scan_config *config = &source->scan->config;
    const struct key_twin twin = {rpc_endpoint_url(source->rpc, 0), source->has_power,
                                  does_own_answer};
    source->seen.is_twin = config->found_twin(config->owner, &twin);
    if (source->seen.is_twin)
        ask_commit(source, 0);
    else
        end_round(source, false);
}

/* Tells a member with the key from the own node. If that does not answer, it might just have
 * exited, so the member is asked again. */
static void on_own_status_after_member(void *owner, const struct rpc_answer *answer)
{
    struct source *source = owner;
    struct reply_status own;
    source->was_own_silent = !read_status(answer, &own);
    if (source->was_own_silent) {
        ask_member_status(source);
    } else if (!own.head_only && strcmp(own.node_id, source->node_id) != 0) {
        report_twin(source, true);
    } else {
        source->seen.is_twin = false;
        end_round(source, false);
    }
}

static void on_member_status(void *owner, const struct rpc_answer *answer)
{
    struct source *source = owner;
    const struct key_target *target = &source->scan->target;
    struct reply_status status;
    bool is_read = read_status(answer, &status) && strcmp(status.chain_id, target->chain_id) == 0;
    if (is_read && memcmp(status.address, target->address, ADDRESS_SIZE) == 0) {
        memcpy(source->node_id, status.node_id, sizeof source->node_id);
        source->has_power = status.voting_power > 0;
        if (source->was_own_silent)
            report_twin(source, false);
        else
            call_node(source, source->scan->sources, "status", NULL, on_own_status_after_member);
        return;
    }
    source->seen.is_twin = false;
    if (is_read)
        ask_commit(source, 0);
    else
        end_round(source, false);
}

static void ask_member_status(struct source *source)
{
    call_node(source, source, "status", NULL, on_member_status);
}

/* --- rounds --- */

/* Returns whether a round would only get the shared commit that the previous one has just got. That
 * can be older than the interval, so such rounds would follow each other without a pause. */
static bool would_repeat_shared_head(const struct source *source)
{
    int64_t began_ms = source->seen.asked_ms + source->head_age_ms;
    return source->head_age_ms > 0 && describe_needs(source).head_age_ms > 0 &&
           zclock_mono() - began_ms < SAME_HEIGHT_MS;
}

void key_scan_begin_round(struct source *source, int64_t interval_ms)
{
    int64_t asked_ms = source->seen.asked_ms;
    if (source->called || is_recent(asked_ms, interval_ms) || would_repeat_shared_head(source))
        return;
    source->seen.asked_ms = zclock_mono();
    source->was_own_silent = false;
    source->head_age_ms = 0;
    if (source->kind == SOURCE_MEMBER)
        ask_member_status(source);
    else
        ask_commit(source, 0);
}

void key_scan_ask(struct key_scan *scan, const struct key_scan_wish *wish)
{
    struct source *own = scan->sources;
    struct instant own_time = wish->own_height > 0 ? wish->own_time : scan->wish.own_time;
    /* A vote in the own node's commit makes the owner read its status, and ask again. A node whose
     * status and commits keep differing would be asked without a pause. */
    int64_t own_interval_ms = wish->own_height == scan->wish.own_height ? SAME_HEIGHT_MS : 0;
    scan->wish = *wish;
    scan->wish.own_time = own_time;
    for (uint32_t i = 1; i < scan->count; i++)
        key_scan_begin_round(&scan->sources[i], wish->interval_ms);
    if (wish->own_height > wish->above && wish->own_height != own->seen.head)
        key_scan_begin_round(own, own_interval_ms);
}

void key_scan_retry_sources(struct key_scan *scan)
{
    rpc_let_watch_try(scan->config.rpc);
    for (struct source *source = scan->sources; source < scan->sources + scan->count; source++) {
        struct source_memory *seen = &source->seen;
        if (source->kind != SOURCE_OTHER || seen->has_answered || seen->finished_ms == 0)
            continue;
        seen->finished_ms = zclock_mono() - FRESH_MS;
        if (!source->called)
            seen->asked_ms = 0;
    }
}

/* Returns how long ago the source got its latest block. A block's time is that of the previous
 * block's votes, and serves until the source was seen to rise. */
static int64_t measure_head_age_ms(const struct source_memory *seen)
{
    return seen->rose_ms != 0 ? zclock_mono() - seen->rose_ms : zclock_time() - seen->head_time.ms;
}

/* Returns whether the chain of a witness has had a new block lately. */
static bool shows_new_blocks(const struct source *source)
{
    int64_t blocks_ms = SOURCE_BEHIND_BLOCKS * source->scan->wish.pace_ms;
    int64_t age_ms = measure_head_age_ms(&source->seen);
    return age_ms < (blocks_ms > SOURCE_BEHIND_MS ? blocks_ms : SOURCE_BEHIND_MS);
}

/* Returns how many blocks after the latest foreign signature the source has shown. */
static uint32_t count_quiet_blocks(const struct source_memory *seen, uint64_t foreign_at)
{
    uint64_t after = seen->read_from > foreign_at ? seen->read_from - 1 : foreign_at;
    uint64_t quiet = height_before(height_at(seen->searched_to), after).n;
    return quiet < KEY_QUIET_BLOCKS ? (uint32_t)quiet : KEY_QUIET_BLOCKS;
}

/* Adds what a witness has shown. The one that has read most counts the quiet blocks, so that a slow
 * one holds nothing up. */
static void add_witness(const struct source *source, uint64_t foreign_at, struct key_sight *sight)
{
    const struct source_memory *seen = &source->seen;
    uint32_t quiet = count_quiet_blocks(seen, foreign_at);
    const struct instant now = {zclock_time()}, arrived = {now.ms - measure_head_age_ms(seen)};
    sight->has_answer = true;
    sight->has_recent_block |= source_is_block_recent(arrived, now, source->scan->wish.pace_ms);
    sight->is_signing_now |= seen->was_signing && is_head_recent(source);
    if (!shows_new_blocks(source))
        return;
    sight->sees_new_blocks = true;
    if (quiet > sight->quiet)
        sight->quiet = quiet;
}

/* Each source counts by itself, since the first to answer can have stood still with this host. */
static bool has_answer_from_before_stall(const struct key_scan *scan)
{
    for (uint32_t i = 1; i < scan->count; i++) {
        const int64_t at_ms = scan->sources[i].seen.answered_ms;
        if (at_ms != 0 && stall_has_come_since(at_ms) && stall_measure_awake_ms(at_ms) < ALIVE_MS)
            return true;
    }
    return false;
}

struct key_sight key_scan_summarize(const struct key_scan *scan, uint64_t foreign_at)
{
    struct key_sight sight = {.has_sources = scan->count > 1};
    struct instant shown[KEY_SOURCES_MAX] = {scan->wish.own_time};
    const struct sources all = {shown, scan->count, {zclock_time()}, scan->wish.pace_ms};
    uint64_t lowest_head = UINT64_MAX;
    sight.is_from_before_stall = has_answer_from_before_stall(scan);
    for (uint32_t i = 1; i < scan->count; i++)
        if (!scan->sources[i].is_listed_twice)
            shown[i] = scan->sources[i].seen.head_time;
    for (uint32_t i = 1; i < scan->count; i++) {
        const struct source *source = &scan->sources[i];
        const struct source_memory *seen = &source->seen;
        bool is_fresh = is_recent(seen->finished_ms, FRESH_MS);
        bool is_awaited = !is_fresh && zclock_mono() - seen->asked_ms < KEY_WAIT_MS;
        sight.is_answer_due |=
            source->called && (is_awaited || stall_has_come_since(seen->asked_ms));
        sight.is_unasked |= seen->finished_ms == 0;
        sight.has_twin |= seen->is_twin;
        if (seen->signed_ms > sight.signed_ms)
            sight.signed_ms = seen->signed_ms;
        if (seen->signed_time.ms > sight.signed_time.ms)
            sight.signed_time = seen->signed_time;
        if (!seen->has_answered || !source_is_witness(&all, i))
            continue;
        add_witness(source, foreign_at, &sight);
        if (seen->head < lowest_head)
            lowest_head = seen->head;
    }
    /* No source can invent quiet blocks that a different witness does not have. */
    uint64_t most = height_before(height_at(lowest_head), foreign_at).n;
    if (most < sight.quiet)
        sight.quiet = (uint32_t)most;
    return sight;
}

/* --- creation and destruction --- */

static void cancel_round(struct source *source)
{
    if (source->called)
        rpc_cancel(source->called, source->ticket);
    if (source->probe.ticket != 0)
        rpc_cancel(source->rpc, source->probe.ticket);
    source->called = NULL;
    source->probe = (struct source_probe){};
    drop_commit(source);
}

void key_scan_aim(struct key_scan *scan, const struct key_target *target)
{
    scan->target = *target;
    scan->has_public_key = false;
    scan->wish.own_time.ms = 0;
    for (uint32_t i = 0; i < scan->count; i++) {
        cancel_round(&scan->sources[i]);
        scan->sources[i].seen = (struct source_memory){.head = 0};
    }
}

static void add_direct_source(struct key_scan *scan, enum source_kind kind, const char *url)
{
    struct source *source = &scan->sources[scan->count++];
    *source = (struct source){.scan = scan, .kind = kind, .url = strdup(url)};
    assert(source->url);
}

static bool is_in_others(const struct settings *settings, const char *url)
{
    const char *others[SETTINGS_LIST_MAX];
    uint32_t count = settings_list(settings, SETTING_CHAIN_OTHERS, others);
    size_t length = strlen(url) - (url[strlen(url) - 1] == '/');
    for (uint32_t i = 0; i < count; i++)
        if (strncmp(others[i], url, length) == 0 &&
            strspn(others[i] + length, "/") == strlen(others[i] + length))
            return true;
    return false;
}

struct key_scan *key_scan_create(const struct key_scan_config *config)
{
    const char *members[SETTINGS_LIST_MAX];
    const char *ca_file = settings_text(config->settings, SETTING_CHAIN_CA_FILE);
    uint32_t member_count = settings_list(config->settings, SETTING_GROUP_MEMBERS, members);
    uint32_t endpoints = rpc_endpoint_count(config->rpc);
    struct key_scan *scan =
        calloc(1, sizeof *scan + (endpoints + member_count) * sizeof *scan->sources);
    assert(scan);
    scan->config = *config;
    scan->ca_file = ca_file ? strdup(ca_file) : NULL;
    scan->timeout_ms = settings_ms(config->settings, SETTING_CHAIN_TIMEOUT);
    add_direct_source(scan, SOURCE_OWN, settings_text(config->settings, SETTING_CHAIN_NODE));
    for (uint32_t i = 1; i < endpoints; i++)
        scan->sources[scan->count++] =
            (struct source){.scan = scan, .kind = SOURCE_OTHER, .rpc = config->rpc, .endpoint = i};
    for (uint32_t i = 0; i < member_count; i++) {
        add_direct_source(scan, SOURCE_MEMBER, members[i]);
        scan->sources[scan->count - 1].is_listed_twice = is_in_others(config->settings, members[i]);
    }
    return scan;
}

void key_scan_destroy(struct key_scan **pointer)
{
    struct key_scan *scan = *pointer;
    if (!scan)
        return;
    for (uint32_t i = 0; i < scan->count; i++)
        cancel_round(&scan->sources[i]);
    for (uint32_t i = 0; i < scan->count; i++) {
        if (scan->sources[i].kind != SOURCE_OTHER)
            rpc_destroy(&scan->sources[i].rpc);
        free(scan->sources[i].url);
    }
    free(scan->ca_file);
    free(scan);
    *pointer = NULL;
}
