/* Defines the interface of a driver: its traits, the settings that `stagger setup` writes for it,
 * and the functions that the runtime calls (node/runtime/runtime.h). Code asks for a trait, and
 * never compares the names of drivers.
 *
 * Any module can include this header, as it needs only the settings. The drivers themselves are
 * above the runtime. */
#ifndef STAGGER_NODE_DRIVER_DRIVER_H
#define STAGGER_NODE_DRIVER_DRIVER_H

#include "node/settings/settings.h"

struct runtime;
struct runtime_beside;
struct runtime_config;
struct runtime_job;

enum runtime_health {
    RUNTIME_UNKNOWN,
    RUNTIME_DOWN,
    RUNTIME_STARTING, /* started, or about to be started again */
    RUNTIME_UP,
};

/* What supervises a node that `stagger setup` has found. */
enum runtime_keeper {
    KEEPER_NOBODY, /* it was named, and does not run */
    KEEPER_PROCESS,
    KEEPER_UNIT,
    KEEPER_CONTAINER,
    KEEPER_COMMANDS, /* another supervisor, which has commands to stop and start it */
};

/* The properties of a node that `stagger setup` can discover. */
enum runtime_found {
    FOUND_NOTHING,
    FOUND_HOME,
    FOUND_NAME, /* of the binary */
    FOUND_ARGS,
    FOUND_LOG,
    FOUND_UNIT,
    FOUND_CONTAINER,
    FOUND_ENGINE, /* the socket of the container's engine */
    FOUND_STOP,   /* commands */
    FOUND_START,
    FOUND_HEALTH
};
#define RUNTIME_FOUND_MAX 7

/* A setting that `stagger setup` writes. */
struct runtime_setting {
    enum runtime_found found; /* what it writes there */
    enum setting setting;
    const char *expected; /* for the sentence that it is not set; NULL: it may be left out */
    const char *variable; /* of the environment, that can stand in for it; may be NULL */
};

/* A command for people to type: these words, and the value of a setting. Without words that value
 * is the whole command. */
struct runtime_line {
    bool exists;
    const char *words[5];
    enum setting setting;
    const char *effect; /* what a sentence adds to it; can be NULL */
};

/* The binary of a container's node, if it is on a volume and not in the image. */
struct volume_binary {
    char path[512];       /* on the host */
    uint64_t fingerprint; /* 0: it is not, or that is not known */
    bool is_lasting;      /* no entry point has copied it there at the container's start */
};

/* A trait that is not named is false. */
struct runtime_driver {
    const char *name; /* as runtime.driver has it */

    /* The agent stops and starts the node; otherwise its operator does. */
    bool starts;
    /* The node is a process of the agent's: it has the agent's user and environment, and prints
     * where the agent does. */
    bool is_parent;
    /* Versions are binaries in cosmovisor's tree, between which the driver switches; it has no word
     * of its own to keep. */
    bool keeps_tree;
    /* They may be there: a tree is used if the node has one. True for all that keep it. */
    bool uses_tree;
    /* A version is an image that Docker has (docker.socket), otherwise a file. */
    bool takes_image;
    /* The operator's commands do it all, and only they know what they have done. */
    bool runs_commands;

    /* How `stagger setup` recognises its nodes, and what it writes. If the driver names a node, the
     * first setting says which. */
    enum runtime_keeper keeper;
    bool names_node;
    struct runtime_setting settings[RUNTIME_FOUND_MAX]; /* ends with FOUND_NOTHING */
    enum setting commands[2]; /* its own, from the first to the last; 0: it has none */
    /* The operator's commands that install a version, and that run its binary; 0: it has none. */
    enum setting reinit, program;

    /* What starts the node, shows its log, and stops it for good. */
    struct runtime_line to_start, to_log, to_stop;

    /* Checks the settings as create() would. NULL: there is nothing to check. */
    bool (*settings_good)(const struct settings *settings, struct fault *fault);
    /* NULL: it has nothing of its own, and is called with the runtime itself. */
    void *(*create)(struct runtime *runtime, const struct runtime_config *config,
                    struct fault *fault);
    void (*destroy)(void *driver, bool stop_node);
    void (*supervise)(void *driver); /* may be NULL */
    void (*rest)(void *driver);      /* may be NULL */
    void (*hurry)(void *driver);     /* may be NULL: it waits for seconds only */
    /* Kills the node, and keeps its supervisor from restarting it. NULL: only a STOP can end it. */
    void (*kill)(void *driver);
    void (*closed)(void *driver, const char *why); /* may be NULL: it sees exits by itself */
    /* Ends in runtime_checked(), also from within the call; a second check replaces the first. */
    void (*check)(void *driver, const char *target);
    /* Ends in runtime_ended(), also from within the call; the job is valid until then. */
    void (*step)(void *driver, const struct runtime_job *job);
    enum runtime_health (*health)(void *driver); /* NULL: it is unknown */
    bool (*sees_node)(void *driver);             /* NULL: what is up is the node itself */
    bool (*holds_databases)(void *driver);       /* runtime_holds_databases(); may be NULL */
    bool (*has_exited)(void *driver);            /* runtime_has_exited(); may be NULL */
    bool (*can_switch)(void *driver, struct fault *fault); /* runtime_can_switch(); may be NULL */
    int (*pid)(void *driver);                              /* may be NULL */
    const char *(*bar_file)(void *driver);                 /* runtime_get_bar_file(); may be NULL */
    const char *(*installed)(void *driver); /* NULL: it cannot know, as with the next */
    const char *(*version)(void *driver);
    const char *(*checked_version)(void *driver);          /* NULL: it is the target itself */
    struct volume_binary (*volume_binary)(void *driver);   /* may be NULL */
    bool (*keeps_data)(void *driver, struct fault *fault); /* NULL: every installation does */
    /* Builds the command that runs a version's binary for an upgrade. NULL: the driver cannot. */
    bool (*beside)(void *driver, const char *version, struct runtime_beside *beside,
                   struct fault *fault);
};

#define RUNTIME_DECLARE(name) extern const struct runtime_driver runtime_##name;
SETTINGS_RUNTIMES(RUNTIME_DECLARE)
#undef RUNTIME_DECLARE

/* Returns the driver that the settings choose. A runtime keeps the one that it was created with
 * (runtime_traits()). */
const struct runtime_driver *runtime_driver(const struct settings *settings);

/* Returns the first driver that handles nodes with this kind of supervisor. */
const struct runtime_driver *driver_find_for_supervisor(enum runtime_keeper keeper);

/* Returns the setting in which the driver stores this discovered property of a node; SETTING_COUNT
 * if it has none. */
enum setting runtime_setting(const struct runtime_driver *driver, enum runtime_found found);

#endif
