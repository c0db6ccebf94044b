/* Tests an upgrade plan's `resources`, in the forms that KIRA's public networks have used: which
 * one is taken, or what the operator is told instead. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "node/binary/resource.h"

#define SUM "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
#define OWN "28b39d2866aa90869060daf553db1907e0a72b35fd39e7f1af0aef75212a4e0f"
#define FILE_URL "https://example.org/sekaid-linux-amd64.tar.gz"
#define SOURCES "https://github.com/KiraCore/sekai"
#define COMMIT "da39a3ee5e6b4b0d3255bfef95601890afd80709"
#define IMAGE "ghcr.io/kiracore/sekin/sekai"

struct row {
    struct query_resource named[4];
    const char *driver, *resources, *checksum, *build; /* settings; NULL: unset */
    const char *url, *vouched; /* the expected URL and checksum; NULL: refused */
    const char *says;          /* if refused, a part of the error */
};

static const struct row rows[] = {
    /* testnet-9's */
    {{{"kira", "https://github.com/KiraCore/kira", "testnet-9", ""},
      {"sekai", SOURCES, "testnet-9", ""},
      {"interx", SOURCES, "testnet-9", ""}},
     .says = "sekai (" SOURCES ") has sources: set upgrade.build, or build them, and `stagger "
             "upgrade prepare --name v2 --file FILE`"},
    /* its checksum was that of something else */
    {{{"sekai", SOURCES, "master", OWN}}, .says = "has sources"},
    /* from 2022: the manager and its image, but no binary for the node */
    {{{"kira", "https://ipfs.kira.network/ipfs/bafy/kira.zip", "", ""},
      {"kira-base", "ghcr.io/kiracore/docker/kira-base:v0.11.4", "", ""}},
     .says = "has no binary for the node"},
    {{{"validator", FILE_URL, "", SUM}},
     .says = "if it is one of these, set upgrade.resources: validator"},
    {{{"validator", FILE_URL, "", SUM}},
     .resources = "explorer: ignored, Validator:program",
     .url = FILE_URL,
     .vouched = "sha256:" SUM},
    {{{"", "", "", ""}}, .says = "has no binary"},
    {{{"sekai", "", "", ""}}, .says = "has no URL"},
    /* one that can be fetched */
    {{{"sekai", FILE_URL, "v0.4.14", SUM}}, .url = FILE_URL, .vouched = "sha256:" SUM},
    {{{"sekai", FILE_URL, "", SUM}}, .checksum = OWN, .url = FILE_URL, .vouched = "sha256:" SUM},
    {{{"sekai", FILE_URL, "", ""}}, .says = "has no checksum"},
    {{{"sekai", FILE_URL, "", "upgrade-93-roll"}}, .says = "\"upgrade-93-roll\", which is not one"},
    {{{"sekai", FILE_URL, "", "file:https://example.org/sums"}}, .says = "which is not one"},
    {{{"sekai", FILE_URL, "", ""}},
     .checksum = "SHA256:" OWN,
     .url = FILE_URL,
     .vouched = "sha256:" OWN},
    {{{"sekai", FILE_URL, "", "x"}}, .checksum = "none", .url = FILE_URL, .vouched = ""},
    {{{"sekai", "ftp://example.org/x", "", SUM}}, .says = "sekai: ftp://example.org/x: only http"},
    {{{"sekai", "file:///etc/passwd", "", SUM}}, .says = "only http"},
    {{{"sekai", "https://example.org/a b", "", SUM}}, .says = "no such characters"},
    /* sources, where they may be built */
    {{{"sekai", SOURCES, "testnet-9", OWN}},
     .build = "make",
     .says = "\"testnet-9\", which can change"},
    {{{"sekai", SOURCES, COMMIT, ""}}, .build = "make", .url = SOURCES, .vouched = "sha1:" COMMIT},
    {{{"sekai", SOURCES, "v0.4.13", ""}},
     .build = "make",
     .checksum = COMMIT,
     .url = SOURCES,
     .vouched = "sha1:" COMMIT},
    {{{"sekai", SOURCES, "v0.4.13", ""}},
     .build = "make",
     .checksum = "none",
     .url = SOURCES,
     .vouched = ""},
    /* the second one will do */
    {{{"sekai", SOURCES, "v1", ""}, {"sekaid", FILE_URL, "", SUM}},
     .url = FILE_URL,
     .vouched = "sha256:" SUM},
    /* containers */
    {{{"sekai", IMAGE ":v0.4.14", "", SUM}}, .says = "a container image"},
    {{{"sekai", IMAGE ":v0.4.14", "", SUM}},
     .driver = "docker",
     .url = IMAGE "@sha256:" SUM,
     .vouched = "sha256:" SUM},
    {{{"sekai", "localhost:5000/sekai", "", SUM}},
     .driver = "docker",
     .url = "localhost:5000/sekai@sha256:" SUM,
     .vouched = "sha256:" SUM},
    {{{"sekai", IMAGE "@sha256:" SUM, "", ""}},
     .driver = "docker",
     .url = IMAGE "@sha256:" SUM,
     .vouched = ""},
    {{{"sekai", IMAGE ":v0.4.14", "", ""}}, .driver = "docker", .says = "has no checksum"},
    {{{"sekai", SOURCES, COMMIT, ""}},
     .driver = "docker",
     .build = "make image",
     .says = "set upgrade.build = docker build"},
    {{{"sekai", SOURCES, COMMIT, ""}},
     .driver = "docker",
     .build = "docker build --target node",
     .url = SOURCES,
     .vouched = "sha1:" COMMIT},
    {{{"sekai", FILE_URL, "", SUM}},
     .driver = "docker",
     .says = "prepare --name v2 --image IMAGE`"},
};

