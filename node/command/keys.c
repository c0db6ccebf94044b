/* `stagger keys add|import|show|list|delete`: the store of sealed keys. */
#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/prompt.h"
#include "node/base/table.h"
#include "node/command/commands.h"
#include "node/command/keys.h"
#include "proto/base/encoding.h"
#include "proto/base/input.h"

#define WORDS_DEFAULT 24
#define PREFIX_MAX 32

/* --- the public half --- */

struct shown {
    char account[BECH32_TEXT_MAX], valoper[BECH32_TEXT_MAX];
    char public_key[HEX_TEXT(ACCOUNT_PUBLIC_SIZE)];
};

static bool shown_make(const char *prefix, const struct sealed_key *sealed, struct shown *shown,
                       struct fault *fault)
{
    uint8_t address[ACCOUNT_ADDRESS_SIZE];
    char operator[PREFIX_MAX + sizeof "valoper"];
    account_address(sealed->public_key, address);
    snprintf(operator, sizeof operator, "%.*svaloper", PREFIX_MAX, prefix);
    hex_encode(sealed->public_key, sizeof sealed->public_key, shown->public_key);
    if (!bech32_encode(prefix, address, sizeof address, shown->account) ||
        !bech32_encode(operator, address, sizeof address, shown->valoper))
        return fault_set(
            fault, "--prefix: no address can begin like that; expected lower case, such as kira or "
                   "cosmos");
    return true;
}

static json_t *shown_json(const struct sealed_key *sealed, const struct shown *shown)
{
    json_t *object =
        json_pack("{s:s, s:s, s:s, s:s}", "name", sealed->name, "account", shown->account,
                  "valoper", shown->valoper, "public_key", shown->public_key);
    assert(object);
    return object;
}

bool keys_print(const struct keys_call *call, const struct sealed_key *sealed, struct fault *fault)
{
    struct shown shown;
    if (!shown_make(call->prefix, sealed, &shown, fault))
        return false;
    if (call->json)
        json_line(shown_json(sealed, &shown), stdout);
    else
        printf("name        %s\naccount     %s\nvaloper     %s\npublic key  %s\n", sealed->name,
               shown.account, shown.valoper, shown.public_key);
    return (fflush(stdout) == 0 && !ferror(stdout)) ||
           fault_set(fault, "standard output cannot be written to");
}

static bool keys_show(const struct keys_call *call, struct fault *fault)
{
    struct sealed_key sealed;
    return keys_load(call->directory, call->name, &sealed, fault) &&
           keys_print(call, &sealed, fault);
}

/* --- list --- */

/* What the names mean; what cannot be read is said and counted. */
static bool list_fill(const struct keys_call *call, char (*names)[KEYS_NAME_MAX + 1], size_t count,
                      json_t *array, size_t *bad, struct fault *fault)
{
    for (size_t i = 0; i < count; i++) {
        struct sealed_key sealed;
        struct shown shown;
        if (!keys_load(call->directory, names[i], &sealed, fault)) {
            stderr_say(call->command, "%s", fault->text);
            ++*bad;
            continue;
        }
        if (!shown_make(call->prefix, &sealed, &shown, fault))
            return false;
        json_array_append_new(array, shown_json(&sealed, &shown));
    }
    return true;
}

static bool keys_list(const struct keys_call *call, struct fault *fault)
{
    char(*names)[KEYS_NAME_MAX + 1];
    size_t count, bad = 0;
    if (!keys_names(call->directory, &names, &count, fault))
        return false;
    json_t *array = json_array();
    assert(array);
    bool good = list_fill(call, names, count, array, &bad, fault);
    free(names);
    if (good && call->json)
        json_line(json_incref(array), stdout);
    else if (good)
        table_list("NAME ACCOUNT VALOPER", array, "name account valoper", stdout);
    json_decref(array);
    if (good && count == 0)
        stderr_say("keys list", "note: there are no keys in %.200s", call->directory);
    if (good && bad > 0)
        return fault_set(fault, "%zu of %zu keys cannot be read", bad, count);
    return good;
}

/* --- delete --- */

