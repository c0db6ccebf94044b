/* Whose head is followed: what the endpoints' statuses say, and when they are looked at. */
#include <string.h>

#include "coord/source.h"
#include "node/base/recent.h"
#include "node/feed/internal.h"
#include "proto/base/encoding.h"
#include "proto/base/shown.h"

#define JITTER_MS 100

/* --- asking --- */

/* Returns whether this time has passed, or nearly: looks that come with the owner's beat can be a
 * few milliseconds less than a second apart. */
static bool has_passed(int64_t since_ms, int64_t ms)
{
    return zclock_mono() - since_ms >= (ms < FEED_POLL_MS_DEFAULT ? ms : ms - JITTER_MS);
}

/* Returns how old a provider's latest commit can be if that serves as its status, or else 0. It
 * does while others keep the feed going: the commit is also the top's seal, and the key's watch
 * needs it too. Where transactions matter, that is only for a node that stays away. */
static int64_t choose_head_age_ms(const struct feed *feed, uint32_t endpoint)
{
    const struct endpoint *own = &feed->endpoints[feed->own];
    bool stays_away = !own->usable && !is_recent(feed->shown.seen_ms, FEED_AWAY_MS) &&
                      feed->config.poll_ms >= FEED_POLL_MS_DEFAULT;
    if (!(feed->config.chain->watches_only || stays_away) || !feed->live || endpoint == feed->own ||
        !feed->endpoints[endpoint].usable || feed->lost || own->younger ||
        (own->usable && own->latest >= feed->top.n))
        return 0;
    int64_t pace_ms = view_block_ms(feed->view, view_head(feed->view));
    int64_t age_ms = rpc_choose_head_age_ms(pace_ms);
    if (zclock_mono() - feed->moved_ms > 2 * age_ms + FEED_STILL_BLOCKS * pace_ms)
        return 0;
    if (feed->config.poll_ms < FEED_POLL_MS_DEFAULT)
        return pace_ms < FEED_OTHERS_MS ? pace_ms : FEED_OTHERS_MS;
    return age_ms;
}

static void ask(struct feed *feed, uint32_t endpoint)
{
    if (feed->endpoints[endpoint].asking)
        return;
    feed->endpoints[endpoint].asking = true;
    if (endpoint == feed->own)
        feed->own_asked_ms = zclock_mono();
    feed_ask_status(feed, endpoint, choose_head_age_ms(feed, endpoint));
}

static void ask_others(struct feed *feed)
{
    feed->others_asked_ms = zclock_mono();
    for (uint32_t e = 0; e < feed->endpoint_count; e++)
        if (e != feed->own)
            ask(feed, e);
}

void feed_survey(struct feed *feed)
{
    feed->survey_ms = zclock_mono();
    ask(feed, feed->own);
    ask_others(feed);
}

static bool any_asking(const struct feed *feed)
{
    bool asking = false;
    for (uint32_t e = 0; e < feed->endpoint_count; e++)
        asking |= feed->endpoints[e].asking;
    return asking;
}

/* --- trust --- */

bool feed_is_behind(const struct feed *feed, uint32_t endpoint)
{
    /* Only one's own node is trusted to put a different one behind. */
    const struct instant shown[] = {feed->endpoints[endpoint].latest_time,
                                    feed->endpoints[feed->own].latest_time};
    const struct sources both = {
        shown, 2, {zclock_time()}, view_block_ms(feed->view, view_head(feed->view))};
    return source_is_behind(&both, 0);
}

/* Another hash than that of the chain which was verified: it is on a fork, or does not tell the truth. */
static bool contradicts(const struct feed *feed, uint32_t endpoint)
{
    const struct endpoint *e = &feed->endpoints[endpoint];
    const uint8_t *known = feed_known_hash(feed, e->latest);
    return e->usable && known && reply_has_hash(e->latest_hash) &&
           memcmp(known, e->latest_hash, HASH_SIZE) != 0;
}

