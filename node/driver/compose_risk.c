#include "node/driver/compose_risk.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/rights.h"
#include "node/base/spawn.h"
#include "node/docker/compose_file.h"
#include "node/driver/driver.h"
#include "proto/base/shown.h"

#define SCRIPT_MAX 16384
#define VARIABLES ".env"

static bool mentions_compose(const char *text)
{
    return strstr(text, VARIABLES) || strstr(text, "compose");
}

/* Returns whether `word` is a script that mentions Compose or its variables. */
static bool is_script_for_compose(const char *word)
{
    char path[PATH_MAX], text[SCRIPT_MAX] = "";
    int OPENED file = spawn_find(word, path) ? open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;
    return file >= 0 && read(file, text, sizeof text - 1) > 2 && strncmp(text, "#!", 2) == 0 &&
           mentions_compose(text);
}

/* Returns whether the hook looks like one that updates Compose's files. Whether it works shows in those files after a turn. */
static bool is_hook_for_compose(char *const *words)
{
    for (size_t i = 0; words && words[i]; i++)
        if (mentions_compose(words[i]) ||
            ((i == 0 || *words[i] == '/') && is_script_for_compose(words[i])))
            return true;
    return false;
}

/* Checks that the hook can write each file of variables among its arguments. */
static bool check_variables_writable(char *const *words, struct fault *why)
{
    for (; *words; words++) {
        size_t length = strlen(*words);
        bool is_file = **words == '/' && length > strlen(VARIABLES) &&
                       strcmp(*words + length - strlen(VARIABLES), VARIABLES) == 0;
        if (is_file && access(*words, R_OK | W_OK) != 0)
            return fault_set(why,
                             "the hook cannot update %s (%s), so docker compose up would bring the "
                             "old image back: let the agent's user write that file (RUNTIME.md, "
                             "Docker Compose), then `stagger check`",
                             text_brief(*words).text, strerror(errno));
    }
    return true;
}

/* Checks that Compose's files have the image that runs, and that `hook`, which can be NULL, will keep it so. */
static bool check_image_is_kept(const struct compose_file *file, char *const *hook,
                                struct fault *why)
{
    if (*file->written && strcmp(file->written, file->running) != 0)
        return fault_set(why,
                         "docker compose up would replace the node's image with %.100s: write "
                         "%.150s into Compose's file or its .env, then `stagger check`",
                         file->written, file->running);
    if (!is_hook_for_compose(hook))
        return fault_set(why, "after a patch or an upgrade, docker compose up would bring the old "
                              "image back: `stagger setup --post-start HOOK` prevents that, with "
                              "the hook in RUNTIME.md, Docker Compose");
    if (!check_variables_writable(hook, why))
        return false;
    bool sets_variable = false;
    for (; *hook; hook++)
        sets_variable = sets_variable || strstr(*hook, VARIABLES);
    return !(sets_variable && file->is_literal) ||
           fault_set(why, "Compose's file does not take the node's image from the hook's variable, "
                          "so docker compose up would bring the old image back: write image: "
                          "${NODE_IMAGE} there (RUNTIME.md, Docker Compose), then `stagger check`");
}

bool compose_has_image_hook(const struct settings *settings)
{
    const char *command = settings_text(settings, SETTING_HOOKS_POST_START);
    char **hook = command ? settings_words(command, NULL) : NULL;
    bool is_found = false;
    for (size_t i = 0; hook && hook[i] && !is_found; i++)
        is_found = *hook[i] == '/' && strcmp(strrchr(hook[i], '/') + 1, VARIABLES) == 0 &&
                   access(hook[i], R_OK | W_OK) == 0;
    free(hook);
    return is_found;
}

enum compose_risk compose_judge_risk(const struct settings *settings, struct fault *why)
{
    RIGHTS_AS(0);
    struct compose_file file;
    const char *container = settings_text(settings, SETTING_DOCKER_CONTAINER);
    const char *command = settings_text(settings, SETTING_HOOKS_POST_START);
    if (runtime_driver(settings)->keeper != KEEPER_CONTAINER || !container ||
        !compose_file_read(settings_text(settings, SETTING_DOCKER_SOCKET), container, &file))
        return COMPOSE_NO_RISK;
    char **hook = command ? settings_words(command, NULL) : NULL;
    bool is_kept = check_image_is_kept(&file, hook, why);
    free(hook);
    if (!is_kept)
        return COMPOSE_GOES_BACK;
    if (*file.written)
        return COMPOSE_NO_RISK;
    (void)fault_set(why,
                    "the agent's user cannot run Compose 2 on the project's files, so the next "
                    "up after a new version restarts the node without a turn: let it read "
                    "them, or always use `docker compose up --no-recreate`");
    return COMPOSE_RESTARTS;
}
