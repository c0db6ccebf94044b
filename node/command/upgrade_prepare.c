/* `stagger upgrade prepare`: verifies and installs the plan's binary, or the operator's own, before
 * it is needed. A container image gets the tag under which the upgrade looks for it. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>
#include <sys/stat.h>

#include "node/chain/session.h"
#include "node/command/upgrade.h"
#include "node/genesis/program.h"
#include "node/base/disk.h"
#include "node/base/named.h"
#include "node/binary/fetch.h"
#include "node/binary/ready.h"
#include "node/binary/resource.h"
#include "node/home/upgrade_info.h"
#include "node/upgrade/checklist.h"
#include "node/upgrade/upgrade.h"
#include "node/base/shell.h"
#include "node/base/rights.h"
#include "node/binary/plan_info.h"
#include "node/home/places.h"
#include "node/command/checklist_print.h"
#include "node/command/checksum.h"
#include "node/command/control.h"
#include "node/command/dry_run.h"
#include "node/command/patch.h"
#include "node/command/prepare.h"

#define COMMAND "upgrade prepare"

void prepare_print_progress(const char *line)
{
    puts(line);
    (void)fflush(stdout);
}

/* Forbids new privileges and core dumps, limits the size of files, and sets the umask, because this
 * process handles untrusted downloads. */
static void restrict_process(void)
{
    const struct rlimit none = {0, 0}, bytes = {FETCH_BYTES_MAX + 1, FETCH_BYTES_MAX + 1};
    (void)prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L);
    (void)setrlimit(RLIMIT_CORE, &none);
    (void)setrlimit(RLIMIT_FSIZE, &bytes);
    (void)umask(022);
}

/* --- which upgrade, and where its binary comes from --- */

/* Returns whether this node has not gone beyond `height`, or does not answer. */
static bool is_node_not_past(struct session *session, uint64_t height)
{
    struct fault unused;
    struct reply_status status;
    json_t *result = session_call(session, "status", NULL, 0, NULL, &unused);
    bool beyond =
        result && reply_status(result, &status, &unused) && status.latest_height > (int64_t)height;
    json_decref(result);
    return !beyond;
}

/* Stores the plan to prepare in the call's arguments. That is the one for which the node has
 * halted, according to cosmovisor's folders `tree` (can be NULL), even if the network has moved on.
 * Otherwise it is the scheduled plan, or KIRA's current plan if its binary is not installed yet.
 * Returns false if the chain cannot be queried. */
static bool find_plan_to_prepare(struct command_call *call, const struct cosmovisor *tree)
{
    struct prepare_wishes *args = call->wishes;
    struct height_plan asked = {.height = 0};
    struct session *session = session_open(COMMAND, call->settings, &call->fault);
    if (!session)
        return false;
    if (tree)
        asked = upgrade_info_read_pending(tree);
    bool waits = asked.height > 0 && is_node_not_past(session, asked.height);
    bool good = waits || session_ask(session, CHAIN_STATUS | CHAIN_PLAN, NULL, &call->fault);
    const struct chain_facts *facts = session_facts(session);
    if (waits) {
        snprintf(args->plan.name, sizeof args->plan.name, "%.127s", asked.name);
        upgrade_info_read_info_field(tree, args->plan.info, sizeof args->plan.info);
    } else if (good) {
        bool late = !facts->next.present && facts->current.present && tree &&
                    !cosmovisor_is_current(tree, facts->current.name);
        args->plan = late ? facts->current : facts->next;
    }
    session_close(&session);
    return good;
}

/* Returns the name of the upgrade to prepare, from --name or the chain. If there is none, returns
 * NULL and sets `status` to the exit status. */
static const char *find_upgrade_name(struct command_call *call, const struct cosmovisor *tree,
                                     int *status)
{
    struct prepare_wishes *args = call->wishes;
    *status = COMMAND_NO_NETWORK;
    if (args->name)
        return args->name;
    if (!find_plan_to_prepare(call, tree))
        return NULL;
    text_fit(args->result->name, sizeof args->result->name, "%s", args->plan.name);
    if (*args->plan.name)
        return args->plan.name;
    struct fault why;
    if (tree && !upgrade_info_check_readable(tree, &why)) {
        *status = command_fail(call, COMMAND_USAGE, "no upgrade is scheduled, and %s", why.text);
        return NULL;
    }
    *status = COMMAND_DONE;
    if (!args->file && !args->image)
        puts("no upgrade is scheduled");
    else /* the operator must learn that the binary was not installed */
        *status = command_fail(call, COMMAND_USAGE,
                               "no upgrade is scheduled: pass the name of yours with --name");
    return NULL;
}

