/* The process of one validator's node: one loop, in one thread.
 *
 *     block log --follow--> ledger (replica, index) --every block--> mempool
 *     chain process --PROPOSE--> signer --VOTE-->          HTTP --> RPC --> ledger, mempool
 *
 *     replaying --the log's end--> catching up --level, 1 s, a new block--> votes
 *
 * Where no new block comes (all nodes have just started, or blocks are rare) a node stops waiting for one after
 * SETTLE_MS, or there would be none for ever.
 */
#include <czmq.h>
#include <inttypes.h>
#include <malloc.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <time.h>
#include <unistd.h>

#include "proto/base/encoding.h"
#include "sim/devnet/block.h"
#include "sim/devnet/dir.h"
#include "sim/devnet/file.h"
#include "sim/devnet/heights.h"
#include "sim/devnet/home.h"
#include "sim/devnet/node/fault.h"
#include "sim/devnet/node/http.h"
#include "sim/devnet/node/log.h"
#include "sim/devnet/node/pace.h"
#include "sim/devnet/node/remote_signer.h"
#include "sim/devnet/node/rpc.h"
#include "sim/devnet/node/signer.h"
#include "sim/devnet/node/signer_check.h"
#include "sim/devnet/past.h"
#include "sim/devnet/wire.h"

#define TICK_MS 500
#define CATCH_UP_MS 1000
#define SETTLE_MS 3000
#define SLICE_BLOCKS 100 /* taken in before others of the loop get their turn */
#define MAILS_MAX 64     /* likewise */
#define INFO_MAX 8192

struct node {
    const struct devnet_node *start;
    const struct devnet_dir *dir;
    const char *program;     /* its version */
    struct node_fault fault; /* of that program */
    struct devnet_data data;
    zloop_t *loop;
    zsock_t *socket;
    struct devnet_http *http;
    struct devnet_ledger *ledger;
    struct devnet_pool *pool;
    struct devnet_signer signer;
    struct devnet_rpc rpc;
    zmq_pollitem_t signals;
    bool replaying;        /* the log that was there at the start */
    bool slicing;          /* a timer continues the replay */
    bool new_block;        /* seen since the start */
    bool up;               /* the chain process is there */
    bool failed;           /* the chain's end was said */
    bool lacks_signer;     /* remote_signer.h */
    bool is_asked_to_stop; /* by a signal that has come in the meantime */
    uint32_t ticks;
    int64_t start_ms, heard_ms; /* monotonic */
    int64_t chain_height;       /* the log's head as the chain process says */
    int64_t replayed_to;
    struct node_pace pace;
    struct node_signer_check check;
    int status; /* of the exit */
};

/* --- its log --- */

static struct time_stamp now_stamp(void)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return (struct time_stamp){.seconds = now.tv_sec, .nanos = (int32_t)now.tv_nsec};
}

static int stop(struct node *node, int status)
{
    node->status = status;
    return -1;
}

/* A plan of DCL leaves a file for whoever changes the program (x/upgrade). */
static void say_halt(struct node *node, const struct app *app, bool ends)
{
    char text[INFO_MAX], path[DEVNET_PATH_MAX], folder[DEVNET_PATH_MAX];
    struct fault fault;
    if (app_upgrade_info(app, text, sizeof text) &&
        (!devnet_make_folder(devnet_home_file(node->start->info, "data", folder), &fault) ||
         !devnet_write_alone(devnet_home_file(node->start->info, "data/upgrade-info.json", path),
                             0600, text, &fault)))
        log_error("%s", fault.text);
    bool is_early = strstr(app_halted(app), "BEFORE TRIGGER") != NULL;
    if (!is_early)
        log_error("%s", app_halted(app));
    if (ends)
        log_panic(app_halted(app));
    else
        log_consensus_failure("%s", app_halted(app));
}

/* Records the last block that was executed before the halt height stopped the node. */
static void record_halt(struct node *node)
{
    struct fault fault;
    if (!node_halt_record(node->start->home, node->rpc.halt.last_block, &fault))
        log_error("%s", fault.text);
}

