/* Implements the fixture of incident_world.h: the fakes around the agent, and the passing of
 * time. */
#include "tests/node/incident_world.h"

#include <dirent.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/base/json_value.h"
#include "node/agent/internal.h"
#include "node/runtime/internal.h"
#include "node/status/alarm.h"
#include "node/status/planned.h"
#include "node/status/concern.h"
#include "node/agent/desk.h"
#include "node/agent/page.h"
#include "node/command/status_check.h"
#include "node/command/status_page.h"
#include "node/settings/limits.h"
#include "node/notify/sender.h"
#include "node/notify/queue.h"
#include "node/guard/guard.h"
#include "node/alarm/excuses.h"
#include "node/vitals/witness.h"
#include "node/upgrade/agreed_internal.h"

#define TICK_MS 3000
#define MEMBERS 10

#define STAND_IN(type, name, ...)                                                                  \
    type __wrap_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__)

struct night_world night;

static char dir[80];
static zloop_t *loop;
static struct settings *settings;
static struct query_record records[MEMBERS];
static struct feed_validator seen[MEMBERS];
static struct sender_config sender;
static bool is_sending, is_paging; /* a message awaits the answer of the webhook; of PagerDuty */
static json_t *page;
static char *body;          /* the body of the latest HTTP answer */
static char placeholder[8]; /* what the pointers to fake objects point to */

/* --- the clock --- */

STAND_IN(int64_t, zclock_mono, void)
{
    return night.chain.now.ms;
}

STAND_IN(int64_t, zclock_time, void)
{
    return night.chain.now.ms;
}

/* --- blocks, and our node as the feed sees it --- */

STAND_IN(const struct view *, feed_view, const struct feed *feed)
{
    (void)feed;
    return night.chain.view;
}

STAND_IN(const struct feed_own *, feed_own, const struct feed *feed)
{
    (void)feed;
    return &night.own;
}

STAND_IN(struct height, feed_head, const struct feed *feed)
{
    (void)feed;
    return height_at(night.chain.height);
}

STAND_IN(struct feed_validator, feed_validator, const struct feed *feed, uint32_t validator)
{
    (void)feed;
    return seen[validator];
}

STAND_IN(json_t *, observer_make_summary, const struct feed *feed)
{
    (void)feed;
    return json_object();
}

/* No peer and no other node is asked. */
STAND_IN(uint64_t, rpc_call, struct rpc *rpc, const char *method, json_t *params, uint32_t endpoint,
         rpc_done *done, void *owner)
{
    (void)rpc, (void)endpoint, (void)done, (void)owner;
    json_decref(params);
    /* A node that leaves this call unanswered is executing a block. */
    return strcmp(method, "dump_consensus_state") != 0;
}

STAND_IN(uint64_t, chain_compare, struct chain *chain, chain_compared *done, void *owner)
{
    (void)chain, (void)done, (void)owner;
    return 1;
}

/* --- our node as its runtime sees it --- */

#define RUNTIME_ANSWERS(type, name, answer)                                                        \
    STAND_IN(type, name, const struct runtime *runtime)                                            \
    {                                                                                              \
        (void)runtime;                                                                             \
        return answer;                                                                             \
    }

RUNTIME_ANSWERS(bool, runtime_has_backup, true)
RUNTIME_ANSWERS(bool, runtime_leads_back, *night.target != '\0')
RUNTIME_ANSWERS(const char *, runtime_previous, "")
RUNTIME_ANSWERS(const char *, runtime_get_bar_file, "")
RUNTIME_ANSWERS(enum runtime_health, runtime_health,
                night.chain.node.up ? RUNTIME_UP : RUNTIME_DOWN)
RUNTIME_ANSWERS(const struct runtime_driver *, runtime_traits, runtime_driver(settings))
RUNTIME_ANSWERS(const char *, runtime_name, "systemd")
RUNTIME_ANSWERS(const char *, runtime_installed, night.installed)
RUNTIME_ANSWERS(const char *, runtime_version, night.installed)
RUNTIME_ANSWERS(const char *, runtime_target, night.target)
RUNTIME_ANSWERS(struct volume_binary, runtime_find_volume_binary, (struct volume_binary){0})
RUNTIME_ANSWERS(uint64_t, runtime_falls, 0)
RUNTIME_ANSWERS(bool, runtime_has_exited, false)
RUNTIME_ANSWERS(bool, runtime_sees_node, night.chain.node.up || night.process_runs)

