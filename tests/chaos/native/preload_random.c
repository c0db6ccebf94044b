/* Gives the processes of a story random bytes that its seed fixes (clock.h). Outside of a story it changes nothing. */
#undef _FORTIFY_SOURCE
#define _GNU_SOURCE

#include <dlfcn.h>
#include <stdatomic.h>
#include <sys/random.h>
#include <unistd.h>

#include <openssl/rand.h>

#include "tests/chaos/native/clock.h"

/* The bytes differ between processes, and between the programs that one process runs one after the other. */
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

/* OpenSSL mixes addresses and counters of the processor into its own generator. */
int RAND_bytes(unsigned char *buffer, int size)
{
    return getrandom(buffer, (size_t)size, 0) == size;
}
