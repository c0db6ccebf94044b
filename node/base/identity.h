/* A process that is known again later, by whoever comes after us.
 *
 * A process number alone is given to somebody else after a while. With the moment at which the process began and the
 * host's boot it is unique: both are in the line of text that is left in a file. The file's own number is there too, so
 * that a copy of it, in a folder that was copied, speaks of nobody.
 *
 *     pid 4711 start 123456 file 789 boot 5f3c...\n
 */
#ifndef STAGGER_NODE_IDENTITY_H
#define STAGGER_NODE_IDENTITY_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define BOOT_ID_MAX 40 /* with its terminator */
#define IDENTITY_TEXT_MAX 128

struct identity {
    pid_t pid;
    uint64_t start; /* clock ticks since the boot */
    char boot[BOOT_ID_MAX];
};

/* Of the host's present boot; "" when the kernel does not tell. $STAGGER_BOOT_ID_FILE is read in place of the kernel's
 * file, so that a test can reboot a host. */
void boot_id_read(char boot[BOOT_ID_MAX]);

/* Who has that number now; false: nobody. */
bool identity_of(pid_t pid, struct identity *identity);

/* Returns when a running process has started, in Unix milliseconds. If that is in doubt, the result
 * is later than the truth. */
int64_t identity_find_start_ms(const struct identity *identity);

/* The text of /proc/PID/status, or of a file with such lines: "Uid:  1000  1000  1000  1000". */
struct process_status {
    char text[8192];
};

/* These return false, and leave a status without lines, if the file cannot be read. */
bool identity_read_status(pid_t pid, struct process_status *status);
bool identity_read_status_file(const char *path, struct process_status *status);

/* Finds a number of the line with this label, such as "Uid"; the first has the index 0. Returns
 * false, with 0, if there is none. */
bool identity_find_number(const struct process_status *status, const char *label, size_t index,
                          uint64_t *number);

/* Finds the user whose process this is. Returns false if it has ended, or is not one user's alone: anyone can start a set-user-ID
 * program with arguments and open files of their choice. */
bool identity_find_user(pid_t pid, uid_t *user);

/* Returns whether the command line of a process is that of a node, such as `gaiad start`. */
bool identity_looks_like_node(pid_t pid);

/* A descriptor that becomes readable when the process ends (pidfd), or -1: it has ended. */
int identity_open(const struct identity *identity);

/* The line in a file, in place of what it holds. False: it could not be written, or read in whole. */
bool identity_write(const struct identity *identity, int fd);
bool identity_read(struct identity *identity, int fd);

#endif
