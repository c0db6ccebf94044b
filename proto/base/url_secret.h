/* Masks the secrets in a text that is shown, stored or sent. They are replaced by ***:
 *
 *     a URL's login         https://anna:hunter2@host/
 *     its query             https://host/?id=4f9c          but not checksum=, height= and their like
 *     a key in its path     https://host/v2/4f9c2b7e81d04a6c93e5b1a07d28c6f3
 *     a secret's value      password=hunter2    "api_key": "4f9c"    Authorization: Bearer 4f9c
 *
 * Names and versions in a path stay, and so does a hash in the URL of a download. The path of a file
 * and the name of an image are no URLs. Masking a text twice changes nothing.
 *
 * text_shown() does this for all that it shows. A text that is cut to fit has to come here first, or
 * end in "...", since a password without its "@" and half a key look harmless. */
#ifndef STAGGER_PROTO_BASE_URL_SECRET_H
#define STAGGER_PROTO_BASE_URL_SECRET_H

#include <stddef.h>

/* Masks a text that is in `size` bytes, and cuts it if it no longer fits. Returns it. */
char *url_hide_secrets(char *text, size_t size);

/* Does the same for one address, which can lack its scheme. */
char *url_hide_in_address(char *address, size_t size);

/* A URL as it can be shown, by value: url_copy_shown(url).text */
struct url_shown {
    char text[2048];
};
struct url_shown url_copy_shown(const char *url);

#endif
