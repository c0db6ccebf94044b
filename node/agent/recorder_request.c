/* Records who has asked for what, and what was refused (recorder.h). */
#include "node/agent/recorder_internal.h"
#include "node/base/json_secret.h"

static const char *const owners[REQUEST_OWNER_COUNT] = {
    [REQUEST_OF_OPERATOR] = "operator",
    [REQUEST_OF_PLAN] = "plan",
    [REQUEST_OF_SERVICES] = "plan",
    [REQUEST_OF_AGREED_HEIGHT] = "agreed-height",
    [REQUEST_OF_SIGNING_STATE] = "signing-state"};

static void set_text_if_any(json_t *object, const char *key, const char *text)
{
    if (*text)
        json_set(object, key, json_text(text));
}

/* Returns who has asked, with which command, for which version and why, as a new object. */
static json_t *build_request_json(const struct agent_request *request)
{
    const struct agent_caller *caller = &request->caller;
    json_t *facts = json_pack("{s:s}", "asked_by", owners[request->owner]);
    if (caller->serial != 0) {
        json_set(facts, "command", json_string(caller->command));
        json_set(facts, "uid", json_integer(caller->was_root ? 0 : caller->uid));
        if (caller->was_root && caller->uid != 0)
            json_set(facts, "socket_uid", json_integer(caller->uid));
    } else {
        json_set(facts, "command", json_string(agent_request_name(request)));
    }
    if (request->question == ASK_UPGRADE)
        json_set(facts, "command",
                 json_sprintf("upgrade %s", agent_upgrade_words[request->upgrade]));
    if (request->question == ASK_AGREE) {
        json_set(facts, "command", json_string("upgrade prepare"));
        json_set(facts, "upgrade_height", json_integer(request->height));
    }
    set_text_if_any(facts, "sudo_user", caller->sudo_user);
    set_text_if_any(facts, "reason", request->reason);
    set_text_if_any(facts, "target", request->target);
    set_text_if_any(facts, "snapshot", request->snapshot);
    return facts;
}

static const char *classify_restart(const struct agent *agent, const struct agent_request *request)
{
    if (request->restore || request->takes_way_back || agent->owner.life.wants_return)
        return "rollback";
    if (*request->snapshot)
        return "snapshot";
    return *request->target ? "patch" : "restart";
}

static json_t *build_work_json(const struct agent_request *request, const char *kind)
{
    json_t *facts = build_request_json(request);
    json_set(facts, "kind", json_string(kind));
    if (agent_request_has_no_turn(request))
        json_set(facts, "without_turn", json_true());
    return facts;
}

json_t *recorder_describe_request(const struct agent *agent)
{
    static const char *const keys[] = {"kind", "target", "asked_by", "uid", "sudo_user", "reason"};
    if (!agent->recorder || agent->core.memory.errand != ERRAND_REBOOT)
        return NULL;
    const struct piece *works = agent->recorder->works;
    const json_t *facts = works[WORK_NEXT_RESTART].result ? works[WORK_NEXT_RESTART].result
                                                          : works[WORK_CURRENT].result;
    if (!facts)
        return NULL;
    json_auto_t *request = json_object();
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        if (json_object_get(facts, keys[i]))
            json_object_set(request, keys[i], json_object_get(facts, keys[i]));
    return json_copy_masked(request);
}

static void write_request(struct agent *agent, const struct agent_request *request, json_t *facts)
{
    agent->recorder->last_serial = request->caller.serial;
    recorder_write_event(agent, "request", facts);
    recorder_save(agent);
}

void recorder_take_request(struct agent *agent, const struct agent_request *request)
{
    if (!agent->recorder)
        return;
    bool is_working = agent->recorder->works[WORK_CURRENT].result != NULL;
    bool undoes_trial = request->question == ASK_CANCEL && request->restore && !is_working;
    json_t *facts;
    if (request->question == ASK_PAUSE) {
        facts = build_work_json(request, "maintenance");
        recorder_queue_work(agent, WORK_NEXT_MAINTENANCE, facts);
    } else if (request->question == ASK_REBOOT || undoes_trial) {
        facts = build_work_json(request, classify_restart(agent, request));
        recorder_queue_work(agent, WORK_NEXT_RESTART, facts);
    } else {
        facts = build_request_json(request);
    }
    write_request(agent, request, facts);
}

void recorder_take_restart(struct agent *agent, const struct agent_request *request)
{
    if (!agent->recorder)
        return;
    json_t *facts = build_work_json(request, "restart");
    json_set(facts, "without_turn", json_true());
    recorder_join_or_begin_work(agent, facts);
    write_request(agent, request, facts);
}

void recorder_take_freed_room(struct agent *agent, json_t *facts)
{
    if (agent->recorder)
        recorder_write_event(agent, "freed", facts);
    else
        json_decref(facts);
}

/* Returns whether the request could change something, or is the check before one that could. */
static bool is_order(const struct agent_request *request)
{
    switch (request->question) {
    case ASK_STATUS:
    case ASK_OK_TO_STOP:
    case ASK_TURNS:
    case ASK_EXPLAIN:
    case ASK_CHECK:
    case ASK_WAIT:
        return false;
    default:
        return !request->check && (!request->dry_run || request->is_preliminary);
    }
}

void recorder_take_answer(struct agent *agent, const struct agent_request *request,
                          const json_t *answer)
{
    bool is_repeated = in_bool(answer, "asking") || events_has_text(answer, "code", "asking");
    if (!agent->recorder || !is_order(request) || is_repeated)
        return;
    if (!in_bool(answer, "ok")) {
        json_t *facts = build_request_json(request);
        set_text_if_any(facts, "code", in_text(answer, "code"));
        set_text_if_any(facts, "text", in_text(answer, "text"));
        recorder_write_event(agent, "refusal", facts);
    } else if (!request->dry_run && request->caller.serial != agent->recorder->last_serial) {
        write_request(agent, request, build_request_json(request));
    }
}
