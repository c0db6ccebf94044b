/* `stagger upgrade prepare`: the program of a plan, or one that the operator brings, verified and put into its place before it is
 * needed. A container's image gets the name under which an upgrade looks for it. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
#include <sys/stat.h>

#include "node/base/file.h"
#include "node/chain/session.h"
#include "node/command/upgrade.h"
#include "node/genesis/program.h"
#include "node/genesis/scratch.h"
#include "node/base/disk.h"
#include "node/program/fetch.h"
#include "node/program/ready.h"
#include "node/program/resource.h"
#include "node/runtime/asked.h"
#include "node/runtime/beside.h"
#include "node/runtime/program.h"
#include "node/upgrade/upgrade.h"
#include "proto/base/encoding.h"
#include "node/base/shell.h"
#include "node/base/rights.h"
#include "node/program/info.h"
#include "proto/base/stranger.h"

#define COMMAND "upgrade prepare"
#define VERSION_MS 20000
#define PULL_MS (6 * 3600 * 1000)
#define IMAGE_MAX 256
#define BUILD_WORDS 100
#define BUILD_LENGTH (sizeof RESOURCE_DOCKER_BUILD - 1)

struct wishes {
    const char *name, *file, *image, *checksum, *info, *url, *version; /* NULL: not given */
    struct query_plan plan;
    char latest[128]; /* upgrade that the chain has carried out */
    struct resource resource;
    char path[COSMOVISOR_PATH_MAX];
    char home[2048];  /* of the node */
    bool is_confined; /* the operator has not accepted the binary */
    const char *from; /* the image that the plan names, or the operator */
    char docker[PROGRAM_PATH_MAX], host[PROGRAM_PATH_MAX], tag[IMAGE_MAX];
    struct fetch sources; /* that it is built from; url NULL: it is not */
};

static void say(const char *line)
{
    puts(line);
    (void)fflush(stdout);
}

/* What comes from outside is handled by a process that can do no more than it must. */
static void give_up_rights(void)
{
    const struct rlimit none = {0, 0}, bytes = {FETCH_BYTES_MAX + 1, FETCH_BYTES_MAX + 1};
    (void)prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L);
    (void)setrlimit(RLIMIT_CORE, &none);
    (void)setrlimit(RLIMIT_FSIZE, &bytes);
    (void)umask(022);
}

/* --- what is wanted --- */

/* Whether our own node has not come beyond this height, or does not answer. */
static bool stands_at(struct session *session, uint64_t height)
{
    struct fault unused;
    struct reply_status status;
    json_t *result = session_call(session, "status", NULL, 0, NULL, &unused);
    bool beyond =
        result && reply_status(result, &status, &unused) && status.latest_height > (int64_t)height;
    json_decref(result);
    return !beyond;
}

/* The plan for which the node waits in `tree`, which may be NULL; the others may have left it behind. Else the next one, and that of
 * KIRA whose time has come and whose program is not installed yet. */
static bool plan_find(struct command_call *call, const struct cosmovisor *tree)
{
    struct wishes *wishes = call->wishes;
    struct height_plan asked = {.height = 0};
    struct session *session = session_open(COMMAND, call->settings, &call->fault);
    if (!session)
        return false;
    if (tree)
        asked = asked_read(tree);
    bool waits = asked.height > 0 && stands_at(session, asked.height);
    bool good = waits || session_ask(session, CHAIN_STATUS | CHAIN_PLAN, NULL, &call->fault);
    const struct chain_facts *facts = session_facts(session);
    if (waits) {
        snprintf(wishes->plan.name, sizeof wishes->plan.name, "%.127s", asked.name);
        asked_info(tree, wishes->plan.info, sizeof wishes->plan.info);
    } else if (good) {
        bool late = !facts->next.present && facts->current.present && tree &&
                    !cosmovisor_is_current(tree, facts->current.name);
        wishes->plan = late ? facts->current : facts->next;
        snprintf(wishes->latest, sizeof wishes->latest, "%s",
                 facts->current.present ? facts->current.name : "");
    }
    session_close(&session);
    return good;
}

/* For which upgrade it is; NULL with the status of the command. */
static const char *name_find(struct command_call *call, const struct cosmovisor *tree, int *status)
{
    struct wishes *wishes = call->wishes;
    *status = COMMAND_NO_NETWORK;
    if (wishes->name)
        return wishes->name;
    if (!plan_find(call, tree))
        return NULL;
    if (*wishes->plan.name)
        return wishes->plan.name;
    *status = COMMAND_DONE;
    if (!wishes->file && !wishes->image)
        puts("no upgrade is scheduled");
    else /* whoever brings a program is told that it was put nowhere */
        *status = command_fail(call, COMMAND_USAGE,
                               "no upgrade is scheduled: pass the name of yours with --name%s%.60s",
                               *wishes->latest ? "; the latest was " : "", wishes->latest);
    return NULL;
}

