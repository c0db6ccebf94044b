/* Writes, rotates and reads the files of the events (events.h). */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/base/rights.h"
#include "node/base/secret.h"
#include "node/events/events.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"
#include "proto/base/utc.h"

#define NAME_BYTES 32
#define DRAFT FILE_DRAFT EVENTS_OPEN_FILE
#define OPEN_FLAGS (O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY)
#define SECONDS_MAX INT64_C(253402300800) /* the year 10000 */

constexpr int64_t COUNT_MAX = INT64_C(1) << 42;

/* --- values --- */

bool events_has_text(const json_t *object, const char *key, const char *text)
{
    return strcmp(in_text(object, key), text) == 0;
}

int64_t events_read_time_ms(const json_t *object, const char *key)
{
    const char *text = in_text(object, key);
    struct utc_time time;
    if (!utc_read(text, strlen(text), &time) || time.seconds < 0 || time.seconds > SECONDS_MAX)
        return 0;
    return time.seconds * 1000 + time.nanos / 1000000;
}

int64_t events_read_count(const json_t *object, const char *key)
{
    const int64_t count = in_number(object, key);
    return count > 0 && count < COUNT_MAX ? count : 0;
}

int64_t events_read_open_time_ms(const json_t *open, const json_t *part, const char *key)
{
    const int64_t time_ms = events_read_count(part, key);
    const int64_t behind_ms = in_number(json_object_get(open, "clock"), "behind_ms");
    const bool is_sane = behind_ms > -time_ms && behind_ms < COUNT_MAX;
    return time_ms != 0 && is_sane ? time_ms + behind_ms : 0;
}

bool events_is_count_whole(const json_t *event)
{
    return events_has_text(event, "type", "signed") ||
           (events_has_text(event, "type", "result") && json_object_get(event, "began"));
}

json_t *events_build_time_json(int64_t time_ms)
{
    char text[UTC_TEXT_MAX];
    return json_string(utc_text(time_ms, text));
}

json_t *events_create(const char *type, int64_t time_ms, uint64_t height)
{
    return json_pack("{s:i, s:o, s:s, s:o}", "version", EVENTS_VERSION, "time",
                     events_build_time_json(time_ms), "type", type, "height",
                     height > 0 ? json_number(height) : json_null());
}

/* --- writing --- */

/* Writes the name of the file that has been renamed `age` times, and returns `name`. */
static const char *name_file(int age, char name[NAME_BYTES])
{
    return age == 0 ? EVENTS_FILE : text_fit(name, NAME_BYTES, EVENTS_FILE ".%d", age);
}

static void rotate_if_full(int folder)
{
    char newer[NAME_BYTES], older[NAME_BYTES];
    struct stat about;
    if (fstatat(folder, EVENTS_FILE, &about, AT_SYMLINK_NOFOLLOW) != 0 ||
        about.st_size < EVENTS_FILE_BYTES)
        return;
    for (int age = EVENTS_OLD_FILES; age > 0; age--)
        (void)renameat(folder, name_file(age - 1, newer), folder, name_file(age, older));
}

/* Ends a line that a crash or a full disk has torn, so that the next one stands alone. */
static bool end_torn_line(int file)
{
    struct stat about;
    char last = '\n';
    if (fstat(file, &about) != 0 || !S_ISREG(about.st_mode))
        return false;
    if (about.st_size > 0 && pread(file, &last, 1, about.st_size - 1) != 1)
        return false;
    return last == '\n' || secret_show(file, "\n", 1);
}

static bool write_line(int file, const json_t *object)
{
    char *line = json_dumps(object, JSON_COMPACT);
    if (!line)
        return false;
    size_t size = strlen(line);
    line[size] = '\n'; /* in place of its terminator */
    bool is_written = secret_show(file, line, size + 1);
    free(line);
    return is_written;
}

bool events_append(const char *dir, const json_t *event, struct fault *fault)
{
    RIGHTS_OF_AGENT(dir);
    bool is_missing;
    int OPENED folder = folder_open(dir, &is_missing, fault);
    if (folder < 0)
        return false;
    rotate_if_full(folder);
    int OPENED file =
        openat(folder, EVENTS_FILE, O_RDWR | O_APPEND | O_CREAT | OPEN_FLAGS, S_IRUSR | S_IWUSR);
    return (file >= 0 && end_torn_line(file) && write_line(file, event)) ||
           disk_fault(EVENTS_FILE " cannot be written", fault);
}

bool events_save_open(const char *dir, json_t *object)
{
    RIGHTS_OF_AGENT(dir);
    json_auto_t *content = object;
    struct fault unused;
    bool is_missing;
    int OPENED folder = folder_open(dir, &is_missing, &unused);
    if (folder < 0)
        return false;
    (void)unlinkat(folder, DRAFT, 0);
    int OPENED file =
        openat(folder, DRAFT, O_WRONLY | O_CREAT | O_EXCL | OPEN_FLAGS, S_IRUSR | S_IWUSR);
    if (file >= 0 && write_line(file, content) &&
        renameat(folder, DRAFT, folder, EVENTS_OPEN_FILE) == 0)
        return true;
    (void)unlinkat(folder, DRAFT, 0);
    return false;
}

/* --- reading --- */

static bool is_event(const json_t *object)
{
    return in_number(object, "version") == EVENTS_VERSION && *in_text(object, "type") &&
           events_read_time_ms(object, "time") > 0;
}

/* Opens one of the files. A missing one is NULL, and no fault. */
static bool open_file(int folder, int age, FILE **stream, struct fault *fault)
{
    char name[NAME_BYTES];
    struct stat about;
    int file = openat(folder, name_file(age, name), O_RDONLY | OPEN_FLAGS);
    if (file < 0)
        return errno == ENOENT || disk_fault(name_file(age, name), fault);
    if (fstat(file, &about) == 0 && S_ISREG(about.st_mode))
        *stream = fdopen(file, "r");
    if (!*stream)
        close(file);
    return *stream || fault_set(fault, "%s: is not a regular file", name_file(age, name));
}

static uint64_t read_lines(FILE *stream, void (*take)(void *owner, json_t *event), void *owner)
{
    char *line = NULL;
    size_t room = 0;
    uint64_t skipped = 0;
    for (ssize_t size; (size = getline(&line, &room, stream)) > 0;) {
        json_auto_t *event = json_loadb(line, (size_t)size, 0, NULL);
        if (is_event(event))
            take(owner, event);
        else
            skipped++;
    }
    free(line);
    return skipped;
}

bool events_read(const char *dir, void (*take)(void *owner, json_t *event), void *owner,
                 uint64_t *skipped, struct fault *fault)
{
    RIGHTS_OF_AGENT(dir);
    FILE *streams[EVENTS_OLD_FILES + 1] = {0};
    bool is_missing;
    int OPENED folder = folder_open(dir, &is_missing, fault);
    bool is_open = folder >= 0;
    /* All are opened first, since the agent can rename them while they are read. */
    for (int age = 0; is_open && age <= EVENTS_OLD_FILES; age++)
        is_open = open_file(folder, age, &streams[age], fault);
    for (int age = EVENTS_OLD_FILES; age >= 0; age--) {
        if (streams[age] && is_open)
            *skipped += read_lines(streams[age], take, owner);
        if (streams[age])
            (void)fclose(streams[age]);
    }
    return is_open;
}
