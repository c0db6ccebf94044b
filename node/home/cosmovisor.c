#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* newlocale */
#endif

#include "node/home/cosmovisor.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <limits.h>
#include <locale.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>
#include <wchar.h>
#include <wctype.h>

#include "node/base/disk.h"
#include "node/base/durable.h"
#include "node/base/file.h"
#include "node/base/shell.h"
#include "node/home/root_command.h"
#include "proto/base/encoding.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"

#define INFO_NAME "upgrade-info.json"
#define INFO_MAX ((size_t)1 << 20)
#define LINK_NAME "current"
#define LINK_DRAFT ".current.stagger"
#define BRING ": `stagger upgrade prepare --name %s --file FILE`"
#define BRING_PATCH ": `stagger reboot --to %s --file FILE`"
#define UPGRADES "upgrades/"
#define NS_PER_MS 1000000
#define TIME_MAX_MS 86400000
#define FOLDER_MAX COSMOVISOR_FOLDER_MAX

/* --- names --- */

enum spelling {
    SPELLING_LOWER,   /* "upgrades/v2%20beta": cosmovisor's own since 1.5 */
    SPELLING_WRITTEN, /* "upgrades/V2%20beta": before, and with COSMOVISOR_DISABLE_RECASE */
    SPELLING_PLAIN,   /* "upgrades/V2 beta": made by hand */
    SPELLING_COUNT,
};

/* Go's url.PathEscape() leaves these as they are. */
static bool passes(char c)
{
    return isalnum((unsigned char)c) || strchr("-_.~$&+=:@", c);
}

static locale_t unicode;

static void load_unicode(void)
{
    unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
}

/* As Go's strings.ToLower(): letter by letter, in all alphabets. False when it is no UTF-8, or does not fit. */
static bool lower(const char *name, char out[RUNTIME_TARGET_MAX])
{
    static pthread_once_t once = PTHREAD_ONCE_INIT; /* loading it takes a dozen system calls */
    (void)pthread_once(&once, load_unicode);
    locale_t before = unicode ? uselocale(unicode) : (locale_t)0;
    mbstate_t in = {0}, to = {0};
    size_t size = 1, length = 0;
    while (*name && size > 0 && size <= MB_LEN_MAX && length + MB_LEN_MAX < RUNTIME_TARGET_MAX) {
        wchar_t letter;
        size = mbrtowc(&letter, name, strlen(name), &in);
        name += size <= MB_LEN_MAX ? size : 0;
        if (size <= MB_LEN_MAX)
            length += wcrtomb(out + length, (wchar_t)towlower((wint_t)letter), &to);
    }
    out[length] = '\0';
    if (unicode)
        (void)uselocale(before);
    return !*name;
}

/* "genesis" or "upgrades/v1.6.0". False when it would lead elsewhere, or cannot be spelled so. */
static bool folder_name(const char *version, enum spelling spelling, char out[FOLDER_MAX])
{
    char lowered[RUNTIME_TARGET_MAX];
    bool plain = spelling == SPELLING_PLAIN;
    if (strcmp(version, COSMOVISOR_GENESIS) == 0) {
        snprintf(out, FOLDER_MAX, COSMOVISOR_GENESIS);
        return true;
    }
    if (!*version || (plain && strchr(version, '/')) || strcmp(version, ".") == 0 ||
        strcmp(version, "..") == 0 || strlen(version) >= RUNTIME_TARGET_MAX ||
        (spelling == SPELLING_LOWER && !lower(version, lowered)))
        return false;
    size_t at = (size_t)snprintf(out, FOLDER_MAX, UPGRADES);
    for (const char *c = spelling == SPELLING_LOWER ? lowered : version; *c; c++)
        at += (size_t)snprintf(out + at, FOLDER_MAX - at, plain || passes(*c) ? "%c" : "%%%02X",
                               (unsigned char)*c);
    return true;
}

