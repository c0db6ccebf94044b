/* Decides for `stagger setup` whether the node is set up as a validator, and says so. */
#include "node/command/setup.h"

void setup_find_role(struct setup *setup)
{
    const struct answers answers = {
        .node = setup->node, .before = setup->before, .given = setup->given};
    bool named, has_dir = setup->before && !settings_is_default(setup->before, SETTING_AGENT_DIR);
    const struct role_search search = {
        .host = &setup->host,
        .node = setup->node,
        .network = &setup->network,
        .url = answers_choose_rpc_url(&answers, &named),
        .agent_dir = has_dir ? settings_text(setup->before, SETTING_AGENT_DIR) : setup->state};
    setup->role = role_find(&search);
}

bool setup_expects_no_key(const struct setup *setup, const char *key)
{
    const struct key_place stored = {
        .directory = setup->keys, .directory_host = setup->host, .name = key};
    if (setup->import)
        return false;
    /* If the node does not say, it stays what an earlier setup found, which also wrote chain.id. */
    if (setup->role.kind == FOUND_ROLE_UNKNOWN)
        return setup->same_node && settings_given(setup->before, SETTING_CHAIN_ID) &&
               !settings_need_account(setup->before);
    return setup->role.kind == FOUND_FOLLOWER && !key_is_in_store(&stored);
}

void setup_note_role(struct setup *setup)
{
    enum found_role_kind found = setup->role.kind;
    enum settings_role role = settings_role(setup->after);
    bool needs_account = settings_need_account(setup->after);
    if (setup->import && !needs_account)
        setup_add_line(setup->notes, "--import: no key is imported, since %s needs none",
                       settings_watches_only(setup->after)
                           ? "the agent of a Cosmos SDK chain"
                           : "the agent of a node that is not a validator");
    if (found == FOUND_VALIDATOR && role == ROLE_FOLLOWER && setup->network.in_set)
        setup_add_line(
            setup->notes,
            "warning: this node is a validator in the set, but chain.validator is no, so "
            "the agent will not restart it: `stagger setup --validator yes` corrects that");
    else if (found == FOUND_IN_DOUBT && role != ROLE_FOLLOWER)
        setup_add_line(setup->notes,
                       "warning: this node signs for no validator, although %s: a node whose "
                       "priv_validator_key.json is missing invents a new key. If it should "
                       "validate, put its key back; if not, `stagger setup --validator no`",
                       setup->role.doubt);
    else if (found == FOUND_FOLLOWER && role != ROLE_VALIDATOR && !needs_account)
        setup_add_line(setup->notes,
                       "this node is not a validator, so the agent needs no key, and judges it by "
                       "whether it is in sync. %s",
                       settings_watches_only(setup->after) && role == ROLE_AUTO
                           ? "If it becomes one, the agent notices"
                           : "If it is to become one: `stagger setup --validator yes`");
    else if (found != FOUND_VALIDATOR && role == ROLE_AUTO && setup->key_missing)
        setup_add_line(setup->notes, "a sentry, an RPC node or a spare needs no key: `stagger "
                                     "setup --validator no`");
}
