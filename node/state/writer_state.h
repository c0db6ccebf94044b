/* What the writer of the vitals (node/vitals/writer.h) needs in order to ask. Other parts read only
 * `empty_block_ms`. All of it starts as zero, and times are from zclock_mono(). */
#ifndef STAGGER_NODE_STATE_WRITER_STATE_H
#define STAGGER_NODE_STATE_WRITER_STATE_H

#include "coord/vitals.h"

#define WITNESS_PEERS_MAX 64
#define WITNESS_OWN_IDS_MAX 48

struct agent;

/* How a question for the node's heights has ended. */
enum heights_news {
    HEIGHTS_NOT_TOLD,
    HEIGHTS_FELL_SILENT, /* its application has answered the question before */
    HEIGHTS_TOLD,
    HEIGHTS_TOLD_ANEW, /* the previous ones were no longer fresh */
};

/* A peer of the node or of a member of its group that is not the operator's own. */
struct outside_peer {
    uint64_t id; /* a hash of its node id */
    uint64_t height;
    int64_t heard_ms;
    bool is_by_member;
    bool is_in_timed_step;
};

struct writer_witnesses {
    struct outside_peer peers[WITNESS_PEERS_MAX];
    uint64_t own_ids[WITNESS_OWN_IDS_MAX];
    uint32_t own_id_count;
    uint64_t peers_ticket, others_ticket, count_ticket;
    int64_t count_asked_ms;
    int64_t config_ms; /* when config.toml was read */
};

struct writer_questions {
    uint64_t status_ticket, heights_ticket;
    bool were_heights_fresh, was_application_silent; /* when the heights were asked for */
    int64_t version_due_ms;
    uint64_t votes_mark; /* of the latest question for its votes that the node has answered */
    void (*heights_listener)(struct agent *agent, enum heights_news news);
};

struct writer_commits {
    uint64_t ticket, latest_ticket;
    int64_t asked_ms, latest_asked_ms;
    struct dated_block block; /* whose signatures are asked for, or were last */
};

struct vitals_writer {
    struct writer_questions questions;
    struct writer_commits commits;
    struct writer_witnesses witnesses;
    bool is_left_alone;
    int64_t empty_block_ms; /* how long config.toml lets the chain wait for a transaction */
    int64_t regular_gap_ms; /* the longest between the latest blocks if they were regular, or 0 */
    /* The process of this run, for a driver that does not see it; 0: none was seen. */
    int pid;
    uint64_t pid_run;
    struct { /* what vitals.json has */
        bool exists;
        struct vitals_outage outage;
        struct vitals_halt halt;
    } file;
};

#endif
