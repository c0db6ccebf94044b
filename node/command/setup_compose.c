/* Keeps `docker compose up` from undoing what the agent installs (node/docker/compose_override.h). */
#include <libgen.h>
#include <string.h>
#include <unistd.h>

#include "node/base/shell.h"
#include "node/command/setup.h"
#include "node/driver/compose_risk.h"
#include "node/setup/install.h"
#include "proto/base/shown.h"

#define NOBODY 65534

/* Adds the line that enables the script keep-image, unless that would replace a hook. The script is
 * installed below the same prefix as this program. */
static void note_hook(struct setup *setup, const char *container)
{
    char program[HOST_PATH_MAX] = "", script[HOST_PATH_MAX], line[SHELL_TEXT_MAX];
    if (settings_given(setup->after, SETTING_HOOKS_POST_START) ||
        settings_given(setup->after, SETTING_HOOKS_POST_REINIT))
        return;
    (void)!readlink("/proc/self/exe", program, sizeof program - 1);
    text_fit(script, sizeof script, "%s/share/stagger/keep-image", dirname(dirname(program)));
    const struct shell_line enable =
        SHELL_LINE("sudo", script, "--enable", container, "--config", setup->config);
    setup_add_line(setup->notes,
                   "after a patch or an upgrade, docker compose up would bring the old image "
                   "back: `%s` prevents that",
                   shell_write_line(&enable, line));
}

/* Returns whether the agent's user could reach a file in this folder, and we can create it. A user
 * that is yet to be created has no rights of its own. */
static bool can_keep_override(const struct setup *setup, const char *folder)
{
    const struct host_user nobody = {.uid = NOBODY, .gid = NOBODY};
    char seen[HOST_PATH_MAX];
    host_resolve_path(&setup->host, folder, seen);
    RIGHTS_AS(0);
    return access(seen, W_OK) == 0 &&
           install_user_has_access(
               &setup->host, folder,
               setup->user.uid == 0 && setup->user_is_missing ? &nobody : &setup->user, X_OK);
}

static bool create_override(struct setup *setup, const char *path, const char *text,
                            struct fault *fault)
{
    const struct conf_owner owner = {setup->user.uid, setup->user.gid, 0644, 0};
    if (!conf_replace_file(&setup->host, path, text, &owner, NULL, fault))
        return false;
    setup_add_line(setup->changes, "%s: written", path);
    setup_add_line(setup->notes,
                   "the agent keeps each image that it installs in %s, which then overrules your "
                   "Compose file: run docker compose without -f, or pass that file too",
                   path);
    return true;
}

bool setup_keep_compose_image(struct setup *setup, bool writes, struct fault *fault)
{
    const char *name = settings_text(setup->after, SETTING_DOCKER_CONTAINER);
    const struct conf_owner owner = {setup->user.uid, setup->user.gid, 0644, 0};
    char socket[HOST_PATH_MAX], folder[HOST_PATH_MAX];
    if (!setup->node || !*setup->node->service || !name ||
        runtime_driver(setup->after)->keeper != KEEPER_CONTAINER)
        return true;
    host_resolve_path(&setup->host, settings_text(setup->after, SETTING_DOCKER_SOCKET), socket);
    const struct compose_draft found = compose_draft_override(socket, name, setup->host.root);
    if (found.exists) {
        if (writes && compose_repair_override(socket, name, setup->host.root))
            setup_add_line(setup->changes, "%s: written", found.path);
        if (writes && !install_user_has_access(&setup->host, found.path, &setup->user, W_OK) &&
            install_set_rights(&setup->host, found.path, &owner))
            setup_add_line(setup->changes, "%s: belongs to %s", found.path, setup->user.name);
        return true;
    }
    if (compose_does_hook_write_image(setup->after))
        return true;
    host_split_path(found.path, folder);
    if (!*found.text || !can_keep_override(setup, folder)) {
        note_hook(setup, name);
        return true;
    }
    if (!writes) {
        setup_add_line(setup->notes, "%s: would be written", found.path);
        return true;
    }
    return create_override(setup, found.path, found.text, fault);
}
