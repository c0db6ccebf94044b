/* Arranges the unpacked files as a version's folder, with the binary at bin/NAME.
 *
 *     bin/noded  lib/libvm.so                   stays as it is
 *     noded-v2/bin/noded  noded-v2/lib/...      loses the folder around it
 *     noded  libvm.so  bridge                   the binary moves into bin/, where links lead to the others
 *     noded-v2-linux-amd64                      a single file is the binary, whatever its name
 *     opt/x/bin/noded  lib/libvm.so             of a package: its shared libraries join the binary
 *
 * Symbolic links are made last, so nothing is ever written through one. Each climbs only at its
 * start and no higher than the version's folder, so no chain of them leads out. */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/json_value.h"
#include "node/base/launch.h"
#include "node/binary/internal.h"
#include "node/home/upgrade_info.h"

#define BIN "bin"
#define LEFT_OUT_MAX 5 /* links that are named */
#define LISTED_MAX 140 /* bytes of the names in a refusal */

struct layout {
    const struct unpacked *unpacked;
    const char *program;
    char binary[UNPACK_PATH_MAX]; /* its path among the unpacked files */
    char root[UNPACK_PATH_MAX];   /* the folder that becomes the version's, with its '/'; or "" */
    json_t *left_out;             /* paths of links that lead out of it */
};

/* Returns the part of a path below the root, or NULL if it is outside. */
static const char *strip_root(const struct layout *layout, const char *path)
{
    size_t length = strlen(layout->root);
    return strncmp(path, layout->root, length) == 0 ? path + length : NULL;
}

/* Returns whether a path outside the root is that of a shared library, which a package installs
 * for the whole system. It keeps that path in the version's folder. */
static bool is_system_library(const struct layout *layout, const char *path)
{
    const char *name = launch_base_name(path);
    return layout->unpacked->is_package && !strip_root(layout, path) &&
           (fnmatch("lib/*", path, 0) == 0 || fnmatch("lib64/*", path, 0) == 0) &&
           (fnmatch("*.so", name, 0) == 0 || fnmatch("*.so.[0-9]*", name, 0) == 0);
}

/* --- finding the binary --- */

enum likeness { NOT_THE_BINARY, NAMED_ANYWHERE, NAMED_IN_A_BIN, NAMED_AT_TOP, NAMED_IN_TOP_BIN };

/* Rates how likely a path is the binary, and sets *root_length to the length of what lies above its
 * version's folder. */
static enum likeness rate_path(const char *path, const char *program, size_t *root_length)
{
    const char *name = launch_base_name(path);
    size_t above = (size_t)(name - path), bin = strlen(BIN "/");
    bool is_in_bin = above >= bin && strncmp(name - bin, BIN "/", bin) == 0 &&
                     (above == bin || path[above - bin - 1] == '/');
    *root_length = is_in_bin ? above - bin : above;
    if (strcmp(name, program) != 0)
        return NOT_THE_BINARY;
    if (*root_length == 0)
        return is_in_bin ? NAMED_IN_TOP_BIN : NAMED_AT_TOP;
    return is_in_bin ? NAMED_IN_A_BIN : NAMED_ANYWHERE;
}

/* Returns whether a link at `path` stays within the folder in which that path begins. */
static bool stays_inside(const char *path, const char *target)
{
    size_t depth = 0;
    bool has_descended = false;
    for (const char *at = path; *at; at++)
        depth += *at == '/';
    if (!*target || *target == '/')
        return false;
    for (size_t length; *target; target += length + (target[length] == '/')) {
        length = strcspn(target, "/");
        bool climbs = length == 2 && strncmp(target, "..", 2) == 0;
        if (climbs && (has_descended || depth-- == 0))
            return false;
        has_descended |= !climbs && length > 0 && !(length == 1 && *target == '.');
    }
    return true;
}

/* Chooses the one file or link with the binary's name that is in the most usual place. Returns
 * false if there is none, or several. */
