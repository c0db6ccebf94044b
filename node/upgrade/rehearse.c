/* Runs stagger's own commands in the background, days before a halt: the rehearsal, and the
 * computation of the rollback checksum. */
#include <inttypes.h>
#include <string.h>

#include "node/base/argv.h"
#include "node/base/json_value.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/loss.h"

#define REHEARSE_MS (INT64_C(13) * 3600 * 1000)
#define LAST_MS 30000 /* before the halt: none is begun later */
#define CHECKSUM_MS 600000
#define AGAIN_MS 300000

/* Starts a child process whose last line of output goes to `last`. `done` is called even if it
 * cannot be started. */
static void start_child_command(struct halt *halt, struct errand **errand, char *const *words,
                                int64_t timeout_ms, char last[ERRAND_LINE_MAX],
                                void (*done)(void *owner, bool ok, const char *text))
{
    char variable[] = REHEARSAL_VARIABLE "=all", *environment[] = {variable, NULL};
    const struct errand_config config = {.argv = words,
                                         .environment = environment,
                                         .timeout_ms = timeout_ms,
                                         .tied = true,
                                         .last = last,
                                         .owner = halt,
                                         .done = done};
    struct fault fault;
    *errand = agent_start_child(halt->agent, config, "upgrade.log", &fault);
    if (!*errand)
        done(halt, false, fault.text);
}

/* --- the rehearsal --- */

/* Returns what a result holds for: the plan, and the binary with this digest. */
static json_t *identify_rehearsal(const struct halt *halt, const uint8_t program[HASH_SIZE])
{
    return json_pack("[o, o]", json_hex(halt->core.memory.plan.id, HASH_SIZE),
                     json_hex(program, HASH_SIZE));
}

const char *rehearse_get_failure(const struct halt *halt)
{
    const json_t *note = plan_notes_get(&halt->agent->upgrade->notes, "rehearsal");
    const uint8_t *program = note ? ready_get_digest(halt->program->ready) : NULL;
    json_t *identity = program ? identify_rehearsal(halt, program) : NULL;
    bool is_same = json_equal(json_object_get(note, "of"), identity);
    json_decref(identity);
    return is_same ? in_text(note, "text") : "";
}

/* Notes a failure, so that it holds while a restarted agent rehearses again, or ends one. */
static void note_rehearsal_result(struct halt *halt, bool ok)
{
    struct plan_notes *notes = &halt->agent->upgrade->notes;
    const char *failure = strstr(halt->rehearsal.text, REHEARSAL_FAILED_TEXT);
    if (ok)
        plan_notes_put(notes, "rehearsal", NULL, NULL);
    else if (failure)
        plan_notes_put(notes, "rehearsal",
                       json_pack("{s:o, s:o}", "of",
                                 identify_rehearsal(halt, halt->rehearsal.program), "text",
                                 json_text(failure)),
                       NULL);
    halt->agent->callbacks.announce(halt->agent);
}

static void interrupt_rehearsal(struct halt_rehearsal *rehearsal)
{
    if (rehearsal->errand && !rehearsal->interrupted)
        errand_end(rehearsal->errand);
    rehearsal->interrupted = rehearsal->errand != NULL;
}

void rehearse_forget(struct halt *halt)
{
    interrupt_rehearsal(&halt->rehearsal);
    memset(halt->rehearsal.program, 0, HASH_SIZE);
    halt->rehearsal.text[0] = '\0';
}

/* Returns when a rehearsal that has not passed is repeated, since its cause can go away. Each pause
 * is half of the time that is left, so the repeats are few. */
static int64_t choose_repeat_ms(const struct halt *halt)
{
    int64_t pause_ms = instant_since(halt->core.memory.plan.time, upgrade_now(halt->agent)) / 2;
    return zclock_mono() + (pause_ms > AGAIN_MS ? pause_ms : AGAIN_MS);
}

