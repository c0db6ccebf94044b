/* Tries a plan's name on a throwaway DCL chain (plan_name.h). */
#include "node/genesis/plan_name.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/json_value.h"
#include "node/base/phrase.h"
#include "node/genesis/text.h"
#include "node/genesis/throwaway.h"
#include "node/genesis/trial_home.h"

#define CHAIN_ID "throwaway"
#define PROPOSAL_TYPE "/zigbeealliance.distributedcomplianceledger.dclupgrade.MsgProposeUpgrade"
#define KEY_NAME "trustee"
#define COMMAND_MS 60000
#define WORDS_MAX 20
#define OUTPUT_MAX ((size_t)1 << 22)
#define FILE_PATH_MAX (SCRATCH_MAX + 96)

struct attempt {
    const char *program, *name;
    bool has_plan;    /* without one, the chain only shows whether the binary makes blocks at all */
    bool has_applied; /* the binary has begun that upgrade */
    struct throwaway chain;
};

/* --- the binary's commands --- */

/* Returns the last line of the file that is a JSON object, or NULL. */
static json_t *read_last_object(const char *path)
{
    struct fault unused;
    char *text = text_read_file(path, OUTPUT_MAX, &unused), *rest = text;
    json_t *found = NULL;
    for (const char *line; (line = strsep(&rest, "\n")) != NULL;) {
        json_t *object = *line == '{' ? json_loads(line, 0, NULL) : NULL;
        if (object) {
            json_decref(found);
            found = object;
        }
    }
    free(text);
    return found;
}

/* Runs a command of the binary on the chain's home and its keyring. Unless `printed` is NULL, the
 * command has to print an object, which the caller then owns. */
static bool run_in_home(const struct trial *trial, const char *const *words, json_t **printed,
                        struct fault *fault)
{
    const char *argv[WORDS_MAX] = {trial->program};
    char log[FILE_PATH_MAX];
    size_t count = 1;
    for (; *words; words++)
        argv[count++] = *words;
    assert(count + 3 < WORDS_MAX);
    argv[count++] = "--keyring-backend=test";
    argv[count++] = "--home";
    argv[count] = trial->nodes[0].home;
    snprintf(log, sizeof log, "%s/command.log", trial->scratch);
    (void)unlink(log);
    if (!program_run_logged(argv, trial->scratch, log, COMMAND_MS, fault))
        return false;
    return !printed || (*printed = read_last_object(log)) != NULL ||
           fault_set(fault, "its command %s has printed no JSON", argv[1]);
}

/* --- the genesis --- */

/* Makes this key's account the trustee and the node's admin, and returns the transaction that
 * makes the node a validator, or NULL. */
static json_t *create_validator(const struct trial *trial, const json_t *key, struct fault *fault)
{
    char path[FILE_PATH_MAX];
    snprintf(path, sizeof path, "%s/gentx.json", trial->scratch);
    const char *const add[] = {"add-genesis-account",
                               "--address",
                               in_text(key, "address"),
                               "--pubkey",
                               in_text(key, "pubkey"),
                               "--roles=Trustee,NodeAdmin",
                               NULL};
    const char *const create[] = {
        "gentx", KEY_NAME, "--chain-id", CHAIN_ID, "--ip=127.0.0.1", "--output-document",
        path,    NULL};
    if (!run_in_home(trial, add, NULL, fault) || !run_in_home(trial, create, NULL, fault))
        return NULL;
    json_t *tx = read_last_object(path);
    if (!tx)
        (void)fault_set(fault, "its command gentx has written no transaction");
    return tx;
}

static bool write_object(const json_t *object, const char *path, struct fault *fault)
{
    return (object && json_dump_file(object, path, JSON_COMPACT) == 0) ||
           fault_set(fault, "%s could not be written", strrchr(path, '/') + 1);
}

/* Returns the trustee's second transaction, which schedules the plan for block 1, or NULL. */
static json_t *sign_proposal(const struct trial *trial, const json_t *key, const char *name,
                             struct fault *fault)
{
    char path[FILE_PATH_MAX];
    snprintf(path, sizeof path, "%s/proposal.json", trial->scratch);
    json_t *tx = NULL;
    json_t *draft =
        json_pack("{s:{s:[{s:s, s:s, s:{s:s, s:s}}]}, s:{s:{s:s}}}", "body", "messages", "@type",
                  PROPOSAL_TYPE, "creator", in_text(key, "address"), "plan", "name", name, "height",
                  "1", "auth_info", "fee", "gas_limit", "200000");
    const char *const sign[] = {"tx",           "sign",       path,     "--from",
                                KEY_NAME,       "--chain-id", CHAIN_ID, "--account-number=0",
                                "--sequence=1", "--offline",  NULL};
    if (write_object(draft, path, fault))
        (void)run_in_home(trial, sign, &tx, fault);
    json_decref(draft);
    return tx;
}