bool cosmovisor_decode_name(const char *folder, char out[RUNTIME_TARGET_MAX])
{
    size_t length = 0;
    const char *at = folder;
    for (; *at && length + 1 < RUNTIME_TARGET_MAX; at++) {
        uint8_t c = (uint8_t)*at;
        if (c == '%' && (strlen(at) < 3 || !hex_decode(at + 1, 2, &c, 1) || c == '\0'))
            break;
        at += *at == '%' ? 2 : 0;
        out[length++] = (char)c;
    }
    out[length] = '\0';
    if (*at)
        snprintf(out, RUNTIME_TARGET_MAX, "%.*s", RUNTIME_TARGET_MAX - 1, folder);
    return runtime_target_is_valid(out) && *out;
}

/* Writes HOME/cosmovisor/REST. */
static void path_of(const struct cosmovisor *tree, const char *rest, char out[COSMOVISOR_PATH_MAX])
{
    int length = snprintf(out, COSMOVISOR_PATH_MAX, "%s/cosmovisor/%s", tree->home, rest);
    assert(length < COSMOVISOR_PATH_MAX);
}

/* The folder of a version: the first spelling of its name that is there, else cosmovisor's. `found`: the name comes from a
 * folder and not from the chain, so its own spelling comes first. False: it is no version. */
static bool folder_find(const struct cosmovisor *tree, const char *version, bool found,
                        char out[FOLDER_MAX])
{
    static const enum spelling orders[2][SPELLING_COUNT] = {
        {SPELLING_LOWER, SPELLING_WRITTEN, SPELLING_PLAIN},
        {SPELLING_WRITTEN, SPELLING_PLAIN, SPELLING_LOWER},
    };
    char path[COSMOVISOR_PATH_MAX];
    const enum spelling *order = orders[found || !tree->recase];
    for (size_t i = 0; i < SPELLING_COUNT; i++) {
        if ((order[i] == SPELLING_LOWER && !tree->recase) || !folder_name(version, order[i], out))
            continue;
        path_of(tree, out, path);
        if (access(path, F_OK) == 0)
            return true;
    }
    return folder_name(version, order[0], out);
}

bool cosmovisor_folder(const struct cosmovisor *tree, const char *version, char out[FOLDER_MAX])
{
    return folder_find(tree, version, false, out);
}

bool cosmovisor_folder_as_named(const struct cosmovisor *tree, const char *version,
                                char out[FOLDER_MAX])
{
    return folder_find(tree, version, true, out);
}

static bool refuse_version(const char *version, struct fault *fault)
{
    return fault_set(
        fault,
        "\"%.60s\" is not a version of the node; expected \"genesis\" or the name of an upgrade",
        version);
}

/* --- the settings --- */

bool cosmovisor_flag(const char *variable, bool *flag, struct fault *fault)
{
    const char *text = getenv(variable);
    *flag = text && strcasecmp(text, "true") == 0;
    return *flag || !text || !*text || strcasecmp(text, "false") == 0 ||
           fault_set(fault,
                     "%s in the environment: \"%.20s\" is not accepted; expected true or false",
                     variable, text);
}

bool cosmovisor_time(const char *variable, int64_t *ms, struct fault *fault)
{
    const char *text = getenv(variable);
    uint64_t ns = 0;
    if (!text || !*text)
        return true;
    if (strcmp(text, "0") != 0 && !input_nanoseconds(text + (*text == '+'), &ns))
        return fault_set(
            fault,
            "%s in the environment: \"%.20s\" is not accepted; expected a time with its "
            "unit, such as 30s or 1m30s",
            variable, text);
    uint64_t whole = ns / NS_PER_MS + (ns % NS_PER_MS > 0);
    *ms = whole < TIME_MAX_MS ? (int64_t)whole : TIME_MAX_MS;
    return true;
}