/* Sets the URL and checksum to fetch, from the options or else the plan. The operator's checksum
 * overrides the plan's; "none" counts only if the plan has none. Returns false if there is neither
 * a source nor an installed binary. */
static bool choose_download_source(struct prepare_wishes *args, const struct settings *settings,
                                   struct fetch *fetch, struct fault *fault)
{
    const char *checksum = args->checksum;
    const char *url = args->file ? args->file : args->url;
    struct fault missing;
    fetch->source = (struct fetch_source){.info = args->info ? args->info : args->plan.info,
                                          .url = url,
                                          .checksum = "",
                                          .version = args->version};
    if (!url && !args->info && !args->name && settings_chain(settings)->plans_have_time) {
        bool there = cosmovisor_binary(fetch->tree, fetch->name, args->path, &missing);
        if (!resource_find_binary(&args->plan, settings, &args->resource, there ? &missing : fault))
            return there;
        fetch->source = resource_to_fetch_source(&args->resource, "");
    }
    if (checksum && strcmp(checksum, "none") != 0)
        fetch->source.checksum = checksum;
    return true;
}

/* --- the command --- */

static int prepare_image(struct command_call *call)
{
    RIGHTS_AS(0); /* for the Engine; nothing here touches the home */
    int status;
    const char *name = find_upgrade_name(call, NULL, &status);
    return name ? prepare_place_image(call, name) : status;
}

/* Reads the plan's list of binaries again, and nothing else. Returns the exit status. */
static int recheck_list(struct command_call *call, const struct fetch *fetch)
{
    enum fetch_listing listing = fetch_recheck_list(fetch, &call->fault);
    if (listing == FETCH_LIST_UNREAD)
        return COMMAND_FAILED;
    if (listing == FETCH_WITHDRAWN)
        puts(fetch->scratch ? FETCH_WOULD_WITHDRAW : FETCH_SAYS_WITHDRAWN);
    else
        puts("no download is withdrawn");
    return COMMAND_DONE;
}

int prepare_advise_own_file(struct command_call *call, const char *name)
{
    const struct fault why = call->fault;
    char quoted[SHELL_TEXT_MAX];
    if (!((const struct prepare_wishes *)call->wishes)->file)
        (void)fault_set(&call->fault,
                        "%.250s; `stagger upgrade prepare --name %s --file FILE` uses yours",
                        why.text, shell_quote_word(name, quoted));
    return COMMAND_FAILED;
}

/* Does what the command is asked for. With a `scratch` folder that is a dry run. Returns the exit
 * status. */
static int fetch_binary(struct command_call *call, const char *scratch)
{
    struct prepare_wishes *args = call->wishes;
    args->binary->scratch = scratch;
    return args->recheck ? recheck_list(call, args->binary) : prepare_place_binary(call);
}

/* Keeps the fault of a child's work for the result. Returns the exit status. */
static int note_fault(struct command_call *call, int status)
{
    ((const struct prepare_wishes *)call->wishes)->result->fault = call->fault;
    return status;
}

/* A dry run keeps root for the agent's socket. It reads the file without it, as the same user as
 * the real command. */
static int rehearse_without_root(struct command_call *call)
{
    struct rights_owner writer = {.uid = 0};
    if (rights_can_be_root() && !settings_find_writer(call->settings, &writer, &call->fault))
        return COMMAND_USAGE;
    if (!rights_drop(writer.uid != 0 ? writer : rights_find_present(), &call->fault))
        return COMMAND_USAGE;
    *call->fault.text = '\0';
    return note_fault(call, command_scratch(call, fetch_binary, COMMAND_FAILED));
}

/* Checks the binary as far as that runs nothing, and prints what would become of it. Returns the
 * exit status. */
