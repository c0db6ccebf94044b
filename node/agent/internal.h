/* What the agent's files call in one another. Calls go down this list.
 *
 *     agent.c      creation, destruction, and running each part
 *     start.c      asks the chain until the validator is identified
 *     blocks.c     reads blocks into view and journal; blind.c runs the core if none can be read
 *     step.c       turns: events into the core and effects out, the one place that calls coord_step()
 *     send.c       sends the core's transactions
 *     runtime.c    what the node's driver reports
 *     owner.c      the node's steps, the one place that calls owner_decide()
 *     chain.c      periodic queries of the chain; node_state.c gives the core the node's state
 *
 * Others have a header of their own: desk.h (operators), peers.h (gossip), host.h (reboots of
 * this host), page.h, role.h (validator or not). */
#ifndef STAGGER_NODE_AGENT_INTERNAL_H
#define STAGGER_NODE_AGENT_INTERNAL_H

#include <jansson.h>

#include "node/state/state.h"
#include "node/status/status.h"
#include "node/web/metrics.h"
#include "node/web/web.h"

/* --- start.c --- */

/* Opens what needs no answer from the chain. If agent.json has given the identity, that is the
 * journal, the runtime and, during an upgrade, gossip. Otherwise it is only a runtime without
 * stored state. */
MUST_CHECK bool agent_open_known(struct agent *agent, struct fault *fault);
/* Starts a try to learn from the chain what the agent needs at its start. It is repeated until it
 * succeeds. */
void agent_connect(struct agent *agent);
/* Retries what has failed, connecting to the chain or reading its blocks, when the timer
 * follow.again fires. */
void agent_retry_following(void *agent);

/* --- blocks.c --- */

MUST_CHECK bool agent_blocks_start(struct agent *agent, struct fault *fault);
void agent_blocks_stop(struct agent *agent);
void agent_blocks_again(struct agent *agent); /* reads them again from the beginning */
void agent_blocks_beat(struct agent *agent);  /* each second */
/* Tells the core of a permit of the open draw, if it waits for one. */
void agent_offer_permit(struct agent *agent);

/* --- blind.c --- */

/* Stops the core (the state machine of turns), if it runs. Its state is kept in agent->found, from
 * which it restarts as after a crash. */
void agent_suspend(struct agent *agent);
/* Starts the core without blocks at once if a turn or a maintenance has the node down. Call it when
 * no node answers. */
void agent_blind_start_if_node_down(struct agent *agent);
/* Stops the core that runs without blocks, because blocks can be read again. */
void agent_blind_end(struct agent *agent);
/* Starts the core on an empty view if it has had no blocks for BLIND_MS. While it runs like that,
 * queries the node's and the validator's state for it every POLL_MS. Call it each second. */
void agent_blind_poll(struct agent *agent);
/* Passes the node's state to a core that runs without blocks. */
void agent_blind_tell_node(struct agent *agent);

/* Stops turns and the reading of blocks until the agent is replaced, because an upgrade takes over
 * the node. */
void agent_suspend_for_upgrade(struct agent *agent);

/* --- forget.c --- */

/* Requests a restart of the agent without its journal and agent.json, because they belong to a
 * different chain or key. agent_forget_files() removes them. */
void agent_forget(struct agent *agent);
/* Moves the journal aside and removes agent.json; a failure is only logged. Call it when the agent
 * is destroyed after agent_forget(). */
void agent_forget_files(struct agent *agent);

/* --- step.c --- */

/* Checks the signatures that were put off, unless the agent is still at rest. Returns false if the
 * blocks are false; they are read again then. */
bool agent_prove_blocks(struct agent *agent);
/* Checks them at rest too. If the blocks are false, the agent ceases to be ready at once, so the
 * command is judged without them. Do not call it from a callback of the feed. */
