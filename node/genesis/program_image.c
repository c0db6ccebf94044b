/* Builds the Engine's commands for a test in a container, and cleans up after it
 * (program_image.h). */
#include "node/genesis/program_image.h"

#include <assert.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/rights.h"
#include "node/base/sandbox_memory.h"
#include "node/base/spawn.h"

#define IMAGES_MAX 2
#define WORDS_MAX 48
#define REMOVE_MS 60000
#define WALK_DESCRIPTORS 16

static struct program_engine engine;
static struct {
    const char *name, *image;
} images[IMAGES_MAX];
static char mounted[PATH_MAX]; /* the folder of the latest command */

struct client_command {
    size_t count, used;
    char *words[WORDS_MAX];
    char text[8 * PATH_MAX];
};

void program_image_use_engine(const struct program_engine *chosen)
{
    engine = *chosen;
}

void program_image_add(const char *name, const char *image)
{
    size_t place = images[0].name ? 1 : 0;
    assert(engine.client && !images[place].name);
    images[place].name = name;
    images[place].image = image;
}

static const char *find_image(const char *name)
{
    for (size_t i = 0; i < IMAGES_MAX && images[i].name; i++)
        if (strcmp(images[i].name, name) == 0)
            return images[i].image;
    return NULL;
}

bool program_image_is_added(const char *name)
{
    return find_image(name) != NULL;
}

__attribute__((format(printf, 2, 3))) static void add_word(struct client_command *command,
                                                           const char *format, ...)
{
    char *word = command->text + command->used;
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(word, sizeof command->text - command->used, format, arguments);
    va_end(arguments);
    command->used += (size_t)size + 1;
    assert(size >= 0 && command->used < sizeof command->text && command->count + 1 < WORDS_MAX);
    command->words[command->count++] = word;
    command->words[command->count] = NULL;
}

static void begin_command(struct client_command *command, const char *verb)
{
    command->count = command->used = 0;
    add_word(command, "%s", engine.client);
    add_word(command, "%s=unix://%s", engine.host_option, engine.socket);
    add_word(command, "%s", verb);
}

const char *const *program_image_build_command(const char *const *argv, const char *folder)
{
    /* A container inherits no priority, so the last two let the node come first. Root's copy of the
     * node's data keeps its owners, and needs the one capability. */
    static const char *const options[] = {"--rm",
                                          "--pull=never",
                                          "--network=none",
                                          "--log-driver=none",
                                          "--no-healthcheck",
                                          "--cap-drop=ALL",
                                          "--cap-add=DAC_OVERRIDE",
                                          "--security-opt=no-new-privileges",
                                          "--cpu-shares=2",
                                          "--oom-score-adj=1000"};
    static struct client_command command;
    snprintf(mounted, sizeof mounted, "%s", folder);
    begin_command(&command, "run");
    for (size_t i = 0; i < sizeof options / sizeof *options; i++)
        add_word(&command, "%s", options[i]);
    add_word(&command, "--memory=%" PRIu64, sandbox_memory_choose_limit());
    add_word(&command, "--name=%s", engine.container);
    add_word(&command, "--user=%u:%u", (unsigned)geteuid(), (unsigned)getegid());
    add_word(&command, "--mount=type=bind,source=%s,target=%s", folder, folder);
    add_word(&command, "--env=HOME=%s", folder);
    add_word(&command, "--entrypoint=%s", engine.entrypoint);
    add_word(&command, "%s", find_image(argv[0]));
    while (*++argv)
        add_word(&command, "%s", *argv);
    return (const char *const *)command.words;
}

void program_image_remove_container(void)
{
    static struct client_command command; /* a worker's second thread has a small stack */
    char path[PATH_MAX + 8], *environment[] = {path, NULL};
    struct identity started;
    if (!engine.client)
        return;
    snprintf(path, sizeof path, "PATH=%s", getenv("PATH") ? getenv("PATH") : "/usr/bin");
    begin_command(&command, "rm");
    add_word(&command, "--force");
    add_word(&command, "%s", engine.container);
    int OPENED nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
    const struct spawn spawn = {.argv = command.words,
                                .environment = environment,
                                .dir = "/",
                                .output = nowhere,
                                .held = -1};
    RIGHTS_AS(0);
    int OPENED process = spawn_run(&spawn, &started);
    if (process < 0)
        return;
    if (poll(&(struct pollfd){.fd = process, .events = POLLIN}, 1, REMOVE_MS) != 1)
        (void)kill(started.pid, SIGKILL);
    (void)waitpid(started.pid, NULL, 0);
}

static int remove_if_special(const char *path, const struct stat *about, int kind,
                             struct FTW *place)
{
    (void)place;
    if (kind != FTW_NS && !S_ISREG(about->st_mode) && !S_ISDIR(about->st_mode))
        (void)unlink(path);
    return 0;
}

void program_image_remove_links(void)
{
    (void)nftw(mounted, remove_if_special, WALK_DESCRIPTORS, FTW_PHYS);
}
