/* Obtains an upgrade's binary in a draft folder, and moves it into cosmovisor's tree (fetch.h). */
#include "node/binary/fetch.h"

#include <ctype.h>
#include <czmq.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/name_text.h"
#include "node/backup/fingerprint.h"
#include "node/binary/internal.h"
#include "node/home/binary_check.h"
#include "node/base/lock.h"
#include "node/backup/version_copy.h"
#include "node/base/version_env.h"
#include "node/base/disk.h"
#include "node/base/rights.h"
#include "proto/base/encoding.h"

#define NOTE_MAX (2 * KEY_MAX + 60)
#define FINGERPRINT "fingerprint "
#define BY_CHECKSUM " by checksum"
#define FROM_OPERATOR "by the operator"
#define KEY_MAX 700
#define LOCK_MS 2000           /* for another command's rename */
#define DOWNLOAD_LOCK_MS 20000 /* the same, if a download would be lost */
#define LOCK_AGAIN_MS 50
#define LAST_PIECE ((uint64_t)1 << 20) /* more than one write of a download needs */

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

/* Writes what identifies the binary that a list specifies: its checksum, or else its address
 * without the query, which can be a token that changes. */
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

/* Reads the first line of bin/.plan of version `name` into `known`: the checksum or address by
 * which a plan specified that binary (format_source_key()). Returns false if the operator supplied
 * the binary, or installed it by hand so that there is no note. */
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

bool fetch_is_from_operator(const struct cosmovisor *tree, const char *name)
{
    char known[KEY_MAX], path[COSMOVISOR_PATH_MAX], note[COSMOVISOR_PATH_MAX];
    return find_plan_note(tree, name, note) && cosmovisor_binary(tree, name, path, NULL) &&
           (is_newer_than_note(path, note) || !read_plan_note(tree, name, known));
}