static void doubt(struct feed *feed, uint32_t endpoint)
{
    const struct endpoint *e = &feed->endpoints[endpoint];
    char line[FAULT_MAX], hash[HEX_TEXT(HASH_SIZE)];
    if (feed_is_suspect(feed, endpoint))
        return;
    hex_encode_upper(e->latest_hash, HASH_SIZE, hash);
    snprintf(line, sizeof line,
             "%s shows hash %s for block %llu, which is not that of the chain: it is not followed",
             feed_url(feed, endpoint), hash, (unsigned long long)e->latest);
    feed_note(feed, line);
    rpc_suspect(feed->config.rpc, endpoint, line);
}

static void judge_own(struct feed *feed)
{
    bool conflict = contradicts(feed, feed->own);
    if (conflict && feed->live)
        doubt(feed, feed->own);
    feed->shown.conflict = conflict;
}

/* --- what one's own node shows --- */

static bool shows_the_same(const struct feed_own *a, const struct feed_own *b)
{
    return a->answers == b->answers && a->ours == b->ours && a->catching_up == b->catching_up &&
           a->conflict == b->conflict && a->latest.n == b->latest.n &&
           memcmp(a->hash, b->hash, HASH_SIZE) == 0 &&
           memcmp(a->address, b->address, ADDRESS_SIZE) == 0;
}

static void show_own(struct feed *feed, const struct reply_status *status, enum rpc_failure failure,
                     const char *why)
{
    const struct feed_own before = feed->shown;
    struct feed_own *shown = &feed->shown;
    shown->answers = status != NULL;
    shown->failure = failure;
    text_fit(shown->why, sizeof shown->why, "%s", status ? "" : why);
    if (status) {
        shown->ours = true;
        shown->catching_up = status->catching_up;
        shown->earliest = height_at(feed->endpoints[feed->own].earliest);
        shown->latest = height_at(feed->endpoints[feed->own].latest);
        memcpy(shown->hash, status->latest_hash, HASH_SIZE);
        memcpy(shown->address, status->address, ADDRESS_SIZE);
        shown->seen_ms = zclock_mono();
        judge_own(feed);
    }
    if (!shows_the_same(&before, shown) && feed->config.own_changed)
        feed->config.own_changed(feed->config.owner, feed);
}

/* Before the range has been read one waits for it, which is noted by itself. */
static void hear_own(struct feed *feed, const struct reply_status *status, enum rpc_failure failure,
                     const char *why)
{
    show_own(feed, status, failure, why);
    if (!status && feed->live && !feed->silent)
        feed_note_own_absence(feed, why);
    feed->silent = !status && feed->live;
    if (!status)
        feed->lacks_metas = feed->lacks_head_block = false;
}

/* --- who leads --- */

/* One's own node shows less than what is known to be there, or nothing at all. */
static bool own_is_silent(const struct feed *feed, int64_t now)
{
    const struct endpoint *own = &feed->endpoints[feed->own];
    return !own->usable || feed_is_suspect(feed, feed->own) || own->latest < feed->top.n ||
           (own->asking && has_passed(feed->own_asked_ms, feed_wait(feed, FEED_OTHERS_MS))) ||
           (feed->trouble_ms > 0 && now - feed->trouble_ms < feed_wait(feed, FEED_TROUBLE_MS));
}

/* How long a head may stand before others are looked at too. */
static int64_t still_ms(const struct feed *feed)
{
    int64_t least = feed_wait(feed, FEED_OTHERS_MS);
    int64_t blocks = FEED_STILL_BLOCKS * view_block_ms(feed->view, view_head(feed->view));
    if (blocks <= 0 || blocks > FEED_STILL_MS)
        return FEED_STILL_MS;
    return blocks < least ? least : blocks;
}

static bool own_is_still(const struct feed *feed, int64_t now)
{
    return now - feed->moved_ms >= still_ms(feed);
}

