/* The journal's records of an upgrade: its progress, the validators whose statements count
 * (voters), and their final statements. Each code_*() function both encodes and decodes, depending
 * on `code`. */
#include <assert.h>
#include <stdlib.h>

#include "node/journal/internal.h"

#define UPGRADE_VERSION 3

/* --- the progress of the upgrade --- */

/* Encodes or decodes the fields of an upgrade plan. */
static void code_plan(struct code *code, struct ladder_plan *p)
{
    code_bytes(code, p->id, sizeof p->id);
    p->kind = (enum ladder_kind)code_choice(code, p->kind, LADDER_KIND_COUNT);
    p->height.n = code_number(code, p->height.n);
    p->time.ms = code_signed(code, p->time.ms);
    p->enrolment_ms = code_signed(code, p->enrolment_ms);
}

/* Encodes or decodes the height, round and step that the validator signed last. */
static void code_last_signed(struct code *code, struct ladder_signed *s)
{
    s->height.n = code_number(code, s->height.n);
    s->round = code_small(code, s->round);
    s->step = code_small(code, s->step);
}

/* Encodes or decodes the upgrade's flags. Their order is part of the stored format. */
static void code_flags(struct code *code, struct ladder_memory *m)
{
    bool *const flags[] = {&m->begun,    &m->launched, &m->answered, &m->stalled,
                           &m->given_up, &m->voted,    &m->over,     &m->blind,
                           &m->lost,     &m->trusted,  &m->borrow};
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++)
        *flags[i] = code_flag(code, *flags[i]);
}

/* Encodes or decodes the persistent state of the upgrade's state machine. */
static void code_ladder_memory(struct code *code, struct ladder_memory *m)
{
    m->state = (enum ladder_state)code_choice(code, m->state, LADDER_STATE_COUNT);
    code_plan(code, &m->plan);
    m->last.n = code_number(code, m->last.n);
    code_bytes(code, m->last_hash, sizeof m->last_hash);
    code_bytes(code, m->genesis, sizeof m->genesis);
    m->attempt = code_small(code, m->attempt);
    m->left = code_small(code, m->left);
    m->agents = code_signed(code, m->agents);
    code_last_signed(code, &m->own[0]);
    code_last_signed(code, &m->own[1]);
    m->seen.n = code_number(code, m->seen.n);
    m->since.ms = code_signed(code, m->since.ms);
    m->ends = code_small(code, m->ends);
    code_flags(code, m);
}

/* Encodes or decodes a whole upgrade record. It writes the newest version of the format and reads
 * all. */
static void code_upgrade(struct code *code, struct journal_upgrade *u)
{
    uint64_t version = code_number(code, UPGRADE_VERSION);
    if (version < 1 || version > UPGRADE_VERSION)
        code->bad = true;
    code_ladder_memory(code, &u->memory);
    code_text(code, u->name, sizeof u->name);
    code_text(code, u->chain_id, sizeof u->chain_id);
    u->charter = code_small(code, u->charter);
    u->go = code_flag(code, u->go);
    if (version > 1)
        u->placed = code_small(code, u->placed);
    if (version > 2) {
        code_text(code, u->program.url, sizeof u->program.url);
        code_text(code, u->program.checksum, sizeof u->program.checksum);
        code_text(code, u->program.version, sizeof u->program.version);
    }
}

/* Appends the upgrade's state to the journal, and keeps it as the latest one. */
void journal_append_upgrade(struct journal *journal, const struct journal_upgrade *upgrade)
{
    assert(ladder_memory_valid(&upgrade->memory));
    struct code code = {0};
    journal->found.upgrade = *upgrade;
    journal->found.upgraded = true;
    code_upgrade(&code, &journal->found.upgrade);
    journal_append_code(journal, RECORD_UPGRADE, &code);
}

/* Decodes an upgrade record. Returns false if it is malformed or its state is not valid. */
bool journal_read_upgrade(const struct journal_record *record, struct journal_upgrade *upgrade)
{
    struct code code = code_read(record->bytes, record->size);
    *upgrade = (struct journal_upgrade){.go = false};
    code_upgrade(&code, upgrade);
    return code_finished(&code) && ladder_memory_valid(&upgrade->memory);
}

/* --- the voters --- */