/* Returns settings with the row's driver and upgrade options. The caller destroys them. */
static struct settings *make_row_settings(const struct row *row)
{
    const struct {
        enum setting setting;
        const char *value;
    } given[] = {{SETTING_RUNTIME_DRIVER, row->driver ? row->driver : "process"},
                 {SETTING_UPGRADE_RESOURCES, row->resources},
                 {SETTING_UPGRADE_CHECKSUM, row->checksum},
                 {SETTING_UPGRADE_BUILD, row->build}};
    struct settings *settings = settings_create();
    struct fault fault;
    for (size_t i = 0; i < sizeof given / sizeof *given; i++)
        if (given[i].value)
            assert_true(settings_read_flag(settings, given[i].setting, given[i].value, &fault));
    assert_true(resource_settings_good(settings, &fault));
    return settings;
}

static void each_plan_gives_its_binary_or_error(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct row *row = &rows[i];
        struct settings *settings = make_row_settings(row);
        struct query_plan plan = {.present = true, .name = "v2"};
        struct resource found;
        struct fault fault = {""};
        while (plan.resource_count < 4 &&
               (*row->named[plan.resource_count].id || !plan.resource_count)) {
            plan.resources[plan.resource_count] = row->named[plan.resource_count];
            plan.resource_count++;
        }
        bool good = resource_find_binary(&plan, settings, &found, &fault);
        if (good != !row->says ||
            (good &&
             (strcmp(found.url, row->url) != 0 || strcmp(found.checksum, row->vouched) != 0)) ||
            (!good && !strstr(fault.text, row->says)))
            fail_msg("row %zu: %d %s %s, %s", i, good, found.url, found.checksum, fault.text);
        if (!good && found.has_advice != (strstr(fault.text, "`stagger upgrade prepare") != NULL))
            fail_msg("row %zu: has_advice does not fit: %s", i, fault.text);
        settings_destroy(&settings);
    }
}

static void other_resources_are_listed_by_role(void **state)
{
    (void)state;
    const struct row row = {.resources = "frontend: ignored"};
    struct settings *settings = make_row_settings(&row);
    const struct query_plan plan = {.resources = {{"sekai", "", "", ""},
                                                  {"interx", "", "", ""},
                                                  {"frontend", "", "", ""},
                                                  {"kira", "", "", ""},
                                                  {"x", "", "", ""}},
                                    .resource_count = 5};
    char text[FAULT_MAX];
    assert_string_equal(resource_list_ids(&plan, settings, RESOURCE_SERVICE, text), "interx, kira");
    assert_string_equal(resource_list_ids(&plan, settings, RESOURCE_IGNORED, text), "frontend");
    assert_string_equal(resource_list_ids(&plan, settings, RESOURCE_UNKNOWN, text), "x");
    settings_destroy(&settings);
}

/* Resources that upgrade.resources maps to a container or a command become services to install,
 * with their images pinned by checksum. */
