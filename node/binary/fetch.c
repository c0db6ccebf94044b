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

#define DRAFT ".fetched.stagger" /* in HOME/cosmovisor, while it is being made */
#define FILE_NAME ".download"
#define BUILD "build"
#define NOTE ".plan"
#define BROUGHT "by the operator"
#define KEY_MAX 700

struct work {
    const struct fetch *fetch;
    int tree, draft;                    /* open folders */
    bool replace;                       /* what is there */
    char folder[COSMOVISOR_FOLDER_MAX]; /* of the version */
    struct folder_lock lock;
};

/* --- finding the source --- */

/* Downloads the JSON object that `source` points to, and replaces `source` by the binary that it
 * lists. */
static bool follow_info_url(const struct fetch *fetch, struct info_source *source,
                            struct fault *fault)
{
    const struct url_shown where = info_show_url(source->url);
    char *text = download_text(fetch, source, fault);
    if (!text)
        return false;
    bool good = info_read(text, info_platform(), source, fault) == INFO_PROGRAM;
    free(text);
    return good || fault_within(fault, where.text);
}

/* Determines the binary's address and checksum from the given URL or path, or else from the
 * plan's info. */
static bool resolve_source(const struct fetch *fetch, struct info_source *source,
                           struct fault *fault)
{
    const char *url = fetch->source.url;
    bool good = true;
    *source = (struct info_source){.url = ""};
    if (url && !strstr(url, "://")) {
        snprintf(source->url, sizeof source->url, "%s", url);
    } else if (url) {
        good = info_source(url, source, fault);
    } else {
        enum info_kind kind = info_read(fetch->source.info, info_platform(), source, fault);
        good = kind == INFO_ELSEWHERE
                   ? follow_info_url(fetch, source, fault)
                   : kind == INFO_PROGRAM || fault_within(fault, "the plan's info");
    }
    return good &&
           (!*fetch->source.checksum || info_checksum(fetch->source.checksum, source, fault));
}

/* --- the note that says for which plan a binary was downloaded --- */

/* Writes what distinguishes one binary of a plan from another: its checksum, or else its
 * address. Returns `key`, which is "" if the plan gives neither. */
static const char *format_source_key(const struct fetch_source *from, char key[KEY_MAX])
{
    struct info_source source = {.url = ""};
    *key = '\0';
    if (*from->checksum) {
        snprintf(key, KEY_MAX, "%s", from->checksum);
        for (char *at = key; *at; at++)
            *at = (char)tolower((unsigned char)*at);
    } else if (from->url) {
        snprintf(key, KEY_MAX, "%.600s %.80s", from->url, from->version ? from->version : "");
    } else {
        enum info_kind kind = info_read(from->info, info_platform(), &source, NULL);
        if (kind == INFO_PROGRAM || kind == INFO_ELSEWHERE)
            snprintf(key, KEY_MAX, "%s:%.600s", source.kind,
                     *source.checksum ? source.checksum : source.url);
    }
    return key;
}

/* Reads for which plan a binary was downloaded. Returns false if the operator has brought it: without a note, by hand. */
static bool read_note(const struct cosmovisor *tree, const char *name, char known[KEY_MAX])
{
    char path[COSMOVISOR_PATH_MAX];
    if (!cosmovisor_binary(tree, name, path, NULL))
        return false;
    char *file = strrchr(path, '/') + 1;
    snprintf(file, sizeof path - (size_t)(file - path), NOTE);
    disk_line(path, known, KEY_MAX);
    return disk_allows(path, F_OK) && strcmp(known, BROUGHT) != 0;
}

/* Everybody can read the note, so a URL with a secret is there as its digest. */
static const char *hide_key(char key[KEY_MAX])
{
    uint8_t hash[EVP_MAX_MD_SIZE] = {0};
    if (strcmp(url_copy_shown(key).text, key) != 0) {
        (void)EVP_Digest(key, strlen(key), hash, NULL, EVP_sha256(), NULL);
        hex_encode(hash, HASH_SIZE, key);
    }
    return key;
}

bool fetch_outdated(const struct fetch *fetch)
{
    char wanted[KEY_MAX], known[KEY_MAX];
    return read_note(fetch->tree, fetch->name, known) && *known &&
           *format_source_key(&fetch->source, wanted) && strcmp(known, wanted) != 0 &&
           strcmp(known, hide_key(wanted)) != 0;
}

bool fetch_is_from_plan(const struct cosmovisor *tree, const char *name)
{
    char known[KEY_MAX];
    return read_note(tree, name, known) && !cosmovisor_is_current(tree, name);
}

/* Records in the draft for which plan the binary was obtained, or that the operator brought it. */
static bool write_note(const struct work *work, struct fault *fault)
{
    char key[KEY_MAX];
    (void)format_source_key(&work->fetch->source, key);
    int OPENED fd = openat(work->draft, "bin/" NOTE,
                           O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0644);
    return (fd >= 0 && dprintf(fd, "%s\n", work->fetch->anew ? BROUGHT : hide_key(key)) > 0 &&
            fsync(fd) == 0) ||
           disk_fault(NOTE, fault);
}

/* --- building and installing the draft --- */

/* Removes the draft, or only its entry `within`. Its name marks it as stagger's. */
static bool remove_draft(int tree, const char *within, struct fault *fault)
{
    return marked_remove(tree, DRAFT, within, &(struct mark_owner){.data = ""}, fault);
}

/* Renames the draft to the version's folder. If that exists, as for its upgrade-info.json, only
 * its bin/ is added or exchanged. */
