/* Eras: what belongs to which side of an upgrade (invariant `same-era`).
 *
 *        era 0             era 500               era 900
 *     v1  v1.1  v1.2  |  v2  v2.1          |  v3
 *                 upgrade at 500       upgrade at 900
 *
 * An era is named by the height or the time of the upgrade that has begun it. A version is known by
 * a fingerprint, so a folder or a tag that gets a different binary is a new version, and a copy is
 * not.
 *
 *   E1 a version belongs to the era in which it has followed the chain on this host. One that has
 *      never done so fits any era.
 *   E2 an era has ended once a different version has followed the chain in a later one.
 *   E3 if one of its own versions does so, the chain has skipped the upgrade, and the era
 *      continues. If the upgrade is known to be executed, that version has contained the next one,
 *      and moves on alone.
 *   E4 an upgrade is installed again only if the node's data have returned to before it.
 *   E5 an upgrade begins one era, whichever of its signs comes first. One from before this host's
 *      first look at the chain begins none. */
#ifndef STAGGER_COORD_ERA_H
#define STAGGER_COORD_ERA_H

#include <stdbool.h>
#include <stdint.h>

#define ERA_VERSIONS_MAX 32
#define ERA_NEAR_BLOCKS 3   /* by so many the signs of one upgrade can differ in their heights */
#define HEIGHT_NAME_MAX 200 /* of an upgrade, with its terminator */

struct height_plan {
    char name[HEIGHT_NAME_MAX];
    uint64_t height; /* 0: there is none */
};

/* What this host has seen of a chain whose upgrades have heights. All zero is nothing. */
struct era_watch {
    uint64_t since;               /* the chain's height at the first look */
    uint64_t height, app_version; /* of the latest header */
    uint64_t early;               /* the height in an upgrade-info.json that came long before it */
    uint64_t executed;            /* the latest era whose upgrade cannot have been skipped */
    bool has_changed;             /* since the caller has stored it and cleared this */
};

/* What shows an upgrade without a plan of the chain. A height of 0 means that there is no such
 * sign. */
struct era_signs {
    uint64_t head;      /* of the chain */
    uint64_t switching; /* the agent installs the version for this height */
    uint64_t signalled; /* the first block of an app version that the validators have fixed */
    uint64_t asked;     /* in the node's upgrade-info.json, which people also write ahead of time */
    uint64_t early_blocks; /* a node does not write that file so long before */
    bool is_asked_installed;
};

/* Returns whether an upgrade at this height is the one that has begun `era`. */
bool era_is_begun_by(uint64_t era, uint64_t height);

/* These two return the height of an upgrade that the chain has reached after `era` began, or 0. The
 * caller enters that era. Headers can be left out. */
uint64_t era_take_signs(struct era_watch *watch, uint64_t era, const struct era_signs *signs);
uint64_t era_take_header(struct era_watch *watch, uint64_t era, uint64_t height,
                         uint64_t app_version);

/* The versions that have followed the chain here, the latest first. All zero is an empty list. */
struct era_versions {
    struct era_version {
        uint64_t fingerprint, era;
    } list[ERA_VERSIONS_MAX];
    struct era_watch watch;
};

/* Notes that this version follows the chain in `era`, and returns whether that is news. A
 * fingerprint of 0 stands for a version that the agent cannot identify. */
bool era_note_version(struct era_versions *versions, uint64_t fingerprint, uint64_t era);

/* Gives a version that is listed as `earlier` a new fingerprint, and returns whether there is
 * one. */
bool era_rename_version(struct era_versions *versions, uint64_t earlier, uint64_t fingerprint);

bool era_knows_version(const struct era_versions *versions, uint64_t fingerprint);

/* Returns whether this version has followed the chain in `era`. */
bool era_has_version(const struct era_versions *versions, uint64_t fingerprint, uint64_t era);

/* Returns whether this version has followed the chain only before `era`. */
bool era_comes_after_version(const struct era_versions *versions, uint64_t fingerprint,
                             uint64_t era);

/* Returns whether this version belongs to an era that has ended. */
bool era_has_ended_for(const struct era_versions *versions, uint64_t fingerprint);

/* What the node shows of an upgrade that has been installed. */
struct era_sight {
    bool is_past;       /* it answers with a block after the upgrade's height */
    bool says_needed;   /* its log has the line of that halt, which can be old */
    int64_t written_ns; /* its upgrade-info.json, which stays for good */
};

/* Returns whether the node has halted for that upgrade again (E4). `past_ns` is the caller's note
 * of the upgrade-info.json with which the node was last seen past it, and is brought up to date. */
bool era_is_upgrade_repeated(int64_t *past_ns, const struct era_sight *sight);

#endif
