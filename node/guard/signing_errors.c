/* Notices a node that follows the chain and cannot sign, while a different node signs for the
 * validator (evidence.h). Only its log shows that. Healthy nodes that share a signer log such an
 * error now and then, so it takes one for each block, in two stretches of blocks in a row. */
#include "node/base/phrase.h"
#include "node/guard/evidence.h"
#include "node/guard/guard.h"

#define STRETCH_BLOCKS 4
#define STRETCH_MS 15000
#define FAILING_STRETCHES 2

static void on_log_line(void *owner, const struct node_line *line)
{
    struct guard_signing_errors *errors = owner;
    if (!phrase_is_in(line->text, PHRASE_VOTE_NOT_SIGNED))
        return;
    errors->count++;
    text_fit(errors->line, sizeof errors->line, "%s", node_words_quote(line->text).quote);
}

/* Judges the stretch that was read. The error of its last block can still be to come. */
static void on_log_read(void *owner, const struct failure_line *found)
{
    struct guard_signing_errors *errors = owner;
    (void)found;
    errors->stretches = errors->count + 1 >= errors->blocks ? errors->stretches + 1 : 0;
}

static void begin_stretch(struct guard_signing_errors *errors, uint64_t height)
{
    errors->since = node_log_find_end(&errors->log);
    errors->since_ms = zclock_mono();
    errors->height = height;
}

/* Begins to read the log of the stretch that ends at this height, and begins the next one. */
static void read_stretch(struct guard_signing_errors *errors, uint64_t height)
{
    const struct log_position since = errors->since;
    errors->blocks = height - errors->height;
    errors->count = 0;
    begin_stretch(errors, height);
    node_log_read(&errors->log, since);
    if (!node_log_is_reading(&errors->log) && errors->count == 0)
        errors->stretches = 0; /* a log without new lines is not read at all */
}

void guard_poll_signing_errors(struct agent *agent)
{
    struct guard_signing_errors *errors = &agent->guard.signing_errors;
    if (!settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON) || agent_is_follower(agent))
        return;
    if (!errors->log.settings)
        errors->log = (struct node_log){.loop = agent->loop,
                                        .settings = agent->settings,
                                        .dir = agent_dir(agent),
                                        .owner = errors,
                                        .line = on_log_line,
                                        .done = on_log_read};
    /* Both searches of systemd's journal use one file. */
    if (node_log_is_reading(&errors->log) || node_log_is_reading(&agent->guard.cause.log))
        return;
    if (!agent->vitals.run.answers || agent->vitals.run.answer.is_catching_up)
        errors->height = 0;
    else if (errors->height == 0 || vitals_get_height(&agent->vitals) < errors->height)
        begin_stretch(errors, vitals_get_height(&agent->vitals));
    else if (vitals_get_height(&agent->vitals) >= errors->height + STRETCH_BLOCKS &&
             zclock_mono() - errors->since_ms >= STRETCH_MS)
        read_stretch(errors, vitals_get_height(&agent->vitals));
}

const char *guard_find_signing_error(const struct agent *agent)
{
    const struct guard_signing_errors *errors = &agent->guard.signing_errors;
    return errors->stretches >= FAILING_STRETCHES && errors->height > 0 ? errors->line : NULL;
}
