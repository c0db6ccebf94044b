/* Parses a plan's `info`, which says where the upgrade's binary is. It supports every form that
 * cosmovisor reads:
 *
 *     {"binaries": {"linux/amd64": ADDRESS, "linux/arm64": ADDRESS, "any": ADDRESS}}
 *     https://host/plan.json?checksum=sha256:...              the URL of such an object
 *
 * An ADDRESS is a URL whose query can hold options of go-getter. They are for the client, and are
 * not sent to the server:
 *
 *     checksum=sha256:HEX     also md5, sha1, sha512, and HEX alone, whose length gives the kind
 *     checksum=file:URL       a list of checksums, as sha256sum and similar tools write it
 *     archive=false           the file is the binary; with other values its content decides
 *     https://host/x.zip//sub only that folder of the archive is used
 *
 * go-getter's other sources (git::, s3::, github.com/..., files) are refused by name. Nothing here
 * uses the network.
 */
#ifndef STAGGER_NODE_BINARY_PLAN_INFO_H
#define STAGGER_NODE_BINARY_PLAN_INFO_H

#include "proto/base/fault.h"
#include "proto/base/url_secret.h"

#define PLAN_INFO_URL_MAX 2048
#define PLAN_INFO_CHECKSUM_MAX 129 /* hex digits of SHA-512 and a terminator */
#define PLAN_INFO_FOLDER_MAX 256

struct plan_info_source {
    char url[PLAN_INFO_URL_MAX]; /* without go-getter's options */
    char kind[8];                /* "sha256"; "" without a checksum, or if it is in a list */
    char checksum[PLAN_INFO_CHECKSUM_MAX]; /* lower case */
    char list[PLAN_INFO_URL_MAX];          /* where the list of checksums is, "" for none */
    char folder[PLAN_INFO_FOLDER_MAX];     /* within the archive, "" for all of it */
    bool plain;                            /* it is not an archive */
};

enum plan_info_kind {
    PLAN_INFO_NONE,     /* it specifies no binary: empty, or text for people */
    PLAN_INFO_INDIRECT, /* *source points to the JSON object that lists the binaries */
    PLAN_INFO_BINARY,   /* *source points to the binary */
    PLAN_INFO_INVALID,  /* it is malformed; the fault says what is wrong */
};

/* Parses a plan's `info` for the binary of `platform`, such as "linux/amd64". Returns whether
 * `source` now points to that binary or to a JSON file that lists it; otherwise the fault says why
 * there is none. */
enum plan_info_kind plan_info_find_binary(const char *info, const char *platform,
                                          struct plan_info_source *source, struct fault *fault);

/* Splits an http or https URL with go-getter's options (an ADDRESS, see above) into `source`: the
 * plain URL, the checksum and the archive options. */
MUST_CHECK bool plan_info_parse_address(const char *address, struct plan_info_source *source,
                                        struct fault *fault);

/* Sets the source's checksum from "sha256:HEX" or HEX alone, in place of the one in its address. */
MUST_CHECK bool plan_info_set_checksum(const char *text, struct plan_info_source *source,
                                       struct fault *fault);

/* Returns this machine's platform as Go names it, such as "linux/amd64". */
const char *plan_info_get_platform(void);

/* Returns whether `kind` is a supported algorithm and `hex` has the right number of digits for
 * it. */
bool plan_info_is_checksum_valid(const char *kind, const char *hex);

/* Returns whether the source's checksum is strong enough to replace https. Two files with the same
 * md5 or sha1 can be made. */
bool plan_info_is_checksum_strong(const struct plan_info_source *source);

/* Returns a URL for a message: short, and without password and query, which can be a token. */
struct url_shown plan_info_redact_url(const char *url);

#endif
