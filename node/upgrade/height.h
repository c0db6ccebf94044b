/* Decides what to do when the chain has halted at the height of an upgrade plan. It reads no
 * clock and opens nothing.
 *
 *     block H is stored, and the old binary cannot execute it;
 *     data/upgrade-info.json specifies the upgrade and H
 *       |
 *       v
 *     a change by the node's owner (coord/owner.h):
 *     STOP, REINIT with a backup and the next version (versions.h), START
 *
 * There is no turn: on a chain that has halted nothing is left to stagger. Nothing is remembered
 * here either. What is due follows from the tree, the data, the node, and the life of the version
 * (coord/life.h). So an agent that dies anywhere checks again and
 * continues. A step that fails ends the change, and what is due then begins after a pause. The
 * change is never rolled back: the backup from before the height belongs to the old binary, and
 * restoring it is up to the operator.
 *
 * That upgrade-info.json exists does not mean that a switch is due. Operators skip heights, and
 * tools write it ahead of time. So the node must have halted at H: its store is one block ahead
 * of its application or, if it does not answer, it exits again and again and the chain has come
 * as far. One exit alone proves nothing if the file was written before the height. The chain has
 * come as far if the node's latest run has logged that it needs that very upgrade, whichever block
 * the agent saw last (guard/needed_upgrade.c).
 *
 * The upgrade has succeeded when the validator signs with the new binary, or is in sync out of
 * the set. Until then a binary that fails is started again and again, and one that
 * replaces it is used at once.
 *
 * A node that its own settings have halted (home/halt_settings.h) waits for no plan. Whatever is
 * requested there is due at once. So is an agreed plan for which the agent has made that setting.
 *
 * Before it is stopped, the node gets a moment to send its peers what it has. Some of them might
 * lack a vote for block H, or a part of it, and would wait for that until this node is back.
 * Each node that has the block does the same, so it reaches all.
 *
 *   H1 a REINIT comes only after a STOP that succeeded, and installs only what is due.
 *   H2 there is no STOP while the new binary is missing: the old one at least answers queries.
 *   H3 a switch for a voted plan begins only when upgrade-info.json is whole: the new binary takes
 *      its store upgrades from that file, and might not start without it. */
#ifndef STAGGER_NODE_UPGRADE_HEIGHT_H
#define STAGGER_NODE_UPGRADE_HEIGHT_H

#include "coord/units.h"
#include "node/home/upgrade_info.h"

enum height_node {
    HEIGHT_NODE_UNKNOWN, /* it has just been started, or is down because somebody wants it so */
    HEIGHT_NODE_ANSWERS,
    HEIGHT_NODE_ENDS, /* it ended by itself, and is started again */
};

struct height_facts {
    struct instant now;
    /* The upgrade that the node's data ask for; none if it is installed already, or passed. */
    struct height_plan asked;
    /* What the chain has scheduled, as last heard; none when that is current already. */
    struct height_plan planned;
    /* A plan of this host for which the node has halted (agreed.h); none once it is installed. */
    struct height_plan agreed;
    bool by_hand;   /* it was requested by hand, so no plan stops the old binary at its height */
    bool elsewhere; /* the node's data are elsewhere, so its upgrade-info.json is not seen */
    bool skipped;   /* the node is set to skip the upgrade at that height */
    /* the chain has cancelled or postponed that: only a node that cannot go on needs it */
    bool off;
    bool noted;  /* it was there before the height, when the chain could still change its mind */
    bool halted; /* its own settings have stopped it where it is, so it can be changed at once */
    enum height_node node;
    uint64_t stored, applied; /* its blocks, when it answers */
    uint64_t head;            /* of the chain, as far as anybody knows; 0: nobody does */
    uint64_t signed_to;       /* the latest block that our validator has signed; 0: not known */
    int64_t silent_ms;        /* how long the node has answered nothing, */
    int64_t rests_ms;         /* and no new block than this one */
    uint64_t shown;
    bool there;   /* the binary of the due upgrade is there */
    bool alone;   /* it is the only validator */
    bool says_so; /* its output says that it needs an upgrade, as on data from before the height */
    struct height_plan unfinished; /* its switch has begun, and nothing is installed yet */
    bool was_polled;               /* the node has just answered, or failed to */
    /* The rest is only for a node that others keep running (supervised.c). */
    bool needs_start;   /* it is down, and the agent has to start it */
    bool might_be_past; /* `asked` can be an upgrade that others have installed long ago */
};

struct height_machine {
    int64_t pause_ms;      /* after the latest change, which failed; 0: it did not */
    struct instant again;  /* no action is taken before this time */
    struct instant stands; /* since when it has halted without upgrade-info.json; 0: it has not */
    bool tells;            /* the halted node has had a moment to send its last block */
};

enum height_effect {
    HEIGHT_NOTHING,
    /* note that the node needs the scheduled plan, since no upgrade-info.json says so */
    HEIGHT_NOTE,
    HEIGHT_PASS, /* the node has passed by what it asked for: note that in the tree */
    /* These are asked of the node's owner. */
    HEIGHT_SWITCH,
    HEIGHT_START,
};

/* Returns whether upgrade-info.json was written by hand before its height, as `cosmovisor
 * add-upgrade --upgrade-height` does together with a binary. A node that contains the next version
 * (Celestia's) writes the same file one block before, and continues by itself. */
bool height_is_by_hand(const struct height_facts *facts);

/* Returns the upgrade that must be installed now, or a plan with height 0 if there is none. */
struct height_plan height_find_due_plan(const struct height_facts *facts);

/* Returns the next action: switch or start the node, note an upgrade as needed or as
 * passed, or nothing. Call it whenever a fact might have changed, about once a second, and at
 * machine->again, but not while the owner is changing the node. */
enum height_effect height_decide(struct height_machine *machine, const struct height_facts *facts);

/* Takes the result of a change. After a failure it sets machine->again to the time of the retry. */
void height_end_change(struct height_machine *machine, struct instant now, bool ok);

#endif
