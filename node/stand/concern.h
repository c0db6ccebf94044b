/* What an operator should know now: one list, worst first, computed once. Whoever tells it adds nothing.
 *
 *     our node                  concern_node.c    --+
 *     our validator             concern_ours.c    --+                         +--> `status`, --check, metrics, page
 *     the next upgrade          concern_upgrade.c --+--> concerns_collect() --+
 *     the chain, the others     concern_network.c --+                         +--> news.c --> messages
 *
 *   C1 one cause is told once: a node that is down is not also one that misses blocks.
 *   C2 what goes as planned is MESSAGE_INFO at most.
 *   C3 what took our validator from signing is over when it signs again, and it has a minute for that.
 *   C4 the remedy is a list of words, apart from the sentence, and the agent would obey it.
 */
#ifndef STAGGER_NODE_STAND_CONCERN_H
#define STAGGER_NODE_STAND_CONCERN_H

#include <jansson.h>

#include "node/parts/parts.h"
#include "node/surface/message.h"
#include "proto/base/input.h"

#define CONCERNS_PAST 6
#define CONCERN_BEHIND_BLOCKS 10 /* a node that lags by fewer is only slow */

/* Worst first, of the same urgency this validator's before the upgrade's before the network's. To be freed. */
struct concerns *concerns_collect(const struct agent *agent);

/* Since when each has stood, and how they ended, is remembered over restarts (concern_memory.c). */
void concerns_begin(struct agent *agent);
void concerns_remember(struct agent *agent, const struct concerns *all);
void concerns_destroy(struct agent *agent);
/* How it has ended, and how the validator stands now; "" when that is long ago. */
const char *concerns_end_of(void *agent, enum message_kind kind, const char *about,
                            char text[MESSAGE_TEXT_MAX]);
/* One of this kind has stood up to now, or up to a moment ago: what it was about; NULL: none has. */
const char *concern_lingers(const struct agent *agent, enum message_kind kind);

/* headline, concerns and past, as JSON.md has them. */
json_t *concerns_json(const struct agent *agent, const struct concerns *all);

/* --- for those who find and remember them --- */

void concerns_of_node(const struct agent *agent, struct concerns *all);
void concerns_of_validator(const struct agent *agent, struct concerns *all);
void concerns_of_upgrade(const struct agent *agent, struct concerns *all);
void concerns_of_network(const struct agent *agent, struct concerns *all);

/* NULL when there is no room; what it holds may be refined until the next one. since_ms 0: since it is in the list. */
__attribute__((format(printf, 6, 7))) struct concern *concern_add(
    struct concerns *all, enum message_kind kind, enum message_level level, const char *about,
    int64_t since_ms, const char *format, ...);
/* "14m", "3d": as exact as people say it. */
const char *concern_duration(int64_t ms, char text[INPUT_DURATION_MAX]);
void concern_known(struct concerns *all, enum message_kind kind, bool known);
bool concern_has(const struct concerns *all, enum message_kind kind);
bool concern_node_fails(const struct concerns *all);
size_t concern_gist(const char *text); /* up to where the sentence begins to explain itself */
/* Gives the concern, which can be NULL, this remedy, unless it has one or the remedy is not safe. Returns the concern. */
struct concern *concern_advise(const struct agent *agent, struct concern *concern,
                               struct shell_line remedy);
/* What was missed is being installed: nothing is left to be typed. */
bool agent_is_worked_on(const struct agent *agent);
/* Adds what was wrong before the agent's start, and is not known to be over. */
void concerns_of_earlier_run(const struct agent *agent, struct concerns *all);
/* Since when it has stood, and how long it is in the list: what is known of before counts where it is earlier. */
void concern_recall(const struct agent *agent, struct concern *concern);
/* How this validator stands, whatever is wrong elsewhere. */
void concerns_stand(const struct agent *agent, char *text, size_t size);
json_t *concerns_past_json(const struct agent *agent);

#endif
