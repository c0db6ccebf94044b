/* Decides when a patch's backup begins. */
#include <stdint.h>
