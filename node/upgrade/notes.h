/* Keeps what the agent has found out about KIRA's plans, and cannot ask for again after a restart.
 * It is one JSON object in the agent's folder, and each note says which plan or binary it is about.
 *
 *     confirmed   a proposal that is confirmed during its vote        confirmed_proposal.c
 *     rehearsed   the result of each part of the rehearsal                     rehearse.c
 *     release     the release that the binary of a fork names                  rehearse.c
 *     previous    a mended build of the old version, brought during a halt     old_version.c
 *     installed   a rolling plan whose version was installed                   rolling_installed.c
 *     tried, outcome   the turn for such a version, and its result               rolling_outcome.c
 *     binary      the start of that version's SHA-256                          rolling_outcome.c
 *     heard       what the others have reported of it                           rolling_hold.c
 *     spent       for how long each validator has come first for its trial      rolling_hold.c
 *     tagged      the image that has the tag of the scheduled plan             prepared_image.c
 *     halt        since when a halt and its situation have lasted             situation_watch.c
 *     accepted    the plans whose loss the operator has accepted               loss.c
 *     records, export, lost   what an export loses, and has lost               loss.c */
#ifndef STAGGER_NODE_UPGRADE_NOTES_H
#define STAGGER_NODE_UPGRADE_NOTES_H

#include <jansson.h>

#include "proto/base/fault.h"

/* All zero: there are none. */
struct plan_notes {
    const char *dir; /* borrowed */
    json_t *all;
};

/* A file that is missing or damaged counts as empty. */
struct plan_notes plan_notes_load(const char *dir);
void plan_notes_free(struct plan_notes *notes);

/* Returns the note, or NULL. It is valid until that key is put again. */
const json_t *plan_notes_get(const struct plan_notes *notes, const char *key);

/* Replaces the note, or removes it if `note` is NULL, and takes ownership of it. If that cannot be
 * saved, it fails, and the note holds until the agent exits. `fault` can be NULL. */
bool plan_notes_put(struct plan_notes *notes, const char *key, json_t *note, struct fault *fault);

#endif
