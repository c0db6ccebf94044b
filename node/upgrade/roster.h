/* The table of all validators: always on KIRA, and in an upgrade on DCL. `upgrade status`, its JSON and
 * the live page show these rows, and add no judgement of their own.
 *
 *     the chain's records and votes --+
 *     each agent's gossip record -----+--> one entry for each validator --> roster_build() --> rows
 *     the answer before a halt -------+
 *
 * Example:
 *
 *     VALIDATOR  VOTE  RUNS       PREPARED   READINESS
 *     ! anna     yes   v0.4.13    v0.4.14    undone
 *         it reports that the node has crashed
 *       carl     yes   not known  not known  not known
 *       bert     yes   v0.4.13    v0.4.14    held
 *
 *   T1 those that need a call come first, and those that are well come last.
 *   T2 what no recent record says is not known, and is never taken for well.
 *   T3 a stranger's words are only in the cells for its name and its versions. */
#ifndef STAGGER_NODE_UPGRADE_ROSTER_H
#define STAGGER_NODE_UPGRADE_ROSTER_H

#include <jansson.h>

#include "node/upgrade/host_failure.h"
#include "node/upgrade/prospect.h"
#include "proto/gossip/host_note.h"

#define ROSTER_KEY "validators"

/* In the order of the table. */
enum roster_level { ROSTER_STOPS_CHAIN, ROSTER_FAILS, ROSTER_CALL, ROSTER_OPEN, ROSTER_WELL };

struct roster_readiness {
    enum roster_level level;
    const char *word; /* static */
};

constexpr char ROSTER_NOT_KNOWN[] = "not known";

struct roster_entry {
    const uint8_t *address; /* borrowed, as is the chain's record, which can be nullptr */
    const struct query_record *record;
    bool is_own;
    struct roster_readiness readiness;
    const char *vote, *consent; /* static; nullptr: none is needed */
    /* These are "" if they are not known. */
    char running[RECORD_SOFTWARE_MAX + 1], prepared[RUNTIME_TARGET_MAX];
    bool is_compared, differs; /* its running version, with that of most */
    bool lacks_version;        /* of a rolling plan, or that is not known */
    bool has_no_binary;
    uint8_t binary[RECORD_BINARY_SIZE];
    unsigned doubts;             /* a bit for each enum prospect_doubt */
    struct host_failure failure; /* only the own row has its words */
};

/* --- roster.c --- */

/* Returns the readiness of a validator with this part in a halt that is ahead. */
struct roster_readiness roster_describe_part(enum outlook_part part);

/* Adds the validator's vote on KIRA's plan, and what follows if it is not a YES. `ballot` is nullptr
 * if the votes are not known. Call it once the entry has its host's readiness. */
void roster_add_vote(struct roster_entry *entry, const struct chain_ballot *ballot);

/* Returns the votes on the proposal that is in its vote, or nullptr. */
const struct chain_ballot *roster_find_open_ballot(const struct chain_facts *facts);

/* Sets `differs` in the compared entries whose running version is known, and is not the most common
 * one. In a tie no version is that, and no entry differs. */
void roster_compare_versions(struct roster_entry *entries, size_t count);

/* Says in the key `validators` which upgrade its rows are about, and on which proposal their votes
 * are unless that is the scheduled plan. Either can be nullptr. It returns `roster`. */
json_t *roster_add_subject(json_t *roster, const char *upgrade,
                           const struct chain_ballot *proposal);

/* Sorts the entries, and returns the key `validators` as a new value (JSON.md). */
json_t *roster_build(struct roster_entry *entries, size_t count);

/* Returns that key with what a node of KIRA tells, or JSON null. */
json_t *roster_build_from_node(const struct chain_facts *facts);

/* --- roster_reports.c --- */

/* Returns that key with what the agents report, or JSON null on DCL without an upgrade, and on any
 * chain but these two. */
json_t *roster_collect(const struct agent *agent, const struct upgrade_report *upgrade,
                       const struct prospect *prospect);

#endif
