/* Making a devnet's directory, and what may change of it from run to run. */
#include <czmq.h>
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/rand.h>

#include "proto/base/encoding.h"
#include "proto/base/input.h"
#include "sim/devnet/internal.h"
#include "sim/devnet/past.h"

#define SOCKET_OWN "chain/chain.sock"
#define OTHERS 2 /* nodes that an agent's configuration names beside its own */
#define TRUSTEES 3

/* --- settings.json --- */

static json_t *duration_json(int64_t ms)
{
    char text[INPUT_DURATION_MAX];
    input_duration_text(ms, text);
    return json_string(text);
}

static json_t *nodes_json(const struct devnet_dir *dir)
{
    json_t *nodes = json_array();
    for (uint32_t i = 0; nodes && i < dir->genesis.count; i++) {
        char key[HEX_TEXT(ACCOUNT_PUBLIC_SIZE)];
        hex_encode(dir->genesis.validators[i].account_key, ACCOUNT_PUBLIC_SIZE, key);
        (void)json_array_append_new(
            nodes, json_pack("{s:s,s:s}", "account_key", key, "node_id", dir->node_ids[i]));
    }
    for (uint32_t i = 0; nodes && i < dir->sentry_count; i++) {
        char key[HEX_TEXT(ED25519_KEY_SIZE)];
        hex_encode(dir->sentries[i].consensus_key, ED25519_KEY_SIZE, key);
        (void)json_array_append_new(nodes, json_pack("{s:s,s:s}", "consensus_key", key, "node_id",
                                                     dir->node_ids[dir->genesis.count + i]));
    }
    return nodes;
}

bool devnet_settings_write(const struct devnet_dir *dir, struct fault *fault)
{
    char path[DEVNET_PATH_MAX], seed[24], own[DEVNET_PATH_MAX];
    (void)snprintf(seed, sizeof seed, "%" PRIu64, dir->seed);
    bool inside = strcmp(devnet_dir_file(dir, SOCKET_OWN, own), dir->socket) == 0;
    json_t *json = json_pack(
        "{s:i,s:s,s:i,s:o,s:o,s:o,s:I,s:b,s:i,s:o,s:s,s:o}", "version", 1, "chain",
        dir->driver->name, "base_port", (int)dir->base_port, "block_time",
        duration_json(dir->block_time_ms), "empty_blocks", duration_json(dir->empty_blocks_ms),
        "timeout_propose", duration_json(dir->timeout_propose_ms), "min_validators",
        (json_int_t)dir->min_validators, "guard", dir->genesis.properties.guard, "trustees",
        (int)dir->genesis.trustees, "seed", dir->seeded ? json_string(seed) : json_null(), "socket",
        inside ? SOCKET_OWN : dir->socket, "nodes", nodes_json(dir));
    return devnet_write_json(devnet_dir_file(dir, "settings.json", path), 0600, json, fault);
}

/* A name in DIR if it is short enough, otherwise one in the runtime folder, new each time it is asked for. */
static bool socket_choose(struct devnet_dir *dir, struct fault *fault)
{
    char folder[DEVNET_RUNTIME_MAX], name[HEX_TEXT(8)];
    uint8_t bytes[8];
    int size = snprintf(dir->socket, sizeof dir->socket, "%s/%s", dir->path, SOCKET_OWN);
    if (size > 0 && (size_t)size < sizeof dir->socket)
        return true;
    if (!devnet_runtime_folder(folder, fault))
        return false;
    if (RAND_bytes(bytes, sizeof bytes) != 1)
        return fault_set(fault, "no random bytes are available; try again");
    hex_encode(bytes, sizeof bytes, name);
    (void)snprintf(dir->socket, sizeof dir->socket, "%s/%s.sock", folder, name);
    return true;
}

/* --- making --- */

bool devnet_may_make(const char *path, struct fault *fault)
{
    static const char *const ours[] = {".",     "..",   "lock",  "genesis.json",
                                       "chain", "node", "agents"};
    DIR *folder = opendir(path);
    char stranger[INPUT_QUOTE_MAX] = "";
    if (!folder)
        return fault_set(fault, "%s: %s; a directory expected", path, strerror(errno));
    for (struct dirent *entry; (entry = readdir(folder)) != NULL;) {
        bool known = strstr(entry->d_name, ".part") != NULL;
        for (size_t i = 0; i < sizeof ours / sizeof ours[0]; i++)
            known = known || strcmp(entry->d_name, ours[i]) == 0;
        if (!known)
            (void)input_quote(entry->d_name, stranger);
    }
    closedir(folder);
    return !stranger[0] ||
           fault_set(fault,
                     "%s: it has no devnet but other files ('%s'); choose a new or empty folder",
                     path, stranger);
}

