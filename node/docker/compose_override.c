/* Finds and writes the override file of the node's Compose project (compose_override.h). */
#include "node/docker/compose_override.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/base/rights.h"
#include "node/docker/look.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

#define LABEL "com.docker.compose."
#define VARIABLES_MAX 65536
#define EMPTY_END "\nservices: {}\n" /* Compose 1 takes that for its first format */
#define MINOR_WITHOUT_VERSION 27     /* before 1.27, all files had to name the same `version` */

/* The files that Compose reads without --file, in the order in which it prefers them. */
static const struct {
    const char *file, *override;
} usual[] = {{"compose.yaml", "compose.override.yaml"},
             {"compose.yml", "compose.override.yml"},
             {"docker-compose.yml", "docker-compose.override.yml"},
             {"docker-compose.yaml", "docker-compose.override.yaml"}};
#define USUAL_COUNT (sizeof usual / sizeof *usual)

static const char *get_label(const json_t *container, const char *name)
{
    return in_text(json_object_get(json_object_get(container, "Config"), "Labels"), name);
}

static const char *get_image(const json_t *container)
{
    return in_text(json_object_get(container, "Config"), "Image");
}

static bool has_entry(int folder, const char *name)
{
    struct stat about;
    return fstatat(folder, name, &about, AT_SYMLINK_NOFOLLOW) == 0;
}

