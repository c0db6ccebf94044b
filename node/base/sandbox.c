#include "node/base/sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/audit.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <sched.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "node/base/disk.h"

#define COUNT(list) (sizeof(list) / sizeof *(list))

/* --- files and ports: Landlock, by the kernel's numbers, because Debian 12's headers know only its first versions --- */

#define LANDLOCK_TRUNCATE 3 /* the version that guards it */
#define LANDLOCK_SIGNALS 6

enum { ASK_VERSION = 1, RULE_PATH = 1, RULE_PORT = 2 };
enum { NET_BIND = 1, NET_CONNECT = 2, SCOPE_SOCKETS = 1, SCOPE_SIGNALS = 2 };
enum {
    FS_EXECUTE = 1 << 0,
    FS_WRITE = 1 << 1,
    FS_READ = 1 << 2,
    FS_LIST = 1 << 3,
    FS_REMOVE_FOLDER = 1 << 4,
    FS_REMOVE_FILE = 1 << 5,
    FS_MAKE_FOLDER = 1 << 7,
    FS_MAKE_FILE = 1 << 8,
    FS_MOVE = 1 << 13, /* from version 2 on */
    FS_TRUNCATE = 1 << 14,
    FS_OF_FILES = FS_EXECUTE | FS_WRITE | FS_READ | FS_TRUNCATE,
    FS_RUN = FS_EXECUTE | FS_READ | FS_LIST,
    FS_SCRATCH = FS_RUN | FS_WRITE | FS_REMOVE_FOLDER | FS_REMOVE_FILE | FS_MAKE_FOLDER |
                 FS_MAKE_FILE | FS_MOVE | FS_TRUNCATE,
};

struct ruleset {
    uint64_t files, net, scopes;
};

struct __attribute__((packed)) path_rule {
    uint64_t allowed;
    int32_t fd;
};

struct port_rule {
    uint64_t allowed, port;
};

/* Not all of /usr and /etc: /usr/local/etc and /etc/stagger have secrets. */
static const char *const system_paths[] = {
    "/bin",
    "/sbin",
    "/lib",
    "/lib64",
    "/usr/bin",
    "/usr/sbin",
    "/usr/lib",
    "/usr/lib64",
    "/usr/libexec",
    "/usr/share/zoneinfo",
    "/usr/local/bin",
    "/usr/local/lib",
    "/usr/local/lib64",
    "/etc/ld.so.cache",
    "/etc/localtime",
    "/etc/passwd",
    "/etc/group",
    "/etc/nsswitch.conf",
    "/etc/hosts",
    "/dev/zero",
    "/dev/random",
    "/dev/urandom",
    "/proc/self",
    "/proc/cpuinfo",
    "/proc/meminfo",
    "/proc/stat",
    "/sys/devices/system/cpu",
    "/sys/kernel/mm/transparent_hugepage",
};

static bool is_within(const char *real, const char *folder)
{
    char above[PATH_MAX];
    size_t length = realpath(folder, above) ? strlen(above) : 0;
    return length > 0 && strncmp(real, above, length) == 0 &&
           (length == 1 || real[length] == '/' || real[length] == '\0');
}

bool sandbox_hides_path(const char *readable, const char *secret)
{
    char real[PATH_MAX];
    if (!realpath(secret, real))
        return true;
    for (size_t i = 0; i < COUNT(system_paths); i++)
        if (is_within(real, system_paths[i]))
            return false;
    return !is_within(real, readable);
}

/* Returns the mask of file access rights that this version of Landlock can restrict. */
static uint64_t list_guarded_rights(int landlock)
{
    if (landlock >= LANDLOCK_TRUNCATE)
        return (FS_TRUNCATE << 1) - 1;
    return landlock > SANDBOX_LANDLOCK_FILES ? FS_TRUNCATE - 1 : FS_MOVE - 1;
}

