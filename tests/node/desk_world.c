#include "tests/node/desk_world.h"

#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/agent/internal.h"
#include "node/base/json_value.h"
#include "node/upgrade/steps.h"
#include "node/upgrade/agreed.h"
#include "node/upgrade/checklist.h"
#include "node/upgrade/halt.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/loss.h"
#include "node/upgrade/missed_fork.h"
#include "node/upgrade/old_version.h"
#include "node/upgrade/prospect.h"
#include "node/upgrade/readiness.h"
#include "node/upgrade/rolling_hold.h"
#include "node/upgrade/roster.h"
#include "node/upgrade/turn_refusal.h"
#include "node/upgrade/situation.h"
#include "node/upgrade/upgrade.h"
#include "node/state/permit.h"

struct member_world desk_world;
struct agent *desk_agent;
static struct probe_place place;

/* --- stand-ins --- */

struct instant agent_now(void)
{
    return desk_world.now;
}

struct instant agent_clock(const struct agent *a)
{
    (void)a;
    return desk_world.now;
}

const struct view *agent_view(const struct agent *a)
{
    (void)a;
    return desk_world.view;
}

/* The world shows its core every block. */
void agent_show_head(struct agent *a)
{
    (void)a;
}

void agent_prove_blocks_for_command(struct agent *a)
{
    (void)a;
}

void agent_ask_self(struct agent *)
{
}

void agent_tell_node(struct agent *)
{
}

/* And tells of plans by itself. */
void agent_ask_plan(struct agent *a)
{
    (void)a;
}

void agent_tell_plan_for_request(struct agent *a, struct stop_wish wish)
{
    (void)a;
    (void)wish;
}

struct coord_plan agent_derive_plan(const struct agent *a, struct stop_wish wish)
{
    (void)wish;
    return a->core.plan;
}

struct halt_summary halt_summarize(const struct agent *a)
{
    (void)a;
    return (struct halt_summary){.name = ""};
}

bool halt_has_network_left(const struct agent *agent)
{
    (void)agent;
    return false;
}

bool halt_begins_chain(const struct agent *agent, const char *chain_id)
{
    (void)agent, (void)chain_id;
    return false;
}

struct prospect prospect_collect(const struct agent *agent, const struct upgrade_report *upgrade)
{
    (void)agent, (void)upgrade;
    return (struct prospect){.name = NULL};
}

void prospect_free(struct prospect *prospect)
{
    (void)prospect;
}

bool prospect_is_overtaken(const struct agent *agent)
{
    (void)agent;
    return false;
}

bool readiness_is_trying(const struct agent *agent)
{
    (void)agent;
    return false;
}

uint32_t loss_find_at_stake(const struct agent *agent)
{
    (void)agent;
    return 0;
}

json_t *loss_describe_coming(const struct agent *agent)
{
    (void)agent;
    return json_null();
}

json_t *loss_describe_stake(const struct agent *agent)
{
    return loss_describe_coming(agent);
}

struct advice loss_advise(const struct agent *agent)
{
    (void)agent;
    return ADVICE_NONE;
}

bool loss_awaits_export(const struct agent *agent)
{
    (void)agent;
    return false;
}

json_t *loss_list_past(const struct agent *agent)
{
    (void)agent;
    return json_array();
}

const char *loss_describe_present(const struct agent *agent)
{
    (void)agent;
    return "";
}

bool loss_is_halt_ahead(const struct agent *agent)
{
    (void)agent;
    return false;
}

bool loss_is_return_held(const struct agent *agent)
{
    (void)agent;
    return false;
}

bool loss_awaits_consent(const struct agent *agent)
{
    (void)agent;
    return false;
}

bool loss_is_return_overdue(const struct agent *agent)
{
    (void)agent;
    return false;
}

bool old_version_can_be_replaced(const struct agent *agent, const char *version)
{
    (void)agent, (void)version;
    return false;
}

bool old_version_replace(struct agent *agent, const char *version, struct fault *fault)
{
    (void)agent;
    return fault_set(fault, "no upgrade needs %s", version);
}

uint64_t report_get_height(const struct agent *a)
{
    (void)a;
    return 0;
}

void report_collect_any_plan(const struct agent *a, struct upgrade_report *report)
{
    report_collect(a, report);
}

void upgrade_add_checksums(const struct agent *a, const struct upgrade_report *report,
                           json_t *object)
{
    (void)a, (void)report, (void)object;
}

bool upgrade_look_for_image(struct agent *)
{
    return false;
}

void upgrade_note_restart_stop(struct agent *a)
{
    (void)a;
}

bool situation_is_host_cured(const struct agent *a, const struct upgrade_report *report)
{
    (void)a, (void)report;
    return false;
}

void checklist_add_host_facts(const struct agent *a, struct checklist_facts *facts)
{
    (void)a, (void)facts;
}

void checklist_add_own_facts(const struct agent *a, struct checklist_facts *facts)
{
    (void)a, (void)facts;
}

bool situation_is_chain_halted(const struct agent *a, enum halt_evidence evidence)
{
    return evidence == HALT_LIKELY && a->follow.halted;
}

