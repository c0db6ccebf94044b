/* Walks back through the boundaries of the last two hours. */
#include <stdint.h>
