/* Interprets the resources of a KIRA plan: what each is, and whether it can be trusted
 * (resource.h). */
#include "node/binary/resource.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "node/docker/compose.h"
#include "node/runtime/runtime.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"
/* --- the use of each resource --- */
#include "node/base/name_text.h"
#include "node/base/shell.h"
#include "proto/base/word.h"

static const char *const uses[] = {
    [RESOURCE_PROGRAM] = "program", [RESOURCE_SERVICE] = "service", [RESOURCE_IGNORED] = "ignored"};

/* The resource ids that public plans of KIRA and KIP_65 use. */
static const struct {
    const char *id;
    enum resource_use use;
} known[] = {{"sekai", RESOURCE_PROGRAM},     {"sekaid", RESOURCE_PROGRAM},
             {"chain", RESOURCE_PROGRAM},     {"kira", RESOURCE_SERVICE},
             {"infra", RESOURCE_SERVICE},     {"interx", RESOURCE_SERVICE},
             {"frontend", RESOURCE_SERVICE},  {"kira-base", RESOURCE_SERVICE},
             {"base-image", RESOURCE_SERVICE}};

struct pair {
    char id[64], way[SERVICE_WAY_MAX];
    enum resource_use use;
};

/* Returns whether the text is "container NAME" or the path of a command. */
static bool is_install_method(const char *text)
{
    char name[SERVICE_WAY_MAX];
    int size = 0;
    if (sscanf(text, "container %128[A-Za-z0-9_.-]%n", name, &size) == 1 && size > 0)
        return !text[size];
    return *text == '/' && !strpbrk(text, " \t");
}

/* Parses the next "id: use" of upgrade.resources, and advances *at. Returns false if it is not
 * valid. */
static bool parse_next_pair(const char **at, struct pair *pair)
{
    int size = 0;
    if (sscanf(*at, " %63[^:, ] : %255[^,]%n", pair->id, pair->way, &size) != 2 || size == 0)
        return false;
    *at += size;
    if (**at == ',')
        (*at)++;
    else if (**at)
        return false;
    (void)text_trim(pair->way);
    for (pair->use = RESOURCE_PROGRAM; pair->use < RESOURCE_MANAGED_SERVICE; pair->use++)
        if (strcmp(uses[pair->use], pair->way) == 0)
            return true;
    return is_install_method(pair->way);
}

/* Returns what the plan's resource `id` is, by upgrade.resources or else by the well-known ids.
 * `way` receives the setting's text for it, such as "container NAME", and is left unset if the
 * setting has none. */
static enum resource_use find_resource_use(const struct settings *settings, const char *id,
                                           char way[SERVICE_WAY_MAX])
{
    const char *at = settings_text(settings, SETTING_UPGRADE_RESOURCES);
    struct pair pair;
    while (at && parse_next_pair(&at, &pair))
        if (strcasecmp(pair.id, id) == 0) {
            memcpy(way, pair.way, sizeof pair.way);
            return pair.use;
        }
    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        if (strcasecmp(known[i].id, id) == 0)
            return known[i].use;
    return RESOURCE_UNKNOWN;
}

enum resource_use resource_use(const struct settings *settings, const char *id)
{
    char way[SERVICE_WAY_MAX];
    return find_resource_use(settings, id, way);
}

const char *resource_list_ids(const struct query_plan *plan, const struct settings *settings,
                              enum resource_use use, char text[FAULT_MAX])
{
    size_t used = 0;
    text[0] = '\0';
    for (uint32_t i = 0; i < plan->resource_count && used < FAULT_MAX; i++)
        if (resource_use(settings, plan->resources[i].id) == use)
            used += (size_t)snprintf(text + used, FAULT_MAX - used, "%s%s", used ? ", " : "",
                                     plan->resources[i].id);
    return text;
}

/* --- checksums --- */

/* Writes the checksum as "KIND:HEX" in lower case. Returns false if the text is not a checksum. */
static bool normalize_checksum(const char *text, char out[RESOURCE_CHECKSUM_MAX])
{
    struct plan_info_source source = {.url = ""};
    bool good = plan_info_set_checksum(text, &source, NULL);
    snprintf(out, RESOURCE_CHECKSUM_MAX, "%s%s%s", source.kind, good ? ":" : "", source.checksum);
    return good;
}

/* Returns whether `own`, the value of upgrade.checksum, is "none", which accepts a binary without a
 * checksum. */
static bool is_checksum_waived(const char *own)
{
    return own && strcasecmp(own, "none") == 0;
}

