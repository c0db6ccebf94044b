/* Gossip: who may be heard, our record, and what the others say. */
#include "node/agent/peers.h"

#include <assert.h>
#include <openssl/rand.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/node_options.h"
#include "node/gossip/key.h"
#include "node/gossip/transport_zmq.h"
#include "node/home/places.h"
#include "node/status/planned.h"
#include "node/upgrade/halt.h"
#include "node/upgrade/progress.h"
#include "node/upgrade/readiness.h"
#include "node/upgrade/report.h"
#include "node/upgrade/upgrade.h"
#include "proto/base/encoding.h"

#define SOON_MS 1000     /* from the first frame to a look at what they say, */
#define AT_ONCE_MS 10    /* and while a network waits for it */
#define REFRESH_MS 10000 /* without frames or blocks */
#define PROGRESS_MS 1000 /* for which it is not computed again, since frames can come in floods */
#define IMAGE_MARK "sha256:"

#define RIVAL_WINDOW_MS (3 * GOSSIP_REFRESH_MS)
#define RIVAL_RENEW_MS 5000 /* at least until a new binding, and up to ten times as long */

struct agent_peers {
    struct transport *transport;
    struct record_network network;
    struct gossip_key key;
    struct wake *beat;
    int64_t hidden_ms;          /* when it was last decided whether the agent is hidden */
    int64_t due_ms;             /* how long the beat was set to take */
    bool short_of_memory, mute; /* said once */
    struct record_progress progress;
    int64_t progress_ms;        /* when that was computed */
    char failed[FAULT_MAX];     /* why our record was not made, "" when it was */

    int64_t foreign_ms;    /* when a version of ours was last heard that we never made, 0: never */
    bool copied;           /* the second line of the table, until the new binding */
    int64_t renew_ms;      /* when a new binding is due, 0: not */
    bool holding;          /* the agent is held by us */
    char rival[FAULT_MAX]; /* what was told of it, "": there is none */
};

static void renew(struct agent *agent, uint64_t above);

/* --- who may be heard --- */

/* The account that owns the validator, by the chain's records; they are in no order that the view knows. */
static bool may_be_heard(const struct agent *agent, const struct view *view,
                         const struct query_record *record)
{
    if (memcmp(record->consensus, agent->self.validator, ADDRESS_SIZE) == 0)
        return true;
    uint32_t index = view_find(view, record->consensus);
    return index != VALIDATOR_NONE && view_recent(view, index);
}

static struct gossip_member *members_list(const struct agent *agent, uint32_t *count)
{
    const struct chain_facts *facts = chain_facts(agent->chain);
    struct gossip_member *members = calloc(facts->record_count + 1, sizeof *members);
    *count = 0;
    for (uint32_t i = 0; members && i < facts->record_count; i++) {
        const struct query_record *record = &facts->records[i];
        if (!may_be_heard(agent, agent_view(agent), record))
            continue;
        memcpy(members[*count].address, record->consensus, ADDRESS_SIZE);
        memcpy(members[(*count)++].account, record->account, ACCOUNT_ADDRESS_SIZE);
    }
    return members;
}

/* Whose word counts in an upgrade, while no chain is. */
static struct gossip_member *voters_list(const struct agent *agent, uint32_t *count)
{
    const struct halt_summary told = halt_summarize(agent);
    *count = told.roll ? told.roll->count : 0;
    struct gossip_member *members = calloc(*count + 1, sizeof *members);
    *count = members ? *count : 0;
    for (uint32_t i = 0; i < *count; i++) {
        memcpy(members[i].address, told.voters[i].validator, ADDRESS_SIZE);
        memcpy(members[i].account, told.voters[i].account, ACCOUNT_ADDRESS_SIZE);
    }
    return members;
}

void agent_peers_allow(struct agent *agent)
{
    const struct view *view = agent_view(agent);
    uint32_t count;
    if (!agent->gossip)
        return;
    bool told = view && view_head(view).n > 0 && chain_facts(agent->chain)->records_at.known;
    struct gossip_member *members = told ? members_list(agent, &count) : voters_list(agent, &count);
    if (!told && count == 0) {
        free(members);
        return;
    }
    bool good = members && gossip_allow(agent->gossip, members, count, agent_now());
    free(members);
    if (!good && !agent->peers->short_of_memory)
        agent_say(agent, LEVEL_UNUSUAL, "out of memory for what other agents report");
    agent->peers->short_of_memory = !good;
    transport_pump(agent->peers->transport);
}

