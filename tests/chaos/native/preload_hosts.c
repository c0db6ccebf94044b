/* Keeps the hosts of a story apart. They share their process ids, since the clock needs that, and
 * differ in their root folders (machine/roots.py). So on such a host, /proc lists only the
 * processes that have the same root, and no devnet. They also share the loopback, on which
 * connections across a link that is cut (networks/links.py) are refused here. */
#undef _FORTIFY_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <linux/magic.h>

#include "tests/chaos/native/clock.h"

#define HOST_MARK "/run/chaos/host" /* has the number of each host among several */
#define DEVNET "/opt/chaos/devnet"
#define CUTS "/run/net/cut"
#define PROC_ROOT_INODE 1
#define BASE_PORT 26657
#define PORTS_APART 100

/* --- processes --- */

/* Returns whether this process runs on a host among several. That stays so for its life. */
static bool is_on_one_of_several_hosts(void)
{
    static int answer = -1;
    if (answer < 0)
        answer = story_clock && access(HOST_MARK, F_OK) == 0;
    return answer;
}

static bool is_list_of_processes(int folder)
{
    struct statfs system;
    struct stat about;
    return fstatfs(folder, &system) == 0 && system.f_type == PROC_SUPER_MAGIC &&
           fstat(folder, &about) == 0 && about.st_ino == PROC_ROOT_INODE;
}

static bool is_hidden_process(int folder, const char *name)
{
    char path[NAME_MAX + sizeof "/root"], program[sizeof DEVNET + 1] = "";
    struct stat own, other;
    if (*name < '1' || *name > '9' || !is_list_of_processes(folder) || stat(HOST_MARK, &own) != 0)
        return false;
    (void)snprintf(path, sizeof path, "%s/root", name);
    if (fstatat(folder, path, &other, 0) != 0 || other.st_dev != own.st_dev)
        return true;
    (void)snprintf(path, sizeof path, "%s/exe", name);
    return readlinkat(folder, path, program, sizeof program - 1) > 0 &&
           strcmp(program, DEVNET) == 0;
}

struct dirent *readdir(DIR *folder)
{
    FIND_REAL(readdir);
    struct dirent *entry = real(folder);
    int error = errno;
    while (entry && is_on_one_of_several_hosts() && is_hidden_process(dirfd(folder), entry->d_name))
        entry = real(folder);
    errno = error;
    return entry;
}

/* --- links --- */

/* Returns -1 outside of a host among several. */
static int read_own_host(void)
{
    char text[16] = "";
    int file = is_on_one_of_several_hosts() ? open(HOST_MARK, O_RDONLY | O_CLOEXEC) : -1;
    if (file < 0)
        return -1;
    bool is_read = read(file, text, sizeof text - 1) > 0;
    (void)close(file);
    return is_read ? atoi(text) : -1;
}

static bool is_cut_off(int host)
{
    char path[sizeof CUTS + 16];
    (void)snprintf(path, sizeof path, CUTS "/%d", host);
    return access(path, F_OK) == 0;
}

static bool crosses_cut_link(const struct sockaddr *address)
{
    if (address->sa_family != AF_INET && address->sa_family != AF_INET6)
        return false;
    int offset = ntohs(((const struct sockaddr_in *)(const void *)address)->sin_port) - BASE_PORT;
    int own = offset >= 0 && offset < 2 * PORTS_APART ? read_own_host() : -1;
    int other = offset % PORTS_APART;
    return own >= 0 && other != own && (is_cut_off(own) || is_cut_off(other));
}

int connect(int file, __CONST_SOCKADDR_ARG address, socklen_t size)
{
    FIND_REAL(connect);
    if (!crosses_cut_link(address.__sockaddr__))
        return real(file, address, size);
    errno = EHOSTUNREACH;
    return -1;
}
