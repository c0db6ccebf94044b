/* Looks for the image of an upgrade at a height, pulls it and tries it (image_watch.h). */
#include "node/binary/image_watch.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/binary/ready_internal.h"
#include "node/base/errand.h"
#include "node/base/phrase.h"
#include "node/base/shell.h"
#include "node/binary/plan_image.h"
#include "node/binary/plan_info.h"
#include "node/docker/pull.h"
#include "node/docker/ready.h"
#include "node/driver/binary_command.h"
#include "proto/base/shown.h"
#include "proto/base/stranger.h"

#define CALM_MS 10000 /* between two checks while all is well */
#define FRESH_MS 200
#define WAITING_MS 2000 /* while something is missing */
#define PULL_MS 60000   /* after a pull that has failed */
#define URGENT_PULL_MS 10000
#define VERSION_MS 60000
#define SLOW_PAUSE_MS 60000 /* before a try that has timed out is repeated */

struct image_watch {
    struct ready_config config;
    struct docker *docker;
    struct docker_ready check;
    struct docker_pull pull;
    struct upgrade_image image;
    char tag[RUNTIME_TARGET_MAX];
    char disregarded_id[DOCKER_ID_MAX];
    char told_id[DOCKER_ID_MAX]; /* of the image about which the owner has heard last */
    bool is_checking, is_pulling, is_urgent;
    int64_t checked_ms, pulled_ms; /* zclock_mono() of the latest end; 0: none yet */
    struct fault pull_error;
    /* the command `version` */
    struct errand *errand;
    struct errand_result result;
    char line[ERRAND_LINE_MAX];
    char tried_id[DOCKER_ID_MAX];
    char outcome[ERRAND_LINE_MAX]; /* the end of the sentence about that image */
    bool cannot_run;
    int64_t repeat_at_ms; /* 0: the try has not timed out */
};

/* Sets the state and its text, and tells the owner if they have changed. */
__attribute__((format(printf, 3, 4))) static void set_state(struct image_watch *watch,
                                                            enum ready_state state,
                                                            const char *format, ...)
{
    char text[READY_TEXT_MAX];
    va_list list;
    va_start(list, format);
    (void)vsnprintf(text, sizeof text, format, list);
    va_end(list);
    bool is_new =
        strcmp(text, watch->image.text) != 0 || strcmp(watch->image.id, watch->told_id) != 0;
    memcpy(watch->told_id, watch->image.id, sizeof watch->told_id);
    watch->image.state = state;
    memcpy(watch->image.text, text, sizeof text);
    memcpy(watch->image.reason, text, sizeof text);
    if (is_new)
        watch->config.changed(watch->config.owner, state != READY_ABSENT && state != READY_UNFIT,
                              text);
}

/* --- an image that is here --- */

/* Reports the image that was found, with what its command `version` has shown. */
static void report_image(struct image_watch *watch)
{
    bool is_tried = strcmp(watch->tried_id, watch->image.id) == 0;
    enum ready_state state = is_tried && watch->cannot_run ? READY_UNFIT : READY_OK;
    set_state(watch, watch->errand ? READY_TESTING : state, "the image %s is on this host%.300s",
              watch->image.name, is_tried ? watch->outcome : "");
}

static void on_version_ended(void *owner, bool ok, const char *text)
{
    struct image_watch *watch = owner;
    watch->errand = NULL;
    watch->cannot_run =
        !ok && (phrase_is_in(watch->line, PHRASE_CANNOT_LOAD) || ready_lacks_loader(watch->line));
    if (watch->result.kind == ERRAND_TIMED_OUT)
        watch->repeat_at_ms = zclock_mono() + SLOW_PAUSE_MS;
    stranger_disarm_text(watch->line);
    if (ok)
        text_fit(watch->outcome, sizeof watch->outcome, " and runs here: %.99s", watch->line);
    else if (watch->cannot_run)
        text_fit(watch->outcome, sizeof watch->outcome, ", but does not run here: %s", watch->line);
    else
        text_fit(
            watch->outcome, sizeof watch->outcome,
            "; it could not be tried without the node's mounts: its command version %s%s%.150s",
            text, *watch->line ? "; it says: " : "", watch->line);
    watch->checked_ms = 0;
}

/* Starts the command `version` in the image that was found, without mounts and network. Without
 * the command `docker` or the name of the binary it stays untried: the switch needs neither. */
