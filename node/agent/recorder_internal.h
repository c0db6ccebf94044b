/* What the files of the recorder share (recorder.h).
 *
 * Times are of recorder_now_ms(), which a step of the host's clock does not move. The exceptions
 * are the times of blocks, which are Unix time by their headers. */
#ifndef STAGGER_NODE_AGENT_RECORDER_INTERNAL_H
#define STAGGER_NODE_AGENT_RECORDER_INTERNAL_H

#include "node/agent/recorder.h"
#include "node/base/identity.h"
#include "node/base/json_value.h"
#include "node/binary/digest.h"
#include "node/events/events.h"

enum work_place {
    WORK_CURRENT,
    WORK_NEXT_RESTART, /* it waits for its turn */
    WORK_NEXT_MAINTENANCE,
    WORK_ON_TRIAL, /* a patch that has its result, and can still be undone */
    WORK_PLACE_COUNT,
};

/* A piece of work. */
struct piece {
    json_t *result;      /* the keys of its result so far; NULL: there is no such work */
    uint64_t request_id; /* coord/request.h; 0: none */
    int64_t began_ms;
    int64_t step_count; /* the steps and failures that are recorded */
    bool has_touched_node;
    bool has_started_node;
    bool has_worked; /* the node has given evidence since the latest step */
    bool has_restored;
    bool is_plain_restart;  /* its latest step was no part of a turn or an upgrade */
    uint32_t failure_gist;  /* text_gist() of its latest failure */
    enum coord_state state; /* of the turn, when the recorder last looked */
    /* These are of zclock_mono(), and are not saved. */
    int64_t step_ms; /* when its latest step began; 0: before this agent's start */
    int64_t over_ms; /* since when only its last blocks are awaited */
};

/* How well a problem says why there is an incident. The numbers are stored. */
enum cause_rank {
    RANK_NONE,
    RANK_SYMPTOM,     /* such as missing signatures */
    RANK_GLIMPSE,     /* the vitals have shown it, and no problem was listed */
    RANK_NODE_STATE,  /* the node is down or hangs */
    RANK_UNSEEN_STOP, /* it has stopped while no agent ran */
    RANK_REASON,      /* such as a full disk */
};

struct incident_record {
    json_t *end; /* the keys of its last event so far; NULL: there is no incident */
    enum cause_rank rank;
    bool is_paged; /* a problem of it has been critical */
    bool has_node_stopped;
    bool is_announced; /* it has cost something, and its first event is written */
    bool is_inherited; /* an earlier agent has begun its record */
    int64_t since_ms;
    uint64_t since_height; /* the latest block before it; 0: only its time tells that */
    int64_t until_ms;      /* 0: it lasts. Otherwise only its last blocks are awaited */
    uint64_t until_height;
};

/* What the last commit of a block has of the validator. */
struct counted_block {
    uint64_t height;
    int64_t time_ms;
    enum { VOTE_GIVEN, VOTE_MISSED, VOTE_NOT_DUE } vote;
    bool is_from_gap;
};

/* The blocks between the counted ones and the feed's. They are not saved, since a new agent finds
 * its own gap. */
struct block_gap {
    uint64_t end;     /* the gap is closed once the block of this height is counted */
    int64_t until_ms; /* the time of the block after it */
    uint64_t ticket;
    /* These are about the commit that is being asked for. */
    uint32_t endpoint, failures;
    bool has_own_node_failed;
    struct counted_block block;
    struct hash set; /* of its validators */
    uint32_t page;
    /* These outlast that commit. */
    uint32_t failed_others; /* the first so many nodes of chain.others are not asked again */
    struct hash known_set;  /* the latest set of which `is_in_known_set` is known */
    bool is_in_known_set;
};

/* The incident or the work that has cost a block, by its id. Both are 0 if none has. */
struct payer {
    int64_t incident, work;
};

/* Consecutive blocks without the validator's vote, for which no payer is known yet. */
struct silent_run {
    int64_t missed, out_ms;
    int64_t since_ms; /* of its first block; 0: there is no run */
};

