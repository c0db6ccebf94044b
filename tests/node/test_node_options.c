/* Tests finding the options that a node was given: by flag, variable or file, with hyphens or
 * underscores, and from a running node. This program plays that node if its first argument is
 * `start`. */
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/base/disk.h"
#include "node/base/node_options.h"

static char home[200];
static int create_home(void **state), remove_home(void **state);

/* Writes the text to the file `name` in the node's home. */
static void write_home_file(const char *name, const char *text)
{
    char path[300];
    snprintf(path, sizeof path, "%s/%s", home, name);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0 && fclose(file) == 0);
}

/* Asserts the value that is found for the node's option `key`. "" means that none is found. */
static void assert_node_option(const char *key, const char *expected)
{
    char value[NODE_CONFIG_VALUE_MAX] = "";
    assert_int_equal(node_options_find_value(home, key, value), *expected != '\0');
    assert_string_equal(value, expected);
}

/* A file is remembered only once its time can tell it from the next version. */
static void remembered_file_is_read_again_after_a_change(void **state)
{
    char path[300];
    uint64_t stamp = 0;
    (void)state;
    snprintf(path, sizeof path, "%s/config/config.toml", home);
    write_home_file("config/config.toml", "db_dir = \"one\"\n");
    while (!disk_is_unchanged(path, &stamp))
        usleep(100000);
    assert_node_option("db_dir", "one");
    write_home_file("config/config.toml", "db_dir = \"two\"\n");
    assert_false(disk_is_unchanged(path, &stamp));
    assert_node_option("db_dir", "two");
    write_home_file("config/config.toml", "db_dir = \"six\"\n");
    assert_node_option("db_dir", "six");
    assert_int_equal(unlink(path), 0);
    assert_node_option("db_dir", "");
}

static void flag_overrides_variable_overrides_file(void **state)
{
    char start[] = "start", flag[] = "--db-dir=/flag", word[] = "--db_dir", path[] = "/word";
    char *const whole[] = {start, flag, NULL}, *const apart[] = {start, word, path, NULL};
    (void)state;
    assert_node_option("db_dir", "");
    write_home_file(
        "config/config.toml",
        "db-dir = \"/file\"\n[priv-validator]\nstate-file = \"x/y\"\nkey-file = \"data/key\"\n"
        "[consensus]\nwal-file = 'w'\ndouble-sign-check-height = 10\n");
    assert_node_option("db_dir", "/file");
    assert_node_option("wal_file", "w");
    assert_node_option("priv_validator_state_file", "x/y");
    assert_node_option("priv_validator_key_file", "data/key");
    assert_int_equal(node_options_read_double_sign_check(home), 10);
    assert_int_equal(setenv("SEI_D_DB_DIR", "/variable", 1), 0);
    assert_int_equal(setenv("SEI_D_CONSENSUS_DOUBLE_SIGN_CHECK_HEIGHT", "7", 1), 0);
    node_options_set_command("sei-d", NULL);
    assert_node_option("db_dir", "/variable");
    assert_int_equal(node_options_read_double_sign_check(home), 7);
    node_options_set_command("sei-d", whole);
    assert_node_option("db_dir", "/flag");
    node_options_set_command("sei-d", apart);
    assert_node_option("db_dir", "/word");
    node_options_set_command(NULL, NULL);
    assert_node_option("db_dir", "/file");
}

static atomic_bool is_reading;
static atomic_int wrong_values;

static void *read_option_often(void *unused)
{
    char value[NODE_CONFIG_VALUE_MAX];
    for (int i = 0; i < 20000; i++)
        wrong_values +=
            !node_options_find_override(home, "db_dir", value) || strcmp(value, "/flag") != 0;
    is_reading = false;
    return unused;
}

/* The agent frees the earlier arguments when it reads its settings again. */
static void no_thread_reads_replaced_arguments(void **state)
{
    char start[] = "start", flags[2][20] = {"--db-dir=/flag"};
    char *const commands[2][3] = {{start, flags[0], NULL}, {start, flags[1], NULL}};
    pthread_t reader;
    (void)state;
    node_options_set_command("noded", commands[0]);
    is_reading = true;
    assert_int_equal(pthread_create(&reader, NULL, read_option_often, NULL), 0);
    for (int next = 1; is_reading; next = !next) {
        memcpy(flags[next], flags[!next], sizeof *flags);
        node_options_set_command("noded", commands[next]);
        memset(flags[!next], 0, sizeof *flags);
    }
    assert_int_equal(pthread_join(reader, NULL), 0);
    node_options_set_command(NULL, NULL);
    assert_int_equal(wrong_values, 0);
}

/* Hands over the binary, arguments and environment of a made-up systemd unit "sei". */
static void read_fake_unit(const char *unit, node_options_command_fn *take)
{
    char start[] = "start", flag[] = "--db_dir=/unit", variable[] = "SEID_HALT_HEIGHT=9";
    char *const args[] = {start, flag, NULL}, *const environment[] = {variable, NULL};
    assert_string_equal(unit, "sei");
    take("seid", args, environment);
}

