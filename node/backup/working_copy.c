/* Keeps the settings with which the node has last worked, and compares them (working_copy.h). */
#include "node/backup/working_copy.h"

#include <assert.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "coord/vitals_read.h"
#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/node_options.h"
#include "node/home/launch_settings.h"
#include "node/home/mempool.h"
#include "node/home/left_lines.h"
#include "node/settings/settings.h"
#include "proto/base/fnv.h"
#include "proto/base/node_config.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

#define ARGUMENTS "arguments"
#define PRESENT_ARGUMENTS "present-arguments"

constexpr uint64_t UNREADABLE = 1; /* in place of a file's fingerprint */

struct folder {
    char path[PATH_MAX];
};

static struct folder find_own_folder(const char *dir, const char *name)
{
    struct folder folder;
    text_fit(folder.path, sizeof folder.path, "%s/" WORKING_COPY_FOLDER "%s", dir, name);
    return folder;
}

static struct folder find_nodes_folder(const struct working_source *source)
{
    struct folder folder;
    text_fit(folder.path, sizeof folder.path, "%s/config", source->home);
    return folder;
}

/* Saves a file that only the agent's user can read, unless it has this text already. A power cut
 * leaves it whole, since it can take the place of the node's own. */
static bool save_text(const char *folder, const char *name, const char *text)
{
    char *saved = config_read(folder, name);
    const bool is_there = saved && strcmp(saved, text) == 0;
    free(saved);
    return is_there || (folder_make_for_agent(folder, nullptr) &&
                        file_save(folder, name, text, strlen(text), nullptr));
}

/* Removes the files of a folder, except those that `stays` names. It can be NULL. */
static void remove_files(const char *path, const struct vitals_basis *stays)
{
    int OPENED folder = disk_folder(path, nullptr);
    DIR *LISTED list = folder >= 0 ? disk_list(folder) : nullptr;
    for (const char *name; (name = disk_next(list)) != nullptr;) {
        bool is_named = false;
        for (uint32_t i = 0; stays && i < stays->file_count; i++)
            is_named |= strcmp(stays->files[i].name, name) == 0;
        if (!is_named)
            (void)unlinkat(folder, name, 0);
    }
}

/* --- a file as its operator has it --- */

/* Returns the line without what the agent has written into it, and its length in `length`. */
static const char *find_operators_line(const char *line, uint64_t agents_halt, size_t *length)
{
    const char *halt = agents_halt > 0 ? node_config_find(line, "halt-height") : nullptr;
    line = left_lines_find_original(mempool_find_original_line(line));
    if (halt && strtoull(halt, nullptr, 10) == agents_halt)
        line = "halt-height = 0";
    *length = strlen(line);
    return line;
}

/* Returns the text of a settings file without the agent's values, to be freed; or NULL. */
static char *read_operators_text(const char *folder, const char *name, uint64_t agents_halt)
{
    char *text = config_read(folder, name), *result = nullptr;
    size_t size = 0;
    if (!text)
        return nullptr;
    FILE *out = open_memstream(&result, &size);
    assert(out);
    for (char *rest = text; rest;) {
        size_t length = 0;
        const char *line = find_operators_line(strsep(&rest, "\n"), agents_halt, &length);
        (void)fwrite(line, 1, length, out);
        if (rest)
            (void)fputc('\n', out);
    }
    (void)fclose(out);
    free(text);
    return result;
}

/* Returns whether the line sets no halt, which is the same as having no such line. */
static bool is_empty_halt(const char *line, size_t length)
{
    static const char empty[] = "halt-height = 0";
    return length == strlen(empty) && memcmp(line, empty, length) == 0;
}

/* Comments, empty lines, indents and the kind of line end do not count. */
static uint64_t fingerprint_text(const char *text)
{
    uint64_t hash = FNV_BASIS;
    if (!text)
        return UNREADABLE;
    for (const char *line = text; *line; line += strcspn(line, "\r\n")) {
        line += strspn(line, " \t\r\n");
        const size_t length = strcspn(line, "\r\n");
        if (length > 0 && *line != '#' && !is_empty_halt(line, length))
            hash = fnv_add(fnv_add(hash, line, length), "\n", 1);
    }
    return hash;
}

