/* Reads a network aloud: its validators, the largest share, the column that was taken, and every
 * row that was left out, so that a table that was misread does not go unnoticed. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "sim/base/common.h"
#include "sim/run/describe.h"
#include "sim/cosmos/cosmos.h"

/* Returns why the network is taken for its kind of chain, as the end of a sentence. */
static const char *explain_guess(const struct sim_config *c, const struct genesis *g)
{
    bool equal = true;
    for (uint32_t v = 1; v < g->record_count; v++)
        equal &= g->records[v].power == g->records[0].power;
    if (g->told || config_given(c, "chain"))
        return "";
    if (c->chain != CHAIN_OPEN)
        return ", since all have the power it gives";
    return equal ? ", since their power is neither KIRA's 1 nor DCL's 10"
                 : ", since their powers differ";
}

static void describe_validators(const struct sim_config *c, const struct genesis *g,
                                struct sheet *sentences)
{
    static const char *const rules[] = {[CHAIN_KIRA] = "KIRA's rules",
                                        [CHAIN_DCL] = "DCL's rules",
                                        [CHAIN_OPEN] = "a Cosmos chain's rules"};
    char down_text[40] = "", outside[40] = "", share[WORDS_MAX],
         largest[GENESIS_MONIKER_MAX + 32] = "each in the set";
    uint32_t down = 0;
    int64_t most = 0, least = INT64_MAX;
    double total = 0;
    const char *heaviest = "";
    for (const struct genesis_record *r = g->records; r < g->records + g->record_count; r++) {
        if (r->status != STATUS_ACTIVE && r->status != STATUS_NONE)
            continue;
        down += r->down;
        total += (double)r->power;
        heaviest = r->power > most ? r->moniker : heaviest;
        most = r->power > most ? r->power : most;
        least = r->power < least ? r->power : least;
    }
    if (down)
        (void)snprintf(down_text, sizeof down_text, ", %" PRIu32 " of them down", down);
    if (g->record_count > c->members)
        (void)snprintf(outside, sizeof outside, " in the set and %" PRIu32 " outside",
                       g->record_count - c->members);
    if (most != least)
        (void)snprintf(largest, sizeof largest, "the heaviest %s", heaviest);
    char text[2 * GENESIS_MONIKER_MAX + 400];
    (void)snprintf(text, sizeof text, "%s: %" PRIu32 " validator%s%s%s, %s with %s %%, by %s%s",
                   g->chain_id, c->members, words_plural(c->members), outside, down_text, largest,
                   words_fixed(share, 100 * (double)most / total, 1), rules[c->chain],
                   explain_guess(c, g));
    sheet_add_with_option(sentences, text, "%s%s", text,
                          *explain_guess(c, g) ? " (otherwise pass --chain)" : "");
}

static void describe_column(const struct network_reading *reading, struct sheet *sentences)
{
    const char *title = reading->title;
    if (reading->is_table)
        sheet_add(sentences, "The voting power is in column %" PRIu32 "%s%s%s.%s", reading->column,
                  *title ? ", '" : "", title, *title ? "'" : "",
                  reading->mark_is_open ? " Its shares are the same with either decimal mark."
                                        : "");
    else if (*title)
        sheet_add(sentences, "The voting power is '%s'.", title);
}

/* Says for each column that has empty cells how many are known. */
static void describe_gaps(const struct genesis *g, const struct network_reading *reading,
                          struct sheet *sentences)
{
    const struct {
        bool exists;
        uint32_t known;
        const char *what, *others;
    } columns[] = {
        {reading->has_zone_column, reading->known.zones, "time zone", "are drawn by chance"},
        {reading->has_status_column, reading->known.states, "status", "count as active"},
        {reading->known.jailed > 0, reading->known.jailed, "column on jail", "count as not jailed"},
        {reading->known.names > 0, reading->known.names, "name", "get a number"}};
    for (size_t i = 0; reading->is_table && i < sizeof columns / sizeof *columns; i++)
        if (columns[i].exists && columns[i].known < g->record_count)
            sheet_add(sentences,
                      "The %s is known for %" PRIu32 " of %" PRIu32 " validators; the others %s.",
                      columns[i].what, columns[i].known, g->record_count, columns[i].others);
}