static bool install_draft(const struct work *work, struct fault *fault)
{
    const char *folder = work->folder;
    char bin[COSMOVISOR_FOLDER_MAX + 8], note[COSMOVISOR_FOLDER_MAX + 16];
    snprintf(bin, sizeof bin, "%s/bin", folder);
    snprintf(note, sizeof note, "%s/" NOTE, bin);
    if (mkdirat(work->tree, "upgrades", 0755) != 0 && errno != EEXIST)
        return disk_fault("upgrades", fault);
    if (!work->replace)
        (void)unlinkat(work->tree, note, 0); /* of a program that is gone */
    bool there = work->replace && faccessat(work->tree, bin, F_OK, 0) == 0;
    if (renameat(work->tree, DRAFT, work->tree, folder) != 0 &&
        ((errno != ENOTEMPTY && errno != EEXIST) ||
         renameat2(work->draft, "bin", work->tree, bin, there ? RENAME_EXCHANGE : 0) != 0))
        return disk_fault(bin, fault);
    int OPENED upgrades = openat(work->tree, "upgrades", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return (upgrades >= 0 && fsync(upgrades) == 0) || disk_fault("upgrades", fault);
}

/* Checks that the draft's binary fits this machine. */
static bool check_draft_binary(const struct cosmovisor *tree, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX];
    snprintf(path, sizeof path, "%s/cosmovisor/" DRAFT "/bin/%s", tree->home, tree->name);
    return program_fits(path, fault);
}

/* Builds the binary from sources into the draft's bin/. */
static bool build_into_draft(const struct work *work, struct fault *fault)
{
    const struct fetch *fetch = work->fetch;
    char folder[COSMOVISOR_PATH_MAX], from[COSMOVISOR_PATH_MAX], to[80];
    if (!fetch->build)
        return fault_set(fault, "%.200s: sources are not built here (upgrade.build)",
                         info_show_url(fetch->source.url).text);
    snprintf(folder, sizeof folder, "%s/cosmovisor/" DRAFT "/" BUILD, fetch->tree->home);
    snprintf(to, sizeof to, "bin/%s", fetch->tree->name);
    if (mkdirat(work->draft, BUILD, 0755) != 0 || mkdirat(work->draft, "bin", 0755) != 0)
        return disk_fault(folder, fault);
    return sources_build(fetch, folder, from, fault) &&
           ((renameat(AT_FDCWD, from, work->draft, to) == 0 &&
             fchmodat(work->draft, to, 0755, 0) == 0) ||
            disk_fault(from, fault)) &&
           remove_draft(work->tree, BUILD, fault) && check_draft_binary(fetch->tree, fault);
}

/* Downloads, verifies and unpacks the binary into the draft's bin/. */
static bool download_into_draft(const struct work *work, struct fault *fault)
{
    const struct cosmovisor *tree = work->fetch->tree;
    struct info_source source;
    int OPENED fd =
        openat(work->draft, FILE_NAME, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0)
        return disk_fault(FILE_NAME, fault);
    return resolve_source(work->fetch, &source, fault) &&
           download_file(work->fetch, &source, FETCH_BYTES_MAX, fd, fault) &&
           ((unpack_program(work->draft, FILE_NAME, tree->name, &source, fault) &&
             check_draft_binary(tree, fault)) ||
            fault_within(fault, info_show_url(source.url).text)) &&
           (unlinkat(work->draft, FILE_NAME, 0) == 0 || disk_fault(FILE_NAME, fault));
}

static bool obtain_and_install(const struct work *work, struct fault *fault)
{
    return (work->fetch->source.version ? build_into_draft : download_into_draft)(work, fault) &&
           write_note(work, fault) && install_draft(work, fault);
}

/* --- locking, and the entry point --- */

/* Takes the lock and creates an empty draft. A draft that a dead process has left is removed. */
static bool lock_and_create_draft(struct work *work, const char *root, struct fault *fault)
{
    pid_t holder;
    if (!lock_take_folder(&work->lock, root, LOCK_EX, 0, &holder))
        return fault_set(fault, "another `stagger upgrade prepare` is running here");
    if (!remove_draft(work->tree, NULL, fault))
        return false;
    if (mkdirat(work->tree, DRAFT, 0755) == 0)
        work->draft = openat(work->tree, DRAFT, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return work->draft >= 0 || disk_fault(DRAFT, fault);
}

bool fetch_program(const struct fetch *fetch, char path[COSMOVISOR_PATH_MAX], struct fault *fault)
{
    char root[COSMOVISOR_PATH_MAX];
    struct work work = {fetch, -1, -1, fetch->anew || fetch_outdated(fetch), "", FOLDER_LOCK_NONE};
    struct fault missing, ignored;
    bool named = cosmovisor_folder(fetch->tree, fetch->name, work.folder);
    *path = '\0';
    if (cosmovisor_binary(fetch->tree, fetch->name, path, &missing) && !work.replace)
        return true;
    if (!named || (access(path, F_OK) == 0 && !work.replace))
        return *fault = missing, false;
    if (!fetch->anew && strcmp(work.folder, COSMOVISOR_GENESIS) == 0) /* it runs without a link */
        return fault_set(fault, "the plan has the name of the first version, " COSMOVISOR_GENESIS
                                ": propose it again with a different name");
    if (!fetch->anew && work.replace && cosmovisor_is_current(fetch->tree, fetch->name))
        return fault_set(fault,
                         "the plan %.60s has the name of the version that is running, but a "
                         "different binary: propose it again with a different name",
                         fetch->name);
    snprintf(root, sizeof root, "%s/cosmovisor", fetch->tree->home);
    int OPENED tree = work.tree = disk_folder(root, fault);
    bool good =
        tree >= 0 && lock_and_create_draft(&work, root, fault) && obtain_and_install(&work, fault);
    if (work.draft >= 0) {
        disk_close(&work.draft);
        (void)!remove_draft(tree, NULL, &ignored);
    }
    lock_release_folder(&work.lock);
    return good;
}
