/* `stagger tx VERB`: what the files of the command share.
 *
 *     command/tx.c            the verbs, and which way a command goes
 *     command/tx_options.c    command line -> struct tx_wish
 *     command/tx_rollback_plan.c       the plan that leads back to the version before
 *     command/tx_plan.c       an upgrade's file and values -> struct tx_wish
 *     command/tx_request.c    wish, settings and signer -> struct tx_request; signing without a network
 *     command/tx_guard.c      what is refused before anything is sent: pure, on facts
 *     command/tx_fatal.c      a plan that would stop the chain for good
 *     command/tx_online.c     facts, guards, sending, waiting
 *     command/tx_show.c       results and drafts for people and programs
 */
#ifndef STAGGER_NODE_COMMAND_TX_H
#define STAGGER_NODE_COMMAND_TX_H

#include "node/chain/chain.h"
#include "node/chain/session.h"
#include "node/command/commands.h"
#include "node/command/plan_view.h"
#include "node/keys/signer.h"
#include "proto/tx/tx.h"

struct tx_number {
    bool given;
    uint64_t value;
};

struct tx_key {
    bool given;
    uint8_t bytes[ED25519_KEY_SIZE];
};

/* What the command line asks for, part of it as the request already has it. Texts point into it, or into `file`. */
struct tx_wish {
    struct tx_request request;
    const struct chain_driver *chain; /* known to the request */
    const char
        *command; /* "tx pause"; two words can stand for one action: pause and disable-node */
    bool dry_run, wait, offline, force, json, back, accepts_loss;
    struct tx_number account_number, sequence, timeout_height, proposal, upgrade_time;
    const char *charter; /* 8 hex digits; NULL: not given */
    uint64_t class_minutes;
    struct tx_key consensus_key;
    struct tx_plan plan; /* its texts are NULL until given */
    struct tx_resource resources[TX_RESOURCES_MAX];
    uint32_t resource_count;
    char *texts[TX_RESOURCES_MAX]; /* what the resources point into; owned */
    uint32_t text_count;
    const char *plan_file;
    json_t *file; /* owned */
};

#define VOTE_YES 1
#define TX_ACTION(action) (1u << (action)) /* the bit of its commands */
#define TX_IN_FILE (1u << 31)              /* an option that may stand in a plan's file instead */

/* What the verbs take; tx.c sets `bare`. */
extern struct command_input tx_input;

/* --- command/tx_plan.c --- */

/* "ID,URL,VERSION,CHECKSUM" */
MUST_CHECK bool tx_resource_take(struct tx_wish *wish, const char *text, struct fault *fault);
/* Unix seconds, or RFC 3339: 2026-12-24T18:00:00Z, with another offset instead of the Z, no fractions. */
MUST_CHECK bool tx_time_read(const char *text, int64_t *seconds, struct fault *fault);
/* Whole seconds, or such as 10m. */
MUST_CHECK bool tx_span_read(const char *text, int64_t *seconds);
/* The plan's file, or what --back knows; what the command line gave already stays. */
MUST_CHECK bool tx_plan_read(struct command_call *call);

/* --- command/tx_rollback_plan.c --- */

/* What --back means, as a plan's file has it. NULL with a fault: what nobody knows has to be given. */
json_t *tx_plan_back(const struct tx_wish *wish, const struct settings *settings,
                     struct fault *fault);

/* These print notes on what looks wrong about an upgrade, and about the one that is to be proposed,
 * if one is. They return whether it is a fork that loses records, or is not known to lose none. */
bool tx_doubts(const struct tx_wish *wish, const struct query_plan *plan,
               const struct plan_view_context *scene);
bool tx_plan_notes(const struct tx_wish *wish, const struct plan_view_context *scene);

enum tx_consent { TX_CONSENT_UNASKED, TX_CONSENT_TYPED, TX_CONSENT_REFUSED };

/* Has the loss of such a fork accepted before its proposal or a YES is signed: by --accept-loss, or
 * else by a question in a terminal. Without either, it refuses a proposal that would be sent. A
 * YES goes ahead, since a validator without one can stop the chain. It prints a refusal. */