/* Adds one sentence with all rows that were left out for the same reason as row `first`, and marks
 * them as listed. */
static void describe_rows_like(const struct network_reading *reading, uint32_t first, bool *listed,
                               const char *noun, struct sheet *sentences)
{
    char *text = NULL;
    size_t size = 0;
    uint32_t count = 0;
    FILE *out = open_memstream(&text, &size);
    assert(out);
    for (uint32_t i = first; i < reading->left_out_count; i++) {
        const struct left_out_row *row = &reading->left_out[i];
        if (strcmp(row->why, reading->left_out[first].why) != 0)
            continue;
        listed[i] = true;
        fprintf(out, "%s%s", count++ ? "; " : "", *row->name ? row->name : "no name");
        if (row->line)
            fprintf(out, " (line %" PRIu32 ")", row->line);
    }
    (void)fclose(out);
    sheet_add(sentences, "%" PRIu32 " %s%s left out, %s: %s.", count, noun,
              count == 1 ? " is" : "s are", reading->left_out[first].why, text);
    free(text);
}

/* Adds a sentence for each reason why rows were left out. `noun` is what it calls a row. */
static void describe_left_out(const struct network_reading *reading, const char *noun,
                              struct sheet *sentences)
{
    bool *listed = array_new(reading->left_out_count, sizeof *listed);
    for (uint32_t i = 0; i < reading->left_out_count; i++)
        if (!listed[i])
            describe_rows_like(reading, i, listed, noun, sentences);
    free(listed);
}

/* Adds a note, which on the terminal continues with advice on an option. */
static void add_advised_note(struct sheet *notes, const char *note, const char *advice)
{
    sheet_add_with_option(notes, note, "%s; %s", note, advice);
}

/* Adds the notes on what might be wrong with the source, or with the rules that it is played by. */
static void add_doubts(const struct sim_config *c, const struct genesis *g,
                       const struct network_reading *reading, struct sheet *notes)
{
    char time[WORDS_MAX];
    if (reading->halted_ms)
        sheet_add(notes,
                  "the chain is halted now, or this node is cut off: it has had no block for %s. "
                  "This simulates the network as it was before, and does not show who is down now",
                  words_duration(time, reading->halted_ms));
    for (uint32_t i = 0; i < reading->doubt_count; i++)
        sheet_add(notes, "%s", reading->doubts[i]);
    if (reading->repeats)
        sheet_add(notes,
                  "rows with the same name as an earlier one: %" PRIu32
                  ", such as '%s'; each counts as a validator, so remove any that is listed twice",
                  reading->repeats, reading->repeated);
    if (reading->known.zones > 0 && !config_given(c, "sleep") && c->sleep[0] != c->sleep[1])
        add_advised_note(
            notes,
            "the table has time zones, so operators sleep from 23:00 to 7:00, which can add "
            "hours to work by hand",
            "--sleep sets other hours");
    if (reading->unknown_zones)
        sheet_add(notes,
                  "time zones that are not understood, and are drawn by chance: %" PRIu32
                  ", such as '%s'; write them like UTC+1",
                  reading->unknown_zones, reading->unknown_zone);
    if (c->quiet && reading->left_out_count && !c->node[0])
        sheet_add_with_option(notes, "",
                              "rows that are left out: %" PRIu32
                              "; the rows, the page and a run without --quiet list them",
                              reading->left_out_count);
    if (reading->min_validators > c->members && !c->min_validators && c->chain != CHAIN_OPEN)
        sheet_add(notes,
                  "the chain's min_validators is %" PRIu64 ", above the %" PRIu32
                  " validators in its set, so none can take a turn",
                  reading->min_validators, c->members);
    if (c->quiet && c->absent.paused + c->absent.jailed > 0)
        sheet_add(notes,
                  "%" PRIu32 " validators are paused or jailed; if one has not voted YES, the "
                  "upgrade stops the chain for good",
                  c->absent.paused + c->absent.jailed);
    if (c->takes_pauses)
        add_advised_note(notes,
                         "this looks like a Cosmos chain, but is played by KIRA's rules, since the "
                         "options need a chain that can pause validators",
                         "--chain cosmos shows which one does");
    else if (g->told && c->chain != g->kind)
        sheet_add_with_option(notes, "", "--chain: the genesis is of a different kind of chain");
}

