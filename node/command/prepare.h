/* The state that the files of `stagger upgrade prepare` share:
 *
 *     upgrade_prepare.c   the options, which version is wanted, and the dry run
 *     prepare_image.c     pulls or builds an image, and tags it
 *     prepare_json.c      prints the result for programs
 *     prepare_place.c     stages a binary, has it tried, and renames it into place
 *     prepare_test.c      runs the binary's command `version`, and compares it with the node's
 */
#ifndef STAGGER_NODE_COMMAND_PREPARE_H
#define STAGGER_NODE_COMMAND_PREPARE_H

#include "node/binary/fetch.h"
#include "node/binary/resource.h"
#include "node/command/commands.h"
#include "node/command/dry_run.h"
#include "node/genesis/program.h"
#include "proto/base/encoding.h"

#define PREPARE_IMAGE_MAX 256
#define PREPARE_NOT_BUILT                                                                          \
    "whether the sources can be fetched and built: a dry run runs neither git nor the build"

/* What has come of the command. Its child processes share this memory, since one of them can be the
 * one that places the version (patch.h). A text is "" if there is none. */
struct prepare_result {
    char name[RUNTIME_TARGET_MAX];
    char path[COSMOVISOR_PATH_MAX], sha256[HEX_TEXT(HASH_SIZE)];
    char image[PREPARE_IMAGE_MAX];
    bool runs;               /* it has passed its try */
    char version[FAULT_MAX]; /* that it has printed then */
    bool is_changed;         /* the same binary or image was not there before */
    struct fault fault;      /* of a child */
    bool is_printed;
};

struct prepare_wishes {
    const char *name, *file, *image, *checksum, *info, *url, *version; /* NULL: not given */
    bool recheck, dry_run, force, json;
    uint64_t height; /* 0: not given */
    bool stays_down;
    bool is_rescue; /* the agent reports that the node has halted for this upgrade */
    bool is_agent_heard, is_in_halt; /* by the agent's status, for any reason */
    char next[512]; /* what comes after the version is in place; "": no agent has said */
    struct query_plan plan;
    struct resource resource;
    char path[COSMOVISOR_PATH_MAX];
    bool is_for_container; /* the binary goes into the folders of a cosmovisor inside it */
    const char *from;      /* the image that the plan or the operator specifies */
    char docker[PROGRAM_PATH_MAX], host[PROGRAM_PATH_MAX], tag[PREPARE_IMAGE_MAX];
    struct fetch sources; /* the image's sources; url NULL: it is not built */
    struct fetch *binary; /* what is put in place, unless that is an image */
    struct prepare_result *result;
    bool is_height_known; /* the agent has had this upgrade at this height before */
    json_t *refusal;      /* the agent's, of the height; NULL: none */
    int output;           /* with `json`, the real standard output */
};

/* Runs the command's work, and with --json prints its result. Returns the exit status. */
int prepare_run_with_result(struct command_call *call, int (*work)(struct command_call *call));
/* With --json, prints the call's fault, if the command ends before that work. */
void prepare_print_early_failure(struct command_call *call, int status);
/* Prints the dry run, with the agent's steps if one answers. */
void prepare_print_dry_run(const struct command_call *call, const struct dry_run_own *own);

void prepare_print_progress(const char *line);

/* Pulls or builds the container image of upgrade `name`, and tags it. Returns the exit status. */
int prepare_place_image(struct command_call *call, const char *name);

/* Adds the command that takes the operator's own file to the fault of a download, and returns the
 * exit status. */
int prepare_advise_own_file(struct command_call *call, const char *name);

/* Stages, tries and places the call's binary, and prints its path and SHA-256. A dry run only
 * stages it. Returns the exit status. */
int prepare_place_binary(struct command_call *call);

/* From PREPARE_FAILS, only --force places the binary. */
enum prepare_outcome {
    PREPARE_RUNS,
    PREPARE_NOT_TRIED, /* there is no sandbox, or that can have caused its failure */
    PREPARE_TIMED_OUT, /* as on a busy host, which does not show that it is broken */
    PREPARE_FAILS,
    PREPARE_IS_OTHER,   /* it runs, but is a different program from the node's */
    PREPARE_CANNOT_TRY, /* the fault is the host's */
};

struct prepare_try {
    enum prepare_outcome outcome;
    struct fault said; /* the version that it has printed, or else why it has not */
    bool lacks_preupgrade;
    uint8_t digest[HASH_SIZE];
};

/* Runs `BINARY version`: in a sandbox that hides the node's home `hidden_home`, unless that is
 * NULL. Unless `model` is NULL, it also has to be the same program as that binary. */
struct prepare_try prepare_try_binary(const char *path, const char *hidden_home, const char *model);

/* Prints the lines that the agent reads (ready.h). */
void prepare_print_try(const struct prepare_try *result);

#endif
