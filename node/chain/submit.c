#include "node/chain/submit.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/chain/submit_internal.h"
#include "proto/base/shown.h"

#define GIVE_UP_MS 600000
#define ASKS_FAILED_MAX 3
#define ATTEMPTS_MAX 6
#define CODE_UNAUTHORIZED 4
#define CODE_SEQUENCE 32
#define BLOCKS_AFTER_RESTART 2 /* a node that still says 4 after so many means it */
#define TAKEN_BLOCKS 2
#define TAKEN_MS 15000
#define TELL_MS 1500 /* for account and fees on the way back: the core's patience is ten blocks */
#define REFUSED_MS 2000 /* while nobody has it and no block comes */

static void prepare(struct submit *submit, const char *why);
static void show(struct submit *submit);
static void look_later(struct submit *submit);

static void submit_forget(struct job *job)
{
    struct submit *submit = (struct submit *)job;
    if (submit->ask)
        job_cancel(job->chain, submit->ask);
    free(submit->bytes);
}

/* --- results --- */

static void result_send(struct submit *submit, struct chain_result *result)
{
    void (*done)(void *, const struct chain_result *) = submit->order.done;
    void *owner = submit->order.owner;
    (void)text_shown(result->text, result->text, sizeof result->text);
    job_end(&submit->job);
    done(owner, result);
}

static struct chain_result result_start(const struct submit *submit, enum chain_outcome outcome)
{
    struct chain_result result = {
        .outcome = outcome,
        .loose = outcome == CHAIN_FAILED && submit->loose,
        .unsignable = submit->unsignable,
        .sequence = submit->sent.sequence,
        .fee = submit->sent.fee,
        .timeout_height = submit->sent.timeout_height,
    };
    memcpy(result.hash, submit->sent.hash, sizeof result.hash);
    return result;
}

static const struct chain_advice *code_take(const struct submit *submit, uint32_t code,
                                            const char *codespace, const char *log,
                                            struct chain_result *result)
{
    result->code = code;
    snprintf(result->codespace, sizeof result->codespace, "%s", codespace);
    text_fit(result->log, sizeof result->log, "%s", log);
    result->advice = chain_advice(submit->job.chain->driver, result->codespace, code, result->log);
    return result->advice;
}

__attribute__((format(printf, 3, 4))) static void submit_finish(struct submit *submit,
                                                                enum chain_outcome outcome,
                                                                const char *format, ...)
{
    struct chain_result result = result_start(submit, outcome);
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(result.text, sizeof result.text, format, arguments);
    va_end(arguments);
    if (submit->refusal.code)
        code_take(submit, submit->refusal.code, submit->refusal.codespace, submit->refusal.log,
                  &result);
    result_send(submit, &result);
}

/* `submit->found` and `submit->result`. */
static void submit_included(struct submit *submit)
{
    const struct reply_result *r = &submit->result;
    struct chain_result result = result_start(submit, CHAIN_INCLUDED);
    const struct chain_advice *advice =
        code_take(submit, r->bound.code, r->codespace, r->log, &result);
    result.height = submit->found;
    result.untold = submit->untold;
    submit_remember(submit);
    for (uint32_t i = 0; i < RPC_ENDPOINTS_MAX;
         i++) /* what was noted of those who took it is over */
        compare_note(submit->job.chain, i, NULL);
    int used = snprintf(result.text, sizeof result.text, "in block %" PRId64, submit->found);
    char *more = result.text + used;
    size_t room = sizeof result.text - (size_t)used;
    if (submit->untold)
        snprintf(more, room,
                 ", but no node that was asked keeps its result (see discard_abci_responses in "
                 "config.toml); look with `stagger chain status` whether it did what it should");
    else if (r->bound.code != 0)
        snprintf(more, room, " with code %" PRIu32 " (%s: %s); %s", r->bound.code,
                 r->codespace[0] ? r->codespace : "-", advice->name, advice->advice);
    result_send(submit, &result);
}

static const struct chain_advice *refusal_advice(const struct submit *submit)
{
    const struct reply_broadcast *r = &submit->refusal;
    return chain_advice(submit->job.chain->driver, r->codespace, r->code, r->log);
}

