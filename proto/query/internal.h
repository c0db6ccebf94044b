/* What the files of this room share: what a chain brings, unpacking with a limit, and turning
 * protobuf-c's bytes into values. */
#ifndef STAGGER_PROTO_QUERY_INTERNAL_H
#define STAGGER_PROTO_QUERY_INTERNAL_H

#include "cosmos.pb-c.h"
#include "proto/message/bounded.h"
#include "proto/query/query.h"

/* Messages are of the type beside them, and in the arena as long as they are read. */
struct query_chain {
    void (*records_ask)(const uint8_t *key, size_t key_size, struct query *query);
    void (*record_ask)(const char *address, struct query *query);
    const ProtobufCMessageDescriptor *records_type;
    bool (*records_take)(struct arena *arena, const void *message, struct query_page *page,
                         struct fault *fault);

    const char *plan_path, *current_plan_path; /* NULL: it has none */
    const ProtobufCMessageDescriptor *plan_type;
    void (*plan_take)(const void *message, struct query_plan *to);

    void (*ballots_ask)(Cosmos__PageRequest *newest, struct query *query);
    const ProtobufCMessageDescriptor *ballots_type;
    bool (*ballots_take)(struct arena *arena, const void *message, struct query_ballots *out,
                         struct fault *fault);

    const char *account_path;
    const ProtobufCMessageDescriptor *account_type;
    bool (*account_take)(struct arena *arena, const void *message, struct query_account *out,
                         struct fault *fault);
};

/* A reply in an arena of its own, or NULL with a fault that begins with `what`; arena_end() in
 * either case. */
void *query_unpack(struct arena *arena, const ProtobufCMessageDescriptor *type,
                   const uint8_t *bytes, size_t size, const char *what, struct fault *fault);

/* Packs a request. */
void query_pack(struct query *query, const char *path, const ProtobufCMessage *request);

/* A request whose field 1 is this text. */
void query_by_text(struct query *query, const char *path, const char *text);

/* What every page of a list asks for: the total with the first one. */
void query_page_request(Cosmos__PageRequest *page, const uint8_t *key, size_t key_size);

/* Texts for people: cut to fit, made harmless. */
void query_say(const ProtobufCBinaryData *text, char *out, size_t room);
#define QUERY_SAY(field, out) query_say(&(field), (out), sizeof(out))

/* The same for names that the operator's commands are told. */
void query_name(const ProtobufCBinaryData *text, char *out, size_t room);
#define QUERY_NAME(field, out) query_name(&(field), (out), sizeof(out))

bool query_is(const ProtobufCBinaryData *text, const char *word);

/* 20 bytes of bech32 text whose prefix ends in `tail`. */
MUST_CHECK bool query_address(const ProtobufCBinaryData *text, const char *tail, const char *what,
                              uint8_t address[ACCOUNT_ADDRESS_SIZE], struct fault *fault);

/* 20 raw bytes. */
MUST_CHECK bool query_raw_address(const ProtobufCBinaryData *bytes, const char *what,
                                  uint8_t address[ACCOUNT_ADDRESS_SIZE], struct fault *fault);

MUST_CHECK bool query_not_negative(int64_t value, const char *what, struct fault *fault);

/* next_key of a page, of at most QUERY_KEY_MAX bytes. */
MUST_CHECK bool query_next_key(const Cosmos__PageResponse *page, uint8_t *next_key,
                               size_t *next_key_size, const char *what, struct fault *fault);

/* Decimal digits of any length below `room`. */
bool query_digits(const ProtobufCBinaryData *text, char *out, size_t room);

/* Room for the records of a page, whose list is called "validators". */
MUST_CHECK bool query_page_start(struct query_page *page, size_t count,
                                 const Cosmos__PageResponse *from, struct fault *fault);
/* More entries than a page was to have are not worth reading. */
MUST_CHECK bool query_count_check(size_t count, const char *what, struct fault *fault);
/* Says where: "validators[3]: status: ...". */
bool query_entry_fault(const char *list, size_t index, struct fault *fault);

MUST_CHECK bool query_plan_check(struct query_plan *plan, struct fault *fault);
/* Room for one more, NULL when there are enough of them or no memory. */
struct query_ballot *query_ballot_add(struct query_ballots *ballots);
struct query_ballot *query_cancel_add(struct query_ballots *ballots);

/* Of Cosmos SDK itself. */
#define QUERY_PLAN_SDK "/cosmos.upgrade.v1beta1.Query/CurrentPlan"
void query_plan_sdk(const Cosmos__UpgradePlan *from, struct query_plan *to);
void query_plan_sdk_reply(const void *message, struct query_plan *to);
MUST_CHECK bool query_base_account(const Cosmos__BaseAccount *from, struct query_account *out,
                                   struct fault *fault);

#endif
