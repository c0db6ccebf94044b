/* The questions of `stagger setup`. Each says why it is asked, and what an empty answer means. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/prompt.h"
#include "node/command/setup.h"
#include "node/settings/limits.h"
#include "node/base/stderr.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"
#include "proto/base/url_secret.h"

/* Prints the reason and the question, and reads one line from the terminal. An empty line gives
 * `fallback`. */
static bool prompt_with_default(const char *reason, const char *question, const char *fallback,
                                char answer[SETUP_ANSWER_MAX], struct fault *fault)
{
    char text[4096];
    struct secret line SECRET_WIPED = SECRET_NONE;
    snprintf(text, sizeof text, "\n%s\n%s [%s]: ", reason, question, url_copy_shown(fallback).text);
    (void)fflush(stdout);
    if (!prompt_line(text, true, &line, fault))
        return fault_set(fault, "there is no terminal to ask questions on; --yes uses the "
                                "defaults");
    const char *given = text_trim(line.bytes);
    snprintf(answer, SETUP_ANSWER_MAX, "%s", *given ? given : fallback);
    return true;
}

/* Stores the answer as the setting's value if it is valid. It is tried on scratch settings first,
 * so a refused answer leaves nothing behind. */
static bool apply_answer(struct setup *setup, enum setting setting, const char *answer,
                         struct fault *fault)
{
    struct settings *tried = settings_create();
    struct coord_policy unused;
    assert(tried);
    bool good =
        settings_read_flag(tried, setting, answer, fault) && limits_policy(tried, &unused, fault);
    settings_destroy(&tried);
    return good && settings_read_flag(setup->given, setting, answer, fault);
}

/* Asks for a setting until the answer is valid. The answer `unset`, if that is not NULL, leaves it
 * unset. */
static bool ask_setting(struct setup *setup, enum setting setting, const char *reason,
                        const char *question, const char *fallback, const char *unset,
                        struct fault *fault)
{
    char answer[SETUP_ANSWER_MAX];
    for (;;) {
        if (!prompt_with_default(reason, question, fallback, answer, fault))
            return false;
        if (unset && strcmp(answer, unset) == 0)
            return true;
        if (apply_answer(setup, setting, answer, fault))
            return true;
        stderr_say(SETUP, "%s", fault->text);
    }
}

bool setup_ask_node(struct setup *setup, struct fault *fault)
{
    char answer[SETUP_ANSWER_MAX];
    uint64_t number;
    if (setup->yes)
        return fault_set(fault, "there are %u nodes on this host; name one with --node-home DIR",
                         setup->nodes.count);
    puts("There are several nodes on this host:\n");
    for (uint32_t i = 0; i < setup->nodes.count; i++) {
        printf("  %u  ", i + 1);
        setup_print_node(&setup->nodes.list[i], stdout);
    }
    do {
        if (!prompt_with_default("An agent takes care of one node.", "Which one is it?", "1",
                                 answer, fault))
            return false;
    } while (!input_whole(answer, &number) || number < 1 || number > setup->nodes.count);
    setup->node = &setup->nodes.list[number - 1];
    return true;
}

bool setup_ask_unit(struct setup *setup, struct fault *fault)
{
    const struct host_node *node = setup->node;
    char seen[FAULT_MAX];
    text_fit(
        seen, sizeof seen,
        "process %ld of the node runs inside %.80s, but neither the files nor the processes of "
        "that unit show that it is the node's",
        (long)node->pid, node->seen_unit);
    if (!setup->yes && ask_setting(setup, SETTING_SYSTEMD_UNIT, seen,
                                   "Which unit runs the node, or `none`?", "none", "none", fault))
        return true;
    return fault_set(fault,
                     "%s. If it is, add `--systemd-unit %.80s`; if the node was started by hand, "
                     "stop it and repeat this",
                     seen, node->seen_unit);
}

/* Returns whether neither the command line nor the existing configuration sets this setting. */
static bool is_setting_unset(const struct setup *setup, enum setting setting)
{
    return settings_is_default(setup->given, setting) &&
           (!setup->before || settings_is_default(setup->before, setting));
}

/* Asks for chain.others. An empty answer takes the offered nodes or leaves it unset, and is never
 * `none`. */