/* Ends the node after the block at its halt height, as Cosmos SDK 0.47 does. */
static int exit_at_halt_height(struct node *node)
{
    record_halt(node);
    log_info("halting node per configuration height=%" PRId64 " time=0 after block %" PRId64,
             node->rpc.halt.height, node->ledger->head);
    return stop(node, 128 + SIGINT); /* it sends itself that signal */
}

#define HALT_ERROR "halt per configuration height %" PRId64 " time 0"

/* Says that the block after the last one is refused, as Cosmos SDK 0.50 does. */
static void say_refusal_at_halt_height(struct node *node, bool ends)
{
    record_halt(node);
    if (ends)
        log_exit("error during handshake: error on replay: " HALT_ERROR, node->rpc.halt.height);
    else
        log_consensus_failure("failed to apply block; error " HALT_ERROR, node->rpc.halt.height);
}

/* What a node of such a chain says, word for word. */
static void say_failure(struct node *node, bool ends)
{
    const struct app *app = node->ledger->app;
    if (node->failed)
        return;
    node->failed = true;
    if (app_dead(app))
        log_consensus_failure("failed to apply block; error %s", app_dead(app));
    else if (app_halted(app))
        say_halt(node, app, ends);
    else if (node->ledger->head > node->rpc.halt.last_block)
        say_refusal_at_halt_height(node, ends);
    else
        log_error("block %" PRId64 " cannot be applied", node->ledger->head);
}

static void say_stuck(struct node *node)
{
    if (!node->failed)
        log_consensus_failure("%s",
                              node->data.spoilt ? "wrong Block.Header.AppHash" : node->fault.words);
    node->failed = true;
}

/* --- to the chain process --- */

static bool send_frame(void *context, const struct devnet_frame *frame)
{
    struct node *node = context;
    bool arrives = frame->kind == FRAME_HELLO || !node_peers_is_cut_off(&node->rpc.peers);
    return arrives && devnet_wire_send(node->socket, NULL, frame);
}

/* The last block that this program, or these data, can have; INT64_MAX: there is no such end. */
static int64_t last_block(const struct node *node)
{
    int64_t begin = (int64_t)node->dir->genesis.initial_height.n - 1;
    if (node->data.spoilt > 0)
        return node->data.spoilt;
    if (node->fault.kind != FAULT_STOPS)
        return INT64_MAX;
    return (node->data.upgraded > begin ? node->data.upgraded : begin) + node->fault.blocks;
}

/* Returns whether its pace keeps the node from blocks that the chain has. */
static bool is_held_back(const struct node *node)
{
    return node->pace.last_block < node->chain_height;
}

static bool takes_part(const struct node *node)
{
    if (is_held_back(node))
        return false;
    return node->ledger->applied && node->fault.kind != FAULT_NO_BLOCKS &&
           node->fault.kind != FAULT_HALF_PACE && !node->lacks_signer &&
           node->ledger->head < last_block(node) && !node_peers_is_cut_off(&node->rpc.peers);
}

static bool skips_block(const struct node *node, int64_t height)
{
    return node->fault.kind == FAULT_SIGNS_A_THIRD && height % 3 != 0;
}

/* The height that its consensus works on. */
static int64_t next_height(const struct node *node)
{
    return (int64_t)model_height(app_model(node->ledger->app)).n + 1;
}

static void send_hello(struct node *node)
{
    struct devnet_frame frame = {.kind = FRAME_HELLO};
    frame.hello.node = node->start->number;
    frame.hello.height = node->ledger->head;
    frame.hello.ready =
        !node->rpc.catching_up && takes_part(node) && !skips_block(node, next_height(node));
    frame.hello.signed_height = node->signer.height;
    memcpy(frame.hello.chain, node->dir->chain, HASH_SIZE);
    (void)send_frame(node, &frame);
}

/* --- blocks --- */

static uint32_t signed_by(const struct commit *commit)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < commit->count; i++)
        count += commit->sigs[i].flag == COMMIT_FOR_BLOCK;
    return count;
}

