/* Names the validators to which the open draw never gives a turn. That follows from the powers
 * alone. */
#include <inttypes.h>

#include "sim/cosmos/cosmos.h"

#define NAMED_MAX 12

static double get_power_in_set(const struct genesis_record *record)
{
    return record->status == STATUS_ACTIVE || record->status == STATUS_NONE ? (double)record->power
                                                                            : 0;
}

void cosmos_describe_too_heavy(const struct genesis_record *records, uint32_t count,
                               struct sheet *sentences)
{
    char names[NAMED_MAX * (GENESIS_MONIKER_MAX + 2) + WORDS_MAX] = "";
    double total = 0, second = 0;
    uint32_t heaviest = 0, found = 0;
    size_t used = 0;
    for (uint32_t v = 0; v < count; v++) {
        total += get_power_in_set(&records[v]);
        heaviest =
            get_power_in_set(&records[v]) > get_power_in_set(&records[heaviest]) ? v : heaviest;
    }
    for (uint32_t v = 0; v < count; v++)
        if (v != heaviest && get_power_in_set(&records[v]) > second)
            second = get_power_in_set(&records[v]);
    for (uint32_t v = 0; v < count; v++) {
        double power = get_power_in_set(&records[v]),
               loss = v == heaviest ? second : get_power_in_set(&records[heaviest]);
        if (power > 0 && 3 * (power + (loss > total / 20 ? loss : total / 20)) >= total &&
            found++ < NAMED_MAX)
            used += (size_t)snprintf(names + used, sizeof names - used, "%s%s", used ? ", " : "",
                                     records[v].moniker);
    }
    if (found > NAMED_MAX)
        (void)snprintf(names + used, sizeof names - used, ", and %" PRIu32 " more",
                       found - NAMED_MAX);
    if (found > 0)
        sheet_add(sentences,
                  "These never get a turn, since with one more loss a third of the voting power "
                  "would be down: %s.",
                  names);
}
