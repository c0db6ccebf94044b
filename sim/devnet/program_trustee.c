/* Imitates the commands with which dcld makes a chain of one trustee, and that chain's first block.
 * An agent uses them to find out whether a binary knows the name of a plan. Nothing is signed, and
 * the node opens no port. */
#include "sim/devnet/program_trustee.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "sim/devnet/internal.h"

#define ADDRESS "cosmos1qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqnrql8a"
#define GENTX "{\"body\":{\"messages\":[{\"signer\":\"" ADDRESS "\"}]}}\n"

static bool is_command(int argc, char **argv, const char *first, const char *second)
{
    return argc >= 2 && strcmp(argv[0], first) == 0 && (!second || strcmp(argv[1], second) == 0);
}

static int write_gentx(int argc, char **argv)
{
    struct fault fault;
    for (int i = 0; i + 1 < argc; i++)
        if (strcmp(argv[i], "--output-document") == 0)
            return devnet_write(argv[i + 1], 0600, GENTX, &fault) ? 0 : devnet_fail(&fault);
    return fputs(GENTX, stdout) < 0;
}

static int print_transaction(const char *path)
{
    struct fault fault;
    json_t *tx = devnet_read_json(path, &fault);
    if (!tx)
        return devnet_fail(&fault);
    bool is_printed = json_dumpf(tx, stdout, JSON_COMPACT) == 0 && putchar('\n') != EOF;
    json_decref(tx);
    return !is_printed;
}

/* Executes block 1, for which the genesis has scheduled `plan` unless that is NULL. Like dcld, the
 * node lives on if it cannot. */
static int run_first_block(const char *home, const char *version, const char *plan)
{
    char path[DEVNET_PATH_MAX];
    struct fault fault;
    bool halts = plan && !app_version_has_handler(version, plan);
    if (halts)
        printf("ERR UPGRADE \"%s\" NEEDED at height: 1: \nERR CONSENSUS FAILURE!!!\n", plan);
    else if (plan)
        printf("INF applying upgrade \"%s\" at height: 1\n", plan);
    (void)fflush(stdout);
    json_t *state =
        json_pack("{s:s, s:i, s:i}", "height", halts ? "1" : "2", "round", 0, "step", 3);
    if (!devnet_write_json(devnet_home_file(home, "data/priv_validator_state.json", path), 0600,
                           state, &fault))
        return devnet_fail(&fault);
    (void)poll(NULL, 0, -1);
    return 0;
}

/* Returns -1 unless the home's genesis has transactions, as no devnet's has. */
static int start_if_throwaway(const char *home, const char *version)
{
    char path[DEVNET_PATH_MAX];
    struct fault unused;
    const char *plan = NULL;
    json_t *genesis =
        devnet_read_json(devnet_home_file(home, "config/genesis.json", path), &unused);
    const json_t *module = json_object_get(json_object_get(genesis, "app_state"), "dclgenutil");
    const json_t *txs = json_object_get(module, "gen_txs");
    (void)json_unpack(json_array_get(txs, 1), "{s:{s:[{s:{s:s}}]}}", "body", "messages", "plan",
                      "name", &plan);
    int status = json_array_size(txs) > 0 ? run_first_block(home, version, plan) : -1;
    json_decref(genesis);
    return status;
}

int devnet_trustee_run_command(const char *home, const char *version, int argc, char **argv)
{
    if (is_command(argc, argv, "keys", "add"))
        return puts("{\"address\":\"" ADDRESS "\",\"pubkey\":\"{}\"}") < 0;
    if (is_command(argc, argv, "add-genesis-account", NULL))
        return 0;
    if (is_command(argc, argv, "gentx", NULL))
        return write_gentx(argc, argv);
    if (argc > 2 && is_command(argc, argv, "tx", "sign"))
        return print_transaction(argv[2]);
    return is_command(argc, argv, "start", NULL) ? start_if_throwaway(home, version) : -1;
}
