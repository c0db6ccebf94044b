#include "tests/node/hostile_input.h"

#include <assert.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define OPEN_FOLDERS_MAX 8

static char folder[PATH_MAX / 4];

char *hostile_copy_text(const uint8_t *data, size_t size)
{
    char *text = calloc(size + 1, 1);
    assert(text);
    return size > 0 ? memcpy(text, data, size) : text;
}

const char *hostile_take_part(char **rest, const char *separator)
{
    return *rest ? strsep(rest, separator) : "";
}

void hostile_check_shown(const char *text, size_t room)
{
    assert(memchr(text, '\0', room));
    for (const unsigned char *at = (const unsigned char *)text; *at; at++) {
        const bool is_c1_control = at[0] == 0xc2 && at[1] < 0xa0;
        assert(*at >= ' ' && *at != 0x7f && !is_c1_control);
    }
}

void hostile_check_fault(const struct fault *fault)
{
    assert(*fault->text);
    hostile_check_shown(fault->text, sizeof fault->text);
}

static int remove_entry(const char *path, const struct stat *about, int kind, struct FTW *place)
{
    (void)about;
    (void)kind;
    (void)place;
    return remove(path);
}

static void remove_folder(void)
{
    (void)nftw(folder, remove_entry, OPEN_FOLDERS_MAX, FTW_DEPTH | FTW_PHYS);
}

const char *hostile_get_folder(void)
{
    if (*folder)
        return folder;
    const char *parent = getenv("TMPDIR");
    snprintf(folder, sizeof folder, "%s/stagger-fuzz-XXXXXX", parent ? parent : "/tmp");
    const bool is_made = mkdtemp(folder) && atexit(remove_folder) == 0;
    assert(is_made);
    return folder;
}

void hostile_write_file(const char *name, const void *bytes, size_t size)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", hostile_get_folder(), name);
    for (char *slash = path + strlen(folder); (slash = strchr(slash + 1, '/')) != NULL;) {
        *slash = '\0';
        (void)mkdir(path, 0700);
        *slash = '/';
    }
    FILE *file = fopen(path, "we");
    assert(file);
    const bool is_written = size == 0 || fwrite(bytes, 1, size, file) == size;
    const bool is_closed = fclose(file) == 0;
    assert(is_written && is_closed);
}
