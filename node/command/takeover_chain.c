/* Asks the node how it is doing, and all nodes who signs with its key (takeover.h). The way back
 * has no agent that could. */
#include <string.h>

#include "coord/key.h"
#include "node/command/takeover.h"
#include "node/home/places.h"
#include "node/home/signing_state.h"
#include "node/rpc/spare.h"
#include "proto/base/encoding.h"

#define OWN_NODE 0
#define RECENT_COMMITS 3 /* the latest one is still incomplete */
#define STEADY_MS 60000
#define PRECOMMIT 3 /* the step of a commit's votes in a signing state */

static json_t *call_node(const struct takeover *takeover, uint32_t endpoint, const char *method,
                         int64_t height)
{
    struct fault unused;
    if (!takeover->session)
        return NULL;
    json_t *params =
        height > 0 ? json_pack("{s:o}", "height", json_sprintf("%lld", (long long)height)) : NULL;
    return session_call(takeover->session, method, params, endpoint, NULL, &unused);
}

bool takeover_ask_node(const struct takeover *takeover, struct reply_status *status)
{
    struct fault unused;
    json_t *result = call_node(takeover, OWN_NODE, "status", 0);
    bool answers = result && reply_status(result, status, &unused);
    json_decref(result);
    return answers;
}

/* Where a search for a vote looks: in so many commits, from a node's latest one down. */
struct vote_search {
    uint32_t endpoint, commits;
    int64_t above;
    const char *chain_id; /* "": any */
    const uint8_t *address;
    /* A node's commit of its latest block can have votes that came too late for the chain. */
    bool needs_final;
};

/* Finds the latest vote of an address. Returns false if there is none, or the node does not
 * tell. */
static bool find_vote(const struct takeover *takeover, const struct vote_search *search,
                      struct key_signature *vote)
{
    struct reply_commit reply;
    struct fault unused;
    int64_t height = 0;
    bool is_found = false;
    for (uint32_t asked = 0; asked < search->commits && !is_found; asked++) {
        json_t *result = call_node(takeover, search->endpoint, "commit", height);
        bool is_read = result && reply_commit(result, &reply, &unused);
        bool is_skipped = search->needs_final && rpc_is_commit_provisional(result);
        json_decref(result);
        if (!is_read)
            return false;
        const struct commit *commit = &reply.commit;
        bool counts = commit->height > search->above &&
                      (!*search->chain_id || strcmp(search->chain_id, reply.header.chain_id) == 0);
        for (uint32_t i = 0; counts && !is_skipped && !is_found && i < commit->count; i++) {
            is_found = commit->sigs[i].flag != COMMIT_ABSENT &&
                       memcmp(commit->sigs[i].address, search->address, ADDRESS_SIZE) == 0;
            *vote = (struct key_signature){
                {(uint64_t)commit->height, (uint32_t)commit->round, PRECOMMIT},
                {time_stamp_ms(&commit->sigs[i].time)}};
        }
        height = commit->height - 1;
        reply_commit_destroy(&reply);
        if (!counts || height <= search->above)
            break;
    }
    return is_found;
}

bool takeover_has_signed(const struct takeover *takeover, const struct reply_status *status,
                         int64_t above)
{
    const struct vote_search search = {.endpoint = OWN_NODE,
                                       .commits = RECENT_COMMITS,
                                       .above = above,
                                       .chain_id = "",
                                       .address = status->address,
                                       .needs_final = true};
    struct key_signature unused;
    return find_vote(takeover, &search, &unused);
}

struct takeover_past takeover_read_past(const struct takeover *takeover)
{
    struct takeover_past past = {.has_run = takeover->facts.runs_by_agent ||
                                            takeover->facts.runs_otherwise};
    struct reply_status status;
    past.has_answered = past.has_run && takeover_ask_node(takeover, &status);
    if (!past.has_answered)
        return past;
    past.has_signed = status.voting_power > 0 && takeover_has_signed(takeover, &status, 0);
    past.had_steady_blocks = settings_chain(takeover->settings)->empty_blocks &&
                             zclock_time() - status.latest_time_ms < STEADY_MS;
    return past;
}

/* Reads what this host can have signed. A node writes its signing state before it sends a vote, so
 * that is read after the vote. */
static struct key_own read_own_signing(const struct takeover *takeover)
{
    char path[PLACE_MAX];
    struct signing_state file;
    struct reply_status status;
    struct key_own own = {.is_state_exact = false};
    if (takeover_runs_agents_node(takeover) && takeover_ask_node(takeover, &status) &&
        !status.catching_up)
        own.voting_at = (uint64_t)status.latest_height + 1;
    RIGHTS_FOR(takeover->node.home);
    place_signed(takeover->node.home, path);
    own.is_state_known = signing_state_read(path, &file);
    own.state = file.point;
    signing_state_clear(&file);
    return own;
}

/* Reads the address of the key in the node's home, and its chain id. Returns false if the node has
 * no key file of its own, or is meant to share its signer. */
static bool read_local_key(const struct takeover *takeover, uint8_t address[ADDRESS_SIZE],
                           char chain_id[CHAIN_ID_MAX])
{
    const char *home = takeover->node.home;
    RIGHTS_FOR(home);
    const struct signing_owner owner = signing_owner_read(home);
    signing_owner_get_chain_id(&owner, chain_id);
    return !place_signs_remotely(home) &&
           !settings_bool(takeover->settings, SETTING_RUNTIME_SIGNS_ON) &&
           hex_decode(owner.key, strlen(owner.key), address, ADDRESS_SIZE);
}

bool takeover_see_second_signer(const struct takeover *takeover)
{
    const char *urls[SETTINGS_LIST_MAX + 1];
    char chain_id[CHAIN_ID_MAX];
    uint8_t address[ADDRESS_SIZE];
    struct key_signature vote;
    if (!*takeover->node.home || !read_local_key(takeover, address, chain_id))
        return false;
    for (uint32_t endpoint = settings_urls(takeover->settings, urls); endpoint-- > 0;) {
        const struct vote_search search = {.endpoint = endpoint,
                                           .commits = KEY_QUIET_BLOCKS,
                                           .chain_id = chain_id,
                                           .address = address};
        if (!find_vote(takeover, &search, &vote))
            continue;
        const struct key_own own = read_own_signing(takeover);
        if (key_is_foreign(&own, vote))
            return true;
    }
    return false;
}
