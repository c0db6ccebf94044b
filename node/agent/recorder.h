/* The recorder turns what the agent does and sees into events (node/events/events.h).
 *
 *     requests, refusals          recorder_request.c
 *     work, its steps and result  recorder_work.c
 *     the node and its version    recorder_node.c
 *     incidents and their causes  recorder_incident.c
 *     the stages of an upgrade    recorder_upgrade.c
 *     missed and signed blocks    recorder_blocks.c
 *     blocks that no agent saw    recorder_gap.c
 *     the agent, problems         recorder.c
 *     what is still open          recorder_file.c
 *
 * A piece of work is one restart, patch, rollback, maintenance or upgrade, from its request to its
 * result. What has begun and not ended is saved, so that the next agent continues to count.
 *
 * The recorder only watches: nothing that the agent decides depends on it. Each function does
 * nothing for an agent that has no recorder. */
#ifndef STAGGER_NODE_AGENT_RECORDER_H
#define STAGGER_NODE_AGENT_RECORDER_H

#include "node/agent/desk.h"
#include "node/notify/message.h"

/* Record the agent's start and its stop. Call the first once the agent's folder is its own. */
void recorder_open(struct agent *agent);
void recorder_close(struct agent *agent);

/* Records what has changed in the agent's state. Call it before a waiting command is answered. */
void recorder_poll(struct agent *agent);
/* Does the same, and what needs time or the disk. Call it each second, and not within a request. */
void recorder_beat(struct agent *agent);

/* Records a request that the core is about to obey. */
void recorder_take_request(struct agent *agent, const struct agent_request *request);
/* Records a request for a restart that begins now, without the core. */
void recorder_take_restart(struct agent *agent, const struct agent_request *request);
/* Notes the id that the latest request for a restart has got (coord/request.h). */
void recorder_take_request_id(struct agent *agent, uint64_t id);
/* Records a command's refusal, or its request unless that is recorded. It ignores questions. */
void recorder_take_answer(struct agent *agent, const struct agent_request *request,
                          const json_t *answer);

/* Record that the step in agent->owner.doing begins, and that it ends. */
void recorder_begin_step(struct agent *agent);
void recorder_end_step(struct agent *agent, bool ok, const char *text);
/* Records that the node has exited by itself, as its driver words it. */
void recorder_take_exit(struct agent *agent, const char *text);

/* Records what the end of a snapshot has freed. It takes the reference. */
void recorder_take_freed_room(struct agent *agent, json_t *facts);

/* Counts the blocks of the feed's view that are not counted yet. */
void recorder_count_blocks(struct agent *agent);
/* Records the problems from the level warning up that have begun, got worse or ended. */
void recorder_take_concerns(struct agent *agent, const struct concerns *all);

/* Returns how many events this agent has recorded. */
uint64_t recorder_count_events(const struct agent *agent);
/* Returns a new array of the events since that count, as far as they are still in memory. */
json_t *recorder_list_events_since(const struct agent *agent, uint64_t count);
/* Returns a new array of the events that could not be written yet. */
json_t *recorder_list_unwritten_events(const struct agent *agent);
/* Returns who has asked for the restart or patch that waits or is in progress, and why, as a new
 * object; or NULL. */
json_t *recorder_describe_request(const struct agent *agent);
/* Returns the SHA-256 of the node's binary or image in lower case, or "" if it is not known. */
const char *recorder_get_sha256(const struct agent *agent);

#endif