/* Lists the paused and jailed validators of a genesis, whose votes decide whether KIRA survives an
 * upgrade. Those of other sources are among the rows that were left out. */
static void describe_absent_records(const struct sim_config *c, const struct genesis *g,
                                    struct sheet *sentences)
{
    static const char *const states[2][2] = {{"paused", "paused without a YES"},
                                             {"jailed", "jailed without a YES"}};
    struct network_reading absent = {.left_out_count = 0};
    bool shows_votes = (c->lists & LIST_NO_VOTE) && !config_given(c, "no-vote");
    for (const struct genesis_record *r = g->records; r < g->records + g->record_count; r++)
        if (r->status == STATUS_PAUSED || r->status == STATUS_JAILED)
            reading_leave_out(&absent, 0, r->moniker,
                              states[r->status == STATUS_JAILED][shows_votes && !r->voted_yes]);
    describe_left_out(&absent, "validator", sentences);
    reading_clear(&absent);
}

/* Adds the notes on options that do less than they ask for. */
static void add_option_doubts(const struct sim_config *c, struct sheet *notes)
{
    bool no_agents =
        c->agents >= 0 ? c->agents == 0 : config_part(c->no_agent, c->members) == c->members;
    if (c->late.is_repeated && !c->vary[0].key[0])
        sheet_add_with_option(
            notes, "", "--late: only the last one counts; name several validators as in A,B:2h");
    for (uint32_t i = 0; config_key(i) && !c->vary[0].key[0]; i++)
        if (c->replaced_lists & config_get_list(config_key(i)))
            sheet_add_with_option(
                notes, "", "--%s: only the last one counts; name several validators as in A,B",
                config_key(i)->name);
    if ((c->lists & LIST_LOST) && c->lost == 0)
        sheet_add_with_option(notes, "", "--lost: it names no validator in the set");
    if ((c->lists & LIST_NO_AGENT) && !(c->no_agent > 0))
        sheet_add_with_option(notes, "", "--no-agent: it names no validator in the set");
    if (c->lost > c->members)
        sheet_add_with_option(notes, "",
                              "--lost: there are only %" PRIu32 " validators, and all are lost",
                              c->members);
    if (no_agents && !c->upgrade.kind && !config_given(c, "people") && !c->vary[0].key[0])
        add_advised_note(notes, "nobody restarts, since no validator has an agent",
                         "--people says when operators do it by hand");
}

void describe_network(const struct sim_config *c, const struct genesis *g,
                      const struct network_reading *reading, struct basis *basis)
{
    add_option_doubts(c, &basis->notes);
    if (!c->genesis[0] && !c->node[0])
        return;
    describe_validators(c, g, &basis->network);
    describe_column(reading, &basis->network);
    describe_gaps(g, reading, &basis->network);
    if (c->chain == CHAIN_OPEN && c->strategy == STRATEGY_DRAW &&
        (!c->upgrade.kind || c->upgrade.then_reboot))
        cosmos_describe_too_heavy(g->records, g->record_count, &basis->network);
    describe_left_out(reading, c->node[0] ? "validator" : "row", &basis->network);
    if (c->absent.paused + c->absent.jailed > 0)
        describe_absent_records(c, g, &basis->network);
    add_doubts(c, g, reading, &basis->notes);
}
