/* Remembers that a rolling plan's version was installed, so that the plan stays done when a patch
 * replaces that version. Only a return to the version from before the plan undoes it. */
#include <stddef.h>
