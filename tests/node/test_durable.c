/* What is synced before a switch, a backup or an exchange of the data relies on it. This program's
 * own fsync() notes each call. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/backup/swap_step.h"
#include "node/backup/tree.h"
#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/marked.h"
#include "node/home/cosmovisor.h"

#define SYNCED_MAX 2048
#define BINARY "cosmovisor/upgrades/v2/bin/noded"

static struct cosmovisor tree = {.name = "noded"};
static ino_t synced[SYNCED_MAX];
static _Atomic size_t synced_count;
static bool is_disk_synced, is_disk_broken;
static bool (*is_in_time)(void); /* whether a sync still counts; NULL: all do */

int fsync(int fd)
{
    struct stat about;
    if (fstat(fd, &about) == 0 && (!is_in_time || is_in_time()))
        synced[synced_count++ % SYNCED_MAX] = about.st_ino;
    errno = EIO;
    return is_disk_broken && S_ISREG(about.st_mode) ? -1 : 0;
}

int syncfs(int fd)
{
    is_disk_synced = fd >= 0;
    return 0;
}

static void assert_synced(const char *path)
{
    struct stat about;
    bool is_synced = is_disk_synced;
    assert_int_equal(stat(path, &about), 0);
    for (size_t i = 0; i < synced_count && i < SYNCED_MAX; i++)
        is_synced |= synced[i] == about.st_ino;
    if (!is_synced)
        fail_msg("%s was not synced in time", path);
}

/* Writes a file and its folders as other programs do, and forgets all syncs so far. */
static void put_file(const char *folder, const char *name)
{
    char path[256];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    assert_true(folder_make(folder, NULL));
    int OPENED fd = open(path, O_WRONLY | O_CREAT, 0700);
    assert_int_equal(write(fd, "{}", 2), 2);
    synced_count = 0;
}

static bool is_not_switched(void)
{
    return !disk_same("cosmovisor/current", "cosmovisor/upgrades/v2");
}

static void test_a_switch_syncs_what_the_version_needs(void **state)
{
    static const char *const needed[] = {"build/noded",
                                         "build",
                                         "cosmovisor/upgrades/v2/lib/libwasm.so",
                                         "cosmovisor/upgrades/v2/bin",
                                         "cosmovisor/upgrades",
                                         "data/upgrade-info.json",
                                         "data"};
    struct fault fault;
    (void)state;
    put_file("build", "noded");
    put_file("cosmovisor/upgrades/v2/bin", "helper");
    put_file("cosmovisor/upgrades/v2/lib", "libwasm.so");
    put_file("data", "upgrade-info.json");
    assert_int_equal(symlink("../../../../build/noded", BINARY), 0);
    is_in_time = is_not_switched;
    assert_true(cosmovisor_switch(&tree, "v2", false, &fault));
    assert_false(is_not_switched());
    for (size_t i = 0; i < sizeof needed / sizeof *needed; i++)
        assert_synced(needed[i]);
}

static void test_a_failed_sync_prevents_a_switch_but_no_rollback(void **state)
{
    struct fault fault;
    (void)state;
    put_file("cosmovisor/upgrades/v2/bin", "noded");
    is_disk_broken = true;
    assert_false(cosmovisor_switch(&tree, "v2", false, &fault));
    assert_non_null(strstr(fault.text, "cannot be made durable"));
    assert_true(is_not_switched());
    assert_true(cosmovisor_switch(&tree, "v2", true, &fault));
}

static void back_up_tables(const char *backup, unsigned count)
{
    char name[32];
    struct fault fault;
    assert_true(folder_make(backup, NULL));
    put_file("data/state.db", "999999.log");
    for (unsigned i = 1; i <= count; i++) {
        snprintf(name, sizeof name, "%06u.ldb", i);
        put_file("data/state.db", name);
    }
    int OPENED from = disk_folder("data", NULL), OPENED to = disk_folder(backup, NULL);
    assert_true(tree_copy(&(struct tree_copy){.from = from, .to = to}, &fault));
}

static void test_a_backup_syncs_linked_tables(void **state)
{
    (void)state;
    back_up_tables("few", 2);
    assert_synced("few/state.db/000001.ldb");
    assert_synced("few/state.db/000002.ldb");
    back_up_tables("many", 300);
    assert_true(is_disk_synced);
}

static bool has_old_state(void)
{
    return access("old/priv_validator_state.json", F_OK) == 0;
}

static void test_an_exchange_is_synced_before_the_old_state_goes(void **state)
{
    char from[PATH_MAX], to[PATH_MAX];
    struct fault fault;
    (void)state;
    put_file("data", "priv_validator_state.json");
    put_file("old.part", MARK_NAME);
    snprintf(from, sizeof from, "%s/old.part", tree.home);
    snprintf(to, sizeof to, "%s/data", tree.home);
    is_in_time = has_old_state;
    assert_true(swap_step_do(NULL, &(struct swap_step){SWAP_EXCHANGE, from, to}, &fault));
    assert_false(has_old_state());
    assert_synced(".");
}

static int make_home(void **state)
{
    (void)state;
    is_in_time = NULL;
    is_disk_synced = is_disk_broken = false;
    snprintf(tree.home, sizeof tree.home, "/tmp/stagger-durable-XXXXXX");
    return mkdtemp(tree.home) ? chdir(tree.home) : -1;
}

static int remove_home(void **state)
{
    (void)state;
    return chdir("/") | !marked_remove(AT_FDCWD, tree.home, NULL, &marked_duplicate, NULL);
}

#define IN_HOME(test) cmocka_unit_test_setup_teardown(test, make_home, remove_home)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_HOME(test_a_switch_syncs_what_the_version_needs),
        IN_HOME(test_a_failed_sync_prevents_a_switch_but_no_rollback),
        IN_HOME(test_a_backup_syncs_linked_tables),
        IN_HOME(test_an_exchange_is_synced_before_the_old_state_goes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
