/* Finds a node's home, and reads its RPC address and chain id from the files there. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/disk.h"
#include "node/base/launch.h"
#include "node/setup/program.h"
#include "node/setup/unit.h"
#include "node/setup/access.h"
#include "node/setup/shell_words.h"

#define GENESIS_LOOK ((size_t)1 << 20) /* chain_id stands before the state */

/* --- where it listens --- */

void node_format_rpc_url(const char *listens, char out[HOST_WORD_MAX])
{
    const char *host = strstr(listens, "://"), *port = strrchr(listens, ':');
    bool tcp = !host || strncmp(listens, "tcp", 3) == 0 || strncmp(listens, "http", 4) == 0;
    host = host ? host + 3 : listens;
    *out = '\0';
    if (!tcp || !port || port < host || !port[1])
        return;
    size_t length = (size_t)(port - host);
    bool all = length == 0 || (length == 7 && memcmp(host, "0.0.0.0", 7) == 0) ||
               (length == 4 && memcmp(host, "[::]", 4) == 0);
    if (all)
        snprintf(out, HOST_WORD_MAX, "http://127.0.0.1%s", port);
    else
        snprintf(out, HOST_WORD_MAX, "http://%s", host);
}

/* --- the chain's id --- */

/* Copies the string value of a top-level key from JSON that can be truncated; "" if it is not
 * there. */
static void find_top_level_string(const char *text, const char *key, char *out, size_t room)
{
    size_t length = strlen(key);
    int depth = 0;
    *out = '\0';
    for (const char *c = text; *c; c++) {
        depth += (*c == '{' || *c == '[') - (*c == '}' || *c == ']');
        if (*c != '"')
            continue;
        const char *begin = ++c;
        while (*c && *c != '"')
            c += 1 + (*c == '\\' && c[1]);
        if (!*c)
            return;
        if (depth != 1 || (size_t)(c - begin) != length || memcmp(begin, key, length) != 0)
            continue;
        const char *value = c + 1 + strspn(c + 1, " \t\r\n:");
        if (*value == '"')
            snprintf(out, room, "%.*s", (int)strcspn(value + 1, "\""), value + 1);
        return;
    }
}

FILE *node_open_genesis(const struct host *host, const struct host_node *node)
{
    char path[HOST_PATH_MAX];
    snprintf(path, sizeof path, "%.4000s/config/genesis.json", node->home);
    int fd = access_open_file(host, path);
    return fd < 0 ? NULL : fdopen(fd, "r");
}

void node_read_chain_id(const struct host *host, const char *genesis, char *id, size_t room)
{
    int fd = access_open_file(host, genesis);
    FILE *STREAMED file = fd < 0 ? NULL : fdopen(fd, "r");
    char *text = file ? calloc(1, GENESIS_LOOK + 1) : NULL;
    if (text && fread(text, 1, GENESIS_LOOK, file) > 0)
        find_top_level_string(text, "chain_id", id, room);
    free(text);
}

/* --- home --- */

/* Sets `node->listens` to rpc.laddr of the config.toml at `config`, if that has it. */
static void read_rpc_address(const struct host *host, const char *config, struct host_node *node)
{
    char *text = host_read_text(host, config);
    char *value = text ? (char *)node_config_find(text, "rpc.laddr") : NULL;
    if (value) {
        value[strcspn(value, "#\n")] = '\0';
        json_t *words = words_split(value);
        snprintf(node->listens, sizeof node->listens, "%.250s", in_list(words, 0));
        json_decref(words);
    }
    free(text);
}

bool node_home_read(const struct host *host, struct host_node *node)
{
    char path[HOST_PATH_MAX];
    snprintf(path, sizeof path, "%.4000s/config/config.toml", node->home);
    if (!*node->home || !host_has_path(host, path))
        return false;
    if (!*node->listens)
        read_rpc_address(host, path, node);
    node_format_rpc_url(node->listens, node->rpc);
    snprintf(path, sizeof path, "%.4000s/config/genesis.json", node->home);
    node_read_chain_id(host, path, node->chain_id, sizeof node->chain_id);
    return true;
}

/* Builds NULL-terminated arrays of the node's arguments (borrowed) and variables. */
static void make_argv_and_envp(const struct host_node *node, char ***args, char ***environment)
{
    size_t count = json_array_size(node->args), i = 0;
    const char *name;
    json_t *text;
    *args = calloc(count + 1, sizeof **args);
    *environment = calloc(json_object_size(node->environment) + 1, sizeof **environment);
    assert(*args && *environment);
    for (; i < count; i++)
        (*args)[i] = (char *)in_list(node->args, i);
    i = 0;
    json_object_foreach(node->environment, name, text)
    {
        size_t size = strlen(name) + json_string_length(text) + 2;
        char *pair = malloc(size);
        assert(pair);
        snprintf(pair, size, "%s=%s", name, json_string_value(text));
        (*environment)[i++] = pair;
    }
}