static bool home_take(struct cosmovisor *tree, const char *home, struct fault *fault)
{
    char here[COSMOVISOR_PATH_MAX] = "";
    struct stat about;
    size_t length = strlen(home);
    while (length > 1 && home[length - 1] == '/')
        length--;
    if (*home != '/' && !getcwd(here, sizeof here))
        return fault_set(fault, "the working directory has no name: %s", strerror(errno));
    int needed = snprintf(tree->home, sizeof tree->home, "%s%s%.*s", here, *here ? "/" : "",
                          (int)length, home);
    if (needed >= (int)sizeof tree->home)
        return fault_set(fault, "its path is longer than %zu bytes", sizeof tree->home - 1);
    path_of(tree, "", here);
    if (stat(here, &about) != 0)
        return fault_set(fault,
                         "%.200s: %s; expected the home of the node, with cosmovisor's tree in it: "
                         "cosmovisor/genesis/bin/NAME; if it has moved, `stagger setup "
                         "--node-home DIR`",
                         here, strerror(errno));
    return true;
}

static bool name_take(struct cosmovisor *tree, const char *name, struct fault *fault)
{
    if (!*name || strchr(name, '/') || strcmp(name, ".") == 0 || strcmp(name, "..") == 0 ||
        strlen(name) >= sizeof tree->name)
        return fault_set(fault,
                         "process.name: \"%.64s\" is not a file name; expected that of the node's "
                         "binary, such as dcld",
                         name);
    snprintf(tree->name, sizeof tree->name, "%s", name);
    return true;
}

/* What cosmovisor's variable says, where the setting is not given; NULL with a fault without either. */
static const char *text_of(const struct settings *settings, enum setting setting,
                           const char *variable, struct fault *fault)
{
    const char *text = settings_text(settings, setting);
    const char *usual = getenv(variable);
    if (text)
        return text;
    if (usual && *usual)
        return usual;
    (void)fault_set(fault, "process.%s: not set, and neither is %s in the environment; expected %s",
                    setting_row(setting)->key, variable, setting_row(setting)->help);
    return NULL;
}

bool cosmovisor_find(struct cosmovisor *tree, const struct settings *settings, struct fault *fault)
{
    const char *home = text_of(settings, SETTING_PROCESS_HOME, "DAEMON_HOME", fault);
    const char *name = home ? text_of(settings, SETTING_PROCESS_NAME, "DAEMON_NAME", fault) : NULL;
    bool as_written;
    if (!name || !name_take(tree, name, fault) ||
        !cosmovisor_flag("COSMOVISOR_DISABLE_RECASE", &as_written, fault))
        return false;
    tree->recase = !as_written;
    return home_take(tree, home, fault) || fault_within(fault, "process.home");
}

bool cosmovisor_find_around(struct cosmovisor *tree, const char *binary)
{
    const char *folder = NULL;
    for (const char *at = binary; (at = strstr(at, "/cosmovisor/")) != NULL; at++)
        folder = at;
    if (!folder)
        return false;
    *tree = (struct cosmovisor){.recase = true};
    snprintf(tree->home, sizeof tree->home, "%.*s", (int)(folder - binary), binary);
    return name_take(tree, strrchr(binary, '/') + 1, NULL);
}

bool cosmovisor_find_in_home(struct cosmovisor *tree, const char *home)
{
    char path[COSMOVISOR_PATH_MAX];
    *tree = (struct cosmovisor){.recase = true};
    if (!home || !home_take(tree, home, NULL))
        return false;
    path_of(tree, COSMOVISOR_GENESIS "/bin", path);
    DIR *LISTED folder = opendir(path);
    const char *name = folder ? disk_next(folder) : NULL;
    return name && name_take(tree, name, NULL) && !disk_next(folder);
}

/* --- what is there --- */

/* The text of the link without slashes at its end; "" when there is none. */
static bool link_read(const struct cosmovisor *tree, char out[COSMOVISOR_PATH_MAX],
                      struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX];
    path_of(tree, LINK_NAME, path);
    ssize_t length = readlink(path, out, COSMOVISOR_PATH_MAX - 1);
    if (length < 0 && errno != ENOENT)
        return fault_set(fault, "%.250s: %s", path,
                         errno == EINVAL ? "is not a symbolic link; move it away"
                                         : strerror(errno));
    while (length > 0 && out[length - 1] == '/')
        length--;
    out[length > 0 ? length : 0] = '\0';
    return true;
}

