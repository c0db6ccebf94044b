/* Asks each witness what its commits do not tell (key_scan.h): who it is, and, while it stands
 * still, which votes it has and where its peers are.
 *
 *     status --it stands still--> consensus_state --> dump_consensus_state */
#include <string.h>

#include "coord/source.h"
#include "node/base/json_value.h"
#include "node/base/recent.h"
#include "node/guard/key_source.h"
#include "node/rpc/reply_consensus.h"
#include "node/rpc/reply_peers.h"
#include "proto/base/text.h"

/* --- the questions --- */

static void end_probe(struct source *source)
{
    source->probe.ticket = 0;
    source->probe.found = source->probe.finding;
    source->scan->config.round_ended(source->scan->config.owner);
}

static void call_witness(struct source *source, const char *method, rpc_done *done)
{
    source->probe.ticket = rpc_call(source->rpc, method, nullptr, source->endpoint, done, source);
}

/* Returns a hash of the node's id, or 0 if it has none or is one of the operator's own. */
static uint64_t identify_stranger(const struct key_scan *scan, const char *address)
{
    const struct peer_id id = reply_parse_peer_id(address);
    if (!*id.text || scan->config.is_own_node(scan->config.owner, id.text))
        return 0;
    const uint64_t hash = text_hash(id.text);
    for (uint32_t i = 1; i < scan->count; i++)
        if (scan->sources[i].kind == SOURCE_MEMBER && scan->sources[i].probe.found.id == hash)
            return 0;
    return hash;
}

/* Adds a node to those that confirm the witness, unless it is among them or is that witness. */
static void add_level_node(struct probe_finding *finding, uint64_t id)
{
    bool is_new = id != 0 && id != finding->id;
    for (uint32_t i = 0; i < finding->level_count; i++)
        is_new &= finding->level[i] != id;
    if (is_new && finding->level_count < WITNESS_LEVEL_NODES)
        finding->level[finding->level_count++] = id;
}

/* A witness that is cut off keeps its peers' last words for a minute, and those are mostly of a
 * step that ends by a timer. Only on a chain that rests do peers stay in such a step. */
static void on_peers(void *owner, const struct rpc_answer *answer)
{
    struct source *source = owner;
    struct probe_finding *finding = &source->probe.finding;
    const json_t *peers =
        answer->outcome == RPC_OK ? json_object_get(answer->result, "peers") : nullptr;
    for (size_t i = 0; i < json_array_size(peers); i++) {
        const json_t *peer = json_array_get(peers, i);
        const uint64_t height = reply_read_peer_height(peer);
        finding->is_overtaken |= height > finding->head + 1;
        if (height == finding->head + 1 && (finding->rests || !reply_is_peer_in_timed_step(peer)))
            add_level_node(finding, identify_stranger(source->scan, in_text(peer, "node_address")));
    }
    end_probe(source);
}

/* A witness that has decided on the next block and cannot take it is stuck, and hears no more. */
static void on_votes(void *owner, const struct rpc_answer *answer)
{
    struct source *source = owner;
    struct probe_finding *finding = &source->probe.finding;
    struct reply_consensus state = {};
    struct fault unused;
    if (answer->outcome == RPC_OK && reply_consensus(answer->result, &state, &unused)) {
        finding->has_votes =
            (uint64_t)state.height == finding->head + 1 && state.step != CONSENSUS_COMMIT;
        finding->rests = state.step == CONSENSUS_NEW_ROUND;
        const struct reply_step last =
            reply_find_latest_vote(answer->result, &state, source->scan->target.address);
        if (last.step != 0)
            finding->voted = (struct signing_point){(uint64_t)state.height, last.round, last.step};
    }
    reply_consensus_destroy(&state);
    if (finding->has_votes)
        call_witness(source, "dump_consensus_state", on_peers);
    else
        end_probe(source);
}

/* Only answers count, since a witness is not asked while the own node shows the chain. */
static int64_t measure_still_ms(const struct source_memory *seen)
{
    return seen->whole.head == seen->head ? seen->whole.asked_ms - seen->head_seen_ms : 0;
}

static bool stands_still(const struct source *source)
{
    const struct source_memory *seen = &source->seen;
    return seen->has_answered && measure_still_ms(seen) >= source->scan->still_ms;
}

static void on_status(void *owner, const struct rpc_answer *answer)
{
    struct source *source = owner;
    struct probe_finding *finding = &source->probe.finding;
    const struct key_target *target = &source->scan->target;
    struct reply_status status;
    struct fault unused;
    finding->head = stands_still(source) ? source->seen.head : 0;
    if (answer->outcome != RPC_OK || !reply_status(answer->result, &status, &unused)) {
        finding->hides_status = answer->failure == RPC_FAILURE_NONE ||
                                answer->failure == RPC_FAILURE_ERROR_REPLY ||
                                answer->failure == RPC_FAILURE_OTHER;
        if (finding->hides_status) /* its commits have to show that it answers */
            key_scan_begin_round(source, 0);
        end_probe(source);
        return;
    }
    finding->id = text_hash(reply_parse_peer_id(status.node_id).text);
    finding->has_key = memcmp(status.address, target->address, ADDRESS_SIZE) == 0;
    finding->is_stranger =
        source->kind == SOURCE_OTHER && identify_stranger(source->scan, status.node_id) != 0;
    const bool is_witness = !finding->has_key && strcmp(status.chain_id, target->chain_id) == 0;
    if (is_witness)
        source->probe.heard_ms = zclock_mono();
    finding->is_at_head = is_witness && !status.catching_up && finding->head > 0 &&
                          (uint64_t)status.latest_height == finding->head;
    if (finding->is_at_head)
        call_witness(source, "consensus_state", on_votes);
    else
        end_probe(source);
}