/* Where it is to be had. The operator's checksum counts more than the plan's, and his word that none is needed where the plan has none. */
static bool source_take(struct wishes *wishes, const struct settings *settings, struct fetch *fetch,
                        struct fault *fault)
{
    const char *checksum = wishes->checksum;
    const char *url = wishes->file ? wishes->file : wishes->url;
    struct fault missing;
    fetch->source = (struct fetch_source){.info = wishes->info ? wishes->info : wishes->plan.info,
                                          .url = url,
                                          .checksum = "",
                                          .version = wishes->version};
    if (!url && !wishes->info && !wishes->name && settings_chain(settings)->plans_have_time) {
        bool there = cosmovisor_binary(fetch->tree, fetch->name, wishes->path, &missing);
        if (!resource_find(&wishes->plan, settings, &wishes->resource, there ? &missing : fault))
            return there;
        fetch->source = resource_source(&wishes->resource, "");
    }
    if (checksum && strcmp(checksum, "none") != 0)
        fetch->source.checksum = checksum;
    return true;
}

/* --- what came of it --- */

/* Returns whether a failure in the sandbox would be one outside too: the binary is for another processor, or needs a newer C library. */
static bool is_failure_certain(int status, const char *words)
{
    return (status > 0 && WIFSIGNALED(status) && WTERMSIG(status) == SIGILL) ||
           (strstr(words, "version `GLIBC_") && strstr(words, "not found"));
}

static int say_untried(const char *how, const char *why)
{
    printf(READY_NOT_TRIED "%s%s\n", how, why);
    return COMMAND_DONE;
}

static int try_out(struct command_call *call, const char *folder)
{
    const struct wishes *wishes = call->wishes;
    const char *const argv[] = {wishes->path, "version", NULL};
    char log[SCRATCH_MAX + 16], home[SCRATCH_MAX + 16], line[200];
    struct fault fault;
    snprintf(log, sizeof log, "%s/said", folder);
    if (wishes->is_confined && !program_can_be_confined(wishes->path, wishes->home, false, &fault))
        return say_untried("", fault.text);
    if (wishes->is_confined)
        program_confine_binary(wishes->path);
    /* It must not reach the mark by which the folder is removed. */
    snprintf(home, sizeof home, "%s/home", folder);
    if (mkdir(home, S_IRWXU) != 0)
        return command_fail(call, COMMAND_FAILED, "%s: %s", home, strerror(errno));
    int status;
    bool runs = program_run_for_status(argv, home, log, VERSION_MS, &status, &fault);
    bool is_certain = !runs && is_failure_certain(status, fault.text);
    if (!runs && wishes->is_confined)
        stranger_disarm_text(fault.text);
    if (!runs && wishes->is_confined && !is_certain)
        return say_untried("in the sandbox, ", fault.text);
    if (!runs)
        return command_fail(call, COMMAND_FAILED, "it is in place, but does not run here: %s",
                            fault.text);
    disk_line(log, line, sizeof line);
    (void)fault_set(&fault, "%s", line); /* without what a terminal should not get */
    stranger_disarm_text(fault.text);
    printf(READY_RUNS "%s%s\n", *line ? ": " : "", fault.text);
    return COMMAND_DONE;
}

static int tell(struct command_call *call)
{
    const char *path = ((const struct wishes *)call->wishes)->path;
    uint8_t digest[HASH_SIZE];
    char text[HEX_TEXT(HASH_SIZE)];
    printf("%s is in place\n", path);
    int status = command_scratch(call, try_out, COMMAND_FAILED);
    int OPENED fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || !file_hash(fd, digest, &call->fault)) {
        (void)(fd < 0 ? disk_fault(path, &call->fault) : fault_within(&call->fault, path));
        return COMMAND_FAILED;
    }
    hex_encode(digest, HASH_SIZE, text);
    if (program_lacks(path, "pre-upgrade"))
        puts(READY_PLAIN);
    if (status == COMMAND_DONE)
        printf("sha256 %s\n", text);
    return status;
}

/* --- a container's --- */

