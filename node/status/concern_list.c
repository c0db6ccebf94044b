/* Provides the helpers that finding, remembering and showing concerns have in common. */
#include <stdarg.h>
#include <string.h>

#include "node/base/table.h"
#include "node/guard/guard.h"
#include "node/status/concern.h"
#include "node/status/status.h"
#include "proto/base/shown.h"

struct concern *concern_add(struct concerns *all, enum message_kind kind, enum message_level level,
                            const char *about, int64_t since_ms, const char *format, ...)
{
    static const enum concern_subject whose[MESSAGE_KIND_COUNT] = {
        [MESSAGE_VOTE] = CONCERN_UPGRADE,      [MESSAGE_UNREADY] = CONCERN_UPGRADE,
        [MESSAGE_FEW_READY] = CONCERN_UPGRADE, [MESSAGE_DIGEST] = CONCERN_UPGRADE,
        [MESSAGE_TRIAL] = CONCERN_UPGRADE,     [MESSAGE_VERDICT] = CONCERN_UPGRADE,
        [MESSAGE_HALTED] = CONCERN_NETWORK,    [MESSAGE_FROZEN] = CONCERN_NETWORK,
        [MESSAGE_NETWORK] = CONCERN_NETWORK,   [MESSAGE_PROPOSAL] = CONCERN_NETWORK,
    };
    va_list list;
    if (all->count == CONCERNS_MAX)
        return NULL;
    struct concern *concern = &all->list[all->count++];
    *concern =
        (struct concern){.kind = kind, .whose = whose[kind], .level = level, .since_ms = since_ms};
    text_utf8(about, concern->about, sizeof concern->about); /* as a file gives it back */
    va_start(list, format);
    vsnprintf(concern->text, sizeof concern->text, format, list);
    va_end(list);
    (void)text_shown(concern->text, concern->text, sizeof concern->text);
    return concern;
}

struct concern *concern_raise(struct concerns *all, struct concern *added)
{
    for (struct concern *other = all->list; added && other < added; other++)
        if (other->kind == added->kind && other->level < added->level &&
            message_is_same_case(other->about, added->about)) {
            *other = *added;
            all->count--;
            return other;
        }
    return added;
}

void concern_mark_known(struct concerns *all, enum message_kind kind, bool known)
{
    all->known |= (uint32_t)known << kind;
}

bool concern_has_error(const struct concerns *all, enum message_kind kind)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].kind == kind && all->list[i].level >= MESSAGE_ERROR)
            return true;
    return false;
}

bool concern_has_node_error(const struct concerns *all)
{
    /* A full disk below agent.dir says nothing about the node. */
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].kind == MESSAGE_NODE && all->list[i].level >= MESSAGE_ERROR &&
            strcmp(all->list[i].about, "journal") != 0)
            return true;
    return false;
}

const char *concern_format_duration(int64_t ms, char text[INPUT_DURATION_MAX])
{
    static const int64_t units[] = {86400000, 3600000, 60000};
    int64_t unit_ms = 1000;
    for (size_t i = sizeof units / sizeof *units; i-- > 0;)
        if (ms >= (i == 2 ? 1 : 2) * units[i])
            unit_ms = units[i];
    input_duration_text((ms + unit_ms / 2) / unit_ms * unit_ms, text);
    return text;
}

/* Returns whether the agent has stopped the node or is about to. Signatures in the latest blocks
 * are then older than that, or a different node's. */
static bool is_node_taken_down(const struct agent *agent)
{
    enum coord_state state = agent->core.memory.state;
    return state == COORD_OFFLINE || state == COORD_SYNCING || agent->instance.suspended ||
           owner_is_restarting(&agent->owner) || owner_repeats_start(&agent->owner) ||
           guard_signs_elsewhere(agent);
}

void concerns_describe_status(const struct agent *agent, char *text, size_t size)
{
    static const char *const sets[] = {[SET_UNKNOWN] = "",
                                       [SET_OUT] = "out of the set",
                                       [SET_SILENT] = "in the set, but not signing",
                                       [SET_SIGNING] = "in the set and signing"};
    const struct validator_status status = status_compute(agent);
    bool said = status.set == SET_UNKNOWN || strstr(status.sentence, "the set");
    if (agent_is_follower(agent))
        snprintf(text, size, "%s", status.sentence);
    else if (status.still && !said) /* who signed the last block signs none now */
        snprintf(text, size, "%s", status_describe_stillness(agent));
    else if (status.set == SET_SIGNING && !said &&
             (is_node_taken_down(agent) || agent->alarm.is_silent))
        snprintf(text, size, "in the set; %s", status.sentence);
    else
        snprintf(text, size, "%s%s%s", said ? "" : sets[status.set], said ? "" : "; ",
                 status.sentence);
}

struct concern *concerns_find_outage(struct concerns *all)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (concern_is_outage(all->list[i].kind, all->list[i].about, all->list[i].level))
            return &all->list[i];
    return NULL;
}

void concerns_make_room_for_case(struct concerns *all, enum message_kind kind, const char *about)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < all->count && kept < CONCERNS_MAX - 1; i++)
        if (all->list[i].kind != kind || !message_is_same_case(all->list[i].about, about))
            all->list[kept++] = all->list[i];
    all->count = kept;
}
