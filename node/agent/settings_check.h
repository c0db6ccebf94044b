/* What `stagger run --check-config` looks at: everything that is wrong before the network is asked.
 *
 *     values      settings_read_...() has refused what cannot be right; here those that exclude or need each other
 *     files       certificates, keys, passphrases, sockets: there, readable, and by nobody else where that matters
 *     keys        opened where no person and no command of the operator's has to be asked
 *     programs    of signer, hooks and commands: found, executable
 *     folders     the agent's own exists and is private, or can be made; nothing is made
 *
 * Nothing is started, sent or changed, so it may run beside the agent whose configuration it checks.
 */
#ifndef STAGGER_NODE_SETTINGS_CHECK_H
#define STAGGER_NODE_SETTINGS_CHECK_H

#include "node/settings/settings.h"

/* The lines of `stagger check`. */
enum check_topic {
    TOPIC_SETTINGS,
    TOPIC_RIGHTS,
    TOPIC_AGENT,
    TOPIC_NODE,
    TOPIC_PEERS,
    TOPIC_KEY,
    TOPIC_BACKUP,
    TOPIC_ALERTS,
    TOPIC_GROUP,
    TOPIC_UPGRADE,
    TOPIC_FILES,
    TOPIC_TOML,
    TOPIC_DISK,
    TOPIC_COUNT,
};

/* What a line of the check is. */
enum check_remark {
    REMARK_PASSED,
    REMARK_NOTE,
    REMARK_UNTRIED, /* a note about what could not be tried */
    REMARK_FAULT,
    REMARK_KEY_FAULT, /* a fault of the setting account.key */
};

static inline bool remark_is_fault(enum check_remark remark)
{
    return remark == REMARK_FAULT || remark == REMARK_KEY_FAULT;
}

/* `has_command` means that the line says what to type. */
typedef void settings_check_tell(void *owner, enum check_topic topic, enum check_remark remark,
                                 const char *line, bool has_command);

/* Tells every fault, and notes for what may be meant. Returns how many faults there were. */
uint32_t settings_check(const struct settings *settings, settings_check_tell *tell, void *owner);

/* Does the same for a configuration that is not written yet. It leaves out the key, the agent's
 * folder and the node, and runs no program. */
uint32_t settings_check_draft(const struct settings *settings, settings_check_tell *tell,
                              void *owner);

/* Returns a static warning with its commands if the node might sign with a key file, and the
 * settings have neither a witness nor `chain.others = none`. Otherwise returns nullptr. */
const char *settings_check_witness(const struct settings *settings);

#endif
