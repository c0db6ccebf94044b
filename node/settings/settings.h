/* The settings: one table of every option, and where its value comes from.
 *
 *     default  <  FILE  <  conf.d/NAME.conf beside it, in byte order  <  STAGGER_SECTION_KEY  <  --flag
 *
 * FILE is named by --config or $STAGGER_CONFIG; without either it is the one that this program was installed with
 * (installed.c). It is an INI file:
 *
 *     [chain]
 *     kind = kira
 *     node = http://127.0.0.1:26657        ; a comment begins with a blank and a ';' or '#', as a line does
 *     others = http://10.0.0.2:26657, https://rpc.example.org
 *
 * Everything is refused that could be meant otherwise: a section or key that does not exist (with the nearest
 * one that does), a key twice in one file, a line of more than SETTINGS_LINE_MAX bytes, a zero byte, a value
 * out of its bounds. The line of the fault names file, line, section.key and what was expected:
 *
 *     /etc/stagger.conf:7: chain.kind: 'kria' is not accepted; expected kira or dcl; did you mean 'kira'?
 *
 * Quotation marks may stand around a value, and keep a ';' or '#' in it; "~/" begins a path in the home of the user who runs
 * this. Upper and lower case are one in names and choices, '-' and '_' in the name of a key. An empty variable of the environment counts as not set; a
 * variable whose section does not exist is not ours (orchestrators set many STAGGER_... of their own).
 *
 * Lists and commands go on in indented lines.
 *
 * Secrets are no settings: a passphrase or key is named by a file or file descriptor. What can hold one all
 * the same (user and password in a URL, the arguments of a command, a token in the environment) is left out by
 * settings_print() and in faults.
 *
 * Memory: a text that is handed out belongs to the settings and lives as long as they do.
 */
#ifndef STAGGER_NODE_SETTINGS_H
#define STAGGER_NODE_SETTINGS_H

#include <stdio.h>

#include "node/base/rights.h"
#include "coord/charter.h"
#include "proto/chain/chain.h"
#include "proto/base/fault.h"
#include "proto/base/value.h"

#define SETTINGS_LINE_MAX 1000 /* bytes of a line in a file */
#define SETTINGS_FILE_MAX ((size_t)1 << 20)
#define SETTINGS_FRAGMENTS_MAX 256 /* files in conf.d */
#define SETTINGS_LIST_MAX 15       /* items of a list */
#define SETTINGS_PATH_MAX 4096     /* of the installed file */

/* What can run the node, by the word that runtime.driver has for it: a driver each, in node/driver/. */
#define SETTINGS_RUNTIMES(X)                                                                       \
    X(none)                                                                                        \
    X(process)                                                                                     \
    X(docker)                                                                                      \
    X(systemd)                                                                                     \
    X(command)

/* SETTING_CHAIN_KIND, SETTING_CHAIN_ID, ... */
enum setting {
#define SETTING(name, ...) SETTING_##name,
#include "node/settings/table.h"
    SETTING_COUNT,
};

/* What it is for each value to be right: proto/base/value.h, and kinds that only a node has. */
enum setting_kind {
    SETTING_IS_TEXT = VALUE_TEXT,
    SETTING_IS_WHOLE = VALUE_WHOLE,
    SETTING_IS_DURATION = VALUE_DURATION,
    SETTING_IS_BOOL = VALUE_BOOL,
    SETTING_IS_CHOICE = VALUE_CHOICE,
    SETTING_IS_FRACTION = VALUE_FRACTION,
    SETTING_IS_PAIR = VALUE_PAIR,
    SETTING_IS_PATH = VALUE_PATH,
    SETTING_IS_URL = VALUE_KIND_COUNT, /* http://, https:// or tcp:// with a host */
    SETTING_IS_URLS,                   /* 1 to SETTINGS_LIST_MAX of them, separated by commas */
    SETTING_IS_COIN,                   /* "100ukex" */
    SETTING_IS_COMMAND,   /* a command line of min to max characters: settings_words() */
    SETTING_IS_ADDRESS,   /* "host:port" */
    SETTING_IS_ENDPOINT,  /* "tcp://host:port" as records have it */
    SETTING_IS_ENDPOINTS, /* 1 to max of them, separated by commas */
    SETTING_IS_SEEDS,     /* "KEY@tcp://host:port", 1 to SETTINGS_LIST_MAX of them */
    SETTING_IS_SECRET,    /* named, not written: settings_secret_is_path() */
};

struct setting_row {
    const char *section, *key; /* of the file; the key with '_' */
    const char *flag;          /* without "--"; NULL: none */
    enum setting_kind kind;
    const char *fallback; /* NULL: unset by default */
    uint64_t min, max;
    const char *const *choices; /* ends with NULL */
    const char *argument;       /* word for the help: "URL" */
    const char *help;           /* one line, no full stop */
};

