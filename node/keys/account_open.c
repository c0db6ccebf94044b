#include "node/keys/account_open.h"

#include <stdlib.h>
#include <string.h>

#include "node/keys/keys.h"
#include "node/base/rights.h"

static const enum setting ways[] = {SETTING_ACCOUNT_KEY, SETTING_ACCOUNT_KEY_FILE,
                                    SETTING_ACCOUNT_SIGNER};

#define WAY_COUNT (sizeof ways / sizeof *ways)

bool account_way(const struct settings *settings, enum setting *way, struct fault *fault)
{
    enum setting_source highest = SETTING_FROM_DEFAULT;
    size_t named = 0;
    for (size_t i = 0; i < WAY_COUNT; i++) {
        if (!settings_given(settings, ways[i]))
            continue;
        enum setting_source source = settings_source(settings, ways[i]);
        if (named == 0 || source > highest) {
            highest = source;
            named = 0;
        }
        if (source < highest)
            continue;
        *way = ways[i];
        named++;
    }
    if (named == 1)
        return true;
    return fault_set(
        fault,
        "%s; pass one of --key NAME, --key-file FILE, --signer COMMAND, or set one of key, "
        "key_file, signer in [account]%s",
        named ? "several keys are set in one place, so it is not clear which one signs"
              : "no key is named",
        named == 0 && settings_is_default(settings, SETTING_CHAIN_KIND)
            ? "; with chain.kind = cosmos, the agent needs none"
            : "");
}

bool passphrase_of_settings(const struct settings *settings, struct passphrase_source *source,
                            struct fault *fault)
{
    const enum setting file = SETTING_ACCOUNT_PASSPHRASE_FILE, fd = SETTING_ACCOUNT_PASSPHRASE_FD;
    *source = (struct passphrase_source){.file = settings_text(settings, file), .fd = -1};
    if (settings_given(settings, fd))
        source->fd = (int)settings_whole(settings, fd);
    if (!source->file || source->fd < 0)
        return true;
    if (settings_source(settings, file) == settings_source(settings, fd))
        return fault_set(fault,
                         "passphrase_file and passphrase_fd exclude each other; keep one of them");
    if (settings_source(settings, file) > settings_source(settings, fd))
        source->fd = -1;
    else
        source->file = NULL;
    return true;
}

static struct signer *store_open(const struct settings *settings, struct fault *fault)
{
    const char *name = settings_text(settings, SETTING_ACCOUNT_KEY);
    const char *directory = settings_text(settings, SETTING_ACCOUNT_KEYS_DIR);
    struct secret SECRET_WIPED passphrase = SECRET_NONE;
    struct passphrase_source source;
    struct sealed_key sealed;
    /* nobody is asked for the passphrase of a key that is not there */
    if (!keys_load(directory, name, &sealed, fault) ||
        !passphrase_of_settings(settings, &source, fault) ||
        !passphrase_read(&source, PASSPHRASE_OPENS, name, &passphrase, fault))
        return NULL;
    return signer_from_store(directory, name, passphrase.bytes, fault);
}

static struct signer *command_open(const struct settings *settings, struct fault *fault)
{
    char **words = settings_words(settings_text(settings, SETTING_ACCOUNT_SIGNER), fault);
    if (!words) {
        (void)fault_within(fault, "account.signer");
        return NULL;
    }
    /* The agent's signer runs as the agent would run it, whoever asks. */
    bool is_agents = settings_source(settings, SETTING_ACCOUNT_SIGNER) < SETTING_FROM_ENVIRONMENT;
    RIGHTS_OF_AGENT(is_agents ? settings_find_agent_dir(settings) : NULL);
    struct signer *signer =
        signer_from_command(words, settings_ms(settings, SETTING_ACCOUNT_SIGNER_TIMEOUT), fault);
    free(words);
    return signer;
}

struct signer *signer_from_settings(const struct settings *settings, struct fault *fault)
{
    enum setting way;
    if (!account_way(settings, &way, fault))
        return NULL;
    secret_guard();
    if (way == SETTING_ACCOUNT_KEY)
        return store_open(settings, fault);
    if (way == SETTING_ACCOUNT_SIGNER)
        return command_open(settings, fault);
    return signer_from_file(settings_text(settings, SETTING_ACCOUNT_KEY_FILE), fault);
}

bool account_of_settings(const struct settings *settings, uint8_t account[ACCOUNT_ADDRESS_SIZE])
{
    const char *directory = settings_text(settings, SETTING_ACCOUNT_KEYS_DIR);
    uint8_t key[ACCOUNT_PUBLIC_SIZE];
    struct sealed_key sealed;
    struct fault unused;
    enum setting way;
    if (!account_way(settings, &way, &unused) || way == SETTING_ACCOUNT_SIGNER)
        return false;
    if (way == SETTING_ACCOUNT_KEY_FILE) {
        struct signer *signer = signer_from_settings(settings, &unused);
        if (!signer)
            return false;
        signer_public_key(signer, key);
        signer_destroy(&signer);
    } else if (keys_load(directory, settings_text(settings, way), &sealed, &unused)) {
        memcpy(key, sealed.public_key, sizeof key);
    } else {
        return false;
    }
    account_address(key, account);
    return true;
}
