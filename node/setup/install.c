/* Creates the agent's folders and user, and cosmovisor's folders in the node's home. */
#include "node/setup/install.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <sched.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/filter.h"
#include "node/base/json_value.h"
#include "node/setup/node_binary.h"
#include "node/setup/service.h"
#include "node/setup/access.h"

#define USERADD_MS 60000
#define DEPTH_MAX 64 /* of folders in the agent's */

/* --- folders --- */

/* Creates one folder with this owner and mode. An existing entry stays as it is. */
static bool make_folder(const struct host *host, const char *path, const struct conf_owner *owner,
                        struct fault *fault)
{
    char above[HOST_PATH_MAX];
    struct rights_owner writer;
    const char *name = host_split_path(path, above);
    int OPENED parent = access_open_parent(host, path, &writer, fault);
    if (parent < 0)
        return false;
    RIGHTS_OF(writer);
    bool is_new = mkdirat(parent, name, 0700) == 0;
    if (!is_new && errno == EEXIST)
        return true;
    int OPENED made = is_new ? disk_open_real_folder(parent, name) : -1;
    return (made >= 0 && conf_set_rights(made, owner)) ||
           fault_set(fault, "%.200s cannot be made: %s", path, strerror(errno));
}

bool install_folder(const struct host *host, const char *path, const struct conf_owner *owner,
                    struct fault *fault)
{
    const struct conf_owner above = {.mode = 0755};
    char part[HOST_PATH_MAX];
    for (size_t i = 1; i <= strlen(path); i++) {
        if (path[i] != '/' && path[i] != '\0')
            continue;
        snprintf(part, sizeof part, "%.*s", (int)i, path);
        if (!host_has_path(host, part) && !make_folder(host, part, path[i] ? &above : owner, fault))
            return false;
    }
    return true;
}

/* Gives an entry and its contents to `owner`, as far as they are `previous`'s or root's. The
 * previous owner can still move files, so each is held by a descriptor; a third user's file, or a
 * hard link to root's, stays as it is. */
