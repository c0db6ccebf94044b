/* Writes files in the loop, and syncs them next to it (light_save.h). */
#include "node/base/light_save.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/aside.h"
#include "node/base/disk.h"
#include "node/base/durable.h"
#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/base/rights.h"
#include "node/base/secret.h"
#include "proto/base/shown.h"

static void sync_saved_file(const void *path, void *fault)
{
    (void)!durable_sync_path(path, fault);
}

static bool write_draft(int folder, const char *draft, const char *text, size_t size)
{
    const int flags = O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW;
    int OPENED fd = openat(folder, draft, flags, S_IRUSR | S_IWUSR);
    return fd >= 0 && file_give(fd, folder) && secret_show(fd, text, size);
}

static bool replace_file(int folder, const char *name, const char *text, size_t size,
                         struct fault *fault)
{
    char draft[NAME_MAX + 1];
    text_fit(draft, sizeof draft, FILE_DRAFT "%d-%s", (int)getpid(), name);
    if (write_draft(folder, draft, text, size) && renameat(folder, draft, folder, name) == 0)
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
    return json_save_with(light_save_text, folder, name, object, fault);
}

/* --- a file that is always whole --- */

/* The question for the thread that completes the saves of one file. */
struct whole_file {
    char folder[FILE_PATH_MAX], name[NAME_MAX + 1], draft[NAME_MAX + 1];
    bool syncs_folder;
};

static void describe_file(struct whole_file *file, const char *folder, const char *name)
{
    memset(file, 0, sizeof *file);
    text_fit(file->folder, sizeof file->folder, "%s", folder);
    text_fit(file->name, sizeof file->name, "%s", name);
    text_fit(file->draft, sizeof file->draft, FILE_DRAFT "next-%s", name);
}

/* Syncs the draft, and gives it the file's name. That fails if a cancellation has removed it. */
static void publish_draft(const void *question, void *is_saved)
{
    const struct whole_file *file = question;
    int OPENED folder = disk_folder(file->folder, NULL);
    int OPENED fd = openat(folder, file->draft, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    *(bool *)is_saved = fd >= 0 && fsync(fd) == 0 &&
                        renameat(folder, file->draft, folder, file->name) == 0 &&
                        (!file->syncs_folder || fsync(folder) == 0);
}

static bool has_content(int folder, const char *name, const char *text)
{
    size_t room = strlen(text) + 1, size = 0;
    char *found = malloc(room);
    bool is_missing;
    bool is_same = found && file_get(folder, name, found, room, &size, &is_missing, NULL) &&
                   size == room - 1 && memcmp(found, text, size) == 0;
    free(found);
    return is_same;
}

/* No new draft is written while the thread works, so it never publishes one that is not synced. */
static bool save_whole_text(const char *folder, const char *name, const char *text,
                            bool syncs_folder)
{
    RIGHTS_OF_AGENT(folder);
    struct whole_file file;
    bool is_saved = false, is_missing;
    describe_file(&file, folder, name);
    file.syncs_folder = syncs_folder;
    const struct aside_job job = {.work = publish_draft,
                                  .question = &file,
                                  .question_size = sizeof file,
                                  .answer = &is_saved,
                                  .answer_size = sizeof is_saved};
    int OPENED fd = folder_open(folder, &is_missing, NULL);
    if (fd < 0 || aside_peek(job))
        return false;
    if (has_content(fd, name, text))
        return true;
    (void)unlinkat(fd, file.draft, 0);
    if (write_draft(fd, file.draft, text, strlen(text)))
        return aside_ask(job).is_fresh && is_saved;
    (void)unlinkat(fd, file.draft, 0);
    return false;
}

static bool save_whole_json(const char *folder, const char *name, json_t *object, bool syncs_folder)
{
    char *text = json_dumps(object, JSON_COMPACT);
    bool is_saved = text && save_whole_text(folder, name, text, syncs_folder);
    free(text);
    json_decref(object);
    return is_saved;
}

bool light_save_whole(const char *folder, const char *name, json_t *object)
{
    return save_whole_json(folder, name, object, true);
}

void light_save_refresh(const char *folder, const char *name, json_t *object)
{
    (void)save_whole_json(folder, name, object, false);
}

void light_save_cancel(const char *folder, const char *name)
{
    RIGHTS_OF_AGENT(folder);
    struct whole_file file;
    describe_file(&file, folder, name);
    int OPENED fd = disk_folder(folder, NULL);
    if (fd >= 0)
        (void)unlinkat(fd, file.draft, 0);
}
