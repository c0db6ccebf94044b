/* libFuzzer entry of the roll call: an answer to `consensus_state` is read, counted and reported.
 * The validators are made to fit its votes, so that the input reaches the sums. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/rollcall/internal.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_fault(const struct fault *fault)
{
    assert(fault->text[0] != '\0' && strchr(fault->text, '\n') == NULL);
}

/* Returns a new set in which each validator has the address of its prevote, or else of its
 * precommit. */
static struct member *make_fitting_set(const struct reply_consensus *votes)
{
    struct member *set = calloc(votes->count, sizeof *set);
    assert(set);
    for (uint32_t i = 0; i < votes->count; i++) {
        const struct reply_vote *prevote = &votes->current.prevotes[i];
        memcpy(set[i].address, (prevote->is_seen ? prevote : &votes->current.precommits[i])->voter,
               REPLY_FINGERPRINT_SIZE);
        memcpy(set[i].address + REPLY_FINGERPRINT_SIZE, &i, sizeof i);
        set[i].power = 1 + i * 7 % 10;
    }
    return set;
}

/* Checks that the missing validators are listed heaviest first, and add up with those that are
 * back. */
static void check_report(const struct look *look)
{
    static const uint8_t self[ADDRESS_SIZE];
    struct names names;
    names_open(&names, NULL);
    json_t *report = rollcall_build_report(look, "http://node", &names, self);
    const json_t *missing = json_object_get(report, "missing");
    int64_t sum = in_number(report, "back"), heaviest = INT64_MAX;
    for (size_t i = 0; i < json_array_size(missing); i++) {
        int64_t power = in_number(json_array_get(missing, i), "power");
        assert(power <= heaviest);
        heaviest = power;
        sum += power;
    }
    bool is_whole = (int64_t)json_array_size(missing) == in_number(report, "missing_count");
    assert(!is_whole || sum == in_number(report, "total"));
    assert((in_number(report, "lacking") == 0) ==
           (3 * in_number(report, "back") > 2 * in_number(report, "total")));
    struct problem problem = problem_make(PROBLEM_NONE);
    bool is_counted = rollcall_add_to_problem(report, &problem);
    assert(is_counted && *problem_describe(problem).text != '\0');
    json_decref(report);
    names_close(&names);
}

static void count_votes(const struct reply_consensus *votes)
{
    struct member *set = make_fitting_set(votes);
    struct look look = {.kind = LOOK_COUNTED, .height = votes->height};
    struct fault fault = {""};
    if (tally_count_votes(votes, set, votes->count, &look.tally, &fault))
        check_report(&look);
    else
        check_fault(&fault);
    tally_destroy(&look.tally);
    free(set);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct reply_consensus votes;
    struct fault fault = {""};
    json_t *tree = rpc_parse((const char *)data, size, &fault);
    const json_t *result = json_object_get(tree, "result");
    if (result && reply_consensus(result, &votes, &fault)) {
        count_votes(&votes);
        reply_consensus_destroy(&votes);
    } else if (result) {
        check_fault(&fault);
    }
    json_decref(tree);
    return 0;
}