void agent_prove_blocks_for_command(struct agent *agent);
/* Sets how often the node is asked for its latest block, by what the turn waits for. */
void agent_pace_feed(struct agent *agent);
/* Notes that the block has just come, and compares this host's clock with it. A new block shows
 * what time it was when the one before it was signed. */
void agent_compare_clocks(struct agent *agent, struct height height);

#define AGENT_IDLE_POLL_MS 1000
#define AGENT_TURN_POLL_MS 50      /* while a block might need an immediate reaction */
#define AGENT_BOUNDARY_POLL_MS 500 /* while a request waits, shortly before the open draw */

void agent_step(struct agent *agent, struct coord_event *event); /* after agent_event() */
/* Passes the latest block to the core, if it has not seen it. */
void agent_show_head(struct agent *agent);
/* Starts the turn that a node that is not a validator waits for, if it may stop now. No block
 * announces its permit, so call it each second. */
void agent_offer_permit_to_follower(struct agent *agent);
/* Tells the core that its deadline has come. */
void agent_time(void *agent);
/* Starts the core. `self` is this validator's index in the view. */
void agent_core_begin(struct agent *agent, uint32_t self);
/* Retries a failed sync of the journal, and tells the core whether the store works. Call it each
 * second. */
void agent_sync_beat(struct agent *agent);

/* --- send.c --- */

/* Takes over the transaction in flight that the journal holds. Call it before the first append. */
void agent_send_found(struct agent *agent);
void agent_send(struct agent *agent, const struct coord_effect *effect);
void agent_send_resume(struct agent *agent);

/* --- runtime.c --- */

MUST_CHECK bool agent_runtime_start(struct agent *agent, struct fault *fault);

/* --- owner.c --- */

/* Asks the owner what happens to the node next, and carries that out. Call it after each change. */
void agent_decide(struct agent *agent);
/* Does the same from a timer, where no caller is using the feed of blocks. */
void agent_decide_now(void *agent);
/* Logs that an upgrade has ended this request before its turn. */
void agent_say_outdated(struct agent *agent, const struct request *request);
void agent_ask_owner(struct agent *agent, enum owner_cause cause, enum owner_goal goal);
/* Ends the step in progress, tells the part that has asked for it, and decides again. */
void agent_end_step(struct agent *agent, bool ok, const char *text);

void agent_runtime_block(struct agent *agent); /* the view has taken in one more */
/* Begins the turn's STOP that has waited for the validator's last signature. */
void agent_begin_held_stop(struct agent *agent);

/* --- chain.c --- */

void agent_ask_self(struct agent *agent);
void agent_ask_node(struct agent *agent);
/* Passes the node's state to the core, if it has changed. */
void agent_tell_node(struct agent *agent);
/* Tells the core whether the node migrates without a backup, if that has changed. */
void agent_tell_migration(struct agent *agent, bool migrates);
void agent_node_restarted(struct agent *agent);
void agent_ask_plan(struct agent *agent);
/* Returns whether the chain's plan has come so lately that other agents might not have read it. */
bool agent_is_plan_new(const struct agent *agent);
/* Passes the latest upgrade plan to the core, if it has changed. */
void agent_tell_plan(struct agent *agent);
/* Does the same for a request that the core is about to get. */
void agent_tell_plan_for_request(struct agent *agent, struct stop_wish wish);
/* Returns the plan as the core should know it for this stop. */
struct coord_plan agent_derive_plan(const struct agent *agent, struct stop_wish wish);
void agent_chain_beat(struct agent *agent); /* each second */

/* --- node_state.c --- */

/* Returns the node's state for the core, with the verdict on a version on trial. It is `halted` if
 * a restart costs no signature now, because the chain or the node has stopped. */
struct coord_node agent_derive_node_state(struct agent *agent);

/* Returns whether a turn's stop has lost its reason since it was decided: the node signs, and its
 * validator is in the set. The turn is given back then. */
bool agent_has_stop_lost_proof(const struct agent *agent);

/* --- look.c --- */

