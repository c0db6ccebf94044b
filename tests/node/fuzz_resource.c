/* Fuzzes the resources of a KIRA plan, which any validator can propose. The input is the agent's
 * settings, a form feed, and then lines: the plan's name, and each resource's id, URL, version and
 * checksum. No binary is accepted without a checksum, unless the operator has waived it. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "node/binary/resource.h"
#include "tests/node/hostile_input.h"

static void read_plan(char *rest, struct query_plan *plan)
{
    *plan = (struct query_plan){.present = true};
    snprintf(plan->name, sizeof plan->name, "%s", hostile_take_part(&rest, "\n"));
    while (rest && plan->resource_count < QUERY_RESOURCES_MAX) {
        struct query_resource *next = &plan->resources[plan->resource_count++];
        snprintf(next->id, sizeof next->id, "%s", hostile_take_part(&rest, "\n"));
        snprintf(next->url, sizeof next->url, "%s", hostile_take_part(&rest, "\n"));
        snprintf(next->version, sizeof next->version, "%s", hostile_take_part(&rest, "\n"));
        snprintf(next->checksum, sizeof next->checksum, "%s", hostile_take_part(&rest, "\n"));
    }
}

static void check_binary(const struct query_plan *plan, const struct settings *settings)
{
    const char *own = settings_text(settings, SETTING_UPGRADE_CHECKSUM);
    struct resource found;
    struct fault fault = {""};
    if (!resource_find_binary(plan, settings, &found, &fault)) {
        hostile_check_fault(&fault);
        return;
    }
    assert(found.form != RESOURCE_NOWHERE && *found.url);
    if (own && strcasecmp(own, "none") == 0)
        return;
    if (found.form == RESOURCE_IMAGE)
        assert(strchr(found.url, '@') && strstr(found.url, found.checksum));
    else if (found.form == RESOURCE_SOURCES)
        assert(plan_info_is_checksum_valid("sha1", found.checksum + strlen("sha1:")));
    else
        assert(*found.checksum);
}

static void check_services(const struct query_plan *plan, const struct settings *settings)
{
    static struct services_plan services;
    char ids[FAULT_MAX];
    resource_list_managed_services(plan, plan, settings, &services);
    assert(services.count <= plan->resource_count);
    for (uint32_t i = 0; i < services.count; i++) {
        const struct service *service = &services.list[i];
        assert(resource_use(settings, service->wanted->id) == RESOURCE_MANAGED_SERVICE);
        hostile_check_shown(service->image, sizeof service->image);
        assert(!strpbrk(service->image, " \"'$`;"));
    }
    assert(strlen(resource_list_ids(plan, settings, RESOURCE_UNKNOWN, ids)) < sizeof ids);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct query_plan plan;
    struct fault fault;
    struct settings *settings = settings_create();
    char *text = hostile_copy_text(data, size), *rest = text;
    const char *config = hostile_take_part(&rest, "\f");
    assert(settings);
    read_plan(rest, &plan);
    if (settings_read_text(settings, "fuzz.conf", config, strlen(config), &fault) &&
        resource_settings_good(settings, &fault)) {
        check_binary(&plan, settings);
        check_services(&plan, settings);
    }
    settings_destroy(&settings);
    free(text);
    return 0;
}