/* What a copy of the data has to know as well. */
static void note_data(struct node *node, int64_t height)
{
    bool upgraded = app_upgraded(node->ledger->app) && height > node->data.upgraded;
    bool spoilt = node->fault.kind == FAULT_OTHER_HASH && !node->replaying && !node->data.spoilt;
    struct fault fault;
    if (upgraded)
        node->data.upgraded = height;
    if (spoilt)
        node->data.spoilt = height;
    node->rpc.other_hash = node->data.spoilt > 0 && height >= node->data.spoilt;
    if ((upgraded || spoilt) && !devnet_data_write(node->start->home, &node->data, &fault))
        log_error("%s", fault.text);
}

static bool sign_ballot(struct node *node, struct devnet_ballot *ballot,
                        uint8_t signature[ED25519_SIGNATURE_SIZE], struct fault *fault)
{
    if (ballot->height < node->check.lowest_vote)
        return fault_set(fault, "failed signing vote: height regression");
    return devnet_signer_sign(&node->signer, ballot, signature, fault);
}

/* Signs a block that the chain has long committed, as a node does that lags. No one gets it. */
static void sign_old_block(struct node *node, const struct stored_block *block)
{
    uint8_t signature[ED25519_SIGNATURE_SIZE];
    struct fault fault;
    struct devnet_ballot ballot = {.chain_id = node->dir->genesis.chain_id,
                                   .height = block->header.height,
                                   .id = block->id,
                                   .time = now_stamp()};
    if (!sign_ballot(node, &ballot, signature, &fault))
        log_error("%s", fault.text);
}

static void on_block(void *context, const struct stored_block *block)
{
    struct node *node = context;
    if (block->applied && block->header.height <= node->rpc.halt.last_block)
        note_data(node, block->header.height);
    if (node->replaying)
        return;
    if (node->fault.kind == FAULT_HALF_PACE)
        sign_old_block(node, block);
    node->new_block = true;
    node->rpc.round = 0;
    node->rpc.proposal.hash.none = true;
    node->rpc.round_ms = zclock_time();
    if (block->applied) /* otherwise nothing has happened to what it holds */
        devnet_pool_block(node->pool, block);
    if (block->header.height <= node->rpc.halt.last_block)
        log_info("block %" PRId64 ": %" PRIu32 " transactions, signed by %" PRIu32 " of %" PRIu32,
                 block->header.height, block->tx_count, signed_by(&block->seen_commit),
                 block->seen_commit.count);
    devnet_height_publish(node->dir, node->start->number, next_height(node));
    if (node->fault.kind == FAULT_SIGNS_A_THIRD) /* so that no block waits for its vote */
        send_hello(node);
}

/* DCL's programs look for the handler of an upgrade of long ago, too. */
static int64_t upgrades_done(const struct node *node)
{
    return node->dir->genesis.kind == CHAIN_KIRA ? node->data.upgraded : 0;
}

static void end_replay(struct node *node)
{
    int64_t head = node->replayed_to = node->ledger->head;
    node->replaying = false;
    app_program(node->ledger->app, node->program, false, upgrades_done(node));
    if (head == 0)
        devnet_pool_unfresh(node->pool);
    else
        log_info("replayed blocks %" PRId64 " to %" PRId64, node->ledger->first,
                 head < node->rpc.halt.last_block ? head : node->rpc.halt.last_block);
    devnet_height_publish(node->dir, node->start->number, next_height(node));
    (void)malloc_trim(0);
}

/* As real nodes do, only when the log is replayed: who gets an answer knows that the node has started. */
static int answer(struct node *node)
{
    struct fault fault;
    uint16_t port = node->rpc.port = node->start->port;
    node->http = devnet_http_start(node->loop, devnet_home_is_open(node->start->home), port,
                                   devnet_rpc_handle, &node->rpc, &fault);
    if (!node->http) {
        int status = errno == EADDRINUSE ? DEVNET_PORT_TAKEN : 1;
        log_exit("%s", fault.text);
        return stop(node, status);
    }
    log_info("answers on port %u", port);
    return 0;
}

