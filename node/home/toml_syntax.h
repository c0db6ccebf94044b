/* Judges whether a node can parse one of its TOML files. The node reads them only when it starts,
 * so a mistake shows days later.
 *
 * Nodes use different parsers: go-toml 1 in older releases of Cosmos SDK, go-toml 2 in newer ones.
 * The first accepts some texts that are not TOML 1.0, and so does TOML 1.1. Hence there are three
 * verdicts:
 *
 *     TOML_VALID      TOML 1.0
 *     TOML_DOUBTFUL   not TOML 1.0, but some of these parsers might accept it: a byte order mark, the number 007
 *     TOML_BROKEN     none accepts it: a table or key that is repeated, a text without quotation marks
 *
 * Only the syntax is judged, not whether the node knows a key or accepts its value. A text
 * with more than 20,000 keys and values is doubtful, and is read no further. */
#ifndef STAGGER_NODE_HOME_TOML_SYNTAX_H
#define STAGGER_NODE_HOME_TOML_SYNTAX_H

#include <stddef.h>

#include "proto/base/fault.h"

enum toml_verdict { TOML_VALID, TOML_DOUBTFUL, TOML_BROKEN };

/* Judges `size` bytes, which a zero byte must follow. Unless they are valid, `why` has the first of
 * the worst mistakes, as "line 7: ...". It can quote a key, but never a value, which might be a
 * secret. */
enum toml_verdict toml_judge_syntax(const char *text, size_t size, struct fault *why);

#endif
