/* Fuzzes the headers Host and Authorization, which anyone who reaches the web listener can send.
 * Nothing passes without the token, and without a token no name of the internet does. */
#include <assert.h>
#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>

#include "node/web/web_internal.h"
#include "proto/base/encoding.h"
#include "tests/node/hostile_input.h"

#define TOKEN "0123456789abcdef"

/* Returns whether the header ends with the token, plainly or in base 64. */
static bool has_token(const char *header)
{
    uint8_t plain[4 * WEB_TOKEN_MAX];
    size_t size = 0;
    const char *blank = strrchr(header, ' '), *value = blank ? blank + 1 : header;
    return strcmp(value, TOKEN) == 0 ||
           (base64_decode(value, strlen(value), plain, sizeof plain, &size) &&
            size > strlen(TOKEN) &&
            memcmp(plain + size - strlen(":" TOKEN), ":" TOKEN, strlen(":" TOKEN)) == 0);
}

/* Returns whether the header begins with digits that are no name, or names localhost. */
static bool can_be_local(const char *header)
{
    const bool is_ipv4 = strspn(header, "0123456789.") == strcspn(header, ":");
    return is_ipv4 || *header == '[' || strcasestr(header, "localhost:") ||
           (strlen(header) >= strlen("localhost") &&
            strcasecmp(header + strlen(header) - strlen("localhost"), "localhost") == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct web_gate open_gate = {.has_token = false};
    struct web_gate locked_gate = {.has_token = true};
    char *header = hostile_copy_text(data, size);
    (void)SHA256((const uint8_t *)TOKEN, strlen(TOKEN), locked_gate.token);
    assert(!web_gate_accepts_token(&locked_gate, header) || has_token(header));
    assert(!web_gate_allows_host(&open_gate, header) || can_be_local(header));
    assert(web_gate_allows_host(&locked_gate, header));
    free(header);
    return 0;
}