static int on_slice(zloop_t *loop, int timer, void *context);

/* -1 when the node has to end. */
static int follow(struct node *node)
{
    struct fault fault;
    const struct node_halt *halt = &node->rpc.halt;
    bool exits = halt->kind == HALT_EXITS_AFTER && halt->last_block < last_block(node);
    int64_t wanted = exits ? halt->last_block : last_block(node);
    int64_t offered = node->rpc.peers.last_block;
    if (node->fault.kind == FAULT_HALF_PACE && !node->replaying)
        offered = (node->replayed_to + node->chain_height) / 2;
    if (offered > node->pace.last_block)
        offered = node->pace.last_block;
    int64_t left = (wanted < offered ? wanted : offered) - node->ledger->head;
    uint32_t slice = left > SLICE_BLOCKS ? SLICE_BLOCKS : left > 0 ? (uint32_t)left : 0;
    if (node->lacks_signer)
        return 0;
    if (node->fault.kind == FAULT_OTHER_HASH && !node->replaying && slice > 1)
        slice = 1; /* it may be the last */
    if (!devnet_ledger_follow(node->ledger, slice, &fault)) {
        log_exit("%s", fault.text);
        return stop(node, 1);
    }
    if (exits && node->ledger->applied && node->ledger->head >= halt->last_block)
        return exit_at_halt_height(node);
    bool stuck = node->ledger->head >= last_block(node);
    if (devnet_ledger_behind(node->ledger) && !stuck && node->ledger->head < offered) {
        if (!node->slicing)
            (void)zloop_timer(node->loop, 1, 1, on_slice, node);
        node->slicing = true;
        return 0;
    }
    if (node->replaying && node->ledger->head < app_skipped(&node->dir->genesis))
        return 0; /* the chain process is about to take those blocks over */
    bool ended = node->replaying;
    if (ended)
        end_replay(node);
    if (!node->ledger->applied) {
        say_failure(node, ended);
        /* a chain that has stopped lets nobody start again */
        return ended ? stop(node, app_halted(node->ledger->app) ? 2 : 1) : 0;
    }
    if (stuck)
        say_stuck(node);
    /* a real one has left its block sync, and never returns to it */
    if (node->rpc.other_hash || node->fault.kind == FAULT_HALF_PACE)
        node->rpc.catching_up = false;
    return ended ? answer(node) : 0;
}

static int on_slice(zloop_t *loop, int timer, void *context)
{
    struct node *node = context;
    (void)loop;
    (void)timer;
    node->slicing = false;
    return follow(node);
}

/* --- from the chain process --- */

/* Reads whom the node can reach, and tells the chain process at once if it can no longer count on its vote, or can again. */
static void update_peers(struct node *node)
{
    bool was_cut_off = node_peers_is_cut_off(&node->rpc.peers);
    node->rpc.peers = node_peers_read(node->dir, node->start->home);
    if (was_cut_off != node_peers_is_cut_off(&node->rpc.peers))
        send_hello(node);
}

/* Ends the node as CometBFT does if double_sign_check_height finds its key in a recent block. */
static int check_for_second_signer(struct node *node)
{
    int64_t height = node_signer_check_find(&node->check, node->ledger, node->signer.address);
    if (height == 0)
        return 0;
    if (!node->check.is_quiet)
        log_info(NODE_SIGNATURE_FOUND " height=%" PRId64 " module=consensus", height);
    log_panic("Failed to start consensus state: " NODE_SIGNATURE_FOUND);
    return stop(node, 2);
}