static bool is_better(const struct feed *feed, uint32_t a, uint32_t b)
{
    int64_t mine = rpc_suspect_ms(feed->config.rpc, a);
    int64_t its = rpc_suspect_ms(feed->config.rpc, b);
    return mine != its ? mine < its : feed->endpoints[a].latest > feed->endpoints[b].latest;
}

/* The highest head above `least`. Those that were found wrong are heard only when there is nobody else, and in turn. */
static uint32_t best_other(const struct feed *feed, uint64_t least)
{
    uint32_t best = RPC_ANY;
    for (uint32_t e = 0; e < feed->endpoint_count; e++)
        if (e != feed->own && feed->endpoints[e].usable && !feed_is_behind(feed, e) &&
            (best == RPC_ANY || is_better(feed, e, best)))
            best = e;
    return best != RPC_ANY && feed->endpoints[best].latest > least ? best : RPC_ANY;
}

/* Who leads above `least`; RPC_ANY: nobody. */
static uint32_t choose(const struct feed *feed, uint64_t least, bool others)
{
    const struct endpoint *own = &feed->endpoints[feed->own];
    uint32_t other = others ? best_other(feed, least) : RPC_ANY;
    bool has = own->usable && own->latest > least;
    bool behind = own->catching_up && other != RPC_ANY &&
                  feed->endpoints[other].latest > own->latest && !feed_is_suspect(feed, other);
    if (has && !behind && !feed_is_suspect(feed, feed->own))
        return feed->own;
    return other == RPC_ANY && has ? feed->own : other;
}

/* --- gaps --- */

static bool is_there(const struct feed *feed, uint64_t height)
{
    for (uint32_t e = 0; e < feed->endpoint_count; e++)
        if (feed->endpoints[e].usable && feed->endpoints[e].earliest <= height &&
            height <= feed->endpoints[e].latest)
            return true;
    return false;
}

static void end_in_gap(struct feed *feed, uint64_t height)
{
    struct fault fault;
    fault_set(&fault,
              "block %llu, which is the next one to read, is on no node any more: the first one of "
              "%s is %llu; all blocks are read again from there",
              (unsigned long long)height, feed_url(feed, feed->own),
              (unsigned long long)feed->endpoints[feed->own].earliest);
    feed_stop(feed, FEED_GAP, &fault);
}

/* Nobody who is usable has this height. Those who do not answer may have it: they are waited for, not forever. */
static void judge_gap(struct feed *feed, uint64_t height)
{
    int64_t now = zclock_mono();
    const struct endpoint *own = &feed->endpoints[feed->own];
    bool all = true;
    for (uint32_t e = 0; e < feed->endpoint_count; e++)
        all &= feed->endpoints[e].usable;
    if (own->usable && own->earliest > height && feed->gap_ms == 0) {
        feed->gap_ms = now; /* the others as of now */
        ask_others(feed);
    }
    if (!own->usable || own->earliest <= height || any_asking(feed))
        return;
    if (all || now - feed->gap_ms >= FEED_GAP_MS)
        end_in_gap(feed, height);
    else
        feed_lost(feed, "no node that answers has the next block; waiting for the others");
}

/* --- beginning --- */

static void begin_kept(struct feed *feed)
{
    struct fault fault = {""};
    uint64_t head = view_head(feed->view).n;
    switch (feed_kept_judge(feed, &fault)) {
    case KEPT_GO:
        feed_start_range(feed, choose(feed, head - 1, true));
        break;
    case KEPT_WAIT:
        feed_await_own(feed, fault.text);
        break;
    case KEPT_GAP:
        judge_gap(feed, head);
        break;
    case KEPT_FORK:
        feed_stop(feed, FEED_FORK, &fault);
        break;
    }
}

static void begin(struct feed *feed)
{
    struct fault fault;
    uint32_t leader = choose(feed, 0, true);
    if (feed->endpoints[feed->own].foreign) {
        fault_set(&fault, "%s", feed->shown.why);
        feed_stop(feed, feed->config.kept ? FEED_FORK : FEED_FAILED, &fault);
    } else if (feed->config.kept) {
        begin_kept(feed);
    } else if (leader != RPC_ANY) {
        feed_start_range(feed, leader);
    } else {
        fault_set(&fault, "%s has no block yet", feed_url(feed, feed->own));
        if (!feed->shown.answers)
            fault_set(&fault, "%s", feed->shown.why);
        feed_await_own(feed, fault.text);
    }
}

