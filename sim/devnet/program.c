/* Imitates the command line of the chain's binary, sekaid or dcld. A small script calls
 * devnet_program_main(), which answers like the real binary, word for word where a caller might
 * parse the output. Unknown options have no effect. */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "proto/base/node_config.h"
#include "sim/devnet/internal.h"
#include "sim/devnet/peers.h"
#include "sim/devnet/program_trustee.h"

#define WORDS_MAX 3

/* One invocation of the imitated binary, with its parsed arguments. */
struct invocation {
    struct devnet_dir dir;
    const char *version;
    const char *words[WORDS_MAX]; /* the arguments that are not options */
    char home[DEVNET_PATH_MAX];
    const char *chain_id, *halt_height;
    int64_t height, skip;
    bool overwrite, is_long;
};

/* Returns whether the imitated binary behaves like dcld, as it does on every chain but KIRA. */
static bool is_dcl(const struct invocation *call)
{
    return call->dir.genesis.kind != CHAIN_KIRA;
}

/* Returns the name of the devnet's imitated binary, such as "sekaid". */
static const char *get_binary_name(const struct devnet_dir *dir)
{
    return app_program_name(dir->genesis.kind);
}

/* Prints a message with one %s to standard error, and returns the exit status 1. */
static int print_error(const char *format, const char *what)
{
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
    fprintf(stderr, format, what);
#pragma GCC diagnostic pop
    return 1;
}

/* --- start --- */

/* Returns the number of the validator or sentry that has this consensus key, or VALIDATOR_NONE. */
static uint32_t find_node_by_key(const struct devnet_dir *dir, const struct devnet_key *key)
{
    for (uint32_t i = 0; i < dir->genesis.count; i++)
        if (memcmp(dir->genesis.validators[i].consensus_key, key->public_key, ED25519_KEY_SIZE) ==
            0)
            return i;
    for (uint32_t i = 0; i < dir->sentry_count; i++)
        if (memcmp(dir->sentries[i].consensus_key, key->public_key, ED25519_KEY_SIZE) == 0)
            return dir->genesis.count + i;
    return VALIDATOR_NONE;
}

/* Returns whether a DCL genesis has a validator with power that is not in lastValidatorPowerList.
 * dcld builds its first set only from those. */
static bool has_newly_bonded_validator(const json_t *genesis)
{
    const json_t *module = json_object_get(json_object_get(genesis, "app_state"), "validator");
    const json_t *powers = json_object_get(module, "lastValidatorPowerList"), *one, *power;
    size_t i, p;
    json_array_foreach(json_object_get(module, "validatorList"), i, one)
    {
        bool new = json_integer_value(json_object_get(one, "power")) > 0;
        json_array_foreach(powers, p, power)
        {
            new =
                new && !json_equal(json_object_get(power, "owner"), json_object_get(one, "owner"));
        }
        if (new)
            return true;
    }
    return false;
}

/* Returns whether the binary accepts the version that the genesis specifies. sekaid refuses any but
 * its own, which a broken build of that version shares; dcld does not check. */
static bool accepts_genesis_version(const struct invocation *call, const json_t *genesis)
{
    const json_t *upgrade = json_object_get(json_object_get(genesis, "app_state"), "upgrade");
    const char *version = json_string_value(json_object_get(upgrade, "version"));
    return is_dcl(call) || (version && devnet_is_build_of(call->version, version));
}

/* Returns the message with which the real binary would refuse to start a chain from this genesis,
 * or NULL. */
static const char *find_genesis_problem(const struct invocation *call, const json_t *genesis)
{
    if (is_dcl(call))
        return has_newly_bonded_validator(genesis) ? NULL
                                                   : "validator set is empty after InitGenesis";
    return accepts_genesis_version(call, genesis) ? NULL : "invalid genesis version";
}

/* Returns the message with which the real binary would refuse to start in this home, or NULL. The
 * content of the genesis only matters if the data are empty. */
