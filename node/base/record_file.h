/* The one file that has the record of the node (coord/HOST.md): owner.json in the agent's folder.
 *
 *     {"version":1,"owner":{...},"trial":{...},"agreed":{...},"backup":"...","confirmed":"..."}
 *
 * Earlier releases have kept most parts in files of their own. Such a file counts as
 * its part, and is removed when that part is next saved. */
#ifndef STAGGER_NODE_BASE_RECORD_FILE_H
#define STAGGER_NODE_BASE_RECORD_FILE_H

#include <jansson.h>

#include "proto/base/fault.h"

#define RECORD_FILE "owner.json"

enum record_part {
    RECORD_OWNER,      /* requests, eras, maintenance: state/record.c */
    RECORD_TRIAL,      /* the life of the version: guard/trial_file.c */
    RECORD_HEIGHT,     /* only read: the switch at a height, as earlier releases have it */
    RECORD_AGREED,     /* the halt height, as wanted and as loaded: upgrade/agreed_record.h */
    RECORD_BACKUP,     /* the name of the backup that a rollback restores: runtime/rollback.c */
    RECORD_CONFIRMED,  /* the plan that the operator has accepted: upgrade/confirmed.c */
    RECORD_FILES_BACK, /* a rollback has restored the version's folder: runtime/runtime.c */
    RECORD_PART_COUNT,
};

/* Returns the part, which the caller frees: NULL if there is none, JSON false if it is damaged or
 * cannot be read. */
json_t *record_load_part(const char *dir, enum record_part part);

/* Copies a part that is a text; "" if there is none, or it is damaged. */
void record_load_text(const char *dir, enum record_part part, char *text, size_t size);

/* Replaces the part durably, or removes it if `value` is NULL. Takes ownership of `value`. */
MUST_CHECK bool record_save_part(const char *dir, enum record_part part, json_t *value,
                                 struct fault *fault);

/* Does the same without waiting for a slow disk. Returns whether the part is saved; if not, call it
 * again later. Only one part can be saved in this way, since each call begins with the file. */
MUST_CHECK bool record_save_part_aside(const char *dir, enum record_part part, json_t *value);

/* Returns whether the folder's disk has room for a further copy of the record. It changes no file,
 * and says yes if it cannot tell. */
bool record_has_room(const char *dir);

#endif