static void try_image(struct image_watch *watch)
{
    struct runtime_beside beside;
    struct fault ignored;
    memcpy(watch->tried_id, watch->image.id, sizeof watch->tried_id);
    watch->outcome[0] = watch->line[0] = '\0';
    watch->cannot_run = false;
    watch->repeat_at_ms = 0;
    if (!watch->config.driver_command(watch->config.owner, watch->image.id, &beside, &ignored))
        return;
    memcpy(beside.command, beside.confined, sizeof beside.command);
    binary_command_add_text(&beside, "version");
    char **argv = settings_words(beside.command, &ignored);
    const struct errand_config config = {
        .loop = watch->config.loop,
        .argv = argv,
        .timeout_ms = VERSION_MS,
        .dir = settings_text(watch->config.settings, SETTING_AGENT_DIR),
        .output = "upgrade.log",
        .as_agent = true,
        .owner = watch,
        .last = watch->line,
        .result = &watch->result,
        .done = on_version_ended};
    watch->errand = argv ? errand_run(&config, &ignored) : NULL;
    free(argv);
}

/* --- an image that is missing --- */

static void on_pull_progress(void *owner, int percent, const char *text)
{
    (void)owner, (void)percent, (void)text; /* the state says that it is being pulled */
}

static void on_pull_ended(void *owner, bool ok, const char *text)
{
    struct image_watch *watch = owner;
    watch->is_pulling = false;
    watch->pulled_ms = zclock_mono();
    watch->checked_ms = 0;
    (void)fault_set(&watch->pull_error, "%s",
                    ok ? "it is not there afterwards" : watch->pull.error);
    (void)text;
}

/* Pulls the plan's image if that is allowed and due, or else reports how to get an image. */
static void handle_missing_image(struct image_watch *watch)
{
    char name[SHELL_TEXT_MAX];
    int64_t pause_ms = watch->is_urgent ? URGENT_PULL_MS : PULL_MS;
    bool is_due = watch->pulled_ms == 0 || zclock_mono() - watch->pulled_ms >= pause_ms;
    if (*watch->image.planned && watch->config.download && is_due && !watch->is_pulling) {
        watch->is_pulling = true;
        docker_pull(&watch->pull);
    }
    if (!*watch->image.planned)
        set_state(watch, READY_ABSENT,
                  "the image %s is not on this host; give yours that tag, or run `stagger upgrade "
                  "prepare --name %s --image IMAGE`",
                  watch->tag, shell_quote_word(watch->image.upgrade, name));
    else if (*watch->pull_error.text)
        set_state(watch, READY_ABSENT, "the plan's image %s could not be pulled: %.250s",
                  watch->image.planned, watch->pull_error.text);
    else if (watch->is_pulling)
        set_state(watch, READY_FETCHING, "the plan's image %s is being pulled",
                  watch->image.planned);
    else
        set_state(watch, READY_ABSENT,
                  "the plan's image %s is not on this host; `stagger upgrade prepare` pulls it, "
                  "and so does the agent with process.download = yes",
                  watch->image.planned);
    if (!*watch->image.planned)
        text_fit(watch->image.reason, sizeof watch->image.reason,
                 "the image %s is not on this host", watch->tag);
    else if (!*watch->pull_error.text && !watch->is_pulling)
        text_fit(watch->image.reason, sizeof watch->image.reason,
                 "the plan's image %s is not on this host, and the agent pulls it only with "
                 "process.download = yes",
                 watch->image.planned);
}

/* --- the check --- */

/* Starts checking the container, and whether the image `name` is here. */
static void start_check(struct image_watch *watch, const char *name)
{
    if (!watch->check.inside.given) /* the driver can have learned it since */
        docker_inside_load_command(&watch->check.inside, NULL);
    watch->is_checking = true;
    docker_ready(&watch->check, name);
}

/* Records the result of a check. If the tag is missing or disregarded, it first checks the plan's
 * image. */
static void on_checked(void *owner, bool ok, const char *text)
{
    struct image_watch *watch = owner;
    const char *id = watch->check.look.seen.image; /* NULL: the check did not get as far */
    bool is_missing = id && !*id;
    bool is_useless = is_missing || (id && strcmp(id, watch->disregarded_id) == 0);
    if (is_useless && *watch->image.planned && strcmp(watch->check.target, watch->tag) == 0) {
        start_check(watch, watch->image.planned);
        return;
    }
    watch->is_checking = false;
    watch->checked_ms = zclock_mono();
    watch->image.is_container_fit = ok || is_missing;
    snprintf(watch->image.id, sizeof watch->image.id, "%s", id ? id : "");
    text_fit(watch->image.name, sizeof watch->image.name, "%s", watch->check.target);
    watch->image.is_tag = strcmp(watch->check.target, watch->tag) == 0;
    bool needs_try = strcmp(watch->tried_id, watch->image.id) != 0 ||
                     (watch->repeat_at_ms > 0 && zclock_mono() >= watch->repeat_at_ms);
    if (ok && !watch->errand && !watch->is_urgent && needs_try)
        try_image(watch);
    if (ok)
        report_image(watch);
    else if (is_missing)
        handle_missing_image(watch);
    else
        set_state(watch, READY_UNFIT, "%s", text);
}