/* Stores and logs the result of the rehearsal, unless it was interrupted. */
static void on_rehearsal_ended(void *owner, bool ok, const char *text)
{
    struct halt *halt = owner;
    struct halt_rehearsal *rehearsal = &halt->rehearsal;
    rehearsal->errand = NULL;
    rehearsal->again_ms = ok ? INT64_MAX : choose_repeat_ms(halt);
    if (rehearsal->interrupted)
        return;
    rehearsal->awaits_go &= !ok;
    if (!*rehearsal->text)
        snprintf(rehearsal->text, sizeof rehearsal->text, "the rehearsal %s", text);
    agent_say(halt->agent, ok ? LEVEL_INFO : LEVEL_UNUSUAL, "upgrade %.60s: %.280s",
              halt->kept.name, rehearsal->text);
    note_rehearsal_result(halt, ok);
    agent_changed(halt->agent);
}

/* Starts `stagger upgrade rehearse` in the background, which tests the next genesis on today's
 * state. */
static void start_rehearsal(struct halt *halt)
{
    const struct cosmovisor *tree = &halt->program->tree;
    struct halt_rehearsal *rehearsal = &halt->rehearsal;
    struct argv words = {.count = 0};
    argv_add_own_command(&words, "upgrade", "rehearse");
    argv_add(&words, "--process-home=%s", tree->home);
    argv_add(&words, "--process-name=%s", tree->name);
    argv_add(&words, "--name=%s", halt->kept.name);
    argv_add(&words, "--upgrade-mode=%s", halt->asks ? "ask" : "auto");
    rehearsal->interrupted = false;
    rehearsal->awaits_go = halt->asks && fetch_is_from_plan(tree, halt->kept.name);
    start_child_command(halt, &rehearsal->errand, words.list, REHEARSE_MS, rehearsal->text,
                        on_rehearsal_ended);
}

void rehearse_if_due(struct halt *halt)
{
    /* A rehearsal must not run near the halt, which needs the whole machine. */
    struct halt_rehearsal *rehearsal = &halt->rehearsal;
    const struct ladder_memory *m = &halt->core.memory;
    const uint8_t *program = ready_get_digest(halt->program->ready);
    bool forks = m->plan.kind == LADDER_FORK || m->plan.kind == LADDER_FORK_ID;
    if (m->state != LADDER_READY) {
        interrupt_rehearsal(rehearsal);
        return;
    }
    if (rehearsal->errand || halt->agent->upgrade->loss.errand || !forks || !program ||
        (memcmp(program, rehearsal->program, HASH_SIZE) == 0 &&
         zclock_mono() < rehearsal->again_ms && !(rehearsal->awaits_go && !halt->asks)) ||
        m->plan.time.ms - upgrade_now(halt->agent).ms < LAST_MS)
        return;
    memcpy(rehearsal->program, program, HASH_SIZE);
    start_rehearsal(halt);
}

/* --- the rollback_checksum that the plan should name --- */

/* Ends the computation of the rollback_checksum, whose digits or error are in announced->text, and
 * allows a retry after AGAIN_MS if it failed. KIP_65 wants the checksum of the genesis with which
 * the old chain would continue. */
static void on_checksum_computed(void *owner, bool ok, const char *text)
{
    struct halt_checksum *announced = &((struct halt *)owner)->announced;
    announced->errand = NULL;
    announced->again_ms = ok ? INT64_MAX : zclock_mono() + AGAIN_MS;
    if (!*announced->text)
        text_fit(announced->text, sizeof announced->text, "%s", text);
}

void rehearse_compute_checksum(struct halt *halt)
{
    struct halt_checksum *announced = &halt->announced;
    int64_t time_s = halt->core.memory.plan.time.ms / 1000;
    struct argv words = {.count = 0};
    if (announced->errand || (announced->time_s == time_s && zclock_mono() < announced->again_ms))
        return;
    announced->time_s = time_s;
    announced->text[0] = '\0';
    if (!*halt->home) {
        on_checksum_computed(halt, false, HALT_NO_HOME_TEXT);
        return;
    }
    argv_add_own_command(&words, "genesis", "rollback");
    argv_add(&words, "--upgrade-time=%" PRId64, time_s);
    argv_add(&words, "--announce=%s/config/genesis.json", halt->home);
    start_child_command(halt, &announced->errand, words.list, CHECKSUM_MS, announced->text,
                        on_checksum_computed);
}
