#include "tests/mutations/variant.h"

#include <stdlib.h>

static unsigned chosen;
static _Thread_local bool judges;
static _Thread_local struct view *judge;

__attribute__((constructor)) static void read_chosen_variant(void)
{
    const char *number = getenv("STAGGER_VARIANT");
    chosen = number ? (unsigned)strtoul(number, NULL, 10) : 0;
}

bool variant_is(unsigned number)
{
    return number == chosen && !judges;
}

void variant_within(bool agent)
{
    judges = !agent;
}

struct view *variant_judge(struct view *view)
{
    if (view) {
        view_destroy(&judge);
        judge = view;
        judges = true;
    }
    return judge;
}
