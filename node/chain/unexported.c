/* Finds and names the records that sekaid's export leaves out (unexported.h). */
#include <stddef.h>
