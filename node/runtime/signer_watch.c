/* Tells the operator's change of the remote signer from a version's (signer_watch.h). */
#include "node/runtime/signer_watch.h"

#include <string.h>

#include "node/backup/config_copy.h"

bool signer_watch_sees_change(struct signer_watch *watch, const char *home, struct signer_sight now)
{
    char signer[PATH_MAX];
    const struct signer_sight *first = &watch->first;
    if (!now.is_up || !first->is_up || first->height == 0 || now.pid != first->pid ||
        now.exits != first->exits) {
        *watch = (struct signer_watch){.first = now};
        return false;
    }
    if ((!watch->has_started && now.height <= first->height) || !config_read_signer(home, signer))
        return false;
    bool has_changed = watch->has_started && strcmp(signer, watch->signer) != 0;
    watch->has_started = true;
    memcpy(watch->signer, signer, strlen(signer) + 1);
    return has_changed;
}
