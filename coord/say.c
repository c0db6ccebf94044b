/* How the narration is put into words: the sentences stand in say.h, the reasons here. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "coord/coord_internal.h"
#include "coord/sentence.h"

static const struct {
    enum coord_level level;
    const char *text;
} lines[SAY_LINE_COUNT] = {
#define LINE(name, level, text) {LEVEL_##level, text},
    COORD_LINES(LINE)
#undef LINE
};

void step_tell(struct step *s, struct coord_say what)
{
    what.level = lines[what.line].level;
    what.number[0] = (int64_t)s->c->head.n;
    step_effect(s, (struct coord_effect){.kind = EFFECT_SAY, .say = what});
}

void step_say(struct step *s, enum coord_line line, int64_t first, int64_t second)
{
    step_tell(s, (struct coord_say){.line = line, .number = {0, first, second}});
}

static const struct {
    const char *code, *sentence;
} reasons[REASON_COUNT] = {
    [REASON_NONE] = {"none", "nothing prevents it"},
    [REASON_HOLD] = {"hold", "turns are on hold; `stagger unhold` allows them again"},
    [REASON_FROZEN] = {"frozen", "too many validators are overdue from their turns; help them "
                                 "return, or run `stagger unfreeze` to continue without them"},
    [REASON_RECOVERING] = {"recovering",
                           "the agent has just started and has not read the chain yet"},
    [REASON_STORE] = {"store",
                      "the journal cannot be written; free some disk space or repair the disk"},
    [REASON_CATCHING_UP] = {"catching-up", "this node is catching up or does not answer"},
    [REASON_HISTORY] =
        {"history",
         "the draw needs older blocks, or their results, and no node has them; use a node that "
         "keeps more blocks"},
    [REASON_NOT_MEMBER] = {"not-member", "this validator is not in the set"},
    [REASON_NO_YES_VOTE] =
        {"no-yes-vote", "an upgrade is pending and this validator has not voted YES; vote first"},
    [REASON_WINDOW] =
        {"window", "a turn would not be finished before the upgrade; turns start again after it"},
    [REASON_FUNDS] =
        {"funds", "the account cannot pay for join, pause, unpause and activate; send it funds"},
    [REASON_FOREIGN_HALF] =
        {"foreign-half",
         "half of the validators use different shared settings; compare your [charter] with "
         "theirs"},
    [REASON_JOINS_EXHAUSTED] =
        {"joins-exhausted",
         "this validator has joined the queue as often as one round allows; the next round allows "
         "it again"},
    [REASON_OWN_FLOOR] = {"own-floor",
                          "fewer validators would be live than your limit allows (limits.floor)"},
    [REASON_OWN_CAP] = {"own-cap",
                        "more validators would be out than your limit allows (limits.max_offline)"},
    [REASON_STAND_BACK] = {"stand-back",
                           "checking who is in the queue; longer turns of the same class go first"},
    [REASON_WOULD_WITHHOLD] =
        {"would-withhold", "one of your own limits would keep this validator from using a permit"},
    [REASON_SPACING] = {"spacing",
                        "this validator joined, paused or returned less than two blocks ago"},
    [REASON_LAST_MEMBER] =
        {"last-member",
         "too few other validators are signing, so going down now would stop the chain"},
    [REASON_RECHECK] = {"recheck", "the block after the draw has too few signatures"},
    [REASON_PEERS_AHEAD] = {"peers-ahead",
                            "others have newer blocks than this node; check its peers"},
    [REASON_PEERS_CONFLICT] =
        {"peers-conflict", "others have a different block at this node's height; check the node"},
    [REASON_PEERS_FAILED] =
        {"peers-failed",
         "others report that their turn failed; ask them why before this validator's turn"},
    [REASON_DOMAIN] = {"domain", "enough validators of this failure domain are out; wait for them"},
    [REASON_HOURS] = {"hours", "it is outside your maintenance hours"},
    [REASON_JAILED] = {"jailed", "this validator is jailed; only governance can help"},
    [REASON_TRUSTEES] =
        {"trustees",
         "the trustees have disabled this validator, so the agent leaves it out of the set: when they agree "
         "that it returns, `stagger status` has the command to type"},
    [REASON_BY_HAND] =
        {"by-hand", "this validator was paused by hand and stays paused until `stagger unpause`"},
    [REASON_NO_PERMIT] =
        {"no-permit",
         "other validators have the permits of this epoch; the next draw decides again"},
    [REASON_BUSY] = {"busy",
                     "a turn is in progress: wait until it ends, or end it with `stagger cancel`"},
    [REASON_NOT_PAUSED] = {"not-paused",
                           "this validator is in the set: there is nothing to unpause"},
    [REASON_BY_UPGRADE] =
        {"by-upgrade",
         "the chain paused this validator at an upgrade because it had not voted YES; it returns "
         "by itself once its node follows the chain"},
    [REASON_NOTHING] = {"nothing",
                        "no restart and no pause is waiting: there is nothing to cancel"},
    [REASON_IN_NO_BLOCK] =
        {"in-no-block",
         "the pause was sent several times, and no block included it; `stagger explain` shows how "
         "the nodes answered; then try again"},
    [REASON_ALERT] = {"alert", "an alert that blocks turns is firing (limits.alerts)"},
    [REASON_AT_WORK] = {"at-work",
                        "this validator is paused for work by hand; `stagger unpause` ends that"},
    [REASON_NEED_UNKNOWN] =
        {"need-unknown",
         "no present blocks show whether the chain can spare this node, which might be signing; "
         "check its RPC, or restart it all the same with `stagger reboot --now`"},
    [REASON_TOO_FEW] =
        {"too-few",
         "the network has only its minimum of validators: none can pause until others join"},
};

static const char *const tx_names[] = {
    [TX_OTHER] = "transaction", [TX_JOIN] = "join",         [TX_PAUSE] = "pause",
    [TX_UNPAUSE] = "unpause",   [TX_ACTIVATE] = "activate",
};

static const char *const step_names[] = {
    [STEP_NONE] = "nothing", [STEP_STOP] = "stop",       [STEP_REINIT] = "install",
    [STEP_START] = "start",  [STEP_RESTORE] = "restore",
};

static const char *const command_names[COMMAND_COUNT] = {
    [COMMAND_REBOOT] = "reboot",
    [COMMAND_PAUSE] = "pause",
    [COMMAND_FORCE] = "pause by force",
    [COMMAND_UNPAUSE] = "unpause",
    [COMMAND_HOLD] = "hold",
    [COMMAND_UNHOLD] = "unhold",
    [COMMAND_UNFREEZE] = "unfreeze",
    [COMMAND_CANCEL] = "cancel",
    [COMMAND_FORCE_REBOOT] = "reboot --now",
    [COMMAND_STAY_DOWN] = "continue the maintenance",
};

const char *coord_reason_code(enum coord_reason reason)
{
    assert((unsigned)reason < REASON_COUNT);
    return reasons[reason].code;
}

const char *coord_reason_sentence(enum coord_reason reason)
{
    assert((unsigned)reason < REASON_COUNT);
    return reasons[reason].sentence;
}

static const char *word(const char *const *names, size_t count, int64_t index)
{
    return index >= 0 && (size_t)index < count && names[index] ? names[index] : "?";
}

/* What a placeholder stands for; numbers are written into `number`. */
static const char *fill(const void *of, char key, char number[SENTENCE_NUMBER])
{
    const struct coord_say *say = of;
    int64_t first = say->number[1];
    switch (key) {
    case 'r':
        if (say->line == SAY_GIVEN_BACK && say->reason == REASON_NONE)
            return "it is no longer requested";
        return coord_reason_sentence(say->reason);
    case 's':
        return coord_state_name((enum coord_state)first);
    case 't':
        return word(tx_names, sizeof tx_names / sizeof *tx_names, first);
    case 'k':
        return word(step_names, sizeof step_names / sizeof *step_names, first);
    case 'c':
        return word(command_names, COMMAND_COUNT, first);
    case 'v':
        return view_reason_sentence((enum view_reason)say->number[2]);
    default:
        snprintf(number, SENTENCE_NUMBER, "%" PRId64, say->number[key == 'h' ? 0 : key - '0']);
        return number;
    }
}

const char *coord_sentence(const struct coord_say *say, char *text, size_t size)
{
    assert(say->line < SAY_LINE_COUNT);
    return sentence_write(lines[say->line].text, fill, say, text, size);
}