/* --- another agent for our validator --- */

/* To be called before gossip_own(), which forgets it: a version of ours was heard that we never made. */
static void rival_notice(struct agent *agent)
{
    struct agent_peers *peers = agent->peers;
    int64_t now_ms = zclock_mono(), last_ms = peers->foreign_ms;
    if (gossip_double(agent->gossip) != GOSSIP_DOUBLE_HEARD)
        return;
    peers->foreign_ms = now_ms;
    if (last_ms > 0 && now_ms - last_ms <= RIVAL_WINDOW_MS)
        peers->copied = true;
}

/* The serial of a newer binding of our validator; 0: there is none. */
static uint64_t newer_serial(const struct agent *agent, bool *silent,
                             char where[RECORD_ENDPOINT_MAX + 1])
{
    uint32_t own = gossip_find(agent->gossip, agent->self.validator);
    struct record_peek peek;
    struct record record;
    struct fault unused;
    where[0] = '\0';
    if (own == VALIDATOR_NONE)
        return 0;
    struct gossip_entry entry = gossip_entry(agent->gossip, own);
    if (!entry.known || !record_peek(entry.record, entry.record_size, &peek, &unused) ||
        peek.serial <= agent->peers->key.binding.serial)
        return 0;
    *silent = entry.heard_ms > GOSSIP_FRESH_MS;
    if (gossip_record(agent->gossip, own, &record) && record.endpoint_count > 0)
        memcpy(where, record.endpoints[0], sizeof record.endpoints[0]);
    return peek.serial;
}

static void order(struct agent *agent, enum coord_command what)
{
    struct coord_event event = {.kind = EVENT_OPERATOR, .operator= {.command = what} };
    agent_event(agent, &event);
}

static void stand_back(struct agent *agent, const char *text)
{
    struct agent_peers *peers = agent->peers;
    text_fit(peers->rival, sizeof peers->rival, "%s", text);
    agent_wait_for(agent, "%s", text);
    if (!agent->turn.started || agent->core.memory.held)
        return;
    peers->holding = true;
    order(agent, COMMAND_HOLD);
}

static void rival_gone(struct agent *agent)
{
    struct agent_peers *peers = agent->peers;
    if (!peers->rival[0])
        return;
    agent_say(agent, LEVEL_INFO, "the other agent for this validator has stopped");
    if (strcmp(agent->log.waiting_for, peers->rival) == 0)
        agent_wait_for(agent, "%s", "");
    peers->rival[0] = '\0';
    if (peers->holding && agent->turn.started)
        order(agent, COMMAND_UNHOLD);
    peers->holding = false;
}

/* A copy of our directory: which of the two renews first is left to chance. */
static void stand_against_copy(struct agent *agent)
{
    struct agent_peers *peers = agent->peers;
    int64_t now_ms = zclock_mono();
    uint16_t chance = 0;
    if (peers->renew_ms == 0) {
        (void)RAND_bytes((unsigned char *)&chance, sizeof chance);
        peers->renew_ms = now_ms + RIVAL_RENEW_MS + chance % (9 * RIVAL_RENEW_MS);
    }
    stand_back(agent, "another agent runs for this validator with a copy of this " GOSSIP_KEY_NAME
                      ": stop one of them; two must not share a directory, or a backup of it");
    if (now_ms < peers->renew_ms)
        return;
    peers->renew_ms = peers->foreign_ms = 0;
    peers->copied = false;
    renew(agent, peers->key.binding.serial);
}

static void stand_against(struct agent *agent, uint64_t serial, bool silent, const char *where)
{
    char text[FAULT_MAX];
    agent->peers->copied = false;
    agent->peers->renew_ms = 0;
    if (silent) {
        rival_gone(agent);
        renew(agent, serial);
        return;
    }
    snprintf(text, sizeof text,
             "another agent runs for this validator%s%s, started after this one: stop one of them; "
             "this one starts no turns until it has not heard the other one for %d minutes",
             where[0] ? ", at " : "", where, GOSSIP_FRESH_MS / 60000);
    stand_back(agent, text);
}

/* Not from within a step. Gossip may be off then. */
static void rival_look(struct agent *agent)
{
    char where[RECORD_ENDPOINT_MAX + 1];
    bool silent = false;
    if (agent->turn.stepping)
        return;
    uint64_t serial = newer_serial(agent, &silent, where);
    if (serial > 0)
        stand_against(agent, serial, silent, where);
    else if (agent->peers->copied || gossip_double(agent->gossip) == GOSSIP_DOUBLE_VOID)
        stand_against_copy(agent);
    else
        rival_gone(agent);
}

