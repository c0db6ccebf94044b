/* `stagger genesis diff A B`: prints the differences between two states. */
#include <inttypes.h>
#include <stdio.h>

#include "node/command/genesis.h"
#include "node/genesis/diff.h"

#define DEFAULT_LINES_MAX 40

static int run_genesis_diff(struct command_call *call)
{
    const bool *all = call->wishes;
    struct diff diff = {.out = stdout, .lines_max = *all ? UINT64_MAX : DEFAULT_LINES_MAX};
    struct state *a = genesis_open_named(call->words[0], &call->fault),
                 *b = a ? genesis_open_named(call->words[1], &call->fault) : NULL;
    bool good = b && diff_states(&diff, a, b, &call->fault);
    state_close(&a);
    state_close(&b);
    if (!good)
        return COMMAND_USAGE;
    if (diff.differences > diff.lines_max)
        printf("... and %" PRIu64 " more; --all prints them\n", diff.differences - diff.lines_max);
    if (diff.differences == 0)
        puts("no difference");
    /* otherwise command_do() reports the error */
    bool arrived = fflush(stdout) == 0 && !ferror(stdout);
    return diff.differences && arrived ? COMMAND_REFUSED : COMMAND_DONE;
}

static const struct command_input input = {
    .options =
        (const struct command_option[]){
            {"all", NULL, "print every difference, not only the first ones", .at = 0}, {0}},
    .wishes = sizeof(bool),
    .bare = true,
    .rights = COMMAND_AS_CALLER};

const struct command genesis_diff = {
    "genesis diff",
    "Prints the differences between two states, module by module and field by field. It "
    "matches\nrecords by their keys and not by their order; white space and the order of JSON keys "
    "make no\ndifference. Exit status 0: no difference; 2: there are some.",
    .run = run_genesis_diff,
    .input = &input,
    .operand = "A B",
    .least = 2,
    .most = 2};
