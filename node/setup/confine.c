/* Chooses the systemd sandboxing lines for the agent's service. */
#include "node/setup/confine.h"

#include <string.h>

#include "node/setup/shell_words.h"

#define AMBIENT "AmbientCapabilities="

/* What the service must be able to do, so that a line cannot be written. */
enum need {
    NEEDS_NOTHING,
    NEEDS_DEVICES,    /* a signer's hardware, or whatever a hook or the node uses */
    NEEDS_NAMESPACES, /* and mounts in them */
};

/* The filter lists what is refused: a list of what is allowed would refuse every call that the
 * host's systemd is too old to know, such as those of Landlock. The capabilities that remain give
 * nothing, but a binary that is marked with one (ping) does not start without it. */
static const struct {
    const char *line;
    enum need unless;
} confinement[] = {
    {"CapabilityBoundingSet=CAP_NET_BIND_SERVICE CAP_NET_RAW CAP_IPC_LOCK", NEEDS_NOTHING},
    {"RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK", NEEDS_NOTHING},
    {"SystemCallFilter=~@clock @cpu-emulation @debug @module @obsolete @raw-io @reboot "
     "@swap bpf userfaultfd",
     NEEDS_NOTHING},
    {"SystemCallFilter=~@mount", NEEDS_NAMESPACES},
    {"SystemCallErrorNumber=EPERM", NEEDS_NOTHING},
    {"RestrictNamespaces=yes", NEEDS_NAMESPACES},
    {"ProtectKernelModules=yes", NEEDS_NOTHING},
    {"PrivateDevices=yes", NEEDS_DEVICES},
    {"ProtectClock=yes", NEEDS_DEVICES}, /* it closes all other devices too */
};

bool confine_runs_commands(const struct settings *settings)
{
    enum setting i = SETTING_SYSTEMD_REINIT;
    while (i <= SETTING_HOOKS_POST_START && settings_is_default(settings, i))
        i++;
    return i <= SETTING_HOOKS_POST_START;
}

bool confine_needs_namespaces(const struct settings *settings)
{
    return settings_given(settings, SETTING_UPGRADE_BUILD);
}

/* Returns whether the service needs /dev: it runs the node, a hook, a signer or a notify command,
 * which might use hardware. */
static bool needs_devices(const struct settings *settings)
{
    return runtime_driver(settings)->is_parent || confine_runs_commands(settings) ||
           settings_given(settings, SETTING_ACCOUNT_SIGNER) ||
           settings_given(settings, SETTING_NOTIFY_COMMAND);
}

void confine_add_lines(const struct settings *settings, const json_t *others, json_t *lines)
{
    const bool needs[] = {[NEEDS_DEVICES] = needs_devices(settings),
                          [NEEDS_NAMESPACES] = confine_needs_namespaces(settings)};
    for (size_t i = 0; i < sizeof confinement / sizeof *confinement; i++)
        if (!needs[confinement[i].unless] && !words_find_key(others, confinement[i].line))
            words_add(lines, confinement[i].line);
    /* The service does not start with a capability that is outside of the bounding set. */
    for (size_t i = 0; i < json_array_size(others); i++) {
        const char *line = in_list(others, i);
        if (strncmp(line, AMBIENT, strlen(AMBIENT)) == 0 && line[strlen(AMBIENT)] &&
            !words_find_key(others, "CapabilityBoundingSet="))
            words_add_once(lines, "CapabilityBoundingSet=%s", line + strlen(AMBIENT));
    }
}
