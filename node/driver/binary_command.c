#include "node/driver/binary_command.h"

#include <ctype.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/spawn.h"
#include "node/docker/pair.h"
#include "node/home/places.h"
#include "node/home/binary_check.h"

void beside_text(struct runtime_beside *beside, const char *text)
{
    size_t used = strlen(beside->command), room = sizeof beside->command - used;
    beside->bad |=
        (size_t)snprintf(beside->command + used, room, "%s%s", used ? " " : "", text) >= room;
}

void beside_word(struct runtime_beside *beside, const char *format, ...)
{
    char word[COSMOVISOR_PATH_MAX + 40], quoted[sizeof word + 2];
    va_list list;
    va_start(list, format);
    int size = vsnprintf(word, sizeof word, format, list);
    va_end(list);
    char quote = strchr(word, '\'') ? '"' : '\'';
    beside->bad |= size < 0 || (size_t)size >= sizeof word || strchr(word, quote);
    snprintf(quoted, sizeof quoted, "%c%s%c", quote, word, quote);
    beside_text(beside, quoted);
}

bool beside_good(const struct runtime_beside *beside, struct fault *fault)
{
    return !beside->bad || fault_set(fault, "the program's command line has words that are too "
                                            "long, or quotation marks of both kinds");
}

bool beside_tree(struct runtime_beside *beside, const struct cosmovisor *tree, const char *version,
                 struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX];
    if (!cosmovisor_binary(tree, version, path, fault))
        return false;
    snprintf(beside->name, sizeof beside->name, "%.299s", path);
    if (!program_fits(path, fault) || !cosmovisor_executable(tree, version, path, fault))
        return false;
    beside_word(beside, "%s", path);
    return beside_good(beside, fault);
}

bool beside_tree_of(struct runtime_beside *beside, const struct cosmovisor *tree,
                    const char *version, struct fault *fault)
{
    char data[COSMOVISOR_PATH_MAX];
    struct stat about;
    snprintf(data, sizeof data, "%s/data", tree->home);
    if (geteuid() == 0 && (stat(data, &about) == 0 || stat(tree->home, &about) == 0) &&
        about.st_uid != 0) {
        beside_word(beside, "setpriv");
        beside_word(beside, "--reuid=%u", (unsigned)about.st_uid);
        beside_word(beside, "--regid=%u", (unsigned)about.st_gid);
        beside_word(beside, "--clear-groups");
    }
    return beside_tree(beside, tree, version, fault);
}

static void add_bind_mount(struct runtime_beside *beside, const char *folder)
{
    beside_word(beside, "--mount=type=bind,source=%s,target=%s", folder, folder);
}

const char *beside_engine(void)
{
    char path[PATH_MAX];
    return !spawn_find("docker", path) && spawn_find("podman", path) ? "podman" : "docker";
}

/* Writes beside->confined: a command that runs the image without mounts, network or capabilities, so that it can be an image that the
 * operator has not accepted. */
static void write_confined_image(struct runtime_beside *beside, const struct beside_image *about)
{
    struct runtime_beside alone = {.bad = false};
    beside_word(&alone, "%s", beside_engine());
    beside_word(&alone, "--host=unix://%s", about->socket);
    beside_text(&alone, "run --rm --pull=never --network=none --log-driver=none --cap-drop=ALL "
                        "--security-opt=no-new-privileges");
    if (*about->user)
        beside_word(&alone, "--user=%s", about->user);
    beside_word(&alone, "--entrypoint=%s", about->program);
    beside_word(&alone, "%s", about->image);
    memcpy(beside->confined, alone.command, sizeof beside->confined);
    beside->bad |= alone.bad;
}

/* Mounts the home, and the folder that holds the data if data/ is a link. The image is never pulled: what someone has published under
 * its name is not what the council has voted for. */
bool beside_image(struct runtime_beside *beside, const struct beside_image *about,
                  struct fault *fault)
{
    char data[COSMOVISOR_PATH_MAX];
    if (about->home == NULL)
        return fault_set(fault, "process.home is not set: expected where this host has the node's "
                                "home, the folder or volume that its container mounts");
    if (about->program[0] == '\0')
        return fault_set(fault,
                         "the container %s is started by a script: set docker.program to the "
                         "node's program in its image, such as sekaid",
                         about->container);
    if (!place_data(about->home, data, sizeof data, fault))
        return false;
    *strrchr(data, '/') = '\0';
    beside->needs_root = true;
    snprintf(beside->name, sizeof beside->name, "the image %.280s", about->image);
    beside_word(beside, "%s", beside_engine());
    beside_word(beside, "--host=unix://%s", about->socket);
    /* only the capabilities that are needed for files of a different user */
    beside_text(beside, "run --rm --pull=never --network=none --log-driver=none --cap-drop=ALL "
                        "--cap-add=CHOWN --cap-add=DAC_OVERRIDE --cap-add=FOWNER");
    if (*about->user)
        beside_word(beside, "--user=%s", about->user);
    beside_word(beside, "--volumes-from=%s", about->container);
    add_bind_mount(beside, about->home);
    if (*data && !place_is_within(data, about->home))
        add_bind_mount(beside, data);
    beside_word(beside, "--entrypoint=%s", about->program);
    beside_word(beside, "%s", about->image);
    write_confined_image(beside, about);
    return beside_good(beside, fault);
}

bool beside_pull(struct runtime_beside *beside, const struct settings *settings, const char *name,
                 const char *url, struct fault *fault)
{
    char image[DOCKER_IMAGE_MAX];
    beside_upgrade(settings, name, image, sizeof image);
    *beside = (struct runtime_beside){.needs_root = true};
    snprintf(beside->name, sizeof beside->name, "the image %.250s", url);
    beside_text(beside, "sh -c");
    beside_word(beside, "\"$3\" --host=\"$0\" pull --quiet \"$1\" && "
                        "\"$3\" --host=\"$0\" tag \"$1\" \"$2\"");
    beside_word(beside, "unix://%s", settings_text(settings, SETTING_DOCKER_SOCKET));
    beside_word(beside, "%s", url);
    beside_word(beside, "%s", image);
    beside_word(beside, "%s", beside_engine());
    return beside_good(beside, fault);
}

void beside_upgrade(const struct settings *settings, const char *name, char *image, size_t room)
{
    (void)snprintf(image, room, "%s:%.100s", settings_text(settings, SETTING_DOCKER_UPGRADES),
                   name);
    for (char *c = strrchr(image, ':') + 1; *c != '\0'; c++)
        *c = isalnum((unsigned char)*c) || strchr("_.", *c) ? *c : '-';
}