enum tx_consent tx_ask_about_loss(const struct tx_wish *wish);

/* --- command/tx_fatal.c --- */

/* Names the validators that would stop the chain for good at KIRA's plan, and returns whether there
 * is one. `ballot` is that on which `signer` votes YES, or NULL for a new proposal. */
bool tx_warn_of_fatal_plan(const struct tx_wish *wish, const struct chain_facts *facts,
                           const struct chain_ballot *ballot,
                           const uint8_t signer[ACCOUNT_ADDRESS_SIZE]);
/* Names the proposals that a new one would replace, and returns whether there is one. */
bool tx_warn_of_open_proposals(const struct tx_wish *wish, const struct chain_facts *facts);
/* Asks in a terminal whether `condition` holds for the proposal, and prints a refusal. Anything else
 * goes ahead: the validators can still vote or return, and a missing YES would be one more danger. */
enum tx_consent tx_ask_before_proposal(const struct tx_wish *wish, const char *condition);

/* --- command/tx_request.c --- */

/* The chain that the settings and the verb name; a fault when they exclude each other. */
MUST_CHECK bool tx_chain_choose(const struct tx_wish *wish, struct settings *settings,
                                struct fault *fault);

/* What is known without a network; account number, sequence, fee, timeout and chain id are added by the caller. */
MUST_CHECK bool tx_request_make(struct tx_wish *wish, const struct settings *settings,
                                const struct signer *signer, struct fault *fault);

/* A plan that names no chain id is one of this chain, which is known by now. False: it has none to name. */
bool tx_plan_complete(struct tx_wish *wish);

/* A transaction, and with a signer its signature; without one the signature is zero. */
struct tx_made {
    uint8_t *bytes; /* owned */
    size_t size;
    uint8_t hash[HASH_SIZE];
};
MUST_CHECK bool tx_make(const struct tx_request *request, struct signer *signer,
                        struct tx_made *made, struct fault *fault);
void tx_made_destroy(struct tx_made *made);

/* "kira1..." of the request's signer. */
void tx_request_address(const struct tx_request *request, char text[BECH32_TEXT_MAX]);

/* --- command/tx_guard.c --- */

/* The node that signs for this validator. Unseen: nobody has said which it is. */
enum tx_node { TX_NODE_UNSEEN, TX_NODE_DOWN, TX_NODE_BEHIND, TX_NODE_IN_STEP };

struct tx_situation {
    const char *denom; /* of fees; NULL: the chain takes none */
    enum tx_action action;
    const struct chain_facts *facts;
    const struct liveness *liveness; /* of a pause */
    struct coord_plan plan;
    enum tx_node own;        /* of an unpause, and of an activation */
    uint64_t min_validators; /* the charter's */
    /* the latest block holds a membership transaction of this validator */
    bool membership_in_latest;
    bool membership_waiting; /* a mempool holds one */
};

struct tx_refusal {
    bool refused, final; /* final: --force changes nothing */
    char text[FAULT_MAX];
};

/* The first hazard (coord/PROTOCOL.md, "When an agent withholds") that applies, the final ones first. */
void tx_guard(const struct tx_situation *situation, struct tx_refusal *refusal);

/* Pause, unpause, activate: what changes the set. */
bool tx_is_membership(enum tx_action action);

/* --- command/tx_online.c --- */

/* Everything but --offline. */
enum command_status tx_online(struct tx_wish *wish, const struct settings *settings,
                              struct signer *signer, struct fault *fault);

/* --- command/tx_show.c --- */

void tx_show_made(const struct tx_wish *wish, const struct tx_made *made);
/* What would be sent, read back from its bytes. */
void tx_show_draft(const struct tx_wish *wish, const struct tx_made *made);
void tx_show_sent(const struct tx_wish *wish, const struct chain_result *result);
void tx_show_result(const struct tx_wish *wish, const struct chain_result *result, bool happened);

#endif
