/* What an agent tells the others about its host and the upgrade that it follows, for their table of
 * validators (proto/GOSSIP.md, section 5). It is only shown: nothing is decided by it. */
#ifndef STAGGER_NODE_UPGRADE_PROGRESS_H
#define STAGGER_NODE_UPGRADE_PROGRESS_H

#include "node/upgrade/host_failure.h"
#include "node/upgrade/report.h"
#include "proto/gossip/record.h"

/* How far a host is with a rolling plan. The numbers are on the wire. */
enum progress_stage : uint8_t {
    PROGRESS_WITHOUT_TURN, /* the plan is of a different kind, and the statement tells */
    PROGRESS_LACKS_BINARY,
    PROGRESS_TRIES_BINARY,
    PROGRESS_HINDERED,
    PROGRESS_UNCONFIRMED,
    PROGRESS_HELD,
    PROGRESS_QUEUED,
    PROGRESS_INSTALLING,
    PROGRESS_ON_TRIAL,
    PROGRESS_INSTALLED,
    PROGRESS_FAILED,
    PROGRESS_NEEDLESS,
    PROGRESS_STAGE_COUNT,
};

enum progress_mark : uint8_t {
    PROGRESS_HAS_BINARY = 1,
    PROGRESS_HAS_NO_BINARY = 2, /* without either mark, the agent cannot tell */
    PROGRESS_NODE_IS_DOWN = 4,
    PROGRESS_AWAITS_CONSENT = 8, /* to what a return loses */
    PROGRESS_HAS_CONSENT = 16,
};

/* Returns this host's progress. Its plan is 0 unless the report is about a scheduled upgrade. */
struct record_progress progress_describe_host(const struct agent *agent,
                                              const struct upgrade_report *upgrade);

/* Returns what has failed on this host, in the node's words if it has left any. */
struct host_failure progress_find_failure(const struct agent *agent,
                                          const struct upgrade_report *upgrade);

/* Returns the version that the node reports, or else the name of the installed one. It returns ""
 * for what is no plain name, since a path or an image's name can tell where the host is. */
const char *progress_get_running_version(const struct agent *agent);

#endif
