/* The log messages of an upgrade. $1 to $3 are the message's numbers, and $s shows number 1 as a
 * state. Journals store indices into this list, so a new message goes at the end. */
#ifndef STAGGER_COORD_UPGRADE_SAY_H
#define STAGGER_COORD_UPGRADE_SAY_H

#define LADDER_LINES(X)                                                                            \
    X(LINE_NONE, INFO, "")                                                                         \
    X(LINE_STARTED, INFO, "the upgrade continues in $s, attempt $2, as recorded in the journal")   \
    X(LINE_NO_JOURNAL, INFO, "no upgrade is in progress, as far as the journal knows")             \
    X(LINE_PLAN, INFO, "an upgrade is planned; preparing the node for it")                         \
    X(LINE_PLAN_GONE, INFO, "the upgrade is no longer planned")                                    \
    X(LINE_READY, INFO, "ready for the upgrade")                                                   \
    X(LINE_UNPREPARED, UNUSUAL,                                                                    \
      "not ready for the upgrade, trying again; `stagger upgrade prepare` shows what is missing")  \
    X(LINE_HALTED, INFO, "the chain has halted for the upgrade; its last block is $1")             \
    X(LINE_MOVED_ON, UNUSUAL,                                                                      \
      "the chain continues after block $1: someone has upgraded this node by hand")                \
    X(LINE_BORROW, UNUSUAL,                                                                        \
      "this node lacks block $1, the last one of the others: it needs their genesis or data")      \
    X(LINE_OTHER_LAST, BROKEN,                                                                     \
      "others report a different last block from this node's, which is $1")                        \
    X(LINE_STOPPING, INFO, "stopping the node")                                                    \
    X(LINE_NOT_STOPPED, BROKEN, "the node could not be stopped; trying again")                     \
    X(LINE_REMOTE_SIGNER, UNUSUAL,                                                                 \
      "the signing state cannot be read: this host takes part, but counts as one without an "      \
      "agent when an attempt is abandoned")                                                        \
    X(LINE_BUILDING, INFO, "attempt $1 begins at block $2; making its data")                       \
    X(LINE_BUILD_FAILED, BROKEN, "the data of attempt $1 could not be made, $2 times in a row")    \
    X(LINE_NAMED, INFO,                                                                            \
      "this node's genesis for attempt $1 is ready; waiting for those of the others")              \
    X(LINE_OTHER_GENESIS, BROKEN,                                                                  \
      "others have a different genesis, so this node is not started; compare the exports, then "   \
      "run `stagger upgrade retry`")                                                               \
    X(LINE_TIE, BROKEN,                                                                            \
      "half of the others have a different genesis: the operators have to decide which is right")  \
    X(LINE_FEW_AGENTS, UNUSUAL,                                                                    \
      "only $1 of $2 validators have an agent, not more than two thirds: even if they agree "      \
      "they may be wrong, and they cannot bring the network back")                                 \
    X(LINE_BARRED, UNUSUAL,                                                                        \
      "this validator has signed block $2 before, and attempt $1 begins at $3: it joins when "     \
      "the others are past that block")                                                            \
    X(LINE_LAUNCHED, INFO, "attempt $1: starting the node, first block $2")                        \
    X(LINE_ENDED, BROKEN, "the node has exited, $1 times in a row")                                \
    X(LINE_ENROLLED, INFO, "attempt $1 makes blocks; it can be rolled back until block $2")        \
    X(LINE_STALLED, UNUSUAL, "attempt $1 makes no blocks; the latest was $2")                      \
    X(LINE_LEAVING, UNUSUAL,                                                                       \
      "enough of the others have stopped or see no blocks in attempt $1: abandoning it")           \
    X(LINE_FOLLOWING, UNUSUAL,                                                                     \
      "more than two thirds have abandoned attempt $1: continuing with the next")                  \
    X(LINE_VOTED, UNUSUAL,                                                                         \
      "this validator may have signed the block that makes attempt $1 final: it stays")            \
    X(LINE_FAILED, UNUSUAL, "attempt $1 is abandoned; waiting for the others")                     \
    X(LINE_OVER, INFO, "attempt $1 is final: block $2 exists")                                     \
    X(LINE_PROVEN, INFO, "the upgrade is over: this node has block $2 of attempt $1")              \
    X(LINE_LAST_ATTEMPT, BROKEN,                                                                   \
      "attempt $1 was the last: the operators have to decide what to do")                          \
    X(LINE_TOO_LATE, UNUSUAL,                                                                      \
      "attempt $1 can be abandoned only early in its trial, by a host with a readable signing "    \
      "state")                                                                                     \
    X(LINE_GIVE_UP, UNUSUAL, "the operator abandons attempt $1")                                   \
    X(LINE_RETRY, INFO, "the operator tries attempt $1 again")                                     \
    X(LINE_TRUST, UNUSUAL, "the operator confirms that this node's data is right in attempt $1")   \
    X(LINE_WAIT_AGENTS, UNUSUAL,                                                                   \
      "agents for $2 more of $3 validators are needed to bring the network back if the "           \
      "upgrade fails: ask the other operators to run one")                                         \
    X(LINE_WAIT_BLOCKS, BROKEN,                                                                    \
      "attempt $1 makes no blocks and can no longer be abandoned: $2 more of $3 validators "       \
      "have to return to it, with a patched version if it needs one, and `stagger upgrade retry`") \
    X(LINE_WAIT_GIVEN_UP, UNUSUAL,                                                                 \
      "attempt $1 is abandoned here, and everywhere when $2 more of $3 validators give it up "     \
      "too, so call their operators; `stagger upgrade retry` takes it back")                       \
    X(LINE_WAIT_PATCH, BROKEN,                                                                     \
      "attempt $1 makes no blocks and can no longer be abandoned: more than two thirds need a "    \
      "patched version: `stagger upgrade prepare --name NAME --file FILE`, then "                  \
      "`stagger upgrade retry`")                                                                   \
    X(LINE_FOLLOWER_LEAVES, UNUSUAL, "this node leaves attempt $1, and continues with the next")   \
    X(LINE_WAIT_FOLLOWER, BROKEN,                                                                  \
      "this node gets no blocks in attempt $1: if the validators have returned to the old "        \
      "version, `stagger upgrade give-up` follows them; if they make blocks with the new one, "    \
      "`stagger upgrade retry` starts it again")                                                   \
    X(LINE_GUARDS_FUNDS, BROKEN,                                                                   \
      "attempt $1 makes no blocks, and a return can lose funds: provide a fixed binary, or "       \
      "accept the loss with `stagger upgrade go --accept-loss`")

enum ladder_line {
#define LINE(name, level, text) name,
    LADDER_LINES(LINE)
#undef LINE
        LINE_COUNT
};

#endif
