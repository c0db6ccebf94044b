#include "node/home/upgrade_info.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "proto/base/input.h"
#include "proto/base/stranger.h"

#define INFO_MAX ((size_t)1 << 20)
#define ZERO_TIME "0001-01-01T00:00:00Z" /* Go's zero time */
#define DATA "data"
#define CURRENT "cosmovisor/current"

static void join_home_path(const char *home, const char *place, char path[COSMOVISOR_PATH_MAX])
{
    snprintf(path, COSMOVISOR_PATH_MAX, "%s/%s", home, place);
}

/* Returns the JSON in the file `place`, relative to the home; NULL if it cannot be read. */
static json_t *load_json(const char *home, const char *place)
{
    char path[COSMOVISOR_PATH_MAX], error[INPUT_ERROR_MAX], *text;
    size_t size;
    join_home_path(home, place, path);
    if (!input_text(path, INFO_MAX, true, &text, &size, error))
        return NULL;
    json_t *info = json_loadb(text, size, 0, NULL);
    free(text);
    return info;
}

/* Reads the name and height from the upgrade-info.json at `place`. The height is 0 if there is no
 * valid plan. */
static struct height_plan read_plan(const char *home, const char *place)
{
    struct height_plan plan = {.height = 0};
    json_t *info = load_json(home, place);
    const char *name = json_string_value(json_object_get(info, "name"));
    json_int_t height = json_integer_value(json_object_get(info, "height"));
    if (name && *name && strlen(name) < sizeof plan.name && height > 0) {
        snprintf(plan.name, sizeof plan.name, "%s", name);
        stranger_disarm_text(plan.name); /* as the chain's plan of that name is */
        plan.height = (uint64_t)height;
    }
    json_decref(info);
    return plan;
}

/* Returns why this JSON is no plan for Cosmos SDK and cosmovisor, or NULL if it is one. */
static const char *find_plan_flaw(const json_t *plan)
{
    const char *name = json_string_value(json_object_get(plan, "name"));
    if (!name || !*name || strlen(name) >= HEIGHT_NAME_MAX)
        return "it needs a \"name\"";
    return json_integer_value(json_object_get(plan, "height")) > 0
               ? NULL
               : "its \"height\" must be a number above 0, without quotation marks";
}

/* Checks the file `name` of data/, which holds one plan or a list of them. One that is missing,
 * empty or has no keys asks for nothing. */
static bool check_plan_file(const struct cosmovisor *tree, const char *name, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX], error[INPUT_ERROR_MAX], *text;
    json_error_t syntax;
    size_t size;
    snprintf(path, sizeof path, "%s/" DATA "/%s", tree->home, name);
    if (!disk_allows(path, R_OK))
        return true;
    if (!input_text(path, INFO_MAX, true, &text, &size, error))
        return fault_set(fault, "%.200s cannot be read: %.150s", path, error);
    json_t *json = json_loadb(text, size, 0, &syntax);
    const char *flaw = json_object_size(json) > 0 ? find_plan_flaw(json) : NULL;
    bool is_json = json || text[strspn(text, " \t\r\n")] == '\0';
    for (size_t i = 0; !flaw && i < json_array_size(json); i++)
        flaw = find_plan_flaw(json_array_get(json, i));
    json_decref(json);
    free(text);
    if (!is_json)
        return fault_set(fault, "%.200s is ignored: it is not JSON at line %d, column %d", path,
                         syntax.line, syntax.column);
    return !flaw || fault_set(fault, "%.200s is ignored: %s", path, flaw);
}

bool upgrade_info_check_readable(const struct cosmovisor *tree, struct fault *fault)
{
    return check_plan_file(tree, UPGRADE_INFO_FILE, fault) &&
           check_plan_file(tree, UPGRADE_INFO_BATCH_FILE, fault);
}

void upgrade_info_renew_watch(const struct cosmovisor *tree, struct watch *watch)
{
    char folder[COSMOVISOR_PATH_MAX];
    join_home_path(tree->home, DATA, folder);
    watch_renew(watch, folder);
}

bool upgrade_info_is_elsewhere(const struct cosmovisor *tree)
{
    char config[COSMOVISOR_PATH_MAX], state[COSMOVISOR_PATH_MAX];
    join_home_path(tree->home, "config", config);
    join_home_path(tree->home, DATA "/application.db", state);
    return access(config, F_OK) != 0 && access(state, F_OK) != 0;
}

struct height_plan upgrade_info_read_plan(const char *home)
{
    return read_plan(home, DATA "/" UPGRADE_INFO_FILE);
}

struct height_plan upgrade_info_read_pending(const struct cosmovisor *tree)
{
    static const struct height_plan nothing = {.height = 0};
    struct height_plan plan = upgrade_info_read_plan(tree->home);
    if (plan.height == 0 || cosmovisor_is_current(tree, plan.name))
        return nothing;
    struct height_plan known = read_plan(tree->home, CURRENT "/" UPGRADE_INFO_FILE);
    return known.height == plan.height && strcasecmp(known.name, plan.name) == 0 ? nothing : plan;
}

