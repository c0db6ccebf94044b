/* The only writer of the vitals (coord/vitals.h). It lives as long as the agent, in every mode.
 *
 *     writer.c      passes each event on, with the time
 *     facts.c       what only the agent can know
 *     driver.c      starts, stops and exits
 *     questions.c   hears every answer of the node, whoever has asked, and asks if no one does
 *     commits.c     the validator's signatures
 *     sources.c     asks the node's peers and chain.others; witness.c weighs them
 *     file.c        vitals.json
 *
 * The guard reads the node's log and files, and passes what it finds to writer_take_event(). */
#ifndef STAGGER_NODE_VITALS_WRITER_H
#define STAGGER_NODE_VITALS_WRITER_H

#include "coord/vitals_event.h"
#include "node/state/state.h"

/* --- writer.c --- */

/* Begins to listen to the node, and recalls what the previous agent has stored. */
void writer_open(struct agent *agent);

/* Brings the vitals up to date, asks what is due, and saves them. Call it first in each beat.
 * `is_left_alone` means that no work of the agent's would explain an exit of the node. */
void writer_poll(struct agent *agent, bool is_left_alone);

/* Adds the time to the event, and passes it to the vitals. */
void writer_take_event(struct agent *agent, struct vitals_event event);

/* Does the same for news from this answer of the node, which an earlier run can have given. */
void writer_take_answer(struct agent *agent, const struct rpc_answer *answer,
                        struct vitals_event event);

/* --- facts.c --- */

/* Passes on the agent's present facts. Call it when the feed has news. */
void writer_refresh_facts(struct agent *agent);

/* --- driver.c --- */

/* Passes on what the driver sees, if that has changed. */
void writer_follow_driver(struct agent *agent);

/* Does the same from the driver's report, whose `health` can be older than its present one. Returns
 * whether that report is about an exit. */
bool writer_take_report(struct agent *agent, enum runtime_health health);

/* Notes that the start gate has let the node start. */
void writer_take_start(struct agent *agent);

/* Notes how a driver's step has ended, which began at `began_ms`. */
void writer_take_step(struct agent *agent, enum coord_step_kind step, bool ok, int64_t began_ms);

/* Returns whether the node's process is seen although its driver sees none. */
bool writer_sees_process(const struct agent *agent);

/* --- questions.c --- */

/* Asks the node for its status, unless the writer's own question is open. */
void writer_ask_status(struct agent *agent);

/* Asks the node for its version and its executed block, and then for its stored one. */
void writer_ask_heights(struct agent *agent);

/* Asks only for the stored one, since the application can hang for as long as a migration lasts. */
void writer_ask_stored_height(struct agent *agent);

/* Drops that question, and the heights that the node has told. They are from before some news. */
void writer_outdate_heights(struct agent *agent);

/* Sets who hears the end of each question for the heights; it can be NULL. */
void writer_listen_to_heights(struct agent *agent,
                              void (*listener)(struct agent *agent, enum heights_news news));

bool writer_awaits_heights(const struct agent *agent);

/* Returns whether a question for the node's status or its signatures is open. */
bool writer_awaits_node(const struct agent *agent);

/* Passes on the validator's vote in the roll call, which can be NULL. `is_halt_likely` means that
 * the chain is believed to have halted. */
void writer_take_votes(struct agent *agent, const json_t *call, bool is_halt_likely);

/* --- commits.c --- */

/* Takes in the latest block of the feed's view. `is_new` means that it was seen to arrive. */
void writer_take_block(struct agent *agent, const struct view *view, bool is_new);

/* --- sources.c --- */

/* Asks the node's peers and the nodes of chain.others for their heights, unless that was done in
 * the last seconds. On a chain that rests they are otherwise asked only seldom. */
void writer_ask_others(struct agent *agent);

/* Asks the node for its peers' heights at once, unless that question is open. */
void writer_ask_peers(struct agent *agent);

bool writer_awaits_others(const struct agent *agent);

/* Returns whether they were asked lately, so that the peers of the group's members are wanted. */
bool writer_wants_peer_heights(const struct agent *agent);

/* --- file.c --- */

/* Takes over the outage that a release without vitals.json has kept only as an alert. It does
 * nothing if that file exists. */
void writer_adopt_outage(struct agent *agent, struct instant since);

#endif
