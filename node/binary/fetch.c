/* Obtains an upgrade's binary in a draft folder, and moves it into cosmovisor's tree (fetch.h). */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* renameat2 */
#endif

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
#include "node/backup/tree.h"
#include "node/base/lock.h"
#include "node/base/marked.h"
#include "node/base/disk.h"
#include "proto/base/encoding.h"

#define DRAFT ".fetched.stagger" /* in HOME/cosmovisor, while it is being built */
#define FILE_NAME ".download"
#define BUILD "build"
#define NOTE ".plan"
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
 * lists. */
static bool follow_info_url(const struct fetch *fetch, struct plan_info_source *source,
                            struct fault *fault)
{
    const struct url_shown where = plan_info_redact_url(source->url);
    char *text = download_text(fetch, source, fault);
    if (!text)
        return false;
    bool good =
        plan_info_find_binary(text, plan_info_get_platform(), source, fault) == PLAN_INFO_BINARY;
    free(text);
    return good || fault_within(fault, where.text);
}

/* Determines the binary's address and checksum from the given URL or path, or else from the
 * plan's info. */
static bool resolve_source(const struct fetch *fetch, struct plan_info_source *source,
                           struct fault *fault)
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
                   ? follow_info_url(fetch, source, fault)
                   : kind == PLAN_INFO_BINARY || fault_within(fault, "the plan's info");
    }
    return good && (!*fetch->source.checksum ||
                    plan_info_set_checksum(fetch->source.checksum, source, fault));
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

/* Reads bin/.plan of version `name` into `known`: the checksum or address by which a plan specified
 * that binary (format_source_key()). Returns false if the operator supplied the binary, or
 * installed it by hand so that there is no note. */
