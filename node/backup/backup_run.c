#include "node/backup/backup_run.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include <fcntl.h>
#include <stdio.h>

#include "node/backup/recorded.h"
#include "node/base/thread.h"
#include "proto/base/shown.h"
#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/marked.h"
#include "node/backup/facts.h"
#include "node/backup/folder.h"
#include "node/backup/outside.h"
#include "node/backup/config_copy.h"
#include "node/home/places.h"
#include "node/backup/kept_wal.h"
#include "node/backup/reserve.h"
#include "node/backup/restore.h"
#include "node/backup/snapshot_store.h"
#include "node/backup/swap.h"
#include "node/backup/version_copy.h"
#include "node/base/rights.h"

#define STACK_BYTES ((size_t)512 << 10) /* what is not used takes no memory */
#define MB ((uint64_t)1000000)
#define STEP_BYTES (64 * MB) /* after which progress is told */

struct backup_run {
    struct backup_run_config config;
    struct backup_run **own; /* the owner's; NULL when it was told to stop */
    struct backup_run *next; /* of those */
    struct backup backup;
    uint32_t count; /* process.backups */
    char saved_settings[PATH_MAX], version[RUNTIME_TARGET_MAX];
    enum backup_work work;
    char name[BACKUP_NAME_MAX];
    struct rights_owner agent_user; /* of the folder that holds saved_settings */
    pthread_t thread;
    int news; /* eventfd, to the loop */
    atomic_bool stop, ended;
    atomic_uint_fast64_t done, all;
    uint64_t told; /* the thread's */
    /* the thread's until it has ended */
    bool ok;
    char text[BACKUP_TEXT_MAX];
    struct room_advice room;
};

static struct backup_run *stopped; /* their threads have not ended yet */
static pthread_mutex_t writing = PTHREAD_MUTEX_INITIALIZER;

/* --- the thread --- */

static bool on_progress(void *owner, uint64_t done, uint64_t all)
{
    struct backup_run *run = owner;
    if (done >= run->told + STEP_BYTES) {
        run->told = done;
        atomic_store(&run->all, all);
        atomic_store(&run->done, done);
        (void)eventfd_write(run->news, 1);
    }
    return !atomic_load(&run->stop);
}

static bool copy_settings_as(struct rights_owner user, const char *home, int folder,
                             struct fault *fault)
{
    RIGHTS_OF(user);
    return config_save(home, folder, fault);
}

/* They get their name when all are copied. In the folder of an agent that is root they belong to the node's user, who cannot reach them
 * there: the thread reads and writes them as that user, through the open folder. */
static bool save_settings(const struct backup_run *run, struct fault *fault)
{
    char part[PATH_MAX + 8];
    const struct rights_owner user = rights_find_present();
    RIGHTS_OF(run->agent_user);
    snprintf(part, sizeof part, "%s.part", run->saved_settings);
    if (!marked_remove(AT_FDCWD, part, NULL, &marked_duplicate, fault) || !folder_make(part, fault))
        return false;
    int OPENED folder = disk_folder(part, fault);
    int OPENED above = folder < 0 ? -1 : disk_folder_at(folder, "..", fault);
    if (above >= 0 && (geteuid() == user.uid || fchown(folder, user.uid, user.gid) == 0) &&
        copy_settings_as(user, run->backup.tree.home, folder, fault) &&
        ((rename(part, run->saved_settings) == 0 && fsync(above) == 0) || disk_fault(part, fault)))
        return true;
    (void)!marked_remove(AT_FDCWD, part, NULL, &marked_duplicate, NULL);
    return false;
}

static int open_saved_settings(const struct backup_run *run)
{
    RIGHTS_OF(run->agent_user);
    return disk_folder(run->saved_settings, NULL);
}

/* Saves the previous version's files, settings and data. A version can return by its name, and a
 * backup has the settings too, so they only count if no backup is made. Once that exists, the node's
 * settings can be those of the version on trial. */