bool fetch_is_binary_outdated(const struct fetch *fetch)
{
    char wanted[KEY_MAX], known[KEY_MAX];
    if (fetch_is_from_operator(fetch->tree, fetch->name))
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
 * that the operator supplied it. A second line has what it was in the end, `listed`. The last one
 * has the binary's fingerprint, and says whether a checksum was given for it. */
static bool write_plan_note(const struct fetch_draft *draft, const char *listed,
                            struct fault *fault)
{
    char key[KEY_MAX], text[NOTE_MAX], binary[COSMOVISOR_PATH_MAX];
    (void)format_source_key(&draft->fetch->source, key);
    if (draft->fetch->replace_existing)
        snprintf(text, sizeof text, FROM_OPERATOR "\n");
    else
        snprintf(text, sizeof text, "%s\n%s\n", hash_key_if_secret(key), listed);
    snprintf(binary, sizeof binary, "%.3000s/" DRAFT_VERSION "/bin/%s", draft->path,
             draft->fetch->tree->name);
    snprintf(text + strlen(text), sizeof text - strlen(text), FINGERPRINT "%016" PRIx64 "%s\n",
             fingerprint_read_file(binary), *draft->fetch->source.checksum ? BY_CHECKSUM : "");
    return install_write_note(draft->fd, INSTALL_NOTE, text, fault);
}

/* --- a binary that is replaced afterwards --- */

struct noted_binary {
    char note[COSMOVISOR_PATH_MAX];
    off_t digits_at;            /* in that file */
    uint64_t prepared, present; /* fingerprints; 0: not known */
    bool had_checksum;
};

static struct noted_binary read_noted_binary(const struct fetch *fetch)
{
    struct noted_binary noted = {.prepared = 0};
    char binary[COSMOVISOR_PATH_MAX], text[NOTE_MAX];
    bool is_read = find_plan_note(fetch->tree, fetch->name, noted.note) &&
                   disk_text(noted.note, text, sizeof text);
    const char *line = is_read ? strstr(text, "\n" FINGERPRINT) : NULL;
    if (line && cosmovisor_binary(fetch->tree, fetch->name, binary, NULL)) {
        noted.digits_at = line + strlen("\n" FINGERPRINT) - text;
        noted.prepared = strtoull(text + noted.digits_at, NULL, 16);
        noted.had_checksum = strstr(line, BY_CHECKSUM) != NULL;
        noted.present = fingerprint_read_file(binary);
    }
    return noted;
}

/* A list of binaries has checksums as a rule, and is not read for this. */
static bool has_checksum(const struct fetch_source *from)
{
    struct plan_info_source source = {.url = ""};
    if (from->url)
        (void)!plan_info_parse_address(from->url, &source, NULL);
    else if (plan_info_find_binary(from->info, plan_info_get_platform(), &source, NULL) ==
             PLAN_INFO_INDIRECT)
        return true;
    return *from->checksum || *source.checksum || *source.list;
}

enum fetch_change fetch_find_change(const struct fetch *fetch)
{
    const struct noted_binary noted = read_noted_binary(fetch);
    if (noted.prepared == 0 || noted.prepared == noted.present)
        return FETCH_AS_PREPARED;
    return noted.had_checksum || has_checksum(&fetch->source) ? FETCH_REPLACED_DESPITE_CHECKSUM
                                                              : FETCH_REPLACED;
}

/* The note keeps its time, by which is_newer_than_note() knows the operator's own build. */
bool fetch_accept_change(const struct fetch *fetch)
{
    const struct noted_binary noted = read_noted_binary(fetch);
    struct stat about;
    int OPENED file = open(noted.note, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    return fstat(file, &about) == 0 && lseek(file, noted.digits_at, SEEK_SET) > 0 &&
           dprintf(file, "%016" PRIx64, noted.present) > 0 &&
           futimens(file, (struct timespec[]){about.st_atim, about.st_mtim}) == 0;
}

/* --- a list that changes --- */

/* Reads the second line of bin/.plan. Returns false if it has none, as with earlier releases. */
static bool read_listed_key(const struct fetch *fetch, char key[KEY_MAX])
{
    char path[COSMOVISOR_PATH_MAX], text[NOTE_MAX];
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
    if (is_found && fetch->scratch)
        return FETCH_WITHDRAWN;
    if (is_found && unlink(path) == 0) {
        (void)unlink(note); /* or the next binary in that folder would count as the plan's */
        return FETCH_WITHDRAWN;
    }
    (void)disk_fault("the binary is withdrawn, and cannot be removed", fault);
    return FETCH_LIST_UNREAD;
}

/* --- filling the draft --- */

/* Checks that the binary in the draft is a whole script or ELF file for this machine. The fault
 * leaves out the draft's path, which is gone afterwards. */
static bool check_draft_binary(const struct fetch_draft *draft, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX];
    snprintf(path, sizeof path, "%.4000s/" DRAFT_VERSION "/bin/%s", draft->path,
             draft->fetch->tree->name);
    if (!binary_check_draft_format(path, fault))
        return false;
    return draft->fetch->takes_broken || !binary_is_cut_short(path) ||
           fault_set(fault, "it is cut short, as after an interrupted copy, and does not run here");
}

/* Builds the version from sources in the draft. */
static bool build_into_draft(const struct fetch_draft *draft, struct fault *fault)
{
    static const char *const folders[] = {DRAFT_BUILD, DRAFT_VERSION, DRAFT_VERSION "/bin"};
    const struct fetch *fetch = draft->fetch;
    char folder[COSMOVISOR_PATH_MAX];
    if (!fetch->build)
        return fault_set(fault, "%.200s: sources are not built here (upgrade.build)",
                         plan_info_redact_url(fetch->source.url).text);
    if (fetch->scratch)
        return true;
    snprintf(folder, sizeof folder, "%.4000s/" DRAFT_BUILD, draft->path);
    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++)
        if (mkdirat(draft->fd, folders[i], 0755) != 0)
            return disk_fault(folder, fault);
    int OPENED bin = disk_folder_at(draft->fd, DRAFT_VERSION "/bin", fault);
    return bin >= 0 && sources_build(fetch, folder, bin, fault) &&
           check_draft_binary(draft, fault) && write_plan_note(draft, "", fault);
}