struct block_count {
    uint64_t height; /* the latest block whose last commit is counted; 0: none */
    int64_t time_ms; /* of that block. Without a height: the counts since then were lost */
    bool is_member, is_missed;
    struct payer payer; /* of that block */
    struct silent_run run;
    int64_t watched_ms;   /* until when the agent has seen all blocks */
    int64_t last_miss_ms; /* of the latest missed block that this agent has counted */
    /* These are in no event yet, and in no result of the work in progress. */
    int64_t missed, missed_since_ms;
    struct payer missed_by;
    int64_t signed_count, due_count, due_since_ms;
    struct block_gap gap;
};

/* What has become of the node that the previous agent has left running. */
enum unseen_stop { UNSEEN_NOTHING, UNSEEN_NODE_STOP, UNSEEN_HOST_DOWN };

struct node_record {
    int64_t down_ms; /* since when the node is down; 0: it is not */
    /* Until when the previous agent knew it to be down; 0: this one has seen that itself. */
    int64_t unwatched_ms;
    /* The time at which a previous agent began a stop whose end it has not seen;
     * 0 if the node outlived it. */
    int64_t unwatched_stop_ms;
    int64_t stop_ms; /* when this agent began the stop that is in progress; 0: there is none */
    int64_t opened_ms, answered_ms; /* this agent's start, and the first answer after that */
    enum unseen_stop unseen_stop;
    struct identity process; /* pid 0: none is known since the node was down */
    char name[RUNTIME_TARGET_MAX];
    char reported[64];
    struct digest digest;
};

struct recorder {
    int64_t clock_base_ms; /* recorder_now_ms() minus zclock_mono() */
    struct piece works[WORK_PLACE_COUNT];
    struct incident_record incident;
    int64_t last_id;      /* of a piece of work or an incident */
    int64_t version_ms;   /* zclock_mono() when a beat last looked at the version, */
    int64_t upgrade_ms;   /* and at the upgrade */
    uint64_t last_serial; /* of the latest command whose request is recorded */
    bool is_first_start;  /* there is no earlier record, and the node has yet to be seen working */
    struct block_count blocks;
    struct node_record node;
    /* The latest works that have ended before their blocks were read: work, since_ms, until_ms, in
     * Unix time. */
    json_t *unread_works;
    json_t *upgrades; /* those that are not final, each with the changes that are recorded */
    json_t *problems; /* those that are open, by code and subject */
    json_t *recent;   /* the latest events */
    uint64_t event_count;
    size_t unwritten_count; /* the last ones of `recent` */
    bool has_changed;       /* since the open things were saved */
    int64_t saved_ms;       /* zclock_mono() */
};

/* --- recorder.c --- */

/* Returns the time by a clock that began as Unix time, and has only run since. */
int64_t recorder_now_ms(const struct recorder *recorder);
/* Convert between that clock and the present Unix time. */
int64_t recorder_to_unix_ms(const struct recorder *recorder, int64_t time_ms);
int64_t recorder_from_unix_ms(const struct recorder *recorder, int64_t unix_ms);

/* Returns a new id for a piece of work or an incident. */
int64_t recorder_make_id(struct recorder *recorder);
/* Adds type, time and height to the fields, and records them. It takes the reference. */
void recorder_write_event(struct agent *agent, const char *type, json_t *fields);
/* Saves what is open, if that has changed. */
void recorder_save(struct agent *agent);
/* Returns the key `quote` for words of the node's driver, or NULL if they are empty. */
json_t *recorder_build_quote_json(const char *text);
/* Adds to a number of the object. */
void recorder_add_number(json_t *object, const char *key, int64_t more);

/* --- recorder_file.c --- */

/* Fills a new recorder from EVENTS_OPEN_FILE, and returns the key `why` of the agent's start. */
const char *recorder_load_file(struct agent *agent);
void recorder_save_file(struct agent *agent, bool is_stopped);

/* --- recorder_work.c --- */

