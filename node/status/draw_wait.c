/* Weighs the obstacles of a request in the open draw. */
#include <stdint.h>