/* Downloads, verifies and unpacks the version in the draft. */
static bool download_into_draft(const struct fetch_draft *draft, struct fault *fault)
{
    const struct fetch *fetch = draft->fetch;
    struct plan_info_source source;
    char listed[KEY_MAX];
    bool lists_none, is_whole = false;
    int OPENED fd =
        openat(draft->fd, DRAFT_DOWNLOAD, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0)
        return disk_fault(DRAFT_DOWNLOAD, fault);
    if (!resolve_source(fetch, &source, &lists_none, fault))
        return false;
    if (!download_file(fetch, &source, FETCH_BYTES_MAX, fd, &is_whole, fault)) {
        if (is_whole && !fetch->is_operators_choice && !fetch->scratch)
            refused_note_download(draft, fd, &source);
        return false;
    }
    return refused_check_file(draft, fd, &source, fault) &&
           ((unpack_version(fetch, draft->fd, &source, fault) &&
             check_draft_binary(draft, fault)) ||
            fault_within(fault, plan_info_redact_url(source.url).text)) &&
           write_plan_note(draft, format_listed_key(&source, listed), fault);
}

static bool fill_draft(const struct fetch_draft *draft, struct fault *fault)
{
    return (draft->fetch->source.version ? build_into_draft : download_into_draft)(draft, fault);
}

/* Reads the plan's list again, and says what has come of it unless all is as before. Returns
 * whether the binary is withdrawn. */
static bool recheck_list_aloud(const struct fetch *fetch)
{
    struct fault why, line;
    enum fetch_listing listing = fetch_recheck_list(fetch, &why);
    if (listing == FETCH_WITHDRAWN)
        fetch->say(fetch->scratch ? FETCH_WOULD_WITHDRAW : FETCH_SAYS_WITHDRAWN);
    if (listing == FETCH_LIST_UNREAD) {
        (void)fault_set(&line, "whether the plan's list still has this binary is not known: %.300s",
                        why.text);
        fetch->say(line.text);
    }
    return listing == FETCH_WITHDRAWN;
}

/* --- the lock, which is held only for the rename --- */

static int64_t get_lock_wait_ms(const struct fetch *fetch)
{
    return fetch->replace_existing ? LOCK_MS : DOWNLOAD_LOCK_MS;
}

static bool lock_tree(const struct fetch *fetch, struct folder_lock *lock, struct fault *fault)
{
    char root[COSMOVISOR_PATH_MAX];
    int64_t until_ms = zclock_mono() + get_lock_wait_ms(fetch);
    pid_t holder;
    snprintf(root, sizeof root, "%s/cosmovisor", fetch->tree->home);
    for (; !lock_take_folder(lock, root, LOCK_EX, 0, &holder); zclock_sleep(LOCK_AGAIN_MS))
        if (zclock_mono() >= until_ms)
            return fault_set(fault, DRAFT_BUSY);
    return true;
}

static bool is_tree_locked(const char *root)
{
    char path[COSMOVISOR_PATH_MAX];
    snprintf(path, sizeof path, "%.4000s/" LOCK_FILE_NAME, root);
    int OPENED lock = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    return lock >= 0 && lock_is_held(lock);
}

/* --- a dry run --- */

/* Checks that the draft could be made and placed in cosmovisor's folder `root`. Root would first
 * give that folder to the home's owner, so only a read-only disk stops it. */
