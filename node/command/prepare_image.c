/* Pulls or builds the container image of `stagger upgrade prepare`, and gives it the upgrade's
 * tag. */
#include <stdlib.h>
#include <string.h>

#include "node/base/shell.h"
#include "node/binary/plan_image.h"
#include "node/binary/plan_info.h"
#include "node/binary/unchanged.h"
#include "node/command/dry_run.h"
#include "node/command/patch.h"
#include "node/command/prepare.h"
#include "node/driver/binary_command.h"
#include "proto/base/shown.h"

#define PULL_MS (6 * 3600 * 1000)
#define BUILD_WORDS 100
#define BUILD_LENGTH (sizeof RESOURCE_DOCKER_BUILD - 1)

static bool pull_image(struct command_call *call, const char *folder)
{
    const struct prepare_wishes *args = call->wishes;
    const char *const pull[] = {
        args->docker, binary_command_find_host_option(), args->host, "pull", "--quiet", args->from,
        NULL};
    return program_run(pull, folder, PULL_MS, &call->fault);
}

static bool tag_image(struct command_call *call, const char *image, const char *folder)
{
    const struct prepare_wishes *args = call->wishes;
    const char *const tag[] = {
        args->docker, binary_command_find_host_option(), args->host, "tag", image, args->tag, NULL};
    return program_run(tag, folder, PULL_MS, &call->fault);
}

/* Returns whether the image can get the upgrade's tag for good, which with --height depends on the
 * agent. A tag that exists is moved before it decides, so that it cannot install the earlier image,
 * and moved back after a refusal. A new one waits, since removing it could remove the image. */
static bool await_agreement(struct command_call *call, const char *folder)
{
    const struct prepare_wishes *args = call->wishes;
    if (args->height == 0)
        return true;
    const struct unchanged_image wanted = unchanged_ask_engine(call->settings, args->from);
    if (!wanted.is_known)
        return true;
    if (!*wanted.id && !pull_image(call, folder))
        return false;
    const struct unchanged_image earlier = unchanged_ask_engine(call->settings, args->tag);
    if (patch_await_placing() != PLACING_YES ||
        (*earlier.id && !tag_image(call, args->from, folder)))
        return false;
    if (placing_choose_next(PLACING_REQUEST, patch_await_acceptance()) == PLACING_KEPT)
        return true;
    if (*earlier.id)
        (void)tag_image(call, earlier.id, folder);
    return false;
}

static void warn_if_image_runs(const struct command_call *call, const char *image)
{
    if (unchanged_ask_engine(call->settings, image).is_running)
        puts("warning: " UNCHANGED_WARNING);
}

/* Tags the image for the upgrade, and pulls it first only if it is not on this host. Returns the
 * exit status. */
static int pull_and_tag_image(struct command_call *call, const char *folder)
{
    const struct prepare_wishes *args = call->wishes;
    if (!await_agreement(call, folder) ||
        (!tag_image(call, args->from, folder) &&
         (!pull_image(call, folder) || !tag_image(call, args->from, folder))))
        return COMMAND_FAILED;
    printf("%s is in place, as %s\n", args->from, args->tag);
    warn_if_image_runs(call, args->tag);
    return COMMAND_DONE;
}

/* Pulls the image of a plan with a height. It gets no tag, which would outlive that plan and
 * overrule the next one of its name. Returns the exit status. */
static int pull_plan_image(struct command_call *call, const char *folder)
{
    const struct prepare_wishes *args = call->wishes;
    if (!pull_image(call, folder))
        return COMMAND_FAILED;
    printf("%s is in place\n", args->from);
    warn_if_image_runs(call, args->from);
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
 * there: a Dockerfile and a final "." or "./SUB" are in that folder. The client itself runs
 * elsewhere, since it takes settings from its home. The Engine runs the build's steps in
 * containers. */
static bool run_docker_build(const struct prepare_wishes *args, const char *folder,
                             struct fault *fault)
{
    const char *argv[BUILD_WORDS + 10] = {
        args->docker, binary_command_find_host_option(), args->host, "build", "--tag", args->tag};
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
    warn_if_image_runs(call, args->tag);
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
                                   .say = prepare_print_progress};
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
        return fault_set(fault,
                         "no image is known for this upgrade: `stagger upgrade prepare --name %s "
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
        .unchecked = {source ? PREPARE_NOT_BUILT
                             : "whether the image is on this host or can be pulled: "
                               "a dry run does not run docker"}};
    if (!source)
        warn_if_image_runs(call, args->from);
    prepare_print_dry_run(call, &own);
    return COMMAND_DONE;
}

/* Has `place` provide the image with this name, and notes the result. Returns the exit status. */
static int place_and_note(struct command_call *call,
                          int (*place)(struct command_call *call, const char *folder),
                          const char *image)
{
    const struct prepare_wishes *args = call->wishes;
    if (!args->json)
        return command_scratch(call, place, COMMAND_FAILED);
    const struct unchanged_image before = unchanged_ask_engine(call->settings, image);
    int status = command_scratch(call, place, COMMAND_FAILED);
    const struct unchanged_image after = unchanged_ask_engine(call->settings, image);
    args->result->is_changed = !*before.id || strcmp(before.id, after.id) != 0;
    text_fit(args->result->image, sizeof args->result->image, "%s", image);
    return status;
}

int prepare_place_image(struct command_call *call, const char *name)
{
    struct prepare_wishes *args = call->wishes;
    const struct settings *settings = call->settings;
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
        return place_and_note(call, pull_plan_image, args->from);
    return place_and_note(call, source ? build_image_from_source : pull_and_tag_image, args->tag);
}
