/* A preloaded library that makes /proc/locks, the list of processes and syncfs() as slow as a busy
 * host does. */
#undef _FORTIFY_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SLOW_S 15

FILE *fopen(const char *restrict path, const char *restrict mode)
{
    __typeof__(fopen) *real;
    *(void **)&real = dlsym(RTLD_NEXT, "fopen");
    if (strcmp(path, "/proc/locks") == 0)
        (void)sleep(SLOW_S);
    return real(path, mode);
}

DIR *opendir(const char *path)
{
    __typeof__(opendir) *real;
    *(void **)&real = dlsym(RTLD_NEXT, "opendir");
    if (strcmp(path, "/proc") == 0)
        (void)sleep(SLOW_S);
    return real(path);
}

int syncfs(int file)
{
    (void)file;
    (void)sleep(SLOW_S);
    return 0;
}