/* Begins to vote once the node has caught up. Returns -1 if it has to end instead. */
static int look_around(struct node *node)
{
    int64_t head = node->ledger->head, age_ms = zclock_mono() - node->start_ms;
    bool waited = node->new_block || head == 0 || age_ms >= SETTLE_MS;
    if (!node->rpc.catching_up || node->replaying || !node->up || head < node->chain_height ||
        age_ms < CATCH_UP_MS || !waited || node_peers_is_cut_off(&node->rpc.peers))
        return 0;
    if (check_for_second_signer(node) != 0)
        return -1;
    node->rpc.catching_up = false;
    log_info("is level at block %" PRId64 " and votes from now on", head);
    send_hello(node);
    return 0;
}

static void heard(struct node *node)
{
    node->heard_ms = zclock_mono();
    if (node->up)
        return;
    node->up = true;
    log_info("the chain process is there");
    devnet_pool_link(node->pool, true);
}

/* For judges, before anybody has the vote: one file of all validators, which no program takes back. */
static bool note_vote(const struct node *node, const struct devnet_ballot *ballot,
                      struct fault *fault)
{
    char path[DEVNET_PATH_MAX], hash[HEX_TEXT(HASH_SIZE)], address[HEX_TEXT(ADDRESS_SIZE)];
    FILE *file = fopen(devnet_dir_file(node->dir, "chain/signed", path), "a");
    hex_encode_upper(ballot->id.hash.bytes, HASH_SIZE, hash);
    hex_encode_upper(node->signer.address, ADDRESS_SIZE, address);
    bool good = file && fprintf(file, "%s %s %" PRId64 " %" PRId32 " %s\n", address,
                                ballot->chain_id, ballot->height, ballot->round, hash) > 0;
    if (file && fclose(file) != 0)
        good = false;
    return good || fault_set(fault, "%s: %s", path, strerror(errno));
}

/* Returns the time of a vote, from which the next block gets its own: the present, or in the chain's
 * past one block time after the proposed block. */
static struct time_stamp choose_vote_time(const struct node *node,
                                          const struct devnet_propose *propose)
{
    struct time_stamp now = now_stamp();
    int64_t past_ms = time_stamp_ms(&propose->time) + node->dir->block_time_ms;
    if (propose->height < devnet_past_get_end(node->dir) && past_ms < time_stamp_ms(&now))
        return devnet_time_of_ms(past_ms);
    return devnet_time_behind(&now, &propose->time);
}

static void vote(struct node *node, const struct devnet_propose *propose)
{
    struct devnet_frame frame = {.kind = FRAME_VOTE};
    struct fault fault;
    struct devnet_ballot ballot = {
        .chain_id = node->dir->genesis.chain_id,
        .height = propose->height,
        .round = propose->round,
        .id = propose->id,
        .time = choose_vote_time(node, propose),
    };
    if (!sign_ballot(node, &ballot, frame.vote.signature, &fault) ||
        !note_vote(node, &ballot, &fault)) {
        log_error("%s", fault.text);
        return;
    }
    frame.vote.height = propose->height;
    frame.vote.round = propose->round;
    frame.vote.time = ballot.time;
    (void)send_frame(node, &frame);
}

/* The log was read ahead of a question that took its time: the chain process waits for this vote too, for a while. */
static bool is_last_block(const struct node *node, const struct devnet_propose *propose)
{
    struct stored_block block;
    if (propose->height != node->ledger->head ||
        !devnet_ledger_read(node->ledger, propose->height, &block))
        return false;
    bool same = block_id_equal(&block.id, &propose->id);
    stored_block_clear(&block);
    return same;
}

static int on_propose(struct node *node, const struct devnet_propose *propose)
{
    if (node->ledger->head < propose->height - 1 && follow(node) != 0)
        return -1;
    if (node->rpc.catching_up || !takes_part(node) || skips_block(node, propose->height))
        return 0;
    int64_t head = node->ledger->head;
    int64_t next = head ? head + 1 : (int64_t)node->dir->genesis.initial_height.n;
    bool last = is_last_block(node, propose);
    struct member self;
    if ((propose->height != next && !last) ||
        !devnet_ledger_member(node->ledger, propose->height, node->signer.address, &self)) {
        log_info("is not asked rightly for a vote on block %" PRId64 " while block %" PRId64
                 " is next; nothing is signed",
                 propose->height, next);
        return 0;
    }
    if (!last) {
        node->rpc.round = propose->round;
        node->rpc.proposal = propose->id;
    }
    vote(node, propose);
    return 0;
}