/* One that is here already needs no registry. */
static int image_take(struct command_call *call, const char *folder)
{
    const struct wishes *wishes = call->wishes;
    const char *const pull[] = {wishes->docker, "--host",     wishes->host, "pull",
                                "--quiet",      wishes->from, NULL};
    const char *const tag[] = {wishes->docker, "--host",    wishes->host, "tag",
                               wishes->from,   wishes->tag, NULL};
    if (!program_run(tag, folder, PULL_MS, &call->fault) &&
        (!program_run(pull, folder, PULL_MS, &call->fault) ||
         !program_run(tag, folder, PULL_MS, &call->fault)))
        return COMMAND_FAILED;
    printf("%s is in place, as %s\n", wishes->from, wishes->tag);
    return COMMAND_DONE;
}

/* By the words of upgrade.build, of which a last "." is the sources' folder as well. The Engine runs what they say in containers. */
static bool build(const struct wishes *wishes, const char *folder, struct fault *fault)
{
    const char *argv[BUILD_WORDS + 10] = {wishes->docker, "--host", wishes->host,
                                          "build",        "--tag",  wishes->tag};
    char sources[SCRATCH_MAX + 16], **words = settings_words(wishes->sources.build, fault);
    size_t count = 6;
    snprintf(sources, sizeof sources, "%s/sources", folder);
    for (size_t i = 2; words && words[0] && words[1] && words[i] && i < BUILD_WORDS; i++)
        if (words[i + 1] || strcmp(words[i], ".") != 0)
            argv[count++] = words[i];
    argv[count] = sources;
    bool good = words && program_run(argv, folder, PULL_MS, fault);
    free(words);
    return good;
}

static int image_build(struct command_call *call, const char *folder)
{
    const struct wishes *wishes = call->wishes;
    struct fault fault;
    if (!fetch_sources(&wishes->sources, folder, &fault) || !build(wishes, folder, &fault))
        return command_fail(call, COMMAND_FAILED, "%.200s: %s",
                            info_show_url(wishes->sources.source.url).text, fault.text);
    printf("%s is in place\n", wishes->tag);
    return COMMAND_DONE;
}

/* What the plan says, or whoever has read it before us. */
static void sources_take(struct wishes *wishes, const struct settings *settings)
{
    const char *checksum = wishes->checksum;
    bool vouched = checksum && strcmp(checksum, "none") != 0;
    wishes->sources =
        (struct fetch){.build = settings_text(settings, SETTING_UPGRADE_BUILD), .say = say};
    if (wishes->url && wishes->version)
        wishes->sources.source = (struct fetch_source){
            .url = wishes->url, .version = wishes->version, .checksum = vouched ? checksum : ""};
    else if (!wishes->image && wishes->resource.form == RESOURCE_SOURCES)
        wishes->sources.source = resource_source(&wishes->resource, "");
}

static int prepare_image(struct command_call *call)
{
    RIGHTS_AS(0); /* for the Engine; nothing here touches the home */
    struct wishes *wishes = call->wishes;
    const struct settings *settings = call->settings;
    int status;
    const char *name = name_find(call, NULL, &status);
    if (!name)
        return status;
    if (!wishes->image && !wishes->url &&
        !resource_find(&wishes->plan, settings, &wishes->resource, &call->fault))
        return COMMAND_FAILED;
    sources_take(wishes, settings);
    const char *source = wishes->sources.source.url, *words = wishes->sources.build;
    wishes->from = wishes->image ? wishes->image : wishes->resource.url;
    if (source && (!words || strncmp(words, RESOURCE_DOCKER_BUILD, BUILD_LENGTH) != 0))
        return command_fail(call, COMMAND_FAILED,
                            "%.200s: an image is built by upgrade.build = " RESOURCE_DOCKER_BUILD,
                            info_show_url(source).text);
    if (!source && (*wishes->from == '-' || !strstr(wishes->from, "sha256:")))
        return command_fail(call, COMMAND_FAILED,
                            "%.200s: a tag can be moved to a different image; expected "
                            "NAME@sha256:... (`docker images --digests`), or the image's id",
                            wishes->from);
    if (!program_find(beside_engine(), wishes->docker, &call->fault))
        return command_fail(call, COMMAND_FAILED,
                            "the command docker is missing: apt install docker.io");
    snprintf(wishes->host, sizeof wishes->host, "unix://%.4000s",
             settings_text(settings, SETTING_DOCKER_SOCKET));
    beside_upgrade(settings, name, wishes->tag, sizeof wishes->tag);
    return command_scratch(call, source ? image_build : image_take, COMMAND_FAILED);
}

/* --- the command --- */

