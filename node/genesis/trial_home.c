/* Creates and configures the home of each node of a genesis test, and extracts errors from its
 * log. */
#include "node/genesis/trial_home.h"

#include <arpa/inet.h>
#include <assert.h>
#include <fcntl.h>
#include <jansson.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/phrase.h"
#include "node/genesis/text.h"
#include "proto/base/encoding.h"
#include "proto/base/input.h"
#include "proto/base/node_config.h"
#include "proto/base/shown.h"

#define INIT_MS 300000
#define LOG_TAIL_MAX ((size_t)1 << 20)
#define ADDRESS 20
#define KEY 32

/* --- keys and ports --- */

/* Returns a TCP port that is free on 127.0.0.1 right now, or 0. */
static uint16_t find_free_port(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    int OPENED fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool ok = fd >= 0 && bind(fd, (struct sockaddr *)&address, size) == 0 &&
              getsockname(fd, (struct sockaddr *)&address, &size) == 0;
    return ok ? ntohs(address.sin_port) : 0;
}

/* Copies the base64 key at `member`.value of the JSON file home/config/`file` into `value`. */
static bool read_key_value(const char *home, const char *file, const char *member, char *value,
                           size_t room, struct fault *fault)
{
    char path[SCRATCH_MAX + 80];
    const char *text = NULL;
    snprintf(path, sizeof path, "%s/config/%s", home, file);
    int OPENED opened = input_open(path, 0);
    json_t *json = opened < 0 ? NULL : json_loadfd(opened, 0, NULL);
    bool ok =
        json && json_unpack(json, "{s:{s:s}}", member, "value", &text) == 0 && strlen(text) < room;
    if (ok)
        snprintf(value, room, "%s", text);
    json_decref(json);
    return ok || fault_set(fault, "%s: `init` of the binary wrote no key of a known kind",
                           text_brief(path).text);
}

/* Sets node->id to the peer id: the address of the public key in node_key.json, in hex. */
static bool read_node_id(struct trial_node *node, struct fault *fault)
{
    char text[128];
    uint8_t key[2 * KEY + 2], hash[EVP_MAX_MD_SIZE];
    size_t size;
    if (!read_key_value(node->home, "node_key.json", "priv_key", text, sizeof text, fault))
        return false;
    bool ok = base64_decode(text, strlen(text), key, sizeof key, &size) && size == 2 * KEY &&
              EVP_Digest(key + KEY, KEY, hash, NULL, EVP_sha256(), NULL) == 1;
    if (ok)
        hex_encode(hash, ADDRESS, node->id);
    return ok || fault_set(fault, "the binary's node key is not an Ed25519 key");
}

bool trial_home_create(struct trial *trial, unsigned number, const char *chain_id,
                       struct fault *fault)
{
    struct trial_node *node = &trial->nodes[number];
    char moniker[16];
    snprintf(moniker, sizeof moniker, "node%u", number);
    snprintf(node->home, sizeof node->home, "%s/%s", trial->scratch, moniker);
    snprintf(node->log, sizeof node->log, "%s/%s.log", trial->scratch, moniker);
    node->rpc = find_free_port();
    node->p2p = find_free_port();
    const char *const argv[] = {trial->program, "init",   moniker,    "--chain-id",
                                chain_id,       "--home", node->home, NULL};
    return program_run(argv, trial->scratch, INIT_MS, fault) &&
           read_key_value(node->home, "priv_validator_key.json", "pub_key", node->key,
                          sizeof node->key, fault) &&
           read_node_id(node, fault);
}

/* --- the nodes' TOML files --- */

struct setting_line {
    const char *table, *name, *value;
};

/* Returns the entry of `lines` for the key that this TOML line sets in `table`, or NULL. */
static const struct setting_line *find_setting(const struct setting_line *lines, const char *table,
                                               const char *line)
{
    size_t size = strcspn(line, " =");
    for (; lines->name; lines++)
        if (strcmp(lines->table, table) == 0 && strlen(lines->name) == size &&
            strncmp(lines->name, line, size) == 0)
            return lines;
    return NULL;
}

/* Rewrites the TOML file home/config/`name` with the values in `lines`. Keys that the file lacks
 * are not added, as this binary does not have them. A missing file is skipped; one that cannot be
 * read is a failure. */
static bool override_settings(const char *home, const char *name, const struct setting_line *lines,
                              struct fault *fault)
{
    char path[SCRATCH_MAX + 64], table[64] = "";
    snprintf(path, sizeof path, "%s/config/%s", home, name);
    char *text = text_read_file(path, NODE_CONFIG_BYTES_MAX, fault), *rest = text;
    if (!text) /* with its own settings the node would listen on the real node's ports */
        return access(path, F_OK) != 0;
    FILE *file = fopen(path, "w");
    for (char *line; file && (line = strsep(&rest, "\n"));) {
        if (*line == '[')
            snprintf(table, sizeof table, "%.*s", (int)strcspn(line + 1, "]"), line + 1);
        const struct setting_line *setting =
            *line && *line != '#' ? find_setting(lines, table, line) : NULL;
        if (setting)
            fprintf(file, "%s = %s\n", setting->name, setting->value);
        else
            fprintf(file, "%s\n", line);
    }
    free(text);
    bool ok = file && fclose(file) == 0;
    return ok || fault_set(fault, "%s could not be written", text_brief(path).text);
}