static bool keep_previous(const struct backup_run *run, struct fault *fault)
{
    const struct backup *backup = &run->backup;
    char version[RUNTIME_TARGET_MAX], path[COSMOVISOR_PATH_MAX];
    bool is_first = *run->saved_settings && access(run->saved_settings, F_OK) != 0 &&
                    !(*run->name && backup_find(backup, run->name, path, NULL));
    if (is_first && !backup->plain && cosmovisor_current(&backup->tree, version, NULL) &&
        !version_copy_find(&backup->tree, version, path))
        (void)!version_copy_make(backup, NULL);
    bool has_settings = !is_first || save_settings(run, fault);
    return *run->name ? backup_make(backup, run->name, fault) : has_settings;
}

static void say_restored(struct backup_run *run, const struct restore_request *request,
                         const struct restore_result *result)
{
    char data[FAULT_MAX] = "";
    if (request->name)
        snprintf(data, sizeof data, "%s is back, and what was in its place %s%s", run->name,
                 *result->replaced ? "is in " : "was removed to free space", result->replaced);
    else
        snprintf(data, sizeof data, "%.300s", run->text);
    snprintf(run->text, sizeof run->text, "%s%s%s%.340s%s%s", data,
             *data && *result->settings ? "; " : "",
             *result->settings ? "the previous settings are back: " : "", result->settings,
             *result->folder && (*data || *result->settings) ? "; " : "", result->folder);
}

/* The backup has the same settings as the agent's folder, which might have had no room for them. Returns NULL if there are none. */
static const char *find_saved_settings(const struct backup_run *run, int saved, const char *backup,
                                       char path[PLACE_MAX])
{
    if (!*run->saved_settings)
        return NULL;
    if (saved >= 0 && disk_allows(run->saved_settings, X_OK))
        return run->saved_settings;
    if (saved >= 0)
        snprintf(path, PLACE_MAX, "/proc/self/fd/%d", saved);
    else
        snprintf(path, PLACE_MAX, "%s/" BACKUP_SETTINGS, backup);
    return saved >= 0 || (*backup && access(path, F_OK) == 0) ? path : NULL;
}

static bool can_write_settings(const char *home)
{
    int OPENED folder = disk_folder(home, NULL);
    return faccessat(folder, ".", W_OK, AT_EACCESS) == 0 &&
           faccessat(folder, "config", W_OK, AT_EACCESS) == 0;
}

/* Returns whether the settings are all that could return, in a home that this agent only reads. */
static bool is_home_only_read(const struct backup_run *run)
{
    const char *home = run->backup.tree.home;
    return !*run->name && !*run->version && !swap_is_pending(home) && !can_write_settings(home);
}

/* Data that have not changed are only restored while that is cheap and safe. Without its backup the previous version is better than none. */
static bool put_back(struct backup_run *run, struct fault *fault)
{
    struct backup *backup = &run->backup;
    struct restore_request request = {.name = *run->name ? run->name : NULL,
                                      .version = *run->version ? run->version : NULL,
                                      .is_rollback = true};
    struct restore_result result;
    char path[PATH_MAX] = "", settings[PLACE_MAX];
    if (is_home_only_read(run))
        return true;
    if (!restore_settle(backup, false, fault))
        return false;
    if (request.name && !backup_find(backup, run->name, path, fault)) {
        if (!run->config.is_only_if_changed) /* or else it might have become the data */
            snprintf(run->text, sizeof run->text,
                     "the data stay as the other version has left them: %s", fault->text);
        request.name = NULL;
    }
    int OPENED saved = open_saved_settings(run);
    request.settings = find_saved_settings(run, saved, request.name ? path : "", settings);
    bool is_unchanged = request.name && backup_facts_are_current(backup, path);
    if (is_unchanged && run->config.is_only_if_changed)
        request.name = NULL;
    if (request.name && !is_unchanged && backup_is_in_place(backup, path)) {
        snprintf(run->text, sizeof run->text, "%s is back already", run->name);
        request.name = NULL; /* as after a kill between the restore and its record */
    }
    request.may_discard = !is_unchanged;
    if (request.name && run->config.keeps_wal)
        kept_wal_save(backup, run->config.node.height);
    bool good = restore_run(backup, &request, &result, fault);
    if (!good && request.name && is_unchanged) {
        snprintf(run->text, sizeof run->text, "the data are unchanged since %s, and stay",
                 run->name);
        request.name = NULL;
        good = restore_run(backup, &request, &result, fault);
    }
    backup->sacrifice = BACKUP_SACRIFICE_FAILED;
    if (good && request.name && backup_is_full(backup->data))
        (void)!backup_tidy(backup, run->count, NULL); /* the node could not start otherwise */
    if (good)
        say_restored(run, &request, &result);
    return good;
}