/* The folder in the tree that a path names: "genesis" or "upgrades/NAME". By whichever name the tree is called there, it is the
 * same when its folders are. */
static bool folder_at(const struct cosmovisor *tree, const char *path, char out[FOLDER_MAX])
{
    char above[COSMOVISOR_PATH_MAX], root[COSMOVISOR_PATH_MAX];
    const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
    bool genesis = strcmp(name, COSMOVISOR_GENESIS) == 0;
    snprintf(above, sizeof above, "%.*s", (int)(name - path), path);
    path_of(tree, genesis ? "" : UPGRADES, root);
    int length = snprintf(out, FOLDER_MAX, "%s%s", genesis ? "" : UPGRADES, name);
    return *name && strcmp(name, ".") != 0 && strcmp(name, "..") != 0 && length < FOLDER_MAX &&
           disk_same(above, root);
}

/* Where `current` leads: as its text says, or as it ends when that is a link as well. Without a link it is genesis. */
static bool folder_current(const struct cosmovisor *tree, char out[FOLDER_MAX], struct fault *fault)
{
    char link[COSMOVISOR_PATH_MAX], path[COSMOVISOR_PATH_MAX * 2], at[COSMOVISOR_PATH_MAX];
    char end[COSMOVISOR_PATH_MAX];
    if (!link_read(tree, link, fault))
        return false;
    snprintf(out, FOLDER_MAX, COSMOVISOR_GENESIS);
    if (!*link)
        return true;
    path_of(tree, "", at);
    snprintf(path, sizeof path, "%s%s", *link == '/' ? "" : at, link);
    return folder_at(tree, path, out) || (realpath(path, end) && folder_at(tree, end, out)) ||
           fault_set(fault,
                     "%.100s/cosmovisor/current points to %.150s; expected genesis or a "
                     "folder of upgrades in the same tree%s",
                     tree->home, text_brief(link).text,
                     *link == '/' ? "; if the home has moved, `stagger setup` corrects that" : "");
}

bool cosmovisor_current(const struct cosmovisor *tree, char version[RUNTIME_TARGET_MAX],
                        struct fault *fault)
{
    char folder[FOLDER_MAX];
    size_t above = strlen(UPGRADES);
    if (!folder_current(tree, folder, fault))
        return false;
    return cosmovisor_decode_name(strncmp(folder, UPGRADES, above) == 0 ? folder + above : folder,
                                  version) ||
           fault_set(fault, "%.100s/cosmovisor/current points to %.150s, which is not a name",
                     tree->home, text_brief(folder).text);
}

bool cosmovisor_is_led(const struct cosmovisor *tree)
{
    char path[COSMOVISOR_PATH_MAX], text[2];
    snprintf(path, sizeof path, "%s/cosmovisor/current", tree->home);
    return readlink(path, text, sizeof text) >= 0;
}

bool cosmovisor_is_current(const struct cosmovisor *tree, const char *version)
{
    char current[FOLDER_MAX], folder[FOLDER_MAX];
    return folder_current(tree, current, NULL) && folder_find(tree, version, false, folder) &&
           strcmp(current, folder) == 0;
}

static bool binary_at(const struct cosmovisor *tree, const char *folder,
                      char path[COSMOVISOR_PATH_MAX], struct fault *fault)
{
    char rest[FOLDER_MAX + 80];
    struct stat about;
    snprintf(rest, sizeof rest, "%s/bin/%s", folder, tree->name);
    path_of(tree, rest, path);
    if (stat(path, &about) != 0)
        return fault_set(fault, "%s: %s", text_brief(path).text,
                         errno == ENOENT || errno == ENOTDIR
                             ? "there is no such file; put the binary there"
                             : strerror(errno));
    if (!S_ISREG(about.st_mode))
        return fault_set(fault, "%s: is not a file", text_brief(path).text);
    if (!disk_allows(path, X_OK) && about.st_uid != geteuid() && geteuid() != 0)
        return fault_set(fault, "%s: cannot be executed: %s; chmod a+x it", text_brief(path).text,
                         strerror(errno));
    return true;
}

