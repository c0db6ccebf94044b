#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* setresuid, getgrouplist, syscall */
#endif

#include "node/base/rights.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <pthread.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "node/base/disk.h"

#define LINKS_MAX 40 /* as many as the kernel follows */
#define GROUPS_MAX 1024
#define ENTRY_BYTES 4096
#define UNCHANGED (-1)

/* What the system lists about a user. It is looked up once and stays until the process ends. */
struct rights_user {
    struct rights_user *next;
    uid_t uid;
    gid_t gid;
    char *variables[4]; /* HOME, USER, LOGNAME, NULL */
    int group_count;
    gid_t groups[];
};

static pthread_mutex_t users_lock = PTHREAD_MUTEX_INITIALIZER;
static struct rights_user *users;
static bool dropped;

/* --- who controls a path --- */

static struct rights_owner read_owner(const struct stat *about)
{
    return (struct rights_owner){about->st_uid, about->st_gid ? about->st_gid : about->st_uid};
}

/* Puts a link's target in place of its name, in front of the rest of the path. */
static bool expand_link(int link, char path[PATH_MAX], const char *rest)
{
    char target[PATH_MAX], expanded[PATH_MAX];
    if (!disk_link(link, "", target, sizeof target) ||
        snprintf(expanded, sizeof expanded, "%s/%s", target, rest) >= (int)sizeof expanded)
        return false;
    memcpy(path, expanded, sizeof expanded);
    return true;
}

static void replace_descriptor(int *fd, int next)
{
    disk_close(fd);
    *fd = next;
}

/* The walk goes by descriptors, so that nothing can be exchanged between the look at a name and the step into it. */
struct rights_owner rights_find_controller(const char *path)
{
    struct rights_owner owner = {0, 0};
    char remaining[PATH_MAX], *rest = remaining;
    struct stat about;
    if (!path || !*path)
        return owner;
    snprintf(remaining, sizeof remaining, "%s", path);
    int OPENED here = open(*path == '/' ? "/" : ".", O_PATH | O_CLOEXEC);
    for (int links = 0; links < LINKS_MAX;) {
        const char *name = strtok_r(rest, "/", &rest);
        int OPENED next = name ? openat(here, name, O_PATH | O_NOFOLLOW | O_CLOEXEC) : -1;
        if (next < 0 || fstat(next, &about) != 0)
            break;
        if (!S_ISLNK(about.st_mode)) {
            replace_descriptor(&here, next);
            next = -1;
            continue;
        }
        if (about.st_uid != 0)
            return read_owner(&about);
        if (!expand_link(next, remaining, rest))
            break;
        rest = remaining;
        links++;
        if (*rest == '/')
            replace_descriptor(&here, open("/", O_PATH | O_CLOEXEC));
    }
    return fstat(here, &about) == 0 && about.st_uid != 0 ? read_owner(&about) : owner;
}

/* --- users --- */

static char *make_variable(const char *name, const char *value)
{
    char *variable = NULL;
    int length = asprintf(&variable, "%s=%s", name, value);
    assert(length > 0);
    return variable;
}

/* Root is what the process was when it started. A user whom the system does not list has one group and no home. */
static struct rights_user *look_up_user(struct rights_owner owner)
{
    struct passwd entry, *found = NULL;
    char texts[ENTRY_BYTES], number[16];
    gid_t groups[GROUPS_MAX] = {owner.gid}, gid = owner.gid;
    int count = 1;
    (void)getpwuid_r(owner.uid, &entry, texts, sizeof texts, &found);
    if (owner.uid == 0) {
        gid = getgid();
        count = getgroups(GROUPS_MAX, groups);
    } else if (found) {
        gid = found->pw_gid;
        count = GROUPS_MAX;
        count = getgrouplist(found->pw_name, gid, groups, &count);
    }
    count = count < 0 ? 0 : count;
    struct rights_user *user = calloc(1, sizeof *user + (size_t)count * sizeof *groups);
    assert(user);
    *user = (struct rights_user){.uid = owner.uid, .gid = gid, .group_count = count};
    memcpy(user->groups, groups, (size_t)count * sizeof *groups);
    snprintf(number, sizeof number, "%u", (unsigned)owner.uid);
    user->variables[0] = make_variable("HOME", found ? found->pw_dir : "/");
    user->variables[1] = make_variable("USER", found ? found->pw_name : number);
    user->variables[2] = make_variable("LOGNAME", found ? found->pw_name : number);
    return user;
}

static const struct rights_user *find_user(struct rights_owner owner)
{
    int before = errno;
    pthread_mutex_lock(&users_lock);
    struct rights_user *user = users;
    while (user && user->uid != owner.uid)
        user = user->next;
    if (!user) {
        user = look_up_user(owner);
        user->next = users;
        users = user;
    }
    pthread_mutex_unlock(&users_lock);
    errno = before;
    return user;
}

