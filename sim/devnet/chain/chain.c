#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "sim/devnet/chain/internal.h"
#include "sim/devnet/chain/mark.h"
#include "sim/devnet/file.h"

#define FRAMES_AT_ONCE 256
#define LINES_PER_SECOND 10

/* --- the log --- */

void chain_say(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    devnet_say("chain", format, arguments);
    va_end(arguments);
}

void chain_say_some(struct chain *c, const char *format, ...)
{
    int64_t second = zclock_mono() / 1000;
    if (second != c->lines_second && c->lines > LINES_PER_SECOND)
        chain_say("%" PRIu32 " more lines like these are left out", c->lines - LINES_PER_SECOND);
    if (second != c->lines_second)
        c->lines = 0;
    c->lines_second = second;
    if (c->lines++ >= LINES_PER_SECOND)
        return;
    va_list arguments;
    va_start(arguments, format);
    devnet_say("chain", format, arguments);
    va_end(arguments);
}

/* --- telling nodes --- */

bool chain_tell(struct chain *c, uint32_t validator, const struct devnet_frame *frame)
{
    struct chain_peer *peer = &c->peers.list[validator];
    if (peer->peer.size == 0)
        return false;
    if (peer->follows || devnet_wire_send(c->process->socket, &peer->peer, frame))
        return true;
    chain_say_some(c, "node %" PRIu32 " is gone", validator);
    *peer = (struct chain_peer){0};
    return false;
}

/* --- hearing nodes --- */

static void chain_close(struct chain *c)
{
    chain_votes_clear(&c->votes);
    free(c->peers.list);
    chain_pool_free(c->pool);
    chain_state_close(&c->state);
    devnet_dir_close(&c->view);
    free(c);
}

static bool files_open(struct chain *c, struct fault *fault)
{
    char log[DEVNET_PATH_MAX], path[DEVNET_PATH_MAX];
    struct devnet_dir parent = *c->dir;
    struct chain_mark mark;
    memcpy(parent.chain, c->dir->parent, HASH_SIZE);
    bool parted = c->dir->genesis.skipped[0] > 0;
    if (!chain_state_open(&c->state, devnet_chain_file(c->dir, "blocks.log", log),
                          parted ? devnet_chain_file(&parent, "blocks.log", path) : NULL,
                          &c->dir->genesis, fault) &&
        !c->state.stopped) /* one that has stopped is opened as well */
        return false;
    if (!chain_mark_read(devnet_chain_file(c->dir, "proposal.json", path), &mark, fault))
        return false;
    c->asked = mark.height;
    if (mark.height == c->state.height)
        c->first_round = mark.round + 1;
    return true;
}

/* NULL with a fault when there is no such chain, or its log cannot be read. */
static struct chain *chain_open(struct chain_process *p, const uint8_t name[HASH_SIZE],
                                struct fault *fault)
{
    struct chain *c = array_new(1, sizeof *c);
    bool own = memcmp(name, p->dir->chain, HASH_SIZE) == 0;
    c->process = p;
    c->dir = own ? p->dir : &c->view;
    if ((!own && !devnet_chain_open(p->dir, name, &c->view, fault)) || !files_open(c, fault)) {
        chain_close(c);
        return NULL;
    }
    c->pool = array_new(1, sizeof *c->pool);
    c->peers.count = devnet_count_nodes(c->dir);
    c->peers.list = array_new(c->peers.count, sizeof *c->peers.list);
    c->committed_ms = c->proposed_ms = zclock_mono() - c->dir->block_time_ms;
    chain_say("%s: %" PRId64 " blocks, the next is %" PRId64 ", round %" PRId32,
              c->dir->genesis.chain_id, c->state.height - (int64_t)c->dir->genesis.initial_height.n,
              c->state.height, c->first_round);
    if (c->state.stopped) {
        c->stage = STAGE_END;
        chain_say("CONSENSUS FAILURE!!! %s", c->state.words);
    }
    c->next = p->chains;
    p->chains = c;
    return c;
}

/* The one that is open; it is closed when nobody had its blocks any more, and it begins anew: devnet_chain_hold(). */
static struct chain *chain_find(struct chain_process *p, const uint8_t name[HASH_SIZE])
{
    char path[DEVNET_PATH_MAX];
    struct chain **at = &p->chains;
    while (*at && memcmp((*at)->dir->chain, name, HASH_SIZE) != 0)
        at = &(*at)->next;
    struct chain *c = *at;
    if (!c || c == p->own || devnet_exists(devnet_chain_file(c->dir, "blocks.log", path)))
        return c;
    *at = c->next;
    chain_close(c);
    return NULL;
}

static struct chain *chain_named(struct chain_process *p, const uint8_t name[HASH_SIZE])
{
    struct fault fault;
    struct chain *c = chain_find(p, name);
    c = c ? c : chain_open(p, name, &fault);
    if (!c)
        chain_say_some(p->own, "a node names a chain that cannot be opened: %s", fault.text);
    return c;
}

static void on_hello(struct chain_process *p, const struct devnet_peer *peer,
                     const struct devnet_hello *hello)
{
    struct chain *c = chain_named(p, hello->chain);
    if (!c)
        return;
    if (hello->node >= c->peers.count) {
        chain_say_some(c, "somebody says to be node %" PRIu32 ", there are %" PRIu32, hello->node,
                       c->peers.count);
        return;
    }
    struct devnet_frame frame = {.kind = FRAME_COMMITTED,
                                 .committed = {store_head(c->state.store)}};
    if (chain_peers_must_yield(&c->peers, peer, hello, zclock_mono())) {
        (void)devnet_wire_send(p->socket, peer, &frame);
        return;
    }
    bool was = c->peers.list[hello->node].ready;
    bool another = chain_peers_hello(&c->peers, peer, hello, c->asked, zclock_mono());
    if (another || was != hello->ready)
        chain_say_some(c, "node %" PRIu32 " is %s, at block %" PRId64, hello->node,
                       hello->ready ? "ready" : "there", hello->height);
    if (hello->node == p->followers.leader)
        chain_update_followers(p);
    (void)chain_tell(c, hello->node, &frame);
    chain_poll(c, hello->node);
}

