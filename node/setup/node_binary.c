/* Compares the node's present binary with the current one in cosmovisor's folders
 * (node_binary.h). */
#include "node/setup/node_binary.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/launch.h"
#include "node/base/shell.h"
#include "node/setup/access.h"
#include "node/setup/install.h"
#include "node/setup/shell_words.h"
#include "node/setup/unit.h"
#include "proto/base/shown.h"

#define USUAL_PLACES "/usr/local/bin:/usr/bin:/bin"
#define WRAPPER_MAX 8192
#define DIFFERS "the agent would start a different binary from the node's"

/* --- the node's binary --- */

/* Opens `name` in the first of these folders that has it. An empty one stands for the usual places:
 * it is what has become of $PATH in a script. */
static int open_in_folders(const struct host *host, const struct host_node *node,
                           const char *folders, char path[HOST_PATH_MAX])
{
    int fd = -1;
    for (const char *at = folders; fd < 0 && at; at = strchr(at, ':'), at += at != NULL) {
        int length = (int)strcspn(at, ":");
        bool is_in_home = *at == '~';
        text_fit(path, HOST_PATH_MAX, "%s%.*s/%s",
                 is_in_home ? in_text(node->environment, "HOME") : "", length - is_in_home,
                 at + is_in_home, node->program);
        fd = length > 0 ? access_open_file(host, path)
                        : open_in_folders(host, node, USUAL_PLACES, path);
    }
    return fd;
}

int node_binary_open(const struct host *host, const struct host_node *node,
                     char path[HOST_PATH_MAX])
{
    const char *program = node->program;
    struct host as_user = *host;
    struct host_user user;
    char self[32];
    if (host_user(host, node->user, &user))
        as_user.reader = (struct rights_owner){.uid = user.uid, .gid = user.gid};
    snprintf(path, HOST_PATH_MAX, "/proc/%ld/exe", (long)node->pid);
    if (host->root_fd < 0 && strcmp(program, path) == 0) {
        /* Only root can follow this link for certain. The file itself is opened as the user. */
        int OPENED running = open(path, O_PATH | O_CLOEXEC);
        snprintf(self, sizeof self, "/proc/self/fd/%d", running);
        RIGHTS_OF(as_user.reader);
        return open(self, O_RDONLY | O_CLOEXEC);
    }
    if (*program && !strchr(program, '/')) {
        int fd = open_in_folders(&as_user, node, in_text(node->environment, "PATH"), path);
        return fd >= 0 ? fd : open_in_folders(&as_user, node, USUAL_PLACES, path);
    }
    if (*program == '/' || !*program)
        text_fit(path, HOST_PATH_MAX, "%s", program);
    else if (*program == '~')
        text_fit(path, HOST_PATH_MAX, "%s%s", in_text(node->environment, "HOME"), program + 1);
    else
        text_fit(path, HOST_PATH_MAX, "%s/%s", in_text(node->environment, "PWD"), program);
    return *path ? access_open_file(&as_user, path) : -1;
}

/* --- cosmovisor's folders --- */

void node_binary_name_current(const struct host_node *node, char path[HOST_PATH_MAX])
{
    text_fit(path, HOST_PATH_MAX, "%s/cosmovisor/current/bin/%s", node->home, node->name);
}

struct rights_owner node_binary_find_chooser(const struct host *host, const struct host_node *node)
{
    char path[HOST_PATH_MAX];
    const struct rights_owner of_home = access_find_controller(host, node->home);
    node_binary_name_current(node, path);
    return of_home.uid != 0 ? of_home : access_find_controller(host, path);
}

/* Writes the path of the binary of the version in the `folder` of a tree, and returns it. Without
 * the link, genesis is current. */
static const char *name_version(const struct host *host, const struct host_node *node,
                                const char *tree, const char *folder, char path[HOST_PATH_MAX])
{
    text_fit(path, HOST_PATH_MAX, "%s/%s", tree, folder);
    if (strcmp(folder, "current") == 0 && !host_has_path(host, path))
        folder = "genesis";
    return text_fit(path, HOST_PATH_MAX, "%s/%s/bin/%s", tree, folder, node->name);
}

