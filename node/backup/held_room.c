/* Adds up the room of backups and unused versions. */
#include <stdint.h>