static bool check_tree_is_free(const struct fetch *fetch, const char *root, struct fault *fault)
{
    int64_t until_ms = zclock_mono() + get_lock_wait_ms(fetch);
    if (!disk_allows(root, W_OK | X_OK) && (errno == EROFS || rights_find_caller() != 0))
        return disk_fault(root, fault);
    for (; is_tree_locked(root); zclock_sleep(LOCK_AGAIN_MS))
        if (zclock_mono() >= until_ms)
            return fault_set(fault, DRAFT_BUSY);
    return true;
}

/* Makes the draft in the scratch folder, and checks that the tree's disk has room for it. A scratch
 * folder that is too small says nothing about the request. */
static bool rehearse_staging(struct fetch_draft *draft, const char *root, struct fault *fault)
{
    const struct fetch *fetch = draft->fetch;
    snprintf(draft->path, sizeof draft->path, "%s", fetch->scratch);
    draft->fd = disk_folder(fetch->scratch, fault);
    if (draft->fd < 0 || !check_tree_is_free(fetch, root, fault))
        return false;
    bool is_filled = fill_draft(draft, fault);
    if (!is_filled && disk_has_room(draft->fd, LAST_PIECE, NULL))
        return false;
    snprintf(draft->binary, sizeof draft->binary, "%.4000s/" DRAFT_VERSION "/bin/%s", draft->path,
             fetch->tree->name);
    uint64_t bytes = install_measure_draft(draft->fd);
    struct stat of_draft, of_tree;
    bool is_same_disk = fstat(draft->fd, &of_draft) == 0 && fstat(draft->tree, &of_tree) == 0 &&
                        of_draft.st_dev == of_tree.st_dev;
    if (is_same_disk)
        return is_filled;
    if (!is_filled)
        fetch->say("not checked: the file, as the temporary folder has no room for a copy; set "
                   "TMPDIR to a larger one");
    return disk_has_room(draft->tree, bytes, fault) || fault_within(fault, root);
}

/* --- stage, rename, take back --- */

bool fetch_keeps_binary(const struct fetch *fetch)
{
    char path[COSMOVISOR_PATH_MAX];
    return !fetch->replace_existing && cosmovisor_binary(fetch->tree, fetch->name, path, NULL) &&
           !fetch_is_binary_outdated(fetch);
}

static uint64_t fingerprint_placed_binary(const struct fetch *fetch)
{
    char path[COSMOVISOR_PATH_MAX];
    return cosmovisor_binary(fetch->tree, fetch->name, path, NULL) ? disk_fingerprint_file(path)
                                                                   : 0;
}

/* Sets the version's folder in the draft, and checks that a new binary can go there. */
static bool check_version_name(struct fetch_draft *draft, struct fault *fault)
{
    const struct fetch *fetch = draft->fetch;
    char path[COSMOVISOR_PATH_MAX] = "";
    bool replaces = fetch->replace_existing || fetch_is_binary_outdated(fetch);
    bool is_there = cosmovisor_binary(fetch->tree, fetch->name, path, fault);
    if (!cosmovisor_folder(fetch->tree, fetch->name, draft->folder) ||
        (!is_there && !replaces && access(path, F_OK) == 0))
        return false;
    *fault->text = '\0';
    if (fetch->replace_existing)
        return true;
    if (strcmp(draft->folder, COSMOVISOR_GENESIS) == 0) /* it runs without a link */
        return fault_set(fault, "the plan has the name of the first version, " COSMOVISOR_GENESIS
                                ": propose it again with a different name");
    return !is_there || !cosmovisor_is_current(fetch->tree, fetch->name) ||
           fault_set(fault,
                     "the plan %s has the name of the version that is running, but a "
                     "different binary: propose it again with a different name",
                     name_shorten(fetch->name).text);
}