static uint64_t fingerprint_arguments(const char *text)
{
    return text ? fnv_add(FNV_BASIS, text, strlen(text)) : 0;
}

static int is_settings_entry(const struct dirent *entry)
{
    return config_is_settings_file(entry->d_name) && strlen(entry->d_name) < VITALS_FILE_NAME_MAX;
}

/* Puts the node's two main files first, so that no number of others can push them out. */
static int compare_entries(const struct dirent **one, const struct dirent **other)
{
    const int rank =
        config_has_preserved_keys((*other)->d_name) - config_has_preserved_keys((*one)->d_name);
    return rank != 0 ? rank : strcmp((*one)->d_name, (*other)->d_name);
}

static void read_files(const char *folder, uint64_t agents_halt, struct vitals_basis *basis)
{
    struct dirent **entries = nullptr;
    const int count = scandir(folder, &entries, is_settings_entry, compare_entries);
    basis->has_files = count > 0;
    basis->file_count = 0;
    for (int i = 0; i < count; i++) {
        if (basis->file_count < VITALS_FILES_MAX) {
            struct vitals_file *file = &basis->files[basis->file_count++];
            char *text = read_operators_text(folder, entries[i]->d_name, agents_halt);
            text_fit(file->name, sizeof file->name, "%s", entries[i]->d_name);
            file->content = fingerprint_text(text);
            free(text);
        }
        free(entries[i]);
    }
    free((void *)entries);
}

uint64_t working_copy_stamp_source(const struct working_source *source)
{
    const struct folder folder = find_nodes_folder(source);
    char path[PATH_MAX];
    uint64_t stamp = source->agents_halt + fingerprint_arguments(source->arguments) +
                     (source->agent_file ? disk_stamp_path(source->agent_file) : 0);
    DIR *LISTED list = opendir(folder.path);
    for (const char *name; (name = disk_next(list)) != nullptr;)
        if (config_is_settings_file(name))
            stamp += disk_stamp_path(text_fit(path, sizeof path, "%s/%s", folder.path, name));
    return stamp;
}

void working_copy_read_source(const struct working_source *source, struct vitals_basis *basis)
{
    read_files(find_nodes_folder(source).path, source->agents_halt, basis);
    basis->arguments = fingerprint_arguments(source->arguments);
}

/* --- the copy --- */

/* Takes the files without any setting out of `basis`. Up to 0.9.0 a power cut could leave a copy
 * empty, and without config.toml nothing is known. */
static void leave_out_empty_files(struct vitals_basis *basis)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < basis->file_count; i++) {
        if (basis->files[i].content != fingerprint_text(""))
            basis->files[count++] = basis->files[i];
        else if (strcmp(basis->files[i].name, "config.toml") == 0)
            basis->has_files = false;
    }
    basis->file_count = basis->has_files ? count : 0;
}

void working_copy_read_kept(const char *dir, struct vitals_basis *basis)
{
    char *arguments = config_read(find_own_folder(dir, "").path, ARGUMENTS);
    read_files(find_own_folder(dir, "/config").path, 0, basis);
    leave_out_empty_files(basis);
    basis->arguments = fingerprint_arguments(arguments && *arguments ? arguments : nullptr);
    free(arguments);
}

static bool have_same_files(const struct vitals_basis *one, const struct vitals_basis *other)
{
    for (uint32_t i = 0; i < one->file_count; i++)
        if (vitals_compare_file(&one->files[i], other) != VITALS_UNCHANGED)
            return false;
    return one->has_files && one->file_count == other->file_count;
}

/* Copies the files of `basis`. Returns false if one has changed since, or cannot be copied. A file
 * that the agent cannot read is left out, unless it is one of the two that each node needs. */
