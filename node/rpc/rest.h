/* Decides when a provider is left alone. A provider is any endpoint but the operator's own node.
 *
 *     failures in a row    1   2   3     4      5 ...
 *     rest                 -   -   5 s   20 s   60 s        any answer ends it
 *
 *   R1 the key's watch rests only after a failure of its own, and for ten seconds at most.
 *   R2 a kind of call that keeps failing while others are answered rests alone.
 *   R3 a provider that says "later" for seconds has a limit by the minute. What it had answered
 *      until then is taken for that limit, and a quarter of it is kept for the key's watch.
 *      Shorter refusals are left to pace.h.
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
    int64_t watch_failed_ms; /* 0: the watch has not failed since the latest answer */
    int64_t later_since_ms;  /* 0: nothing was put off since then */
    uint32_t limit;          /* calls a minute, until: */
    int64_t limit_until_ms;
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

/* Returns whether the key's watch can send a call now, whatever holds up the others. */
bool rest_lets_watch_try(const struct rest *rest, int64_t now_ms);

#endif
