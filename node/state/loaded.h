/* Compares what is on the disk with what the running node has loaded. A restart of the agent leaves
 * the node running, so an operator can believe that an edit is in effect when it is not.
 *
 *     a new process answers --> its settings and binary, as of its start --> DIR/loaded
 *     each poll:                the same, as they are now ----------------> the differences
 *
 * Contents are compared, so a file that was only touched is no change. Comments do not count, nor
 * does the mempool's size that an upgrade sets for a while. A file that was written between the
 * node's start and the agent's first look at that process counts as changed, except for a
 * config.toml that the agent has seen with the same contents before the start.
 *
 * A node whose process the agent cannot see, as from a different container, is not compared. */
#ifndef STAGGER_NODE_STATE_LOADED_H
#define STAGGER_NODE_STATE_LOADED_H

#include <limits.h>

#include "node/base/identity.h"
#include "node/settings/settings.h"

enum loaded_part {
    LOADED_CONFIG,
    LOADED_APP,       /* app.toml, without the halts */
    LOADED_ARGUMENTS, /* process.args */
    LOADED_VERSION,   /* the current binary in cosmovisor's folders */
    LOADED_PROGRAM,   /* the file that the process was started from */
    LOADED_PART_COUNT,
};

enum loaded_halt { LOADED_HALT_HEIGHT, LOADED_HALT_TIME, LOADED_HALT_COUNT };

#define LOADED_UNKNOWN UINT64_MAX /* it was written after the start, before the agent looked */

struct loaded_values {
    uint64_t parts[LOADED_PART_COUNT]; /* fingerprints; 0: it cannot be read */
    uint64_t halts[LOADED_HALT_COUNT]; /* 0: none */
};

/* What the agent has seen of config.toml while it knew no process. */
struct loaded_config {
    uint64_t fingerprint;
    int64_t written_ns; /* the file's latest write; Unix time */
    int64_t changed_ms; /* the latest write that has changed the fingerprint; Unix time */
};

/* All zero: nothing was looked at yet. */
struct loaded {
    struct identity process; /* pid 0: none is known, and the values are all zero */
    struct loaded_values running, on_disk;
    struct loaded_config config;
    uint64_t stamp;  /* of the settings files, when `on_disk` was read */
    int64_t read_ms; /* of that; zclock_mono() */
    int64_t searched_ms, polled_ms;
    bool has_read_record;
};

/* Finds the node's process, and reads what has changed on the disk. `dir` is the agent's, and
 * `first_pid` the process that the driver has started, or 0. */
void loaded_poll(struct loaded *loaded, const struct settings *settings, const char *dir,
                 int first_pid, bool answers);

bool loaded_has_changed(const struct loaded *loaded, enum loaded_part part);

/* Writes the file on this host from which a supervisor has started the known process. Returns false,
 * and leaves `path`, if there is none. */
bool loaded_find_program(const struct loaded *loaded, const struct settings *settings,
                         char path[PATH_MAX]);

/* Returns "halt-height" or "halt-time". */
const char *loaded_name_halt(enum loaded_halt halt);

#endif
