#include "node/keys/keys.h"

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
#include "proto/base/text.h"
#include "proto/base/shown.h"
#include "node/base/rights.h"

#define SUFFIX ".key"
#define SUFFIX_SIZE (sizeof SUFFIX - 1)
#define FILE_NAME_MAX (KEYS_NAME_MAX + sizeof SUFFIX)

bool keys_name_check(const char *name, struct fault *fault)
{
    size_t size = strlen(name);
    bool good = size >= 1 && size <= KEYS_NAME_MAX;
    for (size_t i = 0; i < size && good; i++)
        good = (name[i] >= 'a' && name[i] <= 'z') || (name[i] >= '0' && name[i] <= '9') ||
               name[i] == '_' || name[i] == '-';
    if (!good)
        return fault_set(fault, "the name of a key is 1 to %d characters of a-z 0-9 _ -",
                         KEYS_NAME_MAX);
    return true;
}

static void file_name(const char *name, char file[FILE_NAME_MAX])
{
    size_t size = strlen(name);
    assert(size <= KEYS_NAME_MAX);
    memcpy(file, name, size);
    memcpy(file + size, SUFFIX, sizeof SUFFIX);
}

/* Names the file in a fault that speaks of it. */
static bool fault_of_file(struct fault *fault, const char *directory, const char *name)
{
    struct fault where;
    (void)fault_set(&where, "%s/%s" SUFFIX, text_brief(directory).text, name);
    return fault_within(fault, where.text);
}

/* --- the directory --- */

bool keys_directory(char path[KEYS_PATH_MAX], struct fault *fault)
{
    const char *data = getenv("XDG_DATA_HOME"), *home = getenv("HOME");
    int size;
    if (data && data[0] == '/') /* a relative one is to be ignored */
        size = snprintf(path, KEYS_PATH_MAX, "%s/stagger/keys", data);
    else if (home && home[0] == '/')
        size = snprintf(path, KEYS_PATH_MAX, "%s/.local/share/stagger/keys", home);
    else
        return fault_set(
            fault,
            "neither XDG_DATA_HOME nor HOME is set, so the folder of the keys is not known; name "
            "it with --keys-dir");
    if (size < 0 || size >= KEYS_PATH_MAX)
        return fault_set(fault, "the path in XDG_DATA_HOME or HOME is too long");
    return true;
}

/* --- reading --- */

/* One byte more than a key file can have tells of larger ones. */
static bool sealed_get(int folder, const char *file, const char *name, struct sealed_key *sealed,
                       bool *missing, struct fault *fault)
{
    char text[KEYS_FILE_MAX], again[TEXT_ROOM(KEYS_FILE_MAX)];
    size_t size;
    if (!file_get(folder, file, text, sizeof text, &size, missing, fault))
        return false;
    if (!sealed_read(text, size, sealed, fault))
        return size < sizeof text && text_written(text, size, again, &size) &&
                       sealed_read(again, size, sealed, NULL)
                   ? fault_set(fault, TEXT_SAVED_AGAIN)
                   : false;
    if (strcmp(sealed->name, name) != 0)
        return fault_set(fault, "holds the key %s; rename the file to that", sealed->name);
    return true;
}

static bool missing_say(const char *directory, const char *name, struct fault *fault)
{
    return fault_set(fault,
                     "there is no key %s in %.200s; `stagger keys list` shows those that are there",
                     name, directory);
}

/* The folder that a key is to be in, and its file's name there; -1 with a fault. */
static int key_folder(const char *directory, const char *name, char file[FILE_NAME_MAX],
                      struct fault *fault)
{
    bool missing;
    if (!keys_name_check(name, fault))
        return -1;
    int folder = folder_open(directory, &missing, fault);
    if (folder < 0 && missing)
        (void)missing_say(directory, name, fault);
    file_name(name, file);
    return folder;
}

