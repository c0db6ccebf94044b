/* Decides what to do when the chain has halted at the height of an upgrade plan. It reads no
 * clock and opens nothing.
 *
 *     block H is stored, the old program cannot execute it    data/upgrade-info.json names the upgrade and H
 *       |
 *       v
 *     a change of the node (coord/change.h): STOP, REINIT with backup, pre-upgrade and the link `current`, START
 *
 * There is no turn: on a chain that has halted nothing is left to stagger. Nothing is remembered either. What is due follows
 * from the tree, the data and the node alone, and one step, the replacement of the link `current`, decides between before
 * and after; so an agent that dies anywhere looks again and goes on. A step that fails ends the change, and what is due then begins
 * after a pause. The change never leads back: the backup of before the height belongs to the old program, and putting it back is up
 * to people.
 *
 * That upgrade-info.json is there does not mean that a switch is due. Operators skip heights, and tools write it ahead of
 * time. So the node must stand at H: its store one block ahead of its application, or, when it does not answer, it ends by
 * itself again and again and the chain has come as far. One end alone proves nothing where the file was written before the height.
 *
 * The upgrade is through when the validator signs with the new program, or is in sync out of the set (trial.c). Until then a program that
 * fails is started again and again, and one that replaces it is taken at once.
 *
 * A node that its own settings have stopped (halted.h) stands for no plan. Whatever is asked for there is due at once.
 *
 * Before it stops the node has told the others what it knows: some of them may lack a vote for block H, or a part of it, and would wait
 * for that until we are back. Whoever has the block passes it on for a moment, so it comes to all.
 *
 *   H1 no REINIT but after a STOP that succeeded, and to nothing but what is due.
 *   H2 no STOP while the new program is not there: the old one answers questions at least.
 */
#ifndef STAGGER_NODE_UPGRADE_HEIGHT_H
#define STAGGER_NODE_UPGRADE_HEIGHT_H

#include "coord/change.h"
#include "node/home/upgrade_info.h"

enum height_node {
    HEIGHT_NODE_UNKNOWN, /* it has just been started, or is down because somebody wants it so */
    HEIGHT_NODE_ANSWERS,
    HEIGHT_NODE_ENDS, /* it ended by itself, and is started again */
};

struct height_facts {
    struct instant now;
    /* What the node has asked for in data/upgrade-info.json; none when the tree has that already, or has passed it by. */
    struct height_plan asked;
    /* What the chain has scheduled, as last heard; none when that is current already. */
    struct height_plan planned;
    bool
        by_hand; /* somebody has asked for it before its height: no vote of the chain stops the old program there */
    bool elsewhere; /* the node's data: whatever it asks for there, nobody sees */
    bool skipped;   /* the node is told to pass by what it has asked for */
    bool
        off; /* the chain has cancelled or postponed that: only a node that cannot go on needs it */
    bool noted;  /* it was there before the height, when the chain could still change its mind */
    bool halted; /* its own settings have stopped it where it is, so it can be changed at once */
    enum height_node node;
    uint64_t stored, applied; /* its blocks, when it answers */
    uint64_t head;            /* of the chain, as far as anybody knows; 0: nobody does */
    uint64_t signed_to;       /* the latest block that our validator has signed; 0: not known */
    int64_t silent_ms;        /* how long the node has answered nothing, */
    int64_t rests_ms;         /* and no new block than this one */
    uint64_t shown;
    bool there;   /* the program of what is due */
    bool alone;   /* it is the only validator */
    bool says_so; /* its output says that it needs an upgrade, as on data from before the height */
    /* To be started again with what is current: the program on trial was replaced, or settings that have stopped the node were taken
     * out. */
    const struct height_plan *anew;
};

struct height_machine {
    struct change change;    /* in progress */
    struct height_plan plan; /* what is, or was last, carried out */
    int64_t pause_ms;        /* after the latest change, which failed; 0: it did not */
    struct instant again;    /* nothing before that */
    struct instant stands;   /* since when, at a plan that no file tells of; 0: it does not */
    bool tells;              /* the node stands, and has had a moment to tell the others */
};

enum height_effect {
    HEIGHT_NOTHING,
    HEIGHT_WRITE, /* upgrade-info.json will not come, or is missing, and is needed: write it for `plan` */
    HEIGHT_PASS, /* the node has passed by what it asked for: note that in the tree */
    HEIGHT_STEP, /* the change's step; height_ended() tells how it went */
};

/* Whether somebody has asked for it before its height, as `cosmovisor add-upgrade --upgrade-height` does with a program. A node that has the
 * next version in it (Celestia's) writes the same file one block before, and goes on by itself. */
bool height_is_by_hand(const struct height_facts *facts);

/* Returns the upgrade that must be installed now, or a plan with height 0 if there is none. */
struct height_plan height_due(const struct height_facts *facts);

/* Decides the next action. Call it whenever a fact might have changed, about once a second, and
 * at machine->again. */
enum height_effect height_look(struct height_machine *machine, const struct height_facts *facts);

/* Records the end of a step. Returns HEIGHT_STEP if another step follows. */
enum height_effect height_ended(struct height_machine *machine, struct instant now, bool ok);

/* Returns whether a step is in progress or about to begin. Nothing else may touch the node then. */
bool height_works(const struct height_machine *machine);

#endif
