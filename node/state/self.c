#include "node/state/state.h"

#include <errno.h>
#include <jansson.h>
#include <string.h>
#include <unistd.h>

#include "node/base/field.h"
#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/json_value.h"
#include "proto/base/encoding.h"
#include "node/base/rights.h"

#define NAME "agent.json"
#define SIZE_LIMIT 2000
#define VERSION 1

static bool read_fields(struct agent *agent, const json_t *value, struct fault *fault)
{
    struct field top = field_top(value, NAME, fault);
    uint8_t account[ACCOUNT_ADDRESS_SIZE];
    uint32_t version;
    if (!field_uint32(&top, "version", &version))
        return false;
    if (version != VERSION)
        return fault_set(fault,
                         NAME " is of version %u, this stagger knows version %d: use the newer one",
                         version, VERSION);
    if (!field_text(&top, "chain_id", agent->self.chain_id, sizeof agent->self.chain_id) ||
        !field_hex(&top, "account", account, sizeof account) ||
        !field_hex(&top, "validator", agent->self.validator, sizeof agent->self.validator) ||
        (field_has(&top, "before") &&
         !field_text(&top, "before", agent->self.before, sizeof agent->self.before)) ||
        (field_has(&top, "configured") &&
         !field_text(&top, "configured", agent->self.configured, sizeof agent->self.configured)))
        return false;
    agent->self.is_follower = in_bool(value, "follower");
    agent->self.has_seen_namesake = in_bool(value, "namesake");
    snprintf(agent->self.journal_name, sizeof agent->self.journal_name, "%s",
             in_text(value, "journal"));
    if (agent_is_follower(agent) || settings_role(agent->settings) == ROLE_FOLLOWER)
        return true;
    if (settings_watches_only(agent->settings))
        memcpy(agent->self.account, account, sizeof account);
    else if (!settings_need_account(agent->settings))
        return fault_set(fault,
                         NAME " belongs to a validator, and [account] names no key: set "
                              "account.key, or chain.validator = no if the node is none now");
    if (memcmp(account, agent->self.account, sizeof account) != 0)
        return fault_set(fault, NAME
                         " belongs to a different account: set account.key to the one with which "
                         "this agent started, or give the other account a separate agent.dir");
    return true;
}

static bool read_text(struct agent *agent, const char *text, size_t size, struct fault *fault)
{
    json_error_t error;
    json_t *value = json_loadb(text, size, JSON_REJECT_DUPLICATES, &error);
    agent->self.known = value && read_fields(agent, value, fault);
    if (!value)
        fault_set(fault,
                  NAME ": not JSON: %s; remove it, and the agent reads it from the chain again",
                  error.text);
    json_decref(value);
    return agent->self.known;
}

bool agent_file_read(struct agent *agent, struct fault *fault)
{
    RIGHTS_OF_AGENT(agent_dir(agent));
    const char *dir = agent_dir(agent);
    char text[SIZE_LIMIT];
    size_t size;
    bool missing = false;
    int OPENED folder = folder_open(dir, &missing, fault);
    if (folder < 0)
        return fault_within(fault, "agent.dir");
    bool good = file_get(folder, NAME, text, sizeof text, &size, &missing, fault);
    if (missing)
        return true;
    if (good && size == sizeof text)
        good = fault_set(
            fault, "has more than %d bytes; remove it, and the agent reads it from the chain again",
            SIZE_LIMIT);
    if (!good)
        (void)fault_within(fault, NAME);
    return (good && read_text(agent, text, size, fault)) || fault_within(fault, dir);
}

bool agent_file_write(struct agent *agent, struct fault *fault)
{
    const struct agent_self *self = &agent->self;
    const char *dir = agent_dir(agent);
    json_t *value = json_pack(
        "{s:i, s:s, s:o, s:o, s:s*, s:s*}", "version", VERSION, "chain_id", self->chain_id,
        "account", json_hex(self->account, ACCOUNT_ADDRESS_SIZE), "validator",
        json_hex(self->validator, ADDRESS_SIZE), "before", *self->before ? self->before : NULL,
        "configured", *self->configured ? self->configured : NULL);
    if (!settings_is_default(agent->settings, SETTING_CHAIN_KIND))
        json_set(value, "kind", json_text(settings_chain(agent->settings)->name));
    if (self->is_follower)
        json_set(value, "follower", json_true());
    if (self->has_seen_namesake)
        json_set(value, "namesake", json_true());
    if (*self->journal_name)
        json_set(value, "journal", json_text(self->journal_name));
    return json_save(dir, NAME, value, fault) || fault_within(fault, dir);
}

bool agent_file_remove(struct agent *agent, struct fault *fault)
{
    RIGHTS_OF_AGENT(agent_dir(agent));
    const char *dir = agent_dir(agent);
    bool missing = false;
    int OPENED folder = folder_open(dir, &missing, fault);
    bool good = folder >= 0 && (unlinkat(folder, NAME, 0) == 0 || errno == ENOENT ||
                                fault_set(fault, NAME ": %s", strerror(errno)));
    return good || fault_within(fault, dir);
}

const char *agent_owner(const struct agent *agent, const char *chain_id,
                        char owner[JOURNAL_OWNER_MAX])
{
    char validator[HEX_TEXT(ADDRESS_SIZE)];
    hex_encode(agent->self.validator, ADDRESS_SIZE, validator);
    snprintf(owner, JOURNAL_OWNER_MAX, "%s %s", chain_id,
             *agent->self.journal_name ? agent->self.journal_name : validator);
    return owner;
}

bool agent_journal_leave(const struct agent *agent, const char *chain_id, struct fault *fault)
{
    char owner[JOURNAL_OWNER_MAX];
    return journal_leave(agent_dir(agent), agent_owner(agent, chain_id, owner), fault);
}

bool agent_file_renew(struct agent *agent, const char *chain_id, struct fault *fault)
{
    const struct agent_self old = agent->self;
    const char *configured = settings_text(agent->settings, SETTING_CHAIN_ID);
    snprintf(agent->self.configured, sizeof agent->self.configured, "%s",
             configured ? configured : "");
    memcpy(agent->self.before, old.chain_id, sizeof old.chain_id);
    snprintf(agent->self.chain_id, sizeof agent->self.chain_id, "%s", chain_id);
    if (agent_file_write(agent, fault))
        return true;
    agent->self = old;
    return false;
}
