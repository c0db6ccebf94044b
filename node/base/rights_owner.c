/* Finds out whose rights a path needs (rights.h). Only a process that can be root asks, since no
 * other has a choice. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/rights.h"
#include "node/base/launch.h"

#define LINKS_MAX 40 /* as many as the kernel follows */
#define JOURNAL_LOCK "journal.lock"

/* Where the walk along a path has ended. */
enum walk_end {
    WALK_ARRIVED,
    WALK_MISSING,      /* the owner is that of the deepest folder that exists */
    WALK_FOREIGN_LINK, /* the owner is that of a link which is not root's */
};

struct walk {
    enum walk_end end;
    struct rights_owner owner;
    struct rights_owner first_user; /* on the way, other than root; only walk_path() tells */
};

static struct stat admitted_folder, home_folder;
static struct rights_owner home_owner;

/* Returns the user and group that own a file. If the group is root's, it returns the uid as the
 * gid, since a different user must never get root's group. */
static struct rights_owner read_owner(const struct stat *about)
{
    return (struct rights_owner){.uid = about->st_uid,
                                 .gid = about->st_gid ? about->st_gid : about->st_uid};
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

/* Follows a path as root, one component at a time, and returns its owner or that of the first link
 * that is not root's. It uses descriptors, so that nothing can be exchanged between the check of a
 * name and the step into it. */
static struct walk walk_path(const char *path)
{
    RIGHTS_AS(0);
    char remaining[PATH_MAX], *rest = remaining;
    const char *name;
    struct stat about;
    struct rights_owner first_user = {.uid = 0};
    int links = 0;
    snprintf(remaining, sizeof remaining, "%s", path);
    int OPENED here = open(*path == '/' ? "/" : ".", O_PATH | O_CLOEXEC);
    while ((name = strtok_r(rest, "/", &rest)) != NULL) {
        int OPENED next = openat(here, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
        if (next < 0 || fstat(next, &about) != 0)
            break;
        if (first_user.uid == 0)
            first_user = read_owner(&about);
        if (!S_ISLNK(about.st_mode)) {
            replace_descriptor(&here, fcntl(next, F_DUPFD_CLOEXEC, 0));
            continue;
        }
        if (about.st_uid != 0)
            return (struct walk){WALK_FOREIGN_LINK, read_owner(&about), first_user};
        if (++links > LINKS_MAX || !expand_link(next, remaining, rest))
            break;
        rest = remaining;
        if (*rest == '/')
            replace_descriptor(&here, open("/", O_PATH | O_CLOEXEC));
    }
    struct walk walk = {.end = name ? WALK_MISSING : WALK_ARRIVED, .first_user = first_user};
    if (fstat(here, &about) == 0)
        walk.owner = read_owner(&about);
    return walk;
}

/* Finds the owner of a path that exists and has no link in it, which needs no walk. The kernel's
 * name for the open file proves that. Returns false for any other path. */
static bool find_owner_of_plain_path(const char *path, struct rights_owner *owner)
{
    RIGHTS_AS(0);
    char descriptor[40], real[PATH_MAX];
    struct stat about;
    int OPENED file = open(path, O_PATH | O_CLOEXEC);
    snprintf(descriptor, sizeof descriptor, "/proc/self/fd/%d", file);
    if (file < 0 || !disk_link(AT_FDCWD, descriptor, real, sizeof real) || *real != '/' ||
        strcmp(real, path) != 0 || fstat(file, &about) != 0 || about.st_nlink == 0)
        return false;
    *owner = read_owner(&about);
    return true;
}

/* Returns whether a closed folder on the way keeps the owner from reaching the path. Returns false
 * for a user that root cannot become: the attempt to act as that user reports what is wrong. */
static bool is_shut_out(struct rights_owner owner, const char *path)
{
    const struct rights_scope scope = {.has_changed = true, .before = rights_find_present()};
    struct fault unused;
    struct stat about;
    bool is_denied = rights_lower(owner, &unused) && stat(path, &about) != 0 && errno == EACCES;
    rights_leave_scope(&scope);
    return is_denied;
}

/* Returns the user who controls a path, and whether the path exists. Returns root if this process
 * cannot change its user. */
static struct walk find_owner(const char *path)
{
    int before = errno;
    if (!rights_can_be_root() || !path || !*path)
        return (struct walk){.end = WALK_MISSING};
    struct walk walk = {.end = WALK_ARRIVED};
    if (!find_owner_of_plain_path(path, &walk.owner))
        walk = walk_path(path);
    if (walk.owner.uid != 0 && walk.end != WALK_FOREIGN_LINK)
        walk.owner.is_shut_out = is_shut_out(walk.owner, path);
    errno = before;
    return walk;
}

struct rights_owner rights_find_controller(const char *path)
{
    return find_owner(path).owner;
}

struct rights_owner rights_find_writer(const char *path)
{
    char folder[PATH_MAX];
    const struct walk walk = find_owner(path);
    if (walk.end != WALK_ARRIVED)
        return walk.owner;
    const char *slash = strrchr(path, '/');
    snprintf(folder, sizeof folder, "%.*s.", slash ? (int)(slash - path) + 1 : 0, path);
    return rights_find_controller(folder);
}

struct rights_owner rights_find_replacer(const char *path)
{
    char folder[PATH_MAX], whole[2 * PATH_MAX];
    const struct rights_owner controller = rights_find_controller(path);
    if (controller.uid != 0 || !rights_can_be_root())
        return controller;
    bool is_relative = *path != '/' && getcwd(folder, sizeof folder);
    snprintf(whole, sizeof whole, "%s/%s", is_relative ? folder : "", path);
    struct rights_owner user = walk_path(whole).first_user;
    user.is_shut_out = user.uid != 0 && is_shut_out(user, whole);
    return user;
}

/* Returns whether an agent that is root has made this lock. The owner of its folder can rename any
 * file of root's to this name, but cannot give it the line that an agent writes. On a full disk the
 * lock stays empty, and must not have been renamed: that sets its ctime. */
static bool is_lock_of_roots_agent(const char *path)
{
    RIGHTS_AS(0);
    static const char word[] = "process ";
    char text[32] = "";
    struct stat about;
    int OPENED file = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fstat(file, &about) != 0 || !S_ISREG(about.st_mode) || about.st_uid != 0 ||
        about.st_nlink != 1 || read(file, text, sizeof text - 1) < 0)
        return false;
    if (about.st_size == 0)
        return about.st_ctim.tv_sec == about.st_mtim.tv_sec &&
               about.st_ctim.tv_nsec == about.st_mtim.tv_nsec;
    const char *number = text + strlen(word);
    return strncmp(text, word, strlen(word)) == 0 &&
           strcmp(number + strspn(number, "0123456789"), "\n") == 0;
}

struct rights_owner rights_find_agent(const char *dir)
{
    char lock[PATH_MAX];
    const struct walk walk = find_owner(dir);
    if (walk.end == WALK_MISSING || walk.owner.uid == 0)
        return (struct rights_owner){.uid = 0};
    snprintf(lock, sizeof lock, "%s/" JOURNAL_LOCK, dir);
    if (walk.end == WALK_ARRIVED && is_lock_of_roots_agent(lock))
        return (struct rights_owner){.uid = 0};
    return walk.owner;
}

void rights_note_home(const char *home, struct rights_owner owner)
{
    RIGHTS_AS(0);
    if (stat(home, &home_folder) == 0)
        home_owner = owner;
}

/* Returns whether any folder on the way to `path` is the node's home. Each one counts, since a link
 * in the home can point anywhere. */
static bool passes_through_home(const char *path)
{
    RIGHTS_AS(0);
    char folder[PATH_MAX];
    struct stat about;
    snprintf(folder, sizeof folder, "%s%s", *path == '/' ? "" : "./", path);
    for (char *slash; (slash = strrchr(folder, '/')) != NULL;) {
        *slash = '\0';
        if (stat(folder, &about) == 0 && about.st_dev == home_folder.st_dev &&
            about.st_ino == home_folder.st_ino)
            return true;
    }
    return false;
}

struct rights_owner rights_find_runner(char *const *argv, struct rights_owner usual)
{
    bool runs_script = launch_is_shell(argv[0]) && argv[1] && *argv[1] != '-';
    const char *program = argv[runs_script ? 1 : 0];
    bool is_path = runs_script || strchr(program, '/');
    return usual.uid == 0 && home_owner.uid != 0 && is_path && passes_through_home(program)
               ? home_owner
               : usual;
}

bool rights_admit_folder(const char *path)
{
    RIGHTS_AS(0);
    if (stat(path, &admitted_folder) != 0 ||
        admitted_folder.st_uid != rights_find_controller(path).uid)
        admitted_folder.st_ino = 0;
    return admitted_folder.st_ino != 0;
}

struct rights_owner rights_find_namer(int folder)
{
    struct stat about;
    int before = errno;
    bool is_admitted = admitted_folder.st_ino != 0 && fstat(folder, &about) == 0 &&
                       about.st_dev == admitted_folder.st_dev &&
                       about.st_ino == admitted_folder.st_ino;
    errno = before;
    return is_admitted ? (struct rights_owner){.uid = 0} : rights_find_present();
}