/* Has the chain begin with these transactions. */
static bool add_to_genesis(const struct trial *trial, json_t *txs, struct fault *fault)
{
    char path[FILE_PATH_MAX];
    snprintf(path, sizeof path, "%s/config/genesis.json", trial->nodes[0].home);
    char *text = text_read_file(path, OUTPUT_MAX, fault);
    json_t *genesis = text ? json_loads(text, 0, NULL) : NULL;
    json_t *module = json_object_get(json_object_get(genesis, "app_state"), "dclgenutil");
    bool is_written = json_object_set(module, "gen_txs", txs) == 0
                          ? write_object(genesis, path, fault)
                          : fault_set(fault, "its command init has written no genesis of DCL");
    json_decref(genesis);
    free(text);
    return is_written;
}

static bool create_chain(struct attempt *attempt, struct fault *fault)
{
    static const char *const add_key[] = {"keys", "add", KEY_NAME, "--output=json", NULL};
    struct trial *trial = &attempt->chain.trial;
    json_t *key = NULL, *txs = json_array();
    bool is_created =
        program_find(attempt->program, trial->program, fault) &&
        trial_home_create(trial, 0, CHAIN_ID, fault) && run_in_home(trial, add_key, &key, fault) &&
        json_array_append_new(txs, create_validator(trial, key, fault)) == 0 &&
        (!attempt->has_plan ||
         json_array_append_new(txs, sign_proposal(trial, key, attempt->name, fault)) == 0) &&
        add_to_genesis(trial, txs, fault) && trial_home_configure(trial, 0, fault);
    json_decref(key);
    json_decref(txs);
    return is_created;
}

/* --- the chain --- */

static bool has_logged_upgrade(const struct trial *trial)
{
    struct fault unused;
    char *text = text_read_file(trial->nodes[0].log, OUTPUT_MAX, &unused);
    bool is_logged = text && phrase_is_in(text, PHRASE_APPLYING_UPGRADE);
    free(text);
    return is_logged;
}

static struct rehearsal_result run_first_block(void *owner, const char *folder)
{
    struct attempt *attempt = owner;
    struct fault fault = {""};
    attempt->chain = (struct throwaway){.trial = {.scratch = folder, .count = 1, .blocks = true}};
    if (!create_chain(attempt, &fault))
        return rehearsal_skip(REHEARSAL_NO_CHAIN, "no throwaway chain could be created: %s",
                              fault.text);
    const struct rehearsal_result result =
        throwaway_continue_chain(&attempt->chain, attempt->program, 1);
    attempt->has_applied = has_logged_upgrade(&attempt->chain.trial);
    return result;
}

/* Returns what the result of the first block says about the name. */
static struct rehearsal_result judge_first_block(struct attempt attempt, const char *scratch,
                                                 struct rehearsal_result result, bool is_confined)
{
    if (result.state == REHEARSAL_NOT_TRIED)
        return result;
    if (result.state == REHEARSAL_FAILED && attempt.chain.has_halted)
        return rehearsal_fail("it does not know an upgrade of this name");
    if (result.state == REHEARSAL_FAILED && is_confined)
        return rehearsal_skip(REHEARSAL_UNACCEPTED, "in the sandbox: %s", result.text);
    if (attempt.has_applied)
        return result.state == REHEARSAL_PASSED
                   ? rehearsal_pass("it has run this upgrade on a throwaway chain")
                   : rehearsal_fail("it fails in this upgrade: %s", result.text);
    /* A later release might refuse a plan in a genesis, or ignore it. */
    attempt.has_plan = false;
    if (result.state == REHEARSAL_FAILED &&
        throwaway_try(scratch, run_first_block, &attempt).state == REHEARSAL_FAILED)
        return rehearsal_fail("it makes no block: %s", result.text);
    return rehearsal_skip(REHEARSAL_NO_CHAIN, "the throwaway chain has not taken the plan");
}

struct rehearsal_result plan_name_try(const char *scratch, const char *program, const char *name,
                                      bool is_confined)
{
    struct attempt attempt = {.program = program, .name = name, .has_plan = true};
    const struct rehearsal_result block = throwaway_try(scratch, run_first_block, &attempt);
    struct rehearsal_result result = judge_first_block(attempt, scratch, block, is_confined);
    result.took_ms = block.took_ms;
    return result;
}