/* Begins, continues or ends the fresh look, if the agent has stalled. Call it at each beat. */
void agent_look_poll(struct agent *agent);
/* Returns whether the core must not get this event now. The end of the look repeats it. */
bool agent_look_holds_event(const struct agent *agent, enum coord_event_kind kind);

/* --- notifications.c: notifications to the operator --- */

/* Loads the memory of concerns, and creates the notifier that sends messages to the operator. */
void agent_notifications_start(struct agent *agent);
/* Collects the concerns and reports the new ones, at once if one is urgent and otherwise every few
 * seconds. Call it after changes and each second. */
void agent_notifications_poll(struct agent *agent);
/* Does that now if a critical alert is open. Call it before a status is answered, which would
 * otherwise warn of an alert that is about to end. */
void agent_notifications_end_pages(struct agent *agent);

/* --- rollcall.c: who is back during a halt --- */

MUST_CHECK bool agent_rollcall_start(struct agent *agent, struct fault *fault);
/* Runs the roll call while no block comes, and stops it otherwise. Call it each second. */
void agent_rollcall_poll(struct agent *agent);
/* Passes the validator's own vote in the roll call to the vitals. */
void agent_report_votes(struct agent *agent);
void agent_rollcall_write_metrics(const struct agent *agent, struct metrics *metrics);

/* --- web.c, page.c, metrics.c: HTTP; they do nothing without a listener --- */

/* Starts the HTTP listener, if one is configured, with the routes for health, metrics, FleetLock
 * and the live page. */
MUST_CHECK bool agent_web_start(struct agent *agent, struct fault *fault);
/* Closes the HTTP listener and the live page. */
void agent_web_stop(struct agent *agent);
/* Adds the feed's newest block to the live page's history of the day and of this validator's
 * signatures. */
void agent_page_record_block(struct agent *agent);
/* Sends the state to open live pages now. */
void agent_page_publish(struct agent *agent);
/* Sends the state to open live pages, and saves the day's history when that is due. Call it each
 * second. */
void agent_page_poll(struct agent *agent);
web_handler agent_on_metrics; /* answers /metrics in Prometheus' format */

/* --- status_explain.c --- */

void agent_add_reason(json_t *reasons, const struct agent_reason why); /* unless its code is NULL */
/* Adds a reason of the core, unless it is REASON_NONE. */
void agent_add_core(const struct agent *agent, json_t *reasons, enum coord_reason reason);

/* --- status_open.c: chains without a pause --- */

/* Returns the JSON keys that `turns` adds or replaces on an ordinary Cosmos SDK chain: the queue of
 * all live validators (the open draw, coord/open.h), and this one's permit and position. The draw
 * among joins is still reported, since programs read its floor and live count. */
json_t *agent_open_draw_turns_json(const struct agent *agent);
/* Returns {"open_draw": ...}, the latest draw of permits on an ordinary Cosmos SDK chain without
 * its queue, or null before the first draw. Returns NULL on a chain that can pause validators. */
json_t *agent_boundary_json(const struct agent *agent);
/* Returns the JSON keys that the live page adds on an ordinary Cosmos SDK chain: the queue, the
 * permit, and the blocks left before jail. Returns NULL on other chains, and before the agent is
 * ready. */
json_t *agent_open_draw_page_json(const struct agent *agent);
/* Decides `ok-to-stop` on an ordinary Cosmos SDK chain. Returns a sentence that says why the node
 * can stop, or NULL after adding the reasons against it to `reasons`. */
const char *agent_open_draw_judge_stop(const struct agent *agent, int64_t expected_ms,
                                       json_t *reasons);
/* Writes the gauges of turns on an ordinary Cosmos SDK chain: position, permit, blocks left before
 * jail, and the voting power that is down and may be. It writes none on a chain that can pause
 * validators. */
void agent_open_draw_write_metrics(const struct agent *agent, struct metrics *metrics);

#endif
