/* Points variables at a version's own folder (version_env.h). */
#include "node/base/version_env.h"

#include <assert.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"

#define CURRENT "/current"
#define LIBRARY_PATH "LD_LIBRARY_PATH"
#define SEPARATORS ": ;,="

struct version_place {
    char tree[PATH_MAX], folder[PATH_MAX];
};

/* --- the list --- */

/* Returns the index of a variable in the list, or the list's length. */
static size_t find_variable(const struct version_env *env, const char *name)
{
    size_t at = 0, length = strlen(name);
    while (at < env->count &&
           (strncmp(env->list[at], name, length) != 0 || env->list[at][length] != '='))
        at++;
    return at;
}

void version_env_set(struct version_env *env, const char *name, const char *value)
{
    size_t at = find_variable(env, name), size = strlen(name) + strlen(value) + 2;
    if (at == VERSION_ENV_MAX)
        return;
    char *pair = malloc(size);
    assert(pair);
    snprintf(pair, size, "%s=%s", name, value);
    free(env->list[at]);
    env->list[at] = pair;
    env->count += at == env->count;
}

const char *version_env_get(const struct version_env *env, const char *name)
{
    size_t at = find_variable(env, name);
    return at < env->count ? env->list[at] + strlen(name) + 1 : getenv(name);
}

void version_env_clear(struct version_env *env)
{
    for (size_t i = 0; i < env->count; i++)
        free(env->list[i]);
    *env = (struct version_env){.count = 0};
}

/* --- where the version is --- */

/* Cuts the last part off a path, and returns it. */
static const char *cut_last_part(char *path)
{
    char *slash = strrchr(path, '/');
    if (!slash)
        return "";
    *slash = '\0';
    return slash + 1;
}

/* Finds the folders of TREE/genesis/bin/NAME or TREE/upgrades/VERSION/bin/NAME. Returns false for
 * any other path. */
static bool find_version_place(const char *binary, struct version_place *place)
{
    snprintf(place->folder, sizeof place->folder, "%s", binary);
    (void)cut_last_part(place->folder);
    if (*binary != '/' || strcmp(cut_last_part(place->folder), "bin") != 0)
        return false;
    memcpy(place->tree, place->folder, sizeof place->tree);
    const char *version = cut_last_part(place->tree);
    const char *above = strrchr(place->tree, '/');
    if (above && strcmp(above, "/upgrades") == 0)
        (void)cut_last_part(place->tree);
    else if (strcmp(version, "genesis") != 0)
        return false;
    above = strrchr(place->tree, '/');
    if (above && strncmp(above + 1, VERSION_ENV_DRAFT, strlen(VERSION_ENV_DRAFT)) == 0)
        (void)cut_last_part(place->tree);
    return true;
}

/* --- paths through `current` --- */

/* Returns how many bytes at the start of `text` spell the tree's link `current`, or 0. */
static size_t measure_current_link(const char *text, const char *tree)
{
    char above[PATH_MAX];
    const char *end = text + strcspn(text, ":");
    for (const char *at = text; *text == '/' && (at = strstr(at, CURRENT)) && at < end; at++) {
        snprintf(above, sizeof above, "%.*s", (int)(at - text), text);
        if (strchr("/" SEPARATORS, at[strlen(CURRENT)]) && disk_same(above, tree))
            return (size_t)(at - text) + strlen(CURRENT);
    }
    return 0;
}

/* Adds the variable "NAME=value" with the version's folder in the place of `current`, if it has
 * that. */
static void redirect_variable(struct version_env *env, const char *pair,
                              const struct version_place *place)
{
    const char *equals = strchr(pair, '=');
    char *text = NULL;
    size_t size;
    if (!equals || !strstr(equals, CURRENT))
        return;
    FILE *out = open_memstream(&text, &size);
    assert(out);
    for (const char *at = pair; *at;) {
        bool begins_path = at > equals && strchr(SEPARATORS, at[-1]);
        size_t length = begins_path ? measure_current_link(at, place->tree) : 0;
        if (length > 0)
            fputs(place->folder, out);
        else
            fputc(*at, out);
        at += length > 0 ? length : 1;
    }
    (void)fclose(out);
    if (strcmp(text, pair) != 0) {
        text[equals - pair] = '\0';
        version_env_set(env, text, text + (equals - pair) + 1);
    }
    free(text);
}

/* --- the version's libraries --- */

static bool has_shared_library(const char *path)
{
    DIR *LISTED folder = opendir(path);
    for (const char *file; (file = disk_next(folder)) != NULL;)
        if (fnmatch("*.so", file, 0) == 0 || fnmatch("*.so.[0-9]*", file, 0) == 0)
            return true;
    return false;
}

/* Puts a folder first in LD_LIBRARY_PATH, unless it is there under any name. */
static void prepend_library_folder(struct version_env *env, const char *folder)
{
    const char *before = version_env_get(env, LIBRARY_PATH);
    char listed[PATH_MAX];
    before = before ? before : "";
    for (const char *at = before; *at; at += *at == ':') {
        size_t length = strcspn(at, ":");
        snprintf(listed, sizeof listed, "%.*s", (int)length, at);
        if (disk_same(listed, folder))
            return;
        at += length;
    }
    size_t size = strlen(before) + strlen(folder) + 2;
    char *value = malloc(size);
    assert(value);
    snprintf(value, size, "%s%s%s", folder, *before ? ":" : "", before);
    version_env_set(env, LIBRARY_PATH, value);
    free(value);
}

/* Returns whether this folder of the version has shared libraries, and adds it to `env` unless that
 * is NULL. The loader would take a separator in its path for the start of a further one. */
static bool add_library_folder(struct version_env *env, const struct version_place *place,
                               const char *name)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%.3800s/%.280s", place->folder, name);
    if (!has_shared_library(path))
        return false;
    if (env && !strpbrk(path, ":;$"))
        prepend_library_folder(env, path);
    return true;
}

/* Does the same for all folders that can have them. Those that are added last are searched
 * first. */
static bool add_library_folders(struct version_env *env, const struct version_place *place)
{
    char path[PATH_MAX];
    bool is_found = add_library_folder(env, place, "bin");
    snprintf(path, sizeof path, "%.4000s/lib", place->folder);
    DIR *LISTED lib = opendir(path);
    for (const char *name; (name = disk_next(lib)) != NULL;) {
        snprintf(path, sizeof path, "lib/%s", name);
        if (fnmatch("*-linux-*", name, 0) == 0) /* as x86_64-linux-gnu of a Debian package */
            is_found |= add_library_folder(env, place, path);
    }
    is_found |= add_library_folder(env, place, "lib64");
    return add_library_folder(env, place, "lib") || is_found;
}

void version_env_add_for_binary(struct version_env *env, const char *binary)
{
    struct version_place place;
    char path[PATH_MAX];
    if (!find_version_place(binary, &place))
        return;
    snprintf(path, sizeof path, "%.4000s" CURRENT, place.tree);
    bool is_current = disk_same(path, place.folder);
    for (char **pair = environ; *pair && !is_current; pair++)
        redirect_variable(env, *pair, &place);
    (void)add_library_folders(env, &place);
}

bool version_env_has_libraries(const char *binary)
{
    struct version_place place;
    return find_version_place(binary, &place) && add_library_folders(NULL, &place);
}
