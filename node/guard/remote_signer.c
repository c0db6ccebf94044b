/* Notices that the node lacks its remote signer, such as tmkms. The node then exits a few seconds
 * after each start, or hangs if it was running, and its version is not to blame for either. Only
 * the node's log tells: cause.c reads it, and passes each line on once. */
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/node_options.h"
#include "node/base/recent.h"
#include "node/base/rights.h"
#include "node/guard/guard.h"
#include "node/home/places.h"
#include "node/vitals/writer.h"

/* The line of a node's next exit can be read together with that of the previous one. */
#define SAME_SEARCH_MS 10000
#define VAIN_CONNECTIONS 3
#define UNIX_SCHEME "unix://"

bool guard_might_sign_remotely(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    return !home || place_signs_remotely(home) ||
           settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON);
}

/* Counts a connection of the signer, and returns whether it keeps connecting in vain. A threshold
 * signer without its quorum does: it answers too late, and the node drops it without an error. A
 * node that exits or has failed explains further connections by itself. */
static bool count_vain_connection(struct agent *agent)
{
    struct guard_cause *cause = &agent->guard.cause;
    if (!agent->vitals.run.answers || vitals_get_failure_kind(&agent->vitals) != FAILURE_NONE ||
        !guard_might_sign_remotely(agent))
        return false;
    cause->signer.is_in_search = true;
    return ++cause->signer.connections >= VAIN_CONNECTIONS;
}

void guard_begin_signer_search(struct agent *agent)
{
    struct guard_remote_signer *signer = &agent->guard.cause.signer;
    signer->previous_search_ms = signer->search_ms;
    signer->search_ms = zclock_mono();
}

/* Passes a complaint to the vitals, or with "" its end. */
static void take_complaint(struct agent *agent, const char *line)
{
    int64_t after_ms = agent->guard.cause.signer.previous_search_ms;
    writer_take_event(
        agent, (struct vitals_event){.kind = VITALS_COMPLAINT, .complaint = {line, after_ms}});
}

void guard_take_signer_news(struct agent *agent, const struct node_line *line)
{
    struct guard_remote_signer *signer = &agent->guard.cause.signer;
    enum signer_news news = reason_read_signer_news(line);
    if (reason_is_signer_connection(line->text) && count_vain_connection(agent))
        news = SIGNER_IS_AWAY;
    if (news == SIGNER_IS_NOT_TO_BLAME)
        take_complaint(agent, "");
    if (news != SIGNER_IS_AWAY || (!signer->is_in_search && !guard_might_sign_remotely(agent)))
        return;
    take_complaint(agent, node_words_quote(line->text).quote);
    signer->is_line_new = signer->is_in_search = true;
}

void guard_judge_exit(struct agent *agent)
{
    struct guard_remote_signer *signer = &agent->guard.cause.signer;
    const struct vitals_complaint *complaint = vitals_get_complaint(&agent->vitals);
    signer->has_caused_exit =
        *complaint->line && (signer->is_line_new || is_recent(complaint->read_ms, SAME_SEARCH_MS));
    signer->is_line_new = false;
    if (!signer->has_caused_exit)
        take_complaint(agent, "");
}

/* --- the socket --- */

/* Returns whether the path is a socket on which no process listens. It asks with a datagram socket,
 * which a listening node refuses as of the wrong type. The node would take a stream for its
 * signer. */
static bool is_stale_socket(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct stat about;
    if (strlen(path) >= sizeof address.sun_path || lstat(path, &about) != 0 ||
        !S_ISSOCK(about.st_mode))
        return false;
    memcpy(address.sun_path, path, strlen(path));
    int OPENED probe = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    return probe >= 0 && connect(probe, (const struct sockaddr *)&address, sizeof address) != 0 &&
           errno == ECONNREFUSED;
}

/* Removes a stale socket as the owner of the home, who can choose its path. Returns whether it
 * did. */
static bool remove_if_stale(const char *home, const char *path)
{
    RIGHTS_FOR(home);
    return is_stale_socket(path) && unlink(path) == 0;
}

/* Removes the stale socket that the node knows as `given`, and writes its path on the host. A
 * container has the home under a different name, so each end of the path is tried in the home. */
static bool remove_node_socket(const char *home, const char *given, bool is_in_container,
                               char path[PLACE_MAX])
{
    bool is_relative = *given != '/';
    text_fit(path, PLACE_MAX, "%s%s%s", is_relative ? home : "", is_relative ? "/" : "", given);
    if (remove_if_stale(home, path))
        return true;
    for (const char *end = given; is_in_container && (end = strchr(end, '/')) != NULL; end++) {
        text_fit(path, PLACE_MAX, "%s%s", home, end);
        if (remove_if_stale(home, path))
            return true;
    }
    return false;
}

void guard_remove_stale_socket(struct agent *agent)
{
    const struct runtime_driver *driver = runtime_driver(agent->settings);
    const char *home = place_home(agent->settings);
    char address[NODE_CONFIG_VALUE_MAX], path[PLACE_MAX];
    if (home && driver->starts && node_options_find_value(home, "priv_validator_laddr", address) &&
        strncmp(address, UNIX_SCHEME, strlen(UNIX_SCHEME)) == 0 &&
        remove_node_socket(home, address + strlen(UNIX_SCHEME), driver->takes_image, path))
        agent_say(agent, LEVEL_INFO,
                  "removed %.200s, the socket for the remote signer that the node has left behind",
                  path);
}
