/* Fuzzes the address of an RPC endpoint, which `setup` takes from the node's own files. What is
 * requested is an http or https URL without a login. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/rpc/url.h"
#include "proto/base/text.h"
#include "tests/node/hostile_input.h"

static void check_no_login(const char *url)
{
    assert(text_starts_with(url, "http://") || text_starts_with(url, "https://"));
    const char *host = strstr(url, "://") + strlen("://");
    assert(!memchr(host, '@', strcspn(host, "/")));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct rpc_url url;
    struct fault fault = {""};
    char *text = hostile_copy_text(data, size);
    if (rpc_url_parse(text, &url, &fault)) {
        check_no_login(url.text);
        assert(strchr(text, '@') || (!url.user && !url.password));
        assert(strlen(url.shown) <= strlen(url.text));
    } else {
        assert(!url.text && !url.shown && !url.user && !url.password);
        hostile_check_fault(&fault);
        assert(!strchr(fault.text, '@'));
    }
    rpc_url_destroy(&url);
    free(text);
    return 0;
}
