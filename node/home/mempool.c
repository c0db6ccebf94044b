#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* realpath */
#endif

#include "node/home/mempool.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/secret.h"
#include "proto/base/input.h"
#include "proto/base/node_config.h"

#define BYTES_MAX ((size_t)1 << 20)
#define DRAFT ".stagger-draft" /* appended to the file's name */
#define MARK "0 # stagger: no transactions until block "
#define THEN ", then "

/* The node's config.toml, and where its line with the mempool's size is. The caller frees `text`. */
struct config {
    char path[PATH_MAX]; /* without links */
    char *text;
    size_t size;
    size_t line, value, end; /* offsets of that line, of its value, and of its end */
    size_t original;         /* offset of the original line within ours; 0: the line is not ours */
    struct height until;
};

/* Fills in config->until and config->original if the mempool's size line has the comment that
 * mempool_close() writes. */
static void read_mark(struct config *config)
{
    char digits[24] = "";
    const char *value = config->text + config->value, *line_end = config->text + config->end;
    if (strncmp(value, MARK, strlen(MARK)) != 0)
        return;
    const char *number = value + strlen(MARK), *original = strstr(number, THEN);
    if (!original || original >= line_end || (size_t)(original - number) >= sizeof digits)
        return;
    memcpy(digits, number, (size_t)(original - number));
    if (input_whole(digits, &config->until.n) && config->until.n > 0)
        config->original = (size_t)(original - config->text) + strlen(THEN);
}

/* Reads the node's config.toml, and finds the line with the mempool's size. */
static bool read_config(const char *home, struct config *config, struct fault *fault)
{
    char path[PATH_MAX], error[INPUT_ERROR_MAX];
    *config = (struct config){.text = NULL};
    snprintf(path, sizeof path, "%s/config/config.toml", home);
    if (!realpath(path, config->path))
        return fault_set(fault, "%.200s: %s", path, strerror(errno));
    if (!input_file(config->path, BYTES_MAX, true, &config->text, &config->size, error))
        return fault_set(fault, "%.200s: %s", config->path, error);
    const char *value = node_config_find(config->text, "mempool.size");
    if (!value)
        return fault_set(fault, "%.200s has no size in [mempool]", config->path);
    config->value = config->line = (size_t)(value - config->text);
    while (config->line > 0 && config->text[config->line - 1] != '\n')
        config->line--;
    config->end = config->value + strcspn(value, "\r\n");
    read_mark(config);
    return true;
}

/* --- writing --- */

static bool set_write_fault(const char *path, struct fault *fault)
{
    return fault_set(fault, "%.200s cannot be changed: %s", path, strerror(errno));
}

/* Writes and syncs a temporary file with the owner and mode of `like`. */
static bool write_draft(const char *draft, const struct stat *like, const char *text, size_t size)
{
    (void)unlink(draft);
    int OPENED fd =
        open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, S_IRUSR | S_IWUSR);
    return fd >= 0 && secret_show(fd, text, size) && fchown(fd, like->st_uid, like->st_gid) == 0 &&
           fchmod(fd, like->st_mode & 07777U) == 0 && fsync(fd) == 0;
}

static bool sync_parent_folder(const char *path)
{
    char folder[PATH_MAX];
    snprintf(folder, sizeof folder, "%s", path);
    *strrchr(folder, '/') = '\0';
    int OPENED fd = open(*folder ? folder : "/", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd >= 0 && fsync(fd) == 0;
}

/* Rewrites config.toml atomically, with `text` in place of the bytes from `from` to `to`. */
static bool replace_range(const struct config *config, size_t from, size_t to, const char *text,
                          struct fault *fault)
{
    char draft[PATH_MAX + sizeof DRAFT], *all = NULL;
    struct stat about;
    size_t size;
    FILE *out = open_memstream(&all, &size);
    snprintf(draft, sizeof draft, "%s" DRAFT, config->path);
    if (!out)
        return set_write_fault(config->path, fault);
    (void)fwrite(config->text, 1, from, out);
    (void)fputs(text, out);
    (void)fwrite(config->text + to, 1, config->size - to, out);
    bool good = fclose(out) == 0 && disk_allows(config->path, W_OK) &&
                stat(config->path, &about) == 0 && write_draft(draft, &about, all, size) &&
                rename(draft, config->path) == 0 && sync_parent_folder(config->path);
    int why = errno;
    if (!good)
        (void)unlink(draft);
    free(all);
    errno = why;
    return good || set_write_fault(config->path, fault);
}

/* --- the interface --- */

struct height mempool_read_closed_until(const char *home)
{
    struct config config;
    struct height until = read_config(home, &config, NULL) ? config.until : HEIGHT_NONE;
    free(config.text);
    return until;
}

/* The key keeps its spelling, so the line stays valid in whichever table it is. */
bool mempool_close(const char *home, struct height until, struct fault *fault)
{
    struct config config;
    char *line = NULL;
    size_t size;
    bool good = read_config(home, &config, fault);
    FILE *out = good ? open_memstream(&line, &size) : NULL;
    if (out) {
        size_t before = config.original ? config.original : config.line;
        fprintf(out, MARK "%" PRIu64 THEN "%.*s", until.n, (int)(config.end - before),
                config.text + before);
        good = fclose(out) == 0 && replace_range(&config, config.value, config.end, line, fault);
    }
    free(line);
    free(config.text);
    return good && (out || set_write_fault(home, fault));
}

bool mempool_open(const char *home, struct fault *fault)
{
    struct config config;
    struct fault why;
    bool good = !read_config(home, &config, &why) || config.original == 0 ||
                replace_range(&config, config.line, config.original, "", fault);
    free(config.text);
    return good;
}
