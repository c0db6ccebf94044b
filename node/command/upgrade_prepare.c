/* `stagger upgrade prepare`: verifies and installs the plan's binary, or the operator's own, before
 * it is needed. A container image gets the tag under which the upgrade looks for it. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>
#include <sys/stat.h>

#include "node/chain/session.h"
#include "node/command/upgrade.h"
#include "node/genesis/program.h"
#include "node/base/disk.h"
#include "node/binary/fetch.h"
#include "node/binary/plan_image.h"
#include "node/binary/ready.h"
#include "node/binary/resource.h"
#include "node/home/upgrade_info.h"
#include "node/driver/binary_command.h"
#include "node/upgrade/upgrade.h"
#include "node/base/shell.h"
#include "node/base/rights.h"
#include "node/binary/plan_info.h"
#include "node/home/places.h"
#include "node/command/checksum.h"
#include "node/command/dry_run.h"
#include "node/command/patch.h"
#include "node/command/prepare.h"

#define COMMAND "upgrade prepare"
#define NOT_BUILT                                                                                  \
    "whether the sources can be fetched and built: a dry run runs neither git nor the build"
#define PULL_MS (6 * 3600 * 1000)
#define BUILD_WORDS 100
#define BUILD_LENGTH (sizeof RESOURCE_DOCKER_BUILD - 1)

static void print_progress(const char *line)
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
        snprintf(args->latest, sizeof args->latest, "%s",
                 facts->current.present ? facts->current.name : "");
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
                               "no upgrade is scheduled: pass the name of yours with --name%s%.60s",
                               *args->latest ? "; the latest was " : "", args->latest);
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

/* --- container images --- */

/* Tags the image for the upgrade, and pulls it first only if it is not on this host. Returns the
 * exit status. */
static int pull_and_tag_image(struct command_call *call, const char *folder)
{
    const struct prepare_wishes *args = call->wishes;
    const char *const pull[] = {args->docker, "--host",   args->host, "pull",
                                "--quiet",    args->from, NULL};
    const char *const tag[] = {args->docker, "--host",  args->host, "tag",
                               args->from,   args->tag, NULL};
    if (!program_run(tag, folder, PULL_MS, &call->fault) &&
        (!program_run(pull, folder, PULL_MS, &call->fault) ||
         !program_run(tag, folder, PULL_MS, &call->fault)))
        return COMMAND_FAILED;
    printf("%s is in place, as %s\n", args->from, args->tag);
    return COMMAND_DONE;
}

/* Pulls the image of a plan with a height. It gets no tag, which would outlive that plan and
 * overrule the next one of its name. Returns the exit status. */
static int pull_plan_image(struct command_call *call, const char *folder)
{
    const struct prepare_wishes *args = call->wishes;
    const char *const pull[] = {args->docker, "--host",   args->host, "pull",
                                "--quiet",    args->from, NULL};
    if (!program_run(pull, folder, PULL_MS, &call->fault))
        return COMMAND_FAILED;
    printf("%s is in place\n", args->from);
    return COMMAND_DONE;
}

/* Returns where in this word of `docker build` the path of its Dockerfile begins, or NULL if it has
 * none. `before` is the word before it. */
static const char *find_dockerfile(const char *before, const char *word)
{
    static const char *const options[] = {"--file=", "-f=", "-f"};
    if (strcmp(before, "-f") == 0 || strcmp(before, "--file") == 0)
        return word;
    for (size_t i = 0; i < sizeof options / sizeof *options; i++)
        if (strncmp(word, options[i], strlen(options[i])) == 0 && word[strlen(options[i])])
            return word + strlen(options[i]);
    return NULL;
}

/* Runs `docker build` on FOLDER/sources with the arguments of upgrade.build, as if they were typed
 * there: a Dockerfile and a final "." or "./SUB" are in that folder. The client itself runs elsewhere,
 * since it takes settings from its home. The Engine runs the build's steps in containers. */
static bool run_docker_build(const struct prepare_wishes *args, const char *folder,
                             struct fault *fault)
{
    const char *argv[BUILD_WORDS + 10] = {args->docker, "--host", args->host,
                                          "build",      "--tag",  args->tag};
    char context[PROGRAM_PATH_MAX], file[PROGRAM_PATH_MAX];
    char **words = settings_words(args->sources.build, fault);
    size_t count = 6;
    snprintf(context, sizeof context, "%s/sources", folder);
    for (size_t i = 2; words && words[0] && words[1] && words[i] && i < BUILD_WORDS; i++) {
        const char *word = words[i], *path = find_dockerfile(words[i - 1], word);
        if (path && *path != '/') {
            snprintf(file, sizeof file, "%.*s%s/sources/%s", (int)(path - word), word, folder,
                     path);
            argv[count++] = file;
        } else if (!words[i + 1] && (strcmp(word, ".") == 0 || strncmp(word, "./", 2) == 0)) {
            snprintf(context, sizeof context, "%s/sources%s", folder, word + 1);
        } else {
            argv[count++] = word;
        }
    }
    argv[count] = context;
    bool good = words && program_run(argv, folder, PULL_MS, fault);
    free(words);
    return good;
}

