/* Words a request for the agent's log (request_log.h). */
#include "node/agent/request_log.h"

#include "node/agent/desk.h"
#include "node/state/request_line.h"

static const char *const purposes[REQUEST_OWNER_COUNT] = {
    [REQUEST_OF_OPERATOR] = "",
    [REQUEST_OF_PLAN] = ", for an upgrade",
    [REQUEST_OF_SERVICES] = ", for an upgrade",
    [REQUEST_OF_AGREED_HEIGHT] = ", so that the node loads the height of an upgrade",
    [REQUEST_OF_SIGNING_STATE] = ", so that the node loads its signing state"};

void agent_log_request(struct agent *agent, const struct agent_request *request, bool is_return)
{
    bool is_at_once = request->now || agent_request_skips_turn(request);
    const char *what = *request->target ? "a patch to " : "a restart", *detail = request->target;
    if (request->question == ASK_PAUSE) {
        what = *request->reason ? "a maintenance: " : "a maintenance";
        detail = request->reason;
    } else if (is_return || request->takes_way_back) {
        what = *request->target ? "a rollback to " : "a rollback";
    }
    agent_say(agent, LEVEL_DEBUG, REQUEST_LINE "%s%s%s%s", what, detail,
              is_at_once ? ", without a turn" : "", purposes[request->owner]);
}