/* Adds a rule to a Landlock ruleset that grants these rights on a file, or below a folder. */
static bool allow_path(int rules, const char *path, uint64_t rights)
{
    struct stat about;
    int OPENED fd = open(path, O_PATH | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &about) != 0)
        return false;
    const struct path_rule rule = {S_ISDIR(about.st_mode) ? rights : rights & FS_OF_FILES, fd};
    return syscall(SYS_landlock_add_rule, rules, RULE_PATH, &rule, 0) == 0;
}

/* Applies Landlock to this process, so that it can use only the system's files and the sandbox's
 * paths and ports. */
static bool restrict_files(const struct sandbox *sandbox)
{
    const struct ruleset guarded = {
        .files = list_guarded_rights(sandbox->landlock),
        .net = sandbox->landlock >= SANDBOX_LANDLOCK_PORTS ? NET_BIND | NET_CONNECT : 0,
        .scopes = sandbox->landlock >= LANDLOCK_SIGNALS ? SCOPE_SOCKETS | SCOPE_SIGNALS : 0};
    int OPENED rules = (int)syscall(SYS_landlock_create_ruleset, &guarded, sizeof guarded, 0);
    if (rules < 0)
        return false;
    for (size_t i = 0; i < COUNT(system_paths); i++)
        (void)allow_path(rules, system_paths[i], FS_RUN); /* no host has them all */
    for (size_t i = 0; i < SANDBOX_PORTS; i++) {
        const struct port_rule rule = {NET_BIND, sandbox->ports[i]};
        if (rule.port && syscall(SYS_landlock_add_rule, rules, RULE_PORT, &rule, 0) != 0)
            return false;
    }
    return allow_path(rules, "/dev/null", FS_READ | FS_WRITE) &&
           allow_path(rules, sandbox->readable, FS_RUN) &&
           allow_path(rules, sandbox->scratch, FS_SCRATCH & guarded.files) &&
           syscall(SYS_landlock_restrict_self, rules, 0) == 0;
}

/* --- system calls: seccomp. The first rule that matches decides, and a call without one does not exist --- */

#if defined(__x86_64__) && !defined(__ILP32__)
#define ARCHITECTURE AUDIT_ARCH_X86_64
#elif defined(__aarch64__) && defined(__AARCH64EL__)
#define ARCHITECTURE AUDIT_ARCH_AARCH64
#endif

#ifdef ARCHITECTURE

#define ALLOW SECCOMP_RET_ALLOW
#define FAIL(error) (SECCOMP_RET_ERRNO | (uint32_t)(error))
#define PRETEND FAIL(0) /* it returns 0 and does nothing */
#define ALL_BITS UINT32_MAX
#define SOCKET_KIND 0xf
#define FILTER_MAX 1024
#define NAMESPACES                                                                                 \
    (CLONE_NEWNS | CLONE_NEWCGROUP | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWUSER | CLONE_NEWPID |  \
     CLONE_NEWNET)

/* It matches if the low half of the argument has `value` in the bits of `mask`; with a mask of 0 it
 * always does. */
struct call_rule {
    uint32_t call, action;
    uint32_t argument, mask, value;
};

struct call_filter {
    struct sock_filter code[FILTER_MAX];
    unsigned short count;
};

