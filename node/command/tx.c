#include "node/command/tx.h"

#include <string.h>

#include "node/keys/account_open.h"

/* What a node would have told. */
static bool offline_check(const struct tx_wish *wish, struct fault *fault)
{
    const struct tx_request *request = &wish->request;
    const char *missing = NULL;
    if (!request->chain_id)
        missing = "--chain-id";
    else if (!wish->account_number.given)
        missing = "--account-number";
    else if (!wish->sequence.given)
        missing = "--sequence";
    else if (!wish->timeout_height.given)
        missing = "--timeout-height (0: none)";
    else if (wish->chain->denom && request->fee_amount == 0)
        missing = "--fee";
    else if (request->class_minutes && !wish->charter)
        missing = "--charter";
    else if (wish->wait || wish->force)
        return fault_set(fault,
                         "--offline cannot be combined with --wait and --force: it asks no node");
    else if (request->action == TX_DO_JOIN && wish->chain->join_repeats_key &&
             (!request->consensus_key || !request->moniker))
        missing = "--consensus-key or --moniker";
    return !missing || fault_set(fault, "--offline: %s is missing", missing);
}

static enum command_status offline(struct tx_wish *wish, struct signer *signer, struct fault *fault)
{
    struct tx_made made = {0};
    (void)tx_plan_complete(wish);
    const struct plan_view_context scene = {
        .chain = wish->chain, .chain_id = wish->request.chain_id, .now_s = (int64_t)time(NULL)};
    bool good = offline_check(wish, fault) &&
                tx_make(&wish->request, wish->dry_run ? NULL : signer, &made, fault);
    bool is_refused =
        good && tx_plan_notes(wish, &scene) && tx_ask_about_loss(wish) == TX_CONSENT_REFUSED;
    if (good && !is_refused)
        (wish->dry_run ? tx_show_draft : tx_show_made)(wish, &made);
    tx_made_destroy(&made);
    if (is_refused)
        return COMMAND_REFUSED;
    return good ? COMMAND_DONE : COMMAND_USAGE;
}

static int run(struct command_call *call)
{
    struct tx_wish *wish = call->wishes;
    struct settings *settings = call->settings;
    struct fault *fault = &call->fault;
    wish->command = call->command->name;
    while (TX_ACTION(wish->request.action) != call->command->bit)
        wish->request.action++;
    if (!wish->offline)
        session_learn_kind(settings);
    if (!tx_chain_choose(wish, settings, fault) || !tx_plan_read(call))
        return COMMAND_USAGE;
    struct signer *signer = signer_from_settings(settings, fault);
    if (!signer)
        return COMMAND_USAGE;
    enum command_status status = COMMAND_USAGE;
    if (tx_request_make(wish, settings, signer, fault))
        status =
            wish->offline ? offline(wish, signer, fault) : tx_online(wish, settings, signer, fault);
    signer_destroy(&signer);
    return (int)status;
}

/* --- the verbs --- */

static const struct command verbs[] = {
    {"tx join",
     "Asks for one turn in the draw. On KIRA a join is a bank send of 1 to this account itself; on "
     "DCL\nit is a create-validator for a record that exists already, which the chain refuses. In "
     "both\ncases only the memo counts.",
     run, &tx_input, .bit = TX_ACTION(TX_DO_JOIN)},
    {"tx pause",
     "Takes the validator out of the set by hand. This bypasses the draw, so others may pause at "
     "the\nsame time. It is refused if it would stop the chain or leave fewer live validators than "
     "the\nfloor. Do not stop the node before the validator has left the set, two blocks after the "
     "pause.",
     run, &tx_input, .bit = TX_ACTION(TX_DO_PAUSE)},
    {"tx unpause", "Returns the validator to the set. The node must be in sync first.", run,
     &tx_input, .bit = TX_ACTION(TX_DO_UNPAUSE)},
    {"tx activate",
     "KIRA: returns a validator to the set that has become INACTIVE because it missed blocks.", run,
     &tx_input, .bit = TX_ACTION(TX_DO_ACTIVATE)},
    {"tx disable-node",
     "DCL's pause: takes the validator out of the set by hand. This bypasses the draw. It is "
     "refused\nif it would stop the chain or leave fewer live validators than the floor.",
     run, &tx_input, .bit = TX_ACTION(TX_DO_PAUSE)},
    {"tx enable-node",
     "DCL's unpause: returns the validator to the set. It never enables one that the trustees "
     "have\ndisabled.",
     run, &tx_input, .bit = TX_ACTION(TX_DO_UNPAUSE)},
    {"tx vote", "KIRA: votes on a proposal.", run, &tx_input, .bit = TX_ACTION(TX_DO_VOTE)},
    {"tx submit-upgrade",
     "Proposes a software upgrade: on KIRA a proposal, on DCL a plan that trustees "
     "approve.\npropose-upgrade and proposal-set-plan, the names in dcld and sekaid, do the same.",
     run, &tx_input, .bit = TX_ACTION(TX_DO_SUBMIT_UPGRADE)},
    {"tx cancel-upgrade", "KIRA: proposes to cancel an upgrade.", run, &tx_input,
     .bit = TX_ACTION(TX_DO_CANCEL_UPGRADE)},
    {"tx approve-upgrade", "DCL: approves a proposed upgrade.", run, &tx_input,
     .bit = TX_ACTION(TX_DO_APPROVE_UPGRADE)},
    {"tx reject-upgrade", "DCL: rejects a proposed upgrade.", run, &tx_input,
     .bit = TX_ACTION(TX_DO_REJECT_UPGRADE)},
    {0}};

static const struct command_family family = {
    .begin = "usage: stagger tx VERB [OPTIONS]\n\nSends one transaction from your own account, or "
             "signs it offline. For KIRA and DCL only.\n",
    .end = "\nExit status 0: done (with --wait: it took effect); 1: a usage, configuration or key "
           "error;\n2: a guard refused; 3: the network did not answer; 4: refused by the chain, "
           "failed, or timed\nout. After 1, 2 and 3 nothing was sent, unless the message says "
           "otherwise.\n\n`stagger tx VERB --help` lists the options of a verb.",
    .columns = 16,
    .kind = "verb",
    .rows = verbs};

static const struct command tx = {"tx", .family = &family};

int command_tx(int argc, char **argv)
{
    /* what the chains' own programs call some of them */
    static char submit[] = "submit-upgrade", cancel[] = "cancel-upgrade";
    static const struct {
        const char *theirs;
        char *ours;
    } others[] = {{"propose-upgrade", submit},
                  {"proposal-set-plan", submit},
                  {"proposal-cancel-plan", cancel}};
    for (size_t i = 0; argc > 1 && i < sizeof others / sizeof others[0]; i++)
        if (strcmp(others[i].theirs, argv[1]) == 0)
            argv[1] = others[i].ours;
    for (int i = 1; i < argc; i++)
        tx_input.bare |= strcmp(argv[i], "--offline") == 0;
    return command_do(&tx, argc, argv);
}
