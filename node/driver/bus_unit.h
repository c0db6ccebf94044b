/* A unit of systemd's: its state, and what can be asked of it over D-Bus; for node/driver/systemd.c.
 *
 *     LoadUnit(NAME) --> its path --> GetAll() --> GetUnitProcesses(NAME) --> looked()
 *     StartUnit, StopUnit, ... ----------------------------------------------> asked()
 *     JobRemoved, PropertiesChanged of the unit -----------------------------> stirred()
 *
 * One look and one demand at a time. What goes wrong is a sentence with its remedy.
 */
#ifndef STAGGER_NODE_BUS_UNIT_H
#define STAGGER_NODE_BUS_UNIT_H

#include "node/driver/bus.h"

#define BUS_UNIT_NAME_MAX 256
#define BUS_UNIT_WORD_MAX 40
#define BUS_UNIT_PATH_MAX 1024
#define BUS_UNIT_FOLLOWERS 16

struct bus_unit_state {
    char load[BUS_UNIT_WORD_MAX]; /* "loaded", "not-found", "masked", "bad-setting", "error" */
    /* "active", "activating", "deactivating", "inactive", "failed", "reloading" */
    char active[BUS_UNIT_WORD_MAX];
    char sub[BUS_UNIT_WORD_MAX]; /* "running", "auto-restart", ... */
    /* of a service: "success", "exit-code", "signal", "timeout", ...; "" */
    char result[BUS_UNIT_WORD_MAX];
    /* of the latest job that ended: "done", "timeout", "canceled", ...; "" */
    char job_result[BUS_UNIT_WORD_MAX];
    char restart[BUS_UNIT_WORD_MAX];  /* a service's Restart=: "always", "no", ...; "" */
    char program[BUS_UNIT_PATH_MAX];  /* what a service runs; "" */
    char bar_file[BUS_UNIT_PATH_MAX]; /* of the boot bar, as a condition names it; "" */
    uint64_t active_since;            /* its time in us when it last became active */
    uint32_t restarts;                /* of a service, by systemd itself since someone started it */
    int32_t exit_status;              /* of a service's main process, or its signal */
    bool has_job;                     /* something is under way */
    bool needs_reload;                /* its file has changed */
    bool has_node;                    /* one of its processes is a node (node/base/launch.h) */
    uint32_t node_pid;                /* of that process; 0: none */
};

/* Names of units. */
struct bus_unit_list {
    uint32_t count;
    char name[BUS_UNIT_FOLLOWERS][BUS_UNIT_NAME_MAX];
};

struct bus_unit {
    /* the caller's */
    struct bus *bus;
    const char *name; /* with its suffix */
    void *owner;
    void (*looked)(void *owner, bool ok, const char *text); /* state is what it is now */
    void (*asked)(void *owner, bool ok, const char *text);
    void (*stirred)(void *owner); /* something has changed: look */

    struct bus_unit_state state;
    char path[BUS_UNIT_NAME_MAX * 3 + 64];
    struct bus_unit_list followers; /* which systemd stops with it, and does not start with it */
    struct bus_unit_list fallen;    /* those that have ended since BUS_UNIT_STOP */
    bool stopping;
    sd_bus_slot *look, *demand, *kill, *jobs, *changes;
};

enum bus_unit_demand { BUS_UNIT_START, BUS_UNIT_STOP, BUS_UNIT_RESET, BUS_UNIT_RELOAD };

/* On a connection that has just begun: asks for signals. */
void bus_unit_begin(struct bus_unit *unit);
/* The connection is gone. */
void bus_unit_end(struct bus_unit *unit);

void bus_unit_look(struct bus_unit *unit);
void bus_unit_ask(struct bus_unit *unit, enum bus_unit_demand demand);
/* Sends SIGKILL to all of the unit's processes, and then stops it, so that it is not restarted. A stop alone would wake a frozen node. It
 * runs next to a demand, and stirred() follows whether or not systemd has allowed it. */
void bus_unit_kill(struct bus_unit *unit);
/* Asks for the start of the last one that has fallen, and takes it from the list. */
void bus_unit_raise(struct bus_unit *unit, char name[BUS_UNIT_NAME_MAX]);

/* Writes the name with its suffix ("node" is "node.service"). False: it is none. */
MUST_CHECK bool bus_unit_name(const char *text, char out[BUS_UNIT_NAME_MAX]);

#endif