bool at_height_is_stopped_before(const struct agent *a)
{
    (void)a;
    return false;
}

void report_collect(const struct agent *a, struct upgrade_report *report)
{
    (void)a;
    *report = (struct upgrade_report){.subject = REPORT_NOTHING};
}

json_t *upgrade_refusal(const struct agent *agent, const char *word)
{
    return upgrade_command((struct agent *)agent, word);
}

struct agreed_summary agreed_summarize(const struct agent *agent)
{
    static const struct agreed_record no_plan = {.stage = AGREED_NONE};
    (void)agent;
    return (struct agreed_summary){.record = &no_plan, .trouble = "", .refusal = ""};
}

void agreed_deny_halt(struct agent *)
{
}

void agreed_note_turn_refusal(struct agent *agent, const char *text)
{
    (void)agent, (void)text;
}

bool rolling_hold_is_on(const struct agent *)
{
    return false;
}

struct problem rolling_hold_make_problem(const struct agent *)
{
    return problem_make(PROBLEM_RELEASE_HELD);
}

json_t *roster_collect(const struct agent *, const struct upgrade_report *, const struct prospect *)
{
    return json_null();
}

void rolling_note_refusal(struct agent *agent, const char *text)
{
    (void)agent, (void)text;
}

json_t *agreed_take_plan(struct agent *agent, const char *name, uint64_t height, bool stays_down,
                         bool only_checks)
{
    (void)agent, (void)height, (void)stays_down, (void)only_checks;
    return json_refusal(COMMAND_REFUSED, "no-upgrade", "%s", name);
}

const char *at_height_get_failing_name(const struct agent *agent)
{
    (void)agent;
    return NULL;
}

bool at_height_name_version(struct agent *agent, const char *target, struct fault *fault)
{
    (void)agent;
    return fault_set(fault, "no upgrade waits for %s", target);
}

void at_height_note(struct agent *agent, enum life_event event, const struct height_plan *plan)
{
    (void)agent, (void)event, (void)plan;
}

void agent_changed(struct agent *agent)
{
    (void)agent;
}

bool agent_sync(struct agent *agent)
{
    (void)agent;
    return true;
}

json_t *upgrade_command(struct agent *a, const char *word)
{
    (void)a;
    if (strcmp(word, "turn") == 0 || strcmp(word, "patch") == 0 || strcmp(word, "restart") == 0)
        return NULL; /* no upgrade stands against one */
    return json_refusal(COMMAND_REFUSED, "no-upgrade", word);
}

void agent_request_restart(struct agent *a)
{
    (void)a;
}

void agent_decide(struct agent *a)
{
    (void)a;
}

void upgrade_note_restart(struct agent *a)
{
    (void)a;
}

void upgrade_poll(struct agent *a)
{
    (void)a;
}

void agent_say(struct agent *a, enum coord_level level, const char *format, ...)
{
    (void)a, (void)level, (void)format;
}

static void keep_said(const struct coord_say *say)
{
    struct agent_log_line *said =
        &desk_agent->log.lines[desk_agent->log.line_count++ % AGENT_LOG_LINES_MAX];
    *said = (struct agent_log_line){desk_world.now, desk_world.core.head.n, say->level, ""};
    coord_sentence(say, said->text, sizeof said->text);
}

/* What is said is heard on a copy; the world then makes the same step itself. */
void agent_event(struct agent *a, struct coord_event *event)
{
    struct coord copy = desk_world.core;
    struct coord_effects effects;
    event->now = desk_world.now;
    event->view = desk_world.view;
    coord_step(&copy, event, &effects);
    for (uint32_t i = 0; i < effects.count; i++)
        if (effects.list[i].kind == EFFECT_SAY)
            keep_said(&effects.list[i].say);
    world_event(&desk_world, *event);
    a->core = desk_world.core;
    agent_control_changed(a);
}

/* --- the world's own doings, told to the desk --- */

void desk_changed(void)
{
    desk_agent->core = desk_world.core;
    agent_control_changed(desk_agent);
}

static void take_boundary(void)
{
    struct coord_event event = {.kind = EVENT_PERMIT};
    const struct view_block block = {.height = height_at(desk_world.height),
                                     .time = desk_world.time};
    boundaries_take(desk_agent->follow.boundaries, desk_world.view, &block, true);
    if (world_state(&desk_world) == COORD_WAITING &&
        !permit_decide(desk_agent, desk_world.core.memory.expected_ms).why.code)
        agent_event(desk_agent, &event);
}

void desk_blocks(uint32_t count)
{
    for (; count > 0; count--) {
        world_block(&desk_world);
        desk_changed();
        if (desk_agent->follow.boundaries)
            take_boundary();
    }
}

void desk_until(enum coord_state state)
{
    for (int i = 0; world_state(&desk_world) != state; i++) {
        assert_true(i < 200);
        desk_blocks(1);
    }
}

/* --- asking --- */

struct probe desk_probe(void)
{
    return probe_open(desk_agent->loop, place.path);
}

json_t *desk_ask(const char *request)
{
    return probe_ask(desk_agent->loop, place.path, request);
}

const char *desk_text_in(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text ? text : "(none)";
}