static bool delete_confirm(const struct keys_call *call, const char *account, struct fault *fault)
{
    struct secret answer SECRET_WIPED = SECRET_NONE;
    char question[256];
    snprintf(question, sizeof question,
             "Delete key %s%s%s%s? Only its mnemonic or raw key can restore it. Type yes: ",
             call->name, account[0] ? " (" : "", account, account[0] ? ")" : "");
    if (!prompt_line(question, true, &answer, fault)) {
        struct fault reason = *fault;
        return fault_set(fault, "%s; --yes deletes without asking", reason.text);
    }
    return strcmp(answer.bytes, "yes") == 0 ||
           fault_set(fault, "not confirmed; nothing was deleted");
}

/* A damaged file can be deleted as well, but no missing one. */
static bool keys_remove(const struct keys_call *call, struct fault *fault)
{
    struct sealed_key sealed;
    struct shown shown = {.account = ""};
    struct fault unreadable;
    bool readable = keys_load(call->directory, call->name, &sealed, &unreadable) &&
                    shown_make(call->prefix, &sealed, &shown, &unreadable);
    if (!readable && keys_vacant(call->directory, call->name, fault)) {
        *fault = unreadable;
        return false;
    }
    if (!call->yes && !delete_confirm(call, shown.account, fault))
        return false;
    return keys_delete(call->directory, call->name, fault);
}

/* --- the command line --- */

enum { ADD = 1, IMPORT = 2, SHOW = 4, LIST = 8, DELETE = 16 };

static bool take_words(void *at, const char *value, struct fault *fault)
{
    uint64_t words;
    if (!input_whole(value, &words) || (words != 12 && words != 24))
        return fault_set(fault, "expected 12 or 24");
    *(uint32_t *)at = (uint32_t)words;
    return true;
}

static const struct command_option options[] = {
    {"words", "N", "length of the mnemonic, 12 or 24, default 24",
     offsetof(struct keys_call, words), take_words, .only = ADD},
    {"file", "FILE", "read the mnemonic or key from a file; - is standard input",
     offsetof(struct keys_call, file), .only = IMPORT},
    {"yes", NULL, "do not ask for confirmation", offsetof(struct keys_call, yes), .only = DELETE},
    {"json", NULL, "print JSON", offsetof(struct keys_call, json), .only = SHOW | LIST},
    {"path", "PATH", "derivation path of the mnemonic, default " HD_PATH,
     offsetof(struct keys_call, derivation), .only = ADD | IMPORT},
    {"dir", "PATH", "the folder of the keys; the same as --keys-dir",
     .at = offsetof(struct keys_call, directory)},
    {0}};

/* What the options leave open. A word that belongs nowhere is not repeated: it may be a passphrase or key. */
static bool call_complete(const struct command_call *call, struct keys_call *keys,
                          char usual[KEYS_PATH_MAX], struct fault *fault)
{
    const struct settings *settings = call->settings;
    const char *set = settings_text(settings, SETTING_ACCOUNT_KEYS_DIR);
    const char *prefix = settings_text(settings, SETTING_CHAIN_PREFIX);
    struct shown unused; /* an impossible prefix is noticed before anything is done */
    keys->command = call->command->name;
    keys->name = call->words[0];
    keys->settings = settings;
    keys->words = keys->words ? keys->words : WORDS_DEFAULT;
    if (call->word_count > (call->command->operand != NULL))
        return fault_set(fault,
                         "too many arguments; keys and mnemonics are not accepted on the command "
                         "line; see stagger %s --help",
                         keys->command);
    if (!hd_path_read(keys->derivation ? keys->derivation : HD_PATH, &keys->path, fault))
        return fault_within(fault, "--path");
    if (call->command->operand && !keys->name)
        return fault_set(fault, "name the key; see stagger %s --help", keys->command);
    if (keys->name && !keys_name_check(keys->name, fault))
        return false;
    if (!keys->directory && !set && !keys_directory(usual, fault))
        return fault_within(fault, "--keys-dir");
    keys->directory = keys->directory ? keys->directory : set ? set : usual;
    keys->prefix = prefix ? prefix : settings_chain(settings)->prefix;
    return shown_make(keys->prefix, &(struct sealed_key){.name = ""}, &unused, fault);
}

