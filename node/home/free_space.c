#include "node/home/free_space.h"

#include <inttypes.h>
#include <sys/stat.h>

#include "proto/base/shown.h"

#define MB UINT64_C(1000000)
#define LEAST_PERCENT 3
#define SMALL_PERCENT 10 /* the limit of a small disk, up to SMALL_BYTES */
#define SMALL_BYTES (4000 * MB)

/* Returns the share in whole percent. It does not overflow on a network's disk that claims
 * exabytes. */
static uint64_t compute_percent(uint64_t part, uint64_t whole)
{
    if (part > UINT64_MAX / 100)
        return part / (whole / 100 + 1);
    return whole > 0 ? part * 100 / whole : UINT64_MAX;
}

static uint64_t compute_limit_bytes(uint64_t size_bytes)
{
    const uint64_t least = size_bytes / 100 * LEAST_PERCENT,
                   small = size_bytes / 100 * SMALL_PERCENT;
    if (least > SMALL_BYTES)
        return least;
    return small < SMALL_BYTES ? small : SMALL_BYTES;
}

bool free_space_judge_disk(const struct statvfs *disk, struct free_space *space)
{
    const uint64_t blocks = (uint64_t)disk->f_blocks - disk->f_bfree + disk->f_bavail;
    if (disk->f_blocks == 0 || blocks == 0 || disk->f_bfree > disk->f_blocks)
        return false;
    space->free_bytes = (uint64_t)disk->f_bavail * disk->f_frsize;
    space->used_percent = 100 - (uint32_t)compute_percent(disk->f_bavail, blocks);
    space->limit_percent =
        compute_percent(space->free_bytes, compute_limit_bytes(blocks * disk->f_frsize));
    /* Some file systems have no fixed number of inodes, and report none. */
    const uint64_t of_inodes =
        compute_percent(disk->f_favail, (uint64_t)disk->f_files / 100 * LEAST_PERCENT);
    space->is_of_inodes = of_inodes < FREE_SPACE_RELIEF_PERCENT && of_inodes < space->limit_percent;
    if (space->is_of_inodes) {
        space->limit_percent = of_inodes;
        space->used_percent = 100 - (uint32_t)compute_percent(disk->f_favail, disk->f_files);
    }
    return true;
}

/* Measures the disk of FOLDER/NAME, and keeps it if it is the fullest so far. Returns whether it
 * could be measured. */
static bool measure_folder(const char *folder, const char *name, struct free_space *least)
{
    struct free_space space;
    struct statvfs disk;
    struct stat about;
    snprintf(space.folder, sizeof space.folder, "%.4000s%s%.100s", folder, *name ? "/" : "", name);
    if (stat(space.folder, &about) != 0)
        return false;
    if (*least->folder && about.st_dev == least->device)
        return true;
    if (statvfs(space.folder, &disk) != 0 || !free_space_judge_disk(&disk, &space))
        return false;
    space.device = about.st_dev;
    if (!*least->folder || space.limit_percent < least->limit_percent)
        *least = space;
    return true;
}

/* Measures the disks of the node's home, and of each part of its state that can be on a different
 * one. */
static bool measure_home(const char *home, struct free_space *least)
{
    char folder[PATH_MAX];
    bool has_data = measure_folder(home, "data", least);
    (void)measure_folder(home, "", least);
    (void)measure_folder(home, "wasm", least);
    snprintf(folder, sizeof folder, "%.4000s/data", home);
    for (const char *const *name = place_links; *name; name++)
        (void)measure_folder(folder, *name, least);
    if (place_find_db_dir(home, folder))
        (void)measure_folder(folder, "", least);
    if (place_find_wal(home, folder))
        (void)measure_folder(folder, "", least);
    return has_data;
}

bool free_space_find_least(const struct settings *settings, struct free_space *least,
                           bool *has_node)
{
    const char *home = place_home(settings);
    *least->folder = '\0';
    *has_node = home && measure_home(home, least);
    (void)measure_folder(settings_text(settings, SETTING_AGENT_DIR), "", least);
    return *least->folder != '\0';
}

const char *free_space_describe(const struct free_space *space, char text[FAULT_MAX])
{
    if (space->is_of_inodes)
        return text_fit(text, FAULT_MAX,
                        "the disk of %s has used %" PRIu32 " %% of its inodes, one for each file",
                        text_brief(space->folder).text, space->used_percent);
    return text_fit(text, FAULT_MAX,
                    "the disk of %s is %" PRIu32 " %% full, with %" PRIu64 " MB free",
                    text_brief(space->folder).text, space->used_percent, space->free_bytes / MB);
}

struct shell_line free_space_make_command(const struct free_space *space)
{
    return SHELL_LINE("df", space->is_of_inodes ? "-i" : "-h", space->folder);
}
