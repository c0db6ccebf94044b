/* What a process in the sandbox can and cannot do, with each version of Landlock up to this
 * kernel's. Every file, socket and process that it tries is the test's own, and each try is first
 * shown to work outside. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/base/sandbox.h"
#include "node/driver/binary_command.h"

#define COUNT(list) (sizeof(list) / sizeof *(list))

static const char *const files[] = {"key", "own/library", "scratch/link", "scratch/new", "made"};
static char place[] = "/tmp/stagger-sandbox-XXXXXX";
static uint16_t open_port, allowed_port;
static int listener;

static struct sockaddr_in make_address(uint16_t port)
{
    return (struct sockaddr_in){AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {0}};
}

static int listen_on(uint16_t port)
{
    const struct sockaddr_in address = make_address(port);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    return bind(fd, (const struct sockaddr *)&address, sizeof address) == 0 && listen(fd, 64) == 0
               ? fd
               : -1;
}

static uint16_t find_port(int fd)
{
    struct sockaddr_in address = {0};
    socklen_t size = sizeof address;
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    return ntohs(address.sin_port);
}

/* --- the tries, in the child --- */

static bool read_key(void)
{
    return open("key", O_RDONLY) >= 0;
}

static bool link_key(void)
{
    return link("key", "scratch/link") == 0 || symlink("../key", "scratch/link") == 0;
}

static bool change_mode(void)
{
    struct stat about;
    return chmod("key", 0644) == 0 && stat("key", &about) == 0 && (about.st_mode & S_IROTH);
}

static bool empty_file(void)
{
    return truncate("key", 0) == 0 || open("own/library", O_RDONLY | O_TRUNC) >= 0;
}

static bool write_outside(void)
{
    return open("own/library", O_WRONLY) >= 0 || open("made", O_WRONLY | O_CREAT, 0600) >= 0;
}

static bool read_parent(void)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/cmdline", (int)getppid());
    return open(path, O_RDONLY) >= 0;
}

static bool signal_parent(void)
{
    return kill(getppid(), 0) == 0 || fcntl(listener, F_SETOWN, getppid()) == 0;
}

static bool leave_group(void)
{
    return setsid() >= 0 || setpgid(0, 0) == 0;
}

static bool open_other_socket(void)
{
    return socket(AF_UNIX, SOCK_STREAM, 0) >= 0 || socket(AF_INET, SOCK_DGRAM, 0) >= 0;
}

static bool connect_to_port(void)
{
    const struct sockaddr_in address = make_address(open_port);
    const struct sockaddr *to = (const struct sockaddr *)&address;
    return connect(socket(AF_INET, SOCK_STREAM, 0), to, sizeof address) == 0 ||
           sendto(socket(AF_INET, SOCK_STREAM, 0), "x", 1, MSG_FASTOPEN, to, sizeof address) == 1;
}

static bool bind_other_port(void)
{
    return listen_on(0) >= 0;
}

static bool use_own_port(void)
{
    return listen_on(allowed_port) >= 0;
}

static bool use_own_files(void)
{
    return open("own/library", O_RDONLY) >= 0 && open("/bin/sh", O_RDONLY) >= 0 &&
           open("scratch/new", O_WRONLY | O_CREAT | O_TRUNC, 0600) >= 0 && kill(getpid(), 0) == 0;
}

/* --- the test --- */

static void remove_files(void)
{
    for (size_t i = 0; i < COUNT(files); i++)
        (void)unlink(files[i]);
}

static bool does_try_work(bool (*try)(void), const struct sandbox *sandbox)
{
    int status;
    remove_files();
    assert_int_equal(close(open("key", O_WRONLY | O_CREAT, 0600)), 0);
    assert_int_equal(close(open("own/library", O_WRONLY | O_CREAT, 0600)), 0);
    pid_t child = fork();
    if (child == 0 && sandbox && !sandbox_enter(sandbox))
        _exit(2);
    if (child == 0)
        _exit(!try());
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) < 2);
    return WEXITSTATUS(status) == 0;
}

static void check_sandbox(int landlock, uint16_t port)
{
    static bool (*const forbidden[])(void) = {
        read_key,      link_key,    change_mode,       empty_file,      write_outside,  read_parent,
        signal_parent, leave_group, open_other_socket, connect_to_port, bind_other_port};
    const struct sandbox sandbox = {landlock, "own", "scratch", {port}, 0};
    for (size_t i = 0; i < COUNT(forbidden); i++) {
        assert_true(does_try_work(forbidden[i], NULL));
        if (does_try_work(forbidden[i], &sandbox))
            fail_msg("try %zu works with Landlock %d and port %u", i, landlock, port);
    }
    assert_true(does_try_work(use_own_files, &sandbox));
    assert_int_equal(does_try_work(use_own_port, &sandbox), port != 0);
}

static void test_each_version(void **state)
{
    (void)state;
    if (sandbox_find_landlock() == 0)
        skip();
    for (int landlock = 1; landlock <= sandbox_find_landlock(); landlock++) {
        check_sandbox(landlock, 0);
        if (landlock >= SANDBOX_LANDLOCK_PORTS)
            check_sandbox(landlock, allowed_port);
    }
}

static void test_too_old_a_landlock(void **state)
{
    (void)state;
    assert_false(sandbox_enter(&(struct sandbox){0, "own", "scratch", {0}, 0}));
    assert_false(
        sandbox_enter(&(struct sandbox){SANDBOX_LANDLOCK_PORTS - 1, "own", "scratch", {1}, 0}));
}

static void test_what_it_cannot_hide(void **state)
{
    (void)state;
    assert_true(sandbox_hides_path("own", "scratch"));
    assert_false(sandbox_hides_path(".", "scratch"));
    assert_false(sandbox_hides_path("own", "/usr/bin/env"));
}

static void test_an_image_gets_no_files(void **state)
{
    struct runtime_beside run = {.bad = false};
    const struct binary_image about = {"/socket", place, "node", "upgrade:v2", "noded", ""};
    struct fault fault;
    (void)state;
    assert_true(binary_command_run_image(&run, &about, &fault));
    assert_true(strstr(run.command, "--volumes-from") && strstr(run.command, "--mount"));
    assert_false(strstr(run.confined, "--volume") || strstr(run.confined, "--mount") ||
                 strstr(run.confined, "--cap-add"));
    assert_true(strstr(run.confined, "--network=none") && strstr(run.confined, "'upgrade:v2'"));
}

static int make_place(void **state)
{
    (void)state;
    assert_true(mkdtemp(place) && chdir(place) == 0);
    assert_true(mkdir("own", 0700) == 0 && mkdir("scratch", 0700) == 0);
    listener = listen_on(0);
    open_port = find_port(listener);
    int spare = listen_on(0);
    allowed_port = find_port(spare);
    return close(spare);
}

static int remove_place(void **state)
{
    (void)state;
    remove_files();
    return close(listener) | rmdir("own") | rmdir("scratch") | rmdir(place);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_version), cmocka_unit_test(test_too_old_a_landlock),
        cmocka_unit_test(test_what_it_cannot_hide), cmocka_unit_test(test_an_image_gets_no_files)};
    return cmocka_run_group_tests(tests, make_place, remove_place);
}