static int run(struct command_call *call)
{
    static bool (*const works[])(const struct keys_call *, struct fault *) = {
        [ADD] = keys_add,   [IMPORT] = keys_import, [SHOW] = keys_show,
        [LIST] = keys_list, [DELETE] = keys_remove,
    };
    char usual[KEYS_PATH_MAX];
    return call_complete(call, call->wishes, usual, &call->fault) &&
                   works[call->command->bit](call->wishes, &call->fault)
               ? COMMAND_DONE
               : COMMAND_USAGE;
}

static const enum setting settings_public[] = {SETTING_ACCOUNT_KEYS_DIR, SETTING_CHAIN_KIND,
                                               SETTING_CHAIN_PREFIX, SETTING_COUNT};
static const enum setting settings_secret[] = {
    SETTING_ACCOUNT_KEYS_DIR,      SETTING_CHAIN_KIND,
    SETTING_CHAIN_PREFIX,          SETTING_ACCOUNT_PASSPHRASE_FILE,
    SETTING_ACCOUNT_PASSPHRASE_FD, SETTING_COUNT};

/* With a key that is opened, and without one. */
static const struct command_input secret = {options, settings_secret, sizeof(struct keys_call),
                                            .for_all = true, .rights = COMMAND_AS_CALLER};
static const struct command_input public = {options, settings_public, sizeof(struct keys_call),
                                            .for_all = true, .rights = COMMAND_AS_CALLER};

static const struct command commands[] = {
    {"keys add",
     "stagger keys add NAME creates a key with a new mnemonic, encrypts it with a passphrase, "
     "and\nshows the mnemonic once. It asks for the passphrase at the terminal, unless a file or "
     "file\ndescriptor provides it.",
     .run = run, .input = &secret, .bit = ADD, .operand = "NAME", .most = COMMAND_WORDS_MAX},
    {"keys import",
     "stagger keys import NAME reads a mnemonic, or a raw key of 64 hex digits, from a file, "
     "standard\ninput or the terminal, and encrypts it with a passphrase.\n`sekaid keys export "
     "NAME --unarmored-hex --unsafe` prints a raw key.",
     .run = run, .input = &secret, .bit = IMPORT, .operand = "NAME", .most = COMMAND_WORDS_MAX},
    {"keys show",
     "stagger keys show NAME prints the addresses and the public key. It needs no passphrase.",
     .run = run, .input = &public, .bit = SHOW, .only_asks = true, .operand = "NAME",
     .most = COMMAND_WORDS_MAX},
    {"keys list", "stagger keys list prints the names and addresses of all keys.", .run = run,
     .input = &public, .bit = LIST, .only_asks = true, .most = COMMAND_WORDS_MAX},
    {"keys delete", "stagger keys delete NAME deletes the key after asking for confirmation.",
     .run = run, .input = &public, .bit = DELETE, .operand = "NAME", .most = COMMAND_WORDS_MAX}};

static const struct command_family family = {
    .begin = "usage: stagger keys COMMAND [NAME] [OPTIONS]\n\nAccount keys, each in a file that is "
             "encrypted with a passphrase.\n",
    .end = "\n`stagger keys COMMAND --help` lists the options of a command.",
    .columns = 8,
    .expected = "expected one of add, import, show, list and delete",
    .list = {{commands, "create a key with a new mnemonic"},
             {commands + 1, "import an existing mnemonic or raw key"},
             {commands + 2, "print addresses and public key"},
             {commands + 3, "print all keys"},
             {commands + 4, "delete a key"}}};

static const struct command all = {"keys", .family = &family};

int command_keys(int argc, char **argv)
{
    const struct command *command = command_of(&all, argc, argv);
    secret_guard();
    for (int i = 2; command && i < argc; i++)
        if (secret_suspected(argv[i]) && !strchr(argv[i], '/')) {
            stderr_say(command->name,
                       "keys and mnemonics are not accepted on the command line, where other "
                       "processes can read them and the shell keeps them; treat this one as no "
                       "longer secret");
            return COMMAND_USAGE;
        }
    return command_do(&all, argc, argv);
}