/* If the node has never been seen running, its options come from the unit that will start it. */
static void options_come_from_systemd_unit(void **state)
{
    char start[] = "start", flag[] = "--db-dir=/flag";
    char *const args[] = {start, flag, NULL};
    (void)state;
    write_home_file("config/config.toml", "db_dir = \"/file\"\n");
    node_options_set_unit_reader(read_fake_unit);
    node_options_set_unit("sei");
    assert_node_option("db_dir", "/unit");
    assert_node_option("halt-height", "9");
    node_options_set_command(NULL, args);
    assert_node_option("db_dir", "/flag");
    node_options_set_command(NULL, NULL);
    node_options_set_unit("");
}

/* A running node's open databases show its data folder, whatever the file specifies by now. That is
 * remembered after it exits. */
static void options_come_from_running_node(void **state)
{
    char store[300], other[300], byte;
    int ready[2] = {-1, -1};
    (void)state;
    snprintf(other, sizeof other, "%s/elsewhere", home);
    snprintf(store, sizeof store, "%s/elsewhere/blockstore.db", home);
    assert_true(mkdir(other, 0700) == 0 && mkdir(store, 0700) == 0 && pipe(ready) == 0);
    pid_t node = fork();
    if (node == 0) {
        (void)dup2(ready[1], STDOUT_FILENO);
        execl("/proc/self/exe", "/usr/bin/seid", "start", "--priv_validator_laddr", "tcp://a",
              store, (char *)NULL);
        _exit(1);
    }
    assert_int_equal(read(ready[0], &byte, 1), 1);
    assert_node_option("db_dir", other);
    assert_node_option("priv_validator_laddr", "tcp://a");
    (void)kill(node, SIGKILL);
    assert_int_equal(waitpid(node, NULL, 0), node);
    assert_node_option("db_dir", other);
}

/* Creates the file `name` in the new folder `folder` of the home, and returns it open. */
static int open_in_new_folder(const char *folder, const char *name)
{
    char path[400];
    snprintf(path, sizeof path, "%s/%s", home, folder);
    assert_int_equal(mkdir(path, 0700), 0);
    snprintf(path, sizeof path, "%s/%s/%s", home, folder, name);
    int file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_true(file >= 0);
    return file;
}

/* A process that makes a backup has the databases' lock and the copy of the WAL open. */
static void backup_is_not_taken_for_the_node(void **state)
{
    struct node_open_files files;
    (void)state;
    int lock = open_in_new_folder("blockstore.db", "LOCK");
    int copy = open_in_new_folder("data-backup-1.part", "wal");
    assert_node_option("db_dir", "");
    assert_node_option("wal_file", "");
    assert_true(node_options_read_open_files("/proc/self", home, &files));
    assert_string_equal(files.wal, "");
    assert_true(close(lock) == 0 && close(copy) == 0);
}

/* Its databases are below the home, and would pass for the node's db_dir. */
static void throwaway_node_is_not_taken_for_the_node(void **state)
{
    struct node_open_files files;
    (void)state;
    assert_int_equal(close(open_in_new_folder("stagger-genesis-aB3dE9", "node0.log")), 0);
    int lock = open_in_new_folder("stagger-genesis-aB3dE9/blockstore.db", "LOCK");
    assert_false(node_options_read_open_files("/proc/self", home, &files));
    assert_false(files.is_of_home);
    assert_int_equal(close(lock), 0);
}

/* A node is found by its open databases if they are on a different disk. It is found by --home if
 * only its command line is visible, as for a different user's process. */
static void running_node_is_matched_to_its_home(void **state)
{
    char disk[300], data[300], store[320], byte, flag[300];
    int ready[2] = {-1, -1};
    snprintf(disk, sizeof disk, "%s-disk", home);
    snprintf(data, sizeof data, "%s/data", home);
    snprintf(store, sizeof store, "%s/blockstore.db", disk);
    assert_true(mkdir(disk, 0700) == 0 && mkdir(store, 0700) == 0 && symlink(disk, data) == 0 &&
                pipe(ready) == 0);
    for (int told = 0; told < 2; told++) {
        snprintf(flag, sizeof flag, "--home=%s", told ? home : "/nowhere");
        pid_t node = fork();
        if (node == 0) {
            (void)dup2(ready[1], STDOUT_FILENO);
            execl("/proc/self/exe", "/usr/bin/seid", "start", flag,
                  told ? "--priv_validator_laddr=tcp://b" : "--priv_validator_laddr=tcp://a",
                  told ? "/" : store, (char *)NULL);
            _exit(1);
        }
        assert_int_equal(read(ready[0], &byte, 1), 1);
        assert_node_option("priv_validator_laddr", told ? "tcp://b" : "tcp://a");
        (void)kill(node, SIGKILL);
        assert_int_equal(waitpid(node, NULL, 0), node);
        (void)remove_home(state);
        assert_int_equal(create_home(state), 0); /* a new home, for which nothing is remembered */
    }
    (void)rmdir(store);
    (void)rmdir(disk);
}

