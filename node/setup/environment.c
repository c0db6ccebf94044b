/* Sorts the service's variables into public ones and secrets, and formats both for systemd. */
#include "node/setup/environment.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "node/setup/service.h"
#include "node/setup/access.h"
#include "node/setup/shell_words.h"

#define KEY "Environment="

bool environment_is_public(const char *name, const char *value)
{
    static const char *const harmless[] = {
        /* cosmovisor's own */
        "DAEMON_NAME", "DAEMON_ALLOW_DOWNLOAD_BINARIES", "DAEMON_DOWNLOAD_MUST_HAVE_CHECKSUM",
        "DAEMON_RESTART_AFTER_UPGRADE", "DAEMON_RESTART_DELAY", "DAEMON_SHUTDOWN_GRACE",
        "DAEMON_POLL_INTERVAL", "DAEMON_PREUPGRADE_MAX_RETRIES", "DAEMON_LOG_BUFFER_SIZE",
        "DAEMON_GRPC_ADDRESS", "UNSAFE_SKIP_BACKUP", "COSMOVISOR_*_LOGS",
        "COSMOVISOR_CUSTOM_PREUPGRADE", "COSMOVISOR_DISABLE_RECASE",
        /* Go's, the system's, and places */
        "GOGC", "GOMEMLIMIT", "GOMAXPROCS", "GODEBUG", "GOTRACEBACK", "MALLOC_*", "RUST_*", "PATH",
        "LD_LIBRARY_PATH", "HOME", "LANG", "TZ", "*_HOME", "*_DIR", "*_LOG_LEVEL", "*_PROXY",
        "*_proxy", NULL};
    /* A URL can hold a password. */
    return words_match_pattern(name, harmless) && !(strchr(value, '@') && strchr(value, ':'));
}

bool environment_is_of_binary(const struct host_node *node, const char *name)
{
    static const char *const foreign[] = {"LD_*",      "STAGGER_*", "BASH_*",    "GCONV_*",
                                          "GLIBC_*",   "SSL_*",     "OPENSSL_*", "DBUS_*",
                                          "SYSTEMD_*", "NOTIFY_*",  "DOCKER_*",  NULL};
    size_t length = strlen(node->name);
    return length > 0 && strncasecmp(name, node->name, length) == 0 && name[length] == '_' &&
           !words_match_pattern(name, foreign);
}

bool environment_add(const char *name, const char *value, json_t *lines, json_t *secrets)
{
    if (!words_can_show(value))
        return false;
    if (!environment_is_public(name, value))
        return json_object_set_new_nocheck(secrets, name, json_string_nocheck(value)) == 0;
    char *escaped = words_escape_for_unit(value, "\"\\");
    words_add_once(lines, KEY "\"%s=%s\"", name, escaped);
    free(escaped);
    return true;
}

json_t *environment_read_line(const char *line)
{
    json_t *variables = json_object();
    json_t *words = strncmp(line, KEY, strlen(KEY)) == 0 ? words_split(line + strlen(KEY)) : NULL;
    assert(variables);
    words_assign_all(variables, words);
    json_decref(words);
    return variables;
}

struct rights_owner environment_find_writer(const struct host *host, const char *line)
{
    static const char key[] = "EnvironmentFile=";
    if (strncmp(line, key, strlen(key)) != 0)
        return (struct rights_owner){.uid = 0};
    return access_find_controller(host, line + strlen(key) + (line[strlen(key)] == '-'));
}

const char *environment_find_secret(const json_t *variables)
{
    const char *name;
    json_t *value;
    json_object_foreach((json_t *)variables, name, value)
    {
        if (!environment_is_public(name, json_string_value(value)))
            return name;
    }
    return NULL;
}

char *environment_write_file(const char *before, const json_t *secrets)
{
    char *text = NULL;
    size_t size = 0;
    const char *name;
    json_t *value;
    if (!before && json_object_size(secrets) == 0)
        return NULL;
    FILE *out = open_memstream(&text, &size);
    assert(out);
    fputs(before ? before
                 : "# " SERVICE_MARK ": variables that only root and the service may read.\n",
          out);
    if (before && *before && before[strlen(before) - 1] != '\n')
        fputc('\n', out);
    json_object_foreach((json_t *)secrets, name, value)
    {
        fprintf(out, "%s=\"", name);
        for (const char *at = json_string_value(value); *at; at++)
            fprintf(out, "%s%c", strchr("\"\\`$", *at) ? "\\" : "", *at);
        fputs("\"\n", out);
    }
    (void)fclose(out);
    return text;
}
