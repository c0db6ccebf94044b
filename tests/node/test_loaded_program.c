/* Tests that a replaced binary is noticed by an agent that cannot look into the node's process, as
 * when the two have different users. It must not take its own lines in config.toml for a change. */
#include <fcntl.h>
#include <linux/capability.h>
#include <setjmp.h>
#include <signal.h>
#include <spawn.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/state/loaded.h"
#include "node/home/left_lines.h"
#include "tests/node/desk_world.h"

#define LATE_START_S 3 /* an edit is then too late for the node to have read it */
#define CONFIG "[consensus]\ndouble_sign_check_height = 0\n"

static void replace_file(const char *path, const char *source)
{
    (void)unlink(path);
    int OPENED from = open(source, O_RDONLY | O_CLOEXEC);
    int OPENED to = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, S_IRWXU);
    assert_true(sendfile(to, from, NULL, INT32_MAX) > 0);
}

/* Root is then as blind to the node as a different user. Others have no capability to lose. */
static void drop_right_to_trace(void)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {{0}};
    assert_int_equal(syscall(SYS_capget, &header, sets), 0);
    sets[0].effective &= ~(1U << CAP_SYS_PTRACE);
    assert_int_equal(syscall(SYS_capset, &header, sets), 0);
}

static void restore_right_to_trace(void)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {{0}};
    assert_int_equal(syscall(SYS_capget, &header, sets), 0);
    sets[0].effective = sets[0].permitted;
    assert_int_equal(syscall(SYS_capset, &header, sets), 0);
}

/* The kernel fills a process's command line only late in its start. */
static void await_command_line(pid_t pid, const char *program)
{
    char path[PATH_MAX], first[PATH_MAX] = "";
    snprintf(path, sizeof path, "/proc/%d/cmdline", (int)pid);
    while (!disk_text(path, first, sizeof first) || strcmp(first, program) != 0)
        assert_int_equal(waitpid(pid, NULL, WNOHANG), 0);
}

static bool has_program_changed(pid_t pid)
{
    struct loaded loaded = {.stamp = 0}; /* each look is that of a new agent */
    drop_right_to_trace();
    loaded_poll(&loaded, desk_agent->settings, agent_dir(desk_agent), pid, true);
    restore_right_to_trace();
    assert_int_equal(loaded.process.pid, pid);
    return loaded_has_changed(&loaded, LOADED_PROGRAM);
}

static void only_other_contents_are_a_change(void **state)
{
    struct settings *settings = (struct settings *)desk_agent->settings;
    char program[PATH_MAX], seconds[] = "600", *words[] = {program, seconds, NULL};
    struct fault fault;
    pid_t pid;
    (void)state;
    assert_true(settings_read_flag(settings, SETTING_PROCESS_HOME, agent_dir(desk_agent), &fault));
    snprintf(program, sizeof program, "%s/sleep", agent_dir(desk_agent));
    replace_file(program, "/bin/sleep");
    assert_int_equal(posix_spawn(&pid, program, NULL, NULL, words, environ), 0);
    await_command_line(pid, program);

    bool at_first = has_program_changed(pid);
    replace_file(program, "/bin/sleep");
    bool after_same = has_program_changed(pid);
    replace_file(program, "/bin/sh");
    bool after_other = has_program_changed(pid);

    assert_true(kill(pid, SIGKILL) == 0 && waitpid(pid, NULL, 0) == pid);
    assert_true(unlink(program) == 0 && file_remove(agent_dir(desk_agent), "loaded"));
    assert_false(at_first);
    assert_false(after_same);
    assert_true(after_other);
}

static void write_text(const char *path, const char *text)
{
    FILE *STREAMED file = fopen(path, "we");
    assert_true(file && fputs(text, file) >= 0);
}

/* Returns whether config.toml counts as changed if the node answers only now. `earlier` is what the
 * agent has seen before the node's start. */
static bool has_config_changed(struct loaded earlier, pid_t pid)
{
    loaded_poll(&earlier, desk_agent->settings, agent_dir(desk_agent), pid, true);
    assert_int_equal(earlier.process.pid, pid);
    assert_true(file_remove(agent_dir(desk_agent), "loaded"));
    return loaded_has_changed(&earlier, LOADED_CONFIG);
}

static void a_line_of_an_earlier_release_is_no_change(void **state)
{
    struct settings *settings = (struct settings *)desk_agent->settings;
    const char *home = agent_dir(desk_agent);
    char program[] = "/bin/sleep", seconds[] = "600", *words[] = {program, seconds, NULL};
    char folder[PATH_MAX], path[PATH_MAX];
    struct loaded earlier = {.stamp = 0};
    struct fault fault;
    pid_t pid;
    (void)state;
    assert_true(settings_read_flag(settings, SETTING_PROCESS_HOME, home, &fault));
    snprintf(folder, sizeof folder, "%s/config", home);
    snprintf(path, sizeof path, "%s/config/config.toml", home);
    assert_int_equal(mkdir(folder, S_IRWXU), 0);
    write_text(path, "[consensus]\ndouble_sign_check_height = 8 # stagger: for one start; "
                     "double_sign_check_height = 0\n");
    loaded_poll(&earlier, settings, home, 0, false);
    assert_int_equal(posix_spawn(&pid, program, NULL, NULL, words, environ), 0);
    sleep(LATE_START_S); /* the kernel dates both the process and the file */

    bool is_removed = left_lines_restore(home, &fault);
    bool after_removal = has_config_changed(earlier, pid);
    write_text(path, CONFIG "timeout_commit = \"9s\"\n");
    bool after_edit = has_config_changed(earlier, pid);

    assert_true(kill(pid, SIGKILL) == 0 && waitpid(pid, NULL, 0) == pid);
    assert_true(unlink(path) == 0 && rmdir(folder) == 0 && is_removed);
    assert_false(after_removal);
    assert_true(after_edit);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_other_contents_are_a_change, desk_begin_open,
                                        desk_end),
        cmocka_unit_test_setup_teardown(a_line_of_an_earlier_release_is_no_change, desk_begin_open,
                                        desk_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