static int open_version(const struct host *host, const struct host_node *node, const char *tree,
                        const char *folder)
{
    char path[HOST_PATH_MAX];
    return access_open_file(host, name_version(host, node, tree, folder, path));
}

bool node_binary_is_current_file(const struct host *host, const struct host_node *node,
                                 const char *path)
{
    char tree[HOST_PATH_MAX], current[HOST_PATH_MAX];
    text_fit(tree, sizeof tree, "%s/cosmovisor", node->home);
    return host_is_same_folder(host, path, name_version(host, node, tree, "current", current));
}

static bool is_script(int fd)
{
    char start[2];
    return pread(fd, start, sizeof start, 0) == sizeof start && memcmp(start, "#!", 2) == 0;
}

/* Writes the folder of the tree's version that has this open binary. Returns false if none has. */
static bool find_version_with(const struct host *host, const struct host_node *node,
                              const char *tree, int binary, char folder[HOST_PATH_MAX])
{
    text_fit(folder, HOST_PATH_MAX, "%s/upgrades", tree);
    DIR *LISTED list = NULL;
    {
        ACCESS_ENTER(resolved, host, folder);
        list = opendir(resolved.path);
    }
    text_fit(folder, HOST_PATH_MAX, "genesis");
    for (const char *name = ""; name; name = disk_next(list)) {
        if (*name)
            text_fit(folder, HOST_PATH_MAX, "upgrades/%s", name);
        int OPENED other = open_version(host, node, tree, folder);
        if (file_have_same_bytes(binary, other))
            return true;
    }
    return false;
}

/* Sets the fault to the refusal, with the command that makes the node's binary the current one.
 * Returns false. */
static bool refuse_stale_tree(const struct host *host, const struct host_node *node,
                              const char *tree, int binary, struct fault *fault)
{
    char folder[HOST_PATH_MAX], path[HOST_PATH_MAX], one[SHELL_TEXT_MAX], other[SHELL_TEXT_MAX];
    if (!node->cosmovisor && find_version_with(host, node, tree, binary, folder)) {
        text_fit(path, sizeof path, "%s/current", tree);
        return fault_set(fault, DIFFERS ": run `ln -sfnT %s %s`, and repeat this",
                         shell_quote_word(folder, one), shell_quote_word(path, other));
    }
    text_fit(path, sizeof path, "%s.old", tree);
    return fault_set(fault,
                     DIFFERS ", from folders that it does not use: run `mv -T %s %s`, and "
                             "repeat this",
                     shell_quote_word(tree, one), shell_quote_word(path, other));
}

/* Returns whether the current binary might be a wrapper that starts the node's: it is a script, and
 * it names the node's binary, or that is no script. */
static bool might_be_wrapper(int current, int binary, const char *path)
{
    char text[WRAPPER_MAX] = "";
    return is_script(current) &&
           (!is_script(binary) ||
            (pread(current, text, sizeof text - 1, 0) > 0 && strstr(text, path)));
}

/* A process that a script has started can be an interpreter, or any other program. So the node's
 * binary is certain only if it has the node's name. */
bool node_binary_check_takeover(const struct host *host, const struct host_node *node,
                                json_t *notes, struct fault *fault)
{
    char tree[HOST_PATH_MAX], path[HOST_PATH_MAX], started[HOST_PATH_MAX], word[SHELL_TEXT_MAX];
    bool is_external = install_find_external_tree(host, node, path);
    if (node->cosmovisor ? !is_external : !*node->program)
        return true;
    text_fit(tree, sizeof tree, "%s/cosmovisor", node->home);
    node_binary_name_current(node, started);
    int OPENED binary = is_external ? open_version(host, node, path, "current")
                                    : node_binary_open(host, node, path);
    int OPENED current = open_version(host, node, tree, "current");
    bool is_certain = binary >= 0 && (is_external || strncmp(path, "/proc/", 6) == 0 ||
                                      strcmp(launch_base_name(path), node->name) == 0);
    if (current >= 0 && !file_have_same_bytes(binary, current)) {
        if (is_certain && !might_be_wrapper(current, binary, path))
            return refuse_stale_tree(host, node, tree, binary, fault);
        words_add_once(notes,
                       "the agent starts %s: check that this is the version that the node has run "
                       "so far",
                       started);
    } else if (!is_external && is_certain && !strstr(path, "/cosmovisor/")) {
        words_add_once(notes,
                       "the agent starts %s, so a new build in the old place patches nothing: "
                       "`stagger reboot --to NAME --file %s` installs one",
                       started,
                       strncmp(path, "/proc/", 6) == 0 ? "FILE" : shell_quote_word(path, word));
    }
    return true;
}