/* Appends the line that puts it there. */
static void say_bring(const char *version, bool is_patch, struct fault *fault)
{
    size_t used = strlen(fault->text);
    char quoted[SHELL_TEXT_MAX];
    const char *name = shell_quote_word(version, quoted);
    if (strcmp(version, COSMOVISOR_GENESIS) != 0 && !strchr(version, '`') &&
        used + strlen(name) + sizeof BRING < sizeof fault->text)
        snprintf(fault->text + used, sizeof fault->text - used, is_patch ? BRING_PATCH : BRING, name);
}

static bool find_binary(const struct cosmovisor *tree, const char *version, bool is_patch,
                       char path[COSMOVISOR_PATH_MAX], struct fault *fault)
{
    char folder[FOLDER_MAX];
    if (version && !folder_find(tree, version, false, folder))
        return refuse_version(version, fault);
    if (!version && !folder_current(tree, folder, fault))
        return false;
    bool found = binary_at(tree, folder, path, fault);
    if (!found && fault && version && access(path, F_OK) != 0)
        say_bring(version, is_patch, fault);
    return found;
}

bool cosmovisor_binary(const struct cosmovisor *tree, const char *version,
                       char path[COSMOVISOR_PATH_MAX], struct fault *fault)
{
    return find_binary(tree, version, false, path, fault);
}

bool cosmovisor_find_target(const struct cosmovisor *tree, const char *target,
                            char path[COSMOVISOR_PATH_MAX], struct fault *fault)
{
    return find_binary(tree, *target ? target : NULL, true, path, fault);
}

/* `cosmovisor add-upgrade` leaves it to whoever runs the binary. */
static bool executable_make(const char *path, struct fault *fault)
{
    struct stat about;
    return disk_allows(path, X_OK) ||
           (stat(path, &about) == 0 && chmod(path, (about.st_mode & 07777) | 0111) == 0) ||
           fault_set(fault, "%s: cannot be made executable: %s", text_brief(path).text,
                     strerror(errno));
}

bool cosmovisor_executable(const struct cosmovisor *tree, const char *version,
                           char path[COSMOVISOR_PATH_MAX], struct fault *fault)
{
    return cosmovisor_binary(tree, version, path, fault) && executable_make(path, fault);
}

/* --- upgrade-info.json --- */

/* Its text (free), NULL when there is none. */
static char *info_text(const char *path)
{
    char *text, error[INPUT_ERROR_MAX];
    size_t size;
    return input_text(path, INFO_MAX, true, &text, &size, error) ? text : NULL;
}

static bool info_names(const struct cosmovisor *tree, const char *text, const char *folder)
{
    char named[FOLDER_MAX];
    json_t *info = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
    const char *name = json_string_value(json_object_get(info, "name"));
    bool same = name && folder_find(tree, name, false, named) && strcmp(named, folder) == 0;
    json_decref(info);
    return same;
}

/* What the version's file is to say; NULL: it stays as it is. */
static char *info_wanted(const struct cosmovisor *tree, const char *folder, const char *present)
{
    char path[COSMOVISOR_PATH_MAX];
    snprintf(path, sizeof path, "%s/data/" INFO_NAME, tree->home);
    char *text = info_text(path);
    if (text && info_names(tree, text, folder) && !(present && strcmp(text, present) == 0))
        return text;
    free(text);
    if (present)
        return NULL;
    path_of(tree, LINK_NAME "/" INFO_NAME, path);
    return info_text(path);
}

static bool info_write(const struct cosmovisor *tree, const char *folder, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX], rest[FOLDER_MAX + 80];
    snprintf(rest, sizeof rest, "%s/" INFO_NAME, folder);
    path_of(tree, rest, path);
    char *present = info_text(path), *wanted = info_wanted(tree, folder, present);
    path_of(tree, folder, path);
    int OPENED fd = wanted ? disk_folder(path, fault) : -1;
    bool good =
        !wanted ||
        (fd >= 0 && (file_put(fd, INFO_NAME, wanted, strlen(wanted), true, fault) == FILE_PUT ||
                     fault_within(fault, path)));
    free(present);
    free(wanted);
    return good;
}

