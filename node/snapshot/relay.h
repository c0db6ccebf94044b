/* Passes bytes from one thread to another through a fixed amount of memory. It is like a pipe, but
 * the bytes are not copied on their way: the writer fills a slot, and the reader borrows it. */
#ifndef STAGGER_NODE_SNAPSHOT_RELAY_H
#define STAGGER_NODE_SNAPSHOT_RELAY_H

#include <stddef.h>

struct relay;

struct relay *relay_create(void);
void relay_destroy(struct relay *relay);

/* --- the writer --- */

/* Waits for free memory, and returns it with its size. Returns NULL if the reader has left. */
char *relay_get_room(struct relay *relay, size_t *size);
/* Says how much of that memory is filled now. */
void relay_commit(struct relay *relay, size_t size);
/* Ends the stream. */
void relay_close(struct relay *relay);

/* --- the reader --- */

/* Waits for the next bytes, which stay valid until the next call. Returns 0 at the end. */
size_t relay_take(struct relay *relay, const void **bytes);
/* Tells the writer that no more is wanted. */
void relay_leave(struct relay *relay);

#endif
