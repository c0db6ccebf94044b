/* Tests the verdicts on a node's TOML files (node/home/toml_syntax.h). */
#include "node/home/toml_syntax.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void assert_verdict(const char *text, enum toml_verdict expected, const char *says)
{
    struct fault why = {""};
    enum toml_verdict verdict = toml_judge_syntax(text, strlen(text), &why);
    if (verdict != expected || !strstr(why.text, says))
        fail_msg("%s\nhas the verdict %d: %s", text, verdict, why.text);
}

static void accepts_all_of_toml(void **state)
{
    static const char *const texts[] = {
        "",
        "# \xC3\xA4 [a]\r\n\r\n  a=1#x\r\n\t[ b . \"c.d\" ] # y\r\n'e f' = true",
        "a = \"#\\\"\\\\\\u00e4\"\nb = 'C:\\x'\nA = ''\n\"\" = 1\n1.2 = 3",
        "a = \"\"\"\n[x]\n[x] \\\n  \"\" \"\"\"\"\"\nb = '''\nit's\n''''",
        ("a = [\n  [\"x\", 'y'], # z\n  1, {b = 1}, {b = 2},\n]\nc = []\nd = {}\n"
         "e = {f.g = 1, f.h = 2}"),
        "a = [-0, +1_000, 0xfF, 0o7, 0b1, 1e-06, 0.5, -inf, nan, 9223372036854775807]",
        "a = [2050-01-01, 2050-01-01 10:00:00Z, 2050-01-01T10:00:00.5+01:00, 10:00:00]",
        "[a.b]\nenable = true\n[a]\nenable = true\n[c]\nenable = true",
        "[[a]]\nb = 1\n[a.c]\n[[a.d]]\n[[a]]\nb = 1\n[a.c]",
        "[a]\nb.c = 1\nb.d = 2\n[a.b.e]",
    };
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        assert_verdict(texts[i], TOML_VALID, "");
}

static void names_what_no_node_accepts(void **state)
{
    static const char *const rows[][2] = {
        {"[wasm]\na = 1\n\n[wasm] # new\n", "line 4: [wasm] is already defined in line 1"},
        {"a = 1\n\"a\" = 2", "line 2: \"a\" is already defined in line 1"},
        {"a = 1\n[a]", "already defined"},
        {"a = 1\na.b = 2", "already defined"},
        {"[a]\n[[a]]", "already defined"},
        {"a = 0.025uatom", "needs quotation marks"},
        {"a = 5s", "needs quotation marks"},
        {"a = True", "needs quotation marks"},
        {"a = 10.0.0.1", "needs quotation marks"},
        {"a =\nb = 1", "line 1: a value is missing"},
        {"a = \"b\nc = \"d\"", "line 1: a quotation mark is not closed"},
        {"a = 'b\n# it's", "line 1: a quotation mark is not closed"},
        {"a = \"\"\"b\n\n", "line 1: a quotation mark is not closed"},
        {"a = \"\"b\"\"", "followed by more text"},
        {"a = \"C:\\data\"", "backslash"},
        {"a = \xE2\x80\x9Cx\xE2\x80\x9D", "typographic"},
        {"a\xC2\xA0= 1", "typographic"},
        {"a = [1 2]", "lacks a comma"},
        {"a = [1,", "lacks a comma or its ]"},
        {"[a\nb = 1", "lacks its ]"},
        {"```toml\na = 1", "line 1: expected KEY = VALUE"},
        {"a: 1", "expected KEY = VALUE"},
        {"a = 007\nb = c", "line 2"},
        {"\xFF\xFE[", "UTF-16"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        assert_verdict(rows[i][0], TOML_BROKEN, rows[i][1]);
}

static void only_doubts_what_some_nodes_accept(void **state)
{
    static const char *const texts[] = {
        "\xEF\xBB\xBF[a]", "# \xE4",       "a = 007",
        "a = \"\\/\\e\"",  "a = 'b\nc'",   "a = {\n b = 1,\n}",
        "[a] b = 1",       "[a]\n[ a ]",   "a.b = 1\n[a]",
        "a = 10:00",       "\xC3\xA4 = 1", "a = 18446744073709551615",
    };
    char nested[1000] = "a = ";
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        assert_verdict(texts[i], TOML_DOUBTFUL, "line ");
    memset(nested + strlen(nested), '[', 900);
    assert_verdict(nested, TOML_DOUBTFUL, "too deeply");
}

static void stops_at_too_many_items(void **state)
{
    static const char *const rows[][2] = {
        {"", "a."}, {"a = [", "1,"}, {"", "[[a]]\n"}, {"a = [", "{b=1},"}};
    /* The texts are short, since the sanitizers read the whole rest at each call for a string. */
    const size_t repeats = 20001;
    char *text = malloc(8 * repeats);
    (void)state;
    assert_non_null(text);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char *end = stpcpy(text, rows[i][0]);
        for (size_t count = 0; count < repeats; count++)
            end = stpcpy(end, rows[i][1]);
        assert_verdict(text, TOML_DOUBTFUL, "too many keys and values");
    }
    free(text);
}

static void quotes_no_command(void **state)
{
    (void)state;
    assert_verdict("\"`sh x`\" = 1\n\"`sh x`\" = 1\n", TOML_BROKEN, "\"'sh x'\" is already");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(accepts_all_of_toml), cmocka_unit_test(stops_at_too_many_items),
        cmocka_unit_test(quotes_no_command), cmocka_unit_test(names_what_no_node_accepts),
        cmocka_unit_test(only_doubts_what_some_nodes_accept)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
