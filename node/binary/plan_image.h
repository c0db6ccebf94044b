/* Finds the container image that the `info` of a plan with a height specifies, in one of these
 * forms:
 *
 *     {"image": IMAGE}
 *     {"images": {"linux/amd64": IMAGE, "any": IMAGE}}
 *     {"binaries": {"docker": IMAGE, "linux/amd64": ...}}     next to cosmovisor's addresses
 *     IMAGE
 *
 * An IMAGE is NAME@sha256:DIGEST, with or without docker:// before it. A tag alone does not count,
 * since its owner can move it after the vote. Nor does an image that a sentence mentions: it might
 * be that of a different service. */
#ifndef STAGGER_NODE_BINARY_PLAN_IMAGE_H
#define STAGGER_NODE_BINARY_PLAN_IMAGE_H

#include "node/home/version_name.h"

/* Writes the plan's image for `platform`, such as "linux/amd64". Returns false and writes "" if it
 * specifies none. */
bool plan_image_find(const char *info, const char *platform, char image[RUNTIME_TARGET_MAX]);

#endif