bool resource_settings_good(const struct settings *settings, struct fault *fault)
{
    const char *at = settings_text(settings, SETTING_UPGRADE_RESOURCES);
    const char *own = settings_text(settings, SETTING_UPGRADE_CHECKSUM);
    char checksum[RESOURCE_CHECKSUM_MAX];
    struct pair pair;
    while (at && *at)
        if (!parse_next_pair(&at, &pair))
            return settings_refuse(settings, SETTING_UPGRADE_RESOURCES, fault,
                                   "expected ID: program, service, ignored, container NAME or the "
                                   "path of a command, with commas between them, such as "
                                   "sekai-node: program, proxy: container sekin-proxy-1");
    return !own || is_checksum_waived(own) || normalize_checksum(own, checksum) ||
           settings_refuse(settings, SETTING_UPGRADE_CHECKSUM, fault,
                           "expected sha256: and 64 hex digits, the 40 of a commit, or none");
}

bool resource_check_install_methods(const struct settings *settings, struct fault *fault)
{
    const char *at = settings_text(settings, SETTING_UPGRADE_RESOURCES);
    const char *socket = settings_text(settings, SETTING_DOCKER_SOCKET);
    struct pair pair;
    while (at && parse_next_pair(&at, &pair)) {
        if (pair.use != RESOURCE_MANAGED_SERVICE ||
            (services_check_install_method(pair.way, fault) &&
             (!compose_is_install_method(pair.way) ||
              compose_check_container(pair.way, socket, fault))))
            continue;
        const struct fault why = *fault;
        return settings_refuse(settings, SETTING_UPGRADE_RESOURCES, fault, "%.60s: %.300s", pair.id,
                               why.text);
    }
    return true;
}

/* --- the form of a URL --- */

/* Returns whether the URL is that of a git repository, as "https://github.com/KiraCore/sekai"
 * is. */
static bool is_repository(const char *url)
{
    static const char *const hosts[] = {"https://github.com/", "https://gitlab.com/",
                                        "https://codeberg.org/", "https://bitbucket.org/"};
    for (size_t i = 0; i < sizeof hosts / sizeof *hosts; i++) {
        if (!word_has_prefix(url, hosts[i]))
            continue;
        const char *path = url + strlen(hosts[i]);
        size_t owner = strcspn(path, "/"), name = path[owner] ? strcspn(path + owner + 1, "/") : 0;
        return name > 0 && strlen(path) <= owner + 1 + name + 1;
    }
    const char *ending = strrchr(url, '.');
    return (ending && strcasecmp(ending, ".git") == 0) || word_has_prefix(url, "git@") ||
           word_has_prefix(url, "git:") || word_has_prefix(url, "github.com/") ||
           word_has_prefix(url, "ssh://");
}

enum resource_form resource_classify_url(const char *url)
{
    if (!*url)
        return RESOURCE_NOWHERE;
    if (is_repository(url))
        return RESOURCE_SOURCES;
    if (strstr(url, "://"))
        return RESOURCE_FILE;
    return strchr(url, ':') || strchr(url, '@') ? RESOURCE_IMAGE : RESOURCE_NOWHERE;
}

/* --- whether a resource can be used --- */

/* Sets found->checksum from the plan, or else from upgrade.checksum. Fails without one, unless
 * the operator has waived it. Sources need a commit, because a branch or tag can be moved. */
static bool choose_checksum(const struct query_resource *from, const struct settings *settings,
                            struct resource *found, struct fault *fault)
{
    const char *own = settings_text(settings, SETTING_UPGRADE_CHECKSUM);
    bool sources = found->form == RESOURCE_SOURCES;
    const char *const words[] = {sources ? from->version : "", from->checksum, own ? own : ""};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (normalize_checksum(words[i], found->checksum) &&
            (!sources || word_has_prefix(found->checksum, "sha1:")))
            return true;
    found->checksum[0] = '\0';
    if (is_checksum_waived(own))
        return true;
    found->has_advice = true;
    if (sources)
        return fault_set(fault,
                         "the plan's resource %.40s has sources at \"%.40s\", which can change: "
                         "run `stagger upgrade prepare` with --checksum and the commit that you "
                         "trust, or set upgrade.checksum for the agent; none accepts any",
                         from->id, from->version);
    return fault_set(fault,
                     "the plan's resource %.40s has %s%.40s%s, so a wrong download would not be "
                     "noticed: run `stagger upgrade prepare` with --checksum and one that you "
                     "trust, or set upgrade.checksum for the agent; none accepts any",
                     from->id, *from->checksum ? "the checksum \"" : "no checksum", from->checksum,
                     *from->checksum ? "\", which is not one" : "");
}

