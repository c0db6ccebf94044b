/* Puts the answer before a halt into words, and into JSON (prospect.h). */
#include <stddef.h>
