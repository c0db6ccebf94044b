/* Lists two folders, and marks the files that they share. */
#include <stdint.h>