/* Without `follow` one's own node must answer, and everybody has been heard. */
static void begin_once(struct feed *feed)
{
    struct fault fault;
    if (feed->endpoints[feed->own].usable) {
        feed_start_range(feed, feed->own);
        return;
    }
    fault_set(&fault, "%s", feed->shown.why);
    feed_stop(feed, FEED_FAILED, &fault);
}

/* One's own node is enough when it has all that is wanted, or the others take too long. */
static bool can_begin(const struct feed *feed)
{
    const struct endpoint *own = &feed->endpoints[feed->own];
    if (!any_asking(feed))
        return true;
    if (own->asking || !own->usable || own->catching_up)
        return false;
    if (zclock_mono() - feed->survey_ms >= FEED_LATE_MS)
        return true;
    uint64_t head = view_head(feed->view).n;
    return feed->config.kept && own->earliest <= head && head <= own->latest;
}

static void surveyed(struct feed *feed)
{
    if (feed->config.follow && can_begin(feed))
        begin(feed);
    else if (!feed->config.follow && !any_asking(feed))
        begin_once(feed);
}

/* --- what comes back --- */

static const char *unusable(struct feed *feed, uint32_t endpoint, const struct reply_status *status,
                            struct fault *fault)
{
    const char *expected = feed->config.charter.chain_id;
    feed->endpoints[endpoint].foreign = strcmp(status->chain_id, expected) != 0;
    if (feed->endpoints[endpoint].foreign) {
        fault_set(fault, "%s belongs to chain \"%s\", expected \"%s\"", feed_url(feed, endpoint),
                  status->chain_id, expected);
        return fault->text;
    }
    if (status->latest_height < 0 || status->earliest_height < 0 ||
        status->earliest_height > (status->latest_height > 1 ? status->latest_height : 1)) {
        fault_set(fault, "%s: its blocks are from %lld to %lld", feed_url(feed, endpoint),
                  (long long)status->earliest_height, (long long)status->latest_height);
        return fault->text;
    }
    return NULL;
}

/* A block at or below the view's head that is younger than it: times rise along a chain, so it is of another one. */
static bool is_younger(const struct feed *feed, const struct reply_status *status)
{
    struct height head = view_head(feed->view);
    const struct view_pulse *pulse = head.n > 0 ? view_pulse(feed->view, head) : NULL;
    int64_t top = (int64_t)head.n;
    return pulse && ((status->earliest_height > 0 && status->earliest_height <= top &&
                      status->earliest_time_ms > pulse->time.ms) ||
                     (status->latest_height > 0 && status->latest_height < top &&
                      status->latest_time_ms > pulse->time.ms));
}

/* Everybody who answers and is not behind has it so, one's own node among them. */
static bool began_again(const struct feed *feed)
{
    for (uint32_t e = 0; e < feed->endpoint_count; e++)
        if (feed->endpoints[e].asking ||
            (feed->endpoints[e].usable && !feed->endpoints[e].younger && !feed_is_behind(feed, e)))
            return false;
    return feed->endpoints[feed->own].usable;
}

static void end_as_older(struct feed *feed)
{
    struct fault fault;
    fault_set(&fault,
              "the network has restarted: %s has a block that is newer than block %llu of the "
              "previous chain, with a lower height",
              feed_url(feed, feed->own), (unsigned long long)view_head(feed->view).n);
    feed_stop(feed, FEED_YOUNGER, &fault);
}

static void keep_status(struct endpoint *e, const struct reply_status *status)
{
    e->latest = (uint64_t)status->latest_height;
    e->earliest = status->earliest_height > 1 ? (uint64_t)status->earliest_height : 1;
    e->latest_time.ms = status->latest_height > 0 ? status->latest_time_ms : 0;
    memcpy(e->latest_hash, status->latest_hash, HASH_SIZE);
    e->catching_up = status->catching_up;
}