static bool folders_make(const struct devnet_dir *dir, struct fault *fault)
{
    char path[DEVNET_PATH_MAX];
    return devnet_make_folder(devnet_dir_file(dir, "chain", path), fault) &&
           devnet_make_folder(devnet_dir_file(dir, "node", path), fault) &&
           devnet_make_folder(devnet_dir_file(dir, "agents", path), fault);
}

/* Returns whether the devnet begins with a past. One whose nodes, keys or pace someone has chosen
 * is for an experiment, and begins at height 1. */
static bool wants_past(const struct devnet_dir *dir, const struct devnet_options *options)
{
    const bool *given = options->given;
    return dir->genesis.kind == CHAIN_OPEN && !given[OPTION_VALIDATORS] &&
           !given[OPTION_BLOCK_TIME] && !given[OPTION_EMPTY_BLOCKS] &&
           !given[OPTION_EXTERNAL_NODES] && !given[OPTION_SEED];
}

static const char *choose_chain_id(const struct devnet_dir *dir,
                                   const struct devnet_options *options,
                                   char usual[HEADER_CHAIN_ID_MAX])
{
    (void)snprintf(usual, HEADER_CHAIN_ID_MAX, "%s-devnet-1", dir->driver->name);
    return options->text[OPTION_CHAIN_ID] ? options->text[OPTION_CHAIN_ID] : usual;
}

static bool genesis_write(const struct devnet_dir *dir, const struct devnet_options *options,
                          const struct devnet_seat *seats, struct fault *fault)
{
    char path[DEVNET_PATH_MAX], usual[HEADER_CHAIN_ID_MAX];
    struct devnet_plan plan = {
        .driver = dir->driver,
        .chain_id = choose_chain_id(dir, options, usual),
        .time_ms = zclock_time(),
        .min_validators = options->number[OPTION_MIN_VALIDATORS],
        .proposal_s = options->number[OPTION_PROPOSAL_TIME] / 1000,
        .enactment_s = options->number[OPTION_ENACTMENT_TIME] / 1000,
        .signed_blocks_window = options->number[OPTION_SIGNED_BLOCKS_WINDOW],
        .jail_s = options->number[OPTION_JAIL_TIME] / 1000,
        .poor_send = options->number[OPTION_POOR_SEND],
        .poor_messages = options->text[OPTION_POOR_MESSAGES],
        .waiting = options->given[OPTION_SEATS]
                       ? dir->genesis.count - (uint32_t)options->number[OPTION_SEATS]
                       : 0,
        .seats = seats,
        .count = dir->genesis.count,
        .trustees = dir->genesis.trustees,
    };
    if (wants_past(dir, options))
        devnet_past_plan(&plan, dir->block_time_ms);
    return devnet_write_json(devnet_dir_file(dir, "genesis.json", path), 0600,
                             devnet_genesis_make(&plan), fault);
}

static void dir_fill(struct devnet_dir *dir, const struct devnet_options *options)
{
    const uint64_t *number = options->number;
    uint32_t count = dir->genesis.count = (uint32_t)number[OPTION_VALIDATORS];
    dir->sentry_count = (uint32_t)number[OPTION_SENTRIES];
    dir->driver = chain_drivers[number[OPTION_CHAIN]];
    dir->genesis.kind = dir->driver->kind;
    dir->genesis.trustees = dir->genesis.kind == CHAIN_KIRA ? 0
                            : count < TRUSTEES              ? count
                                                            : TRUSTEES;
    dir->genesis.properties.guard = options->given[OPTION_GUARD];
    dir->min_validators = number[OPTION_MIN_VALIDATORS];
    dir->block_time_ms = (int64_t)number[OPTION_BLOCK_TIME];
    dir->empty_blocks_ms = (int64_t)number[OPTION_EMPTY_BLOCKS];
    dir->timeout_propose_ms = (int64_t)number[OPTION_TIMEOUT_PROPOSE];
    dir->seeded = options->given[OPTION_SEED];
    dir->seed = number[OPTION_SEED];
}

static bool make_keys(const struct devnet_dir *dir, const struct devnet_options *options,
                      struct devnet_seat *seats, struct fault *fault)
{
    char usual[HEADER_CHAIN_ID_MAX];
    for (uint32_t i = 0; i < devnet_count_nodes(dir); i++)
        if (!devnet_seat_make(&seats[i], i, dir->seeded, dir->seed, fault))
            return false;
    return !wants_past(dir, options) ||
           devnet_past_choose_keys(dir, choose_chain_id(dir, options, usual), seats, fault);
}