static int on_frame(struct node *node, const struct devnet_frame *frame)
{
    heard(node);
    if (node->rpc.peers.is_given)
        update_peers(node);
    if (frame->kind == FRAME_PROPOSE)
        return on_propose(node, &frame->propose);
    if (frame->kind == FRAME_TX_ANSWER)
        devnet_pool_answer(node->pool, &frame->tx_answer);
    if (frame->kind != FRAME_COMMITTED)
        return 0;
    node->chain_height = frame->committed.height;
    if (follow(node) != 0)
        return -1;
    return look_around(node);
}

static int on_mail(zloop_t *loop, zsock_t *socket, void *context)
{
    struct node *node = context;
    (void)loop;
    for (int i = 0; i < MAILS_MAX; i++) {
        struct devnet_mail mail;
        struct fault fault;
        enum devnet_got got = devnet_wire_receive(socket, false, &mail, &fault);
        if (got == GOT_NOTHING)
            return 0;
        if (got == GOT_REFUSE) {
            log_error("%s", fault.text);
            continue;
        }
        int next = on_frame(node, &mail.frame);
        zmsg_destroy(&mail.message);
        if (next != 0)
            return next;
    }
    return 0;
}

/* --- time and signals --- */

static int stop_for_signal(struct node *node)
{
    log_info("is stopped by a signal at block %" PRId64, node->ledger->head);
    return stop(node, 0);
}

/* Notices that the remote signer is lost or back, and logs what a real node does. */
static void ping_remote_signer(struct node *node)
{
    bool was_lost = node->lacks_signer;
    node->lacks_signer = !node->replaying && remote_signer_is_away(node->start->home);
    if (node->lacks_signer != was_lost)
        send_hello(node);
    if (node->lacks_signer && node->ticks % (REMOTE_SIGNER_TIMEOUT_MS / TICK_MS) == 0)
        log_error("SignerListener: Ping timeout module=privval");
    else if (was_lost && !node->lacks_signer)
        log_info("SignerListener: Connected module=privval");
}

static int on_tick(zloop_t *loop, int timer, void *context)
{
    struct node *node = context;
    int64_t now_ms = zclock_mono();
    (void)loop;
    (void)timer;
    ping_remote_signer(node);
    if (node->is_asked_to_stop && !node->lacks_signer)
        return stop_for_signal(node);
    if (node->up && now_ms - node->heard_ms >= DEVNET_SILENT_MS) {
        node->up = false;
        log_info("the chain process is silent; what is asked is answered from the log");
        devnet_pool_link(node->pool, false);
    }
    bool was_held_back = is_held_back(node);
    if (!node->replaying)
        node_pace_allow(&node->pace, node->ledger->head, TICK_MS);
    /* the last words of a chain process that is gone may be in the log only */
    if ((!node->up || was_held_back) && follow(node) != 0)
        return -1;
    if (was_held_back && !is_held_back(node))
        send_hello(node);
    devnet_pool_tick(node->pool, now_ms);
    if (look_around(node) != 0)
        return -1;
    if (++node->ticks % (DEVNET_HELLO_MS / TICK_MS) == 0)
        send_hello(node);
    return 0;
}

static int on_signal(zloop_t *loop, zmq_pollitem_t *item, void *context)
{
    struct node *node = context;
    struct signalfd_siginfo info;
    (void)loop;
    if (read(item->fd, &info, sizeof info) != (ssize_t)sizeof info)
        return 0;
    node->is_asked_to_stop = true;
    return node->lacks_signer ? 0 : stop_for_signal(node);
}

/* --- start and end --- */

/* From its first start on the data belong to this chain. */
static bool open_data(struct node *node, struct fault *fault)
{
    if (!devnet_data_read(node->start->home, &node->data, fault))
        return false;
    if (node->data.begun)
        return true;
    node->data.begun = true;
    memcpy(node->data.chain, node->dir->chain, HASH_SIZE);
    return devnet_data_write(node->start->home, &node->data, fault);
}

