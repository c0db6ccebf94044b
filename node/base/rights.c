#include "node/base/rights.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <pthread.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "node/base/disk.h"

#define GROUPS_MAX 1024
#define ENTRY_BYTES 4096
#define UNCHANGED (-1)
#define SEARCH_RIGHT (1U << CAP_DAC_READ_SEARCH)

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
static bool dropped, are_scopes_optional;
static _Atomic bool has_passed_over;
static uid_t only_user_of_children; /* 0: any */

/* --- users --- */

/* Returns "NAME=value", to be freed. */
static char *make_variable(const char *name, const char *value)
{
    char *variable = NULL;
    int length = asprintf(&variable, "%s=%s", name, value);
    assert(length > 0);
    return variable;
}

/* Allocates a record of a user's groups, HOME, USER and LOGNAME from the passwd and group
 * databases. Root gets the process's present groups instead. A uid without a passwd entry gets the
 * group owner.gid, HOME=/ and its number as its name. */
static struct rights_user *make_user_record(struct rights_owner owner)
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

/* Returns the cached record of a user's groups and login variables, and looks it up the first
 * time. */
static const struct rights_user *find_user(struct rights_owner owner)
{
    int before = errno;
    pthread_mutex_lock(&users_lock);
    struct rights_user *user = users;
    while (user && user->uid != owner.uid)
        user = user->next;
    if (!user) {
        user = make_user_record(owner);
        user->next = users;
        users = user;
    }
    pthread_mutex_unlock(&users_lock);
    errno = before;
    return user;
}

/* The kernel's record of a thread's capabilities. */
struct capabilities {
    struct __user_cap_header_struct header;
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3];
};

static struct capabilities read_capabilities(void)
{
    struct capabilities own = {.header = {.version = _LINUX_CAPABILITY_VERSION_3}};
    (void)syscall(SYS_capget, &own.header, own.sets);
    return own;
}

/* A thread inherits its rights from the one that has started it, so the kernel is asked and nothing
 * is remembered. */
struct rights_owner rights_find_present(void)
{
    struct rights_owner present = {.uid = geteuid(), .gid = getegid()};
    if (present.uid != 0 && rights_can_be_root())
        present.is_shut_out = (read_capabilities().sets[0].effective & SEARCH_RIGHT) != 0;
    return present;
}

uid_t rights_find_caller(void)
{
    return dropped ? 0 : getuid();
}

const char *rights_name_user(struct rights_owner owner)
{
    return strchr(find_user(owner)->variables[1], '=') + 1;
}