STAND_IN(bool, runtime_is_installed, const struct runtime *runtime, const char *target)
{
    (void)runtime;
    return !*target || strcmp(target, night.installed) == 0;
}

STAND_IN(const char *, services_find_obstacle, const struct services *services)
{
    (void)services;
    return "";
}

/* --- the disk and gossip --- */

STAND_IN(const char *, journal_trouble, const struct journal *journal)
{
    (void)journal;
    return *night.journal_error ? night.journal_error : NULL;
}

STAND_IN(bool, journal_has_gap, const struct journal *journal)
{
    (void)journal;
    return false;
}

STAND_IN(bool, backup_is_full, const char *folder)
{
    return night.disk_full || (night.full_folder && strstr(folder, night.full_folder));
}

STAND_IN(struct gossip_stats, gossip_stats, const struct gossip *gossip)
{
    (void)gossip;
    return night.gossip;
}

STAND_IN(uint32_t, gossip_count, const struct gossip *gossip)
{
    (void)gossip;
    return MEMBERS;
}

STAND_IN(uint32_t, gossip_find, const struct gossip *gossip, const uint8_t *address)
{
    (void)gossip, (void)address;
    return VALIDATOR_NONE;
}

STAND_IN(bool, gossip_record, const struct gossip *gossip, uint32_t member, struct record *record)
{
    (void)gossip;
    *record =
        (struct record){.charter = night.agent->charter.id ^ (member <= night.other_charters)};
    return member > 0;
}

STAND_IN(struct gossip_entry, gossip_entry, const struct gossip *gossip, uint32_t member)
{
    (void)gossip;
    return (struct gossip_entry){.address = view_validator(night.chain.view, member)->address,
                                 .known = member > 0};
}

/* Every agent keeps saying what the roll has from it. */
STAND_IN(bool, readiness_read_statement, const struct agent *agent, const uint8_t *address,
         const uint8_t *plan, struct statement *statement)
{
    const struct halt_voters *voters = &agent->upgrade->halt.voters;
    (void)plan;
    *statement = (struct statement){.missing = STATEMENT_CONFIRMED};
    for (uint32_t i = 0; i < voters->roll.count; i++)
        if (memcmp(voters->voters[i].validator, address, ADDRESS_SIZE) == 0)
            statement->words.word = voters->voices[i].record.word;
    return true;
}

STAND_IN(enum gossip_double, gossip_double, const struct gossip *gossip)
{
    (void)gossip;
    return (enum gossip_double)0;
}

/* --- the receiver of messages --- */

STAND_IN(struct sender *, sender_create, const struct sender_config *config)
{
    sender = *config;
    return (struct sender *)placeholder;
}

STAND_IN(void, sender_destroy, struct sender **own)
{
    is_sending = is_paging = false;
    *own = NULL;
}

STAND_IN(void, sender_close_if_idle, struct sender *own)
{
    (void)own;
}

STAND_IN(void, sender_wait_until_idle, struct sender *own, int64_t most_ms)
{
    (void)own, (void)most_ms;
}

STAND_IN(void, sender_start_delivery, struct sender *own, enum receiver_type shape,
         const struct message *message)
{
    (void)own;
    sender.sending(sender.owner, shape);
    if (shape == RECEIVER_PAGERDUTY) {
        assert_true(night.paged_count < NIGHT_SENT_MAX);
        night.paged[night.paged_count++] = *message;
        is_paging = true;
        return;
    }
    assert_int_equal(shape, RECEIVER_WEBHOOK);
    is_sending = true;
    if (night.receiver_refuses)
        return;
    assert_true(night.sent_count < NIGHT_SENT_MAX);
    assert_int_not_equal(problem_parse_code(in_text(message->problem, "code")), PROBLEM_NONE);
    night.sent[night.sent_count] = *message;
    night.sent[night.sent_count++].problem = NULL; /* the queue frees it */
}

/* Completes each message that is being sent: as delivered, or with HTTP 503 if the receiver
 * refuses. */
static void answer_messages(void)
{
    struct sender_result answer = {.outcome = SENDER_DELIVERED};
    while (is_paging) {
        is_paging = false;
        sender.done(sender.owner, RECEIVER_PAGERDUTY, &answer);
    }
    if (night.receiver_refuses)
        answer = (struct sender_result){.outcome = SENDER_RETRY, .text = "HTTP 503"};
    for (; is_sending;) {
        is_sending = false;
        sender.done(sender.owner, RECEIVER_WEBHOOK, &answer);
    }
}

