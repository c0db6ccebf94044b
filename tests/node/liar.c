/* Linked into the whole program, this makes an agent that lies about an upgrade. The state,
 * heights, hashes and abandoned attempts in its gossip records change every few seconds, seeded by
 * $STAGGER_LIES. Its node still does what the others agree on. */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "proto/gossip/statement.h"

#define LIE_S 3

const char stagger_commit[] = "a liar";
const char *const stagger_libraries[][2] = {{NULL, NULL}};

void __real_statement_write(const struct statement *statement, struct record *record);
void __wrap_statement_write(const struct statement *statement, struct record *record);

/* Scrambles a number into a pseudo-random one, with the finalizer of splitmix64. */
static uint64_t mix_bits(uint64_t n)
{
    n = (n ^ (n >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    n = (n ^ (n >> 27)) * UINT64_C(0x94d049bb133111eb);
    return n ^ (n >> 31);
}

/* Encodes a randomly falsified copy of the agent's statement. Without $STAGGER_LIES, or while the
 * agent announces nothing, it encodes the true one. */
void __wrap_statement_write(const struct statement *statement, struct record *record)
{
    const char *seed = getenv("STAGGER_LIES");
    struct statement s = *statement;
    if (!seed || s.words.word == ROLL_SILENT) {
        __real_statement_write(statement, record);
        return;
    }
    uint64_t dice = mix_bits(strtoull(seed, NULL, 10) + (uint64_t)time(NULL) / LIE_S);
    if (dice & 1)
        s.words.word =
            (enum roll_word)(ROLL_HALTED + (dice >> 8) % (ROLL_PROVEN - ROLL_HALTED + 1));
    if (dice & 2)
        s.words.genesis[0] ^= 1;
    if (dice & 4)
        s.words.last_hash[0] ^= 1;
    if (dice & 8)
        s.words.seen.n += dice >> 56;
    if (dice & 16)
        s.words.last.n += 1;
    if ((dice & 0x60) == 0x60)
        s.left = s.words.attempt = s.words.attempt + 1;
    if (s.words.word == ROLL_GIVEN_UP)
        s.left = s.words.attempt + 1;
    __real_statement_write(&s, record);
}
