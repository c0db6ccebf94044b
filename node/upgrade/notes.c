/* Loads and saves the notes about plans (notes.h). */
#include <stddef.h>
