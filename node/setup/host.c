/* Resolves paths and users on the host or in a --root tree, and merges the discovered nodes. */
#include "node/setup/host.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <grp.h>
#include <linux/openat2.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "node/base/aside.h"
#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/setup/unit.h"
#include "node/setup/access.h"
#include "node/setup/shell_words.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"

#define NOWHERE "/proc/self/nowhere" /* no path leads there */

bool host_open(struct host *host, const char *root, struct fault *fault)
{
    char whole[HOST_PATH_MAX];
    *host = (struct host){.root_fd = -1};
    if (!root)
        return true;
    if (realpath(root, whole))
        host->root_fd = open(whole, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (host->root_fd < 0)
        return fault_set(fault, "%.200s: %s", root, strerror(errno));
    snprintf(host->root, sizeof host->root, "%s", strcmp(whole, "/") == 0 ? "" : whole);
    return true;
}

/* --- paths --- */

/* Resolves a path's links as if the --root tree were "/". Returns false if it does not exist. */
static bool resolve_in_root(const struct host *host, const char *path, char out[HOST_PATH_MAX])
{
    struct open_how how = {.flags = O_PATH | O_CLOEXEC, .resolve = RESOLVE_IN_ROOT};
    char self[64];
    int OPENED fd = (int)syscall(SYS_openat2, host->root_fd, path, &how, sizeof how);
    snprintf(self, sizeof self, "/proc/self/fd/%d", fd);
    return fd >= 0 && disk_link(AT_FDCWD, self, out, HOST_PATH_MAX);
}

/* Maps a container's path to the host by its mounts; to a path that never exists if it is not
 * mounted. */
static void map_container_path(const struct host *host, const char *path, char out[HOST_PATH_MAX])
{
    char source[HOST_PATH_MAX];
    const json_t *mount, *best = NULL;
    size_t index, longest = 0;
    json_array_foreach(host->mounts, index, mount)
    {
        const char *at = in_text(mount, "Destination");
        size_t length = strlen(at);
        if (length > longest && strncmp(path, at, length) == 0 &&
            (path[length] == '/' || !path[length])) {
            best = mount;
            longest = length;
        }
    }
    if (*in_text(best, "Source")) { /* a tmpfs has none */
        snprintf(source, sizeof source, "%.2000s%.2000s", in_text(best, "Source"), path + longest);
        host_resolve_path(host->outside, source, out);
    } else {
        snprintf(out, HOST_PATH_MAX, NOWHERE);
    }
}

void host_resolve_path(const struct host *host, const char *path, char out[HOST_PATH_MAX])
{
    char parent[HOST_PATH_MAX], above[HOST_PATH_MAX];
    if (host && host->outside) {
        map_container_path(host, path, out);
        return;
    }
    if (!host || host->root_fd < 0) {
        snprintf(out, HOST_PATH_MAX, "%s", path);
        return;
    }
    if (resolve_in_root(host, path, out))
        return;
    snprintf(parent, sizeof parent, "%s", path);
    char *slash = strrchr(parent, '/');
    if (slash && slash > parent) {
        *slash = '\0';
        if (resolve_in_root(host, parent, above)) {
            snprintf(out, HOST_PATH_MAX, "%.3000s/%.1000s", above, slash + 1);
            return;
        }
    }
    snprintf(out, HOST_PATH_MAX, "%.2000s/%.2000s", host->root, path + (*path == '/'));
}

const char *host_split_path(const char *path, char folder[HOST_PATH_MAX])
{
    const char *slash = strrchr(path, '/');
    if (slash)
        snprintf(folder, HOST_PATH_MAX, "%.*s", slash > path ? (int)(slash - path) : 1, path);
    else
        snprintf(folder, HOST_PATH_MAX, ".");
    return slash ? slash + 1 : path;
}

bool host_has_path(const struct host *host, const char *path)
{
    char whole[HOST_PATH_MAX];
    host_resolve_path(host, path, whole);
    return access(whole, F_OK) == 0;
}

bool host_has_systemd(const struct host *host)
{
    return host->root_fd < 0 && access("/run/systemd/system", F_OK) == 0;
}

char *host_read_text(const struct host *host, const char *path)
{
    char error[INPUT_ERROR_MAX], *text = NULL;
    size_t size;
    ACCESS_ENTER(resolved, host, path);
    return input_text(resolved.path, HOST_TEXT_MAX, true, &text, &size, error) ? text : NULL;
}

json_t *host_read_matching_files(const struct host *host, const char *pattern)
{
    char path[HOST_PATH_MAX];
    json_t *texts = json_object();
    glob_t found;
    struct host named = *host;
    host_resolve_path(host, pattern, path);
    /* In a tree, the paths that are found no longer show the link that has led to them. */
    if (*host->root && named.reader.uid == 0) {
        const struct access_path resolved = access_find_path(host, pattern);
        named.reader = resolved.user;
        access_close_path(&resolved);
    }
    size_t count = glob(path, 0, NULL, &found) == 0 ? found.gl_pathc : 0;
    for (size_t i = 0; i < count; i++) {
        char *text = host_read_text(&named, found.gl_pathv[i] + strlen(host->root));
        if (text)
            (void)json_object_set_new_nocheck(texts, found.gl_pathv[i], json_string_nocheck(text));
        free(text);
    }
    globfree(&found);
    return texts;
}

/* --- users --- */

static bool copy_passwd_entry(const struct passwd *entry, struct host_user *user)
{
    if (!entry)
        return false;
    snprintf(user->name, sizeof user->name, "%s", entry->pw_name);
    snprintf(user->home, sizeof user->home, "%s", entry->pw_dir);
    user->uid = entry->pw_uid;
    user->gid = entry->pw_gid;
    return true;
}

struct user_answer {
    bool exists;
    struct host_user user;
};

static void look_up_user(const void *name, void *answer)
{
    struct user_answer *result = answer;
    struct passwd entry, *found = NULL;
    char texts[16384];
    uint64_t number;
    if (input_whole(name, &number))
        (void)getpwuid_r((uid_t)number, &entry, texts, sizeof texts, &found);
    else
        (void)getpwnam_r(name, &entry, texts, sizeof texts, &found);
    result->exists = copy_passwd_entry(found, &result->user);
}

/* Asks this system, which can ask a server. If that is late, the agent's loop takes the previous
 * answer. It waits only if it has none, since an unknown user must not pass for root. */
static bool ask_for_user(const char *name, struct host_user *user)
{
    struct user_answer answer = {.exists = false};
    const struct aside_job job = {look_up_user, name,          strlen(name) + 1,
                                  &answer,      sizeof answer, false};
    if (!aside_ask(job).is_known)
        look_up_user(name, &answer);
    if (answer.exists)
        *user = answer.user;
    return answer.exists;
}

bool host_user(const struct host *host, const char *name, struct host_user *user)
{
    char path[HOST_PATH_MAX];
    uint64_t number;
    bool numeric = input_whole(name, &number);
    if (host->root_fd < 0 && !host->outside)
        return ask_for_user(name, user);
    host_resolve_path(host, "/etc/passwd", path);
    FILE *STREAMED file = fopen(path, "re");
    const struct passwd *entry = NULL;
    while (file && (entry = fgetpwent(file)))
        if (numeric ? entry->pw_uid == number : strcmp(entry->pw_name, name) == 0)
            break;
    return copy_passwd_entry(entry, user);
}

bool host_owner(const struct host *host, const char *path, struct host_user *user)
{
    char whole[HOST_PATH_MAX], number[16];
    struct stat about;
    host_resolve_path(host, path, whole);
    if (stat(whole, &about) != 0)
        return false;
    snprintf(number, sizeof number, "%u", (unsigned)about.st_uid);
    return host_user(host, number, user);
}

bool host_has_own_group(const struct host *host, const struct host_user *user)
{
    char path[HOST_PATH_MAX];
    bool is_own = user->gid != 0;
    host_resolve_path(host, "/etc/passwd", path);
    FILE *STREAMED users = fopen(path, "re");
    for (const struct passwd *entry; users && (entry = fgetpwent(users));)
        is_own = is_own && (entry->pw_gid != user->gid || entry->pw_uid == user->uid);
    host_resolve_path(host, "/etc/group", path);
    FILE *STREAMED groups = fopen(path, "re");
    for (const struct group *entry; groups && (entry = fgetgrent(groups));)
        for (char **member = entry->gr_mem; entry->gr_gid == user->gid && *member; member++)
            is_own = is_own && strcmp(*member, user->name) == 0;
    return is_own;
}

bool host_find_group(const struct host *host, const char *name, gid_t *gid)
{
    char path[HOST_PATH_MAX];
    const struct group *entry = NULL;
    FILE *STREAMED file = NULL;
    if (host->root_fd < 0) {
        entry = getgrnam(name);
    } else {
        host_resolve_path(host, "/etc/group", path);
        file = fopen(path, "re");
        while (file && (entry = fgetgrent(file)) && strcmp(entry->gr_name, name) != 0)
            ;
    }
    if (entry)
        *gid = entry->gr_gid;
    return entry != NULL;
}

bool host_is_in_group(const struct host *host, const char *user, const char *group)
{
    char path[HOST_PATH_MAX];
    host_resolve_path(host, "/etc/group", path);
    FILE *STREAMED groups = fopen(path, "re");
    for (const struct group *entry; groups && (entry = fgetgrent(groups));)
        for (char **member = entry->gr_mem; strcmp(entry->gr_name, group) == 0 && *member; member++)
            if (strcmp(*member, user) == 0)
                return true;
    return false;
}

/* --- nodes --- */

void host_node_clear(struct host_node *node)
{
    json_decref(node->args);
    json_decref(node->environment);
    node->args = node->environment = NULL;
}

void host_node_sanitize(struct host_node *node)
{
    char *const texts[] = {node->home,    node->program, node->log,     node->container,
                           node->service, node->listens, node->chain_id};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (!words_can_show(texts[i]))
            *texts[i] = '\0';
    if (!text_is_word(node->rpc) && !words_is_name(node->rpc, ":/[]."))
        *node->rpc = '\0';
    if (!words_is_name(node->name, "-_.+@"))
        *node->name = '\0';
    if (!unit_is_name(node->unit))
        *node->unit = '\0';
}

void host_nodes_clear(struct host_nodes *nodes)
{
    while (nodes->count > 0)
        host_node_clear(&nodes->list[--nodes->count]);
}

/* Merges `node` into `known`, two discoveries of the same node, and takes ownership of `node`. A
 * container wins over a running process, and that over a stopped unit; a process's own unit is
 * combined with it. Where systemd runs, a process without a unit really has none. */
static void merge_nodes(const struct host *host, struct host_node *known, struct host_node *node)
{
    bool is_its_own = strcmp(known->unit, node->unit) == 0, replaces = false;
    bool below = node->pid && node->keeper == known->keeper;
    if (node->keeper == KEEPER_CONTAINER && known->keeper == KEEPER_CONTAINER) {
        replaces = node->likeness > known->likeness;
    } else if (node->keeper == KEEPER_UNIT && known->keeper == KEEPER_PROCESS &&
               (is_its_own || !*known->unit) && (is_its_own || !host_has_systemd(host))) {
        replaces = true;
        node->runs = known->runs;
        node->by_agent = known->by_agent;
        node->pid = known->pid;
        if (!*node->user && is_its_own) /* the unit's command changes the user itself */
            snprintf(node->user, sizeof node->user, "%s", known->user);
        if (!*node->program || (known->has_open_databases && *known->program))
            snprintf(node->program, sizeof node->program, "%s", known->program);
        if (*known->log)
            snprintf(node->log, sizeof node->log, "%s", known->log);
    } else if (node->keeper == KEEPER_UNIT && known->keeper == KEEPER_UNIT) {
        /* A sidecar's unit can have the node's variables too. */
        replaces = !known->runs && known->is_known_by_variables && !node->is_known_by_variables;
    } else if (node->has_open_databases && !known->has_open_databases &&
               known->keeper == KEEPER_PROCESS && !known->cosmovisor) {
        replaces = true; /* a terminal or a shell, whose words only name the node */
    } else if (known->cosmovisor && !node->cosmovisor && below) {
        known->pid = node->pid; /* the node itself, below cosmovisor */
        /* what was taken for cosmovisor can be root's sudo in front of it */
        if (node->has_open_databases)
            snprintf(known->user, sizeof known->user, "%s", node->user);
        snprintf(known->program, sizeof known->program, "%s", node->program);
    } else if (!known->cosmovisor && node->cosmovisor && below) {
        replaces = true;
        snprintf(node->program, sizeof node->program, "%s", known->program);
        node->pid = known->pid;
        if (known->has_open_databases)
            snprintf(node->user, sizeof node->user, "%s", known->user);
    }
    host_node_clear(replaces ? known : node);
    if (replaces)
        *known = *node;
}

bool host_is_same_folder(const struct host *host, const char *one, const char *other)
{
    char paths[2][HOST_PATH_MAX];
    if (!*one || !*other || strcmp(one, other) == 0)
        return *one && *other;
    host_resolve_path(host, one, paths[0]);
    host_resolve_path(host, other, paths[1]);
    return disk_same(paths[0], paths[1]);
}

void host_nodes_add(const struct host *host, struct host_nodes *nodes, struct host_node *node)
{
    host_node_sanitize(node);
    for (uint32_t i = 0; i < nodes->count; i++) {
        struct host_node *known = &nodes->list[i];
        if (known->runs && !node->runs && *node->unit && *known->home &&
            strcmp(known->unit, node->unit) == 0 &&
            !host_is_same_folder(host, known->home, node->home)) {
            host_node_clear(node); /* its unit has been changed since, or says too little */
            return;
        }
        if (host_is_same_folder(host, known->home, node->home) ||
            (*node->unit && strcmp(known->unit, node->unit) == 0 &&
             (!*node->home || !*known->home))) {
            merge_nodes(host, known, node);
            return;
        }
    }
    if (nodes->count < HOST_NODES_MAX)
        nodes->list[nodes->count++] = *node;
    else
        host_node_clear(node);
}

void host_find_nodes(const struct host *host, const char *socket, struct host_nodes *nodes)
{
    nodes->count = 0;
    *nodes->docker = '\0';
    host_add_container_nodes(host, socket, nodes);
    host_add_container_nodes(host, HOST_PODMAN, nodes);
    host_add_process_nodes(host, nodes);
    host_add_unit_nodes(host, nodes);
    /* its unit starts it through a wrapper that cannot be followed */
    for (uint32_t i = 0; i < nodes->count; i++)
        if (nodes->list[i].keeper == KEEPER_PROCESS && *nodes->list[i].unit)
            nodes->list[i].keeper = KEEPER_UNIT;
    if (nodes->count == 0)
        host_add_home_nodes(host, nodes);
}
