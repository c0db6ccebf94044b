/* Obtains an upgrade's binary in a draft folder, and moves it into cosmovisor's tree (fetch.h). */
#include "node/binary/fetch.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/binary/internal.h"
#include "node/home/binary_check.h"
#include "node/base/lock.h"
#include "node/base/marked.h"
#include "node/base/disk.h"
#include "proto/base/encoding.h"

#define DRAFT ".fetched.stagger" /* in HOME/cosmovisor, while it is being built */
#define FROM_OPERATOR "by the operator"
#define KEY_MAX 700

struct install {
    const struct fetch *fetch;
    int tree, draft;                    /* open folders */
    bool replace;                       /* the installed binary */
    char folder[COSMOVISOR_FOLDER_MAX]; /* of the version */
    struct folder_lock lock;
};

/* --- finding the source --- */

/* Downloads the JSON object that `source` points to, and replaces `source` by the binary that it
 * lists. Sets *lists_none if it is such a list, and has no binary for this host. */
static bool follow_info_url(const struct fetch *fetch, struct plan_info_source *source,
                            bool *lists_none, struct fault *fault)
{
    const struct url_shown where = plan_info_redact_url(source->url);
    char *text = download_text(fetch, source, fault);
    if (!text)
        return false;
    bool good =
        plan_info_find_binary(text, plan_info_get_platform(), source, fault) == PLAN_INFO_BINARY;
    json_t *list = good ? NULL : json_loads(text, 0, NULL);
    *lists_none = json_is_object(json_object_get(list, "binaries"));
    json_decref(list);
    free(text);
    return good || fault_within(fault, where.text);
}

/* Determines the binary's address and checksum from the given URL or path, or else from the
 * plan's info, and from the lists to which these point. */
static bool resolve_source(const struct fetch *fetch, struct plan_info_source *source,
                           bool *lists_none, struct fault *fault)
{
    const char *url = fetch->source.url;
    bool good = true;
    *source = (struct plan_info_source){.url = ""};
    if (url && !strstr(url, "://")) {
        snprintf(source->url, sizeof source->url, "%s", url);
    } else if (url) {
        good = plan_info_parse_address(url, source, fault);
    } else {
        enum plan_info_kind kind =
            plan_info_find_binary(fetch->source.info, plan_info_get_platform(), source, fault);
        good = kind == PLAN_INFO_INDIRECT
                   ? follow_info_url(fetch, source, lists_none, fault)
                   : kind == PLAN_INFO_BINARY || fault_within(fault, "the plan's info");
    }
    return good &&
           (!*fetch->source.checksum ||
            plan_info_set_checksum(fetch->source.checksum, source, fault)) &&
           download_listed_checksum(fetch, source, fault);
}

/* --- the note that says for which plan a binary was downloaded --- */

/* Writes what distinguishes one binary of a plan from another: its checksum, or else its
 * address. Returns `key`, which is "" if the plan gives neither. */
static const char *format_source_key(const struct fetch_source *from, char key[KEY_MAX])
{
    struct plan_info_source source = {.url = ""};
    *key = '\0';
    if (*from->checksum) {
        snprintf(key, KEY_MAX, "%s", from->checksum);
        for (char *at = key; *at; at++)
            *at = (char)tolower((unsigned char)*at);
    } else if (from->url) {
        snprintf(key, KEY_MAX, "%.600s %.80s", from->url, from->version ? from->version : "");
    } else {
        enum plan_info_kind kind =
            plan_info_find_binary(from->info, plan_info_get_platform(), &source, NULL);
        if (kind == PLAN_INFO_BINARY || kind == PLAN_INFO_INDIRECT)
            snprintf(key, KEY_MAX, "%s:%.600s", source.kind,
                     *source.checksum ? source.checksum : source.url);
    }
    return key;
}

/* Writes what identifies the binary that a list specifies: its checksum, or else its address without
 * the query, which can be a token that changes. */
static const char *format_listed_key(const struct plan_info_source *source, char key[KEY_MAX])
{
    snprintf(key, KEY_MAX, "%s:%.600s", source->kind,
             *source->checksum ? source->checksum : plan_info_redact_url(source->url).text);
    return key;
}

