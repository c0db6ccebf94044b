/* Runs the open draw (coord/open.h) on the blocks of a view, and carries what is known from each
 * boundary to the next.
 *
 *     view_block() --> boundaries_take() --> ... --> at E: open_follow(), open_make() --> boundaries_latest()
 *
 * This is the draw's only input: the agent, observers and the simulator all assemble it here. The
 * first draw needs the header times from P - OPEN_ERA, and the commits of one quarter.
 */
#ifndef STAGGER_COORD_BOUNDARY_H
#define STAGGER_COORD_BOUNDARY_H

#include "coord/open.h"
#include "coord/view.h"

struct boundaries;

/* Returns a new tracker of boundaries, or NULL without memory. `reserve` says whether turns
 * leave room for a sudden loss; it can be false only if all participants agree. */
struct boundaries *boundaries_create(const char *chain_id, bool reserve);
void boundaries_destroy(struct boundaries **boundaries);

/* Adds a block. Call it at every height, right after view_block(). `with_commit` says that the
 * block's last commit was read, and not only its header. */
void boundaries_take(struct boundaries *boundaries, const struct view *view,
                     const struct view_block *block, bool with_commit);

/* A boundary with its draw. The pointers are valid until the next block is added. */
struct boundary {
    const struct open_terms *terms;
    const struct open_boundary *at;
    const struct open_draw *draw;
};
/* Gets the latest boundary. Returns false if there has been no draw yet. */
bool boundaries_latest(const struct boundaries *boundaries, struct boundary *latest);
/* Returns the height of the next boundary, or HEIGHT_NEVER if the chain's pace allows no draw. */
struct height boundaries_first(const struct boundaries *boundaries);

/* Returns the index of this address among the members, or VALIDATOR_NONE. */
uint32_t boundary_member(const struct boundary *boundary, const uint8_t address[ADDRESS_SIZE]);

/* Predicts the next boundary at which this member gets a permit, if the others stay as they are.
 * Returns HEIGHT_NONE if it is none of the next 64. */
struct height boundaries_next(struct boundaries *boundaries, uint32_t member, bool fresh);

/* Adds what was learnt of the time before the first boundary, and runs the latest draw again.
 * `first` is that boundary as an agent would have it that has followed since first->since. It must
 * have only those members that were in the set at each boundary after it, and all of those. */
void boundaries_add_past(struct boundaries *boundaries, const struct open_boundary *first);

#endif
