/* The log messages of a turn. $h is the height at the time, $1 to $4 are the message's numbers,
 * and $r is the sentence of its reason. $s, $t, $k and $c show number 1 as a state, transaction,
 * step or command, and $v shows number 2 as a verdict. Journals store indices into this list, so
 * a new message goes at the end. */
#ifndef STAGGER_COORD_SAY_H
#define STAGGER_COORD_SAY_H

#define COORD_LINES(X)                                                                             \
    X(SAY_STARTED, INFO, "started in $s, as recorded in the journal")                              \
    X(SAY_JOURNAL_LOST, UNUSUAL,                                                                   \
      "started without a journal: only the chain shows what was in progress")                      \
    X(SAY_JOURNAL_DAMAGED, UNUSUAL,                                                                \
      "the journal is damaged and not used: only the chain shows what was in progress")            \
    X(SAY_JOINING, INFO, "block $h: joining the queue for a turn of $1 minutes")                   \
    X(SAY_JOINED, DEBUG, "block $h: joined the queue in block $1")                                 \
    X(SAY_WAITING, DEBUG, "epoch $1: number $2 of $4 in the queue, budget $3 -> wait")             \
    X(SAY_NO_PLACE, DEBUG, "epoch $1: not in the queue: $v")                                       \
    X(SAY_PERMIT, INFO, "epoch $1: number $2 of $4 in the queue, budget $3 -> permit")             \
    X(SAY_PERMIT_UNUSED, INFO, "epoch $1: this validator has a permit and does not use it: $r")    \
    X(SAY_PAUSED, INFO, "block $h: paused in block $1")                                            \
    X(SAY_TIMED_OUT, UNUSUAL, "block $h: the $t was in no block up to $2 and has expired")         \
    X(SAY_TX_FAILED, UNUSUAL, "the $t was refused in block $3 with code $2")                       \
    X(SAY_TX_REFUSED, UNUSUAL, "nodes refused the $t with code $2; sending it again")              \
    X(SAY_LEFT, INFO, "block $h: out of the set; $1 validators are live, the floor is $2")         \
    X(SAY_FLOOR_ABORT, UNUSUAL,                                                                    \
      "block $h: the node keeps running: only $1 validators are live, and the floor is $2")        \
    X(SAY_GIVEN_BACK, UNUSUAL, "block $h: giving up this turn: $r")                                \
    X(SAY_OFFLINE, INFO, "block $h: stopping the node, for about $1 s")                            \
    X(SAY_MAINTENANCE, INFO,                                                                       \
      "block $h: you can stop the node now; run `stagger unpause` when it is running again")       \
    X(SAY_STEP, INFO, "step done: $k")                                                             \
    X(SAY_STEP_FAILED, BROKEN, "step failed: $k, attempt $2")                                      \
    X(SAY_RESTORING, BROKEN, "restoring the previous version")                                     \
    X(SAY_SYNCING, INFO, "the node has started and is catching up with the chain")                 \
    X(SAY_UNPAUSING, INFO, "block $h: the node is in sync; returning to the set")                  \
    X(SAY_FORCED_UNPAUSE, BROKEN, "block $h: unpausing at once: $r")                               \
    X(SAY_ACTIVATING, INFO, "block $h: the node is in sync; activating the validator")             \
    X(SAY_SETTLING, INFO, "block $h: in the set again since block $1; waiting for its signature")  \
    X(SAY_DONE, INFO, "block $h: done, signing again since block $1")                              \
    X(SAY_REJOIN, DEBUG, "block $h: the place in the queue has expired; joining again")            \
    X(SAY_REFUSED, INFO, "block $h: not now: $r")                                                  \
    X(SAY_COMMAND, INFO, "the operator's command: $c")                                             \
    X(SAY_FROZEN, BROKEN,                                                                          \
      "block $h: frozen: $1 validators are overdue from their turns; no turn starts until they "   \
      "are back")                                                                                  \
    X(SAY_THAWED, INFO, "block $h: no longer frozen; $1 validators are overdue")                   \
    X(SAY_UNPAUSED_BY_OTHERS, UNUSUAL,                                                             \
      "block $h: in the set again, although this agent did not request it")                        \
    X(SAY_OUT_OF_SET, UNUSUAL, "block $h: out of the set without a turn; returning to it")         \
    X(SAY_MOVE_CHAIN, INFO,                                                                        \
      "block $h: the chain makes blocks only for transactions; sending join number $1 to get "     \
      "the next one")                                                                              \
    X(SAY_FORCED, UNUSUAL, "block $h: pausing by force, without a permit")                         \
    X(SAY_STORE_BROKEN, BROKEN,                                                                    \
      "the journal cannot be written: free some disk space; nothing new is started until then")    \
    X(SAY_STORE_WORKS, UNUSUAL, "the journal can be written again")                                \
    X(SAY_TX_UNPROVED, UNUSUAL,                                                                    \
      "no node has the result of the $t in block $3: it counts as refused")                        \
    X(SAY_ALONE, INFO,                                                                             \
      "block $h: the network does not need this node now: the work starts without a turn")         \
    X(SAY_DONE_RESTING, INFO,                                                                      \
      "block $h: done, in the set again since block $1; the chain has made no block since")        \
    X(SAY_FORCE_GIVEN_UP, UNUSUAL, "block $h: not pausing by force: $r")                           \
    X(SAY_OUR_TURN, INFO, "block $h: it is this validator's turn")                                 \
    X(SAY_STOPPED_FOR_WORK, INFO,                                                                  \
      "block $h: stopping the node for work by hand; run `stagger unpause` when that is over")     \
    X(SAY_EXITED, BROKEN, "the new version has exited during its trial ($1 of $2 times)")          \
    X(SAY_STALLED, BROKEN, "the new version runs, but its node makes no progress")                 \
    X(SAY_MUTE, BROKEN, "the new version is in sync, but the validator signs nothing with it")     \
    X(SAY_REPLACED, INFO, "starting the new request at once: this node is not signing")            \
    X(SAY_OVERDUE, BROKEN, "the change has cost half of the blocks that the chain forgives")       \
    X(SAY_PERMIT_WITHHELD, INFO,                                                                   \
      "epoch $1: this validator has a permit, but its turn has to wait")                           \
    X(SAY_WITHDRAWN, INFO, "block $h: giving this turn back; the request waits for another one")   \
    X(SAY_DONE_IN_SYNC, INFO, "block $h: done, the node is in sync")                               \
    X(SAY_REPLACED_BEHIND, INFO, "starting the new request at once: this node is not in sync")     \
    X(SAY_FILLER, INFO,                                                                            \
      "block $h: the chain makes blocks only for transactions; sending one that changes nothing "  \
      "($1 of at most $2)")                                                                        \
    X(SAY_TX_UNSENT, UNUSUAL, "the $t has not reached the chain; sending it again")

enum coord_line {
#define LINE(name, level, text) name,
    COORD_LINES(LINE)
#undef LINE
        SAY_LINE_COUNT
};

#endif
