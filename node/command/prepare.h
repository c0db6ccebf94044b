/* The state that the files of `stagger upgrade prepare` share:
 *
 *     upgrade_prepare.c   the options, which version is wanted, and putting it in place
 *     prepare_test.c      runs the binary's command `version`
 */
#ifndef STAGGER_NODE_COMMAND_PREPARE_H
#define STAGGER_NODE_COMMAND_PREPARE_H

#include "node/binary/fetch.h"
#include "node/binary/resource.h"
#include "node/command/commands.h"
#include "node/genesis/program.h"

#define PREPARE_IMAGE_MAX 256

struct prepare_wishes {
    const char *name, *file, *image, *checksum, *info, *url, *version; /* NULL: not given */
    bool recheck, dry_run;
    uint64_t height; /* 0: not given */
    bool stays_down;
    struct query_plan plan;
    char latest[128]; /* the name of the last upgrade that the chain has applied */
    struct resource resource;
    char path[COSMOVISOR_PATH_MAX];
    char home[2048];  /* of the node */
    bool is_confined; /* the operator has not accepted the binary */
    const char *from; /* the image that the plan or the operator specifies */
    char docker[PROGRAM_PATH_MAX], host[PROGRAM_PATH_MAX], tag[PREPARE_IMAGE_MAX];
    struct fetch sources; /* the image's sources; url NULL: it is not built */
    const char *draft;    /* the binary that would replace the one at `path` */
    struct fetch *binary; /* what is put in place, unless that is an image */
};

/* Tests the operator's binary at `path` before it replaces one, as fetch.test. `owner` is the call.
 * It prints the binary's failure itself. */
bool prepare_test_replacement(void *owner, const char *path, struct fault *fault);

/* Tests the installed binary, and prints its path and SHA-256. Returns the exit status. */
int prepare_test_and_report(struct command_call *call);

#endif
