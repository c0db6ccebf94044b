/* `stagger genesis digest FILE...`: prints the checksums of genesis files. */
#include <stdio.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/command/genesis.h"
#include "node/genesis/output.h"
#include "proto/base/encoding.h"
#include "node/base/rights.h"

/* Computes the SHA-256 of the file's JSON in canonical form, which ignores white space and the
 * order of keys. Takes ownership of `fd`. */
static bool hash_canonical_json(const char *path, int fd, uint8_t hash[HASH_SIZE],
                                struct fault *fault)
{
    struct state *state = state_open_file(path, fd, fault);
    struct output *output = state ? output_begin(NULL, fault) : NULL;
    const struct state_sink sink = output_get_sink(output);
    bool good = output && state_write(state, state_root(state), &sink, fault) &&
                output_write_text(output, "\n");
    good = output_end(&output, good, hash, NULL, fault);
    state_close(&state);
    return good;
}

/* Prints the SHA-256 of the file's bytes and that of its canonical JSON. */
static bool print_file_digests(const char *path, bool json, struct fault *fault)
{
    RIGHTS_FOR(path);
    uint8_t file[HASH_SIZE], contents[HASH_SIZE];
    char file_text[HEX_TEXT(HASH_SIZE)], contents_text[HEX_TEXT(HASH_SIZE)];
    int fd = state_file(path, fault);
    int OPENED same = fd < 0 ? -1 : dup(fd);
    bool good = fd >= 0 && hash_canonical_json(path, fd, contents, fault) &&
                (file_hash(same, file, fault) || fault_within(fault, path));
    if (!good)
        return false;
    hex_encode(file, HASH_SIZE, file_text);
    hex_encode(contents, HASH_SIZE, contents_text);
    if (json)
        json_print(json_pack("{s:o, s:s, s:s}", "file", json_text(path), "sha256", file_text,
                             "contents_sha256", contents_text));
    else
        printf("%s\n  file      0x%s\n  contents  0x%s\n", path, file_text, contents_text);
    return true;
}

static int run_genesis_digest(struct command_call *call)
{
    const bool *json = call->wishes;
    int status = COMMAND_DONE;
    for (int i = 0; i < call->word_count; i++) {
        struct fault fault = {""};
        if (print_file_digests(call->words[i], *json, &fault))
            continue;
        stderr_say(call->command->name, "%s", fault.text);
        status = COMMAND_USAGE;
    }
    return status;
}

static const struct command_input input = {
    .options =
        (const struct command_option[]){
            {"json", NULL, "print one JSON object for each file", .at = 0}, {0}},
    .wishes = sizeof(bool),
    .bare = true,
    .rights = COMMAND_AS_CALLER};

const struct command genesis_digest = {
    "genesis digest",
    "Prints two SHA-256 for each file. `file` is that of its bytes, "
    "as KIRA publishes it (with or\n"
    "without 0x). `contents` ignores white space, the order of keys and compression;\n"
    "`jq -cS . FILE | sha256sum` gives the same if the file has no large numbers. "
    "Files with the same\n"
    "`contents` are the same genesis.",
    .run = run_genesis_digest,
    .input = &input,
    .operand = "FILE...",
    .least = 1,
    .most = COMMAND_WORDS_MAX};
