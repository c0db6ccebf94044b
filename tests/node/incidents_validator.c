/* The incidents that concern our validator: its node, its place in the set, its turns, and problems
 * that are not urgent. */
#include "node/agent/internal.h"
#include "tests/node/incidents.h"

#include <string.h>

void wait_for_turn_state(enum coord_state state)
{
    for (int i = 0; world_state(&night.chain) != state && i < 200; i++)
        night_advance(WORLD_BLOCK_MS);
}

/* --- our node --- */

void stop_our_node(void)
{
    night.chain.node.up = false;
}

void start_our_node(void)
{
    night.chain.node.up = true;
}

void stop_our_signing(void)
{
    night.chain.silent[US] = true;
}

void resume_our_signing(void)
{
    night.chain.silent[US] = false;
}

void hang_our_node(void)
{
    night.chain.node.stuck = night.chain.silent[US] = true;
}

void unhang_our_node(void)
{
    night.chain.node.stuck = night.chain.silent[US] = false;
}

/* Puts our node 40 blocks behind, catching up and not signing. */
static void make_node_lag(void)
{
    night.chain.node.catching_up = night.chain.silent[US] = true;
    night.chain.node.lag = 40;
}

static void let_node_catch_up(void)
{
    night.chain.node.catching_up = night.chain.silent[US] = false;
    night.chain.node.lag = 0;
}

static void restart_node_within_seconds(void)
{
    stop_our_node();
    night_advance(12000);
    start_our_node();
}

static void put_node_on_fork(void)
{
    night.own.conflict = true;
    stop_our_signing();
}

static void take_node_off_fork(void)
{
    night.own.conflict = false;
    resume_our_signing();
}

static void miss_every_fourth_block(void)
{
    night.miss_every = 4;
    night_advance(2 * MINUTE_MS); /* a single missed block is not reported */
}

static void stop_missing_blocks(void)
{
    night.miss_every = 0;
}

static void miss_one_block(void)
{
    stop_our_signing();
    night_advance(WORLD_BLOCK_MS);
    resume_our_signing();
}

/* Lets no block reach our node, while peers report that the chain continues. */
static void cut_node_off_from_blocks(void)
{
    night.cut_off = true;
    night_advance(MINUTE_MS / 2); /* until others are seen to be ahead */
}

static void let_blocks_reach_node(void)
{
    night.cut_off = false;
}

/* Stops our signing, and then slows the blocks, as if the next proposer were down too. */
static void stop_signing_and_slow_blocks(void)
{
    stop_our_signing();
    night_advance(MINUTE_MS);
    night.chain.block_ms = 21000;
}

static void resume_signing_and_block_time(void)
{
    resume_our_signing();
    night.chain.block_ms = WORLD_BLOCK_MS;
}

/* Leaves our node's process running, while it neither answers nor signs. */
static void freeze_node(void)
{
    night.process_runs = true;
    stop_our_node();
}

/* Hangs our node, and freezes it 24 s later. The agent believes its last answer until the next is
 * overdue. */
static void hang_then_freeze_node(void)
{
    hang_our_node();
    night_advance(24000);
    freeze_node();
}

static void restart_frozen_node(void)
{
    night.process_runs = false;
    start_our_node();
    unhang_our_node();
}

static void unfreeze_node(void)
{
    night.process_runs = false;
    start_our_node();
}

static void fail_node_start_for_disk_space(void)
{
    stop_our_node();
    snprintf(night.agent->node.trouble, sizeof night.agent->node.trouble, "%s",
             "it ended at once: write /data/wal: no space left on device");
}

static void free_space_and_start_node(void)
{
    night.agent->node.trouble[0] = '\0';
    start_our_node();
}

/* Crashes our node in a loop, in which it answers for 12 of every 42 seconds, and leaves it
 * down. */
static void crash_node_repeatedly(void)
{
    stop_our_signing();
    for (int i = 0; i < 4; i++) {
        stop_our_node();
        night_advance(30000);
        start_our_node();
        night_advance(12000);
    }
    stop_our_node();
}

static void end_crash_loop(void)
{
    resume_our_signing();
    start_our_node();
}

/* --- our place in the set --- */

/* Removes our validator from the set with this status, and bars its return for inactive_ms. */
static void remove_us_from_set(enum coord_status status, int64_t inactive_ms)
{
    struct member_world *w = &night.chain;
    world_put(w, US, false);
    w->self.status = status;
    w->self.inactive_until = instant_after(w->now, inactive_ms);
    night_advance(3 * WORLD_BLOCK_MS);
    world_tell_self(w);
}