static int run_dry_for_binary(struct command_call *call)
{
    const struct prepare_wishes *args = call->wishes;
    const struct fetch *fetch = args->binary;
    char current[RUNTIME_TARGET_MAX] = "", path[COSMOVISOR_PATH_MAX], place[COSMOVISOR_PATH_MAX],
         test[COSMOVISOR_PATH_MAX];
    struct dry_run_own own = {.old_version = current, .new_version = fetch->name};
    *call->fault.text = '\0';
    int status = patch_run_in_child(call, rehearse_without_root);
    if (status != COMMAND_DONE || args->recheck || call->command == &patch_placing)
        return status;
    (void)!cosmovisor_current(fetch->tree, current, NULL);
    bool is_there = cosmovisor_binary(fetch->tree, fetch->name, path, NULL);
    if (!fetch_keeps_binary(fetch)) {
        text_fit(
            place, sizeof place, "%s as %s",
            plan_info_redact_url(fetch->source.url ? fetch->source.url : "the plan's binary").text,
            path);
        own.place = place;
        own.loss = is_there ? DRY_RUN_REPLACES : NULL;
        own.unchecked[0] = fetch->source.version ? PREPARE_NOT_BUILT : NULL;
    }
    if (!args->is_for_container) {
        text_fit(test, sizeof test, "%s version", path);
        own.test = test;
        own.unchecked[1] = DRY_RUN_NOT_STARTED;
    }
    prepare_print_dry_run(call, &own);
    return COMMAND_DONE;
}

/* Finds cosmovisor's folders. A node that a unit or a command starts need not have any, and the
 * fault then says how it gets a new version. */
static bool find_tree(struct cosmovisor *tree, const struct settings *settings, struct fault *fault)
{
    const struct runtime_driver *driver = runtime_driver(settings);
    const char *home = place_home(settings);
    char path[COSMOVISOR_PATH_MAX];
    if (cosmovisor_find(tree, settings, fault))
        return true;
    text_fit(path, sizeof path, "%s/cosmovisor", home ? home : "");
    if (!driver->reinit && !home)
        return fault_set(fault, "process.home: not set, so the binary has no place: pass the "
                                "agent's --config, or run `stagger setup` first");
    if (!driver->reinit || (home && (!disk_allows(home, F_OK) || disk_allows(path, F_OK))))
        return false;
    const struct setting_row *reinit = setting_row(driver->reinit);
    return fault_set(fault,
                     "the binary has no place, as this node has no folders of cosmovisor: let the "
                     "agent run the node with `stagger setup --runtime process`, or set %s.%s to a "
                     "command that installs a version, and put the binary where that finds it",
                     reinit->section, reinit->key);
}

/* Finds the folders of a cosmovisor in the node's container, if the operator has a file for
 * them. */
static bool find_containers_tree(const struct command_call *call, struct cosmovisor *tree)
{
    const struct prepare_wishes *args = call->wishes;
    return args->file && runtime_driver(call->settings)->takes_image &&
           cosmovisor_find_in_home(tree, place_home(call->settings));
}

static bool is_image_wanted(const struct command_call *call)
{
    struct cosmovisor tree;
    return ((const struct prepare_wishes *)call->wishes)->image ||
           (runtime_driver(call->settings)->takes_image && !find_containers_tree(call, &tree));
}

/* Checks that a path after --file names a file. If not, that is a mistake in the command line, and
 * no failed request. A URL is left to the download. */
static bool check_own_file(const char *file, struct fault *fault)
{
    struct stat about;
    if (strstr(file, "://"))
        return true;
    int OPENED fd = named_open_file(file);
    if (fd < 0 || fstat(fd, &about) != 0)
        return fault_set(fault, "--file: %.200s: %s", file, strerror(errno));
    return S_ISREG(about.st_mode) || fault_set(fault, "--file: %.200s: is not a file", file);
}

/* Downloads, verifies, installs and tests the upgrade's binary, or prepares its container image.
 * Returns the exit status. */