/* Gives the facts of a request the id of their work, which then waits in `place`. */
void recorder_queue_work(struct agent *agent, enum work_place place, json_t *facts);
/* Does the same for a restart that begins now, or joins the work in progress. */
void recorder_join_or_begin_work(struct agent *agent, json_t *facts);
void recorder_follow_work(struct agent *agent);
/* Ends the waiting work whose request is gone. */
void recorder_drop_waiting_work(struct agent *agent);
/* Records a failure of the work in progress, unless it repeats the previous one. */
void recorder_note_failure(struct agent *agent, const char *step, const char *text);
/* Returns the result so far of the work that has taken the node down, or NULL. */
json_t *recorder_find_costly_work(const struct recorder *recorder);

/* --- recorder_incident.c --- */

/* Begins and ends the record of an incident, by the answer in agent->alarm.incident. */
void recorder_follow_incident(struct agent *agent);
/* Takes the cause and the penalty of the incident from the present problems. */
void recorder_find_cause(struct agent *agent, const struct concerns *all);
/* Returns whether the block was made during the incident. */
bool recorder_is_in_incident(const struct agent *agent, const struct counted_block *block);
/* Lets the incident begin no later than a block of this time. */
void recorder_extend_incident(struct agent *agent, int64_t block_ms);
/* Writes the first event of the incident, unless that is done. */
void recorder_announce_incident(struct agent *agent);
/* Records an incident that only this run shows, and that was over at the block time `until_ms`.
 * Returns its id. */
int64_t recorder_write_past_incident(struct agent *agent, const struct silent_run *run,
                                     int64_t until_ms);

/* --- recorder_upgrade.c --- */

/* Records how far each upgrade has come, from its plan to its verdict. Outside an upgrade it looks
 * only every few seconds, unless `is_forced`. */
void recorder_follow_upgrades(struct agent *agent, bool is_forced);

/* --- recorder_node.c --- */

void recorder_follow_node(struct agent *agent);
/* Records the starts of the node that no agent has seen. Count the blocks first. */
void recorder_find_unseen_starts(struct agent *agent);
/* Returns whether and how the node has stopped unseen between these two times. */
enum unseen_stop recorder_find_unseen_stop(const struct agent *agent, int64_t since_ms,
                                           int64_t until_ms);
/* Records that the node is down, unless that is known. `quote` can be "". */
void recorder_note_node_down(struct agent *agent, const char *why, const char *quote);
/* Adds the time for which the node has been down so far to the result of the current work. */
void recorder_add_downtime(const struct recorder *recorder);
/* Looks at the installed version, and hashes its binary if that has changed. */
void recorder_look_at_version(struct agent *agent);
/* Returns that version as a new object. */
json_t *recorder_build_version_json(const struct recorder *recorder);

/* --- recorder_blocks.c --- */

/* Counts the block after the latest counted one. */
void recorder_count_block(struct agent *agent, const struct counted_block *block);
/* Records the blocks up to this one, which was made at `until_ms`, as not seen. */
void recorder_skip_blocks(struct agent *agent, uint64_t height, int64_t until_ms);
/* Continues the count with the first block of a new chain. */
void recorder_begin_chain(struct agent *agent, uint64_t first);
/* Gives the incident the run of blocks that has no payer. */
void recorder_adopt_run(struct agent *agent);
/* Records the missed blocks that are in no event or result, once that is due or `is_forced`. */
void recorder_write_misses(struct agent *agent, bool is_forced);
/* Does the same for the number of signed blocks, unless some work or an incident is open. */
void recorder_write_signed(struct agent *agent, bool is_forced);
/* Keeps the blocks of this ending work from the next one, if they have not been read yet. */
void recorder_note_unread_work(struct agent *agent, const struct piece *work);
/* Returns whether all blocks are counted, and the latest one was not missed. */
bool recorder_is_count_complete(const struct agent *agent);

/* --- recorder_gap.c --- */

/* Asks for the next commit of the gap, if a node can answer. */
void recorder_read_gap(struct agent *agent);
/* Drops the open question about the gap, and the gap itself. */
void recorder_forget_gap(struct agent *agent);
/* Returns whether blocks before those of the feed have yet to be counted. */
bool recorder_has_gap(const struct recorder *recorder);
/* Returns whether a node is being asked for them. */
bool recorder_is_reading_gap(const struct recorder *recorder);

#endif
