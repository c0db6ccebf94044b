/* The passwords and tokens of URLs, replaced by *** wherever a text has one.
 *
 * In https://anna:secret@host/noded?token=abc&checksum=sha256:HEX these are "anna:secret" and
 * "abc".
 *
 * text_shown() does this for all that it shows. A URL that is cut to fit has to come here first:
 * without its "@", a password is not found.
 */
#ifndef STAGGER_PROTO_BASE_URL_SECRET_H
#define STAGGER_PROTO_BASE_URL_SECRET_H

#include <stddef.h>

/* Changes a text that is in `size` bytes, and cuts it if it no longer fits. Returns it. */
char *url_hide_secrets(char *text, size_t size);

/* The same for the address of an RPC node, whose provider can have put a key into its path: a long
 * run of letters and digits. */
char *url_hide_path_keys(char *text, size_t size);

/* A URL as it can be shown, by value: url_copy_shown(url).text */
struct url_shown {
    char text[2048];
};
struct url_shown url_copy_shown(const char *url);

#endif