/* Fetches the sources into the temporary folder, and builds the upgrade's image. Returns the exit
 * status. */
static int build_image_from_source(struct command_call *call, const char *folder)
{
    const struct prepare_wishes *args = call->wishes;
    struct fault fault;
    if (!fetch_sources(&args->sources, folder, &fault) || !run_docker_build(args, folder, &fault))
        return command_fail(call, COMMAND_FAILED, "%.200s: %s",
                            plan_info_redact_url(args->sources.source.url).text, fault.text);
    printf("%s is in place\n", args->tag);
    return COMMAND_DONE;
}

/* Sets the repository to build the image from: that of --url and --version, which a caller has read
 * from the plan, or else the plan's own, if it has one. */
static void choose_image_sources(struct prepare_wishes *args, const struct settings *settings)
{
    const char *checksum = args->checksum;
    bool vouched = checksum && strcmp(checksum, "none") != 0;
    args->sources = (struct fetch){.build = settings_text(settings, SETTING_UPGRADE_BUILD),
                                   .ca_file = settings_text(settings, SETTING_CHAIN_CA_FILE),
                                   .say = print_progress};
    if (args->url && args->version)
        args->sources.source = (struct fetch_source){
            .url = args->url, .version = args->version, .checksum = vouched ? checksum : ""};
    else if (!args->image && args->resource.form == RESOURCE_SOURCES)
        args->sources.source = resource_to_fetch_source(&args->resource, "");
}

/* Sets args->resource to the image or the sources that the plan specifies. */
static bool find_plan_image(struct prepare_wishes *args, const struct settings *settings,
                            const char *name, struct fault *fault)
{
    char quoted[SHELL_TEXT_MAX], image[RUNTIME_TARGET_MAX];
    if (settings_chain(settings)->plans_have_time)
        return resource_find_binary(&args->plan, settings, &args->resource, fault);
    if (!plan_image_find(args->info ? args->info : args->plan.info, plan_info_get_platform(),
                         image))
        return fault_set(
            fault,
            "no image is known for this upgrade: `stagger upgrade prepare --name %.90s "
            "--image IMAGE` uses yours",
            shell_quote_word(name, quoted));
    snprintf(args->resource.url, sizeof args->resource.url, "%s", image);
    return true;
}

/* `source` is the repository from which the image would be built, or NULL. */
static int print_dry_run_for_image(struct command_call *call, const char *name, const char *source)
{
    const struct prepare_wishes *args = call->wishes;
    char place[COSMOVISOR_PATH_MAX];
    text_fit(place, sizeof place, "%s as %s",
             plan_info_redact_url(source ? source : args->from).text, args->tag);
    const struct dry_run_own own = {
        .new_version = name,
        .place = place,
        .unchecked = {
            source
                ? NOT_BUILT
                : "whether the image is on this host or can be pulled: a dry run does not run docker"}};
    dry_run_print_upgrade(call, &own, args->height);
    return COMMAND_DONE;
}

/* Pulls or builds the upgrade's container image, and tags it. Returns the exit status. */
static int prepare_image(struct command_call *call)
{
    RIGHTS_AS(0); /* for the Engine; nothing here touches the home */
    struct prepare_wishes *args = call->wishes;
    const struct settings *settings = call->settings;
    int status;
    const char *name = find_upgrade_name(call, NULL, &status);
    if (!name)
        return status;
    if (!args->image && !args->url && !find_plan_image(args, settings, name, &call->fault))
        return COMMAND_FAILED;
    choose_image_sources(args, settings);
    const char *source = args->sources.source.url, *words = args->sources.build;
    args->from = args->image ? args->image : args->resource.url;
    if (source && (!words || strncmp(words, RESOURCE_DOCKER_BUILD, BUILD_LENGTH) != 0))
        return command_fail(call, COMMAND_FAILED,
                            "%.200s: an image is built by upgrade.build = " RESOURCE_DOCKER_BUILD,
                            plan_info_redact_url(source).text);
    if (!source && (*args->from == '-' || !strstr(args->from, "sha256:")))
        return command_fail(call, COMMAND_FAILED,
                            "%.200s: a tag can be moved to a different image; expected "
                            "NAME@sha256:... (`docker images --digests`), or the image's id",
                            args->from);
    if (!program_find(binary_command_find_engine(), args->docker, &call->fault))
        return command_fail(call, COMMAND_FAILED,
                            "the command docker is missing: apt install docker.io");
    snprintf(args->host, sizeof args->host, "unix://%.4000s",
             settings_text(settings, SETTING_DOCKER_SOCKET));
    binary_command_name_upgrade_image(settings, name, args->tag, sizeof args->tag);
    if (args->dry_run)
        return print_dry_run_for_image(call, name, source);
    if (!source && !args->image && !settings_chain(settings)->plans_have_time)
        return command_scratch(call, pull_plan_image, COMMAND_FAILED);
    return command_scratch(call, source ? build_image_from_source : pull_and_tag_image,
                           COMMAND_FAILED);
}