/* --- the web page and the metrics --- */

STAND_IN(struct page *, page_create, struct web *web, page_opened *opened, void *owner)
{
    (void)web, (void)opened, (void)owner;
    return (struct page *)placeholder;
}

STAND_IN(void, page_destroy, struct page **own)
{
    *own = NULL;
}

STAND_IN(uint32_t, web_count_streams, const struct web *web)
{
    (void)web;
    return 1;
}

STAND_IN(void, page_publish_state, struct page *own, json_t *state, json_t *once)
{
    (void)own;
    json_decref(page);
    json_decref(once);
    page = state;
}

STAND_IN(const char *, web_get_header, const struct web_exchange *exchange, const char *name)
{
    (void)exchange, (void)name;
    return NULL;
}

STAND_IN(void, web_answer, struct web_exchange *exchange, unsigned status, const char *type,
         char *text)
{
    (void)exchange, (void)type;
    assert_int_equal(status, 200);
    free(body);
    body = text;
}

/* --- the passing of time --- */

/* Updates the fake feed's record of when each validator entered or left the set, or paused. A
 * change of the set is caused by the block before the latest. */
static void update_feed_validators(void)
{
    const struct view *view = night.chain.view;
    struct height head = view_head(view);
    for (uint32_t v = 0; v < MEMBERS; v++) {
        struct feed_validator *one = &seen[v];
        const struct view_validator *known = view_validator(view, v);
        bool member = view_in_set(view, v, height_after(head, 1));
        if (member != one->member) {
            one->since = height_after(head, 1);
            one->since_ms = view_pulse(view, height_before(head, 1))->time;
        }
        if (known->pause.n != one->pause.n) {
            one->pause = known->pause;
            one->pause_ms = view_pulse(view, head)->time;
        }
        one->member = member;
    }
}

/* Commits the next block and shows it to the agent. If our node does not show it, the feed reads it
 * from other nodes. */
static void produce_block(void)
{
    struct member_world *w = &night.chain;
    bool silent = w->silent[US];
    w->time.ms = w->now.ms - w->block_ms;
    w->silent[US] |= night.miss_every > 0 && w->height % night.miss_every == 0;
    world_commit(w);
    w->silent[US] = silent;
    if (w->node.up && !w->node.stuck)
        world_show(w);
    else
        world_event(w, (struct coord_event){.kind = EVENT_BLOCK, .block = {w->height}});
    update_feed_validators();
    night.agent->follow.block_seen_ms = w->now.ms;
    writer_refresh_facts(night.agent);
    if (!night.are_signatures_unread)
        writer_take_block(night.agent, w->view, true);
    agent_page_record_block(night.agent);
}

/* Lets the simulated node answer the agent, or refuse its connection. */
static void ask_own_node(void)
{
    const struct world_node *node = &night.chain.node;
    writer_follow_driver(night.agent);
    if (night.is_answer_awaited)
        return;
    night.own.answers = node->up;
    if (!node->up) {
        tell_silence(night.agent, VITALS_SILENCE_CLOSED);
        return;
    }
    if (!node->stuck)
        night.own.latest = height_at(night.chain.height - node->lag);
    const struct view_pulse *pulse = view_pulse(night.chain.view, night.own.latest);
    struct vitals_answer answer = {
        .block = {.height = night.own.latest.n, .time = pulse ? pulse->time : (struct instant){}},
        .is_catching_up = node->catching_up};
    memcpy(answer.address, night.own.address, ADDRESS_SIZE);
    tell_answer(night.agent, 0, answer);
}

/* Records which of the two configured nodes, ours and the other, answer at present. */
static void update_node_comparison(void)
{
    struct chain_comparison *all = (struct chain_comparison *)chain_comparison(night.agent->chain);
    all->count = 2;
    all->witnesses[0].answered = night.chain.node.up;
    all->witnesses[1].answered = night.reachable;
    for (uint32_t i = 0; i < all->count; i++) {
        all->witnesses[i].verdict = CHAIN_WELL;
        snprintf(all->witnesses[i].status.chain_id, sizeof all->witnesses[i].status.chain_id, "%s",
                 night.agent->self.chain_id);
        all->witnesses[i].status.latest_height = (int64_t)night.chain.height;
        all->witnesses[i].status.latest_time_ms =
            view_pulse(night.chain.view, view_head(night.chain.view))->time.ms;
    }
    if (night.reachable && night.chain_stopped)
        witness_take_height(night.agent, VITALS_STRANGERS, night.chain.height);
}

