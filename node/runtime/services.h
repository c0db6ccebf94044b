/* Installs what a plan lists in addition to the node: Docker Compose services, units and scripts.
 * They are installed in the turn that changes the node, and rolled back with it.
 *
 *     services_plan()   what is wanted of each, and how --> FILE
 *     STOP              a turn begins: what earlier ones have installed stays, whatever becomes of this one; unless the version of the
 *                       latest is still on trial
 *     REINIT            each that is not there yet: its command; then the host is rebooted, if the plan wants it and the operator lets us
 *     RESTORE           each that this turn has touched: its command, with the values of before
 *     REINIT of the program before an upgrade      each that the upgrade has touched, in whichever turn
 *
 * A command is the operator's, and is told by variables what it is to install: STAGGER_RESOURCE_ID,
 * _URL, _VERSION, _CHECKSUM, and _PREVIOUS, the version that it replaces. For "container NAME" it
 * is ours (compose.h).
 *
 *   S1 what is about to be changed is saved in FILE first: after a crash the agent does it again,
 *      or puts it back.
 *   S2 what fails in a turn fails its step. On the way back, and where the whole chain waits for
 *      the node, it is reported, and the node continues; there all of them together have two
 *      minutes.
 *   S3 a plan reboots the host only in a turn, and not twice.
 */
#ifndef STAGGER_NODE_SERVICES_H
#define STAGGER_NODE_SERVICES_H

#include <jansson.h>

#include "node/runtime/runtime.h"
#include "proto/query/query.h"

#define SERVICE_WAY_MAX 256
#define SERVICE_COMMIT_MAX 80

struct service {
    char way[SERVICE_WAY_MAX];       /* the path of a command, or "container NAME" */
    char image[SERVICE_WAY_MAX];     /* as the plan names it; "": by the version alone */
    bool built;                      /* from sources, and not fetched; */
    char commit[SERVICE_COMMIT_MAX]; /* which has to be that; "": any */
    const struct query_resource *wanted, *before; /* before: NULL, the chain does not know */
};

struct services_plan {
    const char *name;   /* of the upgrade */
    const char *target; /* of the turn that installs them; NULL: the upgrade does */
    bool boots;         /* the host must be rebooted */
    bool trial;         /* the version of the latest turn is on trial */
    uint32_t count;
    struct service list[QUERY_RESOURCES_MAX];
};

struct services_config {
    zloop_t *loop; /* borrowed, as are settings, facts and dir */
    const struct settings *settings;
    const struct runtime_facts *facts;
    const char *dir;
    int64_t halt_ms; /* for all that a step installs while the chain waits; 0: two minutes */
    void *owner;
    void (*say)(void *owner, bool well, const char *text);
};

struct services;

/* Loads the saved state. Returns NULL with a fault. */
struct services *services_create(const struct services_config *config, struct fault *fault);
void services_destroy(struct services **services); /* a command keeps running */

/* Sets the upgrade plan whose services are to be installed; NULL for none. If that changes the
 * record, it saves it and restarts the checks. It does nothing during a step, so call it
 * repeatedly. */
void services_plan(struct services *services, const struct services_plan *plan);
/* Checks that each service could be installed, and pulls images. Call it periodically while a plan
 * is scheduled. */
void services_check_installable(struct services *services);

/* Installs the plan's services one after another in a step that installs the plan's version, or
 * restores them in a rollback, and then calls done(). In any other step it calls done() at once. It
 * serves as runtime_config.also. */
void services_step(struct services *services, const struct runtime_job *job, runtime_run_done *done,
                   void *driver);

/* Returns whether the agent has to request a turn (a time in which its validator can be down), to
 * install a service or to reboot the host, and has not requested one yet. */
bool services_need_turn(const struct services *services);

/* Records that the turn for the services or the reboot has been requested, whatever its outcome, so
 * that it is not requested again. */
void services_mark_turn_requested(struct services *services);

/* Takes that back, because the request has ended with its plan. */
void services_forget_turn_request(struct services *services);

/* Returns whether the first check of the services' images is still in progress. */
bool services_are_pulling_images(const struct services *services);
/* Returns why the plan's services cannot be installed yet: the error of the first one that has
 * failed, or that images are being pulled; "" if nothing prevents it. The text is borrowed. */
const char *services_find_obstacle(const struct services *services);
/* Returns whether the plan still requires a reboot, and writes what the agent will do or the
 * operator has to do. Sets *now if the operator has to reboot now. */
MUST_CHECK bool services_describe_pending_reboot(const struct services *services,
                                                 char text[FAULT_MAX], bool *now);
/* Returns the name of the plan that asks for that reboot. */
const char *services_get_reboot_plan(const struct services *services);

/* Returns the plan's services as a new JSON array of {id, version, way, state, text}. The state is
 * "waits", "begun" or "installed". */
json_t *services_json(const struct services *services);

/* Returns whether the operator lets the agent reboot this host: agent.reboot_required is set. */
bool services_may_reboot_host(const struct settings *settings);
/* Checks that a service's install method can be run: an executable file, or `docker` for "container
 * NAME". */
MUST_CHECK bool services_check_install_method(const char *way, struct fault *fault);

#endif