/* Of every setting; never NULL. */
const struct setting_row *setting_row(enum setting setting);

/* What it takes: "a duration from 100ms to 5m". */
void setting_expected(const struct setting_row *row, char out[VALUE_EXPECTED_MAX]);

struct settings;

/* All defaults. */
struct settings *settings_create(void);
void settings_destroy(struct settings **settings);

/* --- reading; each may be called on its own, later ones win --- */

/* The text of a file; `name` is what faults call it. For settings_read_file() and the fuzzer. */
MUST_CHECK bool settings_read_text(struct settings *settings, const char *name, const char *text,
                                   size_t size, struct fault *fault);

/* A file and its fragments: DIRECTORY/conf.d/NAME.conf. */
MUST_CHECK bool settings_read_file(struct settings *settings, const char *path,
                                   struct fault *fault);

/* The command that makes a configuration root's, without its last word, the file. */
#define SETTINGS_PROTECT "sudo stagger setup --protect-config --config"

/* Finds the user besides root who can write the files that were read; root if there is none. False with a fault: there are several. */
MUST_CHECK bool settings_find_writer(const struct settings *settings, struct rights_owner *writer,
                                     struct fault *fault);

/* agent.dir where nothing names it: NAME.agent beside the configuration NAME.conf, so that two of them never share
 * one. Where that cannot be made, or ./stagger holds an agent already, the default for no configuration stays. */
MUST_CHECK bool settings_place_agent(struct settings *settings, const char *config,
                                     struct fault *fault);

/* Where this program was installed to read its configuration: /etc/stagger/agent.conf, for PREFIX/bin/stagger that of its
 * PREFIX. False: it runs from the folder it was built in, and belongs to no installation. */
bool settings_installed(char path[SETTINGS_PATH_MAX]);

/* The service that reads this configuration: "stagger" the installed one, "stagger@gaia" the file gaia.conf beside it, for a host
 * with several validators. False: none does. */
#define SETTINGS_SERVICE_MAX 100
bool settings_service(const char *config, char service[SETTINGS_SERVICE_MAX]);

/* The configurations beside the installed one, from index 0 on. False: there are no more, or nothing is installed. */
bool settings_beside(size_t index, char path[SETTINGS_PATH_MAX]);

/* Whether the file at `path`, which its host calls `name`, still is the example of the installation: nobody has answered
 * anything in it. */
bool settings_is_example(const char *path, const char *name);

/* The installed file and its fragments, if it is there and no example. It is left alone by a program that is not installed,
 * and where ./stagger has another agent than its own. */
MUST_CHECK bool settings_read_installed(struct settings *settings, struct fault *fault);

/* Whether that, or another file, was not read since this user may not. */
bool settings_denied(const struct settings *settings);

/* The file that was read, NULL: none; *unnamed: nobody has named it. */
const char *settings_file(const struct settings *settings, bool *unnamed);

/* environment: "NAME=value" texts that end with NULL. */
MUST_CHECK bool settings_read_environment(struct settings *settings, char *const *environment,
                                          struct fault *fault);

/* One flag's value. */
MUST_CHECK bool settings_read_flag(struct settings *settings, enum setting setting,
                                   const char *value, struct fault *fault);

/* Removes the value of a setting that has no default. */
void settings_unset(struct settings *settings, enum setting setting);

/* The value that another one has; a default or unset one leaves it as it is. */
MUST_CHECK bool settings_copy(struct settings *settings, const struct settings *from,
                              enum setting setting, struct fault *fault);

/* New settings with the values of `fresh` where takes() says so, and those of `base` otherwise. NULL with a fault. */
struct settings *settings_merge(const struct settings *base, const struct settings *fresh,
                                bool (*takes)(enum setting setting), struct fault *fault);

/* New settings with what others have of these, a list that ends with SETTING_COUNT. NULL with a fault. */
struct settings *settings_part(const struct settings *from, const enum setting list[],
                               struct fault *fault);

/* The node that a flag or variable has replaced as chain.node. False: none was. */
MUST_CHECK bool settings_copy_own_node(struct settings *settings, const struct settings *from,
                                       struct fault *fault);

/* --- the values; the kind of the setting must be the one asked for --- */

bool settings_given(const struct settings *settings, enum setting setting); /* not unset */
bool settings_is_default(const struct settings *settings, enum setting setting);

/* Where a given value comes from; the greater one wins. Fragments count as the file. */
enum setting_source {
    SETTING_FROM_DEFAULT,
    SETTING_FROM_FILE,
    SETTING_FROM_ENVIRONMENT,
    SETTING_FROM_FLAG,
};
enum setting_source settings_source(const struct settings *settings, enum setting setting);