/* Makes the image's name include its digest, as in name@sha256:..., unless the checksum is
 * waived. Fails if the digest does not fit. */
static bool pin_image_digest(const struct query_resource *from, const struct settings *settings,
                             struct resource *found, struct fault *fault)
{
    size_t name = strcspn(from->url, "@");
    if (from->url[name])
        return true;
    if (!choose_checksum(from, settings, found, fault))
        return false;
    const char *tag = strrchr(from->url, ':');
    if (tag && !strchr(tag, '/'))
        name = (size_t)(tag - from->url);
    if (!*found->checksum)
        return true;
    int length =
        snprintf(found->url, sizeof found->url, "%.*s@%s", (int)name, from->url, found->checksum);
    found->has_advice = (size_t)length >= sizeof found->url;
    return !found->has_advice ||
           fault_set(fault,
                     "the plan's resource %.40s has an image whose name is too long: get it "
                     "elsewhere, and pass it to `stagger upgrade prepare` with --image IMAGE",
                     from->id);
}

/* Returns whether upgrade.build is set and, if the result must be an image, is a `docker build`. No
 * other command may build an image: access to the Docker Engine equals root, and sources are
 * untrusted. */
static bool can_build_sources(const struct settings *settings, bool uses_images)
{
    const char *build = settings_text(settings, SETTING_UPGRADE_BUILD);
    return build && (!uses_images || word_has_prefix(build, RESOURCE_DOCKER_BUILD));
}

/* Fills `found` from the plan's resource, and returns whether it suits the driver and can be
 * verified. If it is the wrong kind for the driver, the fault ends with `bring`, the command with
 * which operators supply their own binary. */
static bool accept_resource(const struct query_resource *from, const struct settings *settings,
                            const char *bring, struct resource *found, struct fault *fault)
{
    bool uses_images = runtime_driver(settings)->takes_image;
    struct plan_info_source source;
    *found = (struct resource){.form = resource_classify_url(from->url)};
    found->has_advice = text_is_cut(from->url, sizeof from->url);
    if (found->has_advice)
        return fault_set(
            fault,
            "the plan's resource %.40s has a URL of more than %zu bytes, which is not supported: "
            "get it elsewhere, and pass it to `stagger upgrade prepare` with --%s",
            from->id, sizeof from->url - 1, uses_images ? "image IMAGE" : "file FILE");
    snprintf(found->url, sizeof found->url, "%s", from->url);
    snprintf(found->version, sizeof found->version, "%s", from->version);
    if (found->form == RESOURCE_IMAGE && uses_images)
        return pin_image_digest(from, settings, found, fault);
    if (found->form == RESOURCE_FILE && !uses_images)
        return (plan_info_parse_address(from->url, &source, fault) ||
                fault_within(fault, from->id)) &&
               choose_checksum(from, settings, found, fault);
    if (found->form == RESOURCE_SOURCES && can_build_sources(settings, uses_images))
        return choose_checksum(from, settings, found, fault);
    static const char *const forms[] = {
        [RESOURCE_NOWHERE] = "no URL: get it elsewhere",
        [RESOURCE_FILE] = "a binary and not an image: get the image elsewhere",
        [RESOURCE_SOURCES] = "sources: set upgrade.build, or build them",
        [RESOURCE_IMAGE] = "a container image and not a binary: get the binary elsewhere"};
    bool built = found->form == RESOURCE_SOURCES && uses_images;
    found->has_advice = runtime_driver(settings)->starts;
    return fault_set(fault, "the plan's resource %.40s (%.120s) has %s, and %s", from->id,
                     plan_info_redact_url(from->url).text,
                     built ? "sources: set upgrade.build = " RESOURCE_DOCKER_BUILD
                             ", or build the image"
                           : forms[found->form],
                     bring);
}