static bool copy_files(const struct working_source *source, const struct vitals_basis *basis)
{
    const struct folder from = find_nodes_folder(source);
    const struct folder to = find_own_folder(source->dir, "/config");
    bool good = basis->has_files;
    for (uint32_t i = 0; good && i < basis->file_count; i++) {
        const struct vitals_file *file = &basis->files[i];
        char *text = read_operators_text(from.path, file->name, source->agents_halt);
        good = text
                   ? fingerprint_text(text) == file->content && save_text(to.path, file->name, text)
                   : file->content == UNREADABLE && !config_has_preserved_keys(file->name);
        free(text);
    }
    return good;
}

void working_copy_keep(const struct working_source *source, const struct vitals_basis *basis)
{
    const struct folder top = find_own_folder(source->dir, "");
    struct vitals_basis kept = {};
    working_copy_read_kept(source->dir, &kept);
    if (!have_same_files(basis, &kept))
        remove_files(find_own_folder(source->dir, "/config").path,
                     copy_files(source, basis) ? basis : nullptr);
    if (basis->arguments == kept.arguments)
        return;
    const bool is_current =
        source->arguments && basis->arguments == fingerprint_arguments(source->arguments);
    if (!is_current || !save_text(top.path, ARGUMENTS, source->arguments))
        (void)file_remove(top.path, ARGUMENTS);
}

void working_copy_adapt_to_genesis(const char *dir, const char *chain_id)
{
    char changes[FAULT_MAX];
    if (!launch_settings_adapt(find_own_folder(dir, "").path, chain_id, changes, nullptr))
        remove_files(find_own_folder(dir, "/config").path, nullptr);
}

/* --- the difference --- */

static void read_owner(const char *folder, struct working_change *change)
{
    char path[PATH_MAX];
    struct stat about = {};
    const bool exists =
        stat(text_fit(path, sizeof path, "%s/%s", folder, change->name), &about) == 0;
    if (!exists)
        (void)stat(folder, &about);
    change->uid = about.st_uid;
    change->gid = about.st_gid;
    change->mode = exists ? about.st_mode & DEFFILEMODE : S_IRUSR | S_IWUSR;
}

static void compare_file(const struct working_source *source, const char *name,
                         struct working_difference *difference, struct vitals_basis *merged_files)
{
    const struct folder folder = find_nodes_folder(source);
    struct working_change *change = &difference->files[difference->file_count++];
    char *kept = config_read(find_own_folder(source->dir, "/config").path, name);
    char *present = config_read(folder.path, name);
    char *own = read_operators_text(folder.path, name, source->agents_halt);
    const bool can_merge = kept && (present || !config_is_unreadable(folder.path, name));
    char *merged = can_merge
                       ? config_merge_as_it_is(source->home, name, kept, present ? present : "")
                       : nullptr;
    text_fit(change->name, sizeof change->name, "%s", name);
    read_owner(folder.path, change);
    if (kept && own)
        config_list_staying_differences(name, kept, own, &difference->staying);
    change->is_merged = merged && fingerprint_text(merged) != fingerprint_text(present) &&
                        save_text(find_own_folder(source->dir, "/put-back").path, name, merged);
    if (change->is_merged)
        memcpy(merged_files->files[merged_files->file_count++].name, change->name,
               sizeof change->name);
    free(merged);
    free(own);
    free(present);
    free(kept);
}

/* Writes the value of the last such flag in a text of arguments, or "". Comment lines do not count,
 * so the text can be the agent's whole file. */
static void read_flag(const char *text, const char *flag, char value[NODE_CONFIG_VALUE_MAX])
{
    char *copy = strdup(text);
    char **words = (char **)calloc(strlen(text) + 1, sizeof *words);
    size_t count = 0;
    assert(copy && words);
    for (char *lines = copy; lines;) {
        char *rest = strsep(&lines, "\n");
        const bool is_comment = strchr("#;", rest[strspn(rest, " \t")]);
        while (rest && !is_comment) {
            char *word = strsep(&rest, " \t\r\"'=");
            if (*word)
                words[count++] = word;
        }
    }
    if (!node_options_find_in_command(nullptr, words, nullptr, flag, value))
        *value = '\0';
    free((void *)words);
    free(copy);
}

