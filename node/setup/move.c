/* Recognises a moved home, and replaces its old path by the new one (move.h). */
#include "node/setup/move.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/crypto.h>
#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/home/databases.h"
#include "node/setup/access.h"
#include "node/setup/old_unit.h"
#include "node/setup/role.h"
#include "node/setup/shell_words.h"
#include "proto/base/encoding.h"
#include "proto/base/shown.h"

#define RECORD_NAME "node-key.sha256"
#define HASH_TEXT HEX_TEXT(SHA256_DIGEST_LENGTH)
#define PATH_ENDS "\"' \t\n:,;"
#define TREE "/cosmovisor/"
#define LINK_DRAFT ".current.stagger"

/* --- which node a home belongs to --- */

/* Returns the text of the file that a key of the node's config.toml names, or NULL. */
static char *read_named_file(const struct host *host, const char *home, const char *key,
                             const char *usual)
{
    char name[HOST_PATH_MAX], path[HOST_PATH_MAX];
    role_read_node_setting(host, home, key, usual, name);
    return host_read_text(host,
                          *name == '/' ? name : text_fit(path, sizeof path, "%s/%s", home, name));
}

static void wipe_text(char *text)
{
    if (text)
        OPENSSL_cleanse(text, strlen(text));
    free(text);
}

/* Writes the hash of the home's node key, without the file's blanks and line ends; or "". */
static void hash_node_key(const struct host *host, const char *home, char hash[HASH_TEXT])
{
    uint8_t bytes[SHA256_DIGEST_LENGTH];
    char *text = read_named_file(host, home, "node_key_file", "config/node_key.json");
    size_t size = 0;
    for (const char *at = text; at && *at; at++)
        if (!strchr(" \t\r\n", *at))
            text[size++] = *at;
    *hash = '\0';
    if (size > 0 && SHA256((const uint8_t *)text, size, bytes))
        hex_encode(bytes, sizeof bytes, hash);
    wipe_text(text);
}

/* Returns the text of a file in agent.dir, or NULL. */
static char *read_agent_file(const struct host *host, const struct settings *settings,
                             const char *name)
{
    char path[HOST_PATH_MAX];
    const char *dir = settings_text(settings, SETTING_AGENT_DIR);
    return host_read_text(host, text_fit(path, sizeof path, "%s/%s", dir, name));
}

/* Writes the hash of the configured node's key, from its home or else from the record; or "". */
static void recall_node_key(const struct host *host, const struct settings *settings,
                            char hash[HASH_TEXT])
{
    hash_node_key(host, settings_text(settings, SETTING_PROCESS_HOME), hash);
    char *record = *hash ? NULL : read_agent_file(host, settings, RECORD_NAME);
    if (record && strcspn(record, "\r\n") == HASH_TEXT - 1)
        text_fit(hash, HASH_TEXT, "%.*s", HASH_TEXT - 1, record);
    free(record);
}

/* Returns whether the agent knows a validator, and the home signs with the key of another. */
static bool has_other_validator(const struct host *host, const struct settings *settings,
                                const char *home)
{
    char signer[HOST_PATH_MAX];
    char *texts[] = {
        read_agent_file(host, settings, "agent.json"),
        read_named_file(host, home, "priv_validator_key_file", "config/priv_validator_key.json")};
    json_t *agent = texts[0] ? json_loads(texts[0], 0, NULL) : NULL;
    json_t *key = texts[1] ? json_loads(texts[1], 0, NULL) : NULL;
    const char *known = in_text(agent, "validator"), *found = in_text(key, "address");
    role_read_node_setting(host, home, "priv_validator_laddr", "", signer);
    bool differs = *known && *found && !*signer && !in_bool(agent, "follower") &&
                   strcasecmp(known, found) != 0;
    json_decref(agent);
    json_decref(key);
    free(texts[0]);
    wipe_text(texts[1]);
    return differs;
}

static bool is_missing(const struct host *host, const char *folder, const char *name)
{
    char path[HOST_PATH_MAX], whole[HOST_PATH_MAX];
    host_resolve_path(host, text_fit(path, sizeof path, "%s%s", folder, name), whole);
    return access(whole, F_OK) != 0 && (errno == ENOENT || errno == ENOTDIR);
}

bool move_is_home_gone(const struct host *host, const char *home)
{
    return is_missing(host, home, "/config") && is_missing(host, home, "/cosmovisor");
}

bool move_have_same_node_key(const struct host *host, const char *home, const char *other_home)
{
    char one[HASH_TEXT], other[HASH_TEXT];
    hash_node_key(host, home, one);
    hash_node_key(host, other_home, other);
    return *one && strcmp(one, other) == 0;
}

