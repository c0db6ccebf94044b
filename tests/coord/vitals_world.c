/* Turns moves into events (vitals_world.h). */
#include "tests/coord/vitals_world.h"

static constexpr int64_t BLOCK_MS = 1000;
static constexpr int64_t WAIT_MS = 12000;
static constexpr int64_t REST_MS = 600000;
static constexpr int64_t BOOT_TIME_MS = 1'800'000'000'000;
static constexpr uint64_t FIRST_HEIGHT = 100;
static constexpr uint64_t RISE_BLOCKS = 4;

static struct instant read_wall_clock(const struct vitals_world *world)
{
    return (struct instant){BOOT_TIME_MS + world->now_ms};
}

static void pass(struct vitals_world *world, struct vitals_event event)
{
    event.now_ms = world->now_ms;
    event.now = read_wall_clock(world);
    if (event.question.mark == 0)
        event.question =
            (struct vitals_question){vitals_mark_question(&world->vitals), world->now_ms};
    vitals_step(&world->vitals, &event);
}

void vitals_world_pass_event(struct vitals_world *world, struct vitals_event event)
{
    pass(world, event);
}

static void pass_facts(struct vitals_world *world)
{
    pass(world, (struct vitals_event){.kind = VITALS_FACTS, .facts = &world->facts});
}

static void pass_process(struct vitals_world *world, enum vitals_process_state state,
                         bool has_exited)
{
    pass(world,
         (struct vitals_event){.kind = VITALS_PROCESS, .process = {state, has_exited, true}});
}

static void pass_answer(struct vitals_world *world, struct vitals_question question,
                        bool is_catching_up)
{
    const struct vitals_answer answer = {
        .block = {.height = world->node_height, .time = world->node_time},
        .is_catching_up = is_catching_up};
    pass(world,
         (struct vitals_event){.kind = VITALS_ANSWER, .question = question, .answer = &answer});
}

static void pass_silence(struct vitals_world *world, enum vitals_silence kind)
{
    pass(world, (struct vitals_event){.kind = VITALS_SILENCE,
                                      .silence = {.kind = kind, .why = "no answer"}});
}

static void raise_chain(struct vitals_world *world, uint64_t blocks)
{
    world->chain_height += blocks;
    world->block_time = read_wall_clock(world);
}

static void take_block(struct vitals_world *world, bool is_catching_up)
{
    if (world->node_height == world->chain_height)
        raise_chain(world, 1);
    world->node_height = is_catching_up ? world->node_height + 1 : world->chain_height;
    world->node_time = world->block_time;
    pass_answer(world, (struct vitals_question){}, is_catching_up);
}

static void make_block(struct vitals_world *world, bool has_vote)
{
    const struct instant before = world->block_time;
    raise_chain(world, 1);
    world->facts.feed = (struct vitals_feed){.is_following = true,
                                             .head = world->chain_height,
                                             .read = world->chain_height,
                                             .seen_ms = world->now_ms,
                                             .is_live = has_vote};
    pass(world,
         (struct vitals_event){.kind = VITALS_BLOCK,
                               .block = {{.height = world->chain_height, .time = world->block_time},
                                         before,
                                         true,
                                         has_vote}});
    pass_facts(world);
}

static void ask_others(struct vitals_world *world)
{
    pass(world, (struct vitals_event){.kind = VITALS_OTHERS_ASKED});
    pass(world, (struct vitals_event){.kind = VITALS_REPORT,
                                      .report = {VITALS_OTHERS, world->chain_height, 1, false}});
    pass(world, (struct vitals_event){.kind = VITALS_REPORT,
                                      .report = {VITALS_STRANGERS, world->chain_height, 1, false}});
}

static void restart_agent(struct vitals_world *world)
{
    const struct vitals_event recall = {
        .kind = VITALS_RECALL, .recalled = {world->vitals.outage, world->vitals.course.halt}};
    world->vitals = (struct vitals){};
    world->question = (struct vitals_question){};
    world->facts.feed = (struct vitals_feed){};
    pass(world, recall);
    pass_facts(world);
}