static bool read_plan_note(const struct cosmovisor *tree, const char *name, char known[KEY_MAX])
{
    char path[COSMOVISOR_PATH_MAX];
    if (!cosmovisor_binary(tree, name, path, NULL))
        return false;
    char *file = strrchr(path, '/') + 1;
    snprintf(file, sizeof path - (size_t)(file - path), NOTE);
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

bool fetch_is_binary_outdated(const struct fetch *fetch)
{
    char wanted[KEY_MAX], known[KEY_MAX];
    return read_plan_note(fetch->tree, fetch->name, known) && *known &&
           *format_source_key(&fetch->source, wanted) && strcmp(known, wanted) != 0 &&
           strcmp(known, hash_key_if_secret(wanted)) != 0;
}

bool fetch_is_from_plan(const struct cosmovisor *tree, const char *name)
{
    char known[KEY_MAX];
    return read_plan_note(tree, name, known) && !cosmovisor_is_current(tree, name);
}

/* Writes bin/.plan in the temporary folder: the checksum or address by which the plan specifies the
 * binary, or that the operator supplied it. */
static bool write_plan_note(const struct install *install, struct fault *fault)
{
    char key[KEY_MAX];
    (void)format_source_key(&install->fetch->source, key);
    int OPENED fd = openat(install->draft, "bin/" NOTE,
                           O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0644);
    return (fd >= 0 &&
            dprintf(fd, "%s\n",
                    install->fetch->replace_existing ? FROM_OPERATOR : hash_key_if_secret(key)) >
                0 &&
            fsync(fd) == 0) ||
           disk_fault(NOTE, fault);
}

/* --- building and installing the draft --- */

/* Removes the draft, the temporary folder of a download, or only its entry `within`. Its name marks
 * it as stagger's. */
static bool remove_draft(int tree, const char *within, struct fault *fault)
{
    return marked_remove(tree, DRAFT, within, &(struct mark_owner){.data = ""}, fault);
}

/* Renames the temporary folder to the version's folder, cosmovisor/upgrades/NAME. If that exists,
 * as for its upgrade-info.json, only its bin/ is added or exchanged. */
static bool install_draft(const struct install *install, struct fault *fault)
{
    const char *folder = install->folder;
    char bin[COSMOVISOR_FOLDER_MAX + 8], note[COSMOVISOR_FOLDER_MAX + 16];
    snprintf(bin, sizeof bin, "%s/bin", folder);
    snprintf(note, sizeof note, "%s/" NOTE, bin);
    if (mkdirat(install->tree, "upgrades", 0755) != 0 && errno != EEXIST)
        return disk_fault("upgrades", fault);
    if (!install->replace)
        (void)unlinkat(install->tree, note, 0); /* of a binary that is missing */
    bool there = install->replace && faccessat(install->tree, bin, F_OK, 0) == 0;
    if (renameat(install->tree, DRAFT, install->tree, folder) != 0 &&
        ((errno != ENOTEMPTY && errno != EEXIST) ||
         renameat2(install->draft, "bin", install->tree, bin, there ? RENAME_EXCHANGE : 0) != 0))
        return disk_fault(bin, fault);
    int OPENED upgrades = openat(install->tree, "upgrades", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return (upgrades >= 0 && fsync(upgrades) == 0) || disk_fault("upgrades", fault);
}

/* Checks that the binary in the temporary folder is a script, or an ELF file for this machine. */
static bool check_draft_binary(const struct cosmovisor *tree, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX];
    snprintf(path, sizeof path, "%s/cosmovisor/" DRAFT "/bin/%s", tree->home, tree->name);
    return binary_check_format(path, fault);
}

/* Builds the binary from sources into the draft's bin/. */
static bool build_into_draft(const struct install *install, struct fault *fault)
{
    const struct fetch *fetch = install->fetch;
    char folder[COSMOVISOR_PATH_MAX], from[COSMOVISOR_PATH_MAX], to[80];
    if (!fetch->build)
        return fault_set(fault, "%.200s: sources are not built here (upgrade.build)",
                         plan_info_redact_url(fetch->source.url).text);
    snprintf(folder, sizeof folder, "%s/cosmovisor/" DRAFT "/" BUILD, fetch->tree->home);
    snprintf(to, sizeof to, "bin/%s", fetch->tree->name);
    if (mkdirat(install->draft, BUILD, 0755) != 0 || mkdirat(install->draft, "bin", 0755) != 0)
        return disk_fault(folder, fault);
    return sources_build(fetch, folder, from, fault) &&
           ((renameat(AT_FDCWD, from, install->draft, to) == 0 &&
             fchmodat(install->draft, to, 0755, 0) == 0) ||
            disk_fault(from, fault)) &&
           remove_draft(install->tree, BUILD, fault) && check_draft_binary(fetch->tree, fault);
}

/* Downloads, verifies and unpacks the binary into the draft's bin/. */
static bool download_into_draft(const struct install *install, struct fault *fault)
{
    const struct cosmovisor *tree = install->fetch->tree;
    struct plan_info_source source;
    int OPENED fd =
        openat(install->draft, FILE_NAME, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0)
        return disk_fault(FILE_NAME, fault);
    return resolve_source(install->fetch, &source, fault) &&
           download_file(install->fetch, &source, FETCH_BYTES_MAX, fd, fault) &&
           ((unpack_binary(install->draft, FILE_NAME, tree->name, &source, fault) &&
             check_draft_binary(tree, fault)) ||
            fault_within(fault, plan_info_redact_url(source.url).text)) &&
           (unlinkat(install->draft, FILE_NAME, 0) == 0 || disk_fault(FILE_NAME, fault));
}

/* Builds or downloads the binary in a temporary folder, notes its plan, and moves it into
 * cosmovisor's tree. */
static bool obtain_and_install(const struct install *install, struct fault *fault)
{
    return (install->fetch->source.version ? build_into_draft : download_into_draft)(install,
                                                                                     fault) &&
           write_plan_note(install, fault) && install_draft(install, fault);
}

/* --- locking, and the entry point --- */

/* Locks cosmovisor's folder `root` without waiting, creates the empty temporary folder DRAFT in it,
 * and opens that as install->draft. One that a dead process has left is removed. */
static bool lock_and_create_draft(struct install *install, const char *root, struct fault *fault)
{
    pid_t holder;
    if (!lock_take_folder(&install->lock, root, LOCK_EX, 0, &holder))
        return fault_set(fault, "another `stagger upgrade prepare` is running here");
    if (!remove_draft(install->tree, NULL, fault))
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
        (void)!remove_draft(tree, NULL, &ignored);
    }
    lock_release_folder(&install.lock);
    return good;
}
