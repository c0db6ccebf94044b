/* Builds commands for root that follow no link of a user's (root_command.h). */
#include "node/home/root_command.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "proto/base/shown.h"

/* Writes the path with the links resolved that lead to its folder. */
static void resolve_folder(const char *path, char real[PATH_MAX])
{
    char folder[PATH_MAX], above[PATH_MAX];
    const char *name = strrchr(path, '/');
    text_fit(folder, sizeof folder, "%.*s", name ? (int)(name - path) : 0, path);
    if (name && realpath(folder, above))
        text_fit(real, PATH_MAX, "%s%s", above, name);
    else
        text_fit(real, PATH_MAX, "%s", path);
}

/* Writes the first folder of the path whose entries a user can replace, or else the whole path. */
static void find_first_open_folder(const char *path, char folder[PATH_MAX])
{
    struct stat about;
    for (const char *end = path; *end && (end = strchr(end + 1, '/')) != NULL;) {
        text_fit(folder, PATH_MAX, "%.*s", (int)(end - path), path);
        if (stat(folder, &about) != 0 || about.st_uid != 0 ||
            ((about.st_mode & (S_IWGRP | S_IWOTH)) && !(about.st_mode & S_ISVTX)))
            return;
    }
    text_fit(folder, PATH_MAX, "%s", path);
}

struct shell_line root_command_begin_find(const char *path)
{
    char real[PATH_MAX], start[PATH_MAX], pattern[2 * PATH_MAX], *to = pattern;
    resolve_folder(path, real);
    find_first_open_folder(real, start);
    for (const char *from = real; *from; *to++ = *from++)
        if (strchr("*?[\\", *from))
            *to++ = '\\';
    *to = '\0';
    return SHELL_LINE("find", start, "-path", pattern, "!", "-type", "l", "-prune");
}

void root_command_add_action(struct shell_line *find, struct shell_line action)
{
    shell_add_word(find, "-execdir");
    for (uint32_t i = 0; i < action.count; i++)
        shell_add_word(find, shell_word_at(&action, i));
    shell_add_word(find, "{}");
    shell_add_word(find, "+");
    find->is_spoiled |= action.is_spoiled;
}

struct shell_line root_command_make(struct shell_line action, const char *path)
{
    char real[PATH_MAX], start[PATH_MAX];
    resolve_folder(path, real);
    find_first_open_folder(real, start);
    if (strrchr(real, '/') <= real + strlen(start)) { /* only its last name can be replaced */
        shell_add_word(&action, real);
        return action;
    }
    struct shell_line find = root_command_begin_find(real);
    root_command_add_action(&find, action);
    return find;
}

const char *root_command_format_user(uid_t uid, gid_t gid, const char *name,
                                     char text[SHELL_TEXT_MAX])
{
    char word[SHELL_TEXT_MAX];
    if (uid == 0)
        return "";
    if (!name)
        return text_fit(text, SHELL_TEXT_MAX, "setpriv --reuid %u --regid %u --clear-groups ",
                        (unsigned)uid, (unsigned)gid);
    return text_fit(text, SHELL_TEXT_MAX, "runuser -u %s -- ", shell_quote_word(name, word));
}
