/* The routes of the live page, and its Content-Security-Policy. */
#include "node/web/page.h"

#include <assert.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/embedded.h"
#include "proto/base/encoding.h"

#define POLICY_MAX 512
#define SHA256_SIZE 32

struct page {
    struct web *web;
    struct page_state *page_state;
    page_opened *opened;
    void *owner;
    char policy[POLICY_MAX];
};

static const char *const page_text = EMBEDDED_TEXT{
#embed "page.html" suffix(, 0)
};

/* Writes the base64 SHA-256 of the text between the tags `begin` and `end`, for a
 * Content-Security-Policy. */
static void hash_element_content(const char *text, const char *begin, const char *end,
                                 char hash[BASE64_TEXT(SHA256_SIZE)])
{
    uint8_t digest[SHA256_SIZE];
    const char *from = strstr(text, begin), *to = from ? strstr(from, end) : NULL;
    assert(to);
    from += strlen(begin);
    int good = EVP_Digest(from, (size_t)(to - from), digest, NULL, EVP_sha256(), NULL);
    assert(good == 1);
    base64_encode(digest, sizeof digest, hash);
}

static void on_page_requested(void *owner, struct web_exchange *exchange)
{
    const struct page *page = owner;
    web_answer_page(exchange, page_text, page->policy);
}

/* Lets the owner refresh the state, then answers with the stream of its changes. */
static void on_events_requested(void *owner, struct web_exchange *exchange)
{
    const struct page *page = owner;
    page->opened(page->owner);
    web_answer_stream(exchange, page->page_state);
}

void page_publish_state(struct page *page, json_t *state, json_t *once)
{
    if (page_state_publish(page->page_state, state, once))
        web_wake_streams(page->web);
}

struct page *page_create(struct web *web, page_opened *opened, void *owner)
{
    char script[BASE64_TEXT(SHA256_SIZE)], style[BASE64_TEXT(SHA256_SIZE)];
    struct page *page = malloc(sizeof *page);
    assert(page);
    *page = (struct page){
        .web = web, .page_state = page_state_create(), .opened = opened, .owner = owner};
    hash_element_content(page_text, "<script>", "</script>", script);
    hash_element_content(page_text, "<style>", "</style>", style);
    snprintf(
        page->policy, sizeof page->policy,
        "default-src 'none'; script-src 'sha256-%s'; style-src 'sha256-%s'; connect-src 'self'; "
        "img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
        script, style);
    web_add_route(web, &(struct web_route){"/", WEB_GET, on_page_requested, page});
    web_add_route(web, &(struct web_route){"/events", WEB_GET, on_events_requested, page});
    return page;
}

void page_destroy(struct page **slot)
{
    if (!*slot)
        return;
    page_state_destroy(&(*slot)->page_state);
    free(*slot);
    *slot = NULL;
}
