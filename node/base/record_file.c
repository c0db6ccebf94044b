/* Reads and writes the parts of owner.json (record_file.h). */
#include "node/base/record_file.h"

#include <errno.h>
#include <fcntl.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/base/light_save.h"
#include "node/base/rights.h"

#define VERSION 1
#define SIZE_LIMIT 32768

static const struct {
    const char *key, *earlier_file;
    bool is_text;
} parts[RECORD_PART_COUNT] = {[RECORD_OWNER] = {"owner", NULL, false},
                              [RECORD_TRIAL] = {"trial", "trial.json", false},
                              [RECORD_HEIGHT] = {"height", "height.json", false},
                              [RECORD_AGREED] = {"agreed", "agreed.json", false},
                              [RECORD_BACKUP] = {"backup", "turn-backup", true},
                              [RECORD_CONFIRMED] = {"confirmed", "upgrade.confirmed", true},
                              [RECORD_FILES_BACK] = {"files_back", NULL, false}};

/* Returns a file's content: a text or an object, NULL if it is missing, or else JSON false. */
static json_t *read_content(const char *dir, const char *name, bool is_text)
{
    char text[SIZE_LIMIT];
    size_t size = 0;
    bool is_missing = false;
    bool is_read = file_load(dir, name, text, sizeof text, &size, &is_missing, NULL);
    if (is_read && is_text)
        return json_stringn_nocheck(text, size);
    json_t *content = is_read ? json_loadb(text, size, 0, NULL) : NULL;
    if (is_missing || json_is_object(content))
        return content;
    json_decref(content);
    return json_false();
}

static json_t *load_earlier_file(const char *dir, enum record_part part)
{
    return parts[part].earlier_file
               ? read_content(dir, parts[part].earlier_file, parts[part].is_text)
               : NULL;
}

json_t *record_load_part(const char *dir, enum record_part part)
{
    json_t *file, *value = load_earlier_file(dir, part);
    if (value)
        return value;
    file = read_content(dir, RECORD_FILE, false);
    value = json_incref(json_is_false(file) ? file : json_object_get(file, parts[part].key));
    json_decref(file);
    return value;
}

void record_load_text(const char *dir, enum record_part part, char *text, size_t size)
{
    json_t *value = record_load_part(dir, part);
    snprintf(text, size, "%s", json_is_string(value) ? json_string_value(value) : "");
    json_decref(value);
}

/* Returns a new record. In place of a damaged one, each part counts as damaged until it is
 * saved. */
static json_t *create_record(bool is_damaged)
{
    json_t *file = json_pack("{s:i}", "version", VERSION);
    for (int part = 0; is_damaged && part < RECORD_PART_COUNT; part++)
        json_set(file, parts[part].key, json_false());
    return file;
}

static bool remove_earlier_file(const char *dir, enum record_part part, struct fault *fault)
{
    json_t *content = load_earlier_file(dir, part);
    bool is_gone = !content || file_remove(dir, parts[part].earlier_file);
    json_decref(content);
    return is_gone ||
           fault_set(fault, "%.200s/%s cannot be removed", dir, parts[part].earlier_file);
}

/* Returns the stored record with this part in it, or without the part if `value` is NULL. */
static json_t *build_record(const char *dir, enum record_part part, json_t *value)
{
    json_t *file = read_content(dir, RECORD_FILE, false);
    if (!json_is_object(file))
        file = create_record(file != NULL);
    json_set(file, "version", json_integer(VERSION)); /* a later one has been kept aside */
    if (value)
        json_set(file, parts[part].key, value);
    else
        (void)json_object_del(file, parts[part].key);
    return file;
}

bool record_save_part(const char *dir, enum record_part part, json_t *value, struct fault *fault)
{
    light_save_cancel(dir, RECORD_FILE);
    if (!json_save(dir, RECORD_FILE, build_record(dir, part, value), fault))
        return fault_within(fault, RECORD_FILE);
    return remove_earlier_file(dir, part, fault);
}

bool record_save_part_aside(const char *dir, enum record_part part, json_t *value)
{
    return light_save_whole(dir, RECORD_FILE, build_record(dir, part, value)) &&
           remove_earlier_file(dir, part, NULL);
}

bool record_has_room(const char *dir)
{
    RIGHTS_OF_AGENT(dir);
    struct stat record = {.st_size = 1};
    int OPENED folder = disk_folder(dir, NULL);
    int OPENED file = openat(folder, ".", O_TMPFILE | O_WRONLY | O_CLOEXEC, S_IRUSR | S_IWUSR);
    int error = errno;
    (void)fstatat(folder, RECORD_FILE, &record, AT_SYMLINK_NOFOLLOW);
    if (file >= 0)
        error = posix_fallocate(file, 0, record.st_size);
    return error != ENOSPC && error != EDQUOT;
}
