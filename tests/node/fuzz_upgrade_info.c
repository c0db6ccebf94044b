/* Fuzzes the files by which a node asks for an upgrade. The input is data/upgrade-info.json, a form
 * feed, and the batch file. A plan has a name that is safe to print, and is pending only until it
 * has been handled. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/home/upgrade_info.h"
#include "tests/node/hostile_input.h"

#define STORED_HEIGHT 100

static void write_next_part(const char *name, char **rest)
{
    const char *text = hostile_take_part(rest, "\f");
    hostile_write_file(name, text, strlen(text));
}

static void check_plan(const struct cosmovisor *tree)
{
    char info[64];
    struct height_plan since;
    struct fault fault = {""};
    const struct height_plan plan = upgrade_info_read_plan(tree->home);
    assert((plan.height > 0) == (*plan.name != '\0'));
    hostile_check_shown(plan.name, sizeof plan.name);
    upgrade_info_read_info_field(tree, info, sizeof info);
    assert(strlen(info) < sizeof info);
    if (upgrade_info_mark_handled(tree, &fault))
        assert(upgrade_info_read_pending(tree).height == 0);
    else
        assert(plan.height == 0);
    assert(!upgrade_info_is_version_outdated(tree, plan.name, &since) || since.height > 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct cosmovisor tree = {.name = "noded"};
    struct fault fault = {""};
    char *text = hostile_copy_text(data, size), *rest = text;
    snprintf(tree.home, sizeof tree.home, "%s", hostile_get_folder());
    write_next_part("data/" UPGRADE_INFO_FILE, &rest);
    write_next_part("data/" UPGRADE_INFO_BATCH_FILE, &rest);
    hostile_write_file("cosmovisor/current/" UPGRADE_INFO_FILE, "", 0);
    if (!upgrade_info_check_readable(&tree, &fault))
        hostile_check_fault(&fault);
    check_plan(&tree);
    upgrade_info_advance_batch(&tree, STORED_HEIGHT);
    check_plan(&tree);
    free(text);
    return 0;
}
