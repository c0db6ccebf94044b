/* Finds the container image in a plan's `info` (plan_image.h). */
#include "node/binary/plan_image.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "node/binary/plan_info.h"
#include "node/docker/look.h"

#define BLANKS " \t\r\n"
#define SCHEME "docker://"
#define DIGEST "@sha256:"

/* Copies `text`, which can be NULL, without blanks and scheme. Returns whether it is an image with
 * a digest. */
static bool parse_image(const char *text, char image[RUNTIME_TARGET_MAX])
{
    if (!text)
        return false;
    text += strspn(text, BLANKS);
    if (strncasecmp(text, SCHEME, strlen(SCHEME)) == 0)
        text += strlen(SCHEME);
    size_t size = strcspn(text, BLANKS);
    if (size >= RUNTIME_TARGET_MAX || text[size + strspn(text + size, BLANKS)] != '\0')
        return false;
    snprintf(image, RUNTIME_TARGET_MAX, "%.*s", (int)size, text);
    const char *digest = strstr(image, DIGEST);
    return digest && docker_image_is_valid(image) &&
           plan_info_is_checksum_valid("sha256", digest + strlen(DIGEST));
}

/* Looks for an image in an object whose keys are platforms. */
static bool find_in_list(const json_t *list, const char *platform, char image[RUNTIME_TARGET_MAX])
{
    const char *const keys[] = {platform, "docker", "any"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        if (parse_image(json_string_value(json_object_get(list, keys[i])), image))
            return true;
    return false;
}

bool plan_image_find(const char *info, const char *platform, char image[RUNTIME_TARGET_MAX])
{
    json_t *object = json_loads(info, 0, NULL);
    bool found = find_in_list(json_object_get(object, "images"), platform, image) ||
                 parse_image(json_string_value(json_object_get(object, "image")), image) ||
                 find_in_list(json_object_get(object, "binaries"), platform, image) ||
                 parse_image(info, image);
    json_decref(object);
    if (!found)
        *image = '\0';
    return found;
}
