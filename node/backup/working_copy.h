/* Keeps a private copy of the settings with which the node has last worked, and prepares the files
 * with which its operator can put them back. The agent itself never does that.
 *
 *     AGENT.DIR/working-settings/config/NAME.toml   as they were, without the agent's own lines
 *                               /arguments          process.args, or the command of the node's unit
 *                               /present-arguments  the same as it is now, while that differs
 *                               /put-back/NAME      the merged file, while NAME differs
 *
 * A merged file has the signer's, the halt's and the mempool's lines as they are now
 * (config_copy.h). The settings can hold secrets, so only the names of files and of those lines leave
 * this folder. */
#ifndef STAGGER_NODE_BACKUP_WORKING_COPY_H
#define STAGGER_NODE_BACKUP_WORKING_COPY_H

#include <limits.h>
#include <sys/types.h>

#include "coord/vitals.h"
#include "node/backup/config_copy.h"
#include "node/problem/problem.h"

#define WORKING_COPY_FOLDER "working-settings"

/* The node's settings as they are now. */
struct working_source {
    const char *dir, *home; /* the agent's and the node's */
    const char *arguments;  /* NULL: they are not known */
    const char *agent_file; /* which has them as process.args, or NULL */
    uint64_t agents_halt;   /* the halt-height that the agent has written, or 0 */
};

/* A kept file that differs now. */
struct working_change {
    char name[VITALS_FILE_NAME_MAX];
    bool is_merged; /* put-back/NAME exists, and would change the present file */
    uid_t uid;
    gid_t gid;
    mode_t mode;
};

struct working_difference {
    struct working_change files[VITALS_FILES_MAX];
    uint32_t file_count;
    struct config_keys staying; /* the lines that differ, and that no merged file changes */
    bool is_agents_folder;      /* HOME/config belongs to the agent's user, who is not root */
    bool have_arguments_changed;
    bool is_agent_file_merged; /* put-back/ has the agent's file with the working arguments */
    bool is_agent_file_back;   /* it has them again, and the agent has yet to read it */
};

/* Returns a number that changes whenever one of the node's settings files does. */
uint64_t working_copy_stamp_source(const struct working_source *source);

/* Sets the files and the arguments of `basis` to what a start would load now. */
void working_copy_read_source(const struct working_source *source, struct vitals_basis *basis);

/* Sets them to those of the copy. */
void working_copy_read_kept(const char *dir, struct vitals_basis *basis);

/* Replaces the copy with the settings with which the run of `basis` has begun. A part that has
 * changed since then is no longer known, unless the copy has it already. */
void working_copy_keep(const struct working_source *source, const struct vitals_basis *basis);

/* Compares the copy with the present settings, and makes the merged files again. */
struct working_difference working_copy_compare(const struct working_source *source);

/* Removes the merged files, which no one keeps up to date while the node works. */
void working_copy_remove_merged(const char *dir);

/* Changes the copy as launch_settings_adapt() has changed the node's files. */
void working_copy_adapt_to_genesis(const char *dir, const char *chain_id);

/* --- working_copy_advice.c --- */

/* Says which files differ, and adds the steps that show and undo that. With `is_conditional` none of
 * them is the command to type. */
void working_copy_advise(const struct working_source *source,
                         const struct working_difference *difference, bool is_conditional,
                         struct problem *problem);

/* Returns the step for the lines that only the operator can change. It is empty if none differs. */
struct advice working_copy_advise_by_hand(const struct working_difference *difference);

#endif