/* Without backups, the room for a restore was reserved only for the snapshot. */
static bool remove_snapshot(struct backup_run *run, struct fault *fault)
{
    struct stat data;
    uint64_t freed_bytes = 0;
    const bool was_loaded = snapshot_read_stage(run->backup.tree.home) == SNAPSHOT_LOADED;
    if (run->count == 0)
        backup_release_room(&run->backup);
    if (!snapshot_remove(&run->backup, &freed_bytes, fault))
        return false;
    if (was_loaded && stat(run->backup.data, &data) == 0)
        run->room = held_room_advise(&run->backup, data.st_dev);
    run->room.freed_bytes = freed_bytes;
    return true;
}

static bool work(struct backup_run *run, struct fault *fault)
{
    switch (run->work) {
    case BACKUP_LOOK:
        return backup_look(&run->backup, fault);
    case BACKUP_MEASURE:
        return backup_measure(&run->backup, run->text, sizeof run->text, fault);
    case BACKUP_WEIGH:
        run->room = held_room_advise(&run->backup, run->config.disk);
        return true;
    case BACKUP_DROP_AHEAD:
        return backup_remove_early_copies(&run->backup, fault);
    case BACKUP_AHEAD:
        run->backup.only_links = run->config.precedes_patch;
        return backup_ahead(&run->backup, run->name, fault);
    case BACKUP_MAKE:
        return keep_previous(run, fault);
    case BACKUP_RESTORE:
        return put_back(run, fault);
    case BACKUP_COPY_VERSION:
        return version_copy_make(&run->backup, fault);
    case BACKUP_COPY_VERSION_ON_TRIAL:
        return version_copy_make_for_trial(&run->backup, fault);
    case BACKUP_LOAD_SNAPSHOT:
        return snapshot_load(&run->backup, fault);
    case BACKUP_RETURN_FROM_SNAPSHOT:
        return snapshot_return(&run->backup, run->config.keeps_wal, fault);
    case BACKUP_REMOVE_SNAPSHOT:
        return remove_snapshot(run, fault);
    case BACKUP_TIDY:
        break;
    }
    return backup_tidy(&run->backup, run->count, fault);
}

static void *thread(void *context)
{
    struct backup_run *run = context;
    struct fault fault;
    bool writes = run->work != BACKUP_LOOK && run->work != BACKUP_MEASURE &&
                  run->work != BACKUP_WEIGH && run->work != BACKUP_TIDY &&
                  run->work != BACKUP_REMOVE_SNAPSHOT;
    if (writes)
        pthread_mutex_lock(&writing);
    run->ok = work(run, &fault);
    if (writes)
        pthread_mutex_unlock(&writing);
    if (!run->ok)
        text_fit(run->text, sizeof run->text, "%s", fault.text);
    atomic_store(&run->ended, true);
    (void)eventfd_write(run->news, 1);
    return NULL;
}

/* --- the loop's side --- */

static void run_free(struct backup_run *run)
{
    zmq_pollitem_t item = {.fd = run->news};
    struct backup_run **at = run->own ? run->own : &stopped;
    while (*at != run)
        at = &(*at)->next;
    *at = run->next;
    zloop_poller_end(run->config.loop, &item);
    (void)close(run->news);
    free(run);
}