/* clang-format off */
static const uint32_t free_calls[] = {
    /* files, which Landlock guards */
    SYS_read, SYS_write, SYS_readv, SYS_writev, SYS_pread64, SYS_pwrite64, SYS_preadv, SYS_pwritev,
    SYS_openat, SYS_close, SYS_close_range, SYS_lseek, SYS_fstat, SYS_newfstatat, SYS_statx,
    SYS_statfs, SYS_fstatfs, SYS_faccessat, SYS_faccessat2, SYS_readlinkat, SYS_getdents64,
    SYS_getcwd, SYS_chdir, SYS_fchdir, SYS_mkdirat, SYS_unlinkat, SYS_renameat, SYS_renameat2,
    SYS_linkat, SYS_ftruncate, SYS_fallocate, SYS_fsync, SYS_fdatasync, SYS_sync_file_range,
    SYS_fadvise64, SYS_flock, SYS_fcntl, SYS_umask, SYS_dup, SYS_dup3, SYS_pipe2, SYS_sendfile,
    SYS_copy_file_range, SYS_splice,
    /* memory */
    SYS_brk, SYS_mmap, SYS_munmap, SYS_mremap, SYS_mprotect, SYS_madvise, SYS_mincore, SYS_msync,
    SYS_membarrier,
    /* waiting, and the time */
    SYS_futex, SYS_ppoll, SYS_pselect6, SYS_epoll_create1, SYS_epoll_ctl, SYS_epoll_pwait,
    SYS_eventfd2, SYS_nanosleep, SYS_clock_nanosleep, SYS_clock_gettime, SYS_clock_getres,
    SYS_gettimeofday, SYS_setitimer, SYS_timer_create, SYS_timer_settime, SYS_timer_delete,
    SYS_sched_yield, SYS_restart_syscall,
    /* its own processes and signals */
    SYS_execve, SYS_exit, SYS_exit_group, SYS_wait4, SYS_waitid, SYS_set_tid_address,
    SYS_set_robust_list, SYS_rseq, SYS_rt_sigaction, SYS_rt_sigprocmask, SYS_rt_sigreturn,
    SYS_rt_sigsuspend, SYS_rt_sigtimedwait, SYS_sigaltstack,
    /* facts */
    SYS_getpid, SYS_getppid, SYS_gettid, SYS_getpgid, SYS_getuid, SYS_geteuid, SYS_getgid,
    SYS_getegid, SYS_getresuid, SYS_getresgid, SYS_getgroups, SYS_getrlimit, SYS_getrusage,
    SYS_times, SYS_uname, SYS_sysinfo, SYS_getrandom, SYS_getcpu, SYS_sched_getaffinity,
#ifdef __x86_64__
    SYS_open, SYS_creat, SYS_stat, SYS_lstat, SYS_access, SYS_readlink, SYS_getdents, SYS_mkdir,
    SYS_rmdir, SYS_unlink, SYS_rename, SYS_link, SYS_dup2, SYS_pipe, SYS_poll, SYS_select,
    SYS_epoll_create, SYS_epoll_wait, SYS_time, SYS_alarm, SYS_pause, SYS_fork, SYS_vfork,
    SYS_getpgrp, SYS_arch_prctl,
#endif
};

/* Landlock does not guard a file's mode, owner and times, and programs that copy files give up when
 * they cannot set them. */
static const uint32_t pretended_calls[] = {
    SYS_fchmod, SYS_fchmodat, SYS_fchown, SYS_fchownat, SYS_utimensat,
#ifdef __x86_64__
    SYS_chmod, SYS_chown, SYS_lchown,
#endif
};

static const uint32_t listening_calls[] = {
    SYS_bind, SYS_listen, SYS_accept, SYS_accept4, SYS_getsockname, SYS_getpeername, SYS_getsockopt,
    SYS_setsockopt, SYS_recvfrom, SYS_shutdown,
};
/* clang-format on */

static const struct call_rule guarded_calls[] = {
    /* Before its third version, Landlock lets a file that is opened for reading be emptied. */
    {SYS_openat, FAIL(EACCES), 2, O_TRUNC | O_ACCMODE, O_TRUNC | O_RDONLY},
    {SYS_openat, FAIL(EACCES), 2, O_ACCMODE, O_ACCMODE},
#ifdef __x86_64__
    {SYS_open, FAIL(EACCES), 1, O_TRUNC | O_ACCMODE, O_TRUNC | O_RDONLY},
    {SYS_open, FAIL(EACCES), 1, O_ACCMODE, O_ACCMODE},
#endif
    /* These send signals to others, or keep others waiting. */
    {SYS_fcntl, FAIL(EPERM), 1, ALL_BITS, F_SETOWN},
    {SYS_fcntl, FAIL(EPERM), 1, ALL_BITS, F_SETOWN_EX},
    {SYS_fcntl, FAIL(EPERM), 1, ALL_BITS, F_SETLEASE},
    {SYS_ioctl, ALLOW, 1, ALL_BITS, FIOCLEX},
    {SYS_ioctl, ALLOW, 1, ALL_BITS, FIONBIO},
    {SYS_ioctl, FAIL(ENOTTY), 0, 0, 0},
    {SYS_clone, ALLOW, 0, NAMESPACES | CLONE_PARENT, 0},
    {SYS_prlimit64, ALLOW, 0, ALL_BITS, 0},
    {SYS_prctl, ALLOW, 0, ALL_BITS, PR_SET_NAME},
};