static const char *find_startup_problem(const struct invocation *call,
                                        const struct devnet_data *data)
{
    char path[DEVNET_PATH_MAX];
    struct fault fault;
    if (!devnet_exists(devnet_home_file(call->home, "config/genesis.json", path)))
        return "couldn't read GenesisDoc file: config/genesis.json: no such file or directory";
    if (!devnet_exists(devnet_home_file(call->home, "data/priv_validator_state.json", path)))
        return "error reading PrivValidator state from data/priv_validator_state.json: "
               "no such file";
    if (data->begun)
        return NULL;
    json_t *genesis =
        devnet_read_json(devnet_home_file(call->home, "config/genesis.json", path), &fault);
    const char *wrong = find_genesis_problem(call, genesis);
    json_decref(genesis);
    return wrong;
}

/* Returns whether the node would try a state sync, which it does only on empty data. No node of a
 * devnet serves the trusted block, as on a chain that has just begun. A home of the devnet's
 * original chain counts as one that has joined already. */
static bool tries_state_sync(const struct invocation *call)
{
    static const uint8_t original[HASH_SIZE];
    char value[NODE_CONFIG_VALUE_MAX];
    struct devnet_data data;
    struct fault unused;
    return node_config_value(call->home, "statesync.enable", value) && strcmp(value, "true") == 0 &&
           devnet_home_chain(&call->dir, call->home, &data, &unused) && !data.begun &&
           memcmp(data.chain, original, HASH_SIZE) != 0;
}

/* Reads the home's consensus key into `node`. Fails unless it is the key of validator node->number,
 * because two nodes with one key would sign twice. */
static bool load_validator_key(const struct devnet_dir *dir, struct devnet_node *node,
                               struct fault *fault)
{
    char path[DEVNET_PATH_MAX];
    if (!devnet_key_read(devnet_home_file(node->home, "config/priv_validator_key.json", path),
                         &node->key, fault))
        return false;
    return node->number == find_node_by_key(dir, &node->key) ||
           fault_set(fault, "%s: not the key that genesis.json names; restore the file", path);
}

/* Runs the node of a home, on the chain of its data or its genesis, until it exits. Returns the
 * exit status. */
int devnet_node_start(const struct devnet_dir *dir, const struct devnet_node *from)
{
    struct devnet_node node = *from;
    struct devnet_data data;
    struct devnet_dir view;
    struct fault fault;
    if (!load_validator_key(dir, &node, &fault) ||
        !devnet_home_chain(dir, node.home, &data, &fault))
        return devnet_fail(&fault);
    if ((!data.begun && node.number != VALIDATOR_NONE &&
         !devnet_chain_hold(dir, node.home, &data, &fault)) ||
        !devnet_chain_open(dir, data.chain, &view, &fault))
        return devnet_fail(&fault);
    node.dir = &view;
    node.number = find_node_by_key(&view, &node.key);
    int status = 1;
    if (node.number == VALIDATOR_NONE)
        (void)print_error("stagger devnet: %s: no validator in the genesis has its key\n",
                          node.home);
    else
        status = devnet_node_main(&node);
    devnet_dir_close(&view);
    return status;
}

/* `start`: checks the home as the real binary does, takes the node's lock, applies
 * --unsafe-skip-upgrades and runs the node. Returns the exit status. */
static int run_start_command(struct invocation *call)
{
    char path[DEVNET_PATH_MAX];
    struct devnet_node node = {.port = devnet_home_port(call->home),
                               .home = call->home,
                               .info = call->home,
                               .software = call->version,
                               .halt_height = call->halt_height};
    struct devnet_data data;
    struct fault fault;
    bool held;
    const char *wrong = devnet_data_read(call->home, &data, &fault)
                            ? find_startup_problem(call, &data)
                            : fault.text;
    if (wrong)
        return 1 + print_error("panic: %s\n", wrong);
    if (tries_state_sync(call))
        return print_error("Error: failed to start state sync: %s\n",
                           "failed to set up light client state provider");
    if (!devnet_key_read(devnet_home_file(call->home, "config/priv_validator_key.json", path),
                         &node.key, &fault))
        return devnet_fail(&fault);
    node.number = find_node_by_key(&call->dir, &node.key);
    /* Who lists a node's peers knows which nodes run, and can run two with one key. */
    if (node.number != VALIDATOR_NONE && !node_peers_read(&call->dir, call->home).is_given &&
        !devnet_lock_take(&call->dir, node.number, &held, &fault))
        return devnet_fail(&fault);
    if (call->skip > 0 && (!devnet_home_chain(&call->dir, call->home, &data, &fault) ||
                           !devnet_chain_skip(&call->dir, &data, call->skip, &fault) ||
                           (data.begun && !devnet_data_write(call->home, &data, &fault))))
        return devnet_fail(&fault);
    return devnet_node_start(&call->dir, &node);
}

