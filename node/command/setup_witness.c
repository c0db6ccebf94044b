/* Offers witnesses to `stagger setup`, and lets a running agent load those that it has written. */
#include <signal.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/command/check_finding.h"
#include "node/command/setup.h"
#include "node/command/takeover.h"
#include "node/setup/shell_words.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

static constexpr int64_t LOAD_MS = 15'000;
static constexpr int NEXT_LOOK_MS = 100;

static bool is_valid_witness(const char *url)
{
    struct settings *tried = settings_create();
    const bool is_valid = tried && words_can_show(url) &&
                          settings_read_flag(tried, SETTING_CHAIN_OTHERS, url, &(struct fault){});
    settings_destroy(&tried);
    return is_valid;
}

/* CometBFT needs two servers, so many operators name one twice. It also accepts HOST:PORT. */
void setup_offer_witnesses(const struct setup *setup, char urls[SETUP_ANSWER_MAX])
{
    char servers[HOST_PATH_MAX] = "", url[SETUP_ANSWER_MAX], *rest = servers;
    json_auto_t *offered = json_array();
    *urls = '\0';
    if (!setup->node || !*setup->node->home)
        return;
    role_read_node_setting(&setup->host, setup->node->home, "statesync.rpc_servers", "", servers);
    for (char *server; (server = strsep(&rest, ",")) != nullptr;) {
        const size_t used = strlen(urls);
        server = text_trim(server);
        if (strncmp(server, "tcp://", strlen("tcp://")) == 0)
            server += strlen("tcp://");
        text_fit(url, sizeof url, "%s%s", strstr(server, "://") ? "" : "http://", server);
        if (!is_valid_witness(url) || network_is_same_url(url, setup->node->rpc))
            continue;
        const bool is_new = words_find_word(offered, url) == json_array_size(offered);
        if (is_new && used + strlen(url) + 2 < SETUP_ANSWER_MAX)
            text_fit(urls + used, SETUP_ANSWER_MAX - used, "%s%s", used ? "," : "", url);
        words_add(offered, url);
    }
}

bool setup_changes_only_witnesses(const struct setup *setup)
{
    if (!setup->before || setup->before_move ||
        settings_is_default(setup->given, SETTING_CHAIN_OTHERS))
        return false;
    for (enum setting setting = 0; setting < SETTING_COUNT; setting++)
        if (setting != SETTING_CHAIN_OTHERS && !settings_same(setup->before, setup->after, setting))
            return false;
    return true;
}

/* Returns the pid of the agent that reads this configuration, or 0 if none answers or it is in a
 * different container. Sets *has_witnesses if it runs with those of `written`. */
static pid_t ask_agent(const struct setup *setup, const struct settings *written,
                       bool *has_witnesses)
{
    struct running_agent running = {};
    running_ask_agent(&running, written);
    const bool is_ours =
        running.settings &&
        host_is_same_folder(&setup->host, in_text(running.answer, "file"), setup->config);
    *has_witnesses = is_ours && settings_same(running.settings, written, SETTING_CHAIN_OTHERS);
    running_clear(&running);
    return is_ours ? running.pid : 0;
}

/* Returns whether the agent is at work, and has heard a witness if it needs one. */
static bool is_agent_ready(const struct setup *setup, const struct settings *written)
{
    const struct takeover asked = {.host = &setup->host, .settings = written};
    json_auto_t *status = takeover_ask_agent(&asked);
    return *in_text(status, "state") &&
           !*in_text(json_object_get(status, "runtime"), "spare_unnoticed");
}

/* Returns whether the agent has loaded the witnesses. It also waits until the agent is ready again,
 * so that the next command is not refused. */
static bool reload_agent(const struct setup *setup, const struct settings *written)
{
    bool has_witnesses = false;
    const pid_t agent = ask_agent(setup, written, &has_witnesses);
    if (agent <= 0 || has_witnesses || kill(agent, SIGHUP) != 0)
        return false;
    const int64_t end_ms = zclock_mono() + LOAD_MS;
    do {
        zclock_sleep(NEXT_LOOK_MS);
        (void)ask_agent(setup, written, &has_witnesses);
    } while (!(has_witnesses && is_agent_ready(setup, written)) && zclock_mono() < end_ms);
    return has_witnesses;
}

void setup_load_witnesses(struct setup *setup)
{
    struct fault unused;
    if (!setup->before || setup->host.root_fd >= 0 ||
        settings_is_default(setup->given, SETTING_CHAIN_OTHERS))
        return;
    struct settings *written = settings_create();
    const bool is_read = written && settings_read_file(written, setup->config, &unused) &&
                         settings_place_agent(written, setup->config, &unused);
    if (is_read && reload_agent(setup, written)) {
        setup->is_in_force =
            setup_changes_only_witnesses(setup) && json_array_size(setup->changes) <= 1;
        setup_add_line(setup->changes, "the running agent: has loaded chain.others");
    }
    settings_destroy(&written);
}
