/* Collects the facts for the answer before a halt (prospect.h). */
#include <stddef.h>
