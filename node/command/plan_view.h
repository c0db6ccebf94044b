/* Describes an upgrade plan before anyone votes on it: its time, its files and checksums, its chain
 * ids, and what looks wrong. It serves both the chain's plans and plans that are not proposed
 * yet. */
#ifndef STAGGER_NODE_COMMAND_PLAN_VIEW_H
#define STAGGER_NODE_COMMAND_PLAN_VIEW_H

#include <jansson.h>

#include "coord/units.h"
#include "node/chain/session.h"
#include "proto/base/encoding.h"
#include "proto/base/utc.h"

/* Returns a copy of the plan whose resources also include the binaries in DCL's `info`. */
struct query_plan plan_view_add_info_binaries(const struct chain_driver *chain,
                                              const struct query_plan *plan);
/* Converts the plan of an unsent proposal to the form that plan_view_add_info_binaries()
 * returns. */
struct query_plan plan_view_from_request(const struct chain_driver *chain,
                                         const struct tx_plan *plan);

/* The chain's state against which a plan is checked. Unknown values are 0 or "". */
struct plan_view_context {
    const struct chain_driver *chain;
    bool scheduled; /* the plan was accepted, so it stays due until the chain halts for it */
    const char *chain_id;
    int64_t height, now_s;
    int64_t enacted_s;               /* the earliest time at which the proposal takes effect */
    const char *home;                /* of this node; NULL: unknown */
    const struct query_plan *next;   /* the scheduled plan; NULL: unknown */
    struct session *session;         /* to ask for more; NULL: offline */
    const struct settings *settings; /* with a session */
};

/* Returns the earliest Unix time at which a proposal takes effect: the later of `time_s` and the
 * time of the block at `height`. */
int64_t plan_view_estimate_enactment_s(struct session *session, int64_t time_s, int64_t height);

/* Computes the rollback_checksum for a plan with this upgrade time from the genesis in `home`.
 * Returns false if no genesis can be read. */
bool plan_view_compute_rollback_checksum(const char *home, int64_t time_s,
                                         char digits[HEX_TEXT(HASH_SIZE)]);

/* Returns a new JSON array with one sentence for each thing that looks wrong in the plan. */
json_t *plan_view_list_warnings(const struct query_plan *plan,
                                const struct plan_view_context *context);

/* Returns what an upgrade of this kind (chain_upgrade_kind()) does to the chain, as the rest of a
 * sentence that begins "the chain". */
const char *plan_view_describe_effect(const char *kind);

/* Calls `tell` with a label and the text for each of the proposal's title, description and memo
 * that is not empty. */
typedef void plan_view_text_handler(void *owner, const char *label, const char *text);
/* Calls tell() with the name and the text of the plan's title, description and memo, unless they
 * are empty. */
void plan_view_list_texts(const struct query_plan *plan, plan_view_text_handler *tell, void *owner);

/* Prints an indented label and its text, unless that is empty. It is a plan_view_text_handler. */
void plan_view_print_field(void *unused, const char *label, const char *text);
/* Prints the plan's files, each with its whole checksum, or else its info; then the `warnings`. */
void plan_view_print_files(const struct query_plan *plan, const json_t *warnings);

/* Writes the three lines that are shown before a vote: the time, the files and the chain ids. */
#define PLAN_VIEW_LINES 3
#define PLAN_VIEW_LINE_MAX 1024
/* Writes three lines that are safe to print: when the upgrade is due, its files, and whether the
 * chain id changes. */
void plan_view_format_summary(const struct query_plan *plan,
                              const struct plan_view_context *context,
                              char lines[PLAN_VIEW_LINES][PLAN_VIEW_LINE_MAX]);

/* Formats a Unix time as "2026-12-24T18:00:00Z", or as "a time that never comes" if it is out of
 * range. Returns `text`. */
const char *plan_view_format_time(int64_t time_s, char text[UTC_TEXT_MAX]);

/* Returns a new JSON array of the plan's files: id, version, full checksum and url. */
json_t *plan_view_list_files(const struct query_plan *plan);

/* --- missing YES votes --- */

/* Counts the YES votes on a proposal. */
uint32_t plan_view_count_yes_votes(const struct chain_ballot *ballot);

/* Returns a new JSON array of the validators that can vote and have not voted YES: moniker,
 * account, status and fatal. At the upgrade KIRA removes them all from the set, and removing one
 * that is not in the set stops the chain for good: `fatal` marks those. The array is empty on DCL,
 * where trustees vote, who need not run a validator. */
json_t *plan_view_list_missing_votes(const struct chain *chain, const struct chain_ballot *ballot);

/* Prints a DANGER warning if a validator without a YES vote is paused or jailed, which stops a KIRA
 * chain for good at the upgrade. `missing` is from plan_view_list_missing_votes(); `over` means
 * that voting has ended. */
void plan_view_warn_of_fatal_votes(const json_t *missing, bool over, FILE *out);

/* Returns whether this validator stops KIRA's chain for good at an upgrade that lacks its YES. */
static inline bool plan_view_is_fatal_without_yes(const struct query_record *record)
{
    return record->status == COORD_IS_PAUSED || record->status == COORD_JAILED;
}

#endif
