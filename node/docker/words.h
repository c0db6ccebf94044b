/* What a container's node said of why it ended: GET /containers/ID/logs, and of its latest lines the one that counts
 * (node/base/reason.h); for node/runtime/docker.c. Who makes another container of that name removes these lines with the old one.
 */
#ifndef STAGGER_NODE_DOCKER_WORDS_H
#define STAGGER_NODE_DOCKER_WORDS_H

#include "node/docker/docker.h"

#define DOCKER_WORDS_MAX 300

struct docker_words {
    /* the caller's */
    struct docker *docker;
    void *owner;
    /* ok: false. text: that of docker_words(), and what was said, if anything is known of it. */
    void (*done)(void *owner, bool ok, const char *text);
    void (*line_read)(void *owner, const char *line); /* may be NULL */
    int64_t since_s;                                  /* Unix time of the first line; 0: any */

    struct docker_call *call;
    struct fault text;
    uint32_t head,
        left;   /* bytes of a frame's head that were read, and of its contents that are to come */
    bool plain; /* of a terminal: without frames */
    size_t size;
    char line[DOCKER_WORDS_MAX], reason[DOCKER_WORDS_MAX];
};

/* id "": the node has not been started, and done() comes from within the call. */
void docker_words(struct docker_words *words, const char *id, const char *text);

#endif