/* --- the command --- */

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

/* Adds the command that takes the operator's own file to the fault of a download, and returns the
 * exit status. */
static int advise_own_file(struct command_call *call, const char *name)
{
    const struct fault why = call->fault;
    char quoted[SHELL_TEXT_MAX];
    if (!((const struct prepare_wishes *)call->wishes)->file && !strchr(why.text, '`'))
        (void)fault_set(&call->fault,
                        "%.250s; `stagger upgrade prepare --name %.70s --file FILE` uses yours",
                        why.text, shell_quote_word(name, quoted));
    return COMMAND_FAILED;
}

/* Does what the command is asked for, up to the test of the binary. With a `scratch` folder that is a
 * dry run. Returns the exit status. */
static int fetch_binary(struct command_call *call, const char *scratch)
{
    struct prepare_wishes *args = call->wishes;
    struct fetch *fetch = args->binary;
    fetch->scratch = scratch;
    if (args->recheck)
        return recheck_list(call, fetch);
    return fetch_install_binary(fetch, args->path, &call->fault)
               ? COMMAND_DONE
               : advise_own_file(call, fetch->name);
}

/* A dry run keeps root for the agent's socket. It reads the file without it, as the same user as the
 * real command. */
static int rehearse_without_root(struct command_call *call)
{
    struct rights_owner writer = {.uid = 0};
    if (rights_can_be_root() && !settings_find_writer(call->settings, &writer, &call->fault))
        return COMMAND_USAGE;
    if (!rights_drop(writer.uid != 0 ? writer : rights_find_present(), &call->fault))
        return COMMAND_USAGE;
    *call->fault.text = '\0';
    return command_scratch(call, fetch_binary, COMMAND_FAILED);
}

/* Checks the binary as far as that runs nothing, and prints what would become of it. Returns the exit
 * status. */
static int run_dry_for_binary(struct command_call *call, bool is_tested)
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
        own.unchecked[0] = fetch->source.version ? NOT_BUILT : NULL;
    }
    if (is_tested) {
        text_fit(test, sizeof test, "%s version", path);
        own.test = test;
        own.unchecked[1] = DRY_RUN_NOT_STARTED;
    }
    dry_run_print_upgrade(call, &own, args->height);
    return COMMAND_DONE;
}

static uint64_t fingerprint_current_binary(const struct cosmovisor *tree)
{
    char path[COSMOVISOR_PATH_MAX];
    return cosmovisor_binary(tree, NULL, path, NULL) ? disk_fingerprint_file(path) : 0;
}

/* Installs the binary, and tests it unless it `is_inside` a container, whose libraries it can need.
 * Returns the exit status. */
static int install_binary(struct command_call *call, bool is_inside)
{
    struct prepare_wishes *args = call->wishes;
    const struct cosmovisor *tree = args->binary->tree;
    uint64_t before = fingerprint_current_binary(tree);
    int status = fetch_binary(call, NULL);
    if (status != COMMAND_DONE || args->recheck)
        return status;
    if (before != 0 && before != fingerprint_current_binary(tree))
        printf(
            "warning: this has replaced the binary of the current version. A node that has failed gets it at its next start. "
            "For a node that works, run `stagger reboot`: that installs it in a turn, with a trial, and a crash would start it without one\n");
    memcpy(args->home, tree->home, sizeof args->home);
    args->is_confined = settings_choice(call->settings, SETTING_UPGRADE_MODE) != UPGRADE_AUTO &&
                        fetch_is_from_plan(tree, args->binary->name);
    if (is_inside)
        print_line(stdout, "%s is in place for the container's cosmovisor, and was not tried",
                   args->path);
    return is_inside ? COMMAND_DONE : prepare_test_and_report(call);
}

/* Finds cosmovisor's folders. A node that a unit or a command starts need not have any, and the fault
 * then says how it gets a new version. */
