/* Fuzzes the `info` of an upgrade plan, which anyone can propose. It gives an http or https URL
 * with a whole checksum or none, or a reason that is safe to print. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "node/binary/plan_info.h"
#include "tests/node/hostile_input.h"

static bool is_web_address(const char *url)
{
    return strncasecmp(url, "http://", strlen("http://")) == 0 ||
           strncasecmp(url, "https://", strlen("https://")) == 0;
}

static void check_source(const struct plan_info_source *source)
{
    assert(is_web_address(source->url) && !strpbrk(source->url, " #"));
    hostile_check_shown(source->url, sizeof source->url);
    hostile_check_shown(source->folder, sizeof source->folder);
    hostile_check_shown(source->list, sizeof source->list);
    assert(!*source->list || is_web_address(source->list));
    assert(*source->kind ? plan_info_is_checksum_valid(source->kind, source->checksum)
                         : !*source->checksum);
    assert(!*source->kind || !*source->list);
    assert(!strchr(plan_info_redact_url(source->url).text, '?'));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct plan_info_source source;
    struct fault fault = {""};
    char *info = hostile_copy_text(data, size);
    const enum plan_info_kind kind = plan_info_find_binary(info, "linux/amd64", &source, &fault);
    if (kind == PLAN_INFO_BINARY || kind == PLAN_INFO_INDIRECT)
        check_source(&source);
    else
        hostile_check_fault(&fault);
    if (plan_info_parse_address(info, &source, &fault))
        check_source(&source);
    else
        hostile_check_fault(&fault);
    free(info);
    return 0;
}