static void give_node_foreign_key(void)
{
    memset(night.own.address, 7, sizeof night.own.address);
}

static void give_node_our_key(void)
{
    memset(night.own.address, 0, sizeof night.own.address);
}

static void jail_our_validator(void)
{
    remove_us_from_set(COORD_JAILED, 0);
}

static void deactivate_us_for_15_minutes(void)
{
    remove_us_from_set(COORD_INACTIVE, 15 * MINUTE_MS);
}

static void wait_out_inactivity(void)
{
    night_advance(6 * MINUTE_MS);
}

static void return_us_to_set(void)
{
    world_put(&night.chain, US, true);
    night.chain.self.status = COORD_ACTIVE;
    night_advance(3 * WORLD_BLOCK_MS);
    world_tell_self(&night.chain);
}

/* --- our turn --- */

void pause_us_for_ten_minutes(void)
{
    world_command(&night.chain, COMMAND_PAUSE, 10 * MINUTE_MS);
    snprintf(night.agent->turn.reason, sizeof night.agent->turn.reason, "%s", "a new disk");
    wait_for_turn_state(COORD_OFFLINE);
}

static void overstay_pause(void)
{
    night_advance(11 * MINUTE_MS);
}

void unpause_our_validator(void)
{
    world_command(&night.chain, COMMAND_UNPAUSE, 0);
    wait_for_turn_state(COORD_DONE);
}

static void start_turn_with_hanging_step(void)
{
    world_command(&night.chain, COMMAND_REBOOT, WORLD_WORK_MS);
    wait_for_turn_state(COORD_PAUSED);
    night.chain.manual = true;
    night.agent->node.step_ms = night.chain.now.ms;
    night_advance(4 * MINUTE_MS);
}

static void finish_hanging_turn(void)
{
    world_come_back(&night.chain);
    wait_for_turn_state(COORD_DONE);
}

static void hold_turns(void)
{
    world_command(&night.chain, COMMAND_HOLD, 0);
}

static void run_successful_turn(void)
{
    world_command(&night.chain, COMMAND_REBOOT, WORLD_WORK_MS);
    wait_for_turn_state(COORD_DONE);
}

static void install_version_that_does_not_sign(void)
{
    night.target = "v2";
    world_command(&night.chain, COMMAND_REBOOT, WORLD_WORK_MS);
    wait_for_turn_state(COORD_UNPAUSING);
    stop_our_signing();
    wait_for_turn_state(COORD_SETTLING);
}

/* Installs a version that does not sign, until the chain deactivates our validator. */
static void install_bad_version_until_inactive(void)
{
    install_version_that_does_not_sign();
    remove_us_from_set(COORD_INACTIVE, 60 * MINUTE_MS);
}

/* Runs a turn in which installing the new version fails, so that the old one returns. */
static void run_failing_turn(void)
{
    world_fail_step(&night.chain, STEP_REINIT, 100);
    snprintf(night.agent->node.failure, sizeof night.agent->node.failure, "%s",
             "v2 ended at once: unknown flag --fast");
    world_command(&night.chain, COMMAND_REBOOT, WORLD_WORK_MS);
    wait_for_turn_state(COORD_DONE);
}

/* Reports what the owner of the node reports when an upgrade has installed its binary. */
static void replace_version_by_upgrade(void)
{
    world_fail_step(&night.chain, STEP_REINIT, 0);
    agent_event(night.agent, &(struct coord_event){.kind = EVENT_UPGRADED});
}

static void run_successful_turn_after_failure(void)
{
    world_fail_step(&night.chain, STEP_REINIT, 0);
    run_successful_turn();
}

/* --- problems that are not urgent --- */

static void skew_host_clock(void)
{
    night.agent->follow.clock_off_ms = 7 * MINUTE_MS;
}

static void correct_host_clock(void)
{
    night.agent->follow.clock_off_ms = 0;
    night.agent->follow.is_clock_known = true;
}

/* Sets the balance of our account, and tells the core whether it covers the fees of a turn. */
static void set_balance(uint64_t coins)
{
    night.facts->balance = coins;
    night.chain.self.funded = coins > night.facts->turn_fees;
    world_tell_self(&night.chain);
}

static void empty_our_account(void)
{
    set_balance(0);
}

static void refill_our_account(void)
{
    set_balance(1000);
}

static void refill_account_and_unpause(void)
{
    refill_our_account();
    unpause_our_validator();
}

void cut_our_gossip(void)
{
    night.gossip.bound = 0;
}

static void cut_gossip_for_a_minute(void)
{
    cut_our_gossip();
    night_advance(MINUTE_MS);
}

