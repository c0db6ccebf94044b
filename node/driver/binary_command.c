#include "node/driver/binary_command.h"

#include <ctype.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/launch.h"
#include "node/base/spawn.h"
#include "node/docker/pair.h"
#include "node/home/places.h"
#include "node/home/binary_check.h"
#include "proto/base/stranger.h"

#define SHIM_MAX 512 /* bytes of the script `docker` in podman's package */

void binary_command_add_text(struct runtime_beside *line, const char *text)
{
    size_t used = strlen(line->command), room = sizeof line->command - used;
    line->bad |=
        (size_t)snprintf(line->command + used, room, "%s%s", used ? " " : "", text) >= room;
}

void binary_command_add_word(struct runtime_beside *line, const char *format, ...)
{
    char word[COSMOVISOR_PATH_MAX + 40], quoted[sizeof word + 2];
    va_list list;
    va_start(list, format);
    int size = vsnprintf(word, sizeof word, format, list);
    va_end(list);
    char quote = strchr(word, '\'') ? '"' : '\'';
    line->bad |= size < 0 || (size_t)size >= sizeof word || strchr(word, quote);
    snprintf(quoted, sizeof quoted, "%c%s%c", quote, word, quote);
    binary_command_add_text(line, quoted);
}

bool binary_command_check(const struct runtime_beside *line, struct fault *fault)
{
    return !line->bad || fault_set(fault, "the program's command line has words that are too "
                                          "long, or quotation marks of both kinds");
}

bool binary_command_add_version(struct runtime_beside *line, const struct cosmovisor *tree,
                                const char *version, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX];
    if (!cosmovisor_binary(tree, version, path, fault))
        return false;
    snprintf(line->name, sizeof line->name, "%.299s", path);
    if (!binary_check_format(path, fault) || !cosmovisor_executable(tree, version, path, fault))
        return false;
    binary_command_add_word(line, "%s", path);
    return binary_command_check(line, fault);
}

bool binary_command_add_version_as_owner(struct runtime_beside *line, const struct cosmovisor *tree,
                                         const char *version, struct fault *fault)
{
    char data[COSMOVISOR_PATH_MAX];
    struct stat about;
    snprintf(data, sizeof data, "%s/data", tree->home);
    if (geteuid() == 0 && (stat(data, &about) == 0 || stat(tree->home, &about) == 0) &&
        about.st_uid != 0) {
        binary_command_add_word(line, "setpriv");
        binary_command_add_word(line, "--reuid=%u", (unsigned)about.st_uid);
        /* Root's group is never given to another user. */
        binary_command_add_word(line, "--regid=%u",
                                (unsigned)(about.st_gid ? about.st_gid : about.st_uid));
        binary_command_add_word(line, "--clear-groups");
    }
    return binary_command_add_version(line, tree, version, fault);
}

bool binary_command_run_program(struct runtime_beside *line, const struct settings *settings,
                                const char *version, struct fault *fault)
{
    enum setting program = runtime_driver(settings)->program;
    char target[3 * RUNTIME_TARGET_MAX];
    snprintf(target, sizeof target, "%s", version);
    stranger_escape_name(target, sizeof target);
    *line = (struct runtime_beside){.needs_root = true};
    binary_command_add_word(line, "env");
    binary_command_add_word(line, "STAGGER_TURN_TARGET=%s", target);
    binary_command_add_text(line, settings_text(settings, program));
    snprintf(line->name, sizeof line->name, "the program of %s.program",
             setting_row(program)->section);
    return binary_command_check(line, fault);
}

static void add_bind_mount(struct runtime_beside *line, const char *folder)
{
    binary_command_add_word(line, "--mount=type=bind,source=%s,target=%s", folder, folder);
}

/* Returns whether this command `docker` is a link to podman, or podman's script of that name. */
static bool leads_to_podman(const char *path)
{
    char real[PATH_MAX], script[SHIM_MAX];
    return (realpath(path, real) && strcmp(launch_base_name(real), "podman") == 0) ||
           (disk_text(path, script, sizeof script) && strstr(script, "/podman \"$@\""));
}

const char *binary_command_find_engine(void)
{
    char path[PATH_MAX];
    bool has_docker = spawn_find("docker", path) && !leads_to_podman(path);
    return !has_docker && spawn_find("podman", path) ? "podman" : "docker";
}

