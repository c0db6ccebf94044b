/* Scans JSON text for account addresses and amounts of money. */
#include "node/genesis/holdings.h"

#include <ctype.h>
#include <string.h>

#include "proto/base/text.h"

/* The shortest bech32 address has this many characters after its prefix: 20 bytes and the
 * checksum. */
#define DATA_MIN 38
#define HEX_DIGITS 40

static const char bech32[] = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";

/* Returns whether a word of letters and digits looks like an account address: kira1... or 0x...
 * Consensus addresses do not count, as they own nothing. */
static bool is_address(const char *word, size_t size)
{
    if (size == HEX_DIGITS + 2 && word[0] == '0' && word[1] == 'x')
        return strspn(word + 2, "0123456789abcdefABCDEF") >= HEX_DIGITS;
    const char *one = size > DATA_MIN + 1 ? memrchr(word, '1', size - DATA_MIN) : NULL;
    if (!one || one == word || !islower((unsigned char)*word) ||
        (one - word >= (ptrdiff_t)strlen("valcons") &&
         text_starts_with(one - strlen("valcons"), "valcons")))
        return false;
    for (const char *c = one + 1; c < word + size; c++)
        if (!strchr(bech32, *c))
            return false;
    return true;
}

static void count_addresses(struct holdings *h, const char *text, size_t size)
{
    for (const char *at = text, *end = text + size; at < end;) {
        const char *word = at;
        while (at < end && isalnum((unsigned char)*at))
            at++;
        h->addresses += at - word > DATA_MIN && is_address(word, (size_t)(at - word));
        at += at == word;
    }
}

/* Counts the non-zero numeric strings in members whose names end in "amount", "balance" and the
 * like. */
static void count_amounts(struct holdings *h, const char *text, size_t size)
{
    static const char *const names[] = {"amount\":\"", "balance\":\"", "tokens\":\"", "shares\":\"",
                                        "supply\":\""};
    const char *end = text + size;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        for (const char *at = text;
             (at = memmem(at, (size_t)(end - at), names[i], strlen(names[i])));) {
            at += strlen(names[i]);
            while (at < end && (*at == '0' || *at == '.'))
                at++;
            h->amounts += at < end && *at >= '1' && *at <= '9';
        }
}

bool holdings_scan_text(void *holdings, const char *text, size_t size)
{
    struct holdings *h = holdings;
    h->size += size;
    count_addresses(h, text, size);
    count_amounts(h, text, size);
    return true;
}
