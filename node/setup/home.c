/* Finds nodes by their home folders alone, when no process or unit was found. */
#include <assert.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "node/base/disk.h"
#include "node/setup/program.h"
#include "node/setup/access.h"
#include "node/setup/shell_words.h"
#include "proto/base/shown.h"

#define CONFIG "/config/config.toml"

/* Sets the node's name to that of the only file in cosmovisor/genesis/bin, or to "". */
static void read_binary_name(const struct host *host, struct host_node *node)
{
    char folder[HOST_PATH_MAX];
    uint32_t count = 0;
    snprintf(folder, sizeof folder, "%.4000s/cosmovisor/genesis/bin", node->home);
    ACCESS_ENTER(resolved, host, folder);
    DIR *LISTED list = opendir(resolved.path);
    for (const char *name; (name = disk_next(list)) != NULL;) {
        if (*name == '.')
            continue;
        snprintf(node->name, sizeof node->name, "%.64s", name);
        count++;
    }
    if (count != 1)
        *node->name = '\0';
}

bool host_read_node_at_home(const struct host *host, const char *home, struct host_node *node)
{
    struct host_user user;
    *node = (struct host_node){.keeper = KEEPER_NOBODY};
    snprintf(node->home, sizeof node->home, "%s", home);
    if (!words_can_show(home) || !node_home_read(host, node))
        return false;
    read_binary_name(host, node);
    if (host_owner(host, home, &user))
        snprintf(node->user, sizeof node->user, "%s", user.name);
    node->args = json_array();
    assert(node->args);
    words_add(node->args, "start");
    words_add(node->args, "--home");
    words_add(node->args, home);
    host_node_sanitize(node);
    return true;
}

/* Returns whether a node was set up in this home. Any call of a node's binary leaves a default home
 * with nothing but settings. */
static bool is_home_initialized(const struct host *host, const char *home)
{
    static const char *const signs[] = {"config/genesis.json", "config/node_key.json",
                                        "data/priv_validator_state.json", "data/blockstore.db",
                                        "cosmovisor"};
    char path[HOST_PATH_MAX];
    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++)
        if (host_has_path(host, text_fit(path, sizeof path, "%s/%s", home, signs[i])))
            return true;
    return false;
}

void host_add_home_nodes(const struct host *host, struct host_nodes *nodes)
{
    static const char *const places[] = {HOST_HOMES};
    size_t root = strlen(host->root);
    char pattern[HOST_PATH_MAX];
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        glob_t found;
        snprintf(pattern, sizeof pattern, "%.4000s%s" CONFIG, host->root, places[i]);
        if (glob(pattern, 0, NULL, &found) != 0)
            continue;
        for (size_t j = 0; j < found.gl_pathc; j++) {
            struct host_node node;
            char *path = found.gl_pathv[j] + root;
            path[strlen(path) - strlen(CONFIG)] = '\0';
            /* ".*" finds "." and ".." too */
            if (path[strlen(path) - 1] != '.' && is_home_initialized(host, path) &&
                host_read_node_at_home(host, path, &node))
                host_nodes_add(host, nodes, &node);
        }
        globfree(&found);
    }
}