/* At the head: whoever shows more is followed. */
static void go_on(struct feed *feed)
{
    int64_t now = zclock_mono();
    if (feed->phase != FEED_LIVE || (feed->live && !feed->told) || now < feed->pause_until_ms)
        return;
    bool others = own_is_silent(feed, now) || own_is_still(feed, now);
    uint32_t leader = choose(feed, feed->top.n, others);
    if (leader == RPC_ANY)
        return;
    if (is_there(feed, feed->next))
        feed_start_round(feed, leader);
    else
        judge_gap(feed, feed->next);
}

/* Gives up a round that waits for another's proof of its head, once one's own node can lead again.
 * A provider is given time for that proof, and the own node's blocks would wait with it. */
static void return_lead_to_own(struct feed *feed)
{
    if (feed_is_reading(feed) && feed->live && feed->leader != feed->own &&
        feed->seal.state == SEAL_ASKED && choose(feed, feed->base.slot.height, true) == feed->own) {
        feed->phase = FEED_BACK;
        feed->back_all = true;
    }
}

/* Ends a look at an endpoint with its status, or with the sentence `wrong` if there is none to use. */
static void end_look(struct feed *feed, uint32_t endpoint, const struct reply_status *status,
                     enum rpc_failure failure, const char *wrong)
{
    struct endpoint *e = &feed->endpoints[endpoint];
    e->asking = false;
    e->usable = !wrong;
    if (!wrong)
        keep_status(e, status);
    if (!wrong && e->is_astray && feed_is_behind(feed, endpoint))
        e->usable = false;
    else if (!wrong)
        e->is_astray = false;
    e->younger = !wrong && is_younger(feed, status);
    if (endpoint == feed->own)
        hear_own(feed, wrong ? NULL : status, failure, wrong);
    else if (feed->config.follow && contradicts(feed, endpoint))
        doubt(feed, endpoint);
    if (feed->config.follow && began_again(feed))
        end_as_older(feed);
    if (feed->phase == FEED_SURVEY)
        surveyed(feed);
    return_lead_to_own(feed);
    go_on(feed);
}

void feed_take_status(struct feed *feed, uint32_t endpoint, const struct reply_status *status)
{
    struct fault fault;
    const char *wrong = unusable(feed, endpoint, status, &fault);
    if (endpoint == feed->own) {
        feed->own_status = *status;
        feed->own_status_ms = zclock_mono();
        feed->is_head_by_block = false;
    }
    end_look(feed, endpoint, status, wrong ? RPC_FAILURE_OTHER : RPC_FAILURE_NONE, wrong);
}

static bool is_new_and_recent(const struct feed *feed, const struct header *header)
{
    const struct instant time = {time_stamp_ms(&header->time)}, now = {zclock_time()};
    return header->height > (int64_t)feed->endpoints[feed->own].latest &&
           strcmp(header->chain_id, feed->config.charter.chain_id) == 0 &&
           source_is_block_recent(time, now, view_block_ms(feed->view, view_head(feed->view)));
}

void feed_take_head_block(struct feed *feed, struct reply_block *block)
{
    if (!block || !is_new_and_recent(feed, &block->header)) {
        feed->lacks_head_block = !block;
        if (block && block->header.height <= (int64_t)feed->endpoints[feed->own].latest)
            feed_shift_looks(feed);
        feed_ask_status(feed, feed->own, 0);
        return;
    }
    struct reply_status status = feed->own_status;
    status.latest_height = block->header.height;
    status.latest_time_ms = time_stamp_ms(&block->header.time);
    memcpy(status.latest_hash, block->id.hash.bytes, HASH_SIZE);
    feed->is_head_by_block = true;
    feed->head_block = block;
    end_look(feed, feed->own, &status, RPC_FAILURE_NONE, NULL);
    feed->head_block = NULL;
}