/* Appends one BPF instruction to the seccomp filter. An overflow is only counted, and is refused
 * later. */
static void append_instruction(struct call_filter *filter, uint16_t code, uint32_t operand,
                               uint8_t skip)
{
    if (filter->count < FILTER_MAX)
        filter->code[filter->count] = (struct sock_filter){code, 0, skip, operand};
    filter->count++;
}

/* Appends a BPF jump that skips `skip` instructions unless the loaded word equals `value`. */
static void append_test(struct call_filter *filter, uint32_t value, uint8_t skip)
{
    append_instruction(filter, BPF_JMP | BPF_JEQ | BPF_K, value, skip);
}

/* Appends a BPF instruction that loads the word at this offset of struct seccomp_data. */
static void append_load(struct call_filter *filter, size_t offset)
{
    append_instruction(filter, BPF_LD | BPF_W | BPF_ABS, (uint32_t)offset, 0);
}

/* Appends BPF instructions that load the low half of a system call's argument and apply `mask`. */
static void append_argument(struct call_filter *filter, uint32_t argument, uint32_t mask)
{
    append_load(filter, offsetof(struct seccomp_data, args) + argument * sizeof(uint64_t));
    append_instruction(filter, BPF_ALU | BPF_AND | BPF_K, mask, 0);
}

/* Appends BPF instructions that return the rule's action if the system call and its argument
 * match. */
static void append_rule(struct call_filter *filter, struct call_rule rule)
{
    append_load(filter, offsetof(struct seccomp_data, nr));
    append_test(filter, rule.call, rule.mask ? 4 : 1);
    if (rule.mask) {
        append_argument(filter, rule.argument, rule.mask);
        append_test(filter, rule.value, 1);
    }
    append_instruction(filter, BPF_RET | BPF_K, rule.action, 0);
}

/* Appends a seccomp rule with the same action for each of these system calls. */
static void append_calls(struct call_filter *filter, const uint32_t *calls, size_t count,
                         uint32_t action)
{
    for (size_t i = 0; i < count; i++)
        append_rule(filter, (struct call_rule){.call = calls[i], .action = action});
}

/* Appends the seccomp rules that allow listening on IPv4 TCP sockets, whose ports Landlock guards.
 * The protocol's mask admits 0 and IPPROTO_TCP, and two numbers that have no stream sockets. */
static void append_listening(struct call_filter *filter)
{
    append_load(filter, offsetof(struct seccomp_data, nr));
    append_test(filter, SYS_socket, 10);
    append_argument(filter, 0, ALL_BITS);
    append_test(filter, AF_INET, 7);
    append_argument(filter, 1, SOCKET_KIND);
    append_test(filter, SOCK_STREAM, 4);
    append_argument(filter, 2, ~(uint32_t)IPPROTO_TCP);
    append_test(filter, 0, 1);
    append_instruction(filter, BPF_RET | BPF_K, ALLOW, 0);
    append_calls(filter, listening_calls, COUNT(listening_calls), ALLOW);
    /* With this flag it would connect. */
    append_rule(filter, (struct call_rule){SYS_sendto, ALLOW, 3, MSG_FASTOPEN, 0});
}

