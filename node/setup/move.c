/* Tells nodes apart, and replaces the old path of a moved home by the new one (move.h). */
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
#include "node/base/file.h"
#include "node/home/databases.h"
#include "node/setup/access.h"
#include "node/setup/old_unit.h"
#include "node/setup/program.h"
#include "node/setup/role.h"
#include "node/setup/shell_words.h"
#include "proto/base/encoding.h"
#include "proto/base/shown.h"

#define RECORD_NAME "node-key.sha256"
#define KEY_FILE "config/priv_validator_key.json"
#define HASH_TEXT HEX_TEXT(SHA256_DIGEST_LENGTH)
#define MARK_MAX 64
#define GENESIS_END_BYTES ((off_t)1 << 20)
#define CHAIN_ID_KEY "\"chain_id\""
#define PATH_ENDS "\"' \t\n:,;"
#define TREE "/cosmovisor/"
#define LINK_DRAFT ".current.stagger"

/* --- which node a home belongs to --- */

/* Writes the path of the file that a key of the node's config.toml names, and returns it. */
static const char *name_node_file(const struct host *host, const char *home, const char *key,
                                  const char *usual, char path[HOST_PATH_MAX])
{
    char name[HOST_PATH_MAX];
    role_read_node_setting(host, home, key, usual, name);
    return *name == '/' ? text_fit(path, HOST_PATH_MAX, "%s", name)
                        : text_fit(path, HOST_PATH_MAX, "%s/%s", home, name);
}

static const char *name_validator_key(const struct host *host, const char *home,
                                      char path[HOST_PATH_MAX])
{
    return name_node_file(host, home, "priv_validator_key_file", KEY_FILE, path);
}

