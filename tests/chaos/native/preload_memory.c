/* Keeps the programs of a story from handing memory back to the system, which they do to stay
 * small. No story judges their size, and mapping the same pages again and again would be a tenth of
 * its cost. Outside of a story it changes nothing. */
#include <dlfcn.h>
#include <malloc.h>
#include <stdbool.h>
#include <sys/mman.h>

#include "tests/chaos/native/clock.h"

int mallopt(int option, int value)
{
    FIND_REAL(mallopt);
    return story_clock && option != M_ARENA_MAX ? 1 : real(option, value);
}

int malloc_trim(size_t pad)
{
    FIND_REAL(malloc_trim);
    return story_clock ? 0 : real(pad);
}

/* Code that is cut into many mappings makes each fork() slow, and code that was dropped has to be
 * mapped again. */
int madvise(void *address, size_t length, int advice)
{
    FIND_REAL(madvise);
    struct dl_find_object object; /* dladdr() would search all symbols */
    bool is_in_object = story_clock && _dl_find_object(address, &object) == 0;
    return is_in_object ? 0 : real(address, length, advice);
}
