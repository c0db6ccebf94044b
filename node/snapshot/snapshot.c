/* Runs the three threads that fetch, decompress and extract a snapshot (snapshot.h). */
#include "node/snapshot/snapshot.h"

#include <assert.h>
#include <ctype.h>
#include <string.h>

#include "node/base/thread.h"
#include "node/snapshot/extract.h"
#include "node/snapshot/relay.h"

static constexpr size_t STACK_BYTES = (size_t)512 << 10;
static constexpr size_t QUOTE_BYTES = 60; /* of what is no archive */

/* The end of one thread's work. Each ends its neighbours by failing, so only the first counts. */
struct outcome {
    atomic_flag is_taken;
    bool has_failed;
    struct fault fault;
};

struct pipeline {
    const struct snapshot_fetch *fetch;
    struct relay *packed, *plain;
    struct extraction extraction;
    struct outcome outcome;
    char beginning[QUOTE_BYTES + 1]; /* of the plain bytes, as far as they are text */
    bool has_begun;
};

/* Call it before the relays are closed or left. */
static void note_failure(struct pipeline *pipeline, const struct fault *fault)
{
    if (atomic_flag_test_and_set(&pipeline->outcome.is_taken))
        return;
    pipeline->outcome.has_failed = true;
    pipeline->outcome.fault = *fault;
}

/* --- the first thread --- */

static bool on_fetched(void *owner, const char *bytes, size_t size, int64_t total)
{
    struct pipeline *pipeline = owner;
    const struct snapshot_fetch *fetch = pipeline->fetch;
    struct extraction *extraction = &pipeline->extraction;
    struct fault fault;
    if (extraction->fetched_bytes == 0 && size > 0 && total > 0 &&
        !extract_check_room(fetch->sites, (uint64_t)total, &fault)) {
        note_failure(pipeline, &fault);
        return false;
    }
    extraction->total_bytes = total;
    extraction->fetched_bytes += (int64_t)size;
    do {
        size_t count;
        char *room = relay_get_room(pipeline->packed, &count);
        if (!room)
            return false;
        count = count < size ? count : size;
        memcpy(room, bytes, count);
        relay_commit(pipeline->packed, count);
        bytes += count;
        size -= count;
    } while (size > 0);
    return fetch->progress(fetch->owner, extraction->fetched_bytes, total);
}

/* --- the second thread --- */

static la_ssize_t read_packed(struct archive *archive, void *owner, const void **bytes)
{
    (void)archive;
    return (la_ssize_t)relay_take(((struct pipeline *)owner)->packed, bytes);
}

/* libarchive's formats "raw" and "empty" yield the decompressed bytes of anything. Its other
 * filters would start programs. */
static bool decompress(struct pipeline *pipeline, struct archive *archive)
{
    struct archive_entry *entry;
    archive_read_support_filter_lz4(archive);
    archive_read_support_filter_zstd(archive);
    archive_read_support_filter_gzip(archive);
    archive_read_support_filter_xz(archive);
    archive_read_support_format_raw(archive);
    archive_read_support_format_empty(archive);
    if (archive_read_open(archive, pipeline, nullptr, read_packed, nullptr) != ARCHIVE_OK)
        return false;
    const int result = archive_read_next_header(archive, &entry);
    if (result != ARCHIVE_OK)
        return result == ARCHIVE_EOF;
    size_t size;
    for (char *room; (room = relay_get_room(pipeline->plain, &size)) != nullptr;) {
        const la_ssize_t count = archive_read_data(archive, room, size);
        if (count <= 0)
            return count == 0;
        relay_commit(pipeline->plain, (size_t)count);
    }
    return true; /* the third thread has failed */
}

static void *run_decompression(void *owner)
{
    struct pipeline *pipeline = owner;
    struct archive *archive = archive_read_new();
    struct fault fault;
    assert(archive);
    if (!decompress(pipeline, archive)) {
        (void)extract_report_damage(archive, &fault);
        note_failure(pipeline, &fault);
    }
    relay_close(pipeline->plain);
    relay_leave(pipeline->packed);
    (void)archive_read_free(archive);
    return nullptr;
}

/* --- the third thread --- */

static la_ssize_t read_plain(struct archive *archive, void *owner, const void **bytes)
{
    struct pipeline *pipeline = owner;
    const size_t size = relay_take(pipeline->plain, bytes);
    const unsigned char *text = *bytes;
    (void)archive;
    for (size_t i = 0; !pipeline->has_begun && i < size && i < QUOTE_BYTES; i++) {
        if (!isprint(text[i]) && !isspace(text[i]))
            break;
        pipeline->beginning[i] = isspace(text[i]) ? ' ' : (char)text[i];
    }
    pipeline->has_begun |= size > 0;
    return (la_ssize_t)size;
}

static bool explain_other_format(const struct pipeline *pipeline, struct fault *fault)
{
    const char *text = pipeline->beginning + strspn(pipeline->beginning, " ");
    if (!pipeline->has_begun)
        return fault_set(fault, "it is empty");
    if (*text == '<' || *text == '{')
        return fault_set(fault, "it is a web page or an error message, and no archive: %s", text);
    return fault_set(fault, "it is not a tar archive, plain or with lz4, zstd, gzip or xz%s%s",
                     strlen(text) > 4 ? "; it begins with: " : "", strlen(text) > 4 ? text : "");
}

/* What follows the archive's end is read too, since the checksums come after it. */
static void *run_extraction(void *owner)
{
    struct pipeline *pipeline = owner;
    struct archive *archive = archive_read_new();
    struct fault fault;
    const void *unused;
    assert(archive);
    archive_read_support_format_tar(archive);
    const bool good =
        archive_read_open(archive, pipeline, nullptr, read_plain, nullptr) == ARCHIVE_OK
            ? extract_snapshot(&pipeline->extraction, archive, &fault)
            : explain_other_format(pipeline, &fault);
    if (!good)
        note_failure(pipeline, &fault);
    while (good && relay_take(pipeline->plain, &unused) > 0)
        continue;
    relay_leave(pipeline->plain);
    (void)archive_read_free(archive);
    return nullptr;
}

/* --- all three --- */

bool snapshot_fetch(const struct snapshot_fetch *fetch, struct fault *fault)
{
    struct pipeline pipeline = {.fetch = fetch,
                                .packed = relay_create(),
                                .plain = relay_create(),
                                .extraction = {.shape = shape_begin(fetch->backup, fetch->sites)},
                                .outcome = {.is_taken = ATOMIC_FLAG_INIT}};
    struct download_stream stream = fetch->stream;
    struct fault own = {"no more threads are available"};
    pthread_t second, third;
    stream.take = on_fetched;
    stream.owner = &pipeline;
    const bool has_second = thread_start(&second, STACK_BYTES, run_decompression, &pipeline);
    const bool has_third =
        has_second && thread_start(&third, STACK_BYTES, run_extraction, &pipeline);
    if (!has_third || !download_stream(&stream, &own))
        note_failure(&pipeline, &own);
    relay_close(pipeline.packed);
    if (has_second)
        pthread_join(second, nullptr);
    if (has_third)
        pthread_join(third, nullptr);
    relay_destroy(pipeline.packed);
    relay_destroy(pipeline.plain);
    return !pipeline.outcome.has_failed || fault_set(fault, "%s", pipeline.outcome.fault.text);
}
