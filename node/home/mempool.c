#include "node/home/mempool.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/node_options.h"
#include "node/home/config_edit.h"
#include "proto/base/input.h"
#include "proto/base/node_config.h"

#define CLOSED "0"
#define MARK "# stagger: no transactions until block "
#define THEN ", then "

/* The node's config.toml, and where its line with the mempool's size is. The caller frees
 * file.text. */
struct config {
    struct config_file file;
    size_t line, value, end; /* offsets of that line, of its value, and of its end */
    size_t original;         /* offset of the original line within ours; 0: the line is not ours */
    struct height until;
};

/* Fills in config->until and config->original if the mempool's size line has the comment that
 * mempool_close() writes. */
static void read_mark(struct config *config)
{
    char digits[24] = "";
    const char *value = config->file.text + config->value,
               *line_end = config->file.text + config->end;
    const char *number = node_options_skip_mark(value, CLOSED, MARK);
    const char *original = number ? strstr(number, THEN) : NULL;
    if (!original || original >= line_end || (size_t)(original - number) >= sizeof digits)
        return;
    memcpy(digits, number, (size_t)(original - number));
    if (input_whole(digits, &config->until.n) && config->until.n > 0)
        config->original = (size_t)(original - config->file.text) + strlen(THEN);
}

/* Reads the node's config.toml, and finds the line with the mempool's size. */
static bool read_config(const char *home, struct config *config, struct fault *fault)
{
    *config = (struct config){.original = 0};
    if (!config_file_read(home, "config.toml", &config->file, fault))
        return false;
    const char *value = node_config_find(config->file.text, "mempool.size");
    if (!value)
        return fault_set(fault, "%.200s has no size in [mempool]", config->file.path);
    config->value = config->line = (size_t)(value - config->file.text);
    while (config->line > 0 && config->file.text[config->line - 1] != '\n')
        config->line--;
    config->end = config->value + strcspn(value, "\r\n");
    read_mark(config);
    return true;
}

/* --- the interface --- */

const char *mempool_find_original_line(const char *line)
{
    const char *mark = strstr(line, MARK), *original = mark ? strstr(mark, THEN) : NULL;
    return original ? original + strlen(THEN) : line;
}

struct height mempool_read_closed_until(const char *home)
{
    struct config config;
    struct height until = read_config(home, &config, NULL) ? config.until : HEIGHT_NONE;
    free(config.file.text);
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
        fprintf(out, CLOSED " " MARK "%" PRIu64 THEN "%.*s", until.n, (int)(config.end - before),
                config.file.text + before);
        good = fclose(out) == 0 &&
               config_file_replace(&config.file, config.value, config.end, line, fault);
    }
    free(line);
    free(config.file.text);
    return good && (out || fault_set(fault, "%.200s cannot be changed: %s", home, strerror(errno)));
}

bool mempool_open(const char *home, struct fault *fault)
{
    struct config config;
    struct fault why;
    bool good = !read_config(home, &config, &why) || config.original == 0 ||
                config_file_replace(&config.file, config.line, config.original, "", fault);
    free(config.file.text);
    return good;
}
