/* Takes out of HOME/config/config.toml what releases up to 0.9.0 have put there, to make a node
 * look for a spare:
 *
 *     double_sign_check_height = 8 # stagger: for one start; double_sign_check_height = 0
 *     priv_validator_state_file = "config/stagger-signs-nothing.json" # stagger: for one start;
 *
 * The operator's own line follows the semicolon, if he had one. With the second, the node listens:
 * that state has a height beyond all blocks. A value that he has changed since is his. */
#ifndef STAGGER_NODE_HOME_LEFT_LINES_H
#define STAGGER_NODE_HOME_LEFT_LINES_H

#include "proto/base/fault.h"

struct left_lines {
    bool has_check;
    bool has_listening; /* the second line */
    bool has_state;     /* the file that it names, which a node that has read the line still uses */
};

struct left_lines left_lines_find(const char *home);

/* Puts the operator's lines back, and removes the state that signs nothing unless a line still
 * names it. Call it only while no node listens. */
MUST_CHECK bool left_lines_restore(const char *home, struct fault *fault);

/* Returns the operator's own line within one of those, and else `line`. */
const char *left_lines_find_original(const char *line);

#endif
