/* Tests reading networks in the formats that operators have: the validators, their powers and the
 * kind of chain. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "sim/genesis/network_file.h"

#define KEY(c)                                                                                     \
    "{\"type\":\"tendermint/PubKeyEd25519\",\"value\":\"" c                                        \
    "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=\"}"
#define ONE(c, power) "{\"pub_key\":" KEY(c) ",\"voting_power\":\"" power "\"}"
#define PAGE(rows, total)                                                                          \
    "{\"jsonrpc\":\"2.0\",\"result\":{\"validators\":[" rows "],\"total\":\"" total "\"}}\n"
#define STAKED(name, tokens, more)                                                                 \
    "- description:\n    details: \"tokens: 5\"\n    moniker: " name "\n  tokens: \"" tokens       \
    "\"\n" more

static const struct {
    /* "kind: name=power ... [name: why it is left out] ...", or a part of the error */
    const char *text, *expected;
} cases[] = {
    {PAGE(ONE("AA", "30") "," ONE("AB", "20"), "2"), "2: validator 0=30 validator 1=20"},
    {PAGE(ONE("AA", "1") "," ONE("AB", "1"), "2"), "0: validator 0=1 validator 1=1"},
    {PAGE(ONE("AA", "10"), "2") PAGE(ONE("AB", "10"), "2"), "1: validator 0=10 validator 1=10"},
    {"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n\r\n" PAGE(
         ONE("AA", "10"), "2") "\xEF\xBB\xBF" PAGE(ONE("AB", "10"), "2"),
     "1: validator 0=10 validator 1=10"},
    {PAGE(ONE("AA", "10"), "2"), "first 1 of 2"},
    {PAGE(ONE("AA", "10"), "2") PAGE(ONE("AA", "10"), "2"), "twice"},
    {"validators:\n" STAKED("a", "5000000", "  status: BOND_STATUS_BONDED\n")
         STAKED("b", "4000000", "  jailed: true\n") STAKED("\"c: d\"", "3000000", "")
             STAKED("e", "2000000", "  status: BOND_STATUS_UNBONDED\n"),
     "2: a=5000000 c: d=3000000 [b: jailed] [e: not bonded]"},
    {"pagination:\n  next_key: AAA=\nvalidators:\n" STAKED("a", "5000000", ""),
     "first 1 validators only"},
    {"- &a {tokens: 1}\n- *a\n- voting_power: 7\n", "alias"},
    {"[{\"moniker\":\"a\",\"tokens\":\"5000000000000000000000000\"},{\"moniker\":\"b\",\"tokens\":"
     "\"2500000000000000000000000\"}]",
     "2: a=500000000000000 b=250000000000000"},
    {"Hub, 3 March,,\nRank,Validator,Voting Power,Cumulative Share\n1,\"A, \"\"x\"\"\",\"1,234,567 "
     "ATOM\n6.02%\",6%\n2,B,900,7%\n,Total,99,\n",
     "2: A, \"x\"=1234567 B=900 [Hub: above the titles] [Total: a total]"},
    {"Rang;Name;Stake;%\r\n1;A;1.234.567;6,02\r\n2;Power;900.000;5\r\n",
     "2: A=1234567 Power=900000"},
    {"name\tshare (%)\na\t60,5%\nb\t39,5%\n", "2: a=60500000 b=39500000"},
    {"| name | power |\n| --- | --- |\n| a | 3 |\n| b | 1.5e3 |\n", "2: a=3 b=1500"},
    {"name,power\na,3\nb,-\nc,\n", "2: a=3 [b: without a power] [c: without a power]"},
    {"name,power\na,3\nb,#REF!\n", "the power of b is not a number"},
    {"name,power\na,3\nb,-5\n", "the power of b is not a number, or is below 0"},
    {"name,power\na,1'234\nb,1\xc2\xa0"
     "234\nc,12.3M\n",
     "2: a=1234 b=1234 c=12300000"},
    {"Platz;Validator;Stimmgewicht;Anteil\n1;a;1.234.567;60 %\n2;b;900.000;40 %\n",
     "2: a=1234567 b=900000"},
    {"name,stake\na,\"$1,23,45,678\"\nb,\"$9,00,000\"\n", "2: a=12345678 b=900000"},
    {"1,alpha,300\n2,beta,200\n", "2: alpha=300 beta=200"},
    {"300\n200\n", "2: validator 0=300 validator 1=200"},
    {"Region,Name,Power,24h Change\nall,a,5,1\nall,b,4,2\nEU,All,3,3\n,Grand Total,12,\n",
     "2: a=5 b=4 All=3 [Grand Total: a total]"},
    {"name\tpower\na\t12,500\nb\t950\n", "2: a=12500 b=950"},
    {"name\tpower\na\t12,500\nb\t1200\nc\t950\n", "'12,500' in line 2 can be read in two ways"},
    {"name;power\na;1.234\nb;900\n",
     "'1.234' in line 2 can be read in two ways: pass --decimal-mark"},
    {"name,stake\na,1200\nb,950.125\n", "'950.125' in line 3 can be read in two ways"},
    {"name,stake\na,1200\nb,950.125\nc,0.5\n", "2: a=1200000000 b=950125000 c=500000"},
    {"name;stake\na;1 200\nb;1 950,125\n", "2: a=1200000000 b=1950125000"},
    {"name,stake\na,\"950,125 (6.02%)\"\nb,\"1,200,000 (7%)\"\n", "2: a=950125 b=1200000"},
    {"name;stake\na;1.5\nb;2,5\n", "has a point for decimals, and '2,5' in line 3 a comma"},
    {"name,stake\na,5%\nb,300\n", "'5%' in line 2 is a percentage"},
    {"name,Stakers,Staked ATOM\na,9,5\nb,1,3\n", "2: a=5 b=3"},
    {"name,Delegations,VP\na,9,5\nb,1,3\n", "2: a=5 b=3"},
    {"name,Stake Type,Stake Amount\na,own,5\nb,own,3\n", "2: a=5 b=3"},
    {"name,Stake 2025,Stake 2026\na,9,5\nb,1,3\n",
     "2 ('Stake 2025'), 3 ('Stake 2026') could each be"},
    {"name,Tokens,Stake\na,5000,5\nb,3000,3\n", "2: a=5000 b=3000"},
    {"Voting power in March,,\nRank,Name,Power\n1,a,5\n2,b,3\n",
     "2: a=5 b=3 [Voting power in March: above the titles]"},
    {"name,power\na,5\n\nname,power\nb,3\n,\n", "2: a=5 b=3 [name: the titles again]"},
    {"name,power\na,5\n\"b,3\nc,2\n", "line 3: a quotation mark is not closed"},
    {"name,power\n\"a,5\nb,3\n\"c\",2\n", "line 2: a quotation mark is not closed"},
    {"name,power,status\na,5,Not jailed\nb,4,Unjailed\nc,3,Jailed\nd,2,Not active\n",
     "2: a=5 b=4 [c: jailed] [d: inactive]"},
    {"name,power,jailed\nTotal,12,\na,5,0\nb,4,0\nc,3,1\n",
     "2: a=5 b=4 [Total: a total] [c: jailed]"},
    {"name,power\na,5\nb,2024-01-05\n", "the power of b is not a number"},
    {"{\"chain_id\":\"x-1\",\"validators\":[{\"moniker\":\"a\",\"tokens\":\"7\"}]}", "2: a=7"},
    {"name,power\na,.3\nb,.25\n", "2: a=300000 b=250000"},
    {"{\"validators\":[" ONE("AA", "10") "],\"pagination\":{\"next_key\":null,\"total\":\"2\"}}",
     "first 1 of 2"},
    {"name,power\nK\xc3\xb6ln,3\nb,4\n", "2: K\xc3\xb6ln=3 b=4"},
    {"name;power\n“x”;1’400\nb;300\n", "2: “x”=1400 b=300"},
    {"name,power\nb,4\nK\xf6ln,3\n", "line 3: it is not in UTF-8"},
    {"name,power\na,4O0\nb,300\n", "the power of a is not a number"},
    {"name,power\na,４００\nb,300\n", "2: a=400 b=300"},
    {"name,power\na,1.2bn\nb,9 million\nc,8万\nd,700\n", "2: a=1200000000 b=9000000 c=80000 d=700"},
    {"name;power\na;1,5 Mio. ATOM\nb;900 Tsd. ATOM\n", "2: a=1500000 b=900000"},
    {"name,power\na,4 ATOM\nb,3000000uatom\n", "have different units"},
    {"name,power\na,5\nb,4\nEU Total,9\nc,2\nUS Total,2\nGrand Total,11\nMax,5\n",
     "2: a=5 b=4 c=2 [EU Total: a total] [US Total: a total] [Grand Total: "
     "a total] [Max: a total]"},
    {"name,power\nИтого,9\na,5\nb,4\nTotal bonded,15\n",
     "2: a=5 b=4 [Итого: a total] [Total bonded: a total]"},
    {"name,power\na,5\nTotal Node,5\nMax,4\nc,4\n", "2: a=5 Total Node=5 Max=4 c=4"},
    {"#,name,power\n1,a,5\n2,b,4\nTotal,2,9\n# 3,c,1\n", "2: a=5 b=4 c=1 [Total: a total]"},
    {"name,power\na,5\n# b,4\n", "2: a=5 [# b: a comment]"},
    {"name;power;jailed\na;5;FALSCH\nb;4;WAHR\nc;3;t\n", "2: a=5 [b: jailed] [c: jailed]"},
    {"name,power,Validator status\na,5,Active (jailed: no)\nb,4,Jailed\n", "2: a=5 [b: jailed]"},
    {"name,tokens,Bonded\na,5,true\nb,4,false\n", "2: a=5 [b: inactive]"},
    {"name,power\na | x,5\nb | y,4\n", "2: a | x=5 b | y=4"},
    {"┌──┬──┐\n│ name │ power │\n├──┼──┤\n│ a │ 5 │\n└──┴──┘\n", "2: a=5"},
    {"name power\na 5\nb 4\n", "put a comma, a semicolon or a tab before each power"},
    {"name,a,b,c\npower,5,4,3\n", "transpose it"},
    {"a,\nb,4\nc,3\n", "2: b=4 c=3 [a: taken for titles]"},
    {"01node,5\nb,4\nc,3\n", "2: 01node=5 b=4 c=3"},
    {"a,b,1,2\nc,d,3,5\n", "the columns 3, 4 could each be the voting power"},
    {"validators:\n- val_key: k1\n  moniker: a\n  status: ACTIVE\n- val_key: k2\n  status: "
     "PAUSED\n",
     "0: a=1 [: paused]"},
    {"The power of two\nis 4.\nMore follows.\n", "no validator with a voting power"},
    {"{\"chain_id\":\"new-1\",\"app_state\":{\"genutil\":{\"gen_txs\":[{\"body\":{\"messages\":[{"
     "\"description\":{\"moniker\":\"a\"},"
     "\"pubkey\":{\"key\":\"k1\"},\"value\":{\"denom\":\"utia\",\"amount\":\"7000000\"}}]}},{"
     "\"type\":\"auth/StdTx\",\"value\":{\"msg\":[{\"type\":"
     "\"cosmos-sdk/"
     "MsgCreateValidator\",\"value\":{\"description\":{\"moniker\":\"b\"},\"pubkey\":"
     "\"valconspub1\",\"value\":{\"amount\":\"5000000\"}}}]}}]}}}",
     "2: a=7 b=5"},
};

