/* Values of JSON: those that we write, each a new reference, and those that we read. */
#ifndef STAGGER_NODE_JSON_VALUE_H
#define STAGGER_NODE_JSON_VALUE_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "node/base/exit_status.h"
#include "proto/base/fault.h"

json_t *json_text(const char *text); /* any bytes, made valid UTF-8 */
json_t *json_hide_secrets(
    const char *text);               /* the same, without the passwords and tokens of URLs */
json_t *json_some(const char *text); /* null for "" and NULL */
/* upper case, as CometBFT has it; at most 64 bytes */
json_t *json_hex(const uint8_t *bytes, size_t size);

/* What JSON libraries cannot hold, and no chain has, becomes text instead of another number. */
json_t *json_number(uint64_t number);

/* What a program that asks the agent is told when nothing comes of it: an exit status, a word for programs, the sentence. */
__attribute__((format(printf, 3, 4))) json_t *json_refusal(enum command_status status,
                                                           const char *code, const char *format,
                                                           ...);

/* Takes the reference. */
void json_set(json_t *object, const char *key, json_t *value);

/* Of an object; what is not there is "", 0 or false. */
const char *in_text(const json_t *object, const char *key);
int64_t in_number(const json_t *object, const char *key);
bool in_bool(const json_t *object, const char *key);
/* Of a list; "" where there is no text. */
const char *in_list(const json_t *list, size_t index);

/* One line as a file of the folder (file_save()); takes the reference. */
MUST_CHECK bool json_save(const char *folder, const char *name, json_t *object,
                          struct fault *fault);

/* Does the same with a different function than file_save(). */
MUST_CHECK bool json_save_with(bool save(const char *folder, const char *name, const char *text,
                                         size_t size, struct fault *fault),
                               const char *folder, const char *name, json_t *object,
                               struct fault *fault);

/* Reads an object that json_save() has written. Returns NULL if it is missing or damaged. */
json_t *json_load(const char *folder, const char *name);

/* One line on standard output, in ASCII; takes the reference. */
void json_print(json_t *object);

/* A fingerprint is written in hex, since it can be too large for a JSON number. A missing one is 0. */
json_t *json_fingerprint(uint64_t fingerprint);
uint64_t in_fingerprint(const json_t *object, const char *key);

#endif
