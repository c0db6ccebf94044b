/* Parses a value that a person wrote in a configuration, a scenario or an option. It is checked
 * against its kind and bounds, and all refusals are worded alike.
 *
 *     struct value_rule rule = {VALUE_DURATION, 100, 300000, NULL};       100ms to 5m
 *     value_read(&rule, "10s", number)                                    number[0] is 10000
 *     value_read(&rule, "10", number)                                     false, and value_refuse() has the words:
 *
 *     "'10' is not accepted; expected a duration from 100ms to 5m"
 *     "'drw' is not accepted; expected draw or central; did you mean 'draw'?"
 *
 * Keywords are compared without regard to case.
 */
#ifndef STAGGER_PROTO_BASE_VALUE_H
#define STAGGER_PROTO_BASE_VALUE_H

#include "proto/base/input.h"

#define VALUE_EXPECTED_MAX 200

enum value_kind {
    VALUE_WHOLE,      /* digits, min to max */
    VALUE_DURATION,   /* "250ms", "5m": min to max in ms */
    VALUE_SECONDS,    /* the same, in whole seconds */
    VALUE_PART,       /* "0.1", "10%", "1/10", from 0 to 1: numerator and denominator */
    VALUE_FRACTION,   /* the same, at least min/max and below 1 */
    VALUE_PAIR,       /* "4,2": two whole numbers, each min to max */
    VALUE_BOOL,       /* yes, no, true, false, on, off, 1, 0 */
    VALUE_CHOICE,     /* one of the words: its index */
    VALUE_TEXT,       /* printable ASCII, min to max characters */
    VALUE_NAME,       /* letters, digits, '-', '_' or '.', min to max of them */
    VALUE_PATH,       /* without control characters */
    VALUE_PLAIN_PATH, /* also without ';', which starts a comment in a configuration */
    VALUE_KIND_COUNT, /* kinds from here on are parsed by the caller */
};

struct value_rule {
    enum value_kind kind;
    uint64_t min, max;
    /* Keywords, ending with NULL. For a number or a duration they are alternatives to it: if one
     * matches, number[1] is 1 and number[0] is its index. */
    const char *const *words;
};

/* Parses the text by the rule, and returns whether it is valid. Kinds that are not numbers leave
 * number[0] unchanged. */
bool value_read(const struct value_rule *rule, const char *text, uint64_t number[2]);

/* Describes what the rule accepts: "a whole number from 1 to 64, or off". */
void value_expected(const struct value_rule *rule, char out[VALUE_EXPECTED_MAX]);

/* Writes the error for a rejected text. It suggests the most similar of `words`, or else the
 * example; both can be NULL. Returns false. */
bool value_refuse(const char *text, const char *expected, const char *const *words,
                  const char *example, char error[INPUT_ERROR_MAX]);

#endif