const json_t *desk_at(const json_t *object, const char *a, const char *b)
{
    const json_t *value = json_object_get(object, a);
    return b ? json_object_get(value, b) : value;
}

int64_t desk_number(const json_t *object, const char *a, const char *b)
{
    assert_true(json_is_integer(desk_at(object, a, b)));
    return json_integer_value(desk_at(object, a, b));
}

bool desk_holds_code(const json_t *reasons, const char *code)
{
    for (size_t i = 0; i < json_array_size(reasons); i++)
        if (strcmp(desk_text_in(json_array_get(reasons, i), "code"), code) == 0)
            return true;
    return false;
}

bool desk_was_said(const json_t *object, const char *part)
{
    const json_t *said = json_object_get(object, "said");
    for (size_t i = 0; i < json_array_size(said); i++)
        if (strstr(desk_text_in(json_array_get(said, i), "text"), part))
            return true;
    return false;
}

/* Reads news until the answer comes, or as long as there is any. */
json_t *desk_hear_answer(struct probe *probe)
{
    for (;;) {
        json_t *object = probe_hear(probe);
        assert_non_null(object);
        if (!json_is_true(json_object_get(object, "more")))
            return object;
        json_decref(object);
    }
}

/* The connection has had no answer: what it was told is news. Another client is answered first, so all was written. */
void desk_expect_waiting(struct probe *probe)
{
    struct pollfd item = {.fd = probe->fd, .events = POLLIN};
    json_decref(desk_ask("{\"command\":\"turns\"}\n"));
    while (probe->used > 0 || poll(&item, 1, 0) > 0) {
        json_t *object = probe_hear(probe);
        assert_non_null(object);
        assert_true(json_is_true(json_object_get(object, "more")));
        json_decref(object);
    }
}

void desk_expect_refusal(const char *request, int status, const char *code, const char *part)
{
    json_t *object = desk_ask(request);
    assert_true(json_is_false(json_object_get(object, "ok")));
    assert_int_equal(desk_number(object, "status", NULL), status);
    assert_string_equal(desk_text_in(object, "code"), code);
    if (!strstr(desk_text_in(object, "text"), part))
        fail_msg("%s is refused with: %s\n  expected: %s", request, desk_text_in(object, "text"),
                 part);
    json_decref(object);
}

void desk_expect_answer(struct probe *probe, bool ok, const char *code)
{
    json_t *object = desk_hear_answer(probe);
    assert_string_equal(desk_text_in(object, "code"), code);
    assert_int_equal(json_is_true(json_object_get(object, "ok")), ok);
    if (!ok)
        assert_int_equal(desk_number(object, "status", NULL), COMMAND_FAILED);
    json_decref(object);
    assert_null(probe_hear(probe));
    probe_close(probe);
}

/* --- beginning and end --- */

static void start(void)
{
    struct fault fault;
    struct settings *settings = settings_create();
    probe_place_make(&place);
    assert_true(settings_read_flag(settings, SETTING_AGENT_DIR, place.dir, &fault));
    desk_agent = calloc(1, sizeof *desk_agent);
    desk_agent->settings = settings;
    desk_agent->upgrade = calloc(1, sizeof *desk_agent->upgrade);
    desk_agent->loop = zloop_new();
    desk_agent->callbacks.accepts = agent_accepts;
    desk_agent->follow.stage = AGENT_RUNNING;
    desk_agent->turn.started = desk_agent->follow.ready = desk_agent->self.known = true;
    desk_agent->node.percent = -1;
    desk_agent->charter = desk_world.charter;
    desk_agent->core = desk_world.core;
    snprintf(desk_agent->self.chain_id, sizeof desk_agent->self.chain_id, "%s", "story-1");
    snprintf(desk_agent->self.moniker, sizeof desk_agent->self.moniker, "%s", "v0");
    assert_true(agent_control_start(desk_agent, &fault));
}

int desk_begin(void **state)
{
    (void)state;
    world_begin(&desk_world, NULL);
    start();
    return 0;
}

int desk_begin_open(void **state)
{
    struct world_setup setup = world_usual();
    struct fault fault;
    (void)state;
    setup.chain = CHAIN_OPEN;
    world_begin(&desk_world, &setup);
    start();
    struct settings *settings = (struct settings *)desk_agent->settings;
    assert_true(settings_read_flag(settings, SETTING_CHAIN_KIND, "cosmos", &fault));
    memcpy(desk_agent->self.validator, view_validator(desk_world.view, US)->address, ADDRESS_SIZE);
    desk_agent->follow.boundaries = boundaries_create("story-1", true);
    assert_non_null(desk_agent->follow.boundaries);
    return 0;
}

int desk_end(void **state)
{
    (void)state;
    boundaries_destroy(&desk_agent->follow.boundaries);
    struct settings *settings = (struct settings *)desk_agent->settings;
    agent_control_stop(desk_agent);
    zloop_destroy(&desk_agent->loop);
    free(desk_agent->upgrade);
    free(desk_agent);
    settings_destroy(&settings);
    probe_place_remove(&place);
    world_close(&desk_world);
    return 0;
}