/* Opens the file if it is a plain one that has the mark. Returns -1 otherwise. */
static int open_own_file(int folder, const char *name, int flags)
{
    char start[sizeof COMPOSE_OVERRIDE_MARK] = "";
    struct stat about;
    int file = openat(folder, name, flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (file >= 0 && fstat(file, &about) == 0 && S_ISREG(about.st_mode) && about.st_nlink == 1 &&
        pread(file, start, sizeof start - 1, 0) > 0 && strcmp(start, COMPOSE_OVERRIDE_MARK) == 0)
        return file;
    disk_close(&file);
    return -1;
}

/* Returns whether the project's variables list its files, so that Compose looks for no others. */
static bool do_variables_list_files(int folder)
{
    char text[VARIABLES_MAX] = "";
    int OPENED file = openat(folder, ".env", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    return file >= 0 && read(file, text, sizeof text - 1) > 0 && strstr(text, "COMPOSE_FILE");
}

/* Returns whether the file is in the first format of Compose, which lists the services at its top
 * level. */
static bool has_first_format(int folder, const char *name)
{
    char text[VARIABLES_MAX] = "";
    int OPENED file = openat(folder, name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    ssize_t size = file >= 0 ? read(file, text, sizeof text - 1) : 0;
    return size > 0 && size < VARIABLES_MAX - 1 && !strstr(text, "services");
}

/* Returns whether Compose 1 would refuse our file next to this one, for its different format. */
static bool is_compose_too_old(const json_t *container, int folder, const char *name)
{
    const char *version = get_label(container, LABEL "version");
    return strncmp(version, "1.", 2) == 0 &&
           (strtol(version + 2, NULL, 10) < MINOR_WITHOUT_VERSION ||
            has_first_format(folder, name));
}

/* Returns whether the container was created from this file alone, or with its override. Compose 1
 * lists the files as they were typed. */
static bool was_created_from(const json_t *container, size_t index)
{
    const char *folder = get_label(container, LABEL "project.working_dir");
    const char *files = get_label(container, LABEL "project.config_files");
    char prefix[PATH_MAX], expected[2 * PATH_MAX];
    if (*files == '/')
        text_fit(prefix, sizeof prefix, "%s/", folder);
    else
        text_fit(prefix, sizeof prefix, "%s", strncmp(files, "./", 2) == 0 ? "./" : "");
    text_fit(expected, sizeof expected, "%s%s,%s%s", prefix, usual[index].file, prefix,
             usual[index].override);
    size_t first = strlen(prefix) + strlen(usual[index].file);
    return strcmp(files, expected) == 0 ||
           (strlen(files) == first && strncmp(files, expected, first) == 0);
}

struct compose_override compose_override_find(const json_t *container, const char *root)
{
    RIGHTS_AS(0);
    struct compose_override found = {COMPOSE_OVERRIDE_UNREAD, ""};
    const char *project = get_label(container, LABEL "project.working_dir");
    char path[PATH_MAX];
    size_t index = 0;
    int OPENED folder =
        open(text_fit(path, sizeof path, "%s%s", root, project), O_PATH | O_DIRECTORY | O_CLOEXEC);
    while (index < USUAL_COUNT && !has_entry(folder, usual[index].file))
        index++;
    if (*project != '/' || index == USUAL_COUNT || !was_created_from(container, index) ||
        is_compose_too_old(container, folder, usual[index].file) ||
        do_variables_list_files(folder) ||
        !docker_name_is_valid(get_label(container, LABEL "service")) ||
        !docker_image_is_valid(get_image(container)))
        return found;
    for (size_t i = 0; i < USUAL_COUNT; i++)
        if (i != index && has_entry(folder, usual[i].override))
            return found;
    int OPENED own = open_own_file(folder, usual[index].override, O_RDONLY);
    if (own >= 0)
        found.state = COMPOSE_OVERRIDE_OURS;
    else if (!has_entry(folder, usual[index].override))
        found.state = COMPOSE_OVERRIDE_MISSING;
    text_fit(found.path, sizeof found.path, "%s/%s", project, usual[index].override);
    return found;
}

const char *compose_override_format(const json_t *container, bool pins,
                                    char text[COMPOSE_OVERRIDE_TEXT_MAX])
{
    char keys[COMPOSE_OVERRIDE_TEXT_MAX] = " {}";
    if (pins)
        text_fit(keys, sizeof keys, "\n    image: \"%s\"", get_image(container));
    return text_fit(
        text, COMPOSE_OVERRIDE_TEXT_MAX,
        COMPOSE_OVERRIDE_MARK
        ". The agent replaces this text with each image that it installs,\n"
        "# so that `docker compose up` keeps that image. To change it by hand, do so here.\n"
        "services:\n  \"%s\":%s\n",
        get_label(container, LABEL "service"), keys);
}

/* Opens the override file that `setup` has created, and reads it into `text`. Returns -1 with errno
 * if that fails. */
static int read_own_file(const char *path, char text[COMPOSE_OVERRIDE_TEXT_MAX])
{
    int file = open_own_file(AT_FDCWD, path, O_RDWR);
    ssize_t size = file >= 0 ? pread(file, text, COMPOSE_OVERRIDE_TEXT_MAX - 1, 0) : -1;
    text[size > 0 ? size : 0] = '\0';
    if (size >= 0)
        return file;
    disk_close(&file);
    return -1;
}

/* The file is written in place, since the agent's user cannot create one in that folder. Blanks
 * cover the rest of a longer text, so that the one write leaves a valid file. */
static bool overwrite_text(int file, const char *before, char text[COMPOSE_OVERRIDE_TEXT_MAX])
{
    size_t length = strlen(text), covered = strlen(before) > length ? strlen(before) : length;
    memset(text + length, ' ', covered - length);
    return pwrite(file, text, covered, 0) == (ssize_t)covered &&
           ftruncate(file, (off_t)length) == 0 && fdatasync(file) == 0;
}

bool compose_override_pin_image(const json_t *container, struct fault *fault)
{
    RIGHTS_AS(0);
    char text[COMPOSE_OVERRIDE_TEXT_MAX], before[COMPOSE_OVERRIDE_TEXT_MAX];
    const struct compose_override found = compose_override_find(container, "");
    if (found.state != COMPOSE_OVERRIDE_OURS)
        return true;
    int OPENED file = read_own_file(found.path, before);
    if (file >= 0 && strcmp(before, compose_override_format(container, true, text)) == 0)
        return true;
    return (file >= 0 && overwrite_text(file, before, text)) || disk_fault(found.path, fault);
}

bool compose_override_name_service(const json_t *container, const char *root)
{
    RIGHTS_AS(0);
    char path[PATH_MAX], text[COMPOSE_OVERRIDE_TEXT_MAX], before[COMPOSE_OVERRIDE_TEXT_MAX];
    const struct compose_override found = compose_override_find(container, root);
    if (found.state != COMPOSE_OVERRIDE_OURS)
        return false;
    int OPENED file = read_own_file(text_fit(path, sizeof path, "%s%s", root, found.path), before);
    compose_override_format(container, false, text);
    return file >= 0 && text_ends_with(before, EMPTY_END) && overwrite_text(file, before, text);
}