/* Appends the seccomp rules for kill() and tgkill(). If Landlock cannot keep signals inside the
 * sandbox, only its first process can get them, whose runtime needs some. */
static void append_signals(struct call_filter *filter, int landlock)
{
    uint32_t mask = landlock >= LANDLOCK_SIGNALS ? 0 : ALL_BITS;
    append_rule(filter, (struct call_rule){SYS_kill, ALLOW, 0, mask, (uint32_t)getpid()});
    append_rule(filter, (struct call_rule){SYS_tgkill, ALLOW, 0, mask, (uint32_t)getpid()});
}

/* Builds the sandbox's seccomp filter and installs it in this process. Returns false with errno. */
static bool restrict_calls(const struct sandbox *sandbox)
{
    struct call_filter filter = {.count = 0};
    append_load(&filter, offsetof(struct seccomp_data, arch));
    append_test(&filter, ARCHITECTURE, 1);
    append_instruction(&filter, BPF_JMP | BPF_JA, 1, 0);
    append_instruction(&filter, BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS, 0);
    for (size_t i = 0; i < COUNT(guarded_calls); i++)
        append_rule(&filter, guarded_calls[i]);
    append_calls(&filter, free_calls, COUNT(free_calls), ALLOW);
    append_calls(&filter, pretended_calls, COUNT(pretended_calls), PRETEND);
    append_signals(&filter, sandbox->landlock);
    if (sandbox->ports[0])
        append_listening(&filter);
    append_rule(&filter, (struct call_rule){.call = SYS_socket, .action = FAIL(EACCES)});
    append_instruction(&filter, BPF_RET | BPF_K, FAIL(ENOSYS), 0);
    const struct sock_fprog program = {filter.count, filter.code};
    errno = E2BIG;
    return filter.count <= FILTER_MAX && prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

int sandbox_find_landlock(void)
{
    long version = syscall(SYS_landlock_create_ruleset, NULL, 0, ASK_VERSION);
    return version > 0 && prctl(PR_GET_SECCOMP) >= 0 ? (int)version : 0;
}

#else

static bool restrict_calls(const struct sandbox *sandbox)
{
    (void)sandbox;
    errno = ENOSYS;
    return false;
}

int sandbox_find_landlock(void)
{
    return 0;
}

#endif

/* --- entering the sandbox --- */

/* Drops all capabilities, since the process is root if the home is root's. With no_new_privs, exec
 * does not give them back. A unit can forbid capset(), so it is called only if needed. */
static bool drop_capabilities(void)
{
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    struct __user_cap_data_struct held[2] = {{0}}, none[2] = {{0}};
    if (syscall(SYS_capget, &header, held) == 0 && !held[0].permitted && !held[1].permitted)
        return true;
    return syscall(SYS_capset, &header, none) == 0;
}

/* Limits the writable memory of this process and of each child, unless it has a lower limit. Its
 * address space stays unlimited, since Go and Wasm runtimes reserve gigabytes of it that they never
 * use. */
static bool restrict_memory(uint64_t bytes)
{
    struct rlimit limit;
    if (bytes == 0)
        return true;
    if (getrlimit(RLIMIT_DATA, &limit) != 0)
        return false;
    limit.rlim_cur = limit.rlim_cur < bytes ? limit.rlim_cur : bytes;
    limit.rlim_max = limit.rlim_max < bytes ? limit.rlim_max : bytes;
    return setrlimit(RLIMIT_DATA, &limit) == 0;
}

bool sandbox_enter(const struct sandbox *sandbox)
{
    errno = ENOSYS;
    return sandbox->landlock >=
               (sandbox->ports[0] ? SANDBOX_LANDLOCK_PORTS : SANDBOX_LANDLOCK_FILES) &&
           prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0 && restrict_files(sandbox) &&
           restrict_memory(sandbox->memory_max) && drop_capabilities() &&
           prctl(PR_SET_PDEATHSIG, (long)SIGKILL, 0L, 0L, 0L) == 0 && restrict_calls(sandbox);
}
