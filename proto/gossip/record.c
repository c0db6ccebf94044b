#include "proto/gossip/record.h"

#include <assert.h>
#include <string.h>

#include "proto/base/input.h"
#include "proto/gossip/record_internal.h"

#define SIZE_AT 1
#define BINDING_AT 3
#define SEQUENCE_AT (BINDING_AT + RECORD_BINDING_SIZE)
#define FIELDS_AT (SEQUENCE_AT + 8)
#define HEAD_SIZE (8 + HASH_SIZE)
#define DIGEST_SIZE (1 + HASH_SIZE)
#define OUTCOME_SIZE (8 + 1) /* without its text, as is the next */
#define PROGRESS_SIZE (8 + 2 + RECORD_BINARY_SIZE)

enum tag {
    TAG_CHARTER = 1,
    TAG_PHASE,
    TAG_PLAN,
    TAG_EXPECTED,
    TAG_SOFTWARE,
    TAG_DIGESTS,
    TAG_FAILURE,
    TAG_HEAD,
    TAG_ENDPOINTS,
    TAG_DOMAIN,
    TAG_QUIET,
    TAG_VERDICT,
    TAG_OUTCOME,
    TAG_PROGRESS,
};

/* R2: of each field its tag, its size and its value. */
#define FIELDS_MAX                                                                                 \
    (2 * TAG_PROGRESS + 4 + 1 + RECORD_PLAN_MAX + 8 + RECORD_SOFTWARE_MAX +                         \
     RECORD_DIGESTS_MAX * DIGEST_SIZE + 1 + RECORD_FAILURE_MAX + HEAD_SIZE +                       \
     RECORD_ENDPOINTS_MAX * (1 + RECORD_ENDPOINT_MAX) + RECORD_DOMAIN_MAX + 1 +                    \
     RECORD_VERDICT_MAX + OUTCOME_SIZE + PROGRESS_SIZE)
static_assert(FIELDS_AT + FIELDS_MAX + RECORD_SIGNATURE_SIZE <= RECORD_MAX, "any record fits");

/* --- what both directions demand --- */

/* Ends within its room, and has nothing but printable ASCII. */
static bool check_text(const char *text, size_t room, const char *name, struct fault *fault)
{
    size_t size = 0;
    while (size < room && text[size] >= ' ' && text[size] <= '~')
        size++;
    return (size < room && text[size] == '\0') ||
           fault_set(fault, "record.%s: expected at most %zu printable ASCII characters", name,
                     room - 1);
}

static size_t host_length(const char *text)
{
    if (text[0] != '[')
        return strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_");
    size_t inside = strspn(text + 1, "0123456789abcdefABCDEF:.");
    return inside >= 2 && text[1 + inside] == ']' ? inside + 2 : 0;
}

bool record_endpoint_check(const char *text)
{
    static const char scheme[] = "tcp://";
    if (strnlen(text, RECORD_ENDPOINT_MAX + 1) > RECORD_ENDPOINT_MAX ||
        strncmp(text, scheme, sizeof scheme - 1) != 0)
        return false;
    const char *host = text + sizeof scheme - 1;
    size_t length = host_length(host);
    if (length == 0 || host[length] != ':')
        return false;
    const char *port = host + length + 1;
    uint64_t number;
    return strlen(port) <= 5 && port[0] != '0' && input_whole(port, &number) && number <= 65535;
}

static bool check_binding(const struct record_binding *binding, struct fault *fault)
{
    if (binding->serial > 0 && binding->serial <= RECORD_SERIAL_MAX)
        return true;
    return fault_set(fault, "record.binding.serial: expected Unix seconds, 1 or later");
}

static bool check_digests(const struct record *r, struct fault *fault)
{
    bool ascending = r->digest_count <= RECORD_DIGESTS_MAX;
    for (uint32_t i = 0; ascending && i < r->digest_count; i++)
        ascending = r->digests[i].kind > (i > 0 ? r->digests[i - 1].kind : 0);
    if (ascending)
        return true;
    return fault_set(fault, "record.digests: expected at most %d, of ascending kinds",
                     RECORD_DIGESTS_MAX);
}