/* Whatever a test lets happen, a command belongs to a step. */
static void assert_causes_lack_commands(void)
{
    struct concerns *all = concerns_collect(night.agent);
    for (const struct concern *one = all->list; one < all->list + all->count; one++)
        if (strstr(one->problem.why, "`stagger "))
            fail_msg("%s: %s", problem_get_row(one->problem.code)->code, one->problem.why);
    free(all);
}

/* Brings the agent up to date with the simulated world, runs its periodic checks, and answers its
 * messages. */
static void run_agent_tick(void)
{
    struct agent *agent = night.agent;
    agent->core = night.chain.core;
    planned_follow_turn(agent); /* before the step's effects are seen */
    alarm_save_file(agent);
    writer_refresh_facts(agent);
    ask_own_node();
    update_node_comparison();
    agent->owner.life.stage = agent->core.memory.trial ? LIFE_ON_TRIAL : LIFE_PROVEN;
    upgrade_update_halted(agent);
    writer_poll(agent, coord_between_turns(agent->core.memory.state));
    if (agent->node.step == STEP_REINIT ||
        agent->upgrade->halt.core.memory.state == LADDER_BUILDING) /* these steps make progress */
        agent->node.percent = (int)(night.chain.now.ms / MINUTE_MS % 100);
    situation_watch_halt(agent);
    agent->writer.questions.votes_mark = vitals_mark_question(&agent->vitals);
    agent_report_votes(agent);
    agent_notifications_poll(agent);
    assert_causes_lack_commands();
    answer_messages();
}

void night_poll_alarm(void)
{
    writer_refresh_facts(night.agent);
    guard_poll_migration(night.agent);
    excuses_poll(night.agent);
    alarm_poll(night.agent);
}

void night_advance(int64_t ms)
{
    struct member_world *w = &night.chain;
    uint64_t ahead = w->core.peers.head.n > w->height ? w->core.peers.head.n - w->height : 0;
    for (int64_t end_ms = w->now.ms + ms; w->now.ms < end_ms;) {
        world_wait(w, TICK_MS);
        if (w->now.ms % w->block_ms == 0 && night.cut_off)
            world_event(w, (struct coord_event){
                               .kind = EVENT_PEERS,
                               .peers = {.known = true, .head = height_at(w->height + ++ahead)}});
        else if (w->now.ms % w->block_ms == 0 && !night.chain_stopped)
            produce_block();
        night.gossip.silent_ms = night.gossip.bound > 0 ? 0 : night.gossip.silent_ms + TICK_MS;
        run_agent_tick();
    }
}

/* --- an upgrade with a halt --- */

void night_set_upgrade(enum ladder_state state, int64_t in_ms)
{
    struct halt *halt = &night.agent->upgrade->halt;
    struct ladder_memory *m = &halt->core.memory;
    halt->begun = halt->on = state != LADDER_NONE;
    m->state = state;
    m->plan.kind = LADDER_SWITCH;
    if (in_ms != 0)
        m->plan.time.ms = night.chain.now.ms + in_ms;
    if (state >= LADDER_HALTED)
        m->last = height_at(night.chain.height);
    m->begun = state >= LADDER_BUILDING;
    m->since = agent_clock(night.agent);
    m->seen = height_at(state >= LADDER_ENROLLED ? m->last.n + 1 : 0);
    snprintf(halt->kept.name, sizeof halt->kept.name, "%s", "v2");
    night.agent->log.urgent++;
}

/* Gives the agent the state for an upgrade with a halt, among MEMBERS validators of equal power. */
static void create_upgrade_state(struct agent *agent)
{
    struct upgrade *upgrade = agent->upgrade = calloc(1, sizeof *upgrade);
    struct halt *halt = &upgrade->halt;
    assert_non_null(upgrade);
    upgrade->timed = true;
    upgrade->agreed = calloc(1, sizeof *upgrade->agreed);
    assert_non_null(upgrade->agreed);
    halt->agent = agent;
    halt->program = &upgrade->program;
    upgrade->program.ready = (struct ready *)placeholder;
    halt->policy = ladder_policy_default();
    ladder_init(&halt->core, &halt->policy);
    halt->voters.voices = calloc(MEMBERS, sizeof *halt->voters.voices);
    halt->voters.voters = calloc(MEMBERS, sizeof *halt->voters.voters);
    for (uint32_t i = 0; i < MEMBERS; i++) {
        halt->voters.voices[i].power = 1;
        memcpy(halt->voters.voters[i].validator, view_validator(night.chain.view, i)->address,
               ADDRESS_SIZE);
    }
    assert_true(roll_init(&halt->voters.roll, halt->voters.voices, MEMBERS));
    halt->voters.self = US;
}