/* Writes the path of a version's bin/.plan. Returns false if it has no binary. */
static bool find_plan_note(const struct cosmovisor *tree, const char *name,
                           char path[COSMOVISOR_PATH_MAX])
{
    if (!cosmovisor_binary(tree, name, path, NULL))
        return false;
    char *file = strrchr(path, '/');
    snprintf(file, COSMOVISOR_PATH_MAX - (size_t)(file - path), "%s", strchr(INSTALL_NOTE, '/'));
    return true;
}

/* Reads the first line of bin/.plan of version `name` into `known`: the checksum or address by which a plan specified
 * that binary (format_source_key()). Returns false if the operator supplied the binary, or
 * installed it by hand so that there is no note. */
static bool read_plan_note(const struct cosmovisor *tree, const char *name, char known[KEY_MAX])
{
    char path[COSMOVISOR_PATH_MAX];
    if (!find_plan_note(tree, name, path))
        return false;
    disk_read_first_line(path, known, KEY_MAX);
    return disk_allows(path, F_OK) && strcmp(known, FROM_OPERATOR) != 0;
}

/* Replaces `key` by its SHA-256 if it is a URL with a secret, because every user can read the note.
 * Returns `key`. */
static const char *hash_key_if_secret(char key[KEY_MAX])
{
    uint8_t hash[EVP_MAX_MD_SIZE] = {0};
    if (strcmp(url_copy_shown(key).text, key) != 0) {
        (void)EVP_Digest(key, strlen(key), hash, NULL, EVP_sha256(), NULL);
        hex_encode(hash, HASH_SIZE, key);
    }
    return key;
}

/* Returns whether the binary was written after its note, as when the operator has copied a build
 * of their own into the folder. */
static bool is_newer_than_note(const char *binary, const char *note)
{
    struct stat of_binary, of_note;
    if (lstat(binary, &of_binary) != 0 || lstat(note, &of_note) != 0)
        return false;
    if (of_binary.st_mtim.tv_sec != of_note.st_mtim.tv_sec)
        return of_binary.st_mtim.tv_sec > of_note.st_mtim.tv_sec;
    return of_binary.st_mtim.tv_nsec > of_note.st_mtim.tv_nsec;
}

bool fetch_is_binary_outdated(const struct fetch *fetch)
{
    char wanted[KEY_MAX], known[KEY_MAX], path[COSMOVISOR_PATH_MAX], note[COSMOVISOR_PATH_MAX];
    if (find_plan_note(fetch->tree, fetch->name, note) &&
        cosmovisor_binary(fetch->tree, fetch->name, path, NULL) && is_newer_than_note(path, note))
        return false;
    return read_plan_note(fetch->tree, fetch->name, known) && *known &&
           *format_source_key(&fetch->source, wanted) && strcmp(known, wanted) != 0 &&
           strcmp(known, hash_key_if_secret(wanted)) != 0;
}

bool fetch_is_from_plan(const struct cosmovisor *tree, const char *name)
{
    char known[KEY_MAX];
    return read_plan_note(tree, name, known) && !cosmovisor_is_current(tree, name);
}

/* Writes bin/.plan in the draft: the checksum or address by which the plan specifies the binary, or
 * that the operator supplied it. A second line has what it was in the end, `listed`. */
static bool write_plan_note(const struct install *install, const char *listed, struct fault *fault)
{
    char key[KEY_MAX], text[2 * KEY_MAX + 2];
    (void)format_source_key(&install->fetch->source, key);
    if (install->fetch->replace_existing)
        snprintf(text, sizeof text, FROM_OPERATOR "\n");
    else
        snprintf(text, sizeof text, "%s\n%s\n", hash_key_if_secret(key), listed);
    return install_write_note(install->draft, INSTALL_NOTE, text, fault);
}

/* --- a list that changes --- */

/* Reads the second line of bin/.plan. Returns false if it has none, as with earlier releases. */
static bool read_listed_key(const struct fetch *fetch, char key[KEY_MAX])
{
    char path[COSMOVISOR_PATH_MAX], text[2 * KEY_MAX + 2];
    bool is_read =
        find_plan_note(fetch->tree, fetch->name, path) && disk_text(path, text, sizeof text);
    const char *end = is_read ? strchr(text, '\n') : NULL, *line = end ? end + 1 : "";
    snprintf(key, KEY_MAX, "%.*s", (int)strcspn(line, "\n"), line);
    return *key != '\0';
}