static bool check_endpoints(const struct record *r, struct fault *fault)
{
    if (r->endpoint_count > RECORD_ENDPOINTS_MAX)
        return fault_set(fault, "record.endpoints: expected at most %d", RECORD_ENDPOINTS_MAX);
    for (uint32_t i = 0; i < r->endpoint_count; i++)
        if (!record_endpoint_check(r->endpoints[i]))
            return fault_set(fault,
                             "record.endpoints: expected \"tcp://HOST:PORT\" of at most %d "
                             "characters",
                             RECORD_ENDPOINT_MAX);
    return true;
}

static bool check_failure(const struct record *r, struct fault *fault)
{
    if (r->failure == RECORD_FAILURE_NONE && r->failure_text[0] != '\0')
        return fault_set(fault, "record.failure: a text without a failure");
    return check_text(r->failure_text, sizeof r->failure_text, "failure", fault);
}

static bool check_record(const struct record *r, struct fault *fault)
{
    if (r->sequence == 0 || r->sequence > RECORD_SEQUENCE_MAX)
        return fault_set(fault, "record.sequence: expected 1 to 2^62 - 1");
    if ((unsigned)r->phase >= COORD_STATE_COUNT)
        return fault_set(fault, "record.phase: expected 0 to %d", COORD_STATE_COUNT - 1);
    if ((unsigned)r->failure > UINT8_MAX)
        return fault_set(fault, "record.failure: expected a number below 256");
    if (r->verdict_size > RECORD_VERDICT_MAX)
        return fault_set(fault, "record.verdict: expected at most %d bytes", RECORD_VERDICT_MAX);
    return check_binding(&r->binding, fault) &&
           check_text(r->plan, sizeof r->plan, "plan", fault) &&
           check_text(r->software, sizeof r->software, "software", fault) &&
           check_text(r->domain, sizeof r->domain, "domain", fault) && check_failure(r, fault) &&
           check_text(r->outcome.error, sizeof r->outcome.error, "outcome", fault) &&
           check_text(r->progress.error, sizeof r->progress.error, "progress", fault) &&
           check_digests(r, fault) && check_endpoints(r, fault);
}

/* --- writing --- */

static void put_field(uint8_t **to, enum tag tag, const void *bytes, size_t size)
{
    assert(size <= UINT8_MAX);
    if (size == 0)
        return;
    put_number(to, (uint64_t)tag, 1);
    put_number(to, size, 1);
    put_piece(to, bytes, size);
}

static void put_text(uint8_t **to, enum tag tag, const char *text)
{
    put_field(to, tag, text, strlen(text));
}

static void put_whole(uint8_t **to, enum tag tag, uint64_t value)
{
    uint8_t out[8];
    size_t skip = 0;
    store_number(out, value, sizeof out);
    while (skip < sizeof out && out[skip] == 0)
        skip++;
    put_field(to, tag, out + skip, sizeof out - skip);
}

static void put_digests(uint8_t **to, const struct record *r)
{
    uint8_t out[RECORD_DIGESTS_MAX * DIGEST_SIZE];
    for (uint32_t i = 0; i < r->digest_count; i++) {
        out[i * DIGEST_SIZE] = r->digests[i].kind;
        memcpy(out + i * DIGEST_SIZE + 1, r->digests[i].hash, HASH_SIZE);
    }
    put_field(to, TAG_DIGESTS, out, r->digest_count * DIGEST_SIZE);
}

static void put_failure(uint8_t **to, const struct record *r)
{
    uint8_t out[1 + RECORD_FAILURE_MAX];
    size_t size = strlen(r->failure_text);
    out[0] = (uint8_t)r->failure;
    memcpy(out + 1, r->failure_text, size);
    put_field(to, TAG_FAILURE, out, r->failure == RECORD_FAILURE_NONE ? 0 : 1 + size);
}

static void put_head(uint8_t **to, const struct record *r)
{
    uint8_t out[HEAD_SIZE];
    store_number(out, r->head.n, 8);
    memcpy(out + 8, r->head_hash, HASH_SIZE);
    put_field(to, TAG_HEAD, out, r->head.n == 0 ? 0 : sizeof out);
}

