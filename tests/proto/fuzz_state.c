/* Fuzzes the reader of exported states: any input that it accepts yields canonical JSON, which
 * it reads back unchanged. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "proto/genesis/state.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Reads the bytes as a state file. Returns its canonical JSON, which the caller frees, or NULL
 * if it is refused. */
static char *canonicalize_file(const void *data, size_t size)
{
    char path[40];
    struct fault fault = {""};
    size_t text_size;
    int fd = memfd_create("state", MFD_CLOEXEC);
    assert(fd >= 0 && write(fd, data, size) == (ssize_t)size);
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    struct state *state = state_open(path, &fault);
    char *text =
        state ? state_text(state, state_root(state), STATE_TEXT_MAX, &text_size, &fault) : NULL;
    assert(text || (*fault.text && strchr(fault.text, '\n') == NULL));
    state_close(&state);
    (void)close(fd);
    return text;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *once = canonicalize_file(data, size);
    char *twice = once ? canonicalize_file(once, strlen(once)) : NULL;
    assert(!once || (twice && strcmp(once, twice) == 0));
    free(once);
    free(twice);
    return 0;
}