/* Returns the text of a configuration file with this value in place of the setting's, to be freed.
 * Returns NULL if the text has no line for it. */
char *settings_replace_value(const char *text, enum setting setting, const char *value);

/* Whether a setting has the same value in both. */
bool settings_same(const struct settings *one, const struct settings *other, enum setting setting);

/* For what only the part that uses the value can find wrong: "/etc/stagger.conf:7: limits.hours: ..." Returns
 * false. */
__attribute__((format(printf, 4, 5))) bool settings_refuse(const struct settings *settings,
                                                           enum setting setting,
                                                           struct fault *fault, const char *format,
                                                           ...);
/* NULL: unset. Texts, paths, commands, addresses, single URLs and endpoints; of a secret what names it. */
const char *settings_text(const struct settings *settings, enum setting setting);
/* Whether what names a secret is the path of a file, whose first line it is. Otherwise it is the secret itself: from the
 * environment, or a URL of the configuration. */
bool settings_secret_is_path(const char *text);
uint64_t settings_whole(const struct settings *settings, enum setting setting);
int64_t settings_ms(const struct settings *settings, enum setting setting);
bool settings_bool(const struct settings *settings, enum setting setting);
uint32_t settings_choice(const struct settings *settings, enum setting setting);
uint64_t settings_pair(const struct settings *settings, enum setting setting, uint32_t which);
#define settings_numerator(settings, setting) settings_pair(settings, setting, 0)
#define settings_denominator(settings, setting) settings_pair(settings, setting, 1)

/* A coin's amount, and its denomination through *denom. */
uint64_t settings_coin(const struct settings *settings, enum setting setting, const char **denom);

/* The items of a list, 0 when it is unset. */
uint32_t settings_list(const struct settings *settings, enum setting setting,
                       const char *items[SETTINGS_LIST_MAX]);

/* chain.node, then chain.others, without repetitions; returns how many. */
uint32_t settings_urls(const struct settings *settings, const char *urls[SETTINGS_LIST_MAX + 1]);

#define SETTINGS_NONE "none"

/* Returns whether chain.others is `none`, which leaves its list empty. The operator thereby says
 * that he stops any spare himself before `unpause`. A setting that is merely unset says nothing. */
bool settings_has_no_witness(const struct settings *settings);

/* What the chain of chain.kind is like (proto/chain/chain.h). */
const struct chain_driver *settings_chain(const struct settings *settings);
bool settings_watches_only(const struct settings *settings); /* no transactions, no account */

enum settings_role { ROLE_AUTO, ROLE_VALIDATOR, ROLE_FOLLOWER }; /* chain.validator */
enum settings_role settings_role(const struct settings *settings);
/* Returns whether a key, a key file or a signer is set. */
bool settings_name_account(const struct settings *settings);
/* Returns whether the agent has to open an account. Without one it runs a node that is not a validator. With neither an account nor a
 * driver, the account was probably forgotten, unless chain.validator says otherwise. */
bool settings_need_account(const struct settings *settings);

/* The charter that the settings ask for, sealed: charter_default() with what is given in [charter].
 * min_validators is the chain's unless the settings give another. A fault when charter_check() refuses. */
MUST_CHECK bool settings_charter(const struct settings *settings, const char *chain_id,
                                 uint64_t min_validators, struct charter *charter,
                                 struct fault *fault);

/* A path as people write it, with the home of the user who runs this in the place of "~". `path` is owned, as is what is
 * returned; NULL with a fault. */
char *settings_path_whole(char *path, struct fault *fault);

/* A command line split at blanks; '...' and "..." hold words together. What only a shell would understand is refused
 * outside of them. Returns an array that ends with NULL, in one allocation (free), or NULL with a fault. */
char **settings_words(const char *text, struct fault *fault);

/* The effective settings in the form of a file, every line with where its value comes from. */
void settings_print(const struct settings *settings, FILE *out);

/* A file that gives these settings when it is read: what is no default, every line with what it is for. Not `whole`: for eyes,
 * without secrets. */
void settings_save(const struct settings *settings, bool whole, FILE *out);

/* "limits.hours = 22:00-04:00", without secrets and without a line break. */
void settings_show(const struct settings *settings, enum setting setting, FILE *out);
/* Returns a value of any kind as it was written, or NULL. */
const char *settings_get_spelling(const struct settings *settings, enum setting setting);

/* Returns whether any user might have put this there: others can write to its folder, and it is not ours, root's or that folder's owner's. */
bool settings_is_planted(const char *path);

/* Returns agent.dir; NULL if nobody has named it and ./stagger is such a folder. */
const char *settings_find_agent_dir(const struct settings *settings);

#endif