const char *binary_command_find_host_option(void)
{
    return strcmp(binary_command_find_engine(), "podman") == 0 ? "--url" : "--host";
}

/* Sets line->confined to a second `docker run` command without mounts, network or capabilities,
 * which is safe even for an image that the operator has not accepted. */
static void write_confined_image(struct runtime_beside *line, const struct binary_image *about)
{
    struct runtime_beside alone = {.bad = false};
    binary_command_add_word(&alone, "%s", binary_command_find_engine());
    binary_command_add_word(&alone, "%s=unix://%s", binary_command_find_host_option(),
                            about->socket);
    binary_command_add_text(&alone,
                            "run --rm --pull=never --network=none --log-driver=none --cap-drop=ALL "
                            "--security-opt=no-new-privileges");
    if (*about->user)
        binary_command_add_word(&alone, "--user=%s", about->user);
    binary_command_add_word(&alone, "--entrypoint=%s", about->program);
    binary_command_add_word(&alone, "%s", about->image);
    memcpy(line->confined, alone.command, sizeof line->confined);
    line->bad |= alone.bad;
}

/* Mounts the home, and the folder that holds the data if data/ is a link. The image is never
 * pulled: what someone has published under its name is not what the council has voted for. */
bool binary_command_run_image(struct runtime_beside *line, const struct binary_image *about,
                              struct fault *fault)
{
    char data[COSMOVISOR_PATH_MAX];
    if (about->home == NULL)
        return fault_set(fault, "process.home is not set: expected where this host has the node's "
                                "home, the folder or volume that its container mounts");
    if (about->program[0] == '\0')
        return fault_set(fault, BINARY_COMMAND_NO_PROGRAM, about->container);
    if (!place_data(about->home, data, sizeof data, fault))
        return false;
    *strrchr(data, '/') = '\0';
    line->needs_root = true;
    snprintf(line->name, sizeof line->name, "the image %.280s", about->image);
    binary_command_add_word(line, "%s", binary_command_find_engine());
    binary_command_add_word(line, "%s=unix://%s", binary_command_find_host_option(), about->socket);
    /* only the capabilities that are needed for files of a different user */
    binary_command_add_text(line,
                            "run --rm --pull=never --network=none --log-driver=none --cap-drop=ALL "
                            "--cap-add=CHOWN --cap-add=DAC_OVERRIDE --cap-add=FOWNER");
    if (*about->user)
        binary_command_add_word(line, "--user=%s", about->user);
    binary_command_add_word(line, "--volumes-from=%s", about->container);
    add_bind_mount(line, about->home);
    if (*data && !place_is_within(data, about->home))
        add_bind_mount(line, data);
    binary_command_add_word(line, "--entrypoint=%s", about->program);
    binary_command_add_word(line, "%s", about->image);
    write_confined_image(line, about);
    return binary_command_check(line, fault);
}

bool binary_command_pull_image(struct runtime_beside *line, const struct settings *settings,
                               const char *name, const char *url, struct fault *fault)
{
    char image[DOCKER_IMAGE_MAX];
    binary_command_name_upgrade_image(settings, name, image, sizeof image);
    *line = (struct runtime_beside){.needs_root = true};
    snprintf(line->name, sizeof line->name, "the image %.250s", url);
    binary_command_add_text(line, "sh -c");
    binary_command_add_word(line, "\"$3\" \"$0\" pull --quiet \"$1\" && "
                                  "\"$3\" \"$0\" tag \"$1\" \"$2\"");
    binary_command_add_word(line, "%s=unix://%s", binary_command_find_host_option(),
                            settings_text(settings, SETTING_DOCKER_SOCKET));
    binary_command_add_word(line, "%s", url);
    binary_command_add_word(line, "%s", image);
    binary_command_add_word(line, "%s", binary_command_find_engine());
    return binary_command_check(line, fault);
}

void binary_command_name_upgrade_image(const struct settings *settings, const char *name,
                                       char *image, size_t room)
{
    (void)snprintf(image, room, "%s:%.100s", settings_text(settings, SETTING_DOCKER_UPGRADES),
                   name);
    for (char *c = strrchr(image, ':') + 1; *c != '\0'; c++)
        *c = isalnum((unsigned char)*c) || strchr("_.", *c) ? *c : '-';
}
