#include "node/driver/compose_risk.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/rights.h"
#include "node/base/spawn.h"
#include "node/docker/compose_file.h"
#include "node/docker/query.h"
#include "node/driver/driver.h"
#include "proto/base/shown.h"

#define SCRIPT_MAX 16384
#define VARIABLES ".env"
#define NAME_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

/* Returns whether `text` has `part`. If that is a name, it must not be part of a longer one. */
static bool has_part(const char *text, const char *part)
{
    bool is_name = part[strspn(part, NAME_CHARS)] == '\0';
    size_t length = strlen(part);
    for (const char *at = text; (at = strstr(at, part)) != NULL; at++)
        if (!is_name || ((at == text || strspn(at - 1, NAME_CHARS) == 0) &&
                         strspn(at + length, NAME_CHARS) == 0))
            return true;
    return false;
}

/* Returns whether `word` is a script that has `part`. */
static bool script_has_part(const char *word, const char *part)
{
    char path[PATH_MAX], text[SCRIPT_MAX] = "";
    const char *script = *word != '/' && spawn_find(word, path) ? path : word;
    int OPENED file = *script == '/' ? open(script, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;
    return file >= 0 && read(file, text, sizeof text - 1) > 2 && strncmp(text, "#!", 2) == 0 &&
           has_part(text, part);
}

/* Returns whether the hook's command, or a script in it, has `part`. The command can be NULL. */
static bool hook_has_part(char *const *words, const char *part)
{
    for (size_t i = 0; words && words[i]; i++)
        if (has_part(words[i], part) ||
            ((i == 0 || *words[i] == '/') && script_has_part(words[i], part)))
            return true;
    return false;
}

/* Returns whether the hook names a file of variables, and learns the new image from the Engine or
 * from the agent. */
static bool writes_variables(char *const *hook)
{
    return hook_has_part(hook, VARIABLES) &&
           (hook_has_part(hook, ".Image") || hook_has_part(hook, "STAGGER_TURN_TARGET"));
}

/* Returns whether the hook names a YAML file and its key `image`, as with sed or yq. */
static bool writes_compose_file(char *const *hook)
{
    return (hook_has_part(hook, ".yml") || hook_has_part(hook, ".yaml")) &&
           (hook_has_part(hook, "image:") || hook_has_part(hook, ".image"));
}

/* Returns whether the hook names a variable of an image such as "${REPOSITORY}:$TAG". */
static bool names_variable_of(char *const *hook, const char *image)
{
    char name[DOCKER_IMAGE_MAX];
    for (const char *at = image; (at = strchr(at, '$')) != NULL;) {
        at += at[1] == '{' ? 2 : 1;
        snprintf(name, sizeof name, "%.*s", (int)strspn(at, NAME_CHARS), at);
        if (*name && hook_has_part(hook, name))
            return true;
    }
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
                             "old image back: let the agent's user write that file (DOCKER.md, "
                             "Docker Compose), then `stagger check`",
                             text_brief(*words).text, strerror(errno));
    }
    return true;
}

static bool does_hook_write_image(char *const *hook)
{
    return writes_variables(hook) || writes_compose_file(hook);
}

static bool is_override_writable(const struct compose_file *file)
{
    return file->override.state == COMPOSE_OVERRIDE_OURS &&
           faccessat(AT_FDCWD, file->override.path, W_OK, AT_EACCESS) == 0;
}

/* Checks that Compose will learn of the next image, from the override file or from `hook`, which
 * can be NULL. The hook is only read: whether it works shows in Compose's files after a turn. */
static bool check_image_is_kept(const struct compose_file *file, char *const *hook,
                                struct fault *why)
{
    if (file->override.state == COMPOSE_OVERRIDE_OURS)
        return is_override_writable(file) ||
               fault_set(why,
                         "the agent cannot update %s, so docker compose up would bring the old "
                         "image back: let its user write that file, then `stagger check`",
                         text_brief(file->override.path).text);
    if (!does_hook_write_image(hook) && file->override.state == COMPOSE_OVERRIDE_MISSING)
        return fault_set(why, "after a patch or an upgrade, docker compose up would bring the old "
                              "image back: `sudo stagger setup` prevents that");
    if (!does_hook_write_image(hook))
        return fault_set(why, "after a patch or an upgrade, docker compose up would bring the old "
                              "image back: `stagger setup --post-start HOOK` prevents that, with "
                              "the hook in DOCKER.md, Docker Compose");
    if (!check_variables_writable(hook, why))
        return false;
    return !*file->unexpanded || names_variable_of(hook, file->unexpanded) ||
           writes_compose_file(hook) ||
           fault_set(why, "Compose's file does not take the node's image from the hook's variable, "
                          "so docker compose up would bring the old image back: write image: "
                          "${NODE_IMAGE} there (DOCKER.md, Docker Compose), then `stagger check`");
}