/* --- our record --- */

static void software_put(const struct agent *agent, struct record *record)
{
    const char *installed = agent->runtime ? runtime_installed(agent->runtime) : "";
    struct record_digest *digest = &record->digests[0];
    text_ascii(record->software, sizeof record->software, progress_get_running_version(agent));
    if (strncmp(installed, IMAGE_MARK, sizeof IMAGE_MARK - 1) != 0)
        return;
    const char *digits = installed + sizeof IMAGE_MARK - 1;
    if (!hex_decode(digits, strlen(digits), digest->hash, sizeof digest->hash))
        return;
    digest->kind = RECORD_DIGEST_IMAGE;
    record->digest_count = 1;
}

/* What our own node shows, or while it is away the chain as we follow it; not the core's head, which sleeps for many
 * blocks. How often that is news is for gossip_own() to say. */
static void head_put(const struct agent *agent, struct record *record)
{
    if (!agent->feed)
        return;
    struct height head = agent->vitals.run.answers ? height_at(vitals_get_height(&agent->vitals)) : view_head(agent_view(agent));
    if (head.n > 0 && feed_hash_at(agent->feed, head, record->head_hash))
        record->head = head;
}

static void endpoints_put(const struct agent *agent, struct record *record)
{
    const char *items[SETTINGS_LIST_MAX];
    const char *domain = settings_text(agent->settings, SETTING_GOSSIP_DOMAIN);
    record->endpoint_count = settings_list(agent->settings, SETTING_GOSSIP_ADVERTISE, items);
    assert(record->endpoint_count <= RECORD_ENDPOINTS_MAX);
    for (uint32_t i = 0; i < record->endpoint_count; i++)
        text_ascii(record->endpoints[i], sizeof record->endpoints[i], items[i]);
    text_ascii(record->domain, sizeof record->domain, domain ? domain : "");
}

static void put_readiness(const struct agent *agent, struct record *record)
{
    struct upgrade_report upgrade;
    report_collect(agent, &upgrade);
    readiness_write_record(agent, &upgrade, record);
    report_release(&upgrade);
}

static void put_progress(const struct agent *agent, struct record *record)
{
    struct agent_peers *peers = agent->peers;
    if (zclock_mono() - peers->progress_ms >= PROGRESS_MS) {
        struct upgrade_report upgrade;
        report_collect_with_rolling(agent, &upgrade);
        peers->progress = progress_describe_host(agent, &upgrade);
        peers->progress_ms = zclock_mono();
        report_release(&upgrade);
    }
    record->progress = peers->progress;
}

static void record_put(const struct agent *agent, struct record *record)
{
    const struct coord_memory *memory = &agent->core.memory;
    const struct chain_facts *facts = chain_facts(agent->chain);
    *record = (struct record){.charter = agent->charter.id};
    endpoints_put(agent, record);
    software_put(agent, record);
    if (facts->plan_at.known && facts->next.present)
        text_ascii(record->plan, sizeof record->plan, facts->next.name);
    const struct halt_summary told = halt_summarize(agent);
    if (told.ladder) {
        statement_write(&told.statement, record);
        readiness_write_note(agent, record);
    } else if (agent->upgrade) {
        put_readiness(agent, record);
    }
    if (agent->upgrade) {
        upgrade_write_record(agent, record);
        put_progress(agent, record);
    }
    if (!agent->turn.started)
        return;
    record->phase = memory->state;
    record->expected_ms = (uint64_t)planned_get_expected_ms(agent, memory);
    if (memory->failed)
        record->failure = RECORD_FAILURE_REINIT;
    head_put(agent, record);
}

void agent_peers_announce(struct agent *agent)
{
    struct record record;
    struct fault fault;
    uint64_t sequence;
    if (!agent->gossip || gossip_count(agent->gossip) == 0)
        return;
    rival_notice(agent);
    record_put(agent, &record);
    bool failed =
        gossip_own(agent->gossip, &record, agent_now(), &sequence, &fault) == GOSSIP_OWN_FAILED;
    text_fit(agent->peers->failed, sizeof agent->peers->failed, "%s", failed ? fault.text : "");
    transport_pump(agent->peers->transport);
}

