/* Guards against double signing: detects that the validator's key signs on a different host. */
#include "node/command/copied_home.h"

#include <czmq.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/identity.h"
#include "node/base/node_options.h"
#include "node/chain/session.h"
#include "node/home/places.h"
#include "node/runtime/runtime.h"
#include "proto/base/encoding.h"

#define MARK "signs-elsewhere" /* in agent.dir */
#define POLLS_MAX 60
#define POLL_MS 500

/* Returns whether an agent has run the node from this home on this host, as HOME/stagger.pid shows.
 * A copy of that file does not count: it records the original's inode number. */
static bool has_run_here(const char *home)
{
    struct identity identity;
    char path[PLACE_MAX];
    snprintf(path, sizeof path, "%.8000s/stagger.pid", home);
    int OPENED fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    return fd >= 0 && identity_read(&identity, fd);
}

/* Reads the validator's address from the key file in this home. Returns false if there is none, or
 * if the node uses a remote signer. */
static bool read_validator_address(const char *home, uint8_t address[ADDRESS_SIZE])
{
    char path[PLACE_MAX], signer[NODE_CONFIG_VALUE_MAX];
    snprintf(path, sizeof path, "%.8000s/config/priv_validator_key.json", home);
    json_t *key = json_load_file(path, 0, NULL);
    const char *text = json_string_value(json_object_get(key, "address"));
    bool good = text && strlen(text) == (size_t)2 * ADDRESS_SIZE &&
                hex_decode(text, strlen(text), address, ADDRESS_SIZE) &&
                !node_options_find_value(home, "priv_validator_laddr", signer);
    json_decref(key);
    return good;
}

/* Returns a lower bound for the last height that the validator has signed: the latest block if that
 * has its signature, or the oldest of the recent blocks if any of them has. Returns 0 if none has
 * it, or no node answers. */
static uint64_t find_last_signed_height(struct session *session,
                                        const uint8_t address[ADDRESS_SIZE])
{
    struct liveness liveness;
    struct fault unused;
    if (!session_ask(session, CHAIN_STATUS | CHAIN_SET, NULL, &unused) ||
        !session_liveness(session, &liveness, &unused))
        return 0;
    const struct chain_facts *facts = session_facts(session);
    const struct member *member = chain_member_at(facts, address);
    size_t place = member ? (size_t)(member - facts->set) : 0;
    uint64_t height = 0;
    if (member && liveness.signed_any[place])
        height =
            (uint64_t)liveness.height - (liveness.signed_latest[place] ? 0 : liveness.blocks - 1);
    liveness_destroy(&liveness);
    return height;
}

/* Returns whether the chain has a signature of this key above the height in the home's signing
 * state. The home might have been copied a moment ago, so this watches a few more blocks. A node
 * that someone else has started from this same home signs here: it writes its state before it sends
 * a signature, so the state is read after the blocks. */
static bool is_signing_elsewhere(const struct settings *settings, const char *home,
                                 const uint8_t address[ADDRESS_SIZE])
{
    uint64_t height = 0, first = place_signed_height(home), ours = first;
    struct session *session = session_open_any("run", settings, NULL);
    for (int i = 0; session && i < POLLS_MAX && ours == first; i++) {
        height = find_last_signed_height(session, address);
        ours = place_signed_height(home);
        if (height == 0 || height > ours)
            break;
        zclock_sleep(POLL_MS);
    }
    session_close(&session);
    return height > ours;
}

/* Sets the error that refuses to start the node, with the marker file to remove. Returns false. */
static bool refuse_second_signer(const char *mark, struct fault *fault)
{
    return fault_set(fault,
                     "a different host signs with this validator's key: a second node would cost "
                     "the validator its stake, so none is started here. Stop that one for good, as "
                     "MOVE.md says, and then `rm %.200s`",
                     mark);
}

bool copied_home_allows_start(const struct settings *settings, struct fault *fault)
{
    const char *home = place_home(settings), *dir = settings_text(settings, SETTING_AGENT_DIR);
    uint8_t address[ADDRESS_SIZE];
    char mark[PLACE_MAX];
    struct fault unused;
    snprintf(mark, sizeof mark, "%.8000s/" MARK, dir);
    if (!runtime_driver(settings)->is_parent || !home || has_run_here(home) ||
        settings_bool(settings, SETTING_RUNTIME_SIGNS_ON) ||
        !settings_given(settings, SETTING_CHAIN_OTHERS) || !read_validator_address(home, address))
        return true;
    if (access(mark, F_OK) == 0)
        return refuse_second_signer(mark, fault);
    if (!is_signing_elsewhere(settings, home, address))
        return true;
    if (!folder_make_for_agent(dir, &unused) || !file_save(dir, MARK, "", 0, &unused))
        return fault_set(fault, "%s", unused.text); /* no marker: the next try would start */
    return refuse_second_signer(mark, fault);
}