static void play_node(struct vitals_world *world, enum vitals_move move)
{
    const struct vitals_failure panic = {{.kind = FAILURE_CONSENSUS, .text = "CONSENSUS FAILURE"},
                                         world->node_height,
                                         world->now_ms};
    if (move == MOVE_ASK)
        world->question =
            (struct vitals_question){vitals_mark_question(&world->vitals), world->now_ms};
    else if (move == MOVE_LATE_ANSWER && world->question.mark != 0)
        pass_answer(world, world->question, false);
    else if (move == MOVE_SAME_BLOCK)
        pass_answer(world, (struct vitals_question){}, false);
    else if (move == MOVE_NEXT_BLOCK || move == MOVE_OLD_BLOCK)
        take_block(world, move == MOVE_OLD_BLOCK);
    else if (move == MOVE_CLOSED_PORT || move == MOVE_TIMEOUT)
        pass_silence(world, move == MOVE_TIMEOUT ? VITALS_SILENCE_SLOW : VITALS_SILENCE_CLOSED);
    else if (move == MOVE_VOTE_IN_HALT)
        pass(world,
             (struct vitals_event){.kind = VITALS_VOTE,
                                   .vote = {.height = world->node_height + 1,
                                            .is_in_halt = vitals_does_halt_stand(&world->vitals)}});
    else if (move == MOVE_COMPLAINT)
        pass(world, (struct vitals_event){.kind = VITALS_COMPLAINT,
                                          .complaint = {"no signer", world->now_ms}});
    else if (move == MOVE_PANIC)
        pass(world, (struct vitals_event){.kind = VITALS_FAILURE, .failure = &panic});
}

void vitals_world_play(struct vitals_world *world, enum vitals_move move)
{
    world->now_ms += move == MOVE_WAIT ? WAIT_MS : BLOCK_MS;
    switch (move) {
    case MOVE_NONE:
    case MOVE_WAIT:
        pass_facts(world);
        break;
    case MOVE_STALL:
        pass(world, (struct vitals_event){.kind = VITALS_STALL});
        break;
    case MOVE_AGENT_RESTART:
        restart_agent(world);
        break;
    case MOVE_PAGE:
        pass(world, (struct vitals_event){.kind = VITALS_CRITICAL});
        break;
    case MOVE_START:
        pass(world, (struct vitals_event){.kind = VITALS_START});
        pass_process(world, VITALS_PROCESS_UP, false);
        break;
    case MOVE_STOP:
        pass_process(world, VITALS_PROCESS_DOWN, false);
        pass(world, (struct vitals_event){.kind = VITALS_STOP});
        break;
    case MOVE_EXIT:
        pass(world, (struct vitals_event){.kind = VITALS_EXIT, .exit = VITALS_EXIT_REPORTED});
        pass_process(world, VITALS_PROCESS_STARTING, true);
        break;
    case MOVE_SUPERVISOR_START:
        pass_process(world, VITALS_PROCESS_UP, false);
        break;
    case MOVE_SIGNED:
    case MOVE_MISSED:
        make_block(world, move == MOVE_SIGNED);
        break;
    case MOVE_OTHERS_RISE:
        raise_chain(world, RISE_BLOCKS);
        [[fallthrough]];
    case MOVE_OTHERS_STAND:
        ask_others(world);
        break;
    default:
        play_node(world, move);
    }
}

void vitals_world_begin(struct vitals_world *world, enum vitals_role role, bool may_rest)
{
    *world =
        (struct vitals_world){.facts = {.role = role,
                                        .is_wanted = true,
                                        .is_left_alone = true,
                                        .pace = {BLOCK_MS, BLOCK_MS, BLOCK_MS, BLOCK_MS, may_rest,
                                                 may_rest ? REST_MS : 0, may_rest ? REST_MS : 0}},
                              .now_ms = REST_MS,
                              .node_height = FIRST_HEIGHT,
                              .chain_height = FIRST_HEIGHT};
    world->block_time = world->node_time = read_wall_clock(world);
    pass_facts(world);
}

void vitals_world_settle(struct vitals_world *world)
{
    const bool signs = world->facts.role <= VITALS_SHARES_SIGNER;
    vitals_world_play(world, MOVE_SUPERVISOR_START);
    for (int i = 0; i < 3; i++) {
        vitals_world_play(world, signs ? MOVE_SIGNED : MOVE_MISSED);
        vitals_world_play(world, MOVE_NEXT_BLOCK);
    }
}

const char *vitals_world_name_move(enum vitals_move move)
{
    static const char *const names[MOVE_COUNT] = {
        "none",          "wait",         "stall",
        "agent-restart", "page",         "start",
        "stop",          "exit",         "supervisor-start",
        "ask",           "late-answer",  "same-block",
        "next-block",    "old-block",    "closed-port",
        "timeout",       "vote-in-halt", "complaint",
        "panic",         "signed",       "missed",
        "others-stand",  "others-rise"};
    return names[move];
}