/* Once, and not when the rival has been told of, which is why. */
static void say_mute(struct agent *agent)
{
    struct agent_peers *peers = agent->peers;
    bool failed = peers->failed[0] != '\0';
    if (failed && !peers->mute && !peers->rival[0])
        agent_say(agent, LEVEL_UNUSUAL, "%s", peers->failed);
    peers->mute = failed;
}

/* --- what they say --- */

/* In a halt the agents gossip also while no blocks can be read, so there may be no feed. */
static bool hash_at(void *context, struct height height, uint8_t hash[HASH_SIZE])
{
    const struct agent *agent = context;
    return agent->feed && feed_hash_at(agent->feed, height, hash);
}

/* A head that our node has too is nothing new, unless the core believes that it has not. */
static bool is_news(const struct coord_peers *now, const struct coord_peers *before, uint64_t head)
{
    bool ahead = now->head.n > head || before->head.n > head;
    return now->known != before->known || now->conflict != before->conflict ||
           now->failures != before->failures || now->domain_out != before->domain_out ||
           (ahead && now->head.n != before->head.n);
}

void agent_peers_tell(struct agent *agent)
{
    if (!agent->gossip || (!agent->feed && !halt_summarize(agent).ladder))
        return;
    agent_peers_announce(agent);
    rival_look(agent);
    say_mute(agent);
    upgrade_on_gossip(agent, false);
    if (!agent->turn.started || !agent->gossip)
        return;
    struct coord_event event = {.kind = EVENT_PEERS};
    event.peers = gossip_opinion(agent->gossip, hash_at, agent);
    if (is_news(&event.peers, &agent->core.peers, agent->core.head.n))
        agent_event(agent, &event);
}

/* What frames change is looked at once for many of them, and outside of the transport's work. */
void agent_peers_listen(void *owner)
{
    struct agent *agent = owner;
    const struct ladder *ladder = halt_summarize(agent).ladder;
    enum ladder_state state = ladder ? ladder->memory.state : LADDER_NONE;
    bool hurries = state >= LADDER_HALTED && state != LADDER_PROVEN;
    int64_t due_ms = hurries ? AT_ONCE_MS : SOON_MS;
    if (!agent->gossip || agent->peers->due_ms <= due_ms)
        return;
    agent->peers->due_ms = due_ms;
    wake_set(agent->peers->beat, due_ms);
}

/* Keeps the agent as hidden as its node. A proxy hides it anyway, and an address that it advertises
 * is no secret. */
static void follow_node_into_hiding(struct agent *agent)
{
    const char *items[SETTINGS_LIST_MAX];
    const char *proxy = settings_text(agent->settings, SETTING_GOSSIP_PROXY);
    agent->peers->hidden_ms = zclock_mono();
    gossip_set_hidden(agent->gossip,
                      !(proxy && *proxy) &&
                          settings_list(agent->settings, SETTING_GOSSIP_ADVERTISE, items) == 0 &&
                          node_options_has_pex_off(place_home(agent->settings)));
}

static void on_beat(void *owner)
{
    struct agent *agent = owner;
    agent->peers->due_ms = REFRESH_MS;
    wake_set(agent->peers->beat, REFRESH_MS);
    if (agent->gossip && zclock_mono() - agent->peers->hidden_ms >= REFRESH_MS)
        follow_node_into_hiding(agent);
    agent_peers_tell(agent);
}

/* --- life --- */

static uint32_t seeds_read(const struct settings *settings,
                           struct gossip_seed seeds[SETTINGS_LIST_MAX])
{
    const char *items[SETTINGS_LIST_MAX];
    uint32_t count = settings_list(settings, SETTING_GOSSIP_SEEDS, items);
    for (uint32_t i = 0; i < count; i++) {
        const char *at = strchr(items[i], '@');
        bool good = at && hex_decode(items[i], (size_t)(at - items[i]), seeds[i].curve,
                                     sizeof seeds[i].curve);
        assert(good); /* as the settings have checked */
        text_ascii(seeds[i].endpoint, sizeof seeds[i].endpoint, at + 1);
    }
    return count;
}

static struct gossip_key_owner owner_of(const struct agent *agent)
{
    return (struct gossip_key_owner){.folder = agent_dir(agent),
                                     .network = &agent->peers->network,
                                     .validator = agent->self.validator,
                                     .signer = agent->self.signer};
}