/* Ends all that is in progress, and forgets what was found. */
static void reset_watch(struct image_watch *watch)
{
    docker_ready_end(&watch->check);
    docker_pull_end(&watch->pull);
    errand_cancel(&watch->errand);
    watch->image = (struct upgrade_image){.state = READY_NOTHING};
    watch->is_checking = watch->is_pulling = false;
    watch->checked_ms = watch->pulled_ms = 0;
    watch->tried_id[0] = watch->pull_error.text[0] = '\0';
}

void image_watch_poll(struct image_watch *watch, const char *name, const char *info, bool is_urgent)
{
    char planned[RUNTIME_TARGET_MAX];
    (void)plan_image_find(info, plan_info_get_platform(), planned);
    /* The chain forgets the info at the height, and older nodes do not write it into their file. */
    if (!*info && strcmp(name, watch->image.upgrade) == 0)
        memcpy(planned, watch->image.planned, sizeof planned);
    image_watch_poll_image(watch, name, planned, is_urgent);
}

void image_watch_poll_image(struct image_watch *watch, const char *name, const char *planned,
                            bool is_urgent)
{
    if (strcmp(name, watch->image.upgrade) != 0 || strcmp(planned, watch->image.planned) != 0) {
        reset_watch(watch);
        snprintf(watch->image.upgrade, sizeof watch->image.upgrade, "%s", name);
        snprintf(watch->image.planned, sizeof watch->image.planned, "%s", planned);
        binary_command_name_upgrade_image(watch->config.settings, name, watch->tag,
                                          sizeof watch->tag);
    }
    watch->is_urgent = is_urgent;
    int64_t pause_ms = is_urgent || watch->image.state != READY_OK ? WAITING_MS : CALM_MS;
    if (*name && !watch->is_checking &&
        (watch->checked_ms == 0 || zclock_mono() - watch->checked_ms >= pause_ms))
        start_check(watch, watch->tag);
}

bool image_watch_look_again(struct image_watch *watch)
{
    const bool lacks_image =
        watch->image.state == READY_ABSENT || watch->image.state == READY_UNFIT;
    if (lacks_image && !watch->is_checking && zclock_mono() - watch->checked_ms >= FRESH_MS)
        start_check(watch, watch->tag);
    return lacks_image && watch->is_checking;
}

void image_watch_disregard_tag(struct image_watch *watch, const char *id)
{
    snprintf(watch->disregarded_id, sizeof watch->disregarded_id, "%s", id);
}

const struct upgrade_image *image_watch_get(const struct image_watch *watch)
{
    return &watch->image;
}

/* --- creation and destruction --- */

/* Prepares the check of the container, which needs to know how a node is started inside it. */
static void init_check(struct image_watch *watch)
{
    const struct settings *settings = watch->config.settings;
    const char *name = settings_text(settings, SETTING_DOCKER_CONTAINER);
    const char *start = settings_text(settings, SETTING_DOCKER_START);
    char **words = start ? settings_words(start, NULL) : NULL;
    watch->check =
        (struct docker_ready){.docker = watch->docker,
                              .name = name,
                              .inside = {.docker = watch->docker,
                                         .name = name,
                                         .folder = settings_text(settings, SETTING_AGENT_DIR)},
                              .owner = watch,
                              .done = on_checked};
    docker_inside_load_command(&watch->check.inside, words);
    free(words);
}

struct image_watch *image_watch_create(const struct ready_config *config, struct fault *fault)
{
    const struct settings *settings = config->settings;
    bool download = config->download;
    if (!runtime_settings_good(settings, fault) ||
        !ready_read_download_setting(settings, &download, fault))
        return NULL;
    struct docker *docker =
        docker_create(config->loop, settings_text(settings, SETTING_DOCKER_SOCKET), 0, fault);
    if (!docker)
        return NULL;
    struct image_watch *watch = calloc(1, sizeof *watch);
    assert(watch);
    watch->config = *config;
    watch->config.download = download;
    watch->docker = docker;
    watch->pull = (struct docker_pull){.docker = docker,
                                       .image = watch->image.planned,
                                       .owner = watch,
                                       .say = on_pull_progress,
                                       .done = on_pull_ended};
    init_check(watch);
    return watch;
}

void image_watch_destroy(struct image_watch **watch)
{
    if (!*watch)
        return;
    reset_watch(*watch);
    docker_inside_clear(&(*watch)->check.inside);
    docker_destroy(&(*watch)->docker);
    free(*watch);
    *watch = NULL;
}
