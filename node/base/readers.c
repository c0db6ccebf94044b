#include "node/base/readers.h"

#include <endian.h>
#include <errno.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdio.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "node/base/shell.h"

#define LIST "system.posix_acl_access"
#define PATH_SHOWN_MAX 120 /* a fault also has to hold the setting and its place */
#define ENTRIES_MAX 64     /* a longer list is not one of a few */

/* Returns the mask of an access list, which limits the rights of named users and groups; all bits
 * if it has none. */
static unsigned find_acl_mask(const struct posix_acl_xattr_entry *entries, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (le16toh(entries[i].e_tag) == ACL_MASK)
            return le16toh(entries[i].e_perm);
    return ~0u;
}

/* Returns whether an entry of an access list gives rights only to the owner, root or our own
 * user. */
static bool is_entry_private(const struct posix_acl_xattr_entry *entry, unsigned mask)
{
    unsigned tag = le16toh(entry->e_tag), user = le32toh(entry->e_id);
    if (tag == ACL_USER_OBJ || tag == ACL_MASK || (le16toh(entry->e_perm) & mask) == 0)
        return true;
    return tag == ACL_USER && (user == 0 || user == geteuid());
}

/* Returns whether the mode and the access list give rights only to the owner, root and our own
 * user. */
static bool is_file_private(int fd, const struct stat *about)
{
    struct {
        struct posix_acl_xattr_header head;
        struct posix_acl_xattr_entry entries[ENTRIES_MAX];
    } list;
    _Static_assert(sizeof list == sizeof list.head + sizeof list.entries, "as the kernel has it");
    if ((about->st_mode & (S_IRWXG | S_IRWXO)) == 0)
        return true;
    ssize_t size = (about->st_mode & S_IRWXO) != 0 ? -1 : fgetxattr(fd, LIST, &list, sizeof list);
    if (size < (ssize_t)sizeof list.head || le32toh(list.head.a_version) != POSIX_ACL_XATTR_VERSION)
        return false; /* there is no list: the bits are the group's */
    size_t count = ((size_t)size - sizeof list.head) / sizeof list.entries[0];
    unsigned mask = find_acl_mask(list.entries, count);
    for (size_t i = 0; i < count; i++)
        if (!is_entry_private(&list.entries[i], mask))
            return false;
    return true;
}

/* Writes the path of an open file as a word for a shell, and returns that. It is a placeholder if
 * the path is unknown or too long. */
static const char *write_path_word(int fd, char word[SHELL_TEXT_MAX])
{
    char link[32], path[PATH_SHOWN_MAX + 1];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    const ssize_t length = readlink(link, path, sizeof path);
    if (length <= 0 || length > PATH_SHOWN_MAX || *path != '/')
        return "PATH";
    path[length] = '\0';
    return shell_quote_word(path, word);
}

bool readers_check(int fd, enum readers_of what, struct stat *about, struct fault *fault)
{
    const char *mode = what == READERS_OF_FOLDER ? "700" : "600";
    char word[SHELL_TEXT_MAX];
    if (fstat(fd, about) != 0)
        return fault_set(fault, "cannot be read: %s", strerror(errno));
    if (what != READERS_OF_FOLDER && !S_ISREG(about->st_mode) &&
        !(what == READERS_OF_PIPE && S_ISFIFO(about->st_mode)))
        return fault_set(fault, "is not a file");
    return is_file_private(fd, about) ||
           fault_set(fault,
                     "others can read it or write to it (mode %04o); expected 0%s: `chmod %s %s`, "
                     "and consider who can have a copy",
                     (unsigned)about->st_mode & 07777u, mode, mode, write_path_word(fd, word));
}