/* By the refusal with the most hope in it. */
static void submit_refused(struct submit *submit)
{
    const struct reply_broadcast *r = &submit->refusal;
    const struct chain_advice *advice = refusal_advice(submit);
    submit_finish(submit, advice->meaning == CHAIN_MEANS_TOO_LATE ? CHAIN_TIMED_OUT : CHAIN_REFUSED,
                  "refused with code %" PRIu32 " (%s: %s); %s; the node says: %.150s", r->code,
                  r->codespace[0] ? r->codespace : "-", advice->name, advice->advice, r->log);
}

/* --- signing --- */

/* The bytes take the place of earlier ones, which are dead. */
static bool transaction_sign(struct submit *submit, const struct tx_request *request,
                             struct fault *fault)
{
    struct tx_draft draft;
    uint8_t signature[ACCOUNT_SIGNATURE_SIZE];
    if (!tx_draft(request, &draft, fault))
        return false;
    free(submit->bytes);
    submit->bytes = NULL;
    bool good =
        signer_sign(submit->order.signer, draft.sign_doc, draft.sign_doc_size, signature, fault);
    if (good && !tx_assemble(&draft, signature, &submit->bytes, &submit->sent.size))
        good = fault_set(fault, "the transaction cannot be assembled: out of memory");
    tx_draft_destroy(&draft);
    if (good)
        tx_hash(submit->bytes, submit->sent.size, submit->sent.hash);
    return good;
}

static bool transaction_keep(struct submit *submit, const struct tx_request *request)
{
    struct chain_sent *sent = &submit->sent;
    sent->bytes = submit->bytes;
    sent->account_number = request->account_number;
    sent->sequence = request->sequence;
    sent->fee = request->fee_amount;
    sent->timeout_height = request->timeout_height;
    sent->since = submit->head = submit->unused = submit_head(submit);
    sent->attempt++;
    submit->head_ms = zclock_mono();
    submit->used = submit->found = 0;
    submit->loose = false;
    return !submit->order.persist || submit->order.persist(submit->order.owner, sent);
}

/* Signs, keeps and sends what the facts ask for. */
static void attempt_start(struct submit *submit)
{
    struct tx_request request;
    struct fault why;
    bool good = submit_fill(submit, &request, &why);
    bool alive = submit->bytes && (uint64_t)submit_head(submit) < submit->sent.timeout_height;
    if (good && alive && request.sequence == submit->sent.sequence &&
        request.account_number == submit->sent.account_number &&
        request.fee_amount == submit->sent.fee) {
        look_later(submit); /* it is the node that is behind: the same bytes, later */
        return;
    }
    /* where nobody waits for it the node judges what the account can pay */
    good = good &&
           (submit->order.unwatched || submit->unaided || submit_can_pay(submit, &request, &why));
    submit->unsignable = good && !transaction_sign(submit, &request, &why);
    if (!good || submit->unsignable) {
        submit_finish(submit, CHAIN_FAILED, "not sent: %s", why.text);
        return;
    }
    if (!transaction_keep(submit, &request)) {
        submit_finish(submit, CHAIN_FAILED,
                      "not sent: the transaction could not be stored before sending it");
        return;
    }
    submit_say(submit, "signed with sequence %" PRIu64 ", fee %" PRIu64 ", timeout height %" PRIu64,
               submit->sent.sequence, submit->sent.fee, submit->sent.timeout_height);
    show(submit);
}

static void prepare_done(void *owner, const struct fault *fault)
{
    struct submit *submit = owner;
    const struct chain_facts *facts = &submit->job.chain->facts;
    submit->ask = 0;
    job_timer_cancel(&submit->job);
    submit->unaided = fault && submit_goes_unaided(submit);
    if (submit->unaided) {
        submit_say(submit, "%.200s; going by what was last known", fault->text);
        attempt_start(submit);
    } else if (fault && ++submit->asks_failed >= ASKS_FAILED_MAX)
        submit_finish(submit, CHAIN_FAILED, "%s", fault->text);
    else if (fault || memcmp(facts->account_address, submit->account, ACCOUNT_ADDRESS_SIZE) != 0)
        prepare(submit, NULL); /* another ask may have read another account */
    else
        attempt_start(submit);
}

