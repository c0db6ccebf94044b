/* Chooses between a node and saved answers as the source of past blocks. */
#include "node/history/history.h"

#include <string.h>
#include <unistd.h>

#include "node/history/internal.h"

#define URL_MAX 2100

/* Returns whether the source is a node's address. "localhost:26657" counts too, unless a file has
 * that name. */
static bool is_url(const char *source)
{
    return strstr(source, "://") || (strchr(source, ':') && access(source, F_OK) != 0);
}

bool history_read_blocks(const struct history_request *request, struct block_history *history,
                         struct fault *fault)
{
    char url[URL_MAX];
    struct history_request whole = *request;
    struct history_import import = {.request = &whole, .history = history};
    bool from_node = is_url(request->source);
    (void)snprintf(url, sizeof url, "%s%s", strstr(request->source, "://") ? "" : "http://",
                   request->source);
    whole.source = from_node ? url : request->source;
    bool ok = from_node ? history_download(&import, fault) : history_load_saved(&import, fault);
    history_import_free(&import);
    return ok;
}
