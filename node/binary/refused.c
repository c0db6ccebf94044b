/* Remembers the latest download that lacked its plan's checksum (fetch.h, F9). An operator who is
 * told to bring the binary is likely to fetch it from the same address, and his own file is compared
 * with nothing. The note is one line in cosmovisor's folder: the file's SHA-256, the plan's
 * checksum, and the upgrade's name. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/binary/internal.h"
#include "proto/base/encoding.h"

static const char NOTE[] = ".stagger-refused";
constexpr size_t NOTE_MAX = 1024;

/* Returns false if the file cannot be read. */
static bool hash_file(int fd, char digits[HEX_TEXT(HASH_SIZE)])
{
    uint8_t hash[HASH_SIZE];
    if (!file_hash(fd, hash, nullptr))
        return false;
    hex_encode(hash, HASH_SIZE, digits);
    return true;
}

void refused_note_download(const struct fetch_draft *draft, int fd,
                           const struct plan_info_source *source)
{
    char digits[HEX_TEXT(HASH_SIZE)];
    if (!hash_file(fd, digits))
        return;
    (void)unlinkat(draft->tree, NOTE, 0);
    const int OPENED note =
        openat(draft->tree, NOTE, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (note >= 0)
        (void)dprintf(note, "%s %s:%s %s", digits, source->kind, source->checksum,
                      draft->fetch->name);
}

bool refused_check_file(const struct fetch_draft *draft, int fd,
                        const struct plan_info_source *source, struct fault *fault)
{
    char text[NOTE_MAX] = "", digits[HEX_TEXT(HASH_SIZE)];
    if (!*source->checksum && (draft->fetch->takes_broken || !draft->fetch->replace_existing))
        return true;
    const int OPENED note =
        openat(draft->tree, NOTE, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (note < 0 || read(note, text, sizeof text - 1) <= 0)
        return true;
    char *name = text;
    const char *refused = strsep(&name, " "), *wanted = strsep(&name, " ");
    if (!name || strcmp(name, draft->fetch->name) != 0 || !hash_file(fd, digits) ||
        strcmp(digits, refused) != 0)
        return true;
    if (*source->checksum) { /* it has matched, so the earlier checksum was the wrong one */
        if (!draft->fetch->scratch)
            (void)unlinkat(draft->tree, NOTE, 0);
        return true;
    }
    return fault_set(fault,
                     "this is the download that was refused, since the plan's checksum is %.140s: "
                     "ask the release's makers which file is right, and pass its --checksum; "
                     "--force takes this one",
                     wanted);
}