bool keys_load(const char *directory, const char *name, struct sealed_key *sealed,
               struct fault *fault)
{
    char file[FILE_NAME_MAX], usual[KEYS_PATH_MAX];
    bool missing;
    if (!directory && !keys_directory(usual, fault))
        return false;
    directory = directory ? directory : usual;
    RIGHTS_FOR(directory);
    int OPENED folder = key_folder(directory, name, file, fault);
    if (folder < 0)
        return false;
    return sealed_get(folder, file, name, sealed, &missing, fault) ||
           (missing ? missing_say(directory, name, fault) : fault_of_file(fault, directory, name));
}

/* --- writing --- */

static bool taken_say(const char *name, struct fault *fault)
{
    return fault_set(
        fault, "there is a key %s already; choose a different name, or delete that key", name);
}

bool keys_vacant(const char *directory, const char *name, struct fault *fault)
{
    RIGHTS_FOR(directory);
    char file[FILE_NAME_MAX];
    struct stat about;
    bool missing;
    if (!keys_name_check(name, fault))
        return false;
    int OPENED folder = folder_open(directory, &missing, fault);
    if (folder < 0)
        return missing;
    file_name(name, file);
    return (fstatat(folder, file, &about, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT) ||
           taken_say(name, fault);
}

static bool sealed_put(int folder, const struct sealed_key *sealed, struct fault *fault)
{
    char text[KEYS_FILE_MAX], file[FILE_NAME_MAX];
    size_t size = sealed_write(sealed, text);
    file_name(sealed->name, file);
    enum file_put put = file_put(folder, file, text, size, false, fault);
    return put == FILE_TAKEN ? taken_say(sealed->name, fault) : put == FILE_PUT;
}

bool keys_save(const char *directory, const struct sealed_key *sealed, struct fault *fault)
{
    RIGHTS_FOR(directory);
    bool missing;
    if (!keys_name_check(sealed->name, fault) || !folder_make(directory, fault))
        return false;
    int OPENED folder = folder_open(directory, &missing, fault);
    return folder >= 0 &&
           (sealed_put(folder, sealed, fault) || fault_of_file(fault, directory, sealed->name));
}

bool keys_delete(const char *directory, const char *name, struct fault *fault)
{
    RIGHTS_FOR(directory);
    char file[FILE_NAME_MAX];
    int OPENED folder = key_folder(directory, name, file, fault);
    if (folder < 0)
        return false;
    if (unlinkat(folder, file, 0) == 0 && fsync(folder) == 0)
        return true;
    if (errno == ENOENT)
        return missing_say(directory, name, fault);
    (void)fault_set(fault, "cannot be deleted: %s", strerror(errno));
    return fault_of_file(fault, directory, name);
}

/* --- listing --- */

/* The key's name when the entry is a key file. */
static bool entry_name(const char *entry, char name[KEYS_NAME_MAX + 1])
{
    size_t size = strlen(entry);
    if (size <= SUFFIX_SIZE || size > KEYS_NAME_MAX + SUFFIX_SIZE ||
        strcmp(entry + size - SUFFIX_SIZE, SUFFIX) != 0)
        return false;
    memcpy(name, entry, size - SUFFIX_SIZE);
    name[size - SUFFIX_SIZE] = '\0';
    return keys_name_check(name, NULL);
}

static int names_compare(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void entries_read(DIR *entries, char (**names)[KEYS_NAME_MAX + 1], size_t *count)
{
    size_t room = 0;
    for (const char *entry; (entry = disk_next(entries)) != NULL && *count < KEYS_COUNT_MAX;) {
        if (*count == room) {
            room = room ? 2 * room : 16;
            *names = realloc(*names, room * sizeof **names);
            assert(*names);
        }
        *count += entry_name(entry, (*names)[*count]) ? 1 : 0;
    }
}

bool keys_names(const char *directory, char (**names)[KEYS_NAME_MAX + 1], size_t *count,
                struct fault *fault)
{
    RIGHTS_FOR(directory);
    bool missing;
    *names = NULL;
    *count = 0;
    int OPENED folder = folder_open(directory, &missing, fault);
    if (folder < 0)
        return missing;
    DIR *LISTED entries = disk_list(folder);
    if (!entries)
        return fault_set(fault, "%s: cannot be listed", text_brief(directory).text);
    entries_read(entries, names, count);
    if (*count > 0)
        qsort(*names, *count, sizeof **names, names_compare);
    return true;
}