/* Reads the text as a network file. Asserts that the network is `expected`, or that the error
 * contains it. */
static void assert_network_read_as(const char *text, const char *expected)
{
    char path[] = "/tmp/stagger-network-XXXXXX", error[INPUT_ERROR_MAX] = "", actual[1024];
    struct genesis genesis;
    struct network_reading reading = {.column = 0};
    int file = mkstemp(path);
    assert_int_equal(write(file, text, strlen(text)), strlen(text));
    assert_int_equal(close(file), 0);
    if (network_from_file(path, &(struct table_hints){NULL, 0}, &genesis, &reading, error)) {
        int used = snprintf(actual, sizeof actual, "%d:", (int)genesis.kind);
        for (uint32_t i = 0; i < genesis.record_count; i++)
            used += snprintf(actual + used, sizeof actual - (size_t)used, " %s=%lld",
                             genesis.records[i].moniker, (long long)genesis.records[i].power);
        for (uint32_t i = 0; i < reading.left_out_count; i++)
            used += snprintf(actual + used, sizeof actual - (size_t)used, " [%s: %s]",
                             reading.left_out[i].name, reading.left_out[i].why);
        assert_string_equal(actual, expected);
        genesis_clear(&genesis);
    } else if (!strstr(error, expected)) {
        fail_msg("%s\nrefused: %s", text, error);
    }
    reading_clear(&reading);
    assert_int_equal(unlink(path), 0);
}

static void test_each_file_is_read_or_refused(void **state)
{
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_network_read_as(cases[i].text, cases[i].expected);
    (void)state;
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_file_is_read_or_refused)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