static int put_version_in_place(struct command_call *call)
{
    struct prepare_wishes *args = call->wishes;
    struct settings *settings = call->settings;
    struct fault *fault = &call->fault;
    struct cosmovisor tree;
    struct fetch fetch = {.tree = &tree,
                          .replace_existing = args->file != NULL,
                          .is_operators_choice = args->file || (args->checksum && !args->url),
                          .build = settings_text(settings, SETTING_UPGRADE_BUILD),
                          .ca_file = settings_text(settings, SETTING_CHAIN_CA_FILE),
                          .say = prepare_print_progress};
    int status;
    restrict_process();
    if (args->checksum &&
        (!settings_read_flag(settings, SETTING_UPGRADE_CHECKSUM, args->checksum, fault) ||
         !resource_settings_good(settings, fault)))
        return COMMAND_USAGE;
    bool is_inside = find_containers_tree(call, &tree);
    if (args->image || (runtime_driver(settings)->takes_image && !is_inside))
        return prepare_image(call);
    if ((!is_inside && !find_tree(&tree, settings, fault)) ||
        !cosmovisor_flag("DAEMON_DOWNLOAD_MUST_HAVE_CHECKSUM", &fetch.must_have_checksum, fault))
        return COMMAND_USAGE;
    fetch.name = find_upgrade_name(call, &tree, &status);
    if (!fetch.name)
        return status;
    if (args->file && !args->recheck && !check_own_file(args->file, fault))
        return COMMAND_USAGE;
    if (!choose_download_source(args, settings, &fetch, fault))
        return args->resource.has_advice ? COMMAND_FAILED
                                         : prepare_advise_own_file(call, fetch.name);
    fetch.takes_broken = args->force;
    args->is_for_container = is_inside;
    args->binary = &fetch;
    status = args->dry_run ? run_dry_for_binary(call) : fetch_binary(call, NULL);
    args->binary = NULL;
    return status;
}

/* Puts the version in place without the right to become root again, which only an image needs. */
static int put_version_without_root(struct command_call *call)
{
    if (!is_image_wanted(call) && !rights_drop(rights_find_present(), &call->fault))
        return note_fault(call, COMMAND_FAILED);
    return note_fault(call, put_version_in_place(call));
}

/* Returns the name of an upgrade that the agent's status has as pending, if `name` is that of none
 * of them; or "". */
static const char *find_other_pending_name(const json_t *status, const char *name)
{
    const json_t *proposals = json_object_get(status, "proposals");
    const json_t *upgrade = json_object_get(status, "upgrade");
    const char *next = in_text(upgrade, "name");
    const char *installed = in_text(json_object_get(status, "runtime"), "installed");
    bool is_pending = strcasecmp(next, name) == 0;
    if (strcasecmp(next, installed) == 0 && !in_bool(upgrade, "stands")) /* it runs, and is over */
        next = "";
    for (size_t i = 0; i < json_array_size(proposals); i++)
        is_pending |= strcasecmp(in_text(json_array_get(proposals, i), "name"), name) == 0;
    if (is_pending)
        return "";
    return *next ? next : in_text(json_array_get(proposals, 0), "name");
}

/* Writes what comes next for the upgrade with this name, or for the pending one if that is NULL. */
static void write_next_step(const json_t *status, const char *name, char *text, size_t size)
{
    const json_t *checklist = json_object_get(status, CHECKLIST_KEY);
    const char *listed = in_text(checklist, "name"), *other = find_other_pending_name(status, "");
    char title[CHECKLIST_TITLE_MAX];
    bool is_listed = *listed && (!name || strcasecmp(name, listed) == 0);
    bool is_busy = strcmp(in_text(status, "situation"), "working") == 0 ||
                   strcmp(in_text(json_object_get(status, "alarm"), "code"), "migration") == 0;
    bool is_of_ladder = json_object_get(json_object_get(status, "upgrade"), "state");
    if (is_listed && is_busy && !is_of_ladder)
        text_fit(text, size,
                 "next: this version waits for as long as the node seems to migrate its data; if "
                 "that would never end, `stagger reboot --now` ends the wait, with --force if "
                 "there is no backup");
    else if (is_listed)
        text_fit(text, size, "next: upgrade %s; `stagger upgrade status` shows what it still needs",
                 checklist_format_title(checklist, title));
    else if (name && (!*other || *find_other_pending_name(status, name)))
        text_fit(text, size, "next: nothing yet, since no upgrade %s is scheduled", name);
    else
        text_fit(text, size, "next: `stagger upgrade status` shows what the upgrade still needs");
}

/* Returns whether the status shows that the node has halted for an upgrade, or that no blocks
 * come. */
static bool shows_halt(const json_t *status)
{
    return in_bool(json_object_get(status, "upgrade"), "stands") || in_bool(status, "still") ||
           strcmp(in_text(json_object_get(status, "alarm"), "code"), "halt") == 0;
}

