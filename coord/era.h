/* Eras: what belongs to which side of an upgrade (invariant `same-era`).
 *
 *        era 0             era 500               era 900
 *     v1  v1.1  v1.2  |  v2  v2.1          |  v3
 *                 upgrade at 500       upgrade at 900
 *
 * An era is named by the height or the time of the upgrade that has begun it. A version is known by
 * a fingerprint, so a folder or a tag that gets a different binary is a new version.
 *
 *   E1 a version belongs to the era in which it has followed the chain on this host. One that has
 *      never done so fits any era.
 *   E2 an era has ended once a different version has followed the chain in a later one.
 *   E3 if one of its own versions does so, the chain has skipped the upgrade, and the era continues.
 *   E4 an upgrade is installed again only if the node's data have returned to before it. */
#ifndef STAGGER_COORD_ERA_H
#define STAGGER_COORD_ERA_H

#include <stdbool.h>
#include <stdint.h>

#define ERA_VERSIONS_MAX 32
#define HEIGHT_NAME_MAX 200 /* of an upgrade, with its terminator */

struct height_plan {
    char name[HEIGHT_NAME_MAX];
    uint64_t height; /* 0: there is none */
};

/* The versions that have followed the chain here, the latest first. All zero is an empty list. */
struct era_versions {
    struct era_version {
        uint64_t fingerprint, era;
    } list[ERA_VERSIONS_MAX];
};

/* Notes that this version follows the chain in `era`, and returns whether that is news. A
 * fingerprint of 0 stands for a version that the agent cannot identify. */
bool era_note_version(struct era_versions *versions, uint64_t fingerprint, uint64_t era);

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

/* Returns whether the node has halted for that upgrade again (E4). `past_ns` is the caller's note of
 * the upgrade-info.json with which the node was last seen past it, and is brought up to date. */
bool era_is_upgrade_repeated(int64_t *past_ns, const struct era_sight *sight);

#endif
