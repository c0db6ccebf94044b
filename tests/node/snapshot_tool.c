/* Does with a snapshot's files what the command and the agent do, for tests/runtime/test_snapshot.py.
 *
 *     snapshot_tool HOME fetch ADDRESS [CHECKSUM]
 *     snapshot_tool HOME load | return | remove | settle
 *
 * It prints the stage afterwards, or else the fault, and then exits with 1. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/backup/restore.h"
#include "node/base/disk.h"
#include "node/snapshot/snapshot.h"

static bool keep_fetching(void *, int64_t, int64_t)
{
    return true;
}

static void say_note(const char *line)
{
    (void)fprintf(stderr, "%s\n", line);
}

static bool fetch(const struct backup *backup, const char *address, const char *checksum,
                  struct fault *fault)
{
    uint64_t freed_bytes = 0;
    const struct snapshot_fetch order = {
        .backup = backup,
        .sites = snapshot_find_sites(backup, fault),
        .stream = {.address = address, .checksum = checksum, .say = say_note},
        .progress = keep_fetching};
    int OPENED lock = order.sites ? snapshot_begin(backup, order.sites, fault) : -1;
    const bool good =
        lock >= 0 && snapshot_fetch(&order, fault) && snapshot_finish(backup, order.sites, fault);
    free(order.sites);
    if (!good && lock >= 0)
        (void)!snapshot_remove(backup, &freed_bytes, nullptr);
    return good;
}

static bool act(const struct backup *backup, char **words, struct fault *fault)
{
    uint64_t freed_bytes = 0;
    if (strcmp(words[0], "fetch") == 0)
        return fetch(backup, words[1], words[2], fault);
    if (strcmp(words[0], "load") == 0)
        return snapshot_load(backup, fault);
    if (strcmp(words[0], "return") == 0)
        return snapshot_return(backup, false, fault);
    if (strcmp(words[0], "settle") == 0)
        return restore_settle(backup, false, fault);
    int OPENED lock = snapshot_lock(backup->tree.home);
    return lock < 0 || snapshot_remove(backup, &freed_bytes, fault);
}

int main(int argc, char **argv)
{
    static const char *const stages[] = {"none", "arriving", "ready", "loaded", "returned"};
    struct settings *settings = settings_create();
    struct backup backup;
    struct fault fault = {"a home and an action are needed"};
    const bool good = argc > 2 &&
                      settings_read_flag(settings, SETTING_PROCESS_HOME, argv[1], &fault) &&
                      settings_read_flag(settings, SETTING_RUNTIME_DRIVER, "systemd", &fault) &&
                      backup_open_home(&backup, settings, &fault) && act(&backup, argv + 2, &fault);
    puts(good ? stages[snapshot_read_stage(argv[1])] : fault.text);
    settings_destroy(&settings);
    return good ? EXIT_SUCCESS : EXIT_FAILURE;
}