bool resource_find_binary(const struct query_plan *plan, const struct settings *settings,
                          struct resource *found, struct fault *fault)
{
    char unknown[FAULT_MAX], bring[FAULT_MAX], name[SHELL_TEXT_MAX];
    bool named = false;
    if (runtime_driver(settings)->starts)
        text_fit(bring, sizeof bring, "`stagger upgrade prepare --name %s %s`",
                 shell_quote_word(plan->name, name),
                 runtime_driver(settings)->takes_image ? "--image IMAGE" : "--file FILE");
    else
        text_fit(bring, sizeof bring, "install %s by hand", name_shorten(plan->name).text);
    *found = (struct resource){.form = RESOURCE_NOWHERE};
    for (uint32_t i = 0; i < plan->resource_count; i++) {
        struct resource other;
        struct fault why;
        if (resource_use(settings, plan->resources[i].id) != RESOURCE_PROGRAM)
            continue;
        bool good =
            accept_resource(&plan->resources[i], settings, bring, &other, named ? &why : fault);
        if (good || !named)
            *found = other;
        if (good)
            return true;
        named = true;
    }
    if (named)
        return false;
    resource_list_ids(plan, settings, RESOURCE_UNKNOWN, unknown);
    found->has_advice = runtime_driver(settings)->starts;
    return fault_set(fault, "the plan has no binary for the node: %s%s%.100s", bring,
                     *unknown ? "; if it is one of these, set upgrade.resources: " : "", unknown);
}

const char *resource_explain_lack(const struct resource *found, const struct settings *settings)
{
    bool uses_images = runtime_driver(settings)->takes_image;
    if (found->form == RESOURCE_NOWHERE || !*found->url)
        return "the plan has no download for it";
    if (found->form == RESOURCE_FILE && uses_images)
        return "the plan has a binary, and this node needs an image";
    if (found->form == RESOURCE_IMAGE && !uses_images)
        return "the plan has an image, and this node needs a binary";
    if (found->form == RESOURCE_SOURCES && !can_build_sources(settings, uses_images))
        return "the plan has only sources, which the agent builds if you set upgrade.build";
    return "the plan's download cannot be verified, unless you set upgrade.checksum";
}

/* --- other services that are upgraded with the node --- */

/* Writes the image's name, with its digest if the plan has one. Writes "" if the resource is not
 * a valid image. */
static void format_service_image(const struct query_resource *from, char image[SERVICE_WAY_MAX])
{
    static const char legal[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_./:@";
    char checksum[RESOURCE_CHECKSUM_MAX];
    bool digest = normalize_checksum(from->checksum, checksum) &&
                  word_has_prefix(checksum, "sha256:") && !strchr(from->url, '@');
    *image = '\0';
    if (resource_classify_url(from->url) == RESOURCE_IMAGE && strlen(from->url) <= 180 &&
        from->url[strspn(from->url, legal)] == '\0')
        snprintf(image, SERVICE_WAY_MAX, "%.180s%s%.72s", from->url, digest ? "@" : "",
                 digest ? checksum : "");
}

/* Decides whether upgrade.build builds the service, and from which commit. Only the plan's
 * checksum counts: upgrade.checksum is for the node's binary, though `none` applies to all. */
static void choose_service_commit(const struct query_resource *from,
                                  const struct settings *settings, struct service *service)
{
    const char *const words[] = {from->version, from->checksum};
    char checksum[RESOURCE_CHECKSUM_MAX] = "";
    bool sources =
        resource_classify_url(from->url) == RESOURCE_SOURCES && can_build_sources(settings, true);
    service->built =
        sources && is_checksum_waived(settings_text(settings, SETTING_UPGRADE_CHECKSUM));
    service->commit[0] = '\0';
    for (size_t i = 0; sources && i < sizeof words / sizeof *words; i++)
        if (!*service->commit && normalize_checksum(words[i], checksum) &&
            word_has_prefix(checksum, "sha1:")) {
            snprintf(service->commit, sizeof service->commit, "%.79s", checksum);
            service->built = true;
        }
}

void resource_list_managed_services(const struct query_plan *plan, const struct query_plan *current,
                                    const struct settings *settings, struct services_plan *found)
{
    found->count = 0;
    for (uint32_t i = 0; i < plan->resource_count; i++) {
        struct service *service = &found->list[found->count];
        service->wanted = &plan->resources[i];
        service->before = NULL;
        if (find_resource_use(settings, service->wanted->id, service->way) !=
            RESOURCE_MANAGED_SERVICE)
            continue;
        format_service_image(service->wanted, service->image);
        choose_service_commit(service->wanted, settings, service);
        for (uint32_t j = 0; j < current->resource_count; j++)
            if (strcmp(current->resources[j].id, service->wanted->id) == 0)
                service->before = &current->resources[j];
        found->count++;
    }
}

/* --- conversion to a source --- */

struct fetch_source resource_to_fetch_source(const struct resource *program, const char *trouble)
{
    return (struct fetch_source){
        .info = "",
        .url = *program->url ? program->url : NULL,
        .checksum = program->checksum,
        .version = program->form == RESOURCE_SOURCES ? program->version : NULL,
        .trouble = trouble,
    };
}