/* A thread inherits its rights from the one that has started it, so the kernel is asked and nothing is remembered. */
static const struct rights_user *find_present_user(void)
{
    return find_user((struct rights_owner){geteuid(), getegid()});
}

const char *rights_name_user(struct rights_owner owner)
{
    return strchr(find_user(owner)->variables[1], '=') + 1;
}

char *const *rights_list_variables(void)
{
    static char *const none[] = {NULL};
    return rights_are_reduced() ? find_present_user()->variables : none;
}

bool rights_can_be_root(void)
{
    return getuid() == 0;
}

bool rights_are_reduced(void)
{
    return dropped || (getuid() == 0 && geteuid() != 0);
}

/* --- changes --- */

/* Changes the effective user of this thread alone: the C library's functions would change every thread. The kernel forgets the
 * signal for the parent's death at each change, so that is set again. */
static bool switch_thread(const struct rights_user *user)
{
    int death_signal = 0;
    (void)prctl(PR_GET_PDEATHSIG, &death_signal);
    bool good = syscall(SYS_setresuid, UNCHANGED, 0, UNCHANGED) == 0 &&
                syscall(SYS_setgroups, user->group_count, user->groups) == 0 &&
                syscall(SYS_setresgid, UNCHANGED, user->gid, UNCHANGED) == 0 &&
                syscall(SYS_setresuid, UNCHANGED, user->uid, UNCHANGED) == 0;
    if (good && death_signal)
        (void)prctl(PR_SET_PDEATHSIG, death_signal);
    return good;
}

static bool refuse_change(const struct rights_user *user, struct fault *fault)
{
    const char *why = strerror(errno);
    const char *name = rights_name_user((struct rights_owner){user->uid, user->gid});
    return fault_set(fault,
                     "cannot change from root to the user %s (%s), and root must not work in that "
                     "user's files: run this as %s",
                     name, why, name);
}

bool rights_lower(struct rights_owner owner, struct fault *fault)
{
    if (!rights_can_be_root() || owner.uid == geteuid())
        return true;
    (void)find_present_user(); /* root's groups can be read only before they are given up */
    const struct rights_user *user = find_user(owner);
    return switch_thread(user) || refuse_change(user, fault);
}

/* The user's programs must not look for root's files: root's own folder for temporary files may be closed to them. */
static void take_environment(const struct rights_user *user)
{
    const char *temporary = getenv("TMPDIR");
    for (char *const *variable = user->variables; *variable; variable++)
        (void)putenv(*variable);
    if (temporary && access(temporary, W_OK | X_OK) != 0)
        (void)unsetenv("TMPDIR");
}

bool rights_drop(struct rights_owner owner, struct fault *fault)
{
    int death_signal = 0;
    if (!rights_can_be_root() || owner.uid == 0)
        return true;
    const struct rights_user *user = find_user(owner);
    (void)prctl(PR_GET_PDEATHSIG, &death_signal);
    if (syscall(SYS_setresuid, UNCHANGED, 0, UNCHANGED) != 0 ||
        setgroups((size_t)user->group_count, user->groups) != 0 ||
        setresgid(user->gid, user->gid, user->gid) != 0 ||
        setresuid(user->uid, user->uid, user->uid) != 0)
        return refuse_change(user, fault);
    if (death_signal)
        (void)prctl(PR_SET_PDEATHSIG, death_signal);
    /* What root has read is still in memory, where the user must not find it. */
    (void)prctl(PR_SET_DUMPABLE, 0);
    dropped = true;
    take_environment(user);
    return true;
}

/* A process can type into its controlling terminal, and that one is root's. */
static void leave_terminal(void)
{
    int OPENED terminal = open("/dev/tty", O_RDONLY | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);
    if (terminal >= 0)
        (void)ioctl(terminal, TIOCNOTTY);
}

bool rights_seal_child(void)
{
    uid_t uid = geteuid();
    gid_t gid = getegid();
    if (!rights_are_reduced())
        return true;
    leave_terminal();
    return syscall(SYS_setresgid, gid, gid, gid) == 0 && syscall(SYS_setresuid, uid, uid, uid) == 0;
}

/* --- scopes --- */

static void switch_or_exit(const struct rights_user *user)
{
    struct fault fault;
    int before = errno;
    if (user->uid != geteuid() && !switch_thread(user)) {
        (void)refuse_change(user, &fault);
        fprintf(stderr, "stagger: %s\n", fault.text);
        _exit(1);
    }
    errno = before;
}

struct rights_scope rights_enter_scope(struct rights_owner owner)
{
    struct rights_scope scope = {NULL};
    if (!rights_can_be_root() || owner.uid == geteuid())
        return scope;
    scope.before = find_present_user();
    switch_or_exit(find_user(owner));
    return scope;
}

void rights_leave_scope(const struct rights_scope *scope)
{
    if (scope->before && rights_can_be_root())
        switch_or_exit(scope->before);
}