static void free_argv_and_envp(char **args, char **environment)
{
    for (char **pair = environment; *pair; pair++)
        free(*pair);
    free(environment);
    free(args);
}

/* Reads a service whose name can lack ".service". */
static bool read_service(const struct host *host, const char *name, struct unit *unit)
{
    char whole[HOST_WORD_MAX];
    snprintf(whole, sizeof whole, "%.200s%s", name, strstr(name, ".service") ? "" : ".service");
    return unit_read(host, whole, unit);
}

bool node_is_root_in_unit(const struct host *host, const char *name)
{
    struct host_node node = {.keeper = KEEPER_UNIT};
    struct unit unit;
    if (!read_service(host, name, &unit))
        return false;
    const char *user = unit_value(&unit, "User");
    const char *program = launch_base_name(in_list(unit.words, 0));
    node.environment = unit_build_environment(host, &unit);
    bool is_root = (!*user || strcmp(user, "root") == 0 || strcmp(user, "0") == 0) &&
                   !*unit_value(&unit, "DynamicUser") &&
                   program_find_node(host, unit.words, node.environment, &node) &&
                   strcmp(program, node.cosmovisor ? "cosmovisor" : node.name) == 0;
    host_node_clear(&node);
    unit_clear(&unit);
    return is_root;
}

void node_read_unit_command(const char *name, node_options_command_fn *take)
{
    const struct host here = {.root_fd = -1};
    struct host_node node = {.keeper = KEEPER_UNIT};
    struct unit unit;
    char **args, **environment;
    if (!read_service(&here, name, &unit))
        return;
    node.environment = unit_build_environment(&here, &unit);
    if (program_find_node(&here, unit.words, node.environment, &node)) {
        make_argv_and_envp(&node, &args, &environment);
        take(node.name, args, environment);
        free_argv_and_envp(args, environment);
    }
    host_node_clear(&node);
    unit_clear(&unit);
}

/* Removes ".", ".." and extra slashes from a path, in place. */
static void normalize_path(char *path)
{
    char *to = path;
    for (const char *from = path; *from;) {
        const char *part = from + strspn(from, "/");
        size_t length = strcspn(part, "/");
        from = part + length;
        if (length == 2 && strncmp(part, "..", 2) == 0) {
            while (to > path && *--to != '/')
                ;
        } else if (length > 0 && !(length == 1 && *part == '.')) {
            *to++ = '/';
            memmove(to, part, length);
            to += length;
        }
    }
    if (to == path)
        *to++ = '/';
    *to = '\0';
}

/* Sets the node's home to `home`, relative to `folder`, and returns whether it has a
 * config.toml. */
static bool try_as_home(const struct host *host, struct host_node *node, const char *folder,
                        const char *home)
{
    if (!*home)
        return false;
    if (*home == '/')
        snprintf(node->home, sizeof node->home, "%s", home);
    else
        snprintf(node->home, sizeof node->home, "%.2000s/%.2000s", folder,
                 home + (strncmp(home, "~/", 2) == 0 ? 2 : 0));
    normalize_path(node->home);
    return node_home_read(host, node);
}

/* Returns whether a dot folder starts like the binary's name: ".simapp" for simd, not for
 * apachectl. */
static bool resembles_binary_name(const char *folder, const char *name)
{
    return strlen(name) >= 3 && strncmp(folder + 1, name, 3) == 0;
}

/* Sets the node's home to the folder in `parent` that is called like its binary, with or without
 * the last "d" of that name. */
static bool try_named_folder(const struct host *host, struct host_node *node, const char *parent,
                             const char *prefix)
{
    char name[80];
    size_t length = strlen(node->name);
    snprintf(name, sizeof name, "%s%s", prefix, node->name);
    if (length == 0 || try_as_home(host, node, parent, name))
        return length > 0;
    name[strlen(name) - 1] = '\0';
    return length > 1 && node->name[length - 1] == 'd' && try_as_home(host, node, parent, name);
}

/* Sets the node's home to the only folder with its binary's name one level below the user's dot
 * folders: ~/.story/story, ~/.omni/halo. */
static bool find_nested_home(const struct host *host, struct host_node *node, const char *user_home)
{
    char path[HOST_PATH_MAX], only[HOST_PATH_MAX];
    uint32_t count = 0;
    host_resolve_path(host, user_home, path);
    DIR *LISTED folder = opendir(path);
    for (const char *entry; (entry = disk_next(folder)) != NULL;) {
        snprintf(path, sizeof path, "%.3000s/%.255s", user_home, entry);
        if (*entry != '.' || !try_named_folder(host, node, path, ""))
            continue;
        snprintf(only, sizeof only, "%s", node->home);
        count++;
    }
    return count == 1 && try_as_home(host, node, "", only);
}