static void put_endpoints(uint8_t **to, const struct record *r)
{
    uint8_t out[RECORD_ENDPOINTS_MAX * (1 + RECORD_ENDPOINT_MAX)];
    size_t size = 0;
    for (uint32_t i = 0; i < r->endpoint_count; i++) {
        size_t length = strlen(r->endpoints[i]);
        out[size] = (uint8_t)length;
        memcpy(out + size + 1, r->endpoints[i], length);
        size += 1 + length;
    }
    put_field(to, TAG_ENDPOINTS, out, size);
}

static void put_outcome(uint8_t **to, const struct record_outcome *outcome, size_t text_room)
{
    uint8_t out[OUTCOME_SIZE + RECORD_WORDS_MAX], *at = out;
    put_number(&at, outcome->plan, 8);
    put_number(&at, outcome->result, 1);
    put_piece(&at, outcome->error, strnlen(outcome->error, text_room));
    put_field(to, TAG_OUTCOME, out, outcome->plan == 0 ? 0 : (size_t)(at - out));
}

static void put_progress(uint8_t **to, const struct record_progress *progress, size_t text_room)
{
    uint8_t out[PROGRESS_SIZE + RECORD_WORDS_MAX], *at = out;
    put_number(&at, progress->plan, 8);
    put_number(&at, progress->stage, 1);
    put_number(&at, progress->marks, 1);
    put_piece(&at, progress->binary, RECORD_BINARY_SIZE);
    put_piece(&at, progress->error, strnlen(progress->error, text_room));
    put_field(to, TAG_PROGRESS, out, progress->plan == 0 ? 0 : (size_t)(at - out));
}

/* Writes the last two fields into `room` bytes. Each text gets at least half of what is free. */
static void put_plan_fields(uint8_t **to, const struct record *r, size_t room)
{
    size_t outcome = r->outcome.plan ? strlen(r->outcome.error) : 0;
    size_t progress = r->progress.plan ? strlen(r->progress.error) : 0;
    room -= (r->outcome.plan ? 2U + OUTCOME_SIZE : 0) + (r->progress.plan ? 2U + PROGRESS_SIZE : 0);
    size_t granted = room - (progress < room / 2 ? progress : room / 2);
    if (outcome + progress > room && outcome > granted)
        outcome = granted;
    put_outcome(to, &r->outcome, outcome);
    put_progress(to, &r->progress, room - outcome);
}

static void put_fields(uint8_t **to, const struct record *r)
{
    put_whole(to, TAG_CHARTER, r->charter);
    put_whole(to, TAG_PHASE, (uint64_t)r->phase);
    put_text(to, TAG_PLAN, r->plan);
    put_whole(to, TAG_EXPECTED, r->expected_ms);
    put_text(to, TAG_SOFTWARE, r->software);
    put_digests(to, r);
    put_failure(to, r);
    put_head(to, r);
    put_endpoints(to, r);
    put_text(to, TAG_DOMAIN, r->domain);
    put_whole(to, TAG_QUIET, r->quiet);
    put_field(to, TAG_VERDICT, r->verdict, r->verdict_size);
}

void record_binding_encode(const struct record_binding *binding, uint8_t out[RECORD_BINDING_SIZE])
{
    uint8_t *at = out;
    put_piece(&at, binding->validator, ADDRESS_SIZE);
    put_number(&at, binding->serial, 8);
    put_piece(&at, binding->account, ACCOUNT_PUBLIC_SIZE);
    put_piece(&at, binding->identity, RECORD_KEY_SIZE);
    put_piece(&at, binding->curve, RECORD_KEY_SIZE);
    put_piece(&at, binding->signature, ACCOUNT_SIGNATURE_SIZE);
    assert(at == out + RECORD_BINDING_SIZE);
}

