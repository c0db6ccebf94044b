/* Warns that a restore replaces the WAL, and prints how to put it back (restore_wal.h). */
#include "node/command/restore_wal.h"

#include <glob.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/backup/folder.h"
#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/shell.h"
#include "node/command/commands.h"
#include "node/home/places.h"
#include "node/home/root_command.h"
#include "node/home/signing_state.h"
#include "proto/base/shown.h"

#define PATTERN_MAX (2 * PLACE_MAX) /* each character of a path can need an escape */

/* A height that needs several rounds is rare while a chain produces blocks. */
static bool has_signed_later_round(const char *home)
{
    char path[PLACE_MAX];
    struct signing_state state;
    place_signed(home, path);
    bool has = signing_state_read(path, &state) && state.point.round > 0;
    signing_state_clear(&state);
    return has;
}

static void warn_of_wal(const char *path)
{
    (void)fflush(stdout);
    print_line(stderr, "warning: the validator last signed in a round above 0, so the chain has "
                       "probably halted. This restore also replaces the WAL, so the validator "
                       "cannot sign earlier rounds of that height again.");
    print_line(stderr, "warning: the replaced WAL will be in %s", path);
}

void restore_watch_wal(const char *home, struct restore_request *request)
{
    if (!place_signs_remotely(home) && has_signed_later_round(home))
        request->announce_wal = warn_of_wal;
}

/* Finds the newest file of the WAL in `folder`, whose name is `head`. Returns false if there is no
 * such file. */
static bool find_replaced_file(const char *folder, const char *head, char path[PLACE_MAX])
{
    glob_t found = {0};
    if (access(text_fit(path, PLACE_MAX, "%s/%s", folder, head), F_OK) == 0)
        return true;
    bool is_found = glob(path, 0, NULL, &found) == 0 && found.gl_pathc == 1;
    if (is_found)
        text_fit(path, PLACE_MAX, "%s", found.gl_pathv[0]);
    globfree(&found);
    return is_found;
}

/* Appends text to a pattern of glob(), so that it matches only itself. */
static void append_literal(char pattern[PATTERN_MAX], const char *text, size_t length)
{
    char *end = pattern + strlen(pattern);
    for (size_t i = 0; i < length; i++) {
        if (strchr("*?[\\", text[i]))
            *end++ = '\\';
        *end++ = text[i];
    }
    *end = '\0';
}

/* Lists `path` and the same file of each WAL that an earlier restore has replaced. */
static void list_replaced_files(const char *path, glob_t *found)
{
    char pattern[PATTERN_MAX] = "";
    const char *name = strstr(path, "/" BACKUP_REPLACED);
    append_literal(pattern, path, name ? (size_t)(name - path) : strlen(path));
    if (name) {
        const char *rest = strchr(name + 1, '/');
        size_t used = strlen(pattern);
        text_fit(pattern + used, sizeof pattern - used, "/" BACKUP_REPLACED "*");
        append_literal(pattern, rest, strlen(rest));
    }
    (void)glob(pattern, 0, NULL, found);
}

/* Returns the file of the WAL that was in use when the key last signed, or else `latest`. A node
 * writes a vote there right after the signing state, so that is the oldest WAL that is not older
 * than the state. */
static const char *find_wal_of_last_vote(const char *home, const glob_t *found, const char *latest)
{
    char path[PLACE_MAX];
    place_signed(home, path);
    int64_t signed_ns = disk_read_mtime_ns(path), chosen_ns = INT64_MAX;
    const char *chosen = latest;
    for (size_t i = 0; i < found->gl_pathc; i++) {
        int64_t modified_ns = disk_read_mtime_ns(found->gl_pathv[i]);
        if (modified_ns >= signed_ns && modified_ns < chosen_ns) {
            chosen_ns = modified_ns;
            chosen = found->gl_pathv[i];
        }
    }
    return chosen;
}

/* Writes the words with which root runs a command as the home's owner, who can replace any folder
 * there by a link. Writes "" for any other user. */
static const char *format_change_of_user(const char *home, char text[SHELL_TEXT_MAX])
{
    struct stat about;
    if (getuid() != 0 || stat(home, &about) != 0)
        return "";
    const struct passwd *owner = getpwuid(about.st_uid);
    return root_command_format_user(about.st_uid, about.st_gid, owner ? owner->pw_name : NULL,
                                    text);
}

/* Returns the path from the home on, if it lies there. Its owner cannot always enter the folders
 * above it, as with Docker's volumes. */
static const char *skip_home(const char *home, const char *path)
{
    size_t length = strlen(home);
    return strncmp(path, home, length) == 0 && path[length] == '/' ? path + length + 1 : path;
}

