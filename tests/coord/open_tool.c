/* Exposes coord/open.h to open_draw.py. It reads these commands from standard input:
 *
 *     terms CHAIN-ID SPAN                  and writes "q quarter-ms cap", or "none"
 *     careful CAP RESERVE                  an operator's own
 *     boundary HEIGHT TIME BEGIN COUNT     then COUNT lines "address power live latest", the address in hex.
 *                                          Writes "away lacking given grown | permits | line | reasons", or "none"
 *     forget                               what was followed
 *     stop HEAD NOW                        writes an enum open_stop
 */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "coord/open.h"

#define MEMBERS 256

static struct open_member member_buffers[2][MEMBERS];

/* Reads "address power live latest" from standard input. */
static void read_member(struct open_member *m)
{
    char hex[2 * ADDRESS_SIZE + 1];
    int live, latest;
    int read = scanf("%40s %" SCNd64 " %d %d", hex, &m->power, &live, &latest);
    assert(read == 4 && strlen(hex) == 2 * ADDRESS_SIZE);
    for (int i = 0; i < ADDRESS_SIZE; i++)
        m->address[i] = (uint8_t)strtoul((char[]){hex[2 * i], hex[2 * i + 1], '\0'}, NULL, 16);
    m->live = live;
    m->latest = latest;
}

/* Prints the draw as "away lacking given grown | permits | rest of the queue | reasons". */
static void print_draw(const struct open_draw *d, const struct open_boundary *b)
{
    printf("%" PRId64 " %" PRId64 " %" PRId64 " %d |", d->away, d->lacking, d->given, b->grown);
    for (uint32_t i = 0; i < d->listed; i++)
        printf(i == d->permits ? " | %" PRIu32 : " %" PRIu32, d->order[i]);
    printf(d->permits == d->listed ? " | |" : " |");
    for (uint32_t i = 0; i < b->count; i++)
        printf(" %s", open_reason_code(open_answer(d, b, i, false).reason));
    puts("");
}

int main(void)
{
    struct open_terms terms = {.quarter = 1};
    struct open_boundary boundaries[2] = {0};
    struct open_table *table = open_create(MEMBERS);
    char word[16], chain_id[CHAIN_ID_MAX];
    uint32_t turn = 0;
    bool followed = false;
    assert(table);
    while (scanf("%15s", word) == 1) {
        struct open_boundary *b = &boundaries[turn % 2];
        int64_t span, now;
        int read = 0;
        if (strcmp(word, "terms") == 0) {
            read = scanf("%63s %" SCNd64, chain_id, &span) == 2;
            if (open_terms(&terms, chain_id, span))
                printf("%" PRIu32 " %" PRId64 " %" PRIu32 "\n", terms.quarter, terms.quarter_ms,
                       terms.cap);
            else
                puts("none");
        } else if (strcmp(word, "careful") == 0) {
            read = scanf("%" SCNu32 " %" SCNu32, &terms.cap, &terms.reserve) == 2;
        } else if (strcmp(word, "boundary") == 0) {
            b = &boundaries[++turn % 2];
            *b = (struct open_boundary){.quarter = terms.quarter,
                                        .members = member_buffers[turn % 2]};
            read = scanf("%" SCNu64 " %" SCNd64 " %" SCNd64 " %" SCNu32, &b->height.n, &b->time.ms,
                         &b->begin.ms, &b->count) == 4;
            assert(b->count <= MEMBERS);
            for (uint32_t i = 0; i < b->count; i++)
                read_member(&b->members[i]);
            open_follow(b, followed ? &boundaries[(turn - 1) % 2] : NULL);
            followed = true;
            const struct open_draw *d = open_make(table, &terms, b);
            if (d)
                print_draw(d, b);
            else
                puts("none");
        } else if (strcmp(word, "forget") == 0) {
            followed = false;
            read = 1;
        } else if (strcmp(word, "stop") == 0) {
            struct height head;
            read = scanf("%" SCNu64 " %" SCNd64, &head.n, &now) == 2;
            printf("%d\n", open_may_stop(&terms, b, head, (struct instant){now}));
        }
        assert(read);
    }
    open_destroy(&table);
    return 0;
}
