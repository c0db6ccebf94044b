/* The state that the agent keeps for its live page (web/page.h). */
#ifndef STAGGER_NODE_AGENT_PAGE_H
#define STAGGER_NODE_AGENT_PAGE_H

#include "node/state/state.h"
#include "node/web/page_state.h"
#include "node/web/day_chart.h"
#include "node/web/page.h"

#define PAGE_SIGNS 100 /* the page shows this validator's signatures for this many blocks */

struct agent_page {
    struct page *page;
    struct day_chart day;
    int64_t kept_ms;            /* zclock_mono() of the day's latest write */
    json_t *network;            /* the latest summary of the network */
    char signs[PAGE_SIGNS + 1]; /* "1" signed, "0" missed, "." not in the set; the latest last */
    uint64_t signs_to;          /* the height of its last entry */
};

/* Creates the live page on the listener, and loads the day's history. */
void agent_page_start(struct agent *agent);
/* Returns the version that the node reports, or else the one that the driver has installed, or
 * "". */
const char *agent_page_get_version(const struct agent *agent);
/* Returns whether the latest block that was read says nothing about now. */
bool agent_page_are_blocks_old(const struct agent *agent);
/* Saves the day's history, and frees the live page. */
void agent_page_stop(struct agent *agent);
/* Saves the current summary of the network, so that the page can still show it once the feed is
 * gone. */
void agent_page_cache_network(struct agent *agent);

/* --- for `stagger watch` as well --- */

/* Adds the view's latest block to the day's history. */
void page_record_block(struct day_chart *day, const struct view *view);
/* Returns the first pending upgrade as JSON: name, scheduled, stops (the chain halts for it), and
 * time (Unix ms) or height. On KIRA, lacking and names give the missing YES votes. Returns NULL if
 * none is pending, or CHAIN_VOTES was not queried. */
json_t *page_build_plan_json(const struct chain *chain);
/* Returns the shortest time without a block that can count as a stop of the chain. */
int64_t page_get_halt_threshold_ms(bool empty_blocks);
/* Returns what only a client's first state has: the current time. */
json_t *page_build_initial_json(void);

/* Returns the version on trial as `status --json` has it, or JSON null (status.c). */
json_t *agent_trial_json(const struct agent *agent);

#endif