void restore_our_gossip(void)
{
    night.gossip.bound = 3;
}

static void give_four_members_other_charter(void)
{
    night.other_charters = 4;
}

static void restore_common_charter(void)
{
    night.other_charters = 0;
}

static void stop_node_and_refuse_messages(void)
{
    night.receiver_refuses = true;
    stop_our_node();
}

/* Fills the agent's disk without a failed write. An agent that seldom writes would notice it
 * late. */
static void fill_disk_before_any_write(void)
{
    night.disk_full = true;
}

static void free_disk_space(void)
{
    night.disk_full = false;
}

static void fail_journal_writes(void)
{
    night.journal_error =
        "the journal cannot be written (No space left on device): free some disk space; "
        "nothing is lost, and nothing new is started until then";
}

static void allow_journal_writes(void)
{
    night.journal_error = "";
}

/* --- the table --- */

const struct night nights_of_validator[] = {
    {"its node is down", .begins = stop_our_node, .ends = start_our_node,
     .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_NODE, .level = MESSAGE_CRITICAL,
     .says = {"its node does not answer"}, .remedy = "systemctl restart validatord",
     .never = "misses", .last = "in the set and signing"},
    {"the node is frozen: it runs and does not answer", .begins = freeze_node,
     .ends = unfreeze_node, .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_NODE,
     .level = MESSAGE_CRITICAL, .says = {"its node is running, but neither answers nor signs"},
     .remedy = "stagger reboot", .last = "in the set and signing"},
    {"the node hangs, and then answers no more", .begins = hang_then_freeze_node,
     .ends = restart_frozen_node, .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_NODE,
     .level = MESSAGE_CRITICAL, .says = {"its node is running, but neither answers nor signs"},
     .remedy = "stagger reboot", .last = "in the set and signing"},
    {"the node has no room, and ends at once", .begins = fail_node_start_for_disk_space,
     .ends = free_space_and_start_node, .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_NODE,
     .level = MESSAGE_CRITICAL, .says = {"its node is down", "no space left on device"},
     .remedy = "systemctl restart validatord", .last = "in the set and signing"},
    {"the node ends again and again", .begins = crash_node_repeatedly, .ends = end_crash_loop,
     .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_NODE, .level = MESSAGE_CRITICAL,
     .says = {"its node does not answer"}, .remedy = "systemctl restart validatord"},
    {"its node is down, and no message gets through", .begins = stop_node_and_refuse_messages,
     .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_NODE, .level = MESSAGE_CRITICAL,
     .says = {"its node does not answer"}, .allows_more = true},
    {"the node is restarted by hand, within seconds", .begins = restart_node_within_seconds,
     .kind = NOTHING},
    {"the signer is away, and the node follows", .begins = stop_our_signing,
     .ends = resume_our_signing, .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_SIGNING,
     .level = MESSAGE_CRITICAL, .says = {"has signed nothing since", "check its signer"},
     .remedy = "stagger reboot", .last = "in the set and signing"},
    {"the signer is away, and blocks are late", .begins = stop_signing_and_slow_blocks,
     .ends = resume_signing_and_block_time, .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_SIGNING,
     .level = MESSAGE_CRITICAL, .says = {"has signed nothing since"},
     .last = "in the set and signing"},
    {"the node hangs at a block", .begins = hang_our_node, .ends = unhang_our_node,
     .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_NODE, .level = MESSAGE_CRITICAL,
     .says = {"behind the others", "is not catching up"}, .remedy = "stagger reboot",
     .last = "in the set and signing"},
    {"the node catches up", .begins = make_node_lag, .ends = let_node_catch_up,
     .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_SIGNING, .level = MESSAGE_CRITICAL,
     .says = {"40 blocks behind", "signs again when it has caught up"}},
    {"the node is on a fork", .begins = put_node_on_fork, .ends = take_node_off_fork,
     .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_NODE, .level = MESSAGE_CRITICAL,
     .says = {"fork", "load a snapshot"}},
    {"only this node has stopped", .begins = cut_node_off_from_blocks,
     .ends = let_blocks_reach_node, .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_NODE,
     .level = MESSAGE_CRITICAL, .says = {"only this node has stopped"}, .remedy = "stagger reboot",
     .never = "the chain has stopped"},
    {"one block in four is missed", .begins = miss_every_fourth_block, .ends = stop_missing_blocks,
     .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_SIGNING, .level = MESSAGE_WARNING,
     .says = {"it has missed"}, .remedy = "journalctl"},
    {"one block is missed", .begins = miss_one_block, .kind = NOTHING},

    {"the node has invented a key", .begins = give_node_foreign_key, .ends = give_node_our_key,
     .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_NODE, .level = MESSAGE_CRITICAL,
     .says = {"its node signs with a different key", "priv_validator_key.json is missing"}},
    {"jailed", .begins = jail_our_validator, .ends = return_us_to_set,
     .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_AWAY, .level = MESSAGE_CRITICAL,
     .says = {"has jailed", "jailed"}},
    {"inactive for a quarter of an hour", .begins = deactivate_us_for_15_minutes,
     .ends = wait_out_inactivity, .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_AWAY,
     .level = MESSAGE_CRITICAL, .says = {"INACTIVE", "keep the node running"}},
    {"paused by hand and forgotten", .before = pause_us_for_ten_minutes, .begins = overstay_pause,
     .ends = unpause_our_validator, .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_AWAY,
     .level = MESSAGE_CRITICAL, .says = {"planned 10m", "a new disk"}, .remedy = "stagger unpause",
     .last = "in the set and signing"},
    {"a turn takes too long", .begins = start_turn_with_hanging_step, .ends = finish_hanging_turn,
     .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_AWAY, .level = MESSAGE_CRITICAL,
     .says = {"planned 31s"}, .last = "in the set and signing"},
    {"a turn brings a version that signs nothing", .begins = install_version_that_does_not_sign,
     .ends = resume_our_signing, .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_AWAY,
     .level = MESSAGE_CRITICAL, .says = {"has signed nothing since"}, .remedy = "stagger cancel",
     .never = "out of the set", .last = "in the set and signing"},
    {"a turn brings a version that signs nothing, until the chain has had enough",
     .before = run_successful_turn, .begins = install_bad_version_until_inactive,
     .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_AWAY, .level = MESSAGE_CRITICAL,
     .says = {"INACTIVE", "allows its return from"}, .allows_more = true},
    {"held by its operator", .begins = hold_turns, .kind = NOTHING},
    {"a good turn", .begins = run_successful_turn, .kind = NOTHING},
    {"a turn has failed, and the old version runs", .begins = run_failing_turn,
     .ends = run_successful_turn_after_failure, .whose = PROBLEM_OF_VALIDATOR,
     .kind = MESSAGE_FAILED, .level = MESSAGE_ERROR, .says = {"its last turn failed"},
     .until_restart = "unknown flag --fast", .remedy = "stagger"},

    {"a turn has failed, and an upgrade brings another version", .begins = run_failing_turn,
     .ends = replace_version_by_upgrade, .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_FAILED,
     .level = MESSAGE_ERROR, .says = {"its last turn failed"}, .remedy = "stagger"},

    {"the clock is off", .begins = skew_host_clock, .ends = correct_host_clock,
     .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_CARE, .level = MESSAGE_WARNING,
     .says = {"7m ahead"}, .remedy = "timedatectl set-ntp true"},
    {"the account is empty", .begins = empty_our_account, .ends = refill_our_account,
     .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_CARE, .level = MESSAGE_WARNING,
     .says = {"holds 0", "costs 400"}, .remedy = "sekaid tx bank send WALLET kira1"},
    {"paused by hand, and no coins for the way back", .before = pause_us_for_ten_minutes,
     .begins = empty_our_account, .ends = refill_account_and_unpause, .whose = PROBLEM_OF_VALIDATOR,
     .kind = MESSAGE_AWAY, .level = MESSAGE_CRITICAL,
     .says = {"cannot pay for its return", "holds 0ukex", "costs 100ukex"},
     .remedy = "sekaid tx bank send WALLET kira1", .last = "in the set and signing"},
    {"gossip is cut", .begins = cut_gossip_for_a_minute, .ends = restore_our_gossip,
     .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_CARE, .level = MESSAGE_WARNING,
     .says = {"no other agent has answered"}},
    {"others play by another charter", .begins = give_four_members_other_charter,
     .ends = restore_common_charter, .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_CARE,
     .level = MESSAGE_WARNING, .says = {"charter", "is not this agent's"}},
    {"the disk is full, and nothing was to be written yet", .begins = fill_disk_before_any_write,
     .ends = free_disk_space, .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_NODE,
     .level = MESSAGE_ERROR, .says = {"the disk with the agent's files is full"},
     .remedy = "df -h"},
    {"the agent's disk is full", .begins = fail_journal_writes, .ends = allow_journal_writes,
     .whose = PROBLEM_OF_VALIDATOR, .kind = MESSAGE_NODE, .level = MESSAGE_CRITICAL,
     .says = {"No space left", "free some disk space"}},
    {.name = NULL},
};