static bool find_tree(struct cosmovisor *tree, const struct settings *settings, struct fault *fault)
{
    const struct runtime_driver *driver = runtime_driver(settings);
    const char *home = place_home(settings);
    char path[COSMOVISOR_PATH_MAX];
    if (cosmovisor_find(tree, settings, fault))
        return true;
    text_fit(path, sizeof path, "%s/cosmovisor", home ? home : "");
    if (!driver->reinit || (home && (!disk_allows(home, F_OK) || disk_allows(path, F_OK))))
        return false;
    const struct setting_row *reinit = setting_row(driver->reinit);
    return fault_set(fault,
                     "the binary has no place, as this node has no folders of cosmovisor: let the "
                     "agent run the node with `stagger setup --runtime process`, or set %s.%s to a "
                     "command that installs a version, and put the binary where that finds it",
                     reinit->section, reinit->key);
}

/* Finds the folders of a cosmovisor in the node's container, if the operator has a file for them. */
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
                          .say = print_progress,
                          .owner = call};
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
    if (!choose_download_source(args, settings, &fetch, fault))
        return advise_own_file(call, fetch.name);
    fetch.test = args->file && !is_inside ? prepare_test_replacement : NULL;
    args->binary = &fetch;
    status = args->dry_run ? run_dry_for_binary(call, !is_inside) : install_binary(call, is_inside);
    args->binary = NULL;
    return status;
}

static int run_upgrade_prepare(struct command_call *call)
{
    const struct prepare_wishes *args = call->wishes;
    bool has_source = args->file || args->url || args->image || args->info;
    if (args->height == 0 && args->stays_down)
        return command_fail(call, COMMAND_USAGE, "--stays-down needs --height");
    if (args->height == 0)
        return put_version_in_place(call);
    const struct upgrade_agreement wish = {.name = args->name,
                                           .height = args->height,
                                           .stays_down = args->stays_down,
                                           .install = has_source ? put_version_in_place : NULL,
                                           .needs_root = is_image_wanted(call)};
    int status = upgrade_check_agreement(call, &wish);
    if (status != COMMAND_DONE)
        return status;
    if (!args->dry_run)
        return upgrade_agree(call, &wish);
    if (has_source)
        return put_version_in_place(call);
    dry_run_print_upgrade(call, &(struct dry_run_own){.new_version = args->name}, args->height);
    return COMMAND_DONE;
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
     "make the same checks and change nothing; print what would be put where, and the agent's steps at the upgrade",
     .at = offsetof(struct prepare_wishes, dry_run)},
    {"stays-down", NULL, "with --height: you have made sure that nothing restarts the node",
     .at = offsetof(struct prepare_wishes, stays_down)},
    {"checksum", "SUM",
     "the checksum that the file must have, as sha256:HEX or a line of sha256sum; `none` accepts a plan that has no checksum",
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
    {0}};

static const enum setting settings_used[] = {
    SETTING_PROCESS_HOME,     SETTING_PROCESS_NAME,      SETTING_CHAIN_KIND,
    SETTING_CHAIN_ID,         SETTING_CHAIN_NODE,        SETTING_CHAIN_OTHERS,
    SETTING_CHAIN_CA_FILE,    SETTING_CHAIN_TIMEOUT,     SETTING_RUNTIME_DRIVER,
    SETTING_UPGRADE_CHECKSUM, SETTING_UPGRADE_RESOURCES, SETTING_UPGRADE_BUILD,
    SETTING_DOCKER_SOCKET,    SETTING_DOCKER_UPGRADES,   SETTING_UPGRADE_MODE,
    SETTING_AGENT_DIR,        SETTING_AGENT_CONTROL,     SETTING_COUNT,
};
/* Returns which privileges the command keeps: root for a container image or for the agent's socket, and access to
 * cosmovisor's folders. The file of --file is opened before they are dropped. */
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

static const struct command_input input = {
    options, settings_used, .wishes = sizeof(struct prepare_wishes),
    .rights = COMMAND_AS_HOME_OWNER, .list_needs = list_needs};

const struct command upgrade_prepare = {
    COMMAND,
    "Puts the binary of the scheduled upgrade in the place where the node will be started from,\n"
    "and tries it once. It comes from the address in the plan, or from you. A download from the\n"
    "plan is compared with the plan's checksum, if there is one. Your own file is not: pass\n"
    "--checksum for it. A binary that is there already is kept, unless you pass --file. The agent\n"
    "does the same by itself if process.download allows it. The plan's binary is tried in a\n"
    "sandbox, unless upgrade.mode is auto.\n\n"
    "With --height it also schedules an upgrade for which the chain has no plan. The agent sets\n"
    "the node's halt-height, restarts it in its turn, and installs the version when it has halted.\n"
    "A different --height moves that upgrade, and `stagger upgrade cancel` drops it.",
    run_upgrade_prepare, .input = &input};

const struct command patch_placing = {"reboot", "", run_upgrade_prepare, .input = &input};
