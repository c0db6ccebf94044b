/* Parses a plan's `info`, which says where the upgrade's binary is. It supports every form that
 * cosmovisor reads:
 *
 *     {"binaries": {"linux/amd64": ADDRESS, "linux/arm64": ADDRESS, "any": ADDRESS}}
 *     https://host/plan.json?checksum=sha256:...              such an object lies there
 *
 * An ADDRESS is a URL with words of go-getter's in its query, which are meant for whoever fetches it, not for the server:
 *
 *     checksum=sha256:HEX     also md5, sha1, sha512, and HEX alone, whose length tells the kind
 *     checksum=file:URL       a list of checksums, as sha256sum and its like write it
 *     archive=false           what comes is the program, whatever it looks like; other values say what its content says
 *     https://host/x.zip//sub only what lies in that folder of the archive
 *
 * Its other ways (git::, s3::, github.com/..., files) are refused by name. Nothing here asks anybody.
 */
#ifndef STAGGER_NODE_BINARY_PLAN_INFO_H
#define STAGGER_NODE_BINARY_PLAN_INFO_H

#include "proto/base/fault.h"
#include "proto/base/url_secret.h"

#define INFO_URL_MAX 2048
#define INFO_CHECKSUM_MAX 129 /* hex digits of SHA-512 and a terminator */
#define INFO_FOLDER_MAX 256

struct info_source {
    char url[INFO_URL_MAX]; /* without go-getter's words */
    char kind[8];           /* "sha256"; "" without a checksum, and when it is in a list */
    char checksum[INFO_CHECKSUM_MAX]; /* lower case */
    char list[INFO_URL_MAX];          /* where the list of checksums is, "" for none */
    char folder[INFO_FOLDER_MAX];     /* within the archive, "" for all of it */
    bool plain;                       /* it is no archive */
};

enum info_kind {
    INFO_NOTHING,   /* it names no program: blank, or words for people */
    INFO_ELSEWHERE, /* *source leads to the object that does */
    INFO_PROGRAM,   /* *source leads to the program */
    INFO_WRONG,     /* it is meant to name one; the fault says what is wrong */
};

/* Finds in a plan's `info` the source of the binary for `platform`, such as "linux/amd64"
 * (info_platform()). */
enum info_kind info_read(const char *info, const char *platform, struct info_source *source,
                         struct fault *fault);

/* Parses one ADDRESS into its URL, checksum and archive options. */
MUST_CHECK bool info_source(const char *address, struct info_source *source, struct fault *fault);

/* Sets the source's checksum from "sha256:HEX" or HEX alone, in place of the one in its address. */
MUST_CHECK bool info_checksum(const char *text, struct info_source *source, struct fault *fault);

/* Returns this machine's platform as Go names it, such as "linux/amd64". */
const char *info_platform(void);

/* Whether a kind and this many hex digits are a checksum that can be verified. */
bool info_checksum_fits(const char *kind, const char *hex);

/* Returns whether its checksum can replace https. Two files with the same md5 or sha1 can be made. */
bool info_is_checksum_strong(const struct info_source *source);

/* Returns a URL for a message: short, and without password and query, which can be a token. */
struct url_shown info_show_url(const char *url);

#endif
