/* One submission, and the one question that decides it: is it in a block?
 *
 *     submit.c   prepare --> sign, keep --> show --> wait --> look --+--> the result
 *                   ^                         ^                |     |
 *                   |                         +-- in no block -+     |
 *                   +------ its sequence was used by another --------+
 *     submit_facts.c  what it has to say of account and fee
 *     submit_send.c   shows the bytes to every node that can be used, and reads what they make of them
 *     submit_confirm.c   finds out whether a block holds them
 *
 * The last two end in submit_shown() and submit_looked(). What nodes say when they are shown the bytes decides
 * nothing but one thing, whether others may be signed. `loose` is the heart of that: from the first moment at which
 * some mempool may hold the bytes, nothing but the same bytes is sent, until a block holds them, none ever can, or
 * their sequence is gone.
 *
 * The look begins with the account. As long as its sequence is not used no block has carried the transaction out, and
 * at the timeout height it never will be. When it is used, or nobody tells, the transaction is looked for: by its hash in the nodes'
 * indexes, then in the few blocks in which the sequence can have been used. Its result comes from an index, from the
 * results of its block, or, where nobody keeps either, from the chain's state. Each question goes to one node after
 * the other, so that what one of them does not keep or does not tell is asked of the next.
 */
#ifndef STAGGER_NODE_SUBMIT_INTERNAL_H
#define STAGGER_NODE_SUBMIT_INTERNAL_H

#include "node/chain/internal.h"
#include "node/rpc/refusal.h"

enum look {
    LOOK_UNUSED,    /* in no block up to `unused`, which the account's sequence tells */
    LOOK_INCLUDED,  /* `found` and `result` */
    LOOK_OVERTAKEN, /* another transaction of the account has used the sequence */
    LOOK_UNKNOWN,   /* the sequence is used, and nobody has the blocks in which that happened */
    LOOK_NOTHING,   /* nobody told anything: `trouble` */
};

struct submit {
    struct job job;
    struct chain_submission order;
    bool resumed;
    uint8_t public_key[ACCOUNT_PUBLIC_SIZE], account[ACCOUNT_ADDRESS_SIZE];
    uint64_t ask; /* ticket */
    uint32_t asks_failed;
    uint64_t expected; /* sequence that a node wants, 0: none told */
    bool unaided;      /* nobody tells of account and fees; of refusals: */
    int64_t told_head;
    uint64_t told_number, told_fee;
    int64_t until_ms; /* when it is given up */
    struct fault trouble, said;
    /* the transaction */
    uint8_t *bytes;         /* owned */
    struct chain_sent sent; /* these, and what is kept of them */
    bool unsignable;        /* it cannot be written, or its key does not sign */
    /* showing */
    uint32_t showing; /* answers to wait for */
    bool shown;       /* enough have come: it has gone on */
    uint32_t has;     /* bits: the endpoints that have it, by their own words */
    bool loose;
    int64_t shown_head, shown_ms;
    struct reply_broadcast refusal; /* the one with the most hope in it; code 0: none */
    int64_t refused_ms;             /* when one last came, and no node had taken it; 0: never */
    int64_t refused_head;           /* first head at which code 4 came, 0: did not */
    /* looking */
    int64_t head, unused,
        used; /* heights: the latest; the last without the sequence, the first with it, 0: none yet */
    int64_t head_ms;   /* zclock_mono() of the latest */
    uint32_t endpoint; /* who is asked first */
    void (*question)(struct submit *submit, uint32_t endpoint);
    void (*unanswered)(struct submit *submit);
    uint32_t asked;      /* bits: who was asked the question */
    bool account_untold; /* nobody tells of its sequence */
    bool open;           /* somebody who was asked may tell another time */
    bool indexed;        /* somebody has an index, which does not know the transaction yet */
    int64_t at;          /* height of the block that is searched */
    int64_t found, found_ms;
    uint32_t found_index;
    bool untold; /* the result is not known */
    struct reply_result result;
};

__attribute__((format(printf, 2, 3))) void submit_say(struct submit *submit, const char *format,
                                                      ...);

int64_t submit_head(const struct submit *submit); /* the highest that was shown lately */

/* What the facts, or unaided what else is known, make of the order. */
MUST_CHECK bool submit_fill(struct submit *submit, struct tx_request *request, struct fault *fault);
MUST_CHECK bool submit_can_pay(const struct submit *submit, const struct tx_request *request,
                               struct fault *fault);

/* Whether it is to be sent though nobody tells of the account: so urgent is the way back only. */
bool submit_goes_unaided(const struct submit *submit);

/* It stands in a block: the account's next sequence follows from that. */
void submit_remember(const struct submit *submit);

/* Whether the refusal has told something new: then other bytes may pass. */
bool submit_learns(struct submit *submit);

/* submit_shown() follows as soon as somebody has taken the bytes, or all have answered; where nobody looks for them in a
 * block, in any case when all have. */
void submit_show(struct submit *submit);

void submit_look(struct submit *submit); /* then submit_looked() */

/* Where it goes on. */
void submit_shown(struct submit *submit);
void submit_looked(struct submit *submit, enum look look);

#endif