const char *move_name_node_key(const struct host *host, const char *home, char path[HOST_PATH_MAX])
{
    return name_node_file(host, home, "node_key_file", "config/node_key.json", path);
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
    char path[HOST_PATH_MAX];
    char *text = host_read_text(host, move_name_node_key(host, home, path));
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

/* Returns the JSON of a text, or NULL. Wipes and frees the text. */
static json_t *parse_and_wipe(char *text)
{
    json_t *value = text ? json_loads(text, 0, NULL) : NULL;
    wipe_text(text);
    return value;
}

/* What tells one node from another. Each text is "" if it is not known. */
struct node_marks {
    char node_key[HASH_TEXT], chain_id[MARK_MAX];
    char validator[MARK_MAX]; /* its address */
};

/* Returns whether the rest of a JSON text, from one of its keys on, closes only the outermost
 * object. */
static bool is_top_level_key(const char *key)
{
    int depth = 1;
    bool is_in_string = false;
    for (const char *at = key; *at; at++) {
        if (is_in_string && *at == '\\' && at[1])
            at++;
        else if (*at == '"')
            is_in_string = !is_in_string;
        else if (!is_in_string)
            depth += (*at == '{' || *at == '[') - (*at == '}' || *at == ']');
        if (depth == 0)
            return at[1 + strspn(at + 1, " \t\r\n")] == '\0';
    }
    return false;
}

/* Writes the chain id near the end of a genesis, if it is there. An export with sorted keys has it
 * after the whole state. */
static void read_late_chain_id(const struct host *host, const char *genesis, char id[MARK_MAX])
{
    int OPENED file = access_open_file(host, genesis);
    off_t size = lseek(file, 0, SEEK_END);
    char *text = calloc(1, (size_t)GENESIS_END_BYTES + 1);
    assert(text);
    (void)!pread(file, text, (size_t)GENESIS_END_BYTES,
                 size > GENESIS_END_BYTES ? size - GENESIS_END_BYTES : 0);
    for (const char *key = text; !*id && (key = strstr(key, CHAIN_ID_KEY)); key++) {
        const char *value = key + strlen(CHAIN_ID_KEY);
        value += strspn(value, " \t\r\n:");
        if (*value == '"' && is_top_level_key(key))
            snprintf(id, MARK_MAX, "%.*s", (int)strcspn(value + 1, "\""), value + 1);
    }
    free(text);
}

/* A node with a remote signer does not use its key file. */
static struct node_marks read_marks_of_home(const struct host *host, const char *home)
{
    char path[HOST_PATH_MAX], signer[HOST_PATH_MAX];
    struct node_marks marks = {.chain_id = ""};
    hash_node_key(host, home, marks.node_key);
    node_read_chain_id(host,
                       name_node_file(host, home, "genesis_file", "config/genesis.json", path),
                       marks.chain_id, sizeof marks.chain_id);
    if (!*marks.chain_id)
        read_late_chain_id(host, path, marks.chain_id);
    role_read_node_setting(host, home, "priv_validator_laddr", "", signer);
    json_t *key =
        *signer ? NULL : parse_and_wipe(host_read_text(host, name_validator_key(host, home, path)));
    text_fit(marks.validator, sizeof marks.validator, "%s", in_text(key, "address"));
    json_decref(key);
    return marks;
}

static bool do_marks_differ(const char *one, const char *other)
{
    return *one && *other && strcmp(one, other) != 0;
}

static bool is_same_address(const char *one, const char *other)
{
    return *one && strcasecmp(one, other) == 0;
}

/* Returns whether a home signs with a key that is neither that of the agent's validator nor the one
 * in the configured home, which can be a throwaway key. `agent` is agent.json, or NULL. */
static bool has_other_validator(const json_t *agent, const struct node_marks *own,
                                const struct node_marks *found)
{
    const char *known = in_bool(agent, "follower") ? "" : in_text(agent, "validator");
    return *found->validator && (*known || *own->validator) &&
           !is_same_address(found->validator, known) &&
           !is_same_address(found->validator, own->validator);
}

/* Returns the agent's present chain id, or "". After a fork, chain.id still has the earlier one. */
static const char *recall_chain_id(const json_t *agent, const struct settings *settings,
                                   const struct node_marks *own)
{
    const char *configured = settings_text(settings, SETTING_CHAIN_ID);
    if (*in_text(agent, "chain_id"))
        return in_text(agent, "chain_id");
    return configured ? configured : own->chain_id;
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

struct move_keys move_find_keys(const struct host *host, const struct settings *settings,
                                const char *new_home, bool is_meant)
{
    const char *old = settings_text(settings, SETTING_PROCESS_HOME);
    if (!old || !*new_home)
        return (struct move_keys){};
    const struct node_marks own = read_marks_of_home(host, old);
    const struct node_marks found = read_marks_of_home(host, new_home);
    json_auto_t *agent = parse_and_wipe(read_agent_file(host, settings, "agent.json"));
    char key[HASH_TEXT], *record = read_agent_file(host, settings, RECORD_NAME);
    const bool is_recorded = record && strcspn(record, "\r\n") == HASH_TEXT - 1;
    text_fit(key, sizeof key, "%.*s", HASH_TEXT - 1, is_recorded ? record : own.node_key);
    free(record);
    struct move_keys keys = {.is_in_old_home = *key && strcmp(key, own.node_key) == 0};
    if (do_marks_differ(recall_chain_id(agent, settings, &own), found.chain_id) ||
        has_other_validator(agent, &own, &found))
        return keys;
    if (*key)
        keys.is_in_new_home = strcmp(key, found.node_key) == 0;
    else if (is_missing(host, old, "/config/config.toml"))
        keys.is_in_new_home =
            is_meant || is_same_address(found.validator, in_text(agent, "validator"));
    return keys;
}

/* Writes the peer id of the home's node, which is the address of its node key; or "". */
static void read_node_id(const struct host *host, const char *home, char id[MARK_MAX])
{
    constexpr size_t HALF = 32; /* An Ed25519 key is stored as its seed and its public key. */
    constexpr size_t ID_BYTES = 20;
    uint8_t pair[BASE64_BYTES(BASE64_TEXT(2 * HALF))], hash[SHA256_DIGEST_LENGTH];
    char path[HOST_PATH_MAX];
    size_t size = 0;
    json_auto_t *key =
        *home ? parse_and_wipe(host_read_text(host, move_name_node_key(host, home, path)))
              : nullptr;
    const char *value = in_text(json_object_get(key, "priv_key"), "value");
    *id = '\0';
    if (base64_decode(value, strlen(value), pair, sizeof pair, &size) && size == 2 * HALF &&
        SHA256(pair + HALF, HALF, hash))
        hex_encode(hash, ID_BYTES, id);
    OPENSSL_cleanse(pair, sizeof pair);
}

bool move_has_node_id(const struct host *host, const char *home)
{
    char id[MARK_MAX];
    read_node_id(host, home, id);
    return *id != '\0';
}

static bool do_addresses_differ(const char *one, const char *other)
{
    return *one && *other && !is_same_address(one, other);
}

bool move_is_stranger_to_home(const struct host *host, const char *home,
                              const struct network *answer, bool is_strict)
{
    char id[MARK_MAX];
    read_node_id(host, home, id);
    if (do_addresses_differ(id, answer->node_id))
        return true;
    if (!*home || !is_strict)
        return false;
    const struct node_marks marks = read_marks_of_home(host, home);
    return do_addresses_differ(marks.validator, answer->validator) ||
           do_marks_differ(marks.chain_id, answer->chain_id);
}

bool move_is_stranger_to_agent(const struct host *host, const struct settings *settings,
                               const struct network *answer)
{
    json_auto_t *agent = parse_and_wipe(read_agent_file(host, settings, "agent.json"));
    return do_addresses_differ(in_text(agent, "validator"), answer->validator) ||
           do_marks_differ(in_text(agent, "chain_id"), answer->chain_id);
}

enum move_shared_key move_find_shared_key(const struct host *host, const char *home,
                                          const char *other_home)
{
    const struct node_marks one = read_marks_of_home(host, home);
    const struct node_marks other = read_marks_of_home(host, other_home);
    if (do_marks_differ(one.chain_id, other.chain_id) || has_other_validator(NULL, &one, &other))
        return MOVE_SHARES_NO_KEY;
    if (*one.node_key && strcmp(one.node_key, other.node_key) == 0)
        return MOVE_SHARES_NODE_KEY;
    return is_same_address(one.validator, other.validator) ? MOVE_SHARES_VALIDATOR_KEY
                                                           : MOVE_SHARES_NO_KEY;
}

bool move_have_same_signer(const struct host *host, const char *home, const char *other_home)
{
    const struct node_marks one = read_marks_of_home(host, home);
    const struct node_marks other = read_marks_of_home(host, other_home);
    return !do_marks_differ(one.chain_id, other.chain_id) &&
           is_same_address(one.validator, other.validator);
}

enum move_old_key move_compare_old_key(const struct host *host, const struct home_move *move,
                                       char path[HOST_PATH_MAX])
{
    char used[HOST_PATH_MAX];
    /* A key that is kept outside of the old home is not left behind. */
    if (!move_is_old_home_in(move, name_validator_key(host, move->from, path)))
        text_fit(path, HOST_PATH_MAX, "%s/" KEY_FILE, move->from);
    if (!host_has_path(host, path))
        return MOVE_OLD_KEY_NONE;
    name_validator_key(host, move->to, used);
    if (host_is_same_folder(host, path, used))
        return MOVE_OLD_KEY_IN_USE;
    json_auto_t *old_key = parse_and_wipe(host_read_text(host, path));
    json_auto_t *new_key = parse_and_wipe(host_read_text(host, used));
    return json_equal(old_key, new_key) ? MOVE_OLD_KEY_COPIED : MOVE_OLD_KEY_DIFFERS;
}

bool move_does_node_run_in(const struct host *host, const struct host_nodes *nodes,
                           const char *home)
{
    for (uint32_t i = 0; i < nodes->count; i++)
        if (nodes->list[i].runs && host_is_same_folder(host, nodes->list[i].home, home))
            return true;
    ACCESS_ENTER(resolved, host, home);
    return databases_are_locked(resolved.path);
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

/* Returns whether the first version has a binary of this name, and the second one has no copy. */
static bool do_versions_differ(const struct host *host, const char *first, const char *second,
                               const char *name)
{
    char path[HOST_PATH_MAX];
    int OPENED one = access_open_file(host, text_fit(path, sizeof path, "%s/bin/%s", first, name));
    int OPENED other =
        access_open_file(host, text_fit(path, sizeof path, "%s/bin/%s", second, name));
    return one >= 0 && !file_have_same_bytes(one, other);
}

bool move_repair_current_link(const struct host *host, const struct home_move *move,
                              const char *home, const char *name, enum move_link_repair repair,
                              json_t *changes, json_t *notes, struct fault *fault)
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
    if (name && do_versions_differ(host, target, own, name)) {
        words_add_once(notes,
                       "warning: %s still points to %s, since %s has a different binary: copy the "
                       "node's version there, and point the link to it",
                       link, target, own);
        return true;
    }
    if (!changes) {
        words_add_once(notes, "%s: would point to %s", link, own);
        return true;
    }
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
