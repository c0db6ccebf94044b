/* Reads the section [group] of the settings, and finds what is wrong or doubtful in it. */
#include "node/group/list.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "node/base/filter.h"
#include "node/driver/driver.h"
#include "node/home/cosmovisor.h"
#include "proto/base/input.h"

#define KILL_MS 1000 /* from SIGKILL to the end of the node */
#define SYSTEMCTL_MS 10000
#define SECOND_MS 1000

_Static_assert(SETTINGS_LIST_MAX <= GROUP_MEMBERS_MAX, "every list of members fits");

/* --- the members --- */

static int compare_urls(const void *one, const void *other)
{
    const struct rpc_url *a = one, *b = other;
    return strcasecmp(a->text, b->text);
}

/* Returns whether the URL leads to whichever host uses it. */
static bool is_local(const struct rpc_url *url)
{
    static const char *const hosts[] = {"localhost", "[::1]", "0.0.0.0", "[::]"};
    const char *host = strstr(url->text, "://") + strlen("://");
    for (size_t i = 0; i < sizeof hosts / sizeof *hosts; i++)
        if (strncasecmp(host, hosts[i], strlen(hosts[i])) == 0 &&
            strchr(":/", host[strlen(hosts[i])]))
            return true;
    return strncmp(host, "127.", strlen("127.")) == 0;
}

static bool parse_url(const struct settings *settings, enum setting setting, const char *text,
                      struct rpc_url *url, struct fault *fault)
{
    struct fault why;
    return rpc_url_parse(text, url, &why) ||
           settings_refuse(settings, setting, fault, "%s", why.text);
}

static bool read_members(const struct settings *settings, struct group_list *list,
                         struct fault *fault)
{
    const char *items[SETTINGS_LIST_MAX];
    uint32_t count = settings_list(settings, SETTING_GROUP_MEMBERS, items);
    for (uint32_t i = 0; i < count; i++)
        if (!parse_url(settings, SETTING_GROUP_MEMBERS, items[i], &list->urls[i], fault))
            return false;
    qsort(list->urls, count, sizeof *list->urls, compare_urls);
    list->terms = group_make_terms(count, (uint32_t)settings_whole(settings, SETTING_GROUP_KEEP),
                                   settings_ms(settings, SETTING_GROUP_SLOT),
                                   settings_ms(settings, SETTING_GROUP_TRIAL));
    for (uint32_t i = 1; i < count; i++) {
        const struct rpc_url *before = &list->urls[i - 1], *url = &list->urls[i];
        if (compare_urls(before, url) == 0)
            return settings_refuse(settings, SETTING_GROUP_MEMBERS, fault, "%.200s is listed twice",
                                   url->shown);
        if (is_local(before) != is_local(url))
            return settings_refuse(
                settings, SETTING_GROUP_MEMBERS, fault,
                "%.200s means a different node on each host; all hosts need the same list, so "
                "write the address at which the other members reach this node",
                is_local(url) ? url->shown : before->shown);
    }
    return true;
}

static bool read_validators(const struct settings *settings, struct group_list *list,
                            struct fault *fault)
{
    const char *items[SETTINGS_LIST_MAX];
    uint32_t count = settings_list(settings, SETTING_GROUP_VALIDATORS, items);
    for (uint32_t i = 0; i < count; i++) {
        struct rpc_url url;
        if (!parse_url(settings, SETTING_GROUP_VALIDATORS, items[i], &url, fault))
            return false;
        const struct rpc_url *member =
            bsearch(&url, list->urls, list->terms.count, sizeof url, compare_urls);
        if (member)
            list->is_validator[member - list->urls] = true;
        else
            (void)settings_refuse(settings, SETTING_GROUP_VALIDATORS, fault,
                                  "%.200s is not among group.members; list it there too",
                                  url.shown);
        rpc_url_destroy(&url);
        if (!member)
            return false;
    }
    return true;
}

static uint32_t count_sentries(const struct group_list *list)
{
    uint32_t sentries = 0;
    for (uint32_t i = 0; i < list->terms.count; i++)
        sentries += !list->is_validator[i];
    return sentries;
}

