#include "node/home/node_user.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/aside.h"
#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/identity.h"
#include "node/base/lock.h"
#include "node/home/databases.h"
#include "node/home/owner.h"
#include "node/home/places.h"
#include "node/home/root_command.h"
#include "proto/base/shown.h"

#define RECORD "node-runs-as-root" /* in agent.dir; it holds process.home */
#define FOLDER_FLAGS (O_PATH | O_DIRECTORY | O_CLOEXEC)
#define ENTRIES_MAX 200 /* that are checked in each folder; a database can have a million */

/* --- the node's process --- */

/* Returns whether the process is a command of stagger, which locks the node's file too while it
 * works on the data. */
static bool is_stagger_command(pid_t pid)
{
    char path[64];
    struct stat own, other;
    snprintf(path, sizeof path, "/proc/%ld/exe", (long)pid);
    return stat("/proc/self/exe", &own) == 0 && stat(path, &other) == 0 &&
           own.st_dev == other.st_dev && own.st_ino == other.st_ino &&
           !identity_looks_like_node(pid);
}

/* Returns the process that an agent has started in the open home, or 0. */
static pid_t find_started_node(int home)
{
    struct identity identity;
    struct stat about;
    int OPENED file = openat(home, "stagger.pid", O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    bool is_held = fstat(file, &about) == 0 && about.st_nlink == 1 &&
                   identity_read(&identity, file) &&
                   lock_find_descriptor(identity.pid, &about) >= 0;
    return is_held && !is_stagger_command(identity.pid) ? identity.pid : 0;
}

/* Opens data/ in the open home. Returns -1 for a link to a folder that is not the owner's: it can
 * be a different node's. */
static int open_own_data(int home, uid_t owner)
{
    struct stat about;
    int data = openat(home, "data", FOLDER_FLAGS | O_NOFOLLOW);
    if (data >= 0)
        return data;
    int OPENED linked = openat(home, "data", FOLDER_FLAGS);
    return fstat(linked, &about) == 0 && about.st_uid == owner ? fcntl(linked, F_DUPFD_CLOEXEC, 0)
                                                               : -1;
}

/* Returns the node that has locked a database in the open home, or 0. A command such as
 * `gaiad export` does not count. */
static pid_t find_locking_node(int home, uid_t owner)
{
    static const char *const databases[] = {"application.db", "blockstore.db", "state.db"};
    struct stat lock;
    int OPENED data = open_own_data(home, owner);
    for (size_t i = 0; i < sizeof databases / sizeof *databases; i++) {
        int OPENED database = openat(data, databases[i], FOLDER_FLAGS | O_NOFOLLOW);
        if (fstatat(database, "LOCK", &lock, AT_SYMLINK_NOFOLLOW) != 0 || lock.st_nlink != 1)
            continue;
        pid_t holder = lock_find_holder(&lock, true);
        if (holder > 0 && identity_looks_like_node(holder))
            return holder;
    }
    return 0;
}

/* Returns as whom the node of a user's home runs right now. It is NODE_USER_AUTO if none runs, or
 * if the home is root's anyway. */
static enum node_user find_running_user(const char *home)
{
    RIGHTS_AS(0);
    struct stat about;
    uid_t user;
    const uid_t owner = home_find_owner(home).uid;
    int OPENED folder = owner == 0 ? -1 : open(home, FOLDER_FLAGS);
    if (fstat(folder, &about) != 0 || about.st_uid != rights_find_controller(home).uid)
        return NODE_USER_AUTO; /* the owner's link leads to someone else's home */
    pid_t node = find_started_node(folder);
    if (node == 0)
        node = find_locking_node(folder, owner);
    if (node == 0 || !identity_find_user(node, &user))
        return NODE_USER_AUTO;
    if (user == 0)
        return NODE_USER_ROOT;
    return user == owner ? NODE_USER_OWNER : NODE_USER_AUTO;
}

static void answer_running_user(const void *home, void *user)
{
    *(enum node_user *)user = find_running_user(home);
}

/* Does the same without holding up the agent's loop. A late answer is what the node's user was
 * within the last minutes; without one, nothing is known to run as root. */
static enum node_user observe_node_user(const char *home)
{
    RIGHTS_AS(0);
    enum node_user user = NODE_USER_AUTO;
    if (home && home_find_owner(home).uid != 0)
        (void)aside_ask((struct aside_job){answer_running_user, home, strlen(home) + 1, &user,
                                           sizeof user, false});
    return user;
}

bool home_has_root_node(const char *home)
{
    return observe_node_user(home) == NODE_USER_ROOT;
}

bool home_has_owners_node(const char *home)
{
    return observe_node_user(home) == NODE_USER_OWNER;
}

/* --- the record --- */

/* Returns agent.dir, or NULL if a user could put something else in its place. */
static const char *find_roots_agent_dir(const struct settings *settings)
{
    const char *dir = settings_find_agent_dir(settings);
    return dir && rights_can_be_root() && rights_find_replacer(dir).uid == 0 ? dir : NULL;
}

static bool has_record(const char *dir, const char *home)
{
    char text[PATH_MAX];
    struct fault unused;
    size_t size;
    bool is_missing;
    return dir && home && file_load(dir, RECORD, text, sizeof text, &size, &is_missing, &unused) &&
           size == strlen(home) && memcmp(text, home, size) == 0;
}

bool home_runs_node_as_root(const struct settings *settings)
{
    const char *home = place_home(settings);
    enum node_user user = (enum node_user)settings_choice(settings, SETTING_PROCESS_USER);
    if (user == NODE_USER_AUTO)
        user = observe_node_user(home);
    if (user == NODE_USER_AUTO)
        return has_record(find_roots_agent_dir(settings), home);
    return user == NODE_USER_ROOT;
}

bool home_record_node_user(const struct settings *settings)
{
    const char *home = place_home(settings);
    const enum node_user set = (enum node_user)settings_choice(settings, SETTING_PROCESS_USER);
    const enum node_user seen = set == NODE_USER_AUTO ? observe_node_user(home) : NODE_USER_AUTO;
    struct fault unused;
    if (seen == NODE_USER_AUTO && set != NODE_USER_OWNER)
        return false;
    const char *dir = find_roots_agent_dir(settings);
    if (dir && seen != NODE_USER_ROOT)
        (void)file_remove(dir, RECORD);
    else if (dir && !has_record(dir, home)) /* the next call tries again */
        (void)!file_save(dir, RECORD, home, strlen(home), &unused);
    return seen == NODE_USER_ROOT;
}

/* --- data that the node's user cannot open --- */

/* Returns whether an entry of a folder is root's, and the present user lacks the access that a node
 * needs. */
static bool is_closed_by_root(const char *folder, const char *name, int needed, char path[PATH_MAX])
{
    struct stat about;
    if (snprintf(path, PATH_MAX, "%s/%s", folder, name) >= PATH_MAX || stat(path, &about) != 0 ||
        about.st_uid != 0 || strcmp(name, "lost+found") == 0)
        return false;
    return !disk_allows(path, S_ISDIR(about.st_mode) ? R_OK | W_OK | X_OK : needed);
}

/* Finds such an entry in a database or the WAL. Their locks and journals are written to; the other
 * files are only read. */
static bool find_closed_file(const char *folder, char path[PATH_MAX])
{
    static const char *const written[] = {"LOCK", "LOG", "wal"};
    for (size_t i = 0; i < sizeof written / sizeof *written; i++)
        if (is_closed_by_root(folder, written[i], R_OK | W_OK, path))
            return true;
    DIR *LISTED list = opendir(folder);
    const char *name;
    for (int i = 0; i < ENTRIES_MAX && (name = disk_next(list)) != NULL; i++)
        if (is_closed_by_root(folder, name, strstr(name, ".log") ? R_OK | W_OK : R_OK, path))
            return true;
    return false;
}

/* Finds a file or folder of root's that keeps the node from starting as the present user. Whatever
 * else root has left in the data does not count, or it would hide why a node has really exited. */
static bool find_roots_data(const char *home, char path[PATH_MAX])
{
    static const char *const needed[] = {"data", "data/priv_validator_state.json",
                                         "config/priv_validator_key.json", "config/node_key.json"};
    char data[PATH_MAX], folder[PATH_MAX];
    for (size_t i = 0; i < sizeof needed / sizeof *needed; i++)
        if (is_closed_by_root(home, needed[i], R_OK, path))
            return true;
    snprintf(data, sizeof data, "%.3000s/data", home);
    DIR *LISTED list = opendir(data);
    for (const char *name; (name = disk_next(list)) != NULL;) {
        if (!databases_is_of_node(name) && strcmp(name, "cs.wal") != 0)
            continue;
        snprintf(folder, sizeof folder, "%.3100s/%s", data, name);
        if (is_closed_by_root(data, name, R_OK | W_OK, path) || find_closed_file(folder, path))
            return true;
    }
    return false;
}

bool home_explain_roots_data(const struct settings *settings, struct fault *why,
                             struct shell_line *remedy)
{
    char path[PATH_MAX], home[PATH_MAX], real[PATH_MAX], number[16];
    struct rights_owner user = rights_find_present();
    struct stat about;
    *remedy = (struct shell_line){.count = 0};
    if (user.uid == 0 || !place_home(settings) || !realpath(place_home(settings), home) ||
        !find_roots_data(home, path))
        return false;
    /* The user's links must not decide what root is advised to give away. */
    snprintf(number, sizeof number, "%u", (unsigned)user.uid);
    if (stat(home, &about) == 0 && about.st_uid == user.uid && realpath(path, real) &&
        place_is_within(real, home))
        *remedy = root_command_make(SHELL_LINE("chown", "-hR", number), home);
    (void)fault_set(why,
                    "%.60s is root's, and closed to the user %.32s: set process.user = root if the "
                    "node and its agent are to run as root, or else give it to that user",
                    text_brief(path + strlen(home) + 1).text, rights_name_user(user));
    return true;
}
