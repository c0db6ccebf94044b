/* Matches configuration files to nodes on a host that has several validators. */
#include "node/setup/instances.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "node/setup/answers.h"
#include "node/setup/conf.h"

bool instances_config_matches_node(const struct host *host, const struct settings *settings,
                                   const struct host_node *node)
{
    const char *url = settings_text(settings, SETTING_CHAIN_NODE);
    const char *home = settings_text(settings, SETTING_PROCESS_HOME);
    if (home && *node->home)
        return host_is_same_folder(host, home, node->home);
    if (!runtime_driver(settings)->names_node)
        return url && *node->rpc && network_is_same_url(url, node->rpc);
    return answers_match_node(settings, node);
}

bool instances_search(const struct host *host, const char *installed, instances_test_fn *test,
                      const void *context, char config[HOST_PATH_MAX])
{
    char folder[HOST_PATH_MAX], pattern[HOST_PATH_MAX];
    int length = (int)(strrchr(installed, '/') - installed);
    bool found = false;
    glob_t files;
    snprintf(config, HOST_PATH_MAX, "%.*s", length, installed);
    host_resolve_path(host, config, folder);
    snprintf(pattern, sizeof pattern, "%.4000s/*.conf", folder);
    if (glob(pattern, 0, NULL, &files) != 0)
        return false;
    for (size_t i = 0; i < files.gl_pathc && !found; i++) {
        bool missing;
        struct fault unused;
        snprintf(config, HOST_PATH_MAX, "%.*s%.200s", length, installed,
                 strrchr(files.gl_pathv[i], '/'));
        struct settings *settings = conf_read(host, config, &missing, &unused);
        found = settings && test(settings, context);
        settings_destroy(&settings);
    }
    globfree(&files);
    return found;
}

struct node_on_host {
    const struct host *host;
    const struct host_node *node;
};

static bool is_for_node(const struct settings *settings, const void *context)
{
    const struct node_on_host *sought = context;
    return instances_config_matches_node(sought->host, settings, sought->node);
}

bool instances_find_config(const struct host *host, const char *installed,
                           const struct host_node *node, char config[HOST_PATH_MAX])
{
    return instances_search(host, installed, is_for_node, &(struct node_on_host){host, node},
                            config);
}

void instances_choose_config_path(const struct host *host, const char *installed,
                                  const struct host_node *node, char config[HOST_PATH_MAX])
{
    const char *const names[] = {node->chain_id, node->unit, node->container, node->name, "second"};
    const size_t count = sizeof names / sizeof *names;
    const int folder = (int)(strrchr(installed, '/') + 1 - installed);
    char service[SETTINGS_SERVICE_MAX];
    for (size_t i = 0; i < 2 * count; i++) {
        const char *name = names[i % count], *dot = strstr(name, ".service");
        snprintf(config, HOST_PATH_MAX, "%.*s%.*s%s.conf", folder, installed,
                 dot ? (int)(dot - name) : 60, name, i < count ? "" : "-2");
        if (*name && settings_service(config, service) && !host_has_path(host, config))
            return;
    }
}