static bool is_same_node(const struct host *host, const struct settings *settings,
                         const struct host_node *node)
{
    char known[HASH_TEXT], found[HASH_TEXT];
    const char *chain_id = settings_text(settings, SETTING_CHAIN_ID);
    recall_node_key(host, settings, known);
    hash_node_key(host, node->home, found);
    if (*known && *found)
        return strcmp(known, found) == 0;
    return move_is_home_gone(host, settings_text(settings, SETTING_PROCESS_HOME)) &&
           (!chain_id || !*node->chain_id || strcmp(chain_id, node->chain_id) == 0) &&
           !has_other_validator(host, settings, node->home);
}

static bool does_node_run_in(const struct host *host, const struct host_nodes *nodes,
                             const char *home)
{
    for (uint32_t i = 0; i < nodes->count; i++)
        if (nodes->list[i].runs && host_is_same_folder(host, nodes->list[i].home, home))
            return true;
    ACCESS_ENTER(resolved, host, home);
    return databases_are_locked(resolved.path);
}

enum move_verdict move_judge_home(const struct host *host, const struct host_nodes *nodes,
                                  const struct settings *settings, const struct host_node *node)
{
    const char *old = settings_text(settings, SETTING_PROCESS_HOME);
    if (!old || !*node->home || strcmp(old, node->home) == 0 ||
        is_missing(host, node->home, "/config/config.toml"))
        return MOVE_NONE;
    /* A link in the old place still works, but this driver knows its node by the path. */
    if (host_is_same_folder(host, old, node->home))
        return runtime_driver(settings)->is_parent ? MOVE_SAME_NODE : MOVE_NONE;
    if (!is_same_node(host, settings, node))
        return MOVE_NONE;
    return does_node_run_in(host, nodes, old) ? MOVE_STILL_RUNS : MOVE_SAME_NODE;
}

bool move_record_node_key(const struct host *host, const struct settings *settings,
                          const struct conf_owner *owner, struct fault *fault)
{
    char hash[HASH_TEXT] = "", line[HASH_TEXT + 1], path[HOST_PATH_MAX];
    const char *home = settings_text(settings, SETTING_PROCESS_HOME);
    const char *dir = settings_text(settings, SETTING_AGENT_DIR);
    if (home && !settings_is_default(settings, SETTING_AGENT_DIR) && host_has_path(host, dir))
        hash_node_key(host, home, hash);
    if (!*hash)
        return true;
    char *record = read_agent_file(host, settings, RECORD_NAME);
    bool is_there = record && words_have_same_lines(record, hash);
    free(record);
    return is_there ||
           conf_replace_file(host, text_fit(path, sizeof path, "%s/" RECORD_NAME, dir),
                             text_fit(line, sizeof line, "%s\n", hash), owner, NULL, fault);
}

/* --- the paths in settings and files --- */

/* Returns the first place from `rest` on at which a path of `text` starts with the old home; or
 * NULL. A unit marks an optional path with a dash. */
static const char *find_old_home(const struct home_move *move, const char *text, const char *rest)
{
    const size_t length = strlen(move->from);
    for (const char *at = rest; length > 0 && (at = strstr(at, move->from)) != NULL; at++)
        if ((at == text || strchr(PATH_ENDS "=->", at[-1])) && strchr(PATH_ENDS "/", at[length]))
            return at;
    return NULL;
}

bool move_is_old_home_in(const struct home_move *move, const char *text)
{
    return text && find_old_home(move, text, text) != NULL;
}

/* Returns a copy of the text with the new home in each path, unless that is only in the old one. */
static char *replace_old_home(const struct host *host, const struct home_move *move,
                              const char *text)
{
    char *result = NULL, below[HOST_PATH_MAX];
    size_t size;
    const char *rest = text;
    FILE *out = open_memstream(&result, &size);
    assert(out);
    for (const char *at; (at = find_old_home(move, text, rest)) != NULL;) {
        const char *after = at + strlen(move->from);
        text_fit(below, sizeof below, "%.*s", (int)strcspn(after, PATH_ENDS), after);
        bool has_stayed = is_missing(host, move->to, below) && !is_missing(host, move->from, below);
        fprintf(out, "%.*s%s", (int)(at - rest), rest, has_stayed ? move->from : move->to);
        rest = after;
    }
    fputs(rest, out);
    (void)fclose(out);
    return result;
}

/* Updates a command word by word, so that a new home with a blank is quoted. With `needs_home`, one
 * without --home gets it: the old home was the binary's default. */
static bool update_command(const struct host *host, const struct home_move *move,
                           struct settings *settings, enum setting setting, bool needs_home,
                           struct fault *fault)
{
    char line[HOST_PATH_MAX];
    char **words = settings_words(settings_text(settings, setting), fault);
    if (!words)
        return false;
    json_t *updated = json_array();
    for (char **word = words; *word; word++) {
        char *text = replace_old_home(host, move, *word);
        words_add(updated, text);
        free(text);
        needs_home &= strcmp(*word, "--home") != 0 && strncmp(*word, "--home=", 7) != 0;
    }
    if (needs_home) {
        words_add(updated, "--home");
        words_add(updated, move->to);
    }
    bool fits = words_join(updated, line, sizeof line);
    json_decref(updated);
    free(words);
    if (!fits)
        return fault_set(fault, "%s.%s: too long with the new home", setting_row(setting)->section,
                         setting_row(setting)->key);
    return settings_read_flag(settings, setting, line, fault);
}

