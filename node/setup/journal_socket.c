/* Builds the units that let the agent read its node's journal (journal_socket.h). */
#include "node/setup/journal_socket.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/node_journal.h"
#include "node/runtime/runtime.h"
#include "node/setup/shell_words.h"

#define HEAD "# " SERVICE_MARK ": the agent may read its node's journal, and no other.\n[Unit]\n"
#define DROPIN HEAD "Wants=%s.socket\nAfter=%s.socket\n"
#define SOCKET                                                                                     \
    HEAD "Description=The node's journal for its agent\n"                                          \
         "PartOf=%s.service\n"                                                                     \
         "[Socket]\n"                                                                              \
         "ListenStream=" NODE_JOURNAL_SOCKET "%s\n"                                                \
         "SocketUser=%s\n"                                                                         \
         "SocketMode=0600\n"                                                                       \
         "RemoveOnStop=yes\n"                                                                      \
         "Accept=yes\n"
/* The agent chooses only the time. The reader is root without capabilities, which owns the journal's
 * files. DynamicUser= would need a temporary folder, and the log matters most on a full disk. */
#define READER                                                                                     \
    HEAD "Description=The node's journal for its agent\n"                                          \
         "CollectMode=inactive-or-failed\n"                                                        \
         "[Service]\n"                                                                             \
         "ExecStart=-/bin/sh -c 'read -r since && exec journalctl \"--unit=$$0\" "                 \
         "\"--since=$$since\" " NODE_JOURNAL_OPTIONS "' %s\n"                                      \
         "StandardInput=socket\n"                                                                  \
         "StandardError=null\n"                                                                    \
         "IgnoreSIGPIPE=no\n"                                                                      \
         "RuntimeMaxSec=30\n"                                                                      \
         "LogLevelMax=notice\n"                                                                    \
         "CapabilityBoundingSet=\n"                                                                \
         "NoNewPrivileges=yes\n"                                                                   \
         "ProtectSystem=strict\n"                                                                  \
         "ProtectHome=yes\n"                                                                       \
         "RestrictAddressFamilies=AF_UNIX\n"

static void set_text(struct service_file *file, const char *text)
{
    file->text = strdup(text);
    assert(file->text);
}

void journal_socket_build_files(const struct service_plan *plan,
                                struct service_file files[SERVICE_FILES])
{
    const char *at = strchr(plan->service, '@');
    const char *unit = settings_text(plan->settings, SETTING_SYSTEMD_UNIT);
    char name[SETTINGS_SERVICE_MAX + 20], text[2000];
    snprintf(name, sizeof name, "stagger-journal%s%s", at ? "-" : "", at ? at + 1 : "");
    snprintf(files[SERVICE_JOURNAL_READER].path, sizeof files->path,
             "/etc/systemd/system/%s@.service", name);
    snprintf(files[SERVICE_JOURNAL_SOCKET].path, sizeof files->path,
             "/etc/systemd/system/%s.socket", name);
    snprintf(files[SERVICE_JOURNAL].path, sizeof files->path, SERVICE_DROPINS "/journal.conf",
             plan->service);
    if (runtime_driver(plan->settings)->keeper != KEEPER_UNIT || strcmp(plan->user, "root") == 0 ||
        settings_text(plan->settings, SETTING_PROCESS_LOG) || !unit ||
        !words_is_name(unit, ":-_.@\\"))
        return;
    char *argument = words_escape_for_unit(unit, "\\");
    snprintf(text, sizeof text, READER, argument);
    free(argument);
    set_text(&files[SERVICE_JOURNAL_READER], text);
    snprintf(text, sizeof text, SOCKET, plan->service, unit, plan->user);
    set_text(&files[SERVICE_JOURNAL_SOCKET], text);
    snprintf(text, sizeof text, DROPIN, name, name);
    set_text(&files[SERVICE_JOURNAL], text);
}