size_t record_encode(const struct record *record, uint8_t bytes[RECORD_MAX], struct fault *fault)
{
    if (!check_record(record, fault))
        return 0;
    uint8_t *to = bytes;
    put_number(&to, RECORD_VERSION, 1);
    put_number(&to, 0, 2); /* the size, not known yet */
    record_binding_encode(&record->binding, to);
    to += RECORD_BINDING_SIZE;
    put_number(&to, record->sequence, 8);
    put_fields(&to, record);
    put_plan_fields(&to, record, RECORD_MAX - RECORD_SIGNATURE_SIZE - (size_t)(to - bytes));
    size_t size = (size_t)(to - bytes);
    store_number(bytes + SIZE_AT, size + RECORD_SIGNATURE_SIZE, 2);
    return size;
}

/* --- reading --- */

/* As much of a text as there is room for. */
static void take_text(const uint8_t *bytes, size_t size, char *text, size_t room)
{
    memcpy(text, bytes, size < room ? size : room - 1);
}

static void take_digests(const uint8_t *bytes, size_t size, struct record *r)
{
    for (; size >= DIGEST_SIZE && r->digest_count < RECORD_DIGESTS_MAX; size -= DIGEST_SIZE) {
        struct record_digest *digest = &r->digests[r->digest_count++];
        digest->kind = take_number(&bytes, 1) & UINT8_MAX;
        take_piece(&bytes, digest->hash, HASH_SIZE);
    }
}

static void take_endpoints(const uint8_t *bytes, size_t size, struct record *r)
{
    const uint8_t *end = bytes + size;
    while (bytes < end && bytes[0] < end - bytes && r->endpoint_count < RECORD_ENDPOINTS_MAX) {
        take_text(bytes + 1, bytes[0], r->endpoints[r->endpoint_count++], RECORD_ENDPOINT_MAX + 1);
        bytes += 1 + bytes[0];
    }
}

static void take_outcome(const uint8_t *bytes, size_t size, struct record_outcome *outcome)
{
    if (size < OUTCOME_SIZE)
        return;
    outcome->plan = take_number(&bytes, 8);
    outcome->result = take_number(&bytes, 1) & UINT8_MAX;
    take_text(bytes, size - OUTCOME_SIZE, outcome->error, sizeof outcome->error);
}

static void take_progress(const uint8_t *bytes, size_t size, struct record_progress *progress)
{
    if (size < PROGRESS_SIZE)
        return;
    progress->plan = take_number(&bytes, 8);
    progress->stage = take_number(&bytes, 1) & UINT8_MAX;
    progress->marks = take_number(&bytes, 1) & UINT8_MAX;
    take_piece(&bytes, progress->binary, RECORD_BINARY_SIZE);
    take_text(bytes, size - PROGRESS_SIZE, progress->error, sizeof progress->error);
}

/* The value has a byte at least. */
static void take_field(enum tag tag, const uint8_t *value, size_t size, struct record *r)
{
    switch (tag) {
    case TAG_CHARTER:
        r->charter = (uint32_t)load_number(value, size);
        break;
    case TAG_PHASE:
        r->phase = (enum coord_state)load_number(value, size);
        break;
    case TAG_PLAN:
        take_text(value, size, r->plan, sizeof r->plan);
        break;
    case TAG_EXPECTED:
        r->expected_ms = load_number(value, size);
        break;
    case TAG_SOFTWARE:
        take_text(value, size, r->software, sizeof r->software);
        break;
    case TAG_DIGESTS:
        take_digests(value, size, r);
        break;
    case TAG_FAILURE:
        r->failure = (enum record_failure)value[0];
        take_text(value + 1, size - 1, r->failure_text, sizeof r->failure_text);
        break;
    case TAG_HEAD:
        if (size == HEAD_SIZE) {
            r->head = height_at(take_number(&value, 8));
            take_piece(&value, r->head_hash, HASH_SIZE);
        }
        break;
    case TAG_ENDPOINTS:
        take_endpoints(value, size, r);
        break;
    case TAG_DOMAIN:
        take_text(value, size, r->domain, sizeof r->domain);
        break;
    case TAG_QUIET:
        r->quiet = true;
        break;
    case TAG_VERDICT:
        r->verdict_size = size < RECORD_VERDICT_MAX ? (uint32_t)size : RECORD_VERDICT_MAX;
        memcpy(r->verdict, value, r->verdict_size);
        break;
    case TAG_OUTCOME:
        take_outcome(value, size, &r->outcome);
        break;
    case TAG_PROGRESS:
        take_progress(value, size, &r->progress);
        break;
    }
}

