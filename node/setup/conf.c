/* Reads, compares and atomically writes the agent's configuration file. */
#include "node/setup/conf.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <time.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/secret.h"
#include "node/setup/access.h"
#include "node/setup/shell_words.h"
#include "proto/base/input.h"
#include "proto/base/utc.h"

#define HEAD                                                                                       \
    "; The agent of one validator. `stagger run --help --all` lists every setting.\n"              \
    "; What you change here stays when `stagger setup` runs again.\n"

static bool are_settings_equal(const struct settings *one, const struct settings *other)
{
    for (enum setting i = 0; i < SETTING_COUNT; i++)
        if (!settings_same(one, other, i))
            return false;
    return true;
}

/* Returns `head` and the settings as a file's text, with or without their secrets. The caller frees
 * it. */
static char *format_settings(const struct settings *settings, const char *head, bool secrets)
{
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    assert(out);
    fputs(head, out);
    settings_save(settings, secrets, out);
    (void)fclose(out);
    return text;
}

char *conf_format_settings(const struct settings *settings, const char *path, struct fault *fault)
{
    char *text = format_settings(settings, HEAD, true);
    struct settings *again = settings_create();
    assert(again);
    bool good = settings_read_text(again, path, text, strlen(text), fault) &&
                (are_settings_equal(settings, again) ||
                 fault_set(fault, "a value cannot be written to a file as it was given; take the "
                                  "quotation marks and comment signs (; #) out of it"));
    settings_destroy(&again);
    if (good)
        return text;
    free(text);
    return NULL;
}

/* What is shown lacks the secrets. */
bool conf_has_secrets(const struct settings *settings)
{
    char *whole = format_settings(settings, "", true),
         *shown = format_settings(settings, "", false);
    bool secret = strcmp(whole, shown) != 0;
    free(whole);
    free(shown);
    return secret;
}

/* --- what is there --- */

struct settings *conf_read(const struct host *host, const char *name, bool *missing,
                           struct fault *fault)
{
    char error[INPUT_ERROR_MAX], *text;
    size_t size;
    ACCESS_ENTER(resolved, host, name);
    const char *path = resolved.path;
    *missing = !disk_allows(path, F_OK) && errno == ENOENT;
    if (!input_file(path, SETTINGS_FILE_MAX, true, &text, &size, error)) {
        fault_set(fault, "%.200s: %.150s", name, error);
        return NULL;
    }
    *missing = settings_is_example(path, name);
    struct settings *settings = *missing ? NULL : settings_create();
    if (settings && !settings_read_text(settings, name, text, size, fault))
        settings_destroy(&settings);
    free(text);
    return settings;
}

/* Appends the setting as text, after `mark`, to the list of differences. */
static void add_diff_lines(json_t *lines, const char *mark, const struct settings *settings,
                           enum setting setting)
{
    char *text = NULL, *rest = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    assert(out);
    fputs(mark, out);
    settings_show(settings, setting, out);
    (void)fclose(out);
    for (char *line = strtok_r(text, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest))
        words_add(lines, line); /* a list has several */
    free(text);
}

void conf_list_differences(const struct settings *before, const struct settings *after,
                           json_t *lines)
{
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        if (before && settings_same(before, after, i))
            continue;
        if (before && !settings_is_default(before, i))
            add_diff_lines(lines, "- ", before, i);
        if (!settings_is_default(after, i))
            add_diff_lines(lines, "+ ", after, i);
    }
}

/* --- who may read it --- */

struct conf_owner conf_share_with(const struct host *host, const struct host_user *user,
                                  mode_t mode)
{
    if (user->uid == 0 || geteuid() != 0)
        return (struct conf_owner){geteuid(), getegid(), mode & S_IRWXU, 0};
    return (struct conf_owner){0, host_has_own_group(host, user) ? user->gid : 0, mode, user->uid};
}

/* Gives `owner->reader` the group's rights through an ACL. The user's group is not enough: other
 * users can be in it, and a unit's Group= replaces it. */