/* Returns whether the node has written this WAL as root, in the home of a different user. */
static bool is_wal_of_root_node(const char *home, const char *wal)
{
    struct stat of_home, of_wal;
    return getuid() == 0 && stat(home, &of_home) == 0 && of_home.st_uid != 0 &&
           stat(wal, &of_wal) == 0 && of_wal.st_uid == 0;
}

/* Writes the path with the links resolved that lead to its last name, which can be missing. */
static const char *resolve_folders(const char *path, char real[PATH_MAX])
{
    char folder[PATH_MAX], above[PATH_MAX];
    const char *name = strrchr(path, '/');
    text_fit(folder, sizeof folder, "%.*s", (int)(name - path), path);
    return text_fit(real, PATH_MAX, "%s%s", realpath(folder, above) ? above : folder, name);
}

/* Prints a command that copies as root. The home's owner can replace either folder by a link, so
 * the command enters each, checks where it is, and then uses no path. */
static void print_copy_command_for_root(const char *replaced, const char *folder)
{
    char from[PATH_MAX], to[PATH_MAX], words[2][SHELL_TEXT_MAX];
    if (!realpath(folder, to))
        resolve_folders(folder, to);
    (void)fprintf(stderr,
                  "    sh -c 'enter() { cd -P \"$1\" && [ \"$PWD\" = \"$1\" ]; }; "
                  "enter \"${1%%/*}\" && mkdir -p \"${1##*/}\" && enter \"$1\" && exec 3<. && "
                  "enter \"${0%%/*}\" && cp -a --remove-destination ./\"${0##*/}\"* /dev/fd/3/' "
                  "%s %s\n",
                  shell_quote_word(resolve_folders(replaced, from), words[0]),
                  shell_quote_word(to, words[1]));
}

/* The WAL's older files can be hard links to the backup's, so they are not written into. */
static void print_copy_command(const char *home, const char *replaced, const char *live)
{
    char folder[PLACE_MAX], words[4][SHELL_TEXT_MAX];
    text_fit(folder, sizeof folder, "%.*s", (int)(strrchr(live, '/') - live), live);
    if (is_wal_of_root_node(home, replaced)) {
        print_copy_command_for_root(replaced, folder);
        return;
    }
    (void)fprintf(
        stderr,
        "    env -C %s %ssh -c 'mkdir -p \"$1\" && cp -a --remove-destination \"$0\"* \"$1\"' "
        "%s %s\n",
        shell_quote_word(home, words[0]), format_change_of_user(home, words[1]),
        shell_quote_word(skip_home(home, replaced), words[2]),
        shell_quote_word(skip_home(home, folder), words[3]));
}

/* Prints a command for each WAL that can have the last vote. Only a remote signer knows when it
 * has signed, so there that can be any. A repeated restore can replace the backup's own WAL, which
 * has no further vote. */
static void offer_wals(const char *home, const glob_t *found, const char *latest, const char *live)
{
    bool is_remote = place_signs_remotely(home);
    const char *chosen = find_wal_of_last_vote(home, found, latest);
    bool has_offer = false, has_earlier = false;
    (void)fflush(stdout);
    for (size_t i = 0; i < found->gl_pathc; i++) {
        const char *replaced = found->gl_pathv[i];
        bool can_have_vote = is_remote || strcmp(replaced, chosen) == 0;
        if (!can_have_vote || file_paths_have_same_bytes(replaced, live))
            continue;
        if (!has_offer)
            print_line(stderr, "if the chain is halted, the validator needs its WAL to vote: put "
                               "it back before the node starts, unless the validators have agreed "
                               "to reset their signing states:");
        print_copy_command(home, replaced, live);
        has_offer = true;
        has_earlier |= strcmp(replaced, latest) != 0;
    }
    if (is_remote && has_earlier)
        print_line(stderr, "run only the command with the time of the first restore in this halt, "
                           "since that WAL has the votes; if there is no such command, run none");
}

void restore_advise_on_wal(const char *home, const char *replaced_folder)
{
    char live[PLACE_MAX], latest[PLACE_MAX], folder[PATH_MAX];
    glob_t found = {0};
    place_find_wal_file(home, live);
    bool has_stayed = place_find_wal(home, folder) && strcmp(folder, replaced_folder) == 0;
    bool may_need_wal = place_signs_remotely(home) || has_signed_later_round(home);
    if (!may_need_wal || !*replaced_folder || has_stayed ||
        !find_replaced_file(replaced_folder, strrchr(live, '/') + 1, latest))
        return;
    list_replaced_files(latest, &found);
    offer_wals(home, &found, latest, live);
    globfree(&found);
}
