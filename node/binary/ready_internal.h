/* The state of a binary's download and test, which ready.c changes and ready_result.c reports. */
#ifndef STAGGER_NODE_BINARY_READY_INTERNAL_H
#define STAGGER_NODE_BINARY_READY_INTERNAL_H

#include <sys/stat.h>

#include "node/base/errand.h"
#include "node/binary/ready.h"

struct ready {
    struct ready_config config;
    char name[RUNTIME_TARGET_MAX];
    enum ready_state state;
    char text[READY_TEXT_MAX];
    char reason[READY_TEXT_MAX]; /* the text without its command; "": it has none */
    bool awaits_download;        /* see ready_awaits_download() */
    bool has_caveat;             /* the text of a binary that runs says more than that */
    struct errand *errand;
    struct errand_result result;
    char line[ERRAND_LINE_MAX]; /* its last one */
    char version[100];          /* the version that the binary reports */
    uint8_t digest[HASH_SIZE];
    char path[COSMOVISOR_PATH_MAX];
    struct stat tested_file; /* the file to which the state refers, */
    uint64_t tested_content; /* and its fingerprint, which covers its libraries */
    bool lacks_preupgrade;
    enum fetch_change change;
    bool is_slow; /* its command `version` has timed out, as on a busy host, and is repeated */
    int64_t repeat_at_ms;
    uint64_t seen_file;                   /* the fingerprint of `path` when the child began */
    bool is_confirmed, is_confined;       /* the plan is confirmed; the latest test was sandboxed */
    char untried_reason[ERRAND_LINE_MAX]; /* why that proves nothing, or "" */
    bool wanted;                          /* an image or command did not run: download it */
    bool can_fetch, has_fetch_failed;     /* the plan has that image; the latest download */
    bool is_outdated, has_fetched;        /* the image is of an earlier plan; it was replaced */
    int64_t fetch_at_ms, pause_ms;
    int64_t left_ms;     /* until the upgrade; 0: not known */
    int64_t listed_ms;   /* when the plan's list was last read; 0: never */
    bool is_list_unread; /* that has failed */
};

/* Returns whether a container's last line says that its binary is there, and its loader is not. */
bool ready_lacks_loader(const char *line);

#endif