static bool open_key(struct agent *agent, struct fault *fault)
{
    struct agent_peers *peers = agent->peers;
    struct gossip_key_owner owner = owner_of(agent);
    if (!record_network_set(&peers->network, agent->self.chain_id, chain_prefix(agent->chain),
                            fault) ||
        !gossip_key_open(owner.folder, &peers->key, fault))
        return false;
    /* an upgrade has given our chain another id */
    bool moved = peers->key.bound && agent->self.before[0] &&
                 strcmp(peers->key.chain_id, agent->self.before) == 0;
    return moved ? gossip_key_renew(&owner, agent_now().ms / 1000, &peers->key, fault)
                 : gossip_key_bind(&owner, agent_now().ms / 1000, &peers->key, fault);
}

static bool open_state(struct agent *agent, struct fault *fault)
{
    const struct agent_peers *peers = agent->peers;
    struct gossip_seed seeds[SETTINGS_LIST_MAX];
    struct gossip_config config = {.network = peers->network,
                                   .charter = agent->charter.id,
                                   .binding = peers->key.binding,
                                   .seeds = seeds,
                                   .seed_count = seeds_read(agent->settings, seeds)};
    memcpy(config.identity, peers->key.identity, sizeof config.identity);
    if (RAND_bytes((unsigned char *)&config.random_seed, sizeof config.random_seed) != 1)
        return fault_set(fault, "the system provides no random numbers");
    agent->gossip = gossip_create(&config, agent_now(), fault);
    if (agent->gossip)
        follow_node_into_hiding(agent);
    return agent->gossip != NULL;
}

static bool open_sockets(struct agent *agent, struct fault *fault)
{
    const struct agent_peers *peers = agent->peers;
    struct transport_config config = {
        .listen = settings_text(agent->settings, SETTING_GOSSIP_LISTEN),
        .proxy = settings_text(agent->settings, SETTING_GOSSIP_PROXY),
        .heard = agent_peers_listen,
        .owner = agent,
    };
    memcpy(config.secret, peers->key.secret, sizeof config.secret);
    memcpy(config.curve, peers->key.curve, sizeof config.curve);
    agent->peers->transport = transport_create(agent->loop, agent->gossip, &config, fault);
    return agent->peers->transport != NULL;
}

static void close_gossip(struct agent *agent)
{
    if (agent->peers && agent->peers->transport)
        transport_destroy(&agent->peers->transport);
    gossip_destroy(&agent->gossip);
}

static bool open_gossip(struct agent *agent, struct fault *fault)
{
    if (!open_state(agent, fault) || !open_sockets(agent, fault)) {
        close_gossip(agent);
        return false;
    }
    agent->peers->due_ms = REFRESH_MS;
    wake_set(agent->peers->beat, REFRESH_MS);
    agent_peers_allow(agent);
    upgrade_on_gossip(agent, true);
    agent_peers_announce(agent);
    return true;
}

bool agent_peers_start(struct agent *agent, struct fault *fault)
{
    assert(agent->self.known);
    if (agent->gossip || settings_bool(agent->settings, SETTING_GOSSIP_OFF) ||
        !agent->self.signer || agent_is_follower(agent))
        return true;
    if (!agent->peers)
        agent->peers = calloc(1, sizeof *agent->peers);
    assert(agent->peers);
    struct wake **beat = &agent->peers->beat;
    return (*beat || wake_open(beat, agent->loop, on_beat, agent, fault)) &&
           open_key(agent, fault) && open_gossip(agent, fault);
}

void agent_peers_stop(struct agent *agent)
{
    close_gossip(agent);
    if (!agent->peers)
        return;
    wake_destroy(&agent->peers->beat);
    gossip_key_wipe(&agent->peers->key);
    free(agent->peers);
    agent->peers = NULL;
}

/* Gossip ends and begins again under a new binding, above this serial. */
static void renew(struct agent *agent, uint64_t above)
{
    struct agent_peers *peers = agent->peers;
    struct gossip_key_owner owner = owner_of(agent);
    struct fault fault;
    int64_t now_s = agent_now().ms / 1000;
    if (above >= (uint64_t)now_s)
        now_s = (int64_t)above + 1;
    close_gossip(agent);
    if (!gossip_key_renew(&owner, now_s, &peers->key, &fault) || !open_gossip(agent, &fault))
        agent_say(agent, LEVEL_UNUSUAL, "gossip is off until the next start: %s", fault.text);
}