/* Sets the node's home to its working directory, or a folder in that, if it is called like the
 * binary. Without that likeness, any tool that works in the node's home would be taken for the
 * node. */
static bool find_home_at_working_directory(const struct host *host, struct host_node *node,
                                           const char *folder)
{
    char parent[HOST_PATH_MAX];
    if (*folder != '/')
        return false;
    snprintf(parent, sizeof parent, "%.4000s/..", folder);
    return try_named_folder(host, node, folder, "") ||
           ((try_named_folder(host, node, parent, "") ||
             try_named_folder(host, node, parent, ".")) &&
            host_is_same_folder(host, node->home, folder));
}

/* Sets the node's home to its binary's default in `user_home`: ~/.sekaid, ~/.dcl, or the only home
 * there with a similar name. Returns false if there is none; the home is overwritten even then. */
static bool find_default_home(const struct host *host, struct host_node *node,
                              const char *user_home)
{
    char path[HOST_PATH_MAX], only[HOST_WORD_MAX] = "";
    uint32_t count = 0;
    if (try_named_folder(host, node, user_home, "."))
        return true;
    host_resolve_path(host, user_home, path);
    DIR *LISTED folder = opendir(path);
    for (const char *entry; (entry = disk_next(folder)) != NULL;) {
        if (*entry != '.' || !resembles_binary_name(entry, node->name) ||
            !try_as_home(host, node, user_home, entry))
            continue;
        snprintf(only, sizeof only, "%s", entry);
        count++;
    }
    return count == 1 && try_as_home(host, node, user_home, only);
}

/* Returns whether the binary is sekaid, dcld or cosmovisor, which counts as a node even if no home
 * is found. */
static bool is_known_node_binary(const struct host_node *node)
{
    return strcmp(node->name, "sekaid") == 0 || strcmp(node->name, "dcld") == 0 || node->cosmovisor;
}

/* Finds the home from a file that the process has open, such as /srv/node/data/cs.wal/wal. Fails if
 * it is not visible, or data/ is a link. */
static bool find_home_from_open_files(const struct host *host, const struct node_open_files *held,
                                      struct host_node *node)
{
    char path[HOST_PATH_MAX];
    const char *const files[] = {held->wal, held->databases};
    for (size_t i = 0; i < 2; i++) {
        snprintf(path, sizeof path, "%s", files[i]);
        for (int up = i == 0 ? 3 : 1; up > 0 && strrchr(path, '/'); up--)
            *strrchr(path, '/') = '\0';
        if (try_as_home(host, node, "", path))
            return true;
    }
    return false;
}

/* Writes the home directory of the user that runs the node. */
static void get_user_home(const struct host *host, const struct host_node *node,
                          char home[HOST_PATH_MAX])
{
    struct host_user user;
    const char *own = in_text(node->environment, "HOME");
    if (!*own) {
        bool known = host_user(host, *node->user ? node->user : "root", &user);
        own = known ? user.home : "/root";
    }
    snprintf(home, HOST_PATH_MAX, "%s", own);
}

bool node_find_home(const struct host *host, const char *folder, const struct node_open_files *held,
                    struct host_node *node)
{
    /* what programs of Cosmos SDK and CometBFT read besides; Node.js has the first one too */
    static const char *const variables[] = {"NODE_HOME", "CMTHOME", "CMT_HOME", "TMHOME",
                                            "TM_HOME"};
    char said[NODE_CONFIG_VALUE_MAX] = "", listens[NODE_CONFIG_VALUE_MAX] = "";
    char usual[HOST_PATH_MAX], **args, **environment;
    make_argv_and_envp(node, &args, &environment);
    /* --home, SEKAID_HOME */
    (void)node_options_find_in_command(node->name, args, environment, "home", said);
    (void)node_options_find_in_command(node->name, args, environment, "rpc.laddr", listens);
    free_argv_and_envp(args, environment);
    snprintf(node->listens, sizeof node->listens, "%.250s", listens);
    get_user_home(host, node, usual);
    const char *base = strncmp(said, "~/", 2) == 0 || !*folder ? usual : folder;
    const char *daemon = node->cosmovisor ? in_text(node->environment, "DAEMON_HOME") : "";
    const char *named = *said ? said : daemon;
    bool found = try_as_home(host, node, base, said);
    for (size_t i = 0; !found && i < sizeof variables / sizeof *variables; i++)
        found = try_as_home(host, node, base, in_text(node->environment, variables[i]));
    if (found || try_as_home(host, node, base, daemon) ||
        (held && find_home_from_open_files(host, held, node)) ||
        (!*named && (find_default_home(host, node, usual) || find_nested_home(host, node, usual) ||
                     find_home_at_working_directory(host, node, folder))))
        return true;
    *node->home = *node->listens = *node->rpc = *node->chain_id = '\0';
    if (*named)
        (void)try_as_home(host, node, base, named);
    return is_known_node_binary(node);
}