static bool chown_recursively(int folder, const char *name, uid_t previous,
                              const struct conf_owner *owner, int depth)
{
    struct stat about;
    int OPENED entry = openat(folder, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (entry < 0 || fstat(entry, &about) != 0)
        return errno == ENOENT;
    bool has_one_name = S_ISDIR(about.st_mode) || about.st_nlink == 1;
    if (about.st_uid != previous && !(about.st_uid == 0 && has_one_name))
        return true;
    if (S_ISDIR(about.st_mode) && depth < DEPTH_MAX) {
        DIR *LISTED list = disk_list(entry);
        for (const char *inner; (inner = disk_next(list)) != NULL;)
            if (!chown_recursively(entry, inner, previous, owner, depth + 1))
                return false;
    }
    return fchownat(entry, "", owner->uid, owner->gid, AT_EMPTY_PATH) == 0;
}

bool install_change_folder_owner(const struct host *host, const char *path,
                                 const struct conf_owner *owner, struct fault *fault)
{
    struct stat about;
    int OPENED folder = -1;
    uid_t user;
    {
        ACCESS_ENTER(resolved, host, path);
        folder = open(resolved.path, O_PATH | O_DIRECTORY | O_CLOEXEC);
        user = resolved.user.uid;
    }
    if (geteuid() != 0 || folder < 0 || fstat(folder, &about) != 0 || about.st_uid == owner->uid)
        return true;
    if (about.st_uid != user)
        return fault_set(fault, "%.200s is a user's link to a folder of someone else; remove it",
                         path);
    return chown_recursively(folder, ".", about.st_uid, owner, 0) || disk_fault(path, fault);
}

bool install_user_has_access(const struct host *host, const char *path,
                             const struct host_user *user, int mode)
{
    struct host as_user = *host;
    as_user.reader = (struct rights_owner){.uid = user->uid, .gid = user->gid};
    if (user->uid == 0)
        return true;
    ACCESS_ENTER(resolved, &as_user, path);
    return disk_allows(resolved.path, mode);
}

bool install_set_rights(const struct host *host, const char *path, const struct conf_owner *owner)
{
    char above[HOST_PATH_MAX];
    struct rights_owner writer;
    struct fault unused;
    struct stat about;
    const char *name = host_split_path(path, above);
    int OPENED parent = access_open_parent(host, path, &writer, &unused);
    RIGHTS_OF(writer);
    int OPENED fd = openat(parent, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    /* A file with a second name can be anyone's. */
    if (fd < 0 || fstat(fd, &about) != 0 ||
        !(S_ISDIR(about.st_mode) || (S_ISREG(about.st_mode) && about.st_nlink == 1)))
        return false;
    bool differs = (about.st_mode & 0777) != owner->mode || owner->reader != 0 ||
                   (geteuid() == 0 && about.st_uid != owner->uid);
    return differs && conf_set_rights(fd, owner);
}

/* --- users --- */

bool install_create_user(const struct host *host, const char *name, const char *home,
                         struct host_user *user, struct fault *fault)
{
    char said[4096];
    const char *words[] = {"useradd",    "--system", "--user-group", "--no-create-home",
                           "--home-dir", home,       "--shell",      "/usr/sbin/nologin",
                           name,         NULL,       NULL,           NULL};
    struct filter useradd = {.argv = (char *const *)words,
                             .timeout_ms = USERADD_MS,
                             .output = said,
                             .room = sizeof said};
    if (host->root_fd >= 0) {
        words[9] = "--prefix";
        words[10] = host->root;
    }
    if (filter_run(&useradd, fault) && host_user(host, name, user))
        return true;
    return fault_set(fault,
                     "the user %.64s cannot be created; as root: useradd --system --home-dir "
                     "%.100s --shell /usr/sbin/nologin %.64s",
                     name, home, name);
}

bool install_become(const struct host *host, const struct host_user *user,
                    const struct settings *settings)
{
    char engine[65];
    gid_t groups[64], docker;
    int count = 62;
    bool root = geteuid() == 0;
    if (root) {
        if (getgrouplist(user->name, user->gid, groups, &count) < 0)
            count = 1;
        groups[0] = count == 1 ? user->gid : groups[0];
        service_find_engine_group(host, settings, engine);
        if (*engine && host_find_group(host, engine, &docker))
            groups[count++] = docker; /* as the drop-in has it */
    } else if (host->root_fd >= 0 && unshare(CLONE_NEWUSER) != 0) {
        return false;
    }
    if (host->root_fd >= 0 && (chroot(host->root) != 0 || chdir("/") != 0))
        return false;
    /* programs of Cosmos SDK look there, and end where they may not */
    return !root || (setgroups((size_t)count, groups) == 0 && setgid(user->gid) == 0 &&
                     setuid(user->uid) == 0 && setenv("HOME", user->home, 1) == 0);
}

/* --- cosmovisor's tree --- */

/* Copies the open file `from` to the new file `path` with this owner and mode. A partial copy is
 * removed. */
static bool copy_binary(const struct host *host, int from, const char *path,
                        const struct conf_owner *owner, struct fault *fault)
{
    char above[HOST_PATH_MAX];
    struct rights_owner writer;
    struct stat about;
    const char *name = host_split_path(path, above);
    int OPENED folder = access_open_parent(host, path, &writer, fault);
    if (folder < 0)
        return false;
    RIGHTS_OF(writer);
    int OPENED to = openat(folder, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0700);
    bool good = to >= 0 && fstat(from, &about) == 0;
    for (off_t at = 0; good && at < about.st_size;)
        good = sendfile(to, from, &at, (size_t)(about.st_size - at)) > 0;
    if (good && conf_set_rights(to, owner) && fsync(to) == 0)
        return true;
    (void)fault_set(fault, "%.200s cannot be written: %s", path, strerror(errno));
    if (to >= 0)
        (void)unlinkat(folder, name, 0);
    return false;
}

bool install_copy_current_binary(const struct host *host, const struct host_node *node,
                                 const char *path, struct fault *fault)
{
    char current[HOST_PATH_MAX], above[HOST_PATH_MAX];
    struct rights_owner writer;
    const char *name = host_split_path(path, above);
    const struct rights_owner user = access_find_controller(host, above);
    const struct conf_owner owner = {user.uid, user.gid, 0755, 0};
    node_binary_name_current(node, current);
    struct host as_chooser = *host;
    as_chooser.reader = node_binary_find_chooser(host, node);
    int OPENED binary = access_open_file(&as_chooser, current);
    if (binary < 0)
        return disk_fault(current, fault);
    int OPENED folder = access_open_parent(host, path, &writer, fault);
    if (folder < 0)
        return false;
    RIGHTS_OF(writer);
    (void)unlinkat(folder, name, 0); /* A killed command can have left it. */
    return copy_binary(host, binary, path, &owner, fault);
}

/* Creates `path` as a link to cosmovisor's folder `tree`. The link is the user's, so anyone who
 * follows it does so with that user's rights. */
static bool link_cosmovisor_folder(const struct host *host, const char *tree, const char *path,
                                   const struct conf_owner *owner, struct fault *fault)
{
    char above[HOST_PATH_MAX];
    struct rights_owner writer;
    const char *name = host_split_path(path, above);
    int OPENED folder = access_open_parent(host, path, &writer, fault);
    if (folder < 0)
        return false;
    RIGHTS_OF(writer);
    return (symlinkat(tree, folder, name) == 0 &&
            (geteuid() != 0 ||
             fchownat(folder, name, owner->uid, owner->gid, AT_SYMLINK_NOFOLLOW) == 0)) ||
           fault_set(fault, "%.200s cannot be made a link: %s", path, strerror(errno));
}

bool install_find_external_tree(const struct host *host, const struct host_node *node,
                                char tree[HOST_PATH_MAX])
{
    const char *home = in_text(node->environment, "DAEMON_HOME");
    snprintf(tree, HOST_PATH_MAX, "%.4000s%scosmovisor", home,
             *home && home[strlen(home) - 1] == '/' ? "" : "/");
    return node->cosmovisor && *home == '/' && !host_is_same_folder(host, home, node->home) &&
           host_has_path(host, tree);
}

/* Opens the node's binary, to make it the first version. Returns -1 with a fault. */
static int open_first_version(const struct host *host, const struct host_node *node,
                              struct fault *fault)
{
    char path[HOST_PATH_MAX];
    int binary = *node->name ? node_binary_open(host, node, path) : -1;
    if (binary < 0)
        (void)fault_set(fault,
                        "%.200s: cosmovisor's folders are missing, and the node's binary was not "
                        "found; put it into cosmovisor/genesis/bin there",
                        node->home);
    return binary;
}

bool install_check_cosmovisor_tree(const struct host *host, const struct host_node *node,
                                   struct fault *fault)
{
    char path[HOST_PATH_MAX];
    snprintf(path, sizeof path, "%.4000s/cosmovisor", node->home);
    if (host_has_path(host, path) || install_find_external_tree(host, node, path))
        return true;
    int OPENED binary = open_first_version(host, node, fault);
    return binary >= 0;
}

bool install_cosmovisor_tree(const struct host *host, const struct host_node *node,
                             const struct conf_owner *owner, bool *changed, struct fault *fault)
{
    static const char *const folders[] = {"/cosmovisor", "/cosmovisor/genesis",
                                          "/cosmovisor/genesis/bin"};
    char from[HOST_PATH_MAX], path[HOST_PATH_MAX];
    snprintf(path, sizeof path, "%.4000s%s", node->home, folders[0]);
    if (host_has_path(host, path))
        return true;
    if (install_find_external_tree(host, node, from)) {
        *changed = true;
        return link_cosmovisor_folder(host, from, path, owner, fault);
    }
    int OPENED binary = open_first_version(host, node, fault);
    if (binary < 0)
        return false;
    for (size_t i = 0; i < sizeof folders / sizeof folders[0]; i++) {
        snprintf(path, sizeof path, "%.4000s%s", node->home, folders[i]);
        if (!install_folder(host, path, owner, fault))
            return false;
    }
    snprintf(path, sizeof path, "%.3000s%s/%s", node->home, folders[2], node->name);
    *changed = true;
    return copy_binary(host, binary, path, owner, fault);
}
