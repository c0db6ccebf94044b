/* Gives the processes of a story random bytes that its seed fixes (clock.h). Outside of a story it
 * changes nothing. */
#undef _FORTIFY_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <openssl/rand.h>

#include "tests/chaos/native/clock.h"

/* The bytes differ between processes, and between the programs that one process runs one after the
 * other. */
ssize_t getrandom(void *buffer, size_t size, unsigned flags)
{
    FIND_REAL(getrandom);
    static atomic_uint_fast64_t calls;
    if (!story_clock || story_clock->seed == 0)
        return real(buffer, size, flags);
    uint64_t state =
        mix_bits(mix_bits(story_clock->seed, (uint64_t)getpid()), (uint64_t)story_clock->now_ns);
    state = mix_bits(state, calls++);
    for (size_t i = 0; i < size; i++)
        ((unsigned char *)buffer)[i] = (unsigned char)mix_bits(state, i);
    return (ssize_t)size;
}

int getentropy(void *buffer, size_t size)
{
    return getrandom(buffer, size, 0) == (ssize_t)size ? 0 : -1;
}

/* The C library draws the name from sources of its own, and messages can show it. Like that
 * library, this calls the kernel directly, so a temporary folder is no moment for a kill. */
char *mkdtemp(char *pattern)
{
    FIND_REAL(mkdtemp);
    static const char places[] = "XXXXXX";
    char *end = strstr(pattern, places);
    if (!story_clock || story_clock->seed == 0 || !end || strcmp(end, places) != 0)
        return real(pattern);
    uint64_t state = mix_bits(story_clock->seed, (uint64_t)story_clock->now_ns);
    do {
        state = mix_bits(state, (uint64_t)getpid());
        (void)snprintf(end, sizeof places, "%06x", (unsigned)(state & 0xffffff));
        if (syscall(SYS_mkdirat, AT_FDCWD, pattern, 0700) == 0)
            return pattern;
    } while (errno == EEXIST);
    return NULL;
}

/* OpenSSL mixes addresses and counters of the processor into its own generator. */
int RAND_bytes(unsigned char *buffer, int size)
{
    return getrandom(buffer, (size_t)size, 0) == size;
}
