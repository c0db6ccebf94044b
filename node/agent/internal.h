/* The agent from within: what its files ask of one another. Calls go down this list.
 *
 *     agent.c      life, and each part's turn
 *     begin.c      the chain asked until it tells who we are
 *     blocks.c     its blocks read into view and journal; blind.c: what is done where none can be read
 *     step.c       our turns: events into the core and effects out, the one place that calls coord_step()
 *     send.c       the transactions that it wants sent
 *     runtime.c    our node's steps, and its word for the journal
 *     chain.c      what the chain is asked now and then; shown.c: what that makes of our node
 *
 * Others have a header of their own: desk.h (operators), peers.h (gossip), host.h (who wants to boot this host), page.h.
 */
#ifndef STAGGER_NODE_AGENT_INTERNAL_H
#define STAGGER_NODE_AGENT_INTERNAL_H

#include <jansson.h>

#include "node/parts/parts.h"
#include "node/stand/stand.h"
#include "node/surface/metrics.h"
#include "node/surface/web.h"

/* --- begin.c --- */

/* Journal and runtime if agent.json has told who we are, else a runtime that knows of nothing kept. */
MUST_CHECK bool agent_open_known(struct agent *agent, struct fault *fault);
void agent_connect(struct agent *agent); /* asks until everything needed at a start is known */
void agent_follow_again(void *agent);    /* follow.again is due: what failed is tried again */

/* --- blocks.c --- */

MUST_CHECK bool agent_blocks_start(struct agent *agent, struct fault *fault);
void agent_blocks_stop(struct agent *agent);
void agent_blocks_again(struct agent *agent); /* reads them again from the beginning */
void agent_blocks_beat(struct agent *agent);  /* each second */

/* --- blind.c --- */

void agent_suspend(struct agent *agent);     /* the core stops; it begins again as after a crash */
void agent_blind_hurry(struct agent *agent); /* no node answers */
void agent_blind_end(struct agent *agent);   /* there are blocks */
void agent_blind_beat(struct agent *agent);  /* each second */

/* Turns and blocks wait until the agent begins again: our node is busy with an upgrade. */
void agent_rest(struct agent *agent);

/* --- forget.c --- */

/* Who and where we were is of another chain or key: the agent begins again as at its first start. */
void agent_forget(struct agent *agent);
void agent_forget_files(struct agent *agent); /* at its end */

/* --- step.c --- */

#define AGENT_IDLE_POLL_MS 1000
#define AGENT_TURN_POLL_MS 50 /* while a block may matter at once */

void agent_step(struct agent *agent, struct coord_event *event); /* after agent_event() */
void agent_show_head(struct agent *agent); /* the latest block to the core, if it has not seen it */
void agent_time(void *agent);              /* the instant has come that the core waits for */
void agent_core_begin(struct agent *agent, uint32_t self); /* our place in the view */
/* Each second: a journal that could not be written is tried again, and the core told. */
void agent_sync_beat(struct agent *agent);

/* --- send.c --- */

/* What the journal has found on its way, before its first append. */
void agent_send_found(struct agent *agent);
void agent_send(struct agent *agent, const struct coord_effect *effect);
void agent_send_resume(struct agent *agent);

/* --- runtime.c --- */

MUST_CHECK bool agent_runtime_start(struct agent *agent, struct fault *fault);
void agent_runtime_step(struct agent *agent, enum coord_step_kind step);
void agent_runtime_block(struct agent *agent);  /* the view has taken in one more */
void agent_runtime_follow(struct agent *agent); /* up or by hand, as the core's state says */

MUST_CHECK bool agent_runtime_upgrade(struct agent *agent, const struct node_step *step,
                                      struct fault *fault); /* ways.node */
/* It installs another version: what a turn has failed with is past. */
void agent_runtime_replaced(struct agent *agent);

/* --- chain.c --- */

void agent_ask_self(struct agent *agent);
void agent_ask_node(struct agent *agent);
void agent_tell_node(struct agent *agent); /* what the feed has seen of it, if it is news */
void agent_node_restarted(struct agent *agent);
/* Between two tries of an upgrade it is not the core's to start: true, and to the core it catches up. */
bool agent_judge_upgrade(const struct agent *agent, struct coord_node *node);
void agent_ask_plan(struct agent *agent);
void agent_tell_plan(struct agent *agent);  /* what was last read, if it is news */
void agent_chain_beat(struct agent *agent); /* each second */

/* --- shown.c --- */

/* What our node has proven by its latest answer. */
struct coord_node agent_node_shown(struct agent *agent);
/* What becomes of a version on trial, and of the chain. */
void agent_judge_trial(struct agent *agent, struct coord_node *node);

/* --- news.c: what the operator is told without asking. Nothing where nobody is to be told --- */

void agent_news_start(struct agent *agent);
void agent_news_look(struct agent *agent); /* something may have changed, or a second has passed */

/* --- web.c, page.c, metrics.c: how it is shown over HTTP. Nothing where nobody listens --- */

MUST_CHECK bool agent_web_start(struct agent *agent, struct fault *fault);
void agent_web_stop(struct agent *agent);
void agent_page_block(struct agent *agent); /* the feed's view has one more */
void agent_page_beat(struct agent *agent);  /* each second */
web_handler agent_on_metrics;               /* of the path /metrics */

/* --- status_explain.c --- */

void agent_add_reason(json_t *reasons, const struct agent_reason why); /* if it is one */
void agent_add_core(json_t *reasons, enum coord_reason reason);        /* likewise */

/* --- status_open.c: what is told where nobody can be paused. Turns follow the open draw there. The other draw is told beside it: programs
 * read its floor and how many are live --- */

json_t *agent_turns_open(const struct agent *agent); /* what `turns` has more, or otherwise */
/* "open_draw", null before the first; or NULL */
json_t *agent_boundary_json(const struct agent *agent);
json_t *agent_open_page(const struct agent *agent); /* what the page's state has more; or NULL */
/* As a judge of `ok-to-stop`: why it may, or NULL with reasons against it. */
const char *agent_judge_open(const struct agent *agent, json_t *reasons);
void agent_open_metrics(const struct agent *agent, struct metrics *metrics); /* none elsewhere */

#endif
