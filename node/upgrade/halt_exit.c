/* Tells why an attempt has last failed on this host, for the status and the alerts. */
#include "node/guard/last_words.h"
#include "node/upgrade/internal.h"

const char *halt_describe_failure(const struct halt *halt, char text[HALT_FAILURE_MAX])
{
    const struct ladder_memory *m = &halt->core.memory;
    bool is_built = m->state == LADDER_AGREEING || m->state == LADDER_BARRED;
    return text_fit(text, HALT_FAILURE_MAX, "%s",
                    m->ends > 0 && !is_built ? last_words_describe_failure(halt->agent).text : "");
}