struct height_plan upgrade_info_read_installed(const struct cosmovisor *tree)
{
    static const struct height_plan nothing = {.height = 0};
    struct height_plan plan = read_plan(tree->home, CURRENT "/" UPGRADE_INFO_FILE);
    return plan.height > 0 && cosmovisor_is_current(tree, plan.name) ? plan : nothing;
}

/* Returns the upgrade plan in the upgrade-info.json of a version's folder; its height is 0 if there
 * is none. A version that has replaced another without a new plan has the same plan as that one. */
static struct height_plan read_version_plan(const struct cosmovisor *tree, const char *version)
{
    char folder[COSMOVISOR_FOLDER_MAX], path[COSMOVISOR_PATH_MAX];
    if (!cosmovisor_binary(tree, version, path, NULL) || !cosmovisor_folder(tree, version, folder))
        return (struct height_plan){.height = 0};
    snprintf(path, sizeof path, "cosmovisor/%s/" UPGRADE_INFO_FILE, folder);
    return read_plan(tree->home, path);
}

bool upgrade_info_is_version_outdated(const struct cosmovisor *tree, const char *version,
                                      struct height_plan *since)
{
    *since = read_plan(tree->home, CURRENT "/" UPGRADE_INFO_FILE);
    bool done = since->height > 0 &&
                strcasecmp(read_version_plan(tree, since->name).name, since->name) == 0;
    if (!done || strcasecmp(version, since->name) == 0 || cosmovisor_is_current(tree, version))
        return false;
    uint64_t height = read_version_plan(tree, version).height;
    return height > 0 ? height < since->height : strcmp(version, COSMOVISOR_GENESIS) == 0;
}

void upgrade_info_read_info_field(const struct cosmovisor *tree, char *info, size_t room)
{
    json_t *object = load_json(tree->home, DATA "/" UPGRADE_INFO_FILE);
    const char *found = json_string_value(json_object_get(object, "info"));
    snprintf(info, room, "%s", found && strlen(found) < room ? found : "");
    json_decref(object);
}

/* Writes `info` to the file `name` in the folder `place` of the home. Takes the reference to
 * `info`. */
static bool write_json(const struct cosmovisor *tree, const char *place, const char *name,
                       json_t *info, struct fault *fault)
{
    char folder[COSMOVISOR_PATH_MAX];
    join_home_path(tree->home, place, folder);
    char *text = json_dumps(info, JSON_COMPACT);
    int OPENED fd = disk_folder(folder, fault);
    bool good = text
                    ? fd >= 0 && (file_put(fd, name, text, strlen(text), true, fault) == FILE_PUT ||
                                  fault_within(fault, name) || fault_within(fault, folder))
                    : fault_set(fault, "the plan's name is not text");
    json_decref(info);
    free(text);
    return good;
}

/* The present file must stay until its block is stored, because the new binary takes its store
 * upgrades from it. The batch file keeps only plans that are still to come, as cosmovisor does:
 * there a past plan would block those after it. */
void upgrade_info_advance_batch(const struct cosmovisor *tree, uint64_t stored)
{
    json_t *list = load_json(tree->home, DATA "/" UPGRADE_INFO_BATCH_FILE);
    if (!list)
        return;
    json_t *next = NULL, *left = json_array(), *at;
    json_int_t first = 0, noted = (json_int_t)upgrade_info_read_plan(tree->home).height;
    struct fault unused; /* it is tried again */
    size_t i;
    json_array_foreach(list, i, at)
    {
        json_int_t height = json_integer_value(json_object_get(at, "height"));
        if (height > 0 && (uint64_t)height > stored && (!next || height < first)) {
            next = at;
            first = height;
        }
    }
    if (next && upgrade_info_read_pending(tree).height == 0 && (uint64_t)noted < stored &&
        write_json(tree, DATA, UPGRADE_INFO_FILE, json_incref(next), &unused))
        noted = first;
    json_array_foreach(list, i, at)
    {
        json_int_t height = json_integer_value(json_object_get(at, "height"));
        if (height != noted && (height <= 0 || (uint64_t)height > stored))
            (void)json_array_append(left, at);
    }
    if (json_array_size(left) < json_array_size(list))
        (void)!write_json(tree, DATA, UPGRADE_INFO_BATCH_FILE, json_incref(left), &unused);
    json_decref(left);
    json_decref(list);
}

bool upgrade_info_mark_handled(const struct cosmovisor *tree, struct fault *fault)
{
    json_t *info = load_json(tree->home, DATA "/" UPGRADE_INFO_FILE);
    return !info || write_json(tree, CURRENT, UPGRADE_INFO_FILE, info, fault);
}

bool upgrade_info_write_plan(const struct cosmovisor *tree, const struct height_plan *plan,
                             const char *info, struct fault *fault)
{
    char folder[COSMOVISOR_PATH_MAX];
    join_home_path(tree->home, DATA, folder);
    (void)mkdir(folder, 0700); /* a failure shows when the file is written */
    return write_json(tree, DATA, UPGRADE_INFO_FILE,
                      json_pack("{s:s, s:s, s:I, s:o*}", "name", plan->name, "time", ZERO_TIME,
                                "height", (json_int_t)plan->height, "info",
                                *info ? json_string(info) : NULL),
                      fault);
}