/* --- setup and teardown --- */

static const char config[] = "[runtime]\ndriver = systemd\n"
                             "[systemd]\nunit = validatord\n"
                             "[gossip]\nseeds = 0123456789abcdef0123456789abcdef"
                             "0123456789abcdef0123456789abcdef@tcp://127.0.0.1:7946\n"
                             "[notify]\nwebhook = http://127.0.0.1:9/hook\n";

/* Creates the agent's settings from the text above, with the temporary folder as its directory. */
static void load_settings(void)
{
    struct fault fault;
    settings = settings_create();
    if (!settings_read_text(settings, "night", config, sizeof config - 1, &fault) ||
        !settings_read_flag(settings, SETTING_AGENT_DIR, dir, &fault))
        fail_msg("%s", fault.text);
}

/* Gives the agent a KIRA chain client with two nodes that are never asked, and fills in healthy
 * facts about the chain. */
static void create_chain_client(struct agent *agent)
{
    const char *const urls[] = {"http://127.0.0.1:26657", "http://127.0.0.1:26658"};
    struct fault fault;
    agent->rpc = rpc_create(loop, &(struct rpc_config){.urls = urls, .url_count = 2}, &fault);
    assert_non_null(agent->rpc);
    agent->chain = chain_create(
        &(struct chain_config){
            .loop = loop, .rpc = agent->rpc, .driver = &chain_kira, .compare_off = true},
        &fault);
    assert_non_null(agent->chain);
    night.facts = (struct chain_facts *)chain_facts(agent->chain);
    night.facts->plan_at.known = night.facts->self_at.known = true;
    night.facts->properties_at.known = true;
    night.facts->properties.min_tx_fee = 100;
    night.facts->properties.max_tx_fee = 1000;
    night.facts->balance = 1000;
    night.facts->turn_fees = 400;
}

/* Passes the agent's event to the core in the simulated world, and copies the core's state back. */
static void on_step(struct agent *agent, struct coord_event *event)
{
    world_event(&night.chain, *event);
    agent->core = night.chain.core;
}

static void on_goal(struct agent *agent, enum owner_cause cause, enum owner_goal goal)
{
    owner_ask(&agent->owner, cause, goal);
}

static void on_change(struct agent *agent)
{
    (void)agent;
}

/* Creates night.agent as a running agent that is wired to the fakes. */
static void start_agent(void)
{
    struct agent *agent = night.agent = calloc(1, sizeof *agent);
    assert_non_null(agent);
    agent->settings = settings;
    agent->loop = loop;
    agent->callbacks = (struct agent_callbacks){
        .step = on_step, .ask = on_goal, .changed = on_change, .accepts = agent_accepts};
    agent->follow.stage = AGENT_RUNNING;
    agent->turn.started = agent->follow.ready = agent->self.known = true;
    agent->turn.policy = night.chain.setup.policy;
    agent->node.percent = -1;
    agent->charter = night.chain.charter;
    agent->core = night.chain.core;
    agent->feed = (struct feed *)placeholder;
    static struct runtime runtime;
    agent->runtime = &runtime;
    agent->journal = (struct journal *)placeholder;
    agent->gossip = (struct gossip *)placeholder;
    memcpy(agent->self.validator, view_validator(night.chain.view, US)->address, ADDRESS_SIZE);
    snprintf(agent->self.chain_id, sizeof agent->self.chain_id, "%s", "night-1");
    snprintf(agent->self.moniker, sizeof agent->self.moniker, "%s", "v0");
    create_chain_client(agent);
    create_upgrade_state(agent);
    writer_open(agent);
    agent_page_start(agent);
    agent->page->kept_ms = INT64_MAX; /* the day's history is never saved */
    agent_notifications_start(agent);
}

