/* Follows the image of KIRA's next upgrade with the driver docker. The tag upgrade:NAME, which
 * `stagger upgrade prepare` sets, comes before the plan's own image, as a prepared file does.
 *
 *     during the vote     whether the tag is there
 *     a rolling plan      the tag, or else the plan's image, which is pulled; the turn installs that
 *     a halt, or sources  binary/ready.h tries the tag, and is told as soon as that changes
 */
#ifndef STAGGER_NODE_UPGRADE_PREPARED_IMAGE_H
#define STAGGER_NODE_UPGRADE_PREPARED_IMAGE_H

#include "node/binary/ready.h"

struct agent;

/* Creates the watch, with the loop, settings and driver_command() of `config`. */
MUST_CHECK bool prepared_image_open(struct agent *agent, struct ready_config config,
                                    struct fault *fault);

/* Returns whether the pending rolling upgrade installs an image that is followed here. rolling.c
 * decides that. */
bool rolling_needs_image(const struct agent *agent);

/* Advances the checks, if the driver takes images. `is_for_turn` is rolling_needs_image(). */
void prepared_image_poll(struct agent *agent, bool is_for_turn);

/* Returns whether the tag of upgrade `name` is known to be on this host. */
bool prepared_image_has_tag(const struct agent *agent, const char *name);

/* Returns the state of the rolling upgrade's image, and sets `text` to a sentence about it. */
enum ready_state prepared_image_get_state(const struct agent *agent, const char **text);

/* Returns the image that the rolling upgrade's turn installs, or has installed. */
const char *prepared_image_choose_target(const struct agent *agent);

#endif
