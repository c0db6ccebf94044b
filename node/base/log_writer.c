/* Keeps the lines that standard error does not take (log_writer.h). */
#include "node/base/log_writer.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define KEPT_MAX 262144

static struct {
    char text[KEPT_MAX]; /* whole lines */
    size_t size, written;
    unsigned long dropped;
} kept;

bool log_writer_has_room(void)
{
    return poll(&(struct pollfd){.fd = STDERR_FILENO, .events = POLLOUT}, 1, 0) != 0;
}

bool log_writer_flush(bool waits)
{
    while (kept.written < kept.size && (waits || log_writer_has_room())) {
        const char *line = kept.text + kept.written;
        size_t length = strcspn(line, "\n") + 1;
        (void)fwrite(line, 1, length, stderr);
        kept.written += length;
    }
    if (kept.written < kept.size || (kept.dropped > 0 && !waits && !log_writer_has_room()))
        return false;
    if (kept.dropped > 0)
        fprintf(stderr, "%lu lines of this log are lost, since it was not read\n", kept.dropped);
    kept.size = kept.written = kept.dropped = 0;
    return true;
}

void log_writer_put(const char *line)
{
    if (log_writer_flush(false) && log_writer_has_room())
        fprintf(stderr, "%s\n", line);
    else if (kept.dropped > 0 || kept.size + strlen(line) + 2 > sizeof kept.text)
        kept.dropped++;
    else
        kept.size +=
            (size_t)snprintf(kept.text + kept.size, sizeof kept.text - kept.size, "%s\n", line);
}