/* --- the switch --- */

static bool link_replace(const struct cosmovisor *tree, const char *text, struct fault *fault)
{
    char root[COSMOVISOR_PATH_MAX];
    path_of(tree, "", root);
    int OPENED fd = open(root, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct stat above;
    return (fd >= 0 && (unlinkat(fd, LINK_DRAFT, 0) == 0 || errno == ENOENT) &&
            symlinkat(text, fd, LINK_DRAFT) == 0 &&
            (geteuid() != 0 || fstat(fd, &above) != 0 ||
             fchownat(fd, LINK_DRAFT, above.st_uid, above.st_gid, AT_SYMLINK_NOFOLLOW) == 0) &&
            renameat(fd, LINK_DRAFT, fd, LINK_NAME) == 0 && fsync(fd) == 0) ||
           fault_set(fault, "%.200scurrent: cannot be switched: %s", root, strerror(errno));
}

bool cosmovisor_is_ours(const struct cosmovisor *tree, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX], user[16], line[SHELL_TEXT_MAX];
    snprintf(path, sizeof path, "%s/cosmovisor", tree->home);
    if (faccessat(AT_FDCWD, path, W_OK | X_OK, AT_EACCESS) == 0 || errno == ENOENT)
        return true;
    const int why = errno;
    snprintf(user, sizeof user, "%u", (unsigned)geteuid());
    const struct shell_line give = root_command_make(SHELL_LINE("chown", "-R", user), path);
    return fault_set(fault,
                     "no other version can be installed: cosmovisor's folder cannot be written to "
                     "(%s): `sudo %s`",
                     strerror(why), shell_write_line(&give, line));
}

/* A link that is relative stays so. */
static bool link_text(const struct cosmovisor *tree, const char *folder,
                      char text[COSMOVISOR_PATH_MAX], struct fault *fault)
{
    if (!link_read(tree, text, fault))
        return false;
    if (*text && *text != '/')
        snprintf(text, COSMOVISOR_PATH_MAX, "%s", folder);
    else
        path_of(tree, folder, text);
    return true;
}

bool cosmovisor_link_text(const struct cosmovisor *tree, const char *version,
                          char text[COSMOVISOR_PATH_MAX], struct fault *fault)
{
    char folder[FOLDER_MAX];
    return folder_find(tree, version, true, folder) ? link_text(tree, folder, text, fault)
                                                    : refuse_version(version, fault);
}

/* Syncs what the version in `folder` needs at its start: its binary, its other files, and the node's request for the upgrade. */
static bool sync_version(const struct cosmovisor *tree, const char *folder, const char *binary,
                         struct fault *fault)
{
    char files[COSMOVISOR_PATH_MAX], request[COSMOVISOR_PATH_MAX];
    path_of(tree, folder, files);
    snprintf(request, sizeof request, "%s/data/" INFO_NAME, tree->home);
    return durable_sync_path(files, fault) && durable_sync_path(binary, fault) &&
           durable_sync_path(request, fault);
}

bool cosmovisor_switch(const struct cosmovisor *tree, const char *version, bool back,
                       struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX], link[COSMOVISOR_PATH_MAX], folder[FOLDER_MAX];
    if (!folder_find(tree, version, back, folder))
        return refuse_version(version, fault);
    if (!binary_at(tree, folder, path, fault) || !executable_make(path, fault) ||
        !link_text(tree, folder, link, fault))
        return false;
    if (!sync_version(tree, folder, path, fault) && !back) /* nothing must prevent a rollback */
        return false;
    if (!back && strcmp(version, COSMOVISOR_GENESIS) !=
                     0) /* only for cosmovisor, if it is ever used again */
        (void)!info_write(tree, folder, NULL);
    return link_replace(tree, link, fault);
}