void key_scan_probe(struct key_scan *scan, int64_t interval_ms, int64_t still_ms)
{
    scan->still_ms = still_ms;
    for (struct source *source = scan->sources + 1; source < scan->sources + scan->count;
         source++) {
        struct source_probe *probe = &source->probe;
        const bool has_just_stopped =
            stands_still(source) && probe->found.head != source->seen.head;
        const bool is_due = has_just_stopped || !is_recent(probe->finding.asked_ms, interval_ms);
        if (probe->ticket != 0 || !is_due || !key_scan_connect(source))
            continue;
        probe->finding = (struct probe_finding){.asked_ms = zclock_mono()};
        call_witness(source, "status", on_status);
    }
}

/* --- the answers --- */

int64_t key_scan_measure_unheard_ms(const struct key_scan *scan)
{
    int64_t latest_ms = 0;
    for (const struct source *one = scan->sources + 1; one < scan->sources + scan->count; one++) {
        const int64_t heard_ms =
            one->probe.found.hides_status ? one->seen.answered_ms : one->probe.heard_ms;
        if (heard_ms > latest_ms)
            latest_ms = heard_ms;
    }
    return latest_ms > 0 ? zclock_mono() - latest_ms : INT64_MAX;
}

static bool is_answering(const struct source *source)
{
    const bool is_suspected =
        source->kind == SOURCE_OTHER && rpc_suspect_ms(source->rpc, source->endpoint) > 0;
    const bool has_key = source->seen.is_twin || source->probe.found.has_key;
    return source->seen.has_answered && !is_suspected && !has_key;
}

static bool is_fresh(int64_t at_ms, int64_t asked_ms)
{
    return at_ms >= asked_ms && is_recent(at_ms, SOURCE_RECENT_MS);
}

/* Adds what the witness and the other sources say of a chain that stands at its head. */
static void add_halt(const struct source *source, int64_t asked_ms, struct witness_report *report)
{
    const struct key_scan *scan = source->scan;
    struct probe_finding found = source->probe.found;
    for (const struct source *other = scan->sources; other < scan->sources + scan->count; other++) {
        const struct probe_finding *theirs = &other->probe.found;
        const bool is_level = theirs->is_at_head && theirs->head == report->head;
        report->is_overtaken |= other->seen.head > report->head;
        if (is_level && theirs->is_stranger && is_answering(other))
            add_level_node(&found, theirs->id);
    }
    if (found.head != report->head)
        return;
    report->was_asked_for_votes = true;
    report->is_fresh &= is_fresh(found.asked_ms, asked_ms);
    report->has_shown_votes = found.has_votes;
    report->is_overtaken |= found.is_overtaken;
    report->level_nodes = found.level_count;
}

static struct witness_report make_report(const struct source *source, int64_t asked_ms)
{
    const struct source_memory *seen = &source->seen;
    struct witness_report report = {.answers = is_answering(source) || seen->finished_ms == 0,
                                    .is_fresh = is_fresh(seen->whole.asked_ms, asked_ms),
                                    .head = seen->whole.head,
                                    .head_time = seen->whole.head_time,
                                    .has_risen = seen->rose_ms >= asked_ms &&
                                                 is_recent(seen->rose_ms, SOURCE_RECENT_MS),
                                    .still_ms = measure_still_ms(seen)};
    if (report.still_ms >= source->scan->still_ms)
        add_halt(source, asked_ms, &report);
    return report;
}

void key_scan_gather_testimony(const struct key_scan *scan, int64_t asked_ms,
                               struct key_testimony *shown)
{
    *shown = (struct key_testimony){};
    for (const struct source *one = scan->sources; one < scan->sources + scan->count; one++) {
        const struct probe_finding *found = &one->probe.found;
        const bool is_vote_open = found->voted.height > one->seen.head;
        if (one->seen.signed_at > shown->signature.point.height)
            shown->signature =
                (struct key_signature){{.height = one->seen.signed_at}, one->seen.signed_time};
        if (is_vote_open && found->asked_ms >= asked_ms &&
            signing_is_lower(shown->voted, found->voted))
            shown->voted = found->voted;
        shown->has_twin |= found->has_key && is_fresh(found->asked_ms, asked_ms);
        if (one->kind != SOURCE_OWN)
            shown->reports[shown->count++] = make_report(one, asked_ms);
    }
}