bool fetch_has_changeable_list(const struct fetch *fetch)
{
    const struct fetch_source *from = &fetch->source;
    struct plan_info_source source = {.url = ""};
    char key[KEY_MAX];
    if (*from->checksum || from->version || !fetch_is_from_plan(fetch->tree, fetch->name) ||
        fetch_is_binary_outdated(fetch) || !read_listed_key(fetch, key))
        return false;
    if (from->url)
        return plan_info_parse_address(from->url, &source, NULL) && *source.list;
    enum plan_info_kind kind =
        plan_info_find_binary(from->info, plan_info_get_platform(), &source, NULL);
    return kind == PLAN_INFO_INDIRECT || (kind == PLAN_INFO_BINARY && *source.list);
}

/* The note is read after the list, which can take a while: the binary might run by then, or be the
 * operator's. */
enum fetch_listing fetch_recheck_list(const struct fetch *fetch, struct fault *fault)
{
    struct plan_info_source source;
    char known[KEY_MAX], listed[KEY_MAX], path[COSMOVISOR_PATH_MAX], note[COSMOVISOR_PATH_MAX];
    bool lists_none = false;
    if (!fetch_has_changeable_list(fetch))
        return FETCH_LISTED;
    if (!resolve_source(fetch, &source, &lists_none, fault) && !lists_none)
        return FETCH_LIST_UNREAD;
    if (!fetch_has_changeable_list(fetch) || !read_listed_key(fetch, known) ||
        (!lists_none && strcmp(known, format_listed_key(&source, listed)) == 0))
        return FETCH_LISTED;
    bool is_found = find_plan_note(fetch->tree, fetch->name, note) &&
                    cosmovisor_binary(fetch->tree, fetch->name, path, fault);
    if (is_found && is_newer_than_note(path, note))
        return FETCH_LISTED;
    if (is_found && unlink(path) == 0) {
        (void)unlink(note); /* or the next binary in that folder would count as the plan's */
        return FETCH_WITHDRAWN;
    }
    (void)disk_fault("the binary is withdrawn, and cannot be removed", fault);
    return FETCH_LIST_UNREAD;
}

/* --- building and installing the draft --- */

/* Removes the draft, the temporary folder of a download. Its name marks it as stagger's. */
static bool remove_draft(int tree, struct fault *fault)
{
    return marked_remove(tree, DRAFT, NULL, &(struct mark_owner){.data = ""}, fault);
}

/* Checks that the binary in the temporary folder is a script, or an ELF file for this machine. */
static bool check_draft_binary(const struct cosmovisor *tree, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX];
    snprintf(path, sizeof path, "%s/cosmovisor/" DRAFT "/" DRAFT_VERSION "/bin/%s", tree->home,
             tree->name);
    return binary_check_format(path, fault);
}

/* Builds the version from sources in the draft. */
static bool build_into_draft(const struct install *install, struct fault *fault)
{
    static const char *const folders[] = {DRAFT_BUILD, DRAFT_VERSION, DRAFT_VERSION "/bin"};
    const struct fetch *fetch = install->fetch;
    char folder[COSMOVISOR_PATH_MAX];
    if (!fetch->build)
        return fault_set(fault, "%.200s: sources are not built here (upgrade.build)",
                         plan_info_redact_url(fetch->source.url).text);
    snprintf(folder, sizeof folder, "%s/cosmovisor/" DRAFT "/" DRAFT_BUILD, fetch->tree->home);
    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++)
        if (mkdirat(install->draft, folders[i], 0755) != 0)
            return disk_fault(folder, fault);
    int OPENED bin = disk_folder_at(install->draft, DRAFT_VERSION "/bin", fault);
    return bin >= 0 && sources_build(fetch, folder, bin, fault) &&
           check_draft_binary(fetch->tree, fault) && write_plan_note(install, "", fault);
}

