/* Reads an operator's time zone as people write it:
 *
 *     UTC+1   GMT-05:00   +5:30   -8   5.5      an offset
 *     CET   PST   JST                           a few abbreviations that have only one meaning
 *     Europe/Berlin                             a name from the system's database: its standard time
 */
#ifndef STAGGER_SIM_BASE_ZONE_H
#define STAGGER_SIM_BASE_ZONE_H

#include <stdbool.h>
#include <stdint.h>

/* Sets *minutes to the zone's offset east of UTC. Returns false if the text is not a time zone. */
bool zone_parse(const char *text, int32_t *minutes);

#endif
