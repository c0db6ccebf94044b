/* The program of an upgrade, from where its plan says to where the node is run from.
 *
 *     info (upgrade/info.h) --+
 *     a URL, a local file ----+--> the program, or an archive with it --> checksum --> unpacked --> one rename
 *                                                                                      HOME/cosmovisor/upgrades/NAME
 *
 * It waits, for hours at worst: it is a process of its own, `stagger upgrade prepare`, never a part of the agent.
 *
 *   F1 what has a checksum is looked at only when that is right; without sha256 or sha512 it must come over https, or from this machine,
 *      and not at all where the operator wants one (DAEMON_DOWNLOAD_MUST_HAVE_CHECKSUM).
 *   F2 size and time are bounded, also of what is unpacked; no link is made, and nothing lies outside of the new folder.
 *   F3 the version's folder holds a whole program or none, whoever dies when. One that is there is left alone, unless
 *      another one is to take its place.
 *   F4 beside a program that was fetched for a plan a note says for which one (bin/.plan). A later plan may have the same name and mean
 *      another program: then that one takes its place, unless it is the program that runs. What an operator has brought stays.
 */
#ifndef STAGGER_NODE_PROGRAM_FETCH_H
#define STAGGER_NODE_PROGRAM_FETCH_H

#include "node/runtime/cosmovisor.h"

#define FETCH_BYTES_MAX ((int64_t)4 << 30) /* of a download, and of what it holds */

/* Where a program is to be had. */
struct fetch_source {
    const char *info;     /* as a plan by height says it; or */
    const char *url;      /* of a program or an archive, or a path on this machine; NULL: none */
    const char *checksum; /* "sha256:HEX", before what the address says; "" for none */
    const char *version;  /* NULL, or the URL is that of a repository */
    const char *trouble;  /* why it cannot be fetched, and what to do; "" when it can */
};

struct fetch {
    const struct cosmovisor *tree;
    const char *name; /* of the upgrade */
    struct fetch_source source;
    bool anew;         /* in place of a program that is there */
    const char *build; /* how sources are built; NULL: not at all */
    const char *ca_file;
    bool must_have_checksum;
    void (*say)(const char *line); /* what it is at */
};

/* Whether the program that is there was fetched for a plan of the same name that meant another one. */
bool fetch_outdated(const struct fetch *fetch);

/* Returns whether the binary that is there came from a plan, not from the operator, and is not the one that runs. Until the operator confirms
 * the upgrade, it runs only in a sandbox. */
bool fetch_is_from_plan(const struct cosmovisor *tree, const char *name);

/* What the source's version means, into FOLDER/sources, if that is the commit that vouches. folder: a new and empty one, as an absolute
 * path. */
MUST_CHECK bool fetch_sources(const struct fetch *fetch, const char *folder, struct fault *fault);

/* The program's path comes back. Nothing is to be done when it is there already. */
MUST_CHECK bool fetch_program(const struct fetch *fetch, char path[COSMOVISOR_PATH_MAX],
                              struct fault *fault);

#endif