/* Downloads, verifies and unpacks the version in the draft. */
static bool download_into_draft(const struct install *install, struct fault *fault)
{
    const struct fetch *fetch = install->fetch;
    struct plan_info_source source;
    char listed[KEY_MAX];
    bool lists_none;
    int OPENED fd = openat(install->draft, DRAFT_DOWNLOAD,
                           O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0)
        return disk_fault(DRAFT_DOWNLOAD, fault);
    return resolve_source(fetch, &source, &lists_none, fault) &&
           download_file(fetch, &source, FETCH_BYTES_MAX, fd, fault) &&
           ((unpack_version(fetch, install->draft, &source, fault) &&
             check_draft_binary(fetch->tree, fault)) ||
            fault_within(fault, plan_info_redact_url(source.url).text)) &&
           write_plan_note(install, format_listed_key(&source, listed), fault);
}

/* Builds or downloads the version in a temporary folder, and moves it into cosmovisor's tree. */
static bool obtain_and_install(const struct install *install, struct fault *fault)
{
    const struct fetch *fetch = install->fetch;
    return (fetch->source.version ? build_into_draft : download_into_draft)(install, fault) &&
           install_version(fetch, install->tree, install->draft, install->folder, fault);
}

/* Reads the plan's list again, and says what has come of it unless all is as before. */
static void recheck_list_aloud(const struct fetch *fetch)
{
    struct fault why, line;
    enum fetch_listing listing = fetch_recheck_list(fetch, &why);
    if (listing == FETCH_WITHDRAWN)
        fetch->say(FETCH_SAYS_WITHDRAWN);
    if (listing != FETCH_LIST_UNREAD)
        return;
    (void)fault_set(&line, "whether the plan's list still has this binary is not known: %.300s",
                    why.text);
    fetch->say(line.text);
}

/* --- locking, and the entry point --- */

/* Locks cosmovisor's folder `root` without waiting, creates the empty temporary folder DRAFT in it,
 * and opens that as install->draft. One that a dead process has left is removed. */
static bool lock_and_create_draft(struct install *install, const char *root, struct fault *fault)
{
    pid_t holder;
    if (!lock_take_folder(&install->lock, root, LOCK_EX, 0, &holder))
        return fault_set(fault, "another `stagger upgrade prepare` is running here");
    if (!remove_draft(install->tree, fault))
        return false;
    if (mkdirat(install->tree, DRAFT, 0755) == 0)
        install->draft = openat(install->tree, DRAFT, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return install->draft >= 0 || disk_fault(DRAFT, fault);
}

bool fetch_install_binary(const struct fetch *fetch, char path[COSMOVISOR_PATH_MAX],
                          struct fault *fault)
{
    char root[COSMOVISOR_PATH_MAX];
    struct install install = {fetch, -1,
                              -1,    fetch->replace_existing || fetch_is_binary_outdated(fetch),
                              "",    FOLDER_LOCK_NONE};
    struct fault missing, ignored;
    bool named = cosmovisor_folder(fetch->tree, fetch->name, install.folder);
    *path = '\0';
    if (!install.replace)
        recheck_list_aloud(fetch);
    if (cosmovisor_binary(fetch->tree, fetch->name, path, &missing) && !install.replace)
        return true;
    if (!named || (access(path, F_OK) == 0 && !install.replace))
        return *fault = missing, false;
    if (!fetch->replace_existing &&
        strcmp(install.folder, COSMOVISOR_GENESIS) == 0) /* it runs without a link */
        return fault_set(fault, "the plan has the name of the first version, " COSMOVISOR_GENESIS
                                ": propose it again with a different name");
    if (!fetch->replace_existing && install.replace &&
        cosmovisor_is_current(fetch->tree, fetch->name))
        return fault_set(fault,
                         "the plan %.60s has the name of the version that is running, but a "
                         "different binary: propose it again with a different name",
                         fetch->name);
    snprintf(root, sizeof root, "%s/cosmovisor", fetch->tree->home);
    int OPENED tree = install.tree = disk_folder(root, fault);
    bool good = tree >= 0 && lock_and_create_draft(&install, root, fault) &&
                obtain_and_install(&install, fault);
    if (install.draft >= 0) {
        disk_close(&install.draft);
        (void)!remove_draft(tree, &ignored);
    }
    lock_release_folder(&install.lock);
    return good;
}
