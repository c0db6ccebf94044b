/* Downloads or builds the binary of an upgrade, and installs it in cosmovisor's tree.
 *
 *     info (plan_info.h) ---+                                     the caller's try
 *     a URL, a local file --+--> checksum --> unpacked in a draft --------------> one rename
 *                                                                    HOME/cosmovisor/upgrades/NAME
 *
 * It blocks, for hours at worst, so it runs in a separate process, `stagger upgrade prepare`, and
 * never in the agent.
 *
 *   F1 A file with a checksum is opened only after that has matched. Without sha256 or sha512 it
 *      must come over https or from this machine. Without a checksum it is refused if the operator
 *      requires one (DAEMON_DOWNLOAD_MUST_HAVE_CHECKSUM).
 *   F2 Size and time are bounded, even for what is unpacked. Nothing is written outside the new
 *      folder, and no link leads out of it.
 *   F3 The version's folder holds a whole binary or none, with the files that came with it, even
 *      after a crash. An existing one is left alone, unless a different one is to replace it.
 *   F4 A note next to a downloaded binary (bin/.plan) records for which plan it is. A later plan
 *      can have the same name and a different binary, which then replaces it, unless it is the one
 *      that runs. A binary that the operator has supplied stays.
 *   F5 What the operator has put into the folder stays, if necessary under a different name. What
 *      came with a replaced binary goes with it, unless the operator replaces the binary alone.
 *   F6 A plan can point to a list of binaries or checksums, which its makers can change. The note
 *      also has what that list said, and a binary that it has withdrawn since is removed.
 *   F7 Nothing changes before the rename, which can be taken back until the draft is discarded.
 *      Only the rename is locked, so no command waits for another's download. A download that ends
 *      later leaves alone what has been put there in the meantime.
 *   F8 A dry run makes the same draft in a temporary folder, and changes nothing in the tree. It
 *      builds no sources, since that runs programs.
 *   F9 The latest download that lacked its plan's checksum is remembered, and is refused as the
 *      operator's file too.
 */
#ifndef STAGGER_NODE_BINARY_FETCH_H
#define STAGGER_NODE_BINARY_FETCH_H

#include "node/home/cosmovisor.h"

#define FETCH_BYTES_MAX ((int64_t)4 << 30) /* of a download, and of its unpacked contents */

/* Where a binary can be obtained. */
struct fetch_source {
    const char *info;     /* the `info` of a plan by height, used without a URL */
    const char *url;      /* of a binary or an archive, or a local path; NULL: none */
    const char *checksum; /* "sha256:HEX", overrides the one in the URL; "" for none */
    const char *version;  /* NULL, or the URL is that of a repository */
    const char *trouble;  /* why it cannot be fetched, and what to do; "" when it can */
};

struct fetch {
    const struct cosmovisor *tree;
    const char *name; /* of the upgrade */
    struct fetch_source source;
    bool replace_existing; /* replace a binary that is already there */
    const char *build;     /* how sources are built; NULL: not at all */
    const char *ca_file;
    bool must_have_checksum;
    bool is_operators_choice;      /* the file or its checksum, so md5 and sha1 are enough */
    void (*say)(const char *line); /* reports progress */
    bool takes_broken;             /* even a binary that is cut short */
    const char *scratch;           /* an empty folder, which makes this a dry run (F8); or NULL */
};

/* How a draft has been placed (install.c). */
enum fetch_way { FETCH_NOT_PLACED, FETCH_NEW_FOLDER, FETCH_BINARY_ALONE, FETCH_EXCHANGED };

/* A version on its way into the tree. */
struct fetch_draft {
    const struct fetch *fetch;
    char binary[COSMOVISOR_PATH_MAX]; /* where it can be tried; "": nothing is staged */
    enum fetch_way way;
    bool replaces_current; /* it has taken the place of the current version's binary */

    int tree, fd; /* cosmovisor's folder and the draft's; -1: not open */
    char name[32], path[COSMOVISOR_PATH_MAX]; /* of the latter */
    char folder[COSMOVISOR_FOLDER_MAX];       /* of the version, in the tree */
    bool is_alone;                            /* the binary has come without other files */
    bool was_current;                         /* that version, at the rename */
    uint64_t seen; /* the fingerprint of its binary in the tree, when this command last looked */
};

/* Returns whether the installed binary was downloaded for a plan of the same name that specified
 * a different binary. One that the operator has copied over it since was not. */
bool fetch_is_binary_outdated(const struct fetch *fetch);

/* Returns whether the installed binary came from a plan, not from the operator, and is not the one
 * that runs. Until the operator confirms the upgrade, it runs only in a sandbox. */
bool fetch_is_from_plan(const struct cosmovisor *tree, const char *name);

/* Returns whether the operator has supplied the installed binary, or has copied it over a
 * download. */
bool fetch_is_from_operator(const struct cosmovisor *tree, const char *name);

/* Returns whether the installed binary was downloaded by way of a list that can change, and does
 * not run yet (F6). */
bool fetch_has_changeable_list(const struct fetch *fetch);

#define FETCH_SAYS_WITHDRAWN                                                                       \
    "the plan's list has withdrawn the binary that was downloaded, so it is removed"

#define FETCH_WOULD_WITHDRAW                                                                       \
    "the plan's list has withdrawn the binary that was downloaded, so it would be removed"

enum fetch_listing { FETCH_LISTED, FETCH_WITHDRAWN, FETCH_LIST_UNREAD };

/* Reads such a list again, and removes the binary if it is withdrawn. The fault says why the list
 * is unread. */
enum fetch_listing fetch_recheck_list(const struct fetch *fetch, struct fault *fault);

/* Checks out the source's version into FOLDER/sources, and verifies that it is the expected
 * commit. `folder` is the absolute path of a new, empty folder. */
MUST_CHECK bool fetch_sources(const struct fetch *fetch, const char *folder, struct fault *fault);

/* Returns whether fetch_stage_version() would keep the installed binary, unless it is withdrawn. */
bool fetch_keeps_binary(const struct fetch *fetch);

/* Downloads or builds the version in a new draft; `path` receives the path that its binary has in
 * the tree. It stages nothing if a binary is there, unless fetch->replace_existing is set, that one
 * was downloaded for a different plan of the same name (F4), or it is withdrawn (F6). Call
 * fetch_discard_draft() afterwards, even after a fault. */
MUST_CHECK bool fetch_stage_version(const struct fetch *fetch, struct fetch_draft *draft,
                                    char path[COSMOVISOR_PATH_MAX], struct fault *fault);

/* Renames the staged version into its place. If a binary has come in the meantime and stays, it
 * succeeds with FETCH_NOT_PLACED. A running version that has no copy yet gets one first. */
MUST_CHECK bool fetch_place_draft(struct fetch_draft *draft, struct fault *fault);

/* Undoes fetch_place_draft(), unless the version has been replaced or installed since. */
MUST_CHECK bool fetch_take_back(struct fetch_draft *draft, struct fault *fault);

/* Removes the draft, with what it has replaced. */
void fetch_discard_draft(struct fetch_draft *draft);

enum fetch_change {
    FETCH_AS_PREPARED, /* or it is not known what was prepared */
    FETCH_REPLACED,
    FETCH_REPLACED_DESPITE_CHECKSUM, /* which its plan has */
};

/* Compares the version's binary with the fingerprint that its preparation has noted. */
enum fetch_change fetch_find_change(const struct fetch *fetch);

/* Notes the fingerprint of the binary that is there now. Returns false if that fails. */
bool fetch_accept_change(const struct fetch *fetch);

#endif