/* Returns the words of the hook `post_start`, which the caller frees, or NULL. */
static char **split_hook(const struct settings *settings)
{
    const char *command = settings_text(settings, SETTING_HOOKS_POST_START);
    return command ? settings_words(command, NULL) : NULL;
}

/* Returns the Engine's description of the node's container, or NULL. */
static json_t *query_node_container(const struct settings *settings, int64_t patience_ms)
{
    const char *name = settings_text(settings, SETTING_DOCKER_CONTAINER);
    return runtime_driver(settings)->keeper == KEEPER_CONTAINER && name
               ? docker_query_container_within(settings_text(settings, SETTING_DOCKER_SOCKET), name,
                                               patience_ms)
               : NULL;
}

bool compose_does_hook_write_image(const struct settings *settings)
{
    char **hook = split_hook(settings);
    bool writes = does_hook_write_image(hook);
    free(hook);
    return writes;
}

bool compose_has_image_hook(const struct settings *settings)
{
    char **hook = split_hook(settings);
    bool is_found = false;
    for (size_t i = 0; hook && hook[i] && !is_found; i++)
        is_found = *hook[i] == '/' && strcmp(strrchr(hook[i], '/') + 1, VARIABLES) == 0 &&
                   access(hook[i], R_OK | W_OK) == 0;
    is_found = is_found && writes_variables(hook);
    free(hook);
    return is_found;
}

struct compose_draft compose_draft_override(const char *socket, const char *name, const char *root)
{
    struct compose_file file = {.written = ""};
    json_auto_t *container = docker_query_container(socket, name);
    const struct compose_override found = compose_override_find(container, root);
    struct compose_draft draft = {.exists = found.state == COMPOSE_OVERRIDE_OURS};
    memcpy(draft.path, found.path, sizeof draft.path);
    if (found.state != COMPOSE_OVERRIDE_MISSING)
        return draft;
    if (!*root && compose_file_find(container, &file))
        compose_file_read(socket, container, &file);
    bool has_image = *file.written && strcmp(file.written, file.running) == 0;
    compose_override_format(container, !has_image, draft.text);
    return draft;
}

bool compose_repair_override(const char *socket, const char *name, const char *root)
{
    json_auto_t *container = docker_query_container(socket, name);
    return compose_override_name_service(container, root);
}

bool compose_check_patch(const struct settings *settings, const char *image, struct fault *why)
{
    RIGHTS_AS(0);
    struct compose_file file;
    json_auto_t *container = query_node_container(settings, DOCKER_AGENT_PATIENCE_MS);
    if (!compose_file_find(container, &file) || strcmp(image, file.running) == 0)
        return true;
    char **hook = split_hook(settings);
    if (file.override.state != COMPOSE_OVERRIDE_OURS && does_hook_write_image(hook))
        compose_file_read_unexpanded(settings_text(settings, SETTING_DOCKER_SOCKET), container,
                                     DOCKER_AGENT_PATIENCE_MS, &file);
    bool is_kept = check_image_is_kept(&file, hook, why);
    free(hook);
    return is_kept;
}

enum compose_risk compose_judge_risk(const struct settings *settings, struct fault *why)
{
    RIGHTS_AS(0);
    struct compose_file file;
    json_auto_t *container = query_node_container(settings, DOCKER_COMMAND_PATIENCE_MS);
    if (!compose_file_find(container, &file))
        return COMPOSE_NO_RISK;
    compose_file_read(settings_text(settings, SETTING_DOCKER_SOCKET), container, &file);
    if (*file.written && strcmp(file.written, file.running) != 0) {
        bool has_override = file.override.state == COMPOSE_OVERRIDE_OURS;
        (void)fault_set(why,
                        "docker compose up would replace the node's image with %.100s: write "
                        "%.130s into %.100s, then `stagger check`",
                        file.written, file.running,
                        has_override ? "Compose's file and its override file"
                                     : "Compose's file or its .env");
        return COMPOSE_GOES_BACK;
    }
    char **hook = split_hook(settings);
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