static bool set_access_list(int fd, const struct conf_owner *owner)
{
    const uint16_t shared = htole16((uint16_t)(owner->mode >> 3 & 7));
    const uint32_t none = (uint32_t)ACL_UNDEFINED_ID;
    const struct {
        struct posix_acl_xattr_header header;
        struct posix_acl_xattr_entry entries[5];
    } list = {{htole32(POSIX_ACL_XATTR_VERSION)},
              {{htole16(ACL_USER_OBJ), htole16((uint16_t)(owner->mode >> 6 & 7)), none},
               {htole16(ACL_USER), shared, htole32(owner->reader)},
               {htole16(ACL_GROUP_OBJ), shared, none},
               {htole16(ACL_MASK), shared, none},
               {htole16(ACL_OTHER), 0, none}}};
    return fsetxattr(fd, "system.posix_acl_access", &list, sizeof list, 0) == 0;
}

bool conf_set_rights(int fd, const struct conf_owner *owner)
{
    return (geteuid() != 0 || fchown(fd, owner->uid, owner->gid) == 0) &&
           fchmod(fd, owner->mode) == 0 &&
           (owner->reader == 0 || set_access_list(fd, owner) || owner->gid != 0);
}

/* --- the file --- */

/* Writes a name with the present time, such as "agent.conf.before-2026-12-18T150402Z". */
static void format_backup_name(const char *name, char out[HOST_PATH_MAX])
{
    char now[UTC_TEXT_MAX], *to = now;
    (void)utc_text_whole((int64_t)time(NULL) * 1000, now);
    for (const char *from = now; *from; from++)
        if (*from != ':')
            *to++ = *from;
    *to = '\0';
    snprintf(out, HOST_PATH_MAX, "%.2000s.before-%s", name, now);
}

/* Keeps the existing file under a backup name, as a hard link, and writes that name; "" if there is
 * no file. */
static bool link_backup(int folder, const char *name, char backup[HOST_PATH_MAX],
                        struct fault *fault)
{
    struct stat about;
    *backup = '\0';
    if (fstatat(folder, name, &about, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT)
        return true;
    format_backup_name(name, backup);
    if (linkat(folder, name, folder, backup, 0) == 0 || errno == EEXIST)
        return true;
    return fault_set(fault, "it cannot be stored as %.200s: %s", backup, strerror(errno));
}

/* Replaces the file atomically. It has its rights before it has its name, and never belongs to the
 * folder's owner in between, as it would with file_put(). */
static bool replace_file(int folder, const char *name, const char *text,
                         const struct conf_owner *owner, struct fault *fault)
{
    char draft[32];
    snprintf(draft, sizeof draft, FILE_DRAFT "%ld", (long)getpid());
    (void)unlinkat(folder, draft, 0);
    int OPENED fd = openat(folder, draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd >= 0 && secret_show(fd, text, strlen(text)) && conf_set_rights(fd, owner) &&
        fsync(fd) == 0 && renameat(folder, draft, folder, name) == 0 && fsync(folder) == 0)
        return true;
    if (errno == EOPNOTSUPP && owner->reader)
        (void)fault_set(fault, "it cannot be opened to the agent's user alone: give that user a "
                               "group of its own, or use a file system with access control lists");
    else
        (void)disk_fault("cannot be written", fault);
    (void)unlinkat(folder, draft, 0);
    return false;
}

bool conf_replace_file(const struct host *host, const char *path, const char *text,
                       const struct conf_owner *owner, char *backup, struct fault *fault)
{
    char above[HOST_PATH_MAX];
    struct rights_owner writer;
    const char *name = host_split_path(path, above);
    int OPENED folder = access_open_parent(host, path, &writer, fault);
    if (folder < 0)
        return false;
    RIGHTS_OF(writer);
    return ((!backup || link_backup(folder, name, backup, fault)) &&
            replace_file(folder, name, text, owner, fault)) ||
           fault_within(fault, path);
}