static bool ask_for_witness(struct setup *setup, struct fault *fault)
{
    char offered[SETUP_ANSWER_MAX], reason[SETUP_ANSWER_MAX];
    setup_offer_witnesses(setup, offered);
    text_fit(
        reason, sizeof reason,
        "A witness is a different node, such as a public one, that shows the agent the chain "
        "while yours is down.\nWithout one, a validator's `pause` is refused, unless you answer "
        "`none`: you then stop any spare yourself\nbefore `unpause`.%s",
        *offered ? " The default is from rpc_servers in the node's config.toml." : "");
    return ask_setting(setup, SETTING_CHAIN_OTHERS, reason,
                       "RPC of witnesses, separated by commas, `none` or `later`?",
                       *offered ? offered : "later", "later", fault);
}

bool setup_ask_settings(struct setup *setup, struct fault *fault)
{
    const struct host_node *node = setup->node;
    const bool has_others = !settings_is_default(setup->given, SETTING_CHAIN_OTHERS);
    if (setup->yes || (setup->same_node && (setup->starts || has_others)))
        return true;
    if (node && node->cosmovisor && node->keeper == KEEPER_UNIT && !setup->same_node &&
        settings_is_default(setup->given, SETTING_RUNTIME_DRIVER) &&
        !ask_setting(
            setup, SETTING_RUNTIME_DRIVER,
            "cosmovisor runs this node. `process`: the agent replaces it, uses the same folders, "
            "and can install\nversions in turns. `systemd`: cosmovisor stays, and turns stop and "
            "start its unit.",
            "process or systemd?", "process", NULL, fault))
        return false;
    if (is_setting_unset(setup, SETTING_CHAIN_OTHERS) && !ask_for_witness(setup, fault))
        return false;
    return !is_setting_unset(setup, SETTING_LIMITS_HOURS) ||
           ask_setting(setup, SETTING_LIMITS_HOURS,
                       "A turn can come at any hour, and takes the node down for some minutes.",
                       "At which hours (UTC) is that allowed, such as 22:00-04:00?", "always",
                       "always", fault);
}

void setup_ask_all_units(struct setup *setup)
{
    char answer[SETUP_ANSWER_MAX] = "";
    struct fault no_terminal;
    setup->allows_all_units =
        !setup->yes && !setup->dry_run &&
        prompt_with_default("polkit on this host cannot tell units apart. To stop and start the "
                            "node's unit, the agent's user\nneeds control of all units, which "
                            "amounts to root. `--runtime process` needs no such right.",
                            "Grant it?", "no", answer, &no_terminal) &&
        (*answer == 'y' || *answer == 'Y');
}

/* Turns a typed path into an absolute one in place if that file is readable. Otherwise prints an
 * error and returns false. The error never shows the answer, which might be a pasted secret. */
static bool resolve_key_file(char answer[SETUP_ANSWER_MAX])
{
    (void)input_unquote(answer);
    char *path = strdup(answer);
    assert(path);
    path = settings_path_whole(path, NULL);
    bool good = path && strlen(path) < SETUP_ANSWER_MAX && access(path, R_OK) == 0;
    if (good)
        memcpy(answer, path, strlen(path) + 1);
    free(path);
    if (good)
        return true;
    stderr_say(SETUP, "%s",
               strchr(answer, '/') ? "that file cannot be read"
                                   : "no file has that name; to enter the mnemonic "
                                     "or key itself, answer `type` first");
    return false;
}

bool setup_ask_key(struct setup *setup, struct fault *fault)
{
    char *from = setup->answer;
    if (setup->yes || setup->dry_run || setup->import || !setup->key_missing)
        return true;
    do {
        if (!prompt_with_default(
                "The validator's account signs its pauses, so the agent needs the key. It is "
                "stored encrypted, and\nonly the agent's user can read it.",
                "File with its mnemonic or private key, `type` to type it, or `later`?", "later",
                from, fault))
            return false;
    } while (strcmp(from, "later") != 0 && strcmp(from, "type") != 0 && !resolve_key_file(from));
    if (strcmp(from, "later") != 0)
        setup->import = strcmp(from, "type") == 0 ? KEY_TERMINAL : from;
    return true;
}

bool setup_ask_to_write(struct setup *setup, bool *go, struct fault *fault)
{
    char answer[SETUP_ANSWER_MAX] = "";
    if (setup->yes || json_array_size(setup->differences) == 0 ||
        setup_changes_only_witnesses(setup))
        return true;
    do {
        if (!prompt_with_default("Nothing has been written yet.", "Write it?", "yes", answer,
                                 fault))
            return false;
    } while (!strchr("yYnN", *answer));
    *go = *answer == 'y' || *answer == 'Y';
    return true;
}
