#include "node/rpc/url.h"

#include <assert.h>
#include <curl/curl.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "proto/base/url_secret.h"

#define TCP "tcp://"

/* One part of the URL as memory of our own; NULL when it has none. */
static char *part(CURLU *url, CURLUPart which, unsigned int flags)
{
    char *theirs;
    if (curl_url_get(url, which, &theirs, flags) != CURLUE_OK)
        return NULL;
    char *ours = strdup(theirs);
    assert(ours != NULL);
    curl_free(theirs);
    return ours;
}

static bool has_part(CURLU *url, CURLUPart which)
{
    char *text = part(url, which, 0);
    free(text);
    return text != NULL;
}

static bool is_scheme(CURLU *url, const char *scheme)
{
    char *text = part(url, CURLUPART_SCHEME, 0);
    bool same = text != NULL && strcmp(text, scheme) == 0;
    free(text);
    return same;
}

/* tcp:// is how CometBFT writes the addresses on which it listens. */
static CURLUcode set_text(CURLU *url, const char *text)
{
    if (strncasecmp(text, TCP, strlen(TCP)) != 0)
        return curl_url_set(url, CURLUPART_URL, text, 0);
    char *http = malloc(strlen(text) + 2);
    assert(http != NULL);
    strcpy(strcpy(http, "http://") + strlen("http://"), text + strlen(TCP));
    CURLUcode code = curl_url_set(url, CURLUPART_URL, http, 0);
    free(http);
    return code;
}

/* http://localhost:26657/ is written without the slash, as people do. */
static char *whole_text(CURLU *url)
{
    char *text = part(url, CURLUPART_URL, 0), *path = part(url, CURLUPART_PATH, 0);
    if (text != NULL && path != NULL && strcmp(path, "/") == 0)
        text[strlen(text) - 1] = '\0';
    free(path);
    return text;
}

static bool take_apart(CURLU *url, const char *text, struct rpc_url *out, struct fault *fault)
{
    char shown[101];
    snprintf(shown, sizeof shown, "%.*s", (int)strcspn(text, "?#"), strchr(text, '@') ? "" : text);
    if (strchr(text, '@'))
        snprintf(shown, sizeof shown, "the URL with a user");
    url_hide_in_address(shown, sizeof shown);
    if (set_text(url, text) != CURLUE_OK)
        return fault_set(fault, "\"%.100s\" is not a URL such as http://localhost:26657", shown);
    if (!is_scheme(url, "http") && !is_scheme(url, "https"))
        return fault_set(fault, "\"%.100s\" begins with none of http://, https://, tcp://", shown);
    if (has_part(url, CURLUPART_QUERY) || has_part(url, CURLUPART_FRAGMENT))
        return fault_set(fault, "\"%.100s\" has something after its path, leave that out", shown);
    out->user = part(url, CURLUPART_USER, CURLU_URLDECODE);
    out->password = part(url, CURLUPART_PASSWORD, CURLU_URLDECODE);
    (void)curl_url_set(url, CURLUPART_USER, NULL, 0);
    (void)curl_url_set(url, CURLUPART_PASSWORD, NULL, 0);
    (void)curl_url_set(url, CURLUPART_OPTIONS, NULL, 0);
    out->text = whole_text(url);
    if (out->text == NULL)
        return fault_set(fault, "\"%.100s\" is not a URL", shown);
    out->shown = strdup(out->text);
    assert(out->shown != NULL);
    url_hide_secrets(out->shown, strlen(out->shown) + 1);
    return true;
}

bool rpc_url_parse(const char *text, struct rpc_url *out, struct fault *fault)
{
    *out = (struct rpc_url){0};
    CURLU *url = curl_url();
    assert(url != NULL);
    bool good = take_apart(url, text, out, fault);
    curl_url_cleanup(url);
    if (!good)
        rpc_url_destroy(out);
    return good;
}

void rpc_url_destroy(struct rpc_url *url)
{
    if (url->password != NULL)
        OPENSSL_cleanse(url->password, strlen(url->password));
    free(url->text);
    free(url->shown);
    free(url->user);
    free(url->password);
    *url = (struct rpc_url){0};
}

uint16_t rpc_url_read_port(const char *text)
{
    const char *scheme_end = strstr(text, "://"), *host = scheme_end ? scheme_end + 3 : text;
    const char *end = host + strcspn(host, "/?#,"), *digits = end;
    while (digits > host && digits[-1] >= '0' && digits[-1] <= '9')
        digits--;
    unsigned long port = digits > host && digits[-1] == ':' ? strtoul(digits, NULL, 10) : 0;
    return port <= UINT16_MAX ? (uint16_t)port : 0;
}
