/* Makes the home in which a rehearsal exports the node's state (rehearsal.h, R1). */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/backup/tree.h"
#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/home/places.h"
#include "node/upgrade/rehearsal.h"
#include "proto/base/node_config.h"
#include "proto/base/text.h"

static int create_folder(int above, const char *name, struct fault *fault)
{
    int folder = mkdirat(above, name, S_IRWXU) == 0
                     ? openat(above, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
                     : -1;
    if (folder < 0)
        (void)disk_fault(name, fault);
    return folder;
}

/* Copies the node's genesis, from which the export takes the chain's id and time. */
static bool copy_genesis(const char *home, int config, struct fault *fault)
{
    char path[PLACE_MAX], real[PATH_MAX];
    place_find_genesis_file(home, path);
    if (!realpath(path, real))
        return errno == ENOENT || disk_fault(path, fault);
    const char *name = strrchr(real, '/') + 1;
    snprintf(path, sizeof path, "%.*s", (int)(name - real), real);
    int OPENED folder = disk_folder(path, fault);
    return folder >= 0 && tree_copy_file(folder, config, name, fault) &&
           (renameat(config, name, config, "genesis.json") == 0 || disk_fault(real, fault));
}

/* Writes the one setting without which the copy would not open, if it is not the default. The
 * binary creates all others. */
static bool copy_database_setting(const char *home, int config, struct fault *fault)
{
    char backend[NODE_CONFIG_VALUE_MAX], text[128];
    if (!node_config_app_value(home, "app-db-backend", backend) &&
        !node_config_value(home, "db_backend", backend))
        return true;
    size_t size = strspn(backend, "abcdefghijklmnopqrstuvwxyz");
    if (strcmp(backend, "goleveldb") == 0 || backend[size] != '\0')
        return true;
    snprintf(text, sizeof text, "app-db-backend = \"%.40s\"\n", backend);
    return file_put(config, "app.toml", text, strlen(text), false, fault) == FILE_PUT;
}

/* Returns whether the file at `path` is the entry `name` of the folder `data`, or lies in it. */
static bool is_in_entry(const char *path, const char *data, const char *name)
{
    char real[PATH_MAX], entry[PATH_MAX + NAME_MAX + 2];
    snprintf(entry, sizeof entry, "%s/%s", data, name);
    return realpath(path, real) && place_is_within(real, entry);
}

/* Returns whether an entry of the data can be part of the application's state. CometBFT's files are
 * not, nor is anything that might hold a key or a signing state, such as a copy of those. */
static bool is_application_entry(const char *home, const char *data, const char *name)
{
    static const char *const others[] = {"blockstore.db", "cs.wal",      "evidence.db", "snapshots",
                                         "state.db",      "tx_index.db", NULL};
    char key[PLACE_MAX], state[PLACE_MAX];
    place_find_key_file(home, key);
    place_signed(home, state);
    return *name != '.' && !tree_is_foreign(name) && tree_takes(others, NULL, name) &&
           !strstr(name, "priv_validator") && !strstr(name, "key") &&
           !text_starts_with(name, "write-file-atomic") && !is_in_entry(key, data, name) &&
           !is_in_entry(state, data, name);
}

/* Copies an entry of the data. A database that is a link to a different disk becomes a folder, so
 * that the binary never opens the node's own. */
static bool copy_entry(int from, int to, const char *name, struct fault *fault)
{
    struct stat about;
    int OPENED old = openat(from, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (old < 0 && errno != ENOTDIR)
        return errno == ENOENT || disk_fault(name, fault);
    if (old < 0)
        return fstatat(from, name, &about, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(about.st_mode) ||
               tree_copy_file(from, to, name, fault);
    int OPENED new = create_folder(to, name, fault);
    return new >= 0 && tree_copy(&(struct tree_copy){.from = old, .to = new}, fault);
}

static bool copy_application_data(const char *home, int to, struct fault *fault)
{
    char data[PATH_MAX];
    if (!place_data(home, data, sizeof data, fault))
        return false;
    DIR *LISTED folder = opendir(data);
    if (!folder)
        return disk_fault(data, fault);
    for (const char *name; (name = disk_next(folder)) != NULL;)
        if (is_application_entry(home, data, name) && !copy_entry(dirfd(folder), to, name, fault))
            return false;
    return true;
}

bool rehearsal_copy_home(const char *home, const char *copy, struct fault *fault)
{
    int OPENED top = create_folder(AT_FDCWD, copy, fault);
    int OPENED config = top < 0 ? -1 : create_folder(top, "config", fault);
    int OPENED data = config < 0 ? -1 : create_folder(top, "data", fault);
    return data >= 0 && copy_genesis(home, config, fault) &&
           copy_database_setting(home, config, fault) && copy_application_data(home, data, fault);
}