/* --- the other commands --- */

/* `version`: prints the version, and with --long the binary's name. Returns the exit status. */
static int run_version_command(struct invocation *call)
{
    const char *name = get_binary_name(&call->dir);
    if (call->is_long)
        return printf("name: %s\nserver_name: %s\nversion: %s\n", name, name, call->version) < 0;
    return puts(call->version) < 0;
}

/* `init`: creates a new home, and overwrites an existing genesis only with --overwrite. Returns the
 * exit status. */
static int run_init_command(struct invocation *call)
{
    char path[DEVNET_PATH_MAX];
    struct fault fault;
    if (!call->overwrite &&
        devnet_exists(devnet_home_file(call->home, "config/genesis.json", path)))
        return print_error("Error: genesis.json file already exists: %s\n", path);
    return devnet_home_init(call->home, call->dir.driver,
                            call->chain_id ? call->chain_id : "test-chain", call->version, &fault)
               ? 0
               : devnet_fail(&fault);
}

/* `validate-genesis`: checks that the given file, or the home's genesis, is JSON for this version.
 * Returns the exit status. */
static int run_validate_command(struct invocation *call)
{
    char path[DEVNET_PATH_MAX];
    struct fault fault;
    const char *file =
        call->words[1] ? call->words[1] : devnet_home_file(call->home, "config/genesis.json", path);
    json_t *genesis = devnet_read_json(file, &fault);
    if (!genesis)
        return print_error("Error: couldn't read GenesisDoc file: %s\n", fault.text);
    bool good = accepts_genesis_version(call, genesis);
    json_decref(genesis);
    if (!good)
        return print_error("Error: error validating genesis file %s: invalid genesis version\n",
                           file);
    printf("File at %s is a valid genesis file\n", file);
    return 0;
}

/* `export`: prints the state as a genesis. Like the real binary, it fails while the home's node is
 * running. Returns the exit status. */
static int run_export_command(struct invocation *call)
{
    char path[DEVNET_PATH_MAX];
    struct devnet_key key;
    struct fault fault;
    /* A home without a key is a copy, in which no node runs. */
    bool copied =
        !devnet_exists(devnet_home_file(call->home, "config/priv_validator_key.json", path));
    if (!copied && !devnet_key_read(path, &key, &fault))
        return devnet_fail(&fault);
    uint32_t number = copied ? VALIDATOR_NONE : find_node_by_key(&call->dir, &key);
    if (number != VALIDATOR_NONE && devnet_lock_holder(&call->dir, number) != 0)
        return print_error("Error: %s: resource temporarily unavailable\n", call->home);
    const char *panic = devnet_find_export_panic(call->version);
    if (panic)
        return 1 + print_error("panic: %s\n", panic);
    if (call->height)
        puts("INF NOTICE: this could take a long time to migrate IAVL store to fastnode if you "
             "enable Fast Node.\n"
             " module=server");
    return devnet_node_export(&call->dir, call->home, call->height);
}

/* `tendermint unsafe-reset-all`: empties the home's data. As with the real binary, the signing
 * state is reset too. Returns the exit status. */
static int run_reset_command(struct invocation *call)
{
    static const char *const names[] = {"data/chain.json", "data/upgrade-info.json", "data/halted"};
    char path[DEVNET_PATH_MAX];
    struct fault fault;
    if (!call->words[1] || strcmp(call->words[1], "unsafe-reset-all") != 0)
        return print_error("Error: unknown command \"%s\"\n", call->words[1] ? call->words[1] : "");
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (unlink(devnet_home_file(call->home, names[i], path)) != 0 && errno != ENOENT)
            return print_error("Error: %s cannot be removed\n", path);
    return devnet_state_reset(devnet_home_file(call->home, "data/priv_validator_state.json", path),
                              &fault)
               ? 0
               : devnet_fail(&fault);
}

/* --- the command line --- */

/* Stores the value if the first `size` bytes of `name` are a known option that takes one. Returns
 * whether they are. */