/* Asks a running agent which upgrade the operator's version could be for, and whether the chain has
 * halted, while the command can still reach its socket. Most upgrades are not named like their release. The agent's own calls
 * have a name, and neither a file nor an image. An agent that is to get a height is always asked,
 * since it is refused if it is too old. */
static int compare_with_pending_upgrade(struct command_call *call)
{
    struct prepare_wishes *args = call->wishes;
    char word[SHELL_TEXT_MAX];
    struct fault fault;
    json_t *status = NULL;
    bool is_compared = !args->name || args->file || args->image;
    if (!is_compared && args->height == 0)
        return COMMAND_DONE;
    if (call->command != &patch_placing)
        control_refresh_upgrade(call->settings);
    enum control_heard heard = control_status(call->settings, call->command->name, &status, &fault);
    args->is_agent_heard = heard == CONTROL_HEARD;
    args->is_in_halt = shows_halt(status);
    if (call->command == &patch_placing) {
        json_decref(status);
        return COMMAND_DONE;
    }
    /* A dry run with a height is a question to the agent, and waits for it only once. */
    if (heard == CONTROL_TIMEOUT && args->dry_run && args->height > 0) {
        call->fault = fault;
        prepare_print_early_failure(call, COMMAND_NO_NETWORK);
        return COMMAND_NO_NETWORK;
    }
    const json_t *agreed = json_object_get(json_object_get(status, "upgrade"), "agreed");
    args->is_height_known = args->name && strcmp(in_text(agreed, "name"), args->name) == 0 &&
                            in_number(agreed, "height") == (int64_t)args->height &&
                            strcmp(in_text(agreed, "state"), "cancelled") != 0;
    if (heard != CONTROL_HEARD || !is_compared) {
        json_decref(status);
        return COMMAND_DONE;
    }
    const char *other = args->name ? find_other_pending_name(status, args->name) : "";
    args->is_rescue = !*other && in_bool(json_object_get(status, "upgrade"), "stands");
    write_next_step(status, args->name, args->next, sizeof args->next);
    if (*other && args->height == 0)
        stderr_say(COMMAND,
                   "warning: the pending upgrade is called %s: if this is its version, "
                   "repeat the command with that --name",
                   shell_quote_word(other, word));
    json_decref(status);
    return COMMAND_DONE;
}

static int put_version_and_say_next(struct command_call *call)
{
    const struct prepare_wishes *args = call->wishes;
    int status = put_version_in_place(call);
    if (status == COMMAND_DONE && *args->next && !args->dry_run && !args->recheck)
        print_line(stdout, "%s", args->next);
    return status;
}

static int prepare_upgrade(struct command_call *call)
{
    struct prepare_wishes *args = call->wishes;
    bool has_source = args->file || args->url || args->image || args->info;
    if (args->height == 0 && args->stays_down)
        return command_fail(call, COMMAND_USAGE, "--stays-down needs --height");
    if (args->height == 0)
        return put_version_and_say_next(call);
    const struct upgrade_agreement wish = {.name = args->name,
                                           .height = args->height,
                                           .stays_down = args->stays_down,
                                           .is_dry_run = args->dry_run,
                                           .refusal = &args->refusal,
                                           .install = has_source ? put_version_without_root : NULL};
    int status = upgrade_check_agreement(call, &wish);
    if (status != COMMAND_DONE)
        return status;
    if (!args->dry_run)
        return upgrade_agree(call, &wish);
    if (has_source)
        return put_version_in_place(call);
    prepare_print_dry_run(call, &(struct dry_run_own){.new_version = args->name});
    return COMMAND_DONE;
}

static int run_upgrade_prepare(struct command_call *call)
{
    return prepare_run_with_result(call, prepare_upgrade);
}