bool fetch_stage_version(const struct fetch *fetch, struct fetch_draft *draft,
                         char path[COSMOVISOR_PATH_MAX], struct fault *fault)
{
    char root[COSMOVISOR_PATH_MAX];
    snprintf(root, sizeof root, "%s/cosmovisor", fetch->tree->home);
    *draft = (struct fetch_draft){.fetch = fetch, .tree = disk_folder(root, NULL), .fd = -1};
    if (!fetch->scratch)
        draft_remove_abandoned(draft->tree);
    bool is_withdrawn = fetch_keeps_binary(fetch) && recheck_list_aloud(fetch);
    *path = '\0';
    (void)!cosmovisor_binary(fetch->tree, fetch->name, path, NULL);
    if (!is_withdrawn && fetch_keeps_binary(fetch))
        return true;
    draft->seen = fingerprint_placed_binary(fetch);
    if (draft->tree < 0)
        draft->tree = disk_folder(root, fault);
    if (draft->tree < 0 || !check_version_name(draft, fault) ||
        !install_check_place(draft->tree, draft->folder, fault))
        return false;
    if (fetch->scratch)
        return rehearse_staging(draft, root, fault);
    return draft_create(draft, fault) && fill_draft(draft, fault) && install_stage(draft, fault);
}

/* Checks, for the operator's URL, that no file of the operator's has come during the download. */
static bool check_not_overtaken(const struct fetch_draft *draft, struct fault *fault)
{
    const struct fetch *fetch = draft->fetch;
    return !fetch->replace_existing || !strstr(fetch->source.url, "://") ||
           fingerprint_placed_binary(fetch) == draft->seen ||
           !fetch_is_from_operator(fetch->tree, fetch->name) ||
           fault_set(fault, "a different file has been put there during this download, and stays");
}

/* Decides again from what is there, since staging can have taken hours. The tree is locked. */
static bool rename_into_place(struct fetch_draft *draft, struct fault *fault)
{
    const struct fetch *fetch = draft->fetch;
    draft_remove_folder(draft->tree, VERSION_ENV_DRAFT); /* that of an earlier release */
    if (fetch_keeps_binary(fetch)) {
        fetch->say("a binary has been put there in the meantime, so the download is not used");
        return true;
    }
    draft->was_current = cosmovisor_is_current(fetch->tree, fetch->name);
    draft->replaces_current = draft->was_current && fingerprint_placed_binary(fetch) != 0;
    if (!check_not_overtaken(draft, fault) || !check_version_name(draft, fault) ||
        !install_version(draft, fault))
        return false;
    draft->seen = fingerprint_placed_binary(fetch);
    return true;
}

bool fetch_place_draft(struct fetch_draft *draft, struct fault *fault)
{
    const struct fetch *fetch = draft->fetch;
    struct folder_lock lock = FOLDER_LOCK_NONE;
    struct fault why, line;
    if (cosmovisor_is_current(fetch->tree, fetch->name) &&
        !version_copy_make_if_missing(fetch->tree, draft->fd, &why)) {
        (void)fault_set(&line, "warning: the running version has no copy for a rollback: %.300s",
                        why.text);
        fetch->say(line.text);
    }
    bool good = lock_tree(fetch, &lock, fault) && rename_into_place(draft, fault);
    lock_release_folder(&lock);
    return good;
}

bool fetch_take_back(struct fetch_draft *draft, struct fault *fault)
{
    const struct fetch *fetch = draft->fetch;
    struct folder_lock lock = FOLDER_LOCK_NONE;
    bool good = lock_tree(fetch, &lock, fault);
    if (good && fingerprint_placed_binary(fetch) != draft->seen)
        good = fault_set(fault, "it has been changed in the meantime");
    else if (good && !draft->was_current && cosmovisor_is_current(fetch->tree, fetch->name))
        good = fault_set(fault, "it has been installed in the meantime");
    good = good && install_undo(draft, fault);
    lock_release_folder(&lock);
    return good;
}

void fetch_discard_draft(struct fetch_draft *draft)
{
    if (draft->fd >= 0 && *draft->name)
        draft_remove_folder(draft->tree, draft->name);
    disk_close(&draft->fd);
    disk_close(&draft->tree);
    draft->fd = draft->tree = -1;
}