static bool parse_valued_option(struct invocation *call, const char *name, size_t size,
                                const char *value)
{
    static const char *const names[] = {"--home", "--chain-id", "--height",
                                        "--unsafe-skip-upgrades", "--halt-height"};
    const size_t count = sizeof names / sizeof *names;
    size_t which = 0;
    while (which < count && (strlen(names[which]) != size || memcmp(names[which], name, size) != 0))
        which++;
    if (which == 0)
        (void)snprintf(call->home, sizeof call->home, "%.3000s", value);
    else if (which == 1)
        call->chain_id = value;
    else if (which == 2)
        call->height = strtoll(value, NULL, 10);
    else if (which == 3)
        call->skip = strtoll(value, NULL, 10);
    else if (which == 4)
        call->halt_height = value;
    return which < count;
}

/* Parses the command line into `call`. The home defaults to the real binary's folder in $HOME. */
static void parse_arguments(struct invocation *call, int argc, char **argv)
{
    const char *user = getenv("HOME");
    uint32_t count = 0;
    (void)snprintf(call->home, sizeof call->home, "%.3000s/%s", user ? user : "",
                   is_dcl(call) ? ".dcl" : ".sekaid");
    for (int i = 0; i < argc; i++) {
        const char *word = argv[i], *equals = strchr(word, '=');
        const char *next = i + 1 < argc ? argv[i + 1] : "";
        const char *value = equals ? equals + 1 : next;
        if (word[0] != '-' && count < WORDS_MAX)
            call->words[count++] = word;
        else if (strcmp(word, "--overwrite") == 0 || strcmp(word, "-o") == 0)
            call->overwrite = true;
        else if (strcmp(word, "--long") == 0)
            call->is_long = true;
        else if (parse_valued_option(call, word, equals ? (size_t)(equals - word) : strlen(word),
                                     value))
            i += equals ? 0 : 1;
    }
}

/* Runs a command of the imitated binary. argv holds the devnet's directory, the version, and then
 * the binary's own arguments. Returns the exit status. */
int devnet_program_main(int argc, char **argv)
{
    static const struct {
        const char *name;
        int (*run)(struct invocation *call);
    } commands[] = {
        {"start", run_start_command},
        {"version", run_version_command},
        {"export", run_export_command},
        {"init", run_init_command},
        {"validate-genesis", run_validate_command},
        {"tendermint", run_reset_command},
        {"comet", run_reset_command},
    };
    struct invocation call = {.version = argv[1]};
    struct fault fault;
    int status = -1;
    if (!devnet_dir_open(argv[0], &call.dir, &fault))
        return devnet_fail(&fault);
    parse_arguments(&call, argc - 2, argv + 2);
    if (call.dir.genesis.kind == CHAIN_DCL)
        status = devnet_trustee_run_command(call.home, call.version, argc - 2, argv + 2);
    for (size_t i = 0; status < 0 && call.words[0] && i < sizeof commands / sizeof *commands; i++)
        if (strcmp(call.words[0], commands[i].name) == 0)
            status = commands[i].run(&call);
    if (status < 0) {
        fprintf(stderr, "Error: unknown command \"%s\" for \"%s\"\n",
                call.words[0] ? call.words[0] : "", get_binary_name(&call.dir));
        status = 1;
    }
    devnet_dir_close(&call.dir);
    return status;
}

/* --- the script --- */

/* Writes an executable script that acts as the chain's binary of this version, or of the default
 * one if that is NULL. Returns the exit status. */
int devnet_program_write(const struct devnet_dir *dir, const char *path, const char *version)
{
    char self[DEVNET_PATH_MAX], *text = NULL;
    struct fault fault;
    size_t size = 0;
    if (!devnet_self(self, &fault))
        return devnet_fail(&fault);
    FILE *out = open_memstream(&text, &size);
    assert(out); /* memory is short */
    if (!version)
        version = dir->genesis.kind != CHAIN_KIRA ? "1.5.2" : "v0.4.13";
    fprintf(out, "#!/bin/sh\n# %s %s of a devnet\nexec ", get_binary_name(dir), version);
    devnet_quote_print(self, out);
    fputs(" devnet program-main ", out);
    devnet_quote_print(dir->path, out);
    fprintf(out, " %s \"$@\"\n", version);
    return devnet_write_stream(path, 0700, out, &text, &fault) ? 0 : devnet_fail(&fault);
}
