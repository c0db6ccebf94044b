/* `stagger setup`, shared by its files:
 *
 *     setup.c        options; the host is looked at, a node is chosen, and so on to the end
 *     setup_ask.c    questions to the person at the terminal
 *     setup_write.c  what is written, and checked as the agent will read it
 *     setup_say.c    what is told: text or JSON, and the next lines to type
 */
#ifndef STAGGER_NODE_COMMAND_SETUP_H
#define STAGGER_NODE_COMMAND_SETUP_H

#include "node/setup/answers.h"
#include "node/setup/key.h"
#include "node/setup/host.h"
#include "node/setup/service.h"

#define SETUP "setup"
#define SETUP_ANSWER_MAX 512

struct setup {
    /* options; NULL: not given */
    bool yes, dry_run, json, tighten;
    const char *root, *node_home, *user_name, *import;
    const char *config; /* as the host names it */
    bool config_is_named;
    char chosen[HOST_PATH_MAX]; /* that `config` may lead to */
    struct settings *given;

    struct host host;
    struct host_nodes nodes;
    struct host_node named;       /* by --node-home, and nobody runs it */
    const struct host_node *node; /* NULL: none, only an RPC was named */
    struct network network;
    struct settings *before, *after;
    bool missing;                            /* there is no configuration yet */
    char *text;                              /* of the new one */
    bool service;                            /* it is one that a service reads */
    char service_name[SETTINGS_SERVICE_MAX]; /* settings_service() */
    bool same_node;                          /* the old configuration spoke of this node */
    struct host_user user;                   /* as whom the agent runs */
    bool user_is_missing;
    struct rights_owner config_user; /* who can write the configuration and keeps it; root: none */
    char answer[SETUP_ANSWER_MAX];   /* that `import` may lead to */
    /* of the agent, as the host names them */
    char folder[HOST_PATH_MAX], state[HOST_PATH_MAX], keys[HOST_PATH_MAX],
        passphrase[HOST_PATH_MAX];

    /* what came of it */
    bool key_missing;
    uint32_t faults;
    json_t *changes; /* lines: what was written, made, or would be */
    json_t *differences, *notes, *next;
};

/* --- setup_ask.c: nothing is asked with --yes; false: there is no terminal, or a wrong answer --- */

MUST_CHECK bool setup_ask_node(struct setup *setup, struct fault *fault);
MUST_CHECK bool setup_ask_settings(struct setup *setup, struct fault *fault);
MUST_CHECK bool setup_ask_key(struct setup *setup, struct fault *fault);
/* *go: whether it is to be written. */
MUST_CHECK bool setup_ask_write(struct setup *setup, bool *go, struct fault *fault);

/* --- setup_write.c --- */

/* Where the agent has its files; and, once its settings are known, as whom it runs. Makes no user yet. */
void setup_place(struct setup *setup);
MUST_CHECK bool setup_user(struct setup *setup, struct fault *fault);
/* Whether the store lacks the key that the new settings name. */
bool setup_lacks_key(const struct setup *setup);
MUST_CHECK bool setup_write(struct setup *setup, struct fault *fault);
/* Returns what the service's files are made from. */
struct service_plan setup_plan_service(const struct setup *setup);
/* Adds the notes that writing the service's files would add. */
void setup_preview_service(struct setup *setup);
/* Faults and notes of what was written, read as the agent's user reads it. */
void setup_check(struct setup *setup);

/* --- setup_say.c --- */

void setup_node_text(const struct host_node *node, FILE *out);
void setup_say_found(const struct setup *setup);
void setup_say_plan(const struct setup *setup);
void setup_say_end(struct setup *setup);
void setup_say_nothing(const struct setup *setup);
__attribute__((format(printf, 2, 3))) void setup_line(json_t *list, const char *format, ...);

#endif