/* Encodes or decodes a voter's addresses and power. */
static void code_voter(struct code *code, struct journal_voter *voter)
{
    code_bytes(code, voter->validator, sizeof voter->validator);
    code_bytes(code, voter->account, sizeof voter->account);
    voter->power = code_signed(code, voter->power);
}

/* Appends to the journal the validators whose statements count in an upgrade (voters). The final
 * statements of earlier voters are forgotten. */
void journal_append_voters(struct journal *journal, const struct journal_voter *voters,
                           uint32_t count)
{
    struct code code = {0};
    for (uint32_t i = 0; i < count; i++) {
        struct journal_voter voter = voters[i];
        code_voter(&code, &voter);
    }
    journal_keep_voters(journal, code.into, code.at);
    journal_append_code(journal, RECORD_VOTERS, &code);
}

/* Keeps a copy of an encoded list of voters in memory, and forgets all final statements. */
void journal_keep_voters(struct journal *journal, const uint8_t *bytes, size_t size)
{
    struct code content = {0};
    code_put(&content, bytes, size);
    journal_keep(journal, &journal->voters, content);
    journal_keep(journal, &journal->finals, (struct code){0});
}

/* Returns the latest list of voters with its *count, or NULL if there is none. The caller frees
 * it. */
struct journal_voter *journal_voters(const struct journal *journal, uint32_t *count)
{
    struct code code = code_read(journal->voters.into, journal->voters.at);
    struct journal_voter *voters =
        calloc(code.size / (ADDRESS_SIZE + ACCOUNT_ADDRESS_SIZE) + 1, sizeof *voters);
    for (*count = 0; voters && !code.bad && code.at < code.size; *count += !code.bad)
        code_voter(&code, &voters[*count]);
    if (*count > 0 && !code.bad)
        return voters;
    free(voters);
    *count = 0;
    return NULL;
}

/* --- the voters' final statements --- */

/* Adds the content of a RECORD_FINAL, a statement that a voter cannot retract, to the list in
 * memory from which a new journal file gets it again. */
void journal_keep_final(struct journal *journal, const uint8_t *bytes, size_t size)
{
    code_number(&journal->finals, size);
    code_put(&journal->finals, bytes, size);
    journal->memory_short |= journal->finals.bad;
}

/* Appends a gossip record that a voter cannot retract, such as that it has left an upgrade attempt.
 * Of one voter's records, the one with the higher `standing` implies the others
 * (proto/gossip/statement.h). */
void journal_append_final(struct journal *journal, uint32_t standing, const uint8_t *bytes,
                          size_t size)
{
    struct code code = {0};
    code_small(&code, standing);
    code_put(&code, bytes, size);
    journal_keep_final(journal, code.into, code.at);
    journal_append_code(journal, RECORD_FINAL, &code);
}

/* Points `content` at the kept RECORD_FINAL at offset *at, and advances *at. Returns false at the
 * end. */
static bool read_next_final(const struct journal *journal, size_t *at, struct code *content)
{
    struct code all = code_read(journal->finals.into, journal->finals.at);
    all.at = *at;
    size_t size = all.at < all.size ? (size_t)code_number(&all, 0) : 0;
    if (size == 0 || all.bad || size > all.size - all.at)
        return false;
    *content = code_read(all.from + all.at, size);
    *at = all.at + size;
    return true;
}

/* Iterates over the kept final statements; *at starts at 0. The bytes are borrowed. Returns false
 * at the end. */
bool journal_final(const struct journal *journal, size_t *at, uint32_t *standing,
                   const uint8_t **bytes, size_t *size)
{
    struct code content;
    if (!read_next_final(journal, at, &content))
        return false;
    *standing = code_small(&content, 0);
    *bytes = content.from + content.at;
    *size = content.size - content.at;
    return true;
}

/* --- writing all of it again --- */

/* Appends the kept voters, final statements and upgrade state again, so that a new journal file has
 * them. */
void journal_append_kept_upgrade(struct journal *journal)
{
    struct code content;
    if (journal->voters.at > 0)
        journal_append(journal, RECORD_VOTERS, journal->voters.into, journal->voters.at);
    for (size_t at = 0; read_next_final(journal, &at, &content);)
        journal_append(journal, RECORD_FINAL, content.from, content.size);
    if (journal->found.upgraded)
        journal_append_upgrade(journal, &journal->found.upgrade);
}