static const struct command_option options[] = {
    {"name", "NAME", "the upgrade's name, so that the chain is not asked",
     offsetof(struct prepare_wishes, name), .take = take_filled},
    {"file", "FILE",
     "your own binary or an archive with it, or its URL; it replaces the present one",
     offsetof(struct prepare_wishes, file), .take = take_filled},
    {"height", "HEIGHT", "with --name, the halt-height that the validators have agreed on",
     offsetof(struct prepare_wishes, height), .rule = {VALUE_WHOLE, 1, INT64_MAX, NULL}},
    {"dry-run", NULL,
     "make the same checks and change nothing; print what would be put where, "
     "and the agent's steps at the upgrade",
     .at = offsetof(struct prepare_wishes, dry_run)},
    {"force", NULL,
     "put the binary in place even if it fails its try, or was refused as a download",
     .at = offsetof(struct prepare_wishes, force)},
    {"stays-down", NULL, "with --height: you have made sure that nothing restarts the node",
     .at = offsetof(struct prepare_wishes, stays_down)},
    {"checksum", "SUM",
     "the checksum that the file must have, as sha256:HEX or a line of sha256sum; "
     "`none` accepts a plan that has no checksum",
     offsetof(struct prepare_wishes, checksum), .take = checksum_take_option},
    {"info", "TEXT", "with --name, the plan's `info`", .at = offsetof(struct prepare_wishes, info)},
    {"url", "URL", "with --name, where the binary or an archive with it is",
     offsetof(struct prepare_wishes, url), .take = take_filled},
    {"version", "REF", "with --name, if the URL is a repository: the version to build",
     offsetof(struct prepare_wishes, version), .take = take_filled},
    {"recheck", NULL,
     "only read the plan's list of binaries again, and remove a download that it has withdrawn",
     .at = offsetof(struct prepare_wishes, recheck)},
    {"image", "IMAGE", "a container image, as NAME@sha256:...; for the driver docker",
     offsetof(struct prepare_wishes, image), .take = take_filled},
    {"json", NULL, "print the result as JSON, and the other lines on standard error",
     .at = offsetof(struct prepare_wishes, json)},
    {0}};

static const enum setting settings_used[] = {
    SETTING_PROCESS_HOME,
    SETTING_PROCESS_NAME,
    SETTING_CHAIN_KIND,
    SETTING_CHAIN_ID,
    SETTING_CHAIN_NODE,
    SETTING_CHAIN_OTHERS,
    SETTING_CHAIN_CA_FILE,
    SETTING_CHAIN_TIMEOUT,
    SETTING_RUNTIME_DRIVER,
    SETTING_UPGRADE_CHECKSUM,
    SETTING_UPGRADE_RESOURCES,
    SETTING_UPGRADE_BUILD,
    SETTING_DOCKER_SOCKET,
    SETTING_DOCKER_UPGRADES,
    SETTING_UPGRADE_MODE,
    SETTING_AGENT_DIR,
    SETTING_AGENT_CONTROL,
    SETTING_DOCKER_CONTAINER,
    SETTING_COUNT,
};
/* Returns which privileges the command keeps: root for a container image or for the agent's socket,
 * and access to cosmovisor's folders. The file of --file is opened before they are dropped. */
static struct command_needs list_needs(const struct command_call *call)
{
    const struct prepare_wishes *args = call->wishes;
    bool is_image = is_image_wanted(call);
    return (struct command_needs){.file = args->file,
                                  .root = is_image || args->height > 0,
                                  .binaries = !is_image && !args->dry_run,
                                  .only_asks = args->dry_run,
                                  .no_data = true};
}

static const struct command_input input = {options,
                                           settings_used,
                                           .wishes = sizeof(struct prepare_wishes),
                                           .rights = COMMAND_AS_HOME_OWNER,
                                           .list_needs = list_needs,
                                           .run_before = compare_with_pending_upgrade};

const struct command upgrade_prepare = {
    COMMAND,
    "Puts the binary of the scheduled upgrade in the place where the node will be started from,\n"
    "unless it fails a try. It comes from the address in the plan, or from you. "
    "A download from the\n"
    "plan is compared with the plan's checksum, if there is one. Your own file is not: pass\n"
    "--checksum for it. A binary that is there already is kept, unless you pass --file. The agent\n"
    "does the same by itself if process.download allows it. The plan's binary is tried in a\n"
    "sandbox, unless upgrade.mode is auto.\n\n"
    "With --height it also schedules an upgrade for which the chain has no plan. The agent sets\n"
    "the node's halt-height, restarts it in its turn, "
    "and installs the version when it has halted.\n"
    "A different --height moves that upgrade, and `stagger upgrade cancel` drops it.",
    run_upgrade_prepare, .input = &input};

const struct command patch_placing = {"reboot", "", run_upgrade_prepare, .input = &input};