static bool choose_named_binary(struct layout *layout)
{
    enum likeness best = NOT_THE_BINARY;
    bool is_alone = false;
    const char *path;
    json_t *target;
    json_object_foreach(layout->unpacked->entries, path, target)
    {
        size_t root_length;
        enum likeness likeness = rate_path(path, layout->program, &root_length);
        if (likeness == NOT_THE_BINARY || likeness < best ||
            (json_is_string(target) &&
             !stays_inside(path + root_length, json_string_value(target))))
            continue;
        is_alone = likeness > best;
        best = likeness;
        snprintf(layout->binary, sizeof layout->binary, "%s", path);
        snprintf(layout->root, sizeof layout->root, "%.*s", (int)root_length, path);
    }
    return is_alone;
}

/* Finds the binary and the root. An archive must have no file outside of that root, since it would
 * be lost; a package also has files for other places of the system. */
static bool find_binary(struct layout *layout)
{
    const struct unpacked *unpacked = layout->unpacked;
    bool is_found = choose_named_binary(layout), is_whole = true;
    const char *path, *last_file = NULL;
    size_t files = 0;
    json_t *target;
    json_object_foreach(unpacked->entries, path, target)
    {
        if (json_is_string(target))
            continue;
        files++;
        last_file = path;
        is_whole = is_whole && strip_root(layout, path);
    }
    if (is_found)
        return is_whole || unpacked->is_package;
    if (files != 1 || unpacked->is_package)
        return false;
    snprintf(layout->binary, sizeof layout->binary, "%s", last_file);
    snprintf(layout->root, sizeof layout->root, "%.*s",
             (int)(launch_base_name(last_file) - last_file), last_file);
    return true;
}

/* Writes the names of the unpacked files as far as they fit, first those that have the binary's
 * name in them. */
static void list_entries(const struct layout *layout, char list[LISTED_MAX])
{
    const char *path;
    json_t *unused;
    size_t used = 0, left = json_object_size(layout->unpacked->entries);
    snprintf(list, LISTED_MAX, "no file");
    for (int pass = 0; pass < 2; pass++) {
        json_object_foreach(layout->unpacked->entries, path, unused)
        {
            bool is_similar = strstr(launch_base_name(path), layout->program) != NULL;
            if (is_similar != (pass == 0) || (used > 0 && used + strlen(path) > LISTED_MAX - 32))
                continue;
            used += (size_t)snprintf(list + used, LISTED_MAX - used, "%s%.100s", used ? ", " : "",
                                     path);
            left--;
        }
    }
    if (left > 0)
        snprintf(list + used, LISTED_MAX - used, " and %zu more", left);
}

/* Sets the fault to why find_binary() has failed, with what the archive does hold. Returns
 * false. */
static bool explain_missing_binary(struct layout *layout, struct fault *fault)
{
    char list[LISTED_MAX];
    list_entries(layout, list);
    if (choose_named_binary(layout))
        return fault_set(fault,
                         "it has files outside of %.60s, the folder of its binary, which would be "
                         "lost: %s; unpack it, and pass the binary",
                         layout->root, list);
    if (*layout->binary)
        return fault_set(fault,
                         "it holds more than one %.64s: %s; unpack it, and pass the right one",
                         layout->program, list);
    return fault_set(
        fault, "it holds neither " BIN "/%.64s nor %.64s, but %s; unpack it, and pass the binary",
        layout->program, layout->program, list);
}

/* --- links --- */

/* Creates the folders of the archive's symbolic links or, with `is_second_pass`, the links. A file
 * or folder of the same name wins. */
static bool create_links(struct layout *layout, int version, bool is_second_pass,
                         struct fault *fault)
{
    const char *whole;
    json_t *target;
    json_object_foreach(layout->unpacked->entries, whole, target)
    {
        const char *path = is_system_library(layout, whole) ? whole : strip_root(layout, whole);
        const char *text = json_string_value(target);
        if (!text || !path)
            continue;
        if (!stays_inside(path, text)) {
            (void)json_object_set_new_nocheck(layout->left_out, path, json_null());
        } else if (!is_second_pass) {
            if (!unpack_create_parents(version, path, fault))
                return false;
        } else if (symlinkat(text, version, path) != 0 && errno != EEXIST) {
            return disk_fault(path, fault);
        }
    }
    return true;
}

