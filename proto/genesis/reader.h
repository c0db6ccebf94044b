/* What the files of genesis.h share: values of a genesis, and faults that say where they are.
 *
 * genesis.c reads what the chain says of itself, records.c its list of validators, details.c what is elsewhere about each of them.
 * A small section is read as a whole, a list record by record, whatever its size.
 */
#ifndef STAGGER_PROTO_GENESIS_READER_H
#define STAGGER_PROTO_GENESIS_READER_H

#include "proto/genesis/genesis.h"

#define GENESIS_DENOM_MAX 132 /* Cosmos allows 128 characters */

struct genesis_key { /* for finding a record by one of its addresses */
    uint8_t address[ADDRESS_SIZE];
    bool consensus; /* else that of its account */
    uint32_t record;
};

struct genesis_reader;

/* A part of the file, and how it is read. */
struct genesis_section {
    const char *module; /* in app_state; NULL: the part is at the top */
    const char *name;   /* NULL: the table ends */
    /* '{': an object; '[': a list of objects, which are taken one by one; 0: any value */
    char kind;
    bool (*take)(struct genesis_reader *reader, const json_t *value);
    /* A list about everybody: only records whose member of this name has a validator's address are taken. */
    const char *owner;
    const char *tail; /* how the address' prefix ends; NULL: it need not be an address */
};

struct genesis_reader {
    struct state *state;
    struct genesis *genesis;
    struct fault *fault;
    /* what is being read */
    const struct genesis_section *section;
    const struct state_part *part;
    int64_t index;                 /* of the record in the part; -1: it is read as a whole */
    struct genesis_record *record; /* the validator to which that belongs */
    /* what is known so far */
    struct genesis_key *keys; /* in order, once all records are known */
    size_t key_count;
    int64_t power; /* of all records */
    char denom[GENESIS_DENOM_MAX];
    uint64_t proposal; /* of the pending plan; UINT64_MAX: not given */
};

/* Reads a part; none and null are left out. */
bool genesis_part(struct genesis_reader *reader, const struct state_part *part,
                  const struct genesis_section *section);
bool genesis_sections(struct genesis_reader *reader, const struct genesis_section *sections);

/* A member of an object, or with the name "" the value itself. What is absent or null leaves `into` alone. */
enum genesis_kind {
    KIND_NUMBER, /* uint64_t or int64_t, as the next two */
    KIND_PERCENT,
    KIND_SECONDS,
    KIND_TIME, /* int64_t, in ms */
    KIND_BOOLEAN,
};
bool genesis_value(const struct genesis_reader *reader, const json_t *from, const char *name,
                   enum genesis_kind kind, void *into);

/* A string or number as a text; "" for anything else. */
struct genesis_text {
    char text[160];
};
struct genesis_text genesis_text(const json_t *value);

/* "FILE: app_state.customstaking.validators[17].FIELD: ...". Returns false. */
bool genesis_fail(const struct genesis_reader *reader, const char *field, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Whether the file has one of KIRA's own modules; and what to do about a wrong value in it. */
bool genesis_is_of_kira(const struct genesis_reader *reader);
const char *genesis_remedy(const struct genesis_reader *reader);

/* The same for a value that is missing (NULL) or is not what is expected. */
bool genesis_refuse(const struct genesis_reader *reader, const char *field, const json_t *value,
                    const char *expected);

/* --- the validators --- */

/* Reads the list of them, whichever the file has. */
bool genesis_records(struct genesis_reader *reader);

/* The record with this address, NULL if there is none. */
struct genesis_record *genesis_find(const struct genesis_reader *reader, bool consensus,
                                    const uint8_t address[ADDRESS_SIZE]);

/* Their monikers, counters, votes, sequences and balances. */
bool genesis_details(struct genesis_reader *reader);

#endif
