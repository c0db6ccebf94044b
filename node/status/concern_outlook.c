/* Finds the concerns about what an upgrade will do to the whole network (concern_outlook.h). */
#include <stddef.h>
