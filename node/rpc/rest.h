/* Decides when a provider is left alone. A provider is any endpoint but the operator's own node.
 *
 *     failures in a row    1   2   3     4      5 ...
 *     rest                 -   -   5 s   20 s   60 s        any answer ends it
 *
 *   R1 the key's watch rests only after a failure of its own, and for ten seconds at most.
 *   R2 a kind of call that keeps failing while others are answered rests alone.
 *   R3 a provider that says "later" for 15 s, or for 3 s twice in ten minutes, has a limit by the
 *      minute. What it had answered until then is taken for that limit. Other calls than the
 *      watch's then wait while the last ten seconds have used three quarters of their part of it,
 *      so that no burst can take what the watch will need. Shorter refusals are left to pace.h.
 *   R4 that share grows with each minute, since the refusal can have had a different cause. If
 *      the limit is met again, it only begins to grow after ten minutes.
 *   R5 after the watch was told "later", the others wait for five seconds. Otherwise they could
 *      take each call that the provider allows again.
 *
 * Times are those of a clock that never steps, and are above 0. */
#ifndef STAGGER_NODE_RPC_REST_H
#define STAGGER_NODE_RPC_REST_H

#include <stdbool.h>
#include <stdint.h>

#define REST_KINDS 8
#define REST_SECONDS 60
#define REST_WATCH_MS 10000

enum rest_failure {
    REST_NO_REPLY, /* the connection broke or timed out, as when a node restarts: 3 s at most */
    REST_ERROR,
    REST_LATER,
};

struct rest_call {
    uint32_t kind; /* 0: it never rests alone */
    bool is_for_key;
    int64_t sent_ms;
};

/* Failures in a row. */
struct rest_streak {
    uint32_t kind, failures;
    int64_t failed_ms, until_ms;
};

struct rest {
    struct rest_streak all, kinds[REST_KINDS];
    int64_t watch_failed_ms;  /* 0: the watch has not failed since the latest answer */
    int64_t later_since_ms;   /* 0: nothing was put off since then */
    int64_t yield_until_ms;   /* of R5 */
    int64_t first_refusal_ms; /* later_since_ms of a first refusal of 3 s; 0: there was none */
    uint32_t limit;           /* calls a minute; 0: none was met */
    int64_t limit_met_ms, share_grows_ms;
    struct rest_second {
        int64_t second;
        uint32_t answers;
    } minute[REST_SECONDS];
};

void rest_record_answer(struct rest *rest, struct rest_call call, int64_t now_ms);
void rest_record_failure(struct rest *rest, struct rest_call call, enum rest_failure failure,
                         int64_t now_ms);

/* Returns whether the call must not be sent now. */
bool rest_bars_call(const struct rest *rest, struct rest_call call, int64_t now_ms);

/* Returns whether other calls have to wait for the sake of the key's watch, while so many are
 * `running`. */
bool rest_is_kept_for_watch(const struct rest *rest, uint32_t running, int64_t now_ms);

/* Returns whether the key's watch can send a call now, whatever holds up the others. */
bool rest_lets_watch_try(const struct rest *rest, int64_t now_ms);

#endif