/* --- the way back to the unit --- */

/* Returns whether a unit starts a different node with the binary at this path. */
static bool is_binary_shared(const struct host *host, const struct host_node *node,
                             const char *path)
{
    char other_path[HOST_PATH_MAX];
    json_t *units = unit_list_services(host);
    bool is_shared = false;
    for (size_t i = 0; i < json_array_size(units) && !is_shared; i++) {
        struct host_node other;
        if (!host_read_unit_node(host, in_list(units, i), false, &other))
            continue;
        int OPENED binary = node_binary_open(host, &other, other_path);
        is_shared = binary >= 0 && strcmp(other_path, path) == 0 &&
                    !host_is_same_folder(host, other.home, node->home);
        host_node_clear(&other);
    }
    json_decref(units);
    return is_shared;
}

/* Compares the binary of the unit's node with the current one. It is not replaced if it belongs to
 * a version in cosmovisor's folders, or if the current one might start it. */
static enum node_binary_return compare_with_unit(const struct host *host,
                                                 const struct host_node *node,
                                                 const struct host_node *of_unit, bool is_first,
                                                 char path[HOST_PATH_MAX])
{
    char tree[HOST_PATH_MAX];
    text_fit(tree, sizeof tree, "%s/cosmovisor", node->home);
    /* After a move, the unit can still have the folders of the old home. */
    int OPENED binary = install_find_external_tree(host, of_unit, path)
                            ? open_version(host, node, path, "current")
                            : -1;
    int OPENED current = open_version(host, node, tree, "current");
    if (!of_unit->cosmovisor)
        binary = node_binary_open(host, of_unit, path);
    if (file_have_same_bytes(binary, current))
        return NODE_BINARY_KEPT;
    if (of_unit->cosmovisor || strstr(of_unit->program, "/cosmovisor/current/"))
        return binary >= 0 && current >= 0 ? NODE_BINARY_LOST : NODE_BINARY_KEPT;
    bool is_certain = (binary >= 0 || *of_unit->program == '/') && current >= 0 &&
                      strcmp(launch_base_name(path), node->name) == 0 &&
                      !might_be_wrapper(current, binary, path);
    if (!is_certain)
        return is_first ? NODE_BINARY_KEPT : NODE_BINARY_LOST;
    return strstr(path, "/cosmovisor/") || is_binary_shared(host, node, path)
               ? NODE_BINARY_LOST
               : NODE_BINARY_NEEDS_LINK;
}

enum node_binary_return node_binary_judge_return(const struct host *host,
                                                 const struct host_node *node, const char *unit,
                                                 char path[HOST_PATH_MAX], struct fault *fault)
{
    char tree[HOST_PATH_MAX], first[HOST_PATH_MAX], current[HOST_PATH_MAX];
    struct host_node of_unit;
    text_fit(tree, sizeof tree, "%s/cosmovisor", node->home);
    bool is_first =
        node_binary_is_current_file(host, node, name_version(host, node, tree, "genesis", first));
    enum node_binary_return found = is_first ? NODE_BINARY_KEPT : NODE_BINARY_LOST;
    if (host_read_unit_node(host, unit, false, &of_unit) ||
        host_read_unit_node(host, unit, true, &of_unit)) {
        found = compare_with_unit(host, node, &of_unit, is_first, path);
        host_node_clear(&of_unit);
    }
    node_binary_name_current(node, current);
    if (found == NODE_BINARY_LOST)
        (void)fault_set(fault,
                        "%.60s cannot keep the node's version: make its ExecStart= run %.220s, and "
                        "repeat this",
                        unit, current);
    return found;
}