/* Adds the flags of the signer and of a halt in which two texts of arguments differ. They take the
 * place of lines that no merge changes. Returns whether there is one. */
static bool list_staying_flags(const char *one, const char *other, struct config_keys *keys)
{
    static const struct {
        const char *name;
        bool is_of_signer;
    } flags[] = {{"--priv_validator_laddr", true},
                 {"--priv_validator_key_file", true},
                 {"--priv_validator_state_file", true},
                 {"--consensus.double_sign_check_height", false},
                 {"--halt-height", false},
                 {"--halt-time", false}};
    bool has_any = false;
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++) {
        char values[2][NODE_CONFIG_VALUE_MAX];
        read_flag(one, flags[i].name + strlen("--"), values[0]);
        read_flag(other, flags[i].name + strlen("--"), values[1]);
        if (strcmp(values[0], values[1]) == 0)
            continue;
        const size_t used = strlen(keys->names);
        if (!strstr(keys->names, flags[i].name))
            text_fit(keys->names + used, sizeof keys->names - used, "%s%s", used > 0 ? " and " : "",
                     flags[i].name);
        keys->has_signer |= flags[i].is_of_signer;
        has_any = true;
    }
    return has_any;
}

/* Makes the agent's own file again, with the working arguments, unless that would undo a flag of
 * the signer or of a halt. */
static void merge_agent_file(const struct working_source *source, const char *kept,
                             struct working_difference *difference)
{
    const char *name = strrchr(source->agent_file, '/');
    char *present = node_config_read_text(source->agent_file);
    char *merged = present ? settings_replace_value(present, SETTING_PROCESS_ARGS, kept) : nullptr;
    difference->is_agent_file_back = merged && strcmp(merged, present) == 0;
    difference->is_agent_file_merged =
        merged && name && !difference->is_agent_file_back &&
        !list_staying_flags(present, merged, &difference->staying) &&
        save_text(find_own_folder(source->dir, "/put-back").path, name + 1, merged);
    free(merged);
    free(present);
}

static void compare_arguments(const struct working_source *source,
                              struct working_difference *difference)
{
    const struct folder top = find_own_folder(source->dir, "");
    char *kept = config_read(top.path, ARGUMENTS);
    difference->have_arguments_changed =
        kept && *kept && source->arguments && strcmp(kept, source->arguments) != 0;
    if (difference->have_arguments_changed) {
        (void)save_text(top.path, PRESENT_ARGUMENTS, source->arguments);
        (void)list_staying_flags(kept, source->arguments, &difference->staying);
        kept[strcspn(kept, "\n")] = '\0';
        if (source->agent_file)
            merge_agent_file(source, kept, difference);
    }
    free(kept);
}

struct working_difference working_copy_compare(const struct working_source *source)
{
    struct working_difference difference = {};
    struct vitals_basis kept = {}, present = {}, merged = {};
    struct stat about;
    working_copy_read_kept(source->dir, &kept);
    working_copy_read_source(source, &present);
    for (uint32_t i = 0; i < kept.file_count; i++)
        if (vitals_compare_file(&kept.files[i], &present) == VITALS_CHANGED)
            compare_file(source, kept.files[i].name, &difference, &merged);
    remove_files(find_own_folder(source->dir, "/put-back").path, &merged);
    compare_arguments(source, &difference);
    difference.is_agents_folder = geteuid() != 0 &&
                                  stat(find_nodes_folder(source).path, &about) == 0 &&
                                  about.st_uid == geteuid();
    return difference;
}

void working_copy_remove_merged(const char *dir)
{
    char path[PATH_MAX];
    remove_files(find_own_folder(dir, "/put-back").path, nullptr);
    (void)unlink(
        text_fit(path, sizeof path, "%s/" PRESENT_ARGUMENTS, find_own_folder(dir, "").path));
}