bool trial_home_configure(const struct trial *trial, unsigned number, struct fault *fault)
{
    const struct trial_node *node = &trial->nodes[number];
    char rpc[64], p2p[64], peers[512] = "\"";
    snprintf(rpc, sizeof rpc, "\"tcp://127.0.0.1:%u\"", node->rpc);
    snprintf(p2p, sizeof p2p, "\"tcp://127.0.0.1:%u\"", node->p2p);
    for (unsigned i = 0; i < trial->count; i++)
        if (i != number)
            snprintf(peers + strlen(peers), sizeof peers - strlen(peers), "%s%s@127.0.0.1:%u",
                     peers[1] ? "," : "", trial->nodes[i].id, trial->nodes[i].p2p);
    snprintf(peers + strlen(peers), sizeof peers - strlen(peers), "\"");
    const struct setting_line config[] = {{"rpc", "laddr", rpc},
                                          {"rpc", "pprof_laddr", "\"\""},
                                          {"rpc", "grpc_laddr", "\"\""},
                                          {"p2p", "laddr", p2p},
                                          {"p2p", "persistent_peers", peers},
                                          {"p2p", "seeds", "\"\""},
                                          {"p2p", "pex", "false"},
                                          {"p2p", "upnp", "false"},
                                          {"p2p", "external_address", "\"\""},
                                          {"p2p", "addr_book_strict", "false"},
                                          {"p2p", "allow_duplicate_ip", "true"},
                                          {"consensus", "timeout_commit", "\"1s\""},
                                          {"instrumentation", "prometheus", "false"},
                                          {"statesync", "enable", "false"},
                                          {0}};
    static const struct setting_line app[] = {{"", "minimum-gas-prices", "\"0stake\""},
                                              {"api", "enable", "false"},
                                              {"grpc", "enable", "false"},
                                              {"grpc-web", "enable", "false"},
                                              {"rosetta", "enable", "false"},
                                              {"telemetry", "enabled", "false"},
                                              {0}};
    return override_settings(node->home, "config.toml", config, fault) &&
           override_settings(node->home, "app.toml", app, fault);
}

/* --- errors in a node's log --- */

/* Copies what follows `mark` in `text`, up to one of the characters `ends`, into `word`. `text` can
 * be NULL. Returns false if that is empty. */
static bool extract_word_after(const char *text, const char *mark, const char *ends, char *word,
                               size_t room)
{
    const char *at = text ? strstr(text, mark) : NULL;
    word[0] = '\0';
    if (at)
        snprintf(word, room, "%.*s", (int)strcspn(at + strlen(mark), ends), at + strlen(mark));
    return *word != '\0';
}

/* Returns whether KIRA's state calls this module "custom...": "staking" in its code is
 * "customstaking" in its state. */
static bool has_custom_prefix(const char *module)
{
    static const char *const names[] = {"evidence", "gov", "slashing", "staking"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp(module, names[i]) == 0)
            return true;
    return false;
}

bool trial_report_failure(const char *log, const char *otherwise, struct fault *fault)
{
    static const enum phrase marks[] = {PHRASE_PANIC, PHRASE_CONSENSUS_FAILURE,
                                        PHRASE_COMMAND_ERROR};
    char module[40], field[64], *text = calloc(1, LOG_TAIL_MAX + 1);
    const char *message = NULL;
    int OPENED fd = input_open(log, 0);
    off_t from = lseek(fd, 0, SEEK_END) - (off_t)LOG_TAIL_MAX;
    assert(text);
    (void)!pread(fd, text, LOG_TAIL_MAX, from > 0 ? from : 0);
    for (size_t i = 0; !message && i < sizeof marks / sizeof *marks; i++)
        message = phrase_find(text, marks[i]);
    if (!message) /* a logger's level, which only its capitals tell from a word */
        message = strstr(text, "ERR ");
    (void)extract_word_after(message, "/x/", "./(", module, sizeof module);
    if (!extract_word_after(message, "unknown field \\\"", "\\\"", field, sizeof field))
        (void)extract_word_after(message, "unknown field \"", "\"", field, sizeof field);
    if (message)
        (void)fault_set(fault, "%s%s%s%s%s%s%.*s", *module ? "module " : "",
                        strstr(message, "sekai/x/") && has_custom_prefix(module) ? "custom" : "",
                        module, *field ? ", field " : "", field, *module || *field ? ": " : "",
                        (int)strcspn(message, "\r\n"), message);
    else
        (void)fault_set(fault, "%s", otherwise);
    free(text);
    return false;
}