static bool update_setting(const struct host *host, const struct home_move *move,
                           struct settings *settings, enum setting setting, struct fault *fault)
{
    const enum setting_kind kind = setting_row(setting)->kind;
    const bool needs_home = setting == SETTING_PROCESS_ARGS && runtime_driver(settings)->is_parent;
    if (kind != SETTING_IS_PATH && kind != SETTING_IS_SECRET && kind != SETTING_IS_COMMAND)
        return true;
    if (!needs_home && !move_is_old_home_in(move, settings_text(settings, setting)))
        return true;
    if (kind == SETTING_IS_COMMAND)
        return update_command(host, move, settings, setting, needs_home, fault);
    char *path = replace_old_home(host, move, settings_text(settings, setting));
    bool good = settings_read_flag(settings, setting, path, fault);
    free(path);
    return good;
}

struct settings *move_update_settings(const struct host *host, const struct home_move *move,
                                      const struct settings *settings, struct fault *fault)
{
    struct settings *moved = settings_create();
    bool good = true;
    assert(moved);
    for (enum setting i = 0; good && i < SETTING_COUNT; i++)
        good = settings_copy(moved, settings, i, fault);
    for (enum setting i = 0; good && i < SETTING_COUNT; i++)
        good = update_setting(host, move, moved, i, fault);
    if (!good)
        settings_destroy(&moved);
    return moved;
}

/* A path that would need quoting gets only the line that lets the agent write there. The agent
 * prefers process.home to cosmovisor's variable. */
char *move_update_service_text(const struct host *host, const struct home_move *move, char *text)
{
    if (!text || !*move->from)
        return text;
    const bool is_plain = text_is_word(move->to) && !strchr(move->to, '%');
    json_t *lines = json_array(), *of_old_home = json_array();
    old_unit_allow_writing(move->from, of_old_home);
    char *rest = text;
    for (const char *line; (line = strsep(&rest, "\n")) != NULL && (rest || *line);) {
        char *updated = is_plain ? replace_old_home(host, move, line) : NULL;
        if (*line && strcmp(line, in_list(of_old_home, 0)) == 0)
            old_unit_allow_writing(move->to, lines);
        else
            words_add(lines, updated ? updated : line);
        free(updated);
    }
    char *result = words_join_lines(lines);
    json_decref(of_old_home);
    json_decref(lines);
    free(text);
    return result;
}

/* --- the link to the current version --- */

/* Returns what follows the last "/cosmovisor/" in a link's text, such as "upgrades/v2"; or NULL. */
static const char *find_version_folder(const char *target)
{
    const char *folder = NULL;
    for (const char *at = target; (at = strstr(at, TREE)) != NULL; at++)
        folder = at + strlen(TREE);
    return folder && *folder && words_can_show(folder) ? folder : NULL;
}

static bool is_link_wrong(const struct host *host, const struct home_move *move, const char *target,
                          enum move_link_repair repair)
{
    return repair == MOVE_LINK_FOREIGN ||
           (repair == MOVE_LINK_DANGLING && is_missing(host, target, "")) ||
           (repair == MOVE_LINK_INTO_OLD_HOME && move_is_old_home_in(move, target));
}

bool move_repair_current_link(const struct host *host, const struct home_move *move,
                              const char *home, enum move_link_repair repair, json_t *changes,
                              struct fault *fault)
{
    char link[HOST_PATH_MAX], target[HOST_PATH_MAX], own[HOST_PATH_MAX];
    struct rights_owner writer;
    struct stat about;
    text_fit(link, sizeof link, "%s" TREE "current", home);
    int OPENED tree = access_open_parent(host, link, &writer, &(struct fault){""});
    if (tree < 0 || fstat(tree, &about) != 0 ||
        !disk_link(tree, "current", target, sizeof target) || *target != '/' ||
        !find_version_folder(target))
        return true;
    text_fit(own, sizeof own, "%s" TREE "%s", home, find_version_folder(target));
    if (!host_has_path(host, own) || host_is_same_folder(host, target, own) ||
        !is_link_wrong(host, move, target, repair))
        return true;
    if (writer.uid == 0) /* the link is the user's, like the folder */
        writer = (struct rights_owner){.uid = about.st_uid, .gid = about.st_gid};
    RIGHTS_OF(writer);
    (void)unlinkat(tree, LINK_DRAFT, 0);
    /* The link stays absolute, since old versions of cosmovisor can follow no other. */
    if (symlinkat(own, tree, LINK_DRAFT) != 0 || renameat(tree, LINK_DRAFT, tree, "current") != 0)
        return disk_fault(link, fault);
    words_add_once(changes, "%s: points to %s", link, own);
    return true;
}