/* Returns whether the validators share a signer, so that only they count for each other, and are
 * too few for one of them to go. */
static bool has_too_few_partners(const struct settings *settings, const struct group_list *list)
{
    uint32_t validators = list->terms.count - count_sentries(list);
    return settings_bool(settings, SETTING_RUNTIME_SIGNS_ON) && validators > 1 &&
           validators <= list->terms.keep;
}

static bool check_keep(const struct settings *settings, const struct group_list *list,
                       struct fault *fault)
{
    const struct group_terms *terms = &list->terms;
    if (terms->count == 1)
        return settings_refuse(settings, SETTING_GROUP_MEMBERS, fault,
                               "it has one node, which could never be stopped; list all nodes of "
                               "the group, including this one");
    if (terms->keep >= terms->count)
        return settings_refuse(settings, SETTING_GROUP_KEEP, fault,
                               "no node could ever be stopped: each of the %" PRIu32 " members has "
                               "only %" PRIu32 " others; lower it, or add to group.members",
                               terms->count, terms->count - 1);
    if (has_too_few_partners(settings, list) && count_sentries(list) <= terms->keep)
        return settings_refuse(settings, SETTING_GROUP_KEEP, fault,
                               "no node could ever be stopped: with runtime.signs_on, only "
                               "group.validators count for each other, and only sentries for a "
                               "sentry; lower it, or add to group.members");
    return true;
}

/* --- a stop has to end within its slot --- */

/* Writes that `what` lets a stop take `stop_ms`, which is too long, and which slot would do. */
static const char *describe_short_slot(const struct group_terms *terms, const char *what,
                                       int64_t stop_ms, char text[FAULT_MAX])
{
    char stop[INPUT_DURATION_MAX], room[INPUT_DURATION_MAX], slot[INPUT_DURATION_MAX];
    int64_t slot_ms = stop_ms / SECOND_MS * SECOND_MS;
    while (group_make_terms(terms->count, terms->keep, slot_ms, terms->trial_ms).stop_ms <
           stop_ms + KILL_MS)
        slot_ms += SECOND_MS;
    input_duration_text(stop_ms, stop);
    input_duration_text((terms->stop_ms - KILL_MS) / SECOND_MS * SECOND_MS, room);
    input_duration_text(slot_ms, slot);
    snprintf(text, FAULT_MAX,
             "%s lets a stop take %s, so the next member might not see that this node is down; "
             "lower that to %s, or set group.slot = %s on all members",
             what, stop, room, slot);
    return text;
}

static bool fits_slot(const struct group_terms *terms, int64_t stop_ms)
{
    return stop_ms + KILL_MS <= terms->stop_ms;
}

/* Checks the time after which the agent itself, or Docker, kills a node that does not stop. */
static bool check_grace(const struct settings *settings, const struct group_terms *terms,
                        struct fault *fault)
{
    const struct runtime_driver *driver = runtime_driver(settings);
    enum setting setting = driver->takes_image ? SETTING_DOCKER_GRACE : SETTING_PROCESS_GRACE;
    int64_t grace_ms = settings_ms(settings, setting);
    char text[FAULT_MAX];
    if (!driver->is_parent && !driver->takes_image)
        return true;
    if (driver->is_parent && settings_is_default(settings, setting) &&
        !cosmovisor_time("DAEMON_SHUTDOWN_GRACE", &grace_ms, fault))
        return false;
    const char *name = driver->takes_image ? "docker.grace" : "process.grace";
    return fits_slot(terms, grace_ms) ||
           settings_refuse(settings, SETTING_GROUP_SLOT, fault, "%s",
                           describe_short_slot(terms, name, grace_ms, text));
}

bool group_list_read(const struct settings *settings, struct group_list *list, struct fault *fault)
{
    *list = (struct group_list){.terms.count = 0};
    bool is_good = read_members(settings, list, fault) && read_validators(settings, list, fault);
    if (is_good && list->terms.count > 0)
        is_good =
            check_keep(settings, list, fault) && check_grace(settings, &list->terms, fault) &&
            parse_url(settings, SETTING_CHAIN_NODE, settings_text(settings, SETTING_CHAIN_NODE),
                      &list->urls[GROUP_OWN], fault);
    if (!is_good)
        group_list_clear(list);
    return is_good;
}

