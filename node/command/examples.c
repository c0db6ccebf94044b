/* Holds the examples of all commands (examples.h). */
#include "node/command/examples.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/option.h"

#define SHOWN_MAX 3

static const char *const examples[] = {
    "chain status --node http://localhost:26657",
    "chain validators --json",
    "chain plan",
    "chain properties",
    "setup --start",
    "setup --start --dry-run",
    "setup --give-back",
    "setup --yes --runtime process",
    "run --config agent.conf",
    "run --check-config",
    "check",
    "check --report report.json",
    "status",
    "status --watch",
    "status --check",
    "ok-to-stop --expected 10m",
    "pause --reason 'a new disk' --expected 20m --wait",
    "pause --reason 'a new kernel' --until-boot --wait",
    "unpause --wait",
    "reboot --to v2 --file ./noded --wait",
    "reboot --to ghcr.io/example/noded:v2 --dry-run",
    "reboot",
    "rollback --wait",
    "rollback --restore --dry-run",
    "host reboot --reason 'a new kernel'",
    "host pause --reason 'a new disk' --expected 20m",
    "host unpause --wait",
    "cancel",
    "cancel --restore",
    "hold",
    "unhold",
    "unfreeze",
    "forget",
    "signing-state restore",
    "signing-state reset",
    "explain",
    "history --since 30d",
    "history --since 2027-01-01 --json",
    "wait --for done --timeout 1h",
    "notify --test",
    "gossip-key",
    "keys add validator",
    "keys import validator --file mnemonic.txt",
    "keys show validator",
    "keys list",
    "keys delete validator",
    "backup list",
    "backup make",
    "backup restore latest",
    "backup tidy",
    "backup abandon",
    "upgrade status --watch",
    "upgrade prepare --name v3 --file ./noded",
    "upgrade prepare --name v3 --file ./noded --height 28400000",
    "upgrade prepare",
    "upgrade history",
    "upgrade run",
    "upgrade go",
    "upgrade give-up",
    "upgrade retry",
    "upgrade trust",
    "upgrade cancel",
    "upgrade rehearse --name v3",
    "genesis update export.json --program ./sekaid-new --out genesis.json",
    "genesis check genesis.json --program ./sekaid-new",
    "genesis rehearse export.json --program ./sekaid-new",
    "genesis rollback export.json --plan plan.json --out genesis.json",
    "genesis diff mine.json theirs.json",
    "genesis digest genesis.json",
    "tx vote --proposal 7 --option yes --wait",
    "tx pause --dry-run",
    "tx unpause --wait",
    "tx join --dry-run",
    "tx activate --wait",
    "tx disable-node --dry-run",
    "tx enable-node --wait",
    "tx submit-upgrade --file plan.json --dry-run",
    "tx cancel-upgrade --name v3 --dry-run",
    "tx approve-upgrade --name v3 --wait",
    "tx reject-upgrade --name v3 --wait",
    "replay /var/lib/stagger",
    "turns --node http://localhost:26657",
    "watch --text --agent agents.txt",
    "watch --node http://localhost:26657",
    NULL,
};

static bool begins_with_words(const char *text, const char *words)
{
    size_t length = strlen(words);
    return strncmp(text, words, length) == 0 && (text[length] == ' ' || text[length] == '\0');
}

void examples_print(FILE *out, const char *command)
{
    int count = 0;
    for (const char *const *line = examples; *line && count < SHOWN_MAX; line++)
        if (begins_with_words(*line, command))
            fprintf(out, "%s    stagger %s\n", count++ ? "" : "Examples:\n", *line);
    if (count > 0)
        fputc('\n', out);
}

bool examples_use_option(const char *command, const char *option)
{
    for (const char *const *line = examples; *line; line++)
        if (begins_with_words(*line, command) && option_is_used_in(*line, option))
            return true;
    return false;
}
