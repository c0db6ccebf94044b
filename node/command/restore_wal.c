/* Warns that a restore replaces the WAL, and prints how to put it back (restore_wal.h). */
#include "node/command/restore_wal.h"

#include <glob.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/backup/folder.h"
#include "node/base/shell.h"
#include "node/command/commands.h"
#include "node/home/places.h"
#include "node/home/signing_state.h"
#include "proto/base/shown.h"

#define NS_PER_S INT64_C(1000000000)

static char replaced_folder[PLACE_MAX]; /* "" unless it was noted; can have a "*" */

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

static void note_wal(const char *path)
{
    snprintf(replaced_folder, sizeof replaced_folder, "%s", path);
}

static void warn_of_wal(const char *path)
{
    note_wal(path);
    (void)fflush(stdout);
    print_line(stderr, "warning: the validator last signed in a round above 0, so the chain has "
                       "probably halted. This restore also replaces the WAL, so the validator "
                       "cannot sign earlier rounds of that height again.");
    print_line(stderr, "warning: the replaced WAL will be in %s", path);
}

void restore_watch_wal(const char *home, struct restore_request *request)
{
    if (place_signs_remotely(home))
        request->announce_wal = note_wal;
    else if (has_signed_later_round(home))
        request->announce_wal = warn_of_wal;
}

/* Finds the newest file of the WAL that this restore has replaced, whose name is `head`. Returns
 * false if there is none. */
static bool find_replaced_file(const char *head, char path[PLACE_MAX])
{
    glob_t found = {0};
    if (access(text_fit(path, PLACE_MAX, "%s/%s", replaced_folder, head), F_OK) == 0)
        return true;
    bool is_found = glob(path, 0, NULL, &found) == 0 && found.gl_pathc == 1;
    if (is_found)
        text_fit(path, PLACE_MAX, "%s", found.gl_pathv[0]);
    globfree(&found);
    return is_found;
}

/* Returns when a file was last written, or 0 if it is missing. */
static int64_t read_modified_ns(const char *path)
{
    struct stat about;
    return stat(path, &about) == 0 ? about.st_mtim.tv_sec * NS_PER_S + about.st_mtim.tv_nsec : 0;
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
    int64_t signed_ns = read_modified_ns(pattern), chosen_ns = INT64_MAX;
    if (!name || place_signs_remotely(home))
        return;
    text_fit(pattern, sizeof pattern, "%.*s/" BACKUP_REPLACED "*%s", (int)(name - path), path,
             strchr(name + 1, '/'));
    size_t count = glob(pattern, 0, NULL, &found) == 0 ? found.gl_pathc : 0;
    for (size_t i = 0; i < count; i++) {
        int64_t modified_ns = read_modified_ns(found.gl_pathv[i]);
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
    char word[SHELL_TEXT_MAX];
    struct stat about;
    if (getuid() != 0 || stat(home, &about) != 0 || about.st_uid == 0)
        return "";
    const struct passwd *owner = getpwuid(about.st_uid);
    if (owner)
        return text_fit(text, SHELL_TEXT_MAX, "runuser -u %s -- ",
                        shell_quote_word(owner->pw_name, word));
    return text_fit(text, SHELL_TEXT_MAX, "setpriv --reuid %u --regid %u --clear-groups ",
                    (unsigned)about.st_uid, (unsigned)about.st_gid);
}

/* Returns the path from the home on, if it lies there. Its owner cannot always enter the folders
 * above it, as with Docker's volumes. */
static const char *skip_home(const char *home, const char *path)
{
    size_t length = strlen(home);
    return strncmp(path, home, length) == 0 && path[length] == '/' ? path + length + 1 : path;
}

/* The WAL's older files can be hard links to the backup's, so they are not written into. */
void restore_advise_on_wal(const char *home)
{
    char live[PLACE_MAX], replaced[PLACE_MAX], folder[PATH_MAX], words[4][SHELL_TEXT_MAX];
    place_find_wal_file(home, live);
    char *slash = strrchr(live, '/');
    bool has_stayed = place_find_wal(home, folder) && strcmp(folder, replaced_folder) == 0;
    if (!*replaced_folder || has_stayed || !find_replaced_file(slash + 1, replaced))
        return;
    choose_wal_of_last_vote(home, replaced);
    *slash = '\0';
    puts("if the chain is halted, the validator needs its WAL to vote: put it back before the node "
         "starts, unless the validators have agreed to reset their signing states:");
    printf("    env -C %s %ssh -c 'mkdir -p \"$1\" && cp -a --remove-destination \"$0\"* \"$1\"' "
           "%s %s\n",
           shell_quote_word(home, words[0]), format_change_of_user(home, words[1]),
           shell_quote_word(skip_home(home, replaced), words[2]),
           shell_quote_word(skip_home(home, live), words[3]));
}