/* Starts a node of this home with a signer's address and an open file, and waits until it runs. */
static pid_t start_fake_node(const char *signer, const char *open_path)
{
    char flag[300], byte;
    int ready[2] = {-1, -1};
    snprintf(flag, sizeof flag, "--home=%s", home);
    assert_int_equal(pipe(ready), 0);
    pid_t node = fork();
    if (node == 0) {
        (void)dup2(ready[1], STDOUT_FILENO);
        execl("/proc/self/exe", "/usr/bin/seid", "start", flag, signer, open_path, (char *)NULL);
        _exit(1);
    }
    assert_int_equal(read(ready[0], &byte, 1), 1);
    assert_true(close(ready[0]) == 0 && close(ready[1]) == 0);
    return node;
}

static void end_fake_node(pid_t node)
{
    (void)kill(node, SIGKILL);
    assert_int_equal(waitpid(node, NULL, 0), node);
}

/* The process with the databases counts, although a later one has the same home. Once it has ended,
 * the others are searched again. */
static void known_node_is_replaced_only_when_it_ends(void **state)
{
    char lock[300];
    (void)state;
    assert_int_equal(close(open_in_new_folder("blockstore.db", "LOCK")), 0);
    snprintf(lock, sizeof lock, "%s/blockstore.db/LOCK", home);
    pid_t first = start_fake_node("--priv_validator_laddr=tcp://a", lock);
    pid_t second = start_fake_node("--priv_validator_laddr=tcp://b", "/");
    for (int look = 0; look < 2; look++) {
        assert_node_option("priv_validator_laddr", "tcp://a");
        node_options_forget();
    }
    end_fake_node(first);
    assert_node_option("priv_validator_laddr", "tcp://b");
    end_fake_node(second);
}

/* A supervisor such as cosmovisor has several threads and the node's home, but not its databases. */
static void node_replaces_its_supervisor(void **state)
{
    char lock[300];
    (void)state;
    assert_int_equal(close(open_in_new_folder("blockstore.db", "LOCK")), 0);
    snprintf(lock, sizeof lock, "%s/blockstore.db/LOCK", home);
    pid_t supervisor = start_fake_node("--priv_validator_laddr=tcp://a", "/");
    assert_node_option("priv_validator_laddr", "tcp://a");
    pid_t node = start_fake_node("--priv_validator_laddr=tcp://b", lock);
    node_options_forget();
    assert_node_option("priv_validator_laddr", "tcp://b");
    end_fake_node(node);
    end_fake_node(supervisor);
}

static void *await_signal(void *unused)
{
    (void)pause();
    return unused;
}

/* Plays a node with two threads: keeps the path `store` open, reports that on standard output, and
 * waits to be killed. */
static int run_as_fake_node(const char *store)
{
    pthread_t second;
    int fd = open(store, O_RDONLY);
    if (fd < 0 || pthread_create(&second, NULL, await_signal, NULL) != 0 ||
        write(STDOUT_FILENO, "r", 1) != 1)
        return 1;
    (void)alarm(60);
    return pause();
}

static int create_home(void **state)
{
    char path[300];
    (void)state;
    snprintf(home, sizeof home, "%s/said-XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp");
    if (!mkdtemp(home))
        return -1;
    snprintf(path, sizeof path, "%s/config", home);
    return mkdir(path, 0700);
}

static int remove_home(void **state)
{
    char command[300];
    (void)state;
    snprintf(command, sizeof command, "rm -r %s/", home);
    return system(command); /* NOLINT(cert-env33-c): a folder of our own */
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(flag_overrides_variable_overrides_file, create_home,
                                        remove_home),
        cmocka_unit_test_setup_teardown(no_thread_reads_replaced_arguments, create_home,
                                        remove_home),
        cmocka_unit_test_setup_teardown(remembered_file_is_read_again_after_a_change, create_home,
                                        remove_home),
        cmocka_unit_test_setup_teardown(backup_is_not_taken_for_the_node, create_home, remove_home),
        cmocka_unit_test_setup_teardown(throwaway_node_is_not_taken_for_the_node, create_home,
                                        remove_home),
        cmocka_unit_test_setup_teardown(known_node_is_replaced_only_when_it_ends, create_home,
                                        remove_home),
        cmocka_unit_test_setup_teardown(node_replaces_its_supervisor, create_home, remove_home),
        cmocka_unit_test_setup_teardown(options_come_from_systemd_unit, create_home, remove_home),
        cmocka_unit_test_setup_teardown(running_node_is_matched_to_its_home, create_home,
                                        remove_home),
        cmocka_unit_test_setup_teardown(options_come_from_running_node, create_home, remove_home)};
    return argc > 4 && strcmp(argv[1], "start") == 0 ? run_as_fake_node(argv[4])
                                                     : cmocka_run_group_tests(tests, NULL, NULL);
}
