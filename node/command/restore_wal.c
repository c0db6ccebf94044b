/* Warns that a restore replaces the WAL, and prints how to put it back (restore_wal.h). */
#include "node/command/restore_wal.h"

#include <glob.h>
#include <pwd.h>
#include <stdio.h>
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

/* Changes `path` to the same file of the WAL that was in use when the key last signed, which an
 * earlier restore can have replaced. A node writes a vote there right after the signing state, so
 * that is the oldest WAL that is not older than the state. */
static void choose_wal_of_last_vote(const char *home, char path[PLACE_MAX])
{
    char pattern[PLACE_MAX];
    glob_t found = {0};
    const char *name = strstr(path, "/" BACKUP_REPLACED);
    place_signed(home, pattern);
    int64_t signed_ns = disk_read_mtime_ns(pattern), chosen_ns = INT64_MAX;
    if (!name || place_signs_remotely(home))
        return;
    text_fit(pattern, sizeof pattern, "%.*s/" BACKUP_REPLACED "*%s", (int)(name - path), path,
             strchr(name + 1, '/'));
    size_t count = glob(pattern, 0, NULL, &found) == 0 ? found.gl_pathc : 0;
    for (size_t i = 0; i < count; i++) {
        int64_t modified_ns = disk_read_mtime_ns(found.gl_pathv[i]);
        if (modified_ns >= signed_ns && modified_ns < chosen_ns) {
            chosen_ns = modified_ns;
            text_fit(path, PLACE_MAX, "%s", found.gl_pathv[i]);
        }
    }
    globfree(&found);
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

/* The WAL's older files can be hard links to the backup's, so they are not written into. */
void restore_advise_on_wal(const char *home, const char *replaced_folder)
{
    char live[PLACE_MAX], replaced[PLACE_MAX], folder[PATH_MAX], words[4][SHELL_TEXT_MAX];
    place_find_wal_file(home, live);
    char *slash = strrchr(live, '/');
    bool has_stayed = place_find_wal(home, folder) && strcmp(folder, replaced_folder) == 0;
    bool may_need_wal = place_signs_remotely(home) || has_signed_later_round(home);
    if (!may_need_wal || !*replaced_folder || has_stayed ||
        !find_replaced_file(replaced_folder, slash + 1, replaced))
        return;
    choose_wal_of_last_vote(home, replaced);
    /* A repeated restore can replace the backup's own WAL, which has no further vote. */
    if (file_paths_have_same_bytes(replaced, live))
        return;
    *slash = '\0';
    (void)fflush(stdout);
    print_line(
        stderr,
        "if the chain is halted, the validator needs its WAL to vote: put it back before the node "
        "starts, unless the validators have agreed to reset their signing states:");
    (void)fprintf(
        stderr,
        "    env -C %s %ssh -c 'mkdir -p \"$1\" && cp -a --remove-destination \"$0\"* \"$1\"' "
        "%s %s\n",
        shell_quote_word(home, words[0]), format_change_of_user(home, words[1]),
        shell_quote_word(skip_home(home, replaced), words[2]),
        shell_quote_word(skip_home(home, live), words[3]));
}