static bool open_ledger(struct node *node, struct fault *fault)
{
    char path[DEVNET_PATH_MAX];
    struct app *app = app_create(&node->dir->genesis, fault);
    if (!app)
        return false;
    app_program(app, node->program, true, upgrades_done(node));
    node->ledger = node->rpc.ledger =
        devnet_ledger_create(devnet_chain_file(node->dir, "blocks.log", path), app, on_block, node);
    struct devnet_pool_config config = {.app = app,
                                        .max = devnet_home_pool(node->start->home),
                                        .send = send_frame,
                                        .done = devnet_rpc_done,
                                        .context = node};
    node->pool = node->rpc.pool = devnet_pool_create(&config);
    return true;
}

static bool begin(struct node *node, struct fault *fault)
{
    const struct devnet_node *start = node->start;
    char path[DEVNET_PATH_MAX];
    zsys_handler_set(NULL);
    node->loop = zloop_new();
    zloop_set_nonstop(node->loop, true);
    node->start_ms = zclock_mono();
    node->replaying = true;
    node->status = 1; /* until it is stopped in order */
    if (!devnet_signer_open(&node->signer,
                            devnet_home_file(start->home, "data/priv_validator_state.json", path),
                            &start->key, fault) ||
        !open_data(node, fault) || !open_ledger(node, fault))
        return false;
    node->rpc.peers = node_peers_read(node->dir, start->home);
    node->pace = node_pace_read(start->home);
    if (node->pace.last_block < app_skipped(&node->dir->genesis))
        node->pace.last_block = app_skipped(&node->dir->genesis);
    node->check = node_signer_check_read(start->home);
    node->rpc.halt = node_halt_read(start, node->signer.height);
    node->ledger->refuses_after = node->rpc.halt.last_block;
    node->socket = devnet_wire_open(node->dir->socket, false, fault);
    if (!node->socket)
        return false;
    (void)zloop_poller(node->loop, &node->signals, on_signal, node);
    (void)zloop_reader(node->loop, node->socket, on_mail, node);
    (void)zloop_timer(node->loop, TICK_MS, 0, on_tick, node);
    return true;
}

static void end(struct node *node)
{
    devnet_pool_destroy(&node->pool); /* answers who waits, through the server */
    devnet_http_stop(&node->http);
    devnet_ledger_destroy(&node->ledger);
    zsock_destroy(&node->socket);
    zloop_destroy(&node->loop);
    (void)close(node->signals.fd);
    zsys_shutdown();
}

int devnet_node_main(const struct devnet_node *start)
{
    struct node node = {
        .start = start,
        .dir = start->dir,
        .program = start->software ? start->software : "",
        .fault = node_fault_of(start->software),
        .rpc = {.dir = start->dir,
                .node = start->number,
                .software = start->software,
                .key = start->key,
                .catching_up = true,
                .round_ms = zclock_time(),
                .proposal.hash.none = true},
    };
    struct fault fault;
    log_configure(start->home);
    if (node.fault.kind == FAULT_NO_HANDLER)
        node.program = ""; /* which is older than any upgrade */
    if (node.fault.kind == FAULT_NO_START) {
        log_panic(node.fault.words);
        return 2;
    }
    if (!remote_signer_await(start->home, &fault)) {
        log_exit("%s", fault.text);
        return 1;
    }
    (void)mallopt(M_ARENA_MAX, 1); /* ZeroMQ's threads keep nothing that is worth an arena */
    node.signals =
        (zmq_pollitem_t){.fd = devnet_signals((int[]){SIGTERM, SIGINT, 0}), .events = ZMQ_POLLIN};
    if (!begin(&node, &fault)) {
        log_exit("%s", fault.text);
    } else if (follow(&node) == 0) {
        send_hello(&node);
        (void)zloop_start(node.loop);
    }
    end(&node);
    return node.status;
}