static bool write_seats(struct devnet_dir *dir, const struct devnet_seat *seats,
                        struct fault *fault)
{
    char home[DEVNET_PATH_MAX];
    for (uint32_t i = 0; i < devnet_count_nodes(dir); i++) {
        bool is_validator = i < dir->genesis.count;
        if (!devnet_home_folders(devnet_node_file(dir, i, "", home), fault) ||
            !devnet_seat_write(&seats[i], home, is_validator, fault))
            return false;
        if (is_validator)
            memcpy(dir->genesis.validators[i].account_key, seats[i].account_public,
                   ACCOUNT_PUBLIC_SIZE);
        else
            memcpy(dir->sentries[i - dir->genesis.count].consensus_key,
                   seats[i].consensus.public_key, ED25519_KEY_SIZE);
        devnet_node_id(&seats[i], dir->node_ids[i]);
    }
    return true;
}

bool devnet_make(const char *path, const struct devnet_options *options, uint16_t base_port,
                 struct fault *fault)
{
    uint32_t count =
        (uint32_t)(options->number[OPTION_VALIDATORS] + options->number[OPTION_SENTRIES]);
    struct devnet_seat *seats = array_new(count, sizeof *seats);
    struct devnet_dir dir = {.path = strdup(path), .base_port = base_port};
    dir_fill(&dir, options);
    dir.genesis.validators = array_new(dir.genesis.count, sizeof *dir.genesis.validators);
    dir.node_ids = array_new(count, sizeof *dir.node_ids);
    bool good = folders_make(&dir, fault) && socket_choose(&dir, fault) &&
                make_keys(&dir, options, seats, fault) && write_seats(&dir, seats, fault) &&
                genesis_write(&dir, options, seats, fault) && devnet_settings_write(&dir, fault);
    for (uint32_t i = 0; i < count; i++)
        devnet_seat_clear(&seats[i]);
    free(seats);
    devnet_dir_close(&dir);
    return good;
}

/* --- an existing one --- */

/* What DIR is, as the options that made it so. */
static struct devnet_options options_of(const struct devnet_dir *dir)
{
    const struct app_genesis *genesis = &dir->genesis;
    struct devnet_options has = {
        .given = {[OPTION_GUARD] = genesis->properties.guard,
                  [OPTION_SIGNED_BLOCKS_WINDOW] = genesis->signed_blocks_window > 0,
                  [OPTION_SEED] = dir->seeded},
        .number = {[OPTION_VALIDATORS] = genesis->count,
                   [OPTION_SENTRIES] = dir->sentry_count,
                   [OPTION_MIN_VALIDATORS] = dir->min_validators,
                   [OPTION_POOR_SEND] = genesis->properties.poor_send_max,
                   [OPTION_PROPOSAL_TIME] = (uint64_t)genesis->proposal_end_s * 1000,
                   [OPTION_ENACTMENT_TIME] = (uint64_t)genesis->proposal_enactment_s * 1000,
                   [OPTION_SIGNED_BLOCKS_WINDOW] = (uint64_t)genesis->signed_blocks_window,
                   [OPTION_JAIL_TIME] = (uint64_t)genesis->jail_s * 1000,
                   [OPTION_SEED] = dir->seed},
        .text = {[OPTION_CHAIN_ID] = genesis->chain_id,
                 [OPTION_POOR_MESSAGES] = genesis->properties.poor_messages},
    };
    while (chain_drivers[has.number[OPTION_CHAIN]] != dir->driver)
        has.number[OPTION_CHAIN]++;
    for (uint32_t i = 0; i < genesis->count; i++)
        has.number[OPTION_SEATS] += !genesis->validators[i].waits;
    return has;
}

/* As one would give it; "": it was not given. */
static const char *fixed_text(const struct devnet_options *options, enum devnet_option i,
                              char room[INPUT_DURATION_MAX])
{
    bool time = i == OPTION_PROPOSAL_TIME || i == OPTION_ENACTMENT_TIME || i == OPTION_JAIL_TIME;
    if (i == OPTION_CHAIN) /* KIRA is kira */
        return chain_drivers[options->number[i]]->name;
    if (i == OPTION_CHAIN_ID || i == OPTION_POOR_MESSAGES)
        return options->text[i];
    if ((i == OPTION_GUARD || i == OPTION_SEED || i == OPTION_SIGNED_BLOCKS_WINDOW) &&
        !options->given[i])
        return "";
    if (time && options->number[i] > 0)
        input_duration_text((int64_t)options->number[i], room);
    else
        (void)snprintf(room, INPUT_DURATION_MAX, "%" PRIu64, options->number[i]);
    return room;
}