/* Nobody has told, or not in time. */
static void unaided_start(struct job *job)
{
    struct submit *submit = (struct submit *)job;
    if (submit->ask)
        job_cancel(job->chain, submit->ask);
    submit->ask = 0;
    submit->unaided = true;
    attempt_start(submit);
}

/* Reads account and fees, signs anew, keeps, shows. `why` is told. */
static void prepare(struct submit *submit, const char *why)
{
    uint32_t topics = CHAIN_STATUS | CHAIN_ACCOUNT | CHAIN_FEES;
    if (submit->asks_failed == 0) /* if no node tells them, what was last known has to do */
        topics |= submit->order.rereads;
    if (why)
        submit_say(submit, "%s", why);
    job_calls_cancel(&submit->job);
    job_timer_cancel(&submit->job);
    if (submit->unaided) /* nobody has told a moment ago */
        job_timer(&submit->job, 0, unaided_start);
    else
        submit->ask = chain_ask(submit->job.chain, topics, submit->account, prepare_done, submit);
    if (!submit->unaided && submit_goes_unaided(submit))
        job_timer(&submit->job, TELL_MS, unaided_start);
}

/* --- what nodes make of it --- */

/* Code 4 is what a node says before its first block after a restart, and it is also what it says
 * for good. Key, account number and chain id are those that the chain names, so it is given two
 * blocks. */
static bool unauthorized_for_good(struct submit *submit)
{
    if (strcmp(submit->refusal.codespace, "sdk") != 0 || submit->refusal.code != CODE_UNAUTHORIZED)
        return false;
    if (submit->refused_head == 0)
        submit->refused_head = submit->head;
    return submit->head > submit->refused_head + BLOCKS_AFTER_RESTART;
}

static void wrong_sequence(struct submit *submit)
{
    char why[160];
    if (submit->sent.attempt >= ATTEMPTS_MAX) {
        submit_refused(submit);
        return;
    }
    if (submit->order.alone || !chain_expected_sequence(submit->refusal.log, &submit->expected))
        submit->expected = 0;
    snprintf(why, sizeof why,
             "sequence %" PRIu64 " was refused, and no node has the transaction: signing it again",
             submit->sent.sequence);
    prepare(submit, why);
}

/* Nobody looks for it in a block. */
static void unwatched_over(struct submit *submit)
{
    if (submit->has)
        submit_finish(submit, CHAIN_SENT, "sent");
    else if (submit->loose)
        submit_finish(submit, CHAIN_FAILED, "%.250s; it might have been sent",
                      submit->trouble.text);
    else if (submit->refusal.code == 0)
        submit_finish(submit, CHAIN_FAILED, "not sent: %s", submit->trouble.text);
    else
        submit_refused(submit);
}

void submit_shown(struct submit *submit)
{
    enum chain_meaning meaning = refusal_advice(submit)->meaning;
    bool renewable = !submit->resumed && !submit->order.sequence_given &&
                     !(submit->order.alone && submit->order.unwatched);
    if (!submit->has && submit->refusal.code != 0)
        submit->refused_ms = zclock_mono();
    if (!submit->loose && meaning == CHAIN_MEANS_SEQUENCE && renewable)
        wrong_sequence(submit);
    else if (!submit->loose && submit->sent.attempt < ATTEMPTS_MAX && submit_learns(submit))
        prepare(submit, "the refusal shows the right value: signing it again");
    else if (submit->order.unwatched)
        unwatched_over(submit);
    else if (submit->loose || meaning == CHAIN_MEANS_OK ||
             (meaning == CHAIN_MEANS_WAIT && !unauthorized_for_good(submit)))
        look_later(submit);
    else
        submit_refused(submit);
}

/* What some mempool may hold already is looked for all the same. */
static void show(struct submit *submit)
{
    const char *against = submit->order.against ? submit->order.against(submit->order.owner) : NULL;
    if (!against) {
        submit_show(submit);
    } else if (submit->loose) {
        submit_say(submit, "not shown again: %s", against);
        look_later(submit);
    } else {
        submit_finish(submit, CHAIN_FAILED, "not sent: %s", against);
    }
}

