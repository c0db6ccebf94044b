/* Makes a node look for a second signer before it votes, by setting double_sign_check_height in
 * HOME/config/config.toml. The node reads that when it starts.
 *
 *     double_sign_check_height = 0                                                   # as the operator has it
 *     double_sign_check_height = 8 # stagger: for one start; double_sign_check_height = 0
 *
 * The original line stays in the comment, so anyone can restore it without the agent. If the file
 * had no such line, nothing follows the semicolon. An edit of the value by the operator wins. The
 * rest of the file stays as it is, byte for byte. */
#ifndef STAGGER_NODE_HOME_SIGNER_CHECK_H
#define STAGGER_NODE_HOME_SIGNER_CHECK_H

#include "proto/base/fault.h"

enum signer_check_obstacle {
    SIGNER_CHECK_POSSIBLE,
    SIGNER_CHECK_OVERRULED,  /* by a flag or a variable of the node */
    SIGNER_CHECK_TOO_EARLY,  /* the node would make it without catching up */
    SIGNER_CHECK_UNWRITABLE, /* config.toml cannot be read or changed */
};

/* Finds what would keep the node from making the check, and changes nothing. */
enum signer_check_obstacle signer_check_find_obstacle(const char *home, struct fault *cause);

/* Sets the check in config.toml, unless it is there already or the operator has one that works.
 * Fails if the node would not heed it. */
MUST_CHECK bool signer_check_set(const char *home, struct fault *fault);

/* Undoes signer_check_set(). Does nothing if the file has no line of the agent's. */
MUST_CHECK bool signer_check_remove(const char *home, struct fault *fault);

/* These make the node listen from its next start on: it takes blocks, and signs nothing. They change
 * priv_validator_state_file in the same way, to a file that has a height beyond all blocks. */
MUST_CHECK bool signer_check_can_listen(const char *home, struct fault *cause);
MUST_CHECK bool signer_check_set_listening(const char *home, struct fault *fault);
MUST_CHECK bool signer_check_remove_listening(const char *home, struct fault *fault);
bool signer_check_is_listening(const char *home);
/* Deletes that file. A process that has read the setting needs it until it has started. */
void signer_check_delete_listening_state(const char *home);
/* Returns whether config.toml names the signing state as Sei does. Such a node would ignore the
 * setting, and needs none, since it catches up before its check at any power. */
bool signer_check_is_of_sei(const char *home);

/* Returns the operator's own line within one that these functions have written, and else `line`. */
const char *signer_check_find_original_line(const char *line);

#endif