/* Where those of later versions begin; NULL: one reaches beyond the record, is empty, or stands behind a higher tag. */
static const uint8_t *take_fields(const uint8_t *at, const uint8_t *end, struct record *r)
{
    const uint8_t *known = at;
    for (uint8_t last = 0; at < end; at += 2 + at[1]) {
        if (end - at < 3 || at[0] <= last || at[1] == 0 || at[1] > end - at - 2)
            return NULL;
        last = at[0];
        if (last > TAG_PROGRESS)
            continue;
        take_field((enum tag)last, at + 2, at[1], r);
        known = at + 2 + at[1];
    }
    return known;
}

bool record_binding_decode(const uint8_t bytes[RECORD_BINDING_SIZE], struct record_binding *binding,
                           struct fault *fault)
{
    const uint8_t *at = bytes;
    take_piece(&at, binding->validator, ADDRESS_SIZE);
    binding->serial = take_number(&at, 8);
    take_piece(&at, binding->account, ACCOUNT_PUBLIC_SIZE);
    take_piece(&at, binding->identity, RECORD_KEY_SIZE);
    take_piece(&at, binding->curve, RECORD_KEY_SIZE);
    take_piece(&at, binding->signature, ACCOUNT_SIGNATURE_SIZE);
    return check_binding(binding, fault);
}

uint8_t record_version(const uint8_t *bytes)
{
    return bytes[0];
}

size_t record_extent(const uint8_t *bytes, size_t size)
{
    if (size < BINDING_AT)
        return 0;
    size_t extent = (size_t)load_number(bytes + SIZE_AT, 2);
    return extent >= BINDING_AT && extent <= size ? extent : 0;
}

bool record_peek(const uint8_t *bytes, size_t size, struct record_peek *peek, struct fault *fault)
{
    if (size < FIELDS_AT + RECORD_SIGNATURE_SIZE || size > RECORD_MAX)
        return fault_set(fault, "record: %zu bytes; expected %d to %d", size,
                         FIELDS_AT + RECORD_SIGNATURE_SIZE, RECORD_MAX);
    if (bytes[0] != RECORD_VERSION)
        return fault_set(fault, "record: version %d; expected %d", bytes[0], RECORD_VERSION);
    if (record_extent(bytes, size) != size)
        return fault_set(fault, "record: its size does not say %zu bytes", size);
    peek->validator = bytes + BINDING_AT;
    peek->binding = bytes + BINDING_AT;
    peek->serial = load_number(bytes + BINDING_AT + ADDRESS_SIZE, 8);
    peek->sequence = load_number(bytes + SEQUENCE_AT, 8);
    peek->signed_size = size - RECORD_SIGNATURE_SIZE;
    if (peek->serial == 0 || peek->serial > RECORD_SERIAL_MAX || peek->sequence == 0 ||
        peek->sequence > RECORD_SEQUENCE_MAX)
        return fault_set(fault, "record: serial or sequence out of bounds; expected 1 to 2^62 - 1");
    return true;
}

/* Whatever the fields hold is taken as far as it fits: R1 follows from writing them again. */
bool record_decode(const uint8_t *bytes, size_t size, struct record *record, struct fault *fault)
{
    struct record_peek peek;
    uint8_t again[RECORD_MAX];
    if (!record_peek(bytes, size, &peek, fault))
        return false;
    memset(record, 0, sizeof *record);
    record->sequence = peek.sequence;
    if (!record_binding_decode(peek.binding, &record->binding, fault))
        return false;
    const uint8_t *known = take_fields(bytes + FIELDS_AT, bytes + peek.signed_size, record);
    if (!known)
        return fault_set(fault, "record: expected fields that are not empty, in ascending order");
    size_t written = record_encode(record, again, fault);
    if (written == 0)
        return false;
    return (bytes + written == known &&
            memcmp(again + BINDING_AT, bytes + BINDING_AT, written - BINDING_AT) == 0) ||
           fault_set(fault, "record: a field does not have its one form");
}
