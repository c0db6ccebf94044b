/* Follows what an upgrade would lose, and has lost (loss.h). */
#include <stddef.h>
