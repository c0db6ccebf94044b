/* Keeps what the runtime must know after a crash, as one note in the journal: the target, the
 * previous version and the driver's word (runtime.h). */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "node/runtime/internal.h"
#include "node/runtime/journal_note.h"
#include "node/runtime/rollback.h"

bool runtime_save_note(struct runtime *runtime, const char *target, const char *previous,
                       const char *word)
{
    char line[RUNTIME_KEPT_MAX], words[3][RUNTIME_TARGET_MAX];
    int length = snprintf(line, sizeof line, "%s %s %s %s", runtime->driver->name,
                          journal_note_encode_word(target, words[0]),
                          journal_note_encode_word(previous, words[1]),
                          journal_note_encode_word(word, words[2]));
    assert(length < (int)sizeof line);
    if (!runtime->config.keep(runtime->config.owner, line))
        return false;
    memmove(runtime->target, target, strlen(target) + 1);
    memmove(runtime->previous, previous, strlen(previous) + 1);
    memmove(runtime->word, word, strlen(word) + 1);
    return true;
}

/* What another driver kept says nothing about this one's installation, but the target remains what
 * was wished. */
void runtime_read_note(struct runtime *runtime, const char *line)
{
    char name[16];
    line = journal_note_decode_word(line, name, sizeof name);
    line = journal_note_decode_word(line, runtime->target, sizeof runtime->target);
    if (!runtime_target_is_valid(runtime->target))
        runtime->target[0] = '\0';
    if (strcmp(name, runtime->driver->name) != 0)
        return;
    line = journal_note_decode_word(line, runtime->previous, sizeof runtime->previous);
    (void)journal_note_decode_word(line, runtime->word, sizeof runtime->word);
}

static bool set_target(struct runtime *runtime, const char *target, bool keeps_previous,
                       struct fault *fault)
{
    if (!runtime_target_is_valid(target))
        return fault_set(fault,
                         "\"%.40s\" is not a target; expected the name of an upgrade or an image: "
                         "one line of at most %d bytes",
                         target, RUNTIME_TARGET_MAX - 1);
    /* A plain restart changes nothing here, so a full disk need not refuse it. */
    const bool is_same = strcmp(target, runtime->target) == 0 &&
                         (keeps_previous || (!*runtime->previous && !*runtime->word));
    if (!is_same && !runtime_save_note(runtime, target, keeps_previous ? runtime->previous : "",
                                       keeps_previous ? runtime->word : ""))
        return fault_set(fault, "the target cannot be stored: the journal cannot be written");
    if (runtime->rollback && !keeps_previous)
        (void)rollback_forget(runtime->rollback);
    return true;
}

bool runtime_aim(struct runtime *runtime, const char *target, struct fault *fault)
{
    return set_target(runtime, target, life_keeps_copies(runtime->config.facts->life), fault);
}

bool runtime_forget_way_back(struct runtime *runtime, struct fault *fault)
{
    return set_target(runtime, runtime->target, false, fault);
}

bool runtime_has_saved_settings(const struct runtime *runtime)
{
    return runtime->rollback && rollback_has_settings(runtime->rollback);
}

const char *runtime_way_back(const struct runtime *runtime)
{
    const char *id = strrchr(runtime->previous, '@'); /* an image is noted as NAME@ID */
    if (!*runtime->previous)
        return runtime_version(runtime);
    return id && runtime->driver->takes_image ? id + 1 : runtime->previous;
}

const char *runtime_previous(const struct runtime *runtime)
{
    return runtime->previous;
}

const char *runtime_target(const struct runtime *runtime)
{
    return runtime->target;
}

bool runtime_keep(struct runtime *runtime, const char *word)
{
    assert(strlen(word) < RUNTIME_WORD_MAX && !strpbrk(word, " \n") &&
           strcmp(word, VERSION_NAME_NONE) != 0);
    return strcmp(word, runtime->word) == 0 ||
           runtime_save_note(runtime, runtime->target, runtime->previous, word);
}

const char *runtime_kept(const struct runtime *runtime)
{
    return runtime->word;
}
