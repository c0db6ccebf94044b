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
struct query_plan plan_whole(const struct chain_driver *chain, const struct query_plan *plan);
/* Converts the plan of an unsent proposal to the form that plan_whole() returns. */
struct query_plan plan_of_request(const struct chain_driver *chain, const struct tx_plan *plan);

/* The chain's state against which a plan is checked. Unknown values are 0 or "". */
struct plan_scene {
    const struct chain_driver *chain;
    bool scheduled; /* the plan was accepted, so it stays due until the chain halts for it */
    const char *chain_id;
    int64_t height, now_s;
    int64_t enacted_s;             /* the earliest time at which the proposal takes effect */
    const char *home;              /* of this node; NULL: unknown */
    const struct query_plan *next; /* the scheduled plan; NULL: unknown */
};

/* Returns the earliest Unix time at which a proposal takes effect: the later of `time_s` and the
 * time of the block at `height`. */
int64_t plan_enacted_s(struct session *session, int64_t time_s, int64_t height);

/* Computes the rollback_checksum for a plan with this upgrade time from the genesis in `home`.
 * Returns false if no genesis can be read. */
bool plan_rollback(const char *home, int64_t time_s, char digits[HEX_TEXT(HASH_SIZE)]);

/* Returns a new JSON array with one sentence for each thing that looks wrong in the plan. */
json_t *plan_doubts(const struct query_plan *plan, const struct plan_scene *scene);

/* Returns what an upgrade of this kind (chain_upgrade_kind()) does to the chain, as the rest of a
 * sentence that begins "the chain". */
const char *plan_effect(const char *kind);

/* Calls `tell` for the proposal's title, description and memo, unless they are empty. */
typedef void plan_word(void *owner, const char *label, const char *text);
void plan_words(const struct query_plan *plan, plan_word *tell, void *owner);

/* Writes the three lines that are shown before a vote: the time, the files and the chain ids. */
#define PLAN_LINES 3
#define PLAN_LINE_MAX 1024
void plan_summary(const struct query_plan *plan, const struct plan_scene *scene,
                  char lines[PLAN_LINES][PLAN_LINE_MAX]);

/* Formats a Unix time as "2026-12-24T18:00:00Z", or as "a time that never comes" if it is out of
 * range. Returns `text`. */
const char *plan_moment(int64_t time_s, char text[UTC_TEXT_MAX]);

/* Returns a new JSON array of the plan's files: id, version, full checksum and url. */
json_t *plan_files_json(const struct query_plan *plan);

/* --- missing YES votes --- */

/* Counts the YES votes on a proposal. */
uint32_t plan_votes_yes(const struct chain_ballot *ballot);

/* Returns a new JSON array of the validators that can vote and have not voted YES: moniker,
 * account, status and fatal. At the upgrade KIRA removes them all from the set, and removing one
 * that is not in the set stops the chain for good: `fatal` marks those. The array is empty on DCL,
 * where trustees vote, who need not run a validator. */
json_t *plan_votes_json(const struct chain *chain, const struct chain_ballot *ballot);

/* Prints a DANGER warning if any validator in `missing`, from plan_votes_json(), is fatal. `over`
 * means that voting has ended. */
void plan_votes_danger(const json_t *missing, bool over, FILE *out);

#endif