static void stop_agent(struct agent *agent)
{
    struct halt_voters *voices = &agent->upgrade->halt.voters;
    agent->page->day.count = 0;
    agent_page_stop(agent);
    message_queue_destroy(&agent->messages);
    free(agent->open_alerts);
    concerns_destroy(agent);
    chain_destroy(&agent->chain);
    rpc_destroy(&agent->rpc);
    free(voices->voices);
    free(voices->voters);
    free(agent->upgrade->agreed);
    free(agent->upgrade);
    free(agent);
}

void night_begin(void)
{
    const char *tmp = getenv("TMPDIR");
    struct world_setup setup = world_usual();
    struct fault fault;
    night.journal_error = night.ready_text = night.target = "";
    night.installed = "v1";
    night.ready = READY_OK;
    night.reachable = true;
    night.gossip = (struct gossip_stats){.peers = 9, .bound = 3, .members = MEMBERS, .known = 9};
    snprintf(dir, sizeof dir, "%s/stagger-night-XXXXXX", tmp ? tmp : "/tmp");
    assert_non_null(mkdtemp(dir));
    loop = zloop_new();
    load_settings();
    assert_true(limits_policy(settings, &setup.policy, &fault)); /* the default limits */
    world_begin(&night.chain, &setup);
    night.chain.tale = TALE_NONE;
    for (uint32_t v = 0; v < MEMBERS; v++) {
        snprintf(records[v].moniker, sizeof records[v].moniker, "v%u", v);
        seen[v] =
            (struct feed_validator){.record = &records[v], .first_member = true, .member = true};
    }
    night.chain.now.ms = (night.chain.now.ms / WORLD_BLOCK_MS + 1) * WORLD_BLOCK_MS;
    start_agent();
    night_advance(5 * MINUTE_MS);
}

/* Copies to a restarted agent what a real one would find again in the chain, the charter, its
 * journal and the node's files. */
static void copy_durable_state(struct agent *agent, const struct agent *before)
{
    struct halt *halt = &agent->upgrade->halt, *of_before = &before->upgrade->halt;
    agent->charter = before->charter;
    agent->follow.clock_off_ms = before->follow.clock_off_ms;
    agent->node.step_ms = before->node.step_ms;
    memcpy(agent->node.trouble, before->node.trouble, sizeof agent->node.trouble);
    memcpy(agent->turn.reason, before->turn.reason, sizeof agent->turn.reason);
    halt->core.memory = of_before->core.memory;
    halt->kept = of_before->kept;
    halt->begun = of_before->begun;
    halt->on = of_before->on;
    halt->asks = of_before->asks;
    memcpy(halt->voters.voices, of_before->voters.voices, MEMBERS * sizeof *halt->voters.voices);
    agent->upgrade->at_height = before->upgrade->at_height;
    agent->upgrade->situation = before->upgrade->situation;
    if (before->upgrade->at_height.plan.height > 0) /* a new agent repeats the step */
        agent->node.step = before->node.step;
}

void night_restart_agent(void)
{
    struct agent *before = night.agent;
    struct chain_facts facts = *night.facts;
    *night.facts = (struct chain_facts){.balance = 0};
    start_agent();
    *night.facts = facts;
    copy_durable_state(night.agent, before);
    stop_agent(before);
}

void night_end(void)
{
    struct dirent *entry;
    stop_agent(night.agent);
    DIR *files = opendir(dir);
    assert_non_null(files);
    while ((entry = readdir(files)))
        (void)unlinkat(dirfd(files), entry->d_name, 0);
    closedir(files);
    assert_int_equal(rmdir(dir), 0);
    settings_destroy(&settings);
    zloop_destroy(&loop);
    json_decref(page);
    free(body);
    page = NULL;
    body = NULL;
    world_close(&night.chain);
    night = (struct night_world){.chain_stopped = false};
}

/* --- the five outputs --- */

void night_read_outputs(struct night_outputs *outputs)
{
    size_t size;
    FILE *out = open_memstream(&outputs->text, &size);
    outputs->status = agent_status(night.agent);
    status_page(out, outputs->status);
    (void)fclose(out);
    out = open_memstream(&outputs->check, &size);
    outputs->level = (int)status_check(out, outputs->status);
    (void)fclose(out);
    agent_page_poll(night.agent);
    outputs->page = json_incref(page);
    agent_on_metrics(night.agent, NULL);
    outputs->metrics = strdup(body);
}

void night_free_outputs(struct night_outputs *outputs)
{
    json_decref(outputs->status);
    json_decref(outputs->page);
    free(outputs->text);
    free(outputs->check);
    free(outputs->metrics);
}