static bool fixed_check(const struct devnet_dir *dir, const struct devnet_options *options,
                        struct fault *fault)
{
    const struct devnet_options is = options_of(dir);
    for (enum devnet_option i = 0; i < OPTION_FOR_GOOD; i++) {
        char room[INPUT_DURATION_MAX], wanted[INPUT_DURATION_MAX];
        const char *has = fixed_text(&is, i, room);
        if (!options->given[i] || strcmp(fixed_text(options, i, wanted), has) == 0)
            continue;
        return fault_set(fault,
                         "--%s%s%s: the devnet in %s was created %s%s; leave out the option, or "
                         "choose a different --dir",
                         devnet_option_name(i), options->text[i] ? " " : "",
                         options->text[i] ? options->text[i] : "", dir->path,
                         has[0] ? "with " : "without it", has);
    }
    return true;
}

bool devnet_settings_merge(struct devnet_dir *dir, const struct devnet_options *options,
                           struct fault *fault)
{
    const uint64_t *number = options->number;
    bool follows = dir->empty_blocks_ms == dir->block_time_ms; /* and so it goes on */
    if (!fixed_check(dir, options, fault))
        return false;
    if (options->given[OPTION_BASE_PORT])
        dir->base_port = (uint16_t)number[OPTION_BASE_PORT];
    if (options->given[OPTION_BLOCK_TIME])
        dir->block_time_ms = (int64_t)number[OPTION_BLOCK_TIME];
    if (options->given[OPTION_EMPTY_BLOCKS])
        dir->empty_blocks_ms = (int64_t)number[OPTION_EMPTY_BLOCKS];
    else if (follows)
        dir->empty_blocks_ms = dir->block_time_ms;
    if (options->given[OPTION_TIMEOUT_PROPOSE])
        dir->timeout_propose_ms = (int64_t)number[OPTION_TIMEOUT_PROPOSE];
    if (dir->empty_blocks_ms < dir->block_time_ms)
        return fault_set(fault,
                         "--empty-blocks: shorter than the block time; choose at least that");
    if (dir->base_port + devnet_count_nodes(dir) - 1 > UINT16_MAX)
        return fault_set(fault,
                         "--base-port: %u and the %u nodes' ports above it pass 65535; choose a "
                         "lower one",
                         dir->base_port, devnet_count_nodes(dir));
    return socket_choose(dir, fault) && devnet_settings_write(dir, fault);
}

/* --- agents --- */

/* Where no key is needed the agent has nothing else to lack: it stops and starts its node as a person would. */
static void hand_put(const struct devnet_dir *dir, uint32_t node, FILE *out)
{
    static const char *const words[] = {"stop", "start"};
    char self[DEVNET_PATH_MAX], path[DEVNET_PATH_MAX];
    struct fault ignored;
    (void)devnet_self(self, &ignored);
    fprintf(out, "[agent]\ndir = %s\nexpected = 10s\n[runtime]\ndriver = command\n[command]\n",
            devnet_node_file(dir, node, "agent", path));
    for (int i = 0; i < 2; i++) {
        fprintf(out, "%s = ", words[i]);
        devnet_quote_print(self, out);
        fprintf(out, " devnet node %s %u --dir ", words[i], node);
        devnet_quote_print(dir->path, out);
        putc('\n', out);
    }
}

static bool agent_write(const struct devnet_dir *dir, uint32_t node, struct fault *fault)
{
    char path[DEVNET_PATH_MAX], key[DEVNET_PATH_MAX], name[32];
    uint32_t count = devnet_count_nodes(dir), others = count - 1 < OTHERS ? count - 1 : OTHERS;
    bool dcl = dir->genesis.kind == CHAIN_DCL;
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    if (!out)
        return fault_set(fault, "memory is short");
    fprintf(out,
            "# node %u of the devnet; written again at every start\n[chain]\nkind = %s\nid = %s\n"
            "node = http://127.0.0.1:%u\n",
            node, dir->driver->name, dir->genesis.chain_id, devnet_node_port(dir, node));
    for (uint32_t i = 1; i <= others; i++)
        fprintf(out, "%shttp://127.0.0.1:%u", i == 1 ? "others = " : ", ",
                devnet_node_port(dir, (node + i) % count));
    fputs(others ? "\n" : "", out);
    if (dir->genesis.kind == CHAIN_OPEN || node >= dir->genesis.count)
        hand_put(dir, node, out);
    else
        fprintf(out, "[account]\nkey_file = %s\n", devnet_node_file(dir, node, "account.key", key));
    if (dcl && dir->min_validators > 1)
        fprintf(out, "[charter]\nmin_validators = %" PRIu64 "\n", dir->min_validators);
    (void)snprintf(name, sizeof name, "agents/%u.conf", node);
    return devnet_write_stream(devnet_dir_file(dir, name, path), 0600, out, &text, fault);
}

bool devnet_agents_write(const struct devnet_dir *dir, struct fault *fault)
{
    for (uint32_t i = 0; i < devnet_count_nodes(dir); i++)
        if (!agent_write(dir, i, fault))
            return false;
    return true;
}