/* --- is it in a block? --- */

static void poll_due(struct job *job)
{
    submit_look((struct submit *)job);
}

static void look_later(struct submit *submit)
{
    job_timer(&submit->job, submit->job.chain->poll_ms, poll_due);
}

static void overtaken(struct submit *submit)
{
    char why[160];
    if (submit->resumed || submit->order.sequence_given || submit->sent.attempt >= ATTEMPTS_MAX) {
        submit_finish(submit, CHAIN_REFUSED,
                      "a different transaction of the account has used sequence %" PRIu64
                      ": this one can never be included; submit it again",
                      submit->sent.sequence);
        return;
    }
    snprintf(why, sizeof why,
             "a different transaction of the account has used sequence %" PRIu64
             ": signing it again",
             submit->sent.sequence);
    submit->expected = submit->sent.sequence + 1;
    prepare(submit, why);
}

/* In a block with a sequence that another transaction had used just before: it has changed nothing. */
static bool is_overtaken_in_block(const struct submit *submit)
{
    const struct reply_result *r = &submit->result;
    uint64_t expected;
    return !submit->resumed && r->bound.code == CODE_SEQUENCE && strcmp(r->codespace, "sdk") == 0 &&
           chain_expected_sequence(r->log, &expected) && expected > submit->sent.sequence;
}

/* Accepted is not sent: a node may keep what it has taken to itself. */
static void passed_on_by_nobody(struct submit *submit)
{
    struct chain *chain = submit->job.chain;
    bool others = rpc_endpoint_count(chain->rpc) > 1;
    for (uint32_t i = 0; i < RPC_ENDPOINTS_MAX; i++)
        if (submit->has >> i & 1)
            compare_note(chain, i,
                         others
                             ? "it has accepted a transaction that no block since then contains; "
                               "the mempools might be full, or the fee too low"
                             : "it has accepted a transaction that no block since then contains, "
                               "and might not pass transactions on: see [mempool] broadcast in "
                               "config.toml and its peers, and add other nodes to chain.others");
    submit_say(submit, "in no block, although a node accepted it: sending the same bytes again");
}

/* Whoever has taken it gets two blocks; mempools may lose what they had, also where blocks are rare. */
static void show_again(struct submit *submit)
{
    int64_t blocks = submit->head - submit->shown_head;
    int64_t ms = zclock_mono() - submit->shown_ms;
    if (submit->has ? blocks < TAKEN_BLOCKS && ms < TAKEN_MS : blocks < 1 && ms < REFUSED_MS) {
        look_later(submit);
        return;
    }
    if (submit->has && blocks >= TAKEN_BLOCKS)
        passed_on_by_nobody(submit);
    show(submit);
}

static void given_up(struct submit *submit)
{
    int64_t s = submit->order.give_up_ms / 1000;
    if (submit->loose)
        submit_finish(submit, CHAIN_FAILED,
                      "not found in a block within %" PRId64
                      "s%s%.150s; it can still take effect, up to block %" PRIu64,
                      s, submit->trouble.text[0] ? ", last: " : "", submit->trouble.text,
                      submit->sent.timeout_height);
    else
        submit_finish(submit, CHAIN_FAILED, "taken by no node within %" PRId64 "s: %.200s", s,
                      submit->trouble.text);
}

/* It waits for a block that nobody makes. */
static bool chain_stands(const struct submit *submit)
{
    return submit->order.still_ms > 0 && zclock_mono() - submit->head_ms >= submit->order.still_ms;
}

static void stands_still(struct submit *submit)
{
    submit_finish(submit, CHAIN_FAILED,
                  "no block has come after %" PRId64 " for %" PRId64 "s: the chain has stopped, "
                  "maybe for an upgrade; %s, up to block %" PRIu64,
                  submit->head, submit->order.still_ms / 1000,
                  submit->loose ? "it can still happen when the chain continues"
                                : "no node has taken it",
                  submit->sent.timeout_height);
}