static void on_tx(struct chain *c, uint32_t node, const struct devnet_tx *tx)
{
    struct devnet_frame frame = {.kind = FRAME_TX_ANSWER};
    frame.tx_answer.serial = tx->serial;
    chain_pool_add(c->pool, c->state.app, tx->bytes, tx->size, &frame.tx_answer);
    (void)chain_tell(c, node, &frame);
}

static void on_vote(struct chain *c, uint32_t node, const struct devnet_vote *vote)
{
    chain_vote(c, node, vote);
    chain_vote_for_followers(c);
}

static void on_frame(struct chain_process *p, const struct devnet_mail *mail)
{
    const struct devnet_frame *frame = &mail->frame;
    struct chain *c = p->chains;
    uint32_t node = UINT32_MAX;
    while (c && (node = chain_peers_find(&c->peers, &mail->peer)) == UINT32_MAX)
        c = c->next;
    if (frame->kind == FRAME_HELLO)
        on_hello(p, &mail->peer, &frame->hello);
    else if (!c)
        chain_say_some(p->own, "a frame of kind %d came before a HELLO", (int)frame->kind);
    else if (frame->kind == FRAME_TX)
        on_tx(c, node, &frame->tx);
    else if (frame->kind == FRAME_VOTE)
        on_vote(c, node, &frame->vote);
    else
        chain_say_some(c, "node %" PRIu32 " sends a frame of kind %d, which is the chain's own",
                       node, (int)frame->kind);
}

/* --- the loop --- */

static int64_t step_all(struct chain_process *p)
{
    int64_t due = CHAIN_NEVER;
    for (struct chain *c = p->chains; c && p->status < 0; c = c->next) {
        int64_t next = chain_step(c);
        due = next < due ? next : due;
    }
    return due;
}

static int on_timer(zloop_t *loop, int timer, void *owner);

/* Does what is due and sets the timer; -1 ends the loop. */
static int go_on(struct chain_process *p)
{
    int64_t due = step_all(p), now = zclock_mono();
    for (struct chain *c = p->chains; c; c = c->next)
        chain_publish_round(c);
    if (p->timer >= 0)
        (void)zloop_timer_end(p->loop, p->timer);
    p->timer = -1;
    if (p->status < 0 && due != CHAIN_NEVER)
        p->timer = zloop_timer(p->loop, due > now ? (size_t)(due - now) : 1, 1, on_timer, p);
    return p->status < 0 ? 0 : -1;
}

static int on_timer(zloop_t *loop, int timer, void *owner)
{
    struct chain_process *p = owner;
    (void)loop;
    (void)timer;
    p->timer = -1;
    chain_update_followers(p);
    return go_on(p);
}

static int on_socket(zloop_t *loop, zsock_t *socket, void *owner)
{
    struct chain_process *p = owner;
    struct devnet_mail mail;
    struct fault fault;
    (void)loop;
    for (uint32_t i = 0; i < FRAMES_AT_ONCE && p->status < 0; i++) {
        enum devnet_got got = devnet_wire_receive(socket, true, &mail, &fault);
        if (got == GOT_NOTHING)
            break;
        if (got == GOT_REFUSE) {
            chain_say_some(p->own, "%s", fault.text);
            continue;
        }
        on_frame(p, &mail);
        zmsg_destroy(&mail.message);
        (void)step_all(p);
    }
    return go_on(p);
}

static int on_signal(zloop_t *loop, zmq_pollitem_t *item, void *owner)
{
    struct chain_process *p = owner;
    struct signalfd_siginfo signal;
    (void)loop;
    if (read(item->fd, &signal, sizeof signal) == sizeof signal)
        p->status = 0;
    return p->status >= 0 ? -1 : 0;
}

static bool open_loop(struct chain_process *p, struct fault *fault)
{
    p->socket = devnet_wire_open(p->dir->socket, true, fault);
    if (!p->socket)
        return false;
    p->loop = zloop_new();
    zmq_pollitem_t signals = {.fd = p->signals, .events = ZMQ_POLLIN};
    return (p->loop && p->signals >= 0 && zloop_reader(p->loop, p->socket, on_socket, p) == 0 &&
            zloop_poller(p->loop, &signals, on_signal, p) == 0) ||
           fault_set(fault, "no event loop can be made");
}

/* --- beginning and end --- */

int devnet_chain_main(const struct devnet_dir *dir)
{
    struct chain_process process = {
        .dir = dir, .timer = -1, .status = -1, .followers = devnet_followers_read(dir)};
    struct chain_process *p = &process;
    struct fault fault;
    zsys_handler_set(NULL);
    p->signals = devnet_signals((int[]){SIGTERM, SIGINT, 0});
    if (!(p->own = chain_open(p, dir->chain, &fault)) || !open_loop(p, &fault)) {
        chain_say("%s", fault.text);
        p->status = 1;
    } else {
        for (int rc = go_on(p); rc == 0; rc = p->status < 0 ? 0 : -1)
            zloop_start(p->loop);
    }
    zloop_destroy(&p->loop);
    zsock_destroy(&p->socket);
    (void)close(p->signals);
    for (struct chain *c = p->chains, *next; c; c = next) {
        next = c->next;
        chain_close(c);
    }
    return p->status;
}