static void tell(const struct backup_run *run)
{
    char text[80];
    uint64_t done = atomic_load(&run->done), all = atomic_load(&run->all);
    snprintf(text, sizeof text, "backup: %" PRIu64 " of %" PRIu64 " MB copied", done / MB,
             all / MB);
    if (run->config.progress && all > 0)
        run->config.progress(run->config.owner, (int)(done < all ? done * 100 / all : 100), text);
}

static int on_news(zloop_t *loop, zmq_pollitem_t *item, void *argument)
{
    struct backup_run *run = argument;
    eventfd_t times;
    char text[BACKUP_TEXT_MAX];
    (void)loop;
    (void)eventfd_read(item->fd, &times);
    if (!atomic_load(&run->ended)) {
        tell(run);
        return 0;
    }
    pthread_join(run->thread, NULL);
    struct backup_run_config config = run->config;
    bool ok = run->ok;
    memcpy(text, run->text, sizeof text);
    if (config.room)
        *config.room = run->room;
    run_free(run);
    if (config.done)
        config.done(config.owner, ok, text);
    return 0;
}

/* The thread gets its own copy, since the settings can be read again while it runs. Work that leaves the data alone needs no folder for
 * backups. */
static bool take_settings(struct backup_run *run, struct fault *fault)
{
    const struct settings *settings = run->config.settings;
    bool spares_data = run->work >= BACKUP_COPY_VERSION ||
                       (!*run->name && (run->work == BACKUP_MAKE || run->work == BACKUP_RESTORE));
    const char *dir = run->config.agent_dir;
    bool is_recorded =
        dir && *run->name && (run->work == BACKUP_MAKE || run->work == BACKUP_RESTORE);
    bool is_open;
    if (is_recorded)
        is_open = backup_open_recorded(&run->backup, settings, dir, run->name, fault);
    else
        is_open = (spares_data ? backup_open_home : backup_open)(&run->backup, settings, fault);
    if (is_open && run->work == BACKUP_REMOVE_SNAPSHOT) /* it only weighs the backups */
        (void)!backup_open(&run->backup, settings, NULL);
    if (!is_open || !backup_count(settings, &run->count, fault))
        return false;
    if (is_recorded && run->work == BACKUP_MAKE)
        backup_record_folder(&run->backup, dir, run->name);
    run->backup.progress = on_progress;
    run->backup.owner = run;
    run->backup.node = run->config.node;
    run->backup.precedes_patch = run->config.precedes_patch;
    run->backup.sacrifice = run->config.sacrifice;
    run->backup.spared = run->name;
    return true;
}

bool backup_run(struct backup_run **own, const struct backup_run_config *config,
                enum backup_work what, const char *name, struct fault *fault)
{
    struct backup_run *run = *own = calloc(1, sizeof *run);
    assert(run);
    run->config = *config;
    run->own = own;
    run->work = what;
    snprintf(run->name, sizeof run->name, "%s", name ? name : "");
    snprintf(run->saved_settings, sizeof run->saved_settings, "%s",
             config->saved_settings ? config->saved_settings : "");
    run->agent_user = rights_find_agent(config->agent_dir);
    snprintf(run->version, sizeof run->version, "%s", config->version ? config->version : "");
    if (!take_settings(run, fault)) {
        free(run);
        *own = NULL;
        return false;
    }
    run->news = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    zmq_pollitem_t item = {.fd = run->news, .events = ZMQ_POLLIN};
    if (run->news >= 0 && zloop_poller(config->loop, &item, on_news, run) == 0 &&
        thread_start(&run->thread, STACK_BYTES, thread, run))
        return true;
    run_free(run);
    return fault_set(fault, "no backup: no more file descriptors or threads are available");
}

void backup_run_stop(struct backup_run **own)
{
    struct backup_run *run = *own;
    if (!run)
        return;
    atomic_store(&run->stop, true);
    run->config.progress = NULL;
    run->config.done = NULL;
    run->own = NULL;
    run->next = stopped;
    stopped = run;
    *own = NULL;
}

void backup_run_await_stopped(void)
{
    while (stopped) {
        pthread_join(stopped->thread, NULL);
        run_free(stopped);
    }
}
