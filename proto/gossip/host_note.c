/* Encodes and decodes the note about a host in a gossip record (host_note.h). */
#include "proto/gossip/host_note.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/text.h"

#define MARKS_AT HOST_NOTE_PLAN_SIZE
#define RELEASE_AT (MARKS_AT + 1)
#define HASH_DIGITS 8

static_assert(RELEASE_AT + HOST_NOTE_RELEASE_MAX == HASH_SIZE, "a note fills a digest");

void host_note_set_release(struct host_note *note, const char *release)
{
    size_t plain =
        strspn(release, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_+~");
    size_t room = HOST_NOTE_RELEASE_MAX - 1 - HASH_DIGITS;
    memset(note->release, 0, sizeof note->release);
    if (release[plain] == '\0' && plain <= HOST_NOTE_RELEASE_MAX)
        memcpy(note->release, release, plain);
    else
        snprintf(note->release, sizeof note->release, "%.*s~%08" PRIx32,
                 (int)(plain < room ? plain : room), release, (uint32_t)text_hash(release));
}

void host_note_write(const struct host_note *note, const uint8_t plan[HOST_NOTE_PLAN_SIZE],
                     struct record *record)
{
    uint32_t count = record->digest_count;
    if (!note->is_told || (count > 0 && record->digests[count - 1].kind >= RECORD_DIGEST_STATE))
        return;
    assert(count < RECORD_DIGESTS_MAX);
    struct record_digest *digest = &record->digests[record->digest_count++];
    *digest = (struct record_digest){.kind = RECORD_DIGEST_NOTE};
    memcpy(digest->hash, plan, HOST_NOTE_PLAN_SIZE);
    digest->hash[MARKS_AT] = note->marks;
    memcpy(digest->hash + RELEASE_AT, note->release, strlen(note->release));
}

struct host_note host_note_read(const struct record *record,
                                const uint8_t plan[HOST_NOTE_PLAN_SIZE])
{
    struct host_note note = {.is_told = false};
    char release[HOST_NOTE_RELEASE_MAX + 1] = "";
    for (uint32_t i = 0; i < record->digest_count; i++) {
        const struct record_digest *digest = &record->digests[i];
        if (digest->kind != RECORD_DIGEST_NOTE ||
            memcmp(digest->hash, plan, HOST_NOTE_PLAN_SIZE) != 0)
            continue;
        note = (struct host_note){.is_told = true, .marks = digest->hash[MARKS_AT]};
        memcpy(release, digest->hash + RELEASE_AT, HOST_NOTE_RELEASE_MAX);
        host_note_set_release(&note, release);
    }
    return note;
}