static int prepare(struct command_call *call)
{
    struct wishes *wishes = call->wishes;
    struct settings *settings = call->settings;
    struct fault *fault = &call->fault;
    struct cosmovisor tree;
    struct fetch fetch = {.tree = &tree,
                          .anew = wishes->file != NULL,
                          .build = settings_text(settings, SETTING_UPGRADE_BUILD),
                          .ca_file = settings_text(settings, SETTING_CHAIN_CA_FILE),
                          .say = say};
    int status;
    give_up_rights();
    if (wishes->checksum &&
        (!settings_read_flag(settings, SETTING_UPGRADE_CHECKSUM, wishes->checksum, fault) ||
         !resource_settings_good(settings, fault)))
        return COMMAND_USAGE;
    if (wishes->image || runtime_driver(settings)->takes_image)
        return prepare_image(call);
    if (!cosmovisor_find(&tree, settings, fault) ||
        !cosmovisor_flag("DAEMON_DOWNLOAD_MUST_HAVE_CHECKSUM", &fetch.must_have_checksum, fault))
        return COMMAND_USAGE;
    fetch.name = name_find(call, &tree, &status);
    if (!fetch.name)
        return status;
    memcpy(wishes->home, tree.home, sizeof wishes->home);
    if (source_take(wishes, settings, &fetch, fault) &&
        fetch_program(&fetch, wishes->path, fault)) {
        wishes->is_confined = settings_choice(settings, SETTING_UPGRADE_MODE) != UPGRADE_AUTO &&
                              fetch_is_from_plan(&tree, fetch.name);
        return tell(call);
    }
    if (!wishes->file && !strchr(fault->text, '`')) {
        const struct fault why = *fault;
        char name[SHELL_TEXT_MAX];
        (void)fault_set(fault,
                        "%.250s; `stagger upgrade prepare --name %.70s --file FILE` uses yours",
                        why.text, shell_quote_word(fetch.name, name));
    }
    return COMMAND_FAILED;
}

static const struct command_option options[] = {
    {"name", "NAME", "the upgrade's name, so that the chain is not asked",
     offsetof(struct wishes, name), .take = take_filled},
    {"file", "FILE",
     "your own binary or an archive with it, or its URL; it replaces the present one",
     offsetof(struct wishes, file), .take = take_filled},
    {"checksum", "SUM", "the checksum that it must have: sha256:HEX; none: accept any",
     offsetof(struct wishes, checksum), .take = take_filled},
    {"info", "TEXT", "with --name, the plan's `info`", .at = offsetof(struct wishes, info)},
    {"url", "URL", "with --name, where the binary or an archive with it is",
     offsetof(struct wishes, url), .take = take_filled},
    {"version", "REF", "with --name, the URL is a repository: what to build",
     offsetof(struct wishes, version), .take = take_filled},
    {"image", "IMAGE", "a container image, as NAME@sha256:...; for the driver docker",
     offsetof(struct wishes, image), .take = take_filled},
    {0}};

static const enum setting settings_used[] = {
    SETTING_PROCESS_HOME,      SETTING_PROCESS_NAME,
    SETTING_CHAIN_KIND,        SETTING_CHAIN_ID,
    SETTING_CHAIN_NODE,        SETTING_CHAIN_OTHERS,
    SETTING_CHAIN_CA_FILE,     SETTING_CHAIN_TIMEOUT,
    SETTING_RUNTIME_DRIVER,    SETTING_UPGRADE_CHECKSUM,
    SETTING_UPGRADE_RESOURCES, SETTING_UPGRADE_BUILD,
    SETTING_DOCKER_SOCKET,     SETTING_DOCKER_UPGRADES,
    SETTING_UPGRADE_MODE,      SETTING_COUNT,
};
static struct command_needs list_needs(const struct command_call *call)
{
    const struct wishes *wishes = call->wishes;
    bool is_image = wishes->image || runtime_driver(call->settings)->takes_image;
    return (struct command_needs){
        .file = wishes->file, .root = is_image, .binaries = !is_image, .no_data = true};
}

static const struct command_input input = {options, settings_used, .wishes = sizeof(struct wishes),
                                           .rights = COMMAND_AS_HOME_OWNER,
                                           .list_needs = list_needs};

const struct command upgrade_prepare = {
    COMMAND,
    "Puts the binary of the scheduled upgrade in the place where the node will be started from, "
    "and\ntries it once. It comes from the address in the plan, or from you, and its checksum is "
    "verified.\nA binary that is there already is kept, unless you pass --file. The agent does the "
    "same by\nitself if process.download allows it. The plan's binary is tried in a sandbox, unless\nupgrade.mode is auto.",
    prepare, .input = &input};
