/* What the files of the recorder share (recorder.h). Times are Unix time. */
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
    int64_t step_count;  /* the steps and failures that are recorded */
    bool has_touched_node;
    bool has_restored;
    bool is_plain_restart;  /* its latest step was no part of a turn or an upgrade */
    uint32_t failure_gist;  /* text_gist() of its latest failure */
    enum coord_state state; /* of the turn, when the recorder last looked */
    int64_t over_ms;        /* since when only its last blocks are awaited; it is not saved */
};

/* Blocks that were made during some work, and that the feed has not read. */
struct block_gap {
    uint64_t next, end; /* the commits from `next` up to, but without, `end` are not counted */
    int64_t since_ms, until_ms;
    uint32_t failures;
    uint64_t ticket;
};

struct block_count {
    uint64_t height; /* the latest block whose last commit is counted; 0: none */
    int64_t time_ms; /* of that block */
    bool is_member, is_missed;
    int64_t watched_ms; /* until when the agent has seen all blocks */
    int64_t missed;     /* outside any work, and not in an event yet */
    int64_t missed_since_ms;
    int64_t missed_in_work; /* the id of the ended work that has cost those; 0: none has */
    int64_t last_miss_ms;   /* of the latest missed block that this agent has counted */
    struct block_gap gap;
};

struct node_record {
    int64_t down_ms; /* since when the node is down; 0: it is not */
    /* Until when the previous agent knew it to be down; 0: this one has seen that itself. */
    int64_t unwatched_ms;
    /* The time at which a previous agent began a stop whose end it has not seen;
     * 0 if the node outlived it. */
    int64_t unwatched_stop_ms;
    int64_t stop_ms; /* when this agent began the stop that is in progress; 0: there is none */
    int64_t opened_ms, answered_ms; /* this agent's start, and the first answer after that */
    struct identity process;        /* pid 0: none is known since the node was down */
    char name[RUNTIME_TARGET_MAX];
    char reported[64];
    struct digest digest;
};

struct recorder {
    struct piece works[WORK_PLACE_COUNT];
    int64_t last_work_id;
    int64_t version_ms;   /* zclock_mono() when a beat last looked at the version */
    uint64_t last_serial; /* of the latest command whose request is recorded */
    struct block_count blocks;
    struct node_record node;
    /* The latest works that have ended before their blocks were read: work, since_ms, until_ms. */
    json_t *unread_works;
    json_t *problems; /* those that are open, by code and subject */
    json_t *recent;   /* the latest events */
    uint64_t event_count;
    size_t unwritten_count; /* the last ones of `recent` */
    bool has_changed;       /* since the open things were saved */
    int64_t saved_ms;       /* zclock_mono() */
};

/* --- recorder.c --- */

/* Adds type, time and height to the fields, and records them. It takes the reference. */
void recorder_write_event(struct agent *agent, const char *type, json_t *fields);
/* Saves what is open, if that has changed. */
void recorder_save(struct agent *agent);
/* Returns the key `quote` for words of the node's driver, or NULL if they are empty. */
json_t *recorder_build_quote_json(const char *text);
/* Adds to a number of the object. */
void recorder_add_number(json_t *object, const char *key, int64_t more);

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

/* --- recorder_node.c --- */

void recorder_follow_node(struct agent *agent);
/* Records the starts of the node that no agent has seen. Count the blocks first. */
void recorder_find_unseen_starts(struct agent *agent);
/* Records that the node is down, unless that is known. `quote` can be "". */
void recorder_note_node_down(struct agent *agent, const char *why, const char *quote);
/* Adds the time for which the node has been down so far to a result. */
void recorder_add_downtime(const struct recorder *recorder, json_t *result);
/* Looks at the installed version, and hashes its binary if that has changed. */
void recorder_look_at_version(struct agent *agent);
/* Returns that version as a new object. */
json_t *recorder_build_version_json(const struct recorder *recorder);

/* --- recorder_blocks.c --- */

/* Records the blocks that were missed outside any work, once that is due or `is_forced`. */
void recorder_write_misses(struct agent *agent, bool is_forced);
/* Asks the node for the next commit of the gap, if it can answer. */
void recorder_read_gap(struct agent *agent);
/* Records the rest of the gap as not seen. */
void recorder_give_up_gap(struct agent *agent);
/* Keeps the blocks of this ending work from the next one, if they have not been read yet. */
void recorder_note_unread_work(struct agent *agent, const json_t *result);
/* Returns whether blocks of the time before this agent's start are still being read. */
bool recorder_is_reading_gap(const struct recorder *recorder);
/* Returns whether all blocks are counted, and the latest one was not missed. */
bool recorder_is_count_complete(const struct agent *agent);

#endif