static void configured_services_are_planned(void **state)
{
    struct fault fault;
    struct services_plan found;
    struct settings *settings = settings_create();
    const struct query_plan before = {.resources = {{"frontend", "old", "1", ""}},
                                      .resource_count = 1};
    const struct query_plan plan = {.resources = {{"sekai", FILE_URL, "v1", SUM},
                                                  {"Interx", "ghcr.io/x/interx:v2", "", SUM},
                                                  {"proxy", "ghcr.io/x/proxy@sha256:" SUM, "", ""},
                                                  {"frontend", SOURCES, "v3", SUM},
                                                  {"explorer", "x:\"y\"", "v3", ""}},
                                    .resource_count = 5};
    static const char *const expected[][2] = {
        {"container sekin-interx-1", "ghcr.io/x/interx:v2@sha256:" SUM},
        {"container proxy", "ghcr.io/x/proxy@sha256:" SUM},
        {"/usr/bin/front", ""},
        {"container x", ""}};
    (void)state;
    assert_true(settings_read_flag(settings, SETTING_UPGRADE_RESOURCES,
                                   "interx: container sekin-interx-1 ,proxy:container proxy, "
                                   "frontend: /usr/bin/front, explorer: container x",
                                   &fault));
    assert_true(resource_settings_good(settings, &fault));
    resource_list_managed_services(&plan, &before, settings, &found);
    assert_int_equal(found.count, 4);
    for (uint32_t i = 0; i < found.count; i++) {
        assert_string_equal(found.list[i].way, expected[i][0]);
        assert_string_equal(found.list[i].image, expected[i][1]);
        assert_ptr_equal(found.list[i].before, i == 2 ? &before.resources[0] : NULL);
    }
    settings_destroy(&settings);
}

/* KIP_65's example has an id, `git` and `checkout`. Such a service is built only with `docker
 * build`, and only from a pinned commit unless checksums are turned off. */
static void infra_from_sources(void **state)
{
    (void)state;
    static const struct {
        const char *version, *checksum, *own, *build;
        const char *commit; /* NULL: it is fetched */
    } cases[] = {{"master", COMMIT, NULL, "docker build", "sha1:" COMMIT},
                 {COMMIT, SUM, OWN, "docker build --pull", "sha1:" COMMIT},
                 {"master", "", "none", "docker build", ""},
                 {"master", "", NULL, "docker build", NULL},
                 {"master", "", "sha1:" COMMIT, "docker build", NULL}, /* the node's */
                 {"master", SUM, OWN, "docker build", NULL},
                 {"master", COMMIT, NULL, "make install", NULL},
                 {"master", COMMIT, NULL, NULL, NULL}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct services_plan found;
        const struct row row = {.resources = "infra: container infra-1",
                                .checksum = cases[i].own,
                                .build = cases[i].build};
        struct settings *settings = make_row_settings(&row);
        struct query_plan plan = {.resources = {{"infra", SOURCES, "", ""}}, .resource_count = 1};
        snprintf(plan.resources[0].version, sizeof plan.resources[0].version, "%s",
                 cases[i].version);
        snprintf(plan.resources[0].checksum, sizeof plan.resources[0].checksum, "%s",
                 cases[i].checksum);
        resource_list_managed_services(&plan, &(struct query_plan){.present = false}, settings,
                                       &found);
        assert_int_equal(found.count, 1);
        assert_int_equal(found.list[0].built, cases[i].commit != NULL);
        assert_string_equal(found.list[0].commit, cases[i].commit ? cases[i].commit : "");
        settings_destroy(&settings);
    }
}

static void invalid_upgrade_settings_are_refused(void **state)
{
    (void)state;
    static const struct {
        enum setting setting;
        const char *value;
    } wrong[] = {{SETTING_UPGRADE_RESOURCES, "sekai"},
                 {SETTING_UPGRADE_RESOURCES, "sekai: programm"},
                 {SETTING_UPGRADE_RESOURCES, "sekai: program; x: ignored"},
                 {SETTING_UPGRADE_RESOURCES, ": program"},
                 {SETTING_UPGRADE_RESOURCES, "interx: container a b"},
                 {SETTING_UPGRADE_RESOURCES, "interx: /usr/bin/install it"},
                 {SETTING_UPGRADE_CHECKSUM, "sha256:12"},
                 {SETTING_UPGRADE_CHECKSUM, "yes"}};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        struct settings *settings = settings_create();
        struct fault fault;
        assert_true(settings_read_flag(settings, wrong[i].setting, wrong[i].value, &fault));
        assert_false(resource_settings_good(settings, &fault));
        assert_non_null(strstr(fault.text, "expected"));
        settings_destroy(&settings);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_plan_gives_its_binary_or_error),
        cmocka_unit_test(other_resources_are_listed_by_role),
        cmocka_unit_test(configured_services_are_planned),
        cmocka_unit_test(infra_from_sources),
        cmocka_unit_test(invalid_upgrade_settings_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
