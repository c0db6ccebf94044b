/* Finds the checksum in a pasted text (checksum.h). */
#include "node/command/checksum.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "node/binary/plan_info.h"
#include "proto/base/input.h"

#define DIGITS "0123456789"
#define HEX_DIGITS DIGITS "abcdefABCDEF"
#define ALPHANUMERIC DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define LABEL_MAX 16
#define SUM_MAX (LABEL_MAX + PLAN_INFO_CHECKSUM_MAX + 2)

/* Writes the kind of hash with which the text begins, as "sha256" for "SHA-256", "SHA2-256" or
 * "sha256sum", or "" if it begins with none. The label ends before `hex`, as in "sha256-HEX". */
static void read_kind_label(const char *text, const char *hex, char kind[LABEL_MAX])
{
    char word[LABEL_MAX] = "", digits[5];
    size_t length = 0;
    text += strcspn(text, ALPHANUMERIC);
    for (;
         text < hex && (isalnum((unsigned char)*text) || *text == '-') && length + 1 < sizeof word;
         text++)
        if (*text != '-')
            word[length++] = (char)tolower((unsigned char)*text);
    *kind = '\0';
    if (sscanf(word, "sha%4[" DIGITS "]", digits) == 1)
        snprintf(kind, LABEL_MAX, "sha%s", digits + (strlen(digits) == 4 && *digits == '2'));
    else if (strncmp(word, "md5", 3) == 0)
        snprintf(kind, LABEL_MAX, "md5");
    else if (strncmp(word, "blake", 5) == 0)
        snprintf(kind, LABEL_MAX, "%s", word);
}

/* Returns the longest word of hex digits, and sets its length: a file's name can have a commit in
 * it. Sets *has_rival if a different word is as long. */
static const char *find_longest_hex(const char *text, size_t *longest, bool *has_rival)
{
    const char *found = text;
    *longest = 0;
    *has_rival = false;
    while (*(text += strcspn(text, ALPHANUMERIC))) {
        text += strncasecmp(text, "0x", 2) == 0 ? 2 : 0;
        size_t length = strspn(text, ALPHANUMERIC);
        bool is_hex = strspn(text, HEX_DIGITS) == length;
        if (is_hex && length > *longest) {
            found = text;
            *longest = length;
            *has_rival = false;
        } else if (is_hex && length == *longest && strncasecmp(text, found, length) != 0) {
            *has_rival = true;
        }
        text += length;
    }
    return found;
}

bool checksum_take_option(void *at, const char *value, struct fault *fault)
{
    static char sum[SUM_MAX];
    char kind[LABEL_MAX], quoted[INPUT_QUOTE_MAX];
    struct plan_info_source source = {.url = ""};
    const char **checksum = at, *first = value + strspn(value, " \t");
    size_t length;
    bool has_rival;
    *checksum = value;
    if (plan_info_set_checksum(value, &source, NULL))
        return true;
    *checksum = "none";
    if (strncasecmp(first, "none", 4) == 0 && !first[4 + strspn(first + 4, " \t\r\n")])
        return true;
    const char *hex = find_longest_hex(value, &length, &has_rival);
    read_kind_label(value, hex, kind);
    snprintf(sum, sizeof sum, "%s%s%.*s", kind, *kind ? ":" : "", (int)length, hex);
    *checksum = sum;
    if (!plan_info_set_checksum(sum, &source, NULL))
        return fault_set(
            fault,
            "\"%s\" has %zu hex digits in a row; expected sha256: and 64 hex digits, a "
            "line of sha256sum, the 40 digits of a commit, or none",
            input_quote(value, quoted), length);
    return !has_rival ||
           fault_set(fault, "it has several checksums; pass only the line of your file");
}