char *const *rights_list_variables(void)
{
    static char *const none[] = {NULL};
    return rights_are_reduced() ? find_user(rights_find_present())->variables : none;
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

/* Enables CAP_DAC_READ_SEARCH for this thread, so that it can still pass through closed folders as
 * a different user. */
static bool keep_search_right(void)
{
    struct capabilities own = read_capabilities();
    own.sets[0].effective |= SEARCH_RIGHT;
    return syscall(SYS_capset, &own.header, own.sets) == 0;
}

/* Sets the effective user and groups of this thread alone, by raw system calls: the C library's
 * functions would change every thread. The kernel clears PR_SET_PDEATHSIG at each change, so that
 * is set again. */
static bool switch_thread(struct rights_owner owner)
{
    int death_signal = 0;
    /* root's groups can be read only before they are given up */
    (void)find_user(rights_find_present());
    const struct rights_user *user = find_user(owner);
    (void)prctl(PR_GET_PDEATHSIG, &death_signal);
    bool good = syscall(SYS_setresuid, UNCHANGED, 0, UNCHANGED) == 0 &&
                syscall(SYS_setgroups, user->group_count, user->groups) == 0 &&
                syscall(SYS_setresgid, UNCHANGED, user->gid, UNCHANGED) == 0 &&
                syscall(SYS_setresuid, UNCHANGED, user->uid, UNCHANGED) == 0 &&
                (!owner.is_shut_out || keep_search_right());
    if (good && death_signal)
        (void)prctl(PR_SET_PDEATHSIG, death_signal);
    return good;
}

/* Returns whether this thread has to change its user to act as `owner`, and is able to. */
static bool needs_switch(struct rights_owner owner)
{
    uid_t real, effective, saved;
    (void)getresuid(&real, &effective, &saved);
    if (real != 0)
        return false;
    return owner.uid != effective ||
           owner.is_shut_out != (effective != 0 && rights_find_present().is_shut_out);
}

/* Sets the fault that root could not switch to this user. Returns false. */
static bool set_switch_fault(struct rights_owner owner, struct fault *fault)
{
    const char *why = strerror(errno), *name = rights_name_user(owner);
    return fault_set(fault,
                     "cannot change from root to the user %s (%s), and root must not work in that "
                     "user's files: run this as %s",
                     name, why, name);
}

bool rights_lower(struct rights_owner owner, struct fault *fault)
{
    return !needs_switch(owner) || switch_thread(owner) || set_switch_fault(owner, fault);
}

/* Sets HOME, USER and LOGNAME to the user's, and unsets a TMPDIR that the user cannot write to. The
 * user's programs must not look for root's files. */
static void set_user_environment(const struct rights_user *user)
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
    if (owner.is_shut_out)
        return rights_lower(owner, fault);
    const struct rights_user *user = find_user(owner);
    (void)prctl(PR_GET_PDEATHSIG, &death_signal);
    if (syscall(SYS_setresuid, UNCHANGED, 0, UNCHANGED) != 0 ||
        setgroups((size_t)user->group_count, user->groups) != 0 ||
        setresgid(user->gid, user->gid, user->gid) != 0 ||
        setresuid(user->uid, user->uid, user->uid) != 0)
        return set_switch_fault(owner, fault);
    if (death_signal)
        (void)prctl(PR_SET_PDEATHSIG, death_signal);
    /* What root has read is still in memory, where the user must not find it. */
    (void)prctl(PR_SET_DUMPABLE, 0);
    dropped = true;
    set_user_environment(user);
    return true;
}

/* Detaches the process from its controlling terminal. That one is root's, and the process could
 * type into it. */
static void leave_terminal(void)
{
    int OPENED terminal = open("/dev/tty", O_RDONLY | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);
    if (terminal >= 0)
        (void)ioctl(terminal, TIOCNOTTY);
}

void rights_limit_children(uid_t user)
{
    only_user_of_children = user;
}

/* The right to search lets execve(2) reach a program below a closed folder, and ends there. */
bool rights_seal_child(void)
{
    errno = EPERM;
    if (has_passed_over || (only_user_of_children != 0 && geteuid() != only_user_of_children))
        return false;
    if (!rights_are_reduced())
        return true;
    const struct rights_owner user = rights_find_present();
    leave_terminal();
    return (!user.is_shut_out || prctl(PR_SET_KEEPCAPS, 1) == 0) &&
           syscall(SYS_setresgid, user.gid, user.gid, user.gid) == 0 &&
           syscall(SYS_setresuid, user.uid, user.uid, user.uid) == 0 &&
           (!user.is_shut_out || keep_search_right());
}

/* --- scopes --- */

void rights_set_optional(bool is_optional)
{
    are_scopes_optional = is_optional;
    has_passed_over = has_passed_over && is_optional;
}

/* Switches this thread to that user. If that fails, it exits the process with a message, unless
 * scopes are optional. */
static void switch_or_exit(struct rights_owner owner)
{
    struct fault fault;
    int before = errno;
    bool has_switched = rights_lower(owner, &fault);
    if (!has_switched && !are_scopes_optional) {
        fprintf(stderr, "stagger: %s\n", fault.text);
        _exit(1);
    }
    if (!has_switched)
        has_passed_over = true;
    errno = before;
}

struct rights_scope rights_enter_scope(struct rights_owner owner)
{
    if (!needs_switch(owner))
        return (struct rights_scope){.has_changed = false};
    const struct rights_scope scope = {.has_changed = true, .before = rights_find_present()};
    switch_or_exit(owner);
    return scope;
}

void rights_leave_scope(const struct rights_scope *scope)
{
    if (scope->has_changed)
        switch_or_exit(scope->before);
}