/* Links everything at the top into bin/, so that the binary still finds what lay next to it. */
static bool link_neighbours(int version, struct fault *fault)
{
    char path[UNPACK_PATH_MAX], target[UNPACK_PATH_MAX];
    DIR *LISTED folder = fdopendir(disk_folder_at(version, ".", fault));
    for (const char *name; (name = disk_next(folder)) != NULL;) {
        snprintf(path, sizeof path, BIN "/%s", name);
        snprintf(target, sizeof target, "../%s", name);
        if (strcmp(name, BIN) != 0 && symlinkat(target, version, path) != 0 && errno != EEXIST)
            return disk_fault(path, fault);
    }
    return folder != NULL;
}

/* Tells the operator of the links that were not made. */
static void report_left_out(const struct fetch *fetch, json_t *left_out)
{
    struct fault line; /* which makes a stranger's names safe to print */
    const char *path;
    json_t *unused;
    size_t count = 0;
    json_object_foreach(left_out, path, unused)
    {
        (void)fault_set(&line, "the link %.200s is left out: it leads out of the version's folder",
                        path);
        if (count++ < LEFT_OUT_MAX)
            fetch->say(line.text);
    }
}

/* --- the whole --- */

/* Moves the files of a package's system libraries into the version's folder. One that is there
 * already wins. */
static bool gather_libraries(const struct layout *layout, int draft, int version,
                             struct fault *fault)
{
    char from[UNPACK_PATH_MAX + sizeof DRAFT_UNPACKED];
    const char *path;
    json_t *target;
    json_object_foreach(layout->unpacked->entries, path, target)
    {
        if (json_is_string(target) || !is_system_library(layout, path) ||
            faccessat(version, path, F_OK, 0) == 0)
            continue;
        snprintf(from, sizeof from, DRAFT_UNPACKED "/%s", path);
        if (!unpack_create_parents(version, path, fault))
            return false;
        if (renameat(draft, from, version, path) != 0)
            return disk_fault(path, fault);
    }
    return true;
}

/* Puts the binary at bin/NAME, makes the links, and removes what only stagger may write. */
static bool arrange_version(struct layout *layout, int version, struct fault *fault)
{
    static const char *const reserved[] = {INSTALL_NOTE, INSTALL_FILE_LIST, UPGRADE_INFO_FILE};
    const char *from = strip_root(layout, layout->binary);
    char place[UNPACK_PATH_MAX];
    struct stat about;
    snprintf(place, sizeof place, BIN "/%s", layout->program);
    bool is_at_top = strcmp(from, place) != 0;
    bool is_link = json_is_string(json_object_get(layout->unpacked->entries, layout->binary));
    if ((mkdirat(version, BIN, 0755) != 0 && errno != EEXIST) ||
        (is_at_top && !is_link && renameat(version, from, version, place) != 0))
        return disk_fault(place, fault);
    if (!create_links(layout, version, false, fault) ||
        !create_links(layout, version, true, fault) ||
        (is_at_top && !link_neighbours(version, fault)))
        return false;
    for (size_t i = 0; i < sizeof reserved / sizeof *reserved; i++)
        if (unlinkat(version, reserved[i], 0) != 0 && errno != ENOENT)
            return disk_fault(reserved[i], fault);
    if (fstatat(version, place, &about, 0) != 0 || !S_ISREG(about.st_mode))
        return fault_set(fault, "its %.100s leads to no file", from);
    return fchmodat(version, place, 0755, 0) == 0 || disk_fault(place, fault);
}

bool layout_make_version(const struct fetch *fetch, int draft, const struct unpacked *unpacked,
                         struct fault *fault)
{
    struct layout layout = {.unpacked = unpacked, .program = fetch->tree->name};
    char root[UNPACK_PATH_MAX + sizeof DRAFT_UNPACKED];
    if (!find_binary(&layout))
        return explain_missing_binary(&layout, fault);
    snprintf(root, sizeof root, DRAFT_UNPACKED "/%s", layout.root);
    if (renameat(draft, root, draft, DRAFT_VERSION) != 0)
        return disk_fault(root, fault);
    int OPENED version = disk_folder_at(draft, DRAFT_VERSION, fault);
    layout.left_out = json_object();
    bool good = version >= 0 && gather_libraries(&layout, draft, version, fault) &&
                arrange_version(&layout, version, fault);
    if (good)
        report_left_out(fetch, layout.left_out);
    json_decref(layout.left_out);
    return good;
}
