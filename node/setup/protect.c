#include "node/setup/protect.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "node/base/disk.h"
#include "node/setup/access.h"
#include "node/setup/shell_words.h"

/* Reads the owner and mode of a host's file with the rights of the user who controls it. */
static bool stat_as_controller(const struct host *host, const char *path, struct stat *about)
{
    ACCESS_ENTER(resolved, host, path);
    return stat(resolved.path, about) == 0;
}

struct conf_owner protect_choose_rights(const struct host *host, const char *path)
{
    char number[16];
    struct stat about = {.st_mode = 0};
    (void)stat_as_controller(host, path, &about);
    if (about.st_mode & S_IROTH)
        return (struct conf_owner){.mode = 0644};
    struct host_user user = {.uid = about.st_uid};
    snprintf(number, sizeof number, "%u", (unsigned)about.st_uid);
    if (!host_user(host, number, &user))
        user = (struct host_user){.uid = about.st_uid, .gid = about.st_uid};
    struct conf_owner owner = conf_share_with(host, &user, 0640);
    if (about.st_mode & S_IRGRP) {
        owner.gid = about.st_gid;
        owner.mode = 0640;
    }
    return owner;
}

/* The file is replaced, since its previous owner can still have it open. */
static bool protect_file(const struct host *host, const char *path, json_t *changes,
                         struct fault *fault)
{
    struct stat about;
    if (!stat_as_controller(host, path, &about))
        return disk_fault(path, fault);
    if (access_find_controller(host, path).uid == 0 && !(about.st_mode & (S_IWGRP | S_IWOTH)))
        return true;
    const struct conf_owner owner = protect_choose_rights(host, path);
    char *text = host_read_text(host, path);
    bool good = text ? conf_replace_file(host, path, text, &owner, NULL, fault)
                     : fault_set(fault, "%.200s cannot be read as text", path);
    free(text);
    if (good)
        words_add_once(changes, "%s: only root can change it, and its readers are the same", path);
    return good;
}

static DIR *list_as_controller(const struct host *host, const char *folder)
{
    ACCESS_ENTER(resolved, host, folder);
    return opendir(resolved.path);
}

bool protect_config(const struct host *host, const char *config, json_t *changes,
                    struct fault *fault)
{
    char above[HOST_PATH_MAX], folder[HOST_PATH_MAX], path[HOST_PATH_MAX];
    host_split_path(config, above);
    snprintf(folder, sizeof folder, "%.3000s/conf.d", above);
    bool good = protect_file(host, config, changes, fault);
    DIR *LISTED list = list_as_controller(host, folder);
    for (const char *name; good && (name = disk_next(list)) != NULL;) {
        snprintf(path, sizeof path, "%.3100s/%s", folder, name);
        good = fnmatch("*.conf", name, FNM_PERIOD) != 0 || protect_file(host, path, changes, fault);
    }
    return good;
}
