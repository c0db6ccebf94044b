/* Adaptive rate limiting: learns from an endpoint's refusals how fast it can be called.
 *
 * Public nodes answer 20 or 100 requests a second and throttle the rest ("429, Retry-After: 1"). A
 * client that calls as fast as it can and waits after each refusal gets half of what is allowed.
 * One that stays just below the limit gets nearly all of it, without being refused.
 *
 *     calls a second
 *       unlimited  |
 *                  |  refused            refused
 *           limit  +--#-----------------#------------
 *                  |     _____........./   ___.......     fast up to just below the pace that was refused,
 *                  |    /                 /               then slowly, in case the limit is gone
 *                  +---+------------------+---------- time
 *                   hold                hold
 *
 * Nothing is delayed before the first refusal. If one kind of call is refused again and again while
 * others are answered, the endpoint does not serve it, and that shows nothing about the rate. Times
 * are from zclock_usecs(). */
#ifndef STAGGER_NODE_RPC_PACE_H
#define STAGGER_NODE_RPC_PACE_H

#include <stdbool.h>
#include <stdint.h>

#define PACE_HOLD_MAX_US INT64_C(15000000)

#define PACE_KINDS 32
/* These bits of a call's kind are a hash of its method. The rest is a hash of the query's path. */
#define PACE_METHOD 0xffff0000

struct pace_kind {
    uint32_t kind, refused; /* refusals in a row */
};

struct pace {
    int64_t next_us;             /* earliest time of the next call */
    int64_t gap_us;              /* from one call to the next, 0: none */
    int64_t refused_gap_us;      /* the gap that was too short, 0: not known */
    int64_t hold_us, refused_us; /* of the latest refusal */
    int64_t since_us; /* start of `taken`: that refusal, or before any, the current second */
    int64_t grown_us; /* when the gap was last made shorter */
    uint32_t taken, taken_before;       /* answers since then, and in the previous second */
    bool silent;                        /* nothing has been answered since the refusal */
    struct pace_kind kinds[PACE_KINDS]; /* that were refused lately */
    uint32_t kind_next;
};

/* Returns whether calls of this method were throttled lately. Other calls are then sent first, so
 * that a method that is never served does not block those that are. */
bool pace_is_method_throttled(const struct pace *pace, uint32_t kind);

/* Records that a call is sent, and sets the earliest time of the next one. */
void pace_record_sent(struct pace *pace, int64_t now_us);

/* Records that a call of this kind was answered. Raises the rate at most once a second. */
void pace_record_answer(struct pace *pace, uint32_t kind, int64_t now_us);

/* Records that a call sent at `sent_us` was throttled, then pauses and lowers the rate. `after_s`
 * is its Retry-After, or 0. Returns false if the endpoint does not serve this kind, so that waiting
 * is useless. */
bool pace_record_refusal(struct pace *pace, uint32_t kind, int64_t sent_us, int64_t after_s,
                         int64_t now_us);

#endif
