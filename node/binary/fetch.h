/* Downloads or builds the binary of an upgrade, and installs it in cosmovisor's tree.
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
#ifndef STAGGER_NODE_BINARY_FETCH_H
#define STAGGER_NODE_BINARY_FETCH_H

#include "node/home/cosmovisor.h"

#define FETCH_BYTES_MAX ((int64_t)4 << 30) /* of a download, and of what it holds */

/* Where a binary can be obtained. */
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
    bool anew;         /* replace a binary that is already there */
    const char *build; /* how sources are built; NULL: not at all */
    const char *ca_file;
    bool must_have_checksum;
    void (*say)(const char *line); /* reports progress */
};

/* Returns whether the installed binary was downloaded for a plan of the same name that specified
 * a different binary. */
bool fetch_outdated(const struct fetch *fetch);

/* Returns whether the binary that is there came from a plan, not from the operator, and is not the one that runs. Until the operator confirms
 * the upgrade, it runs only in a sandbox. */
bool fetch_is_from_plan(const struct cosmovisor *tree, const char *name);

/* Checks out the source's version into FOLDER/sources, and verifies that it is the expected
 * commit. `folder` is the absolute path of a new, empty folder. */
MUST_CHECK bool fetch_sources(const struct fetch *fetch, const char *folder, struct fault *fault);

/* Obtains and installs the binary, unless it is already there. `path` receives its path. */
MUST_CHECK bool fetch_program(const struct fetch *fetch, char path[COSMOVISOR_PATH_MAX],
                              struct fault *fault);

#endif