void group_list_clear(struct group_list *list)
{
    for (uint32_t i = 0; i <= GROUP_MEMBERS_MAX; i++)
        rpc_url_destroy(&list->urls[i]);
    list->terms.count = 0;
}

/* --- doubts --- */

/* Returns the unit's TimeoutStopSec: INT64_MAX if it has no limit, or 0 if systemd does not
 * tell. */
static int64_t ask_unit_timeout_ms(const struct settings *settings)
{
    static const char script[] =
        "exec systemctl show --value --property=TimeoutStopUSec -- \"$0\" 2>/dev/null";
    const char *argv[] = {"/bin/sh", "-c", script, settings_text(settings, SETTING_SYSTEMD_UNIT),
                          NULL};
    char text[64] = "";
    struct filter filter = {.argv = (char *const *)argv,
                            .timeout_ms = SYSTEMCTL_MS,
                            .output = text,
                            .room = sizeof text - 1};
    struct fault ignored;
    int64_t timeout_ms;
    if (!argv[3] || settings_given(settings, SETTING_SYSTEMD_BUS) || !filter_run(&filter, &ignored))
        return 0;
    if (strncmp(text, "infinity", strlen("infinity")) == 0)
        return INT64_MAX;
    text[strcspn(text, "\n")] = '\0';
    return input_duration(text, &timeout_ms) ? timeout_ms : 0;
}

/* Returns a doubt about how the driver stops the node, or NULL. */
static const char *find_doubt_about_stop(const struct settings *settings,
                                         const struct group_terms *terms, char text[FAULT_MAX])
{
    const struct runtime_driver *driver = runtime_driver(settings);
    int64_t command_ms = settings_ms(settings, SETTING_HOOKS_TIMEOUT);
    int64_t unit_ms = driver->keeper == KEEPER_UNIT ? ask_unit_timeout_ms(settings) : 0;
    if (!driver->starts)
        return "runtime.driver is none, so `stagger pause` is refused: in a group the agent stops "
               "the node itself";
    uint32_t on_stop = settings_choice(settings, SETTING_PROCESS_ON_STOP);
    if (driver->is_parent &&
        strcmp(setting_row(SETTING_PROCESS_ON_STOP)->choices[on_stop], "stop") == 0)
        return "process.on_stop = stop takes the node down with its agent, without a turn";
    if (driver->runs_commands && !fits_slot(terms, command_ms))
        return describe_short_slot(terms, "hooks.timeout, the limit of command.stop,", command_ms,
                                   text);
    if (unit_ms == INT64_MAX)
        return "the node's unit lets a stop take for ever, so the next member might not see that "
               "this node is down; set its TimeoutStopSec";
    if (!fits_slot(terms, unit_ms))
        return describe_short_slot(terms, "TimeoutStopSec of the node's unit", unit_ms, text);
    return NULL;
}

void group_list_note_doubts(const struct settings *settings, const struct group_list *list,
                            void (*note)(void *owner, const char *line), void *owner)
{
    char text[FAULT_MAX], line[FAULT_MAX + 16];
    uint32_t sentries = count_sentries(list);
    if (list->terms.count == 0) {
        if (settings_bool(settings, SETTING_RUNTIME_SIGNS_ON))
            note(owner, "runtime.signs_on: without a group, nothing keeps the nodes that sign for "
                        "this validator from stopping together; list them in group.members");
        return;
    }
    if (has_too_few_partners(settings, list))
        note(owner, "group.keep: no validator can ever be stopped, as with runtime.signs_on only "
                    "group.validators count for each other; lower it, or add one");
    if (sentries > 0 && sentries <= list->terms.keep)
        note(owner, "group.keep: no sentry can ever be stopped, as a validator does not "
                    "count for its sentries; lower it, or add a sentry");
    const char *doubt = find_doubt_about_stop(settings, &list->terms, text);
    if (doubt) {
        snprintf(line, sizeof line, "group: %s", doubt);
        note(owner, line);
    }
}
