/* Finds out why a container's node exited. It reads the latest lines of GET /containers/ID/logs and
 * picks the one with the reason (node/base/node_words.h), for node/driver/docker.c. Recreating the
 * container removes this log. */
#ifndef STAGGER_NODE_DOCKER_EXIT_REASON_H
#define STAGGER_NODE_DOCKER_EXIT_REASON_H

#include "node/base/node_words.h"
#include "node/docker/docker.h"

#define EXIT_REASON_LINE_MAX (256 << 10) /* as much as is read of a whole file */

struct exit_reason {
    /* The caller sets these. */
    struct docker *docker;
    void *owner;
    /* `ok` is always false, and `text` is that of exit_reason_read(). */
    void (*done)(void *owner, bool ok, const char *text);
    node_line_taker *line_read; /* may be NULL */
    int64_t since_s;            /* Unix time of the first line; 0: any */

    struct node_words words; /* the result */

    struct docker_call *call;
    struct fault text;
    uint32_t head; /* bytes of the frame's header that have been read */
    uint32_t left; /* bytes of its payload that are still to come */
    bool plain;    /* the log of a terminal, which has no frames */
    size_t size;
    char line[EXIT_REASON_LINE_MAX];
    char id[101];   /* of the container */
    uint32_t lines; /* that were requested */
};

/* Reads the log of the container `id`, then calls done() with the failure `text`.
 * If `id` is "", the node was never started, and done() is called from within this call. */
void exit_reason_read(struct exit_reason *reader, const char *id, const char *text);

#endif
