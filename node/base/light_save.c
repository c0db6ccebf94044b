/* Replaces a file first, and syncs it afterwards (light_save.h). */
#include "node/base/light_save.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/aside.h"
#include "node/base/disk.h"
#include "node/base/durable.h"
#include "node/base/file.h"
#include "node/base/rights.h"
#include "node/base/secret.h"
#include "proto/base/shown.h"

static void sync_saved_file(const void *path, void *fault)
{
    (void)!durable_sync_path(path, fault);
}

static bool replace_file(int folder, const char *name, const char *text, size_t size,
                         struct fault *fault)
{
    const int flags = O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW;
    char draft[NAME_MAX + 1];
    text_fit(draft, sizeof draft, FILE_DRAFT "%d-%s", (int)getpid(), name);
    int OPENED fd = openat(folder, draft, flags, S_IRUSR | S_IWUSR);
    if (fd >= 0 && file_give(fd, folder) && secret_show(fd, text, size) &&
        renameat(folder, draft, folder, name) == 0)
        return true;
    (void)disk_fault("cannot be written", fault);
    (void)unlinkat(folder, draft, 0);
    return false;
}

bool light_save_text(const char *folder, const char *name, const char *text, size_t size,
                     struct fault *fault)
{
    RIGHTS_OF_AGENT(folder);
    char path[FILE_PATH_MAX];
    struct fault unused;
    bool is_missing;
    int OPENED fd = folder_open(folder, &is_missing, fault);
    if (fd < 0 || !replace_file(fd, name, text, size, fault))
        return false;
    text_fit(path, sizeof path, "%s/%s", folder, name);
    (void)aside_ask(
        (struct aside_job){sync_saved_file, path, strlen(path) + 1, &unused, sizeof unused, false});
    return true;
}

bool light_save_json(const char *folder, const char *name, json_t *object, struct fault *fault)
{
    char *text = json_dumps(object, JSON_COMPACT);
    bool is_saved = text ? light_save_text(folder, name, text, strlen(text), fault)
                         : fault_set(fault, "%s cannot be written as JSON", name);
    free(text);
    json_decref(object);
    return is_saved;
}