void feed_miss_status(struct feed *feed, uint32_t endpoint, enum rpc_failure failure,
                      const char *why)
{
    end_look(feed, endpoint, NULL, failure, why);
}

/* --- looking --- */

static void look_at_others(struct feed *feed, int64_t now)
{
    int64_t apart = own_is_silent(feed, now) ? feed_wait(feed, FEED_OTHERS_MS) : still_ms(feed);
    /* In a long halt, these looks would use up the limit that the next start needs for its key. */
    if (feed->config.chain->watches_only && feed->live && now - feed->moved_ms >= FEED_STILL_MS &&
        apart < FEED_REST_MS)
        apart = FEED_REST_MS;
    if (has_passed(feed->others_asked_ms, apart) &&
        (own_is_silent(feed, now) || own_is_still(feed, now)))
        ask_others(feed);
}

/* Returns whether the own node has just given a block, so that an idle agent need not ask for the next one yet. That holds for
 * half the time that this block has taken. */
static bool is_resting(const struct feed *feed, int64_t now)
{
    struct height head = view_head(feed->view);
    if (feed->config.poll_ms < FEED_POLL_MS_DEFAULT || head.n < 2 || own_is_silent(feed, now))
        return false;
    const struct view_pulse *last = view_pulse(feed->view, head),
                            *before = view_pulse(feed->view, height_before(head, 1));
    int64_t since_ms = now - feed->moved_ms;
    return last && before && since_ms < FEED_REST_MS &&
           since_ms < instant_since(last->time, before->time) / 2;
}

/* Returns whether the look can ask for the own node's latest block: that is probably a new one, and
 * the status has little to add. A light feed does not load transactions, so it expects none. */
static bool expects_new_block(const struct feed *feed, int64_t now)
{
    const struct endpoint *own = &feed->endpoints[feed->own];
    int64_t near_ms = feed->config.poll_ms * 3 / 2;
    if (feed->phase != FEED_LIVE || !feed->told || feed->config.poll_ms < FEED_POLL_MS_DEFAULT ||
        own->asking || own_is_silent(feed, now) || own->catching_up || own->latest != feed->top.n ||
        feed->lacks_head_block || !is_recent(feed->own_status_ms, FEED_STATUS_MS - JITTER_MS))
        return false;
    int64_t pace_ms = view_block_ms(feed->view, view_head(feed->view));
    return pace_ms > 0 && pace_ms <= near_ms && is_recent(feed->moved_ms, near_ms) &&
           (!feed->config.chain->watches_only || !feed_slot_has_txs(&feed->base.slot));
}

static void ask_for_head_block(struct feed *feed)
{
    feed->endpoints[feed->own].asking = true;
    feed->own_asked_ms = zclock_mono();
    feed_ask_head_block(feed);
}

void feed_head_moved(struct feed *feed, uint64_t blocks)
{
    judge_own(feed);
    if (blocks <= 1 || !feed->told)
        return;
    /* It took its time, so there may be more by now. A node that is away has its regular look. */
    if (feed->endpoints[feed->own].usable)
        feed_head_look(feed, true);
    else
        look_at_others(feed, zclock_mono());
}

void feed_head_look(struct feed *feed, bool now_or_never)
{
    int64_t now = zclock_mono();
    if (feed->phase == FEED_SURVEY) {
        if (!any_asking(feed) && now - feed->survey_ms >= feed_wait(feed, FEED_OTHERS_MS))
            feed_survey(feed);
        else
            surveyed(feed);
        return;
    }
    bool is_due = feed->phase == FEED_LIVE
                      ? !is_resting(feed, now)
                      : has_passed(feed->own_asked_ms, feed_wait(feed, FEED_OTHERS_MS));
    if (!now_or_never && is_due && expects_new_block(feed, now))
        ask_for_head_block(feed);
    else if (now_or_never || is_due)
        ask(feed, feed->own);
    look_at_others(feed, now);
}
