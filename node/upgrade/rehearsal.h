/* The three parts of the rehearsal of KIRA's upgrades with a halt, and what follows from their
 * results (coord/UPGRADE.md, "The rehearsal").
 *
 *     a copy of the data --> EXPORT --+--> NEW_VERSION   fork: from the new genesis
 *                                     |                  switch: after the old one has halted
 *                                     +--> RETURN        the old version, from the return's genesis
 *
 *     rehearsal_parts.c    runs them, in `stagger upgrade rehearse`
 *     rehearsal_copy.c     makes the home for the export
 *     rehearsal_report.c   draws the conclusions, and puts them into words and JSON
 *     rehearse.c           lets the agent run that command, and keeps the results
 *
 *   R1 no binary gets this host's keys, signing state, settings or paths. */
#ifndef STAGGER_NODE_UPGRADE_REHEARSAL_H
#define STAGGER_NODE_UPGRADE_REHEARSAL_H

#include "node/genesis/rehearsal_result.h"

enum rehearsal_part {
    REHEARSAL_EXPORT,
    REHEARSAL_NEW_VERSION,
    REHEARSAL_RETURN,
    REHEARSAL_PART_COUNT,
};

struct rehearsal {
    bool is_switch;
    bool
        is_rolling; /* no halt comes that could be tried, so the binaries are tried as for a fork */
    struct rehearsal_result parts[REHEARSAL_PART_COUNT];
    uint64_t disk_bytes; /* the most that it has taken; only the process that runs it knows */
};

/* --- rehearsal_parts.c, rehearsal_copy.c --- */

/* All strings are borrowed. */
struct rehearsal_setup {
    const char *name;           /* of the upgrade */
    const char *home;           /* the node's */
    const char *before, *after; /* the old and the new binary, as genesis/program.h takes them */
    bool is_confined;           /* the new one is a file that the operator has not accepted */
    const char *scratch;        /* the worker's folder (genesis/scratch.h) */
};

#define REHEARSAL_EXPORT_FILE "export.json" /* in that folder, once the export has passed */

/* Runs a part after the earlier ones, and stores its result. The export corrects the kind, if the
 * state has a plan of that name. */
void rehearsal_run_part(const struct rehearsal_setup *setup, enum rehearsal_part part,
                        struct rehearsal *rehearsal);

/* The agent's rehearsal of a fork begins with a line of this and the release, which can be
 * empty. */
#define REHEARSAL_RELEASE "release:"

/* Asks the new binary which release its genesis names. Returns a new string, or NULL if it does not
 * tell, or cannot be run here. */
json_t *rehearsal_ask_release(const struct rehearsal_setup *setup);

/* Creates the home `copy` with the genesis and the application's data of the node in `home`, which
 * can be running. */
MUST_CHECK bool rehearsal_copy_home(const char *home, const char *copy, struct fault *fault);

/* --- rehearsal_report.c --- */

struct rehearsal_text {
    char text[2 * FAULT_MAX];
};

/* Returns the part's name for people, such as "new version", and its key in JSON. */
const char *rehearsal_name_part(enum rehearsal_part part);
const char *rehearsal_get_key(enum rehearsal_part part);

/* Returns the failed part because of which this host is not ready, or REHEARSAL_PART_COUNT. */
enum rehearsal_part rehearsal_find_blocker(const struct rehearsal *rehearsal);
/* Returns the result on which this host's fallback rests. */
const struct rehearsal_result *rehearsal_get_fallback(const struct rehearsal *rehearsal);
bool rehearsal_is_running(const struct rehearsal *rehearsal);

/* Returns the text of a result, with the command that removes its obstacle if there is one. */
struct rehearsal_text rehearsal_explain_result(const struct rehearsal_result *result);
/* Returns why this host is not ready and what helps, or "". */
struct rehearsal_text rehearsal_describe_blocker(const struct rehearsal *rehearsal);
/* Returns what has to follow a count that is enough, or "" if the new version has passed. */
struct rehearsal_text rehearsal_qualify_outlook(const struct rehearsal *rehearsal);
/* Returns what has to follow "a fallback is possible", or "" if the return has passed. */
struct rehearsal_text rehearsal_qualify_fallback(const struct rehearsal *rehearsal);
/* Returns one sentence on the whole rehearsal. */
struct rehearsal_text rehearsal_summarize(const struct rehearsal *rehearsal);

/* Returns a new object with the key `kind`, and one for each part. */
json_t *rehearsal_to_json(const struct rehearsal *rehearsal);
struct rehearsal rehearsal_from_json(const json_t *object);

#endif