void submit_looked(struct submit *submit, enum look look)
{
    if (look == LOOK_INCLUDED && !is_overtaken_in_block(submit))
        submit_included(submit);
    else if (look == LOOK_INCLUDED || look == LOOK_OVERTAKEN)
        overtaken(submit);
    else if (look == LOOK_UNKNOWN)
        submit_finish(submit, CHAIN_REFUSED,
                      "sequence %" PRIu64 " of the account is used, and no node that was asked "
                      "has the blocks in which that happened: whether by this transaction is not "
                      "known; look with `stagger chain status`",
                      submit->sent.sequence);
    else if (submit->sent.timeout_height > 0 &&
             (uint64_t)submit->unused >= submit->sent.timeout_height)
        submit_finish(submit, CHAIN_TIMED_OUT,
                      "in no block up to timeout height %" PRIu64 ": it will never be included",
                      submit->sent.timeout_height);
    else if (zclock_mono() >= submit->until_ms)
        given_up(submit);
    else if (look == LOOK_UNUSED && chain_stands(submit))
        stands_still(submit);
    else if (look == LOOK_UNUSED)
        show_again(submit);
    else
        look_later(submit);
}

/* --- the interface --- */

static void submit_begin(struct job *job)
{
    struct submit *submit = (struct submit *)job;
    if (submit->sent.size == 0 && submit->resumed)
        submit_finish(submit, CHAIN_FAILED, "what was kept is not a transaction: nothing was sent");
    else if (submit->resumed)
        submit_look(submit);
    else if (!job->chain->driver->actions[submit->order.request->action])
        submit_finish(submit, CHAIN_FAILED, "not sent: %s knows no such action",
                      job->chain->driver->name);
    else
        prepare(submit, NULL);
}

static struct submit *submit_create(struct chain *chain, const struct chain_submission *submission)
{
    assert(submission->done);
    struct submit *submit = job_create(chain, sizeof *submit, submit_forget);
    submit->order = *submission;
    if (submit->order.give_up_ms <= 0)
        submit->order.give_up_ms = GIVE_UP_MS;
    submit->until_ms = zclock_mono() + submit->order.give_up_ms;
    compare_first(&submit->job, submit_begin);
    return submit;
}

uint64_t chain_submit(struct chain *chain, const struct chain_submission *submission)
{
    assert(submission->request && submission->signer);
    struct submit *submit = submit_create(chain, submission);
    signer_public_key(submission->signer, submit->public_key);
    account_address(submit->public_key, submit->account);
    return submit->job.ticket;
}

/* Whose bytes they are: the sequence of this account tells when they can no longer be included. */
static bool account_of_bytes(struct submit *submit)
{
    struct tx_decoded tx;
    struct fault fault;
    if (!tx_decode(submit->bytes, submit->sent.size, &tx, &fault))
        return false;
    bool good = tx.has_public_key && tx.signer_count == 1;
    memcpy(submit->account, tx.signer, sizeof submit->account);
    submit->sent.sequence = tx.sequence;
    submit->sent.timeout_height = tx.timeout_height;
    tx_decoded_destroy(&tx);
    return good;
}

uint64_t chain_resume(struct chain *chain, const struct chain_sent *sent,
                      const struct chain_submission *submission)
{
    struct submit *submit = submit_create(chain, submission);
    submit->resumed = submit->loose = true;
    submit->bytes = malloc(sent->size ? sent->size : 1);
    assert(submit->bytes);
    memcpy(submit->bytes, sent->bytes, sent->size);
    submit->sent = *sent;
    submit->sent.bytes = submit->bytes;
    submit->sent.since = submit->unused = sent->since > 0 ? sent->since : 0;
    tx_hash(submit->bytes, sent->size, submit->sent.hash);
    if (!account_of_bytes(submit)) { /* never sent by us: there is nothing to go on with */
        submit->sent.size = 0;
        submit->loose = false;
    }
    return submit->job.ticket;
}

int64_t submit_get_refused_ms(const struct chain *chain, uint64_t ticket)
{
    for (const struct job *job = ticket != 0 ? chain->jobs : NULL; job; job = job->next)
        if (job->ticket == ticket)
            return ((const struct submit *)job)->refused_ms;
    return 0;
}

void chain_submit_cancel(struct chain *chain, uint64_t ticket)
{
    job_cancel(chain, ticket);
}
