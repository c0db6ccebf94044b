/* Fuzzes the files of a systemd service, in a tree of files. The input is the unit, a drop-in, and
 * /etc/default/node, which the node's user can often write. Form feeds separate them. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/setup/unit.h"
#include "proto/base/text.h"
#include "tests/node/hostile_input.h"

#define NAME "node@0.service"
#define USERS "root:x:0:0::/root:/bin/sh\nnode:x:1000:1000::/srv/node:/bin/sh\n"

static const struct host *open_host(void)
{
    static struct host host;
    if (!*host.root) {
        hostile_write_file("etc/passwd", USERS, strlen(USERS));
        hostile_write_file("srv/node/.node", "", 0);
        assert(host_open(&host, hostile_get_folder(), NULL));
    }
    return &host;
}

/* Checks the lines of [Service]. Returns false if a pattern of files has a dot, by which it could
 * match files outside of the scratch folder. */
static bool check_section(const struct host *host)
{
    json_t *lines = unit_read_section(host, NAME, "[Service]");
    bool stays_inside = true;
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const char *line = in_list(lines, i);
        assert(strchr(line, '=') && !strchr(line, '\n'));
        if (text_starts_with(line, "EnvironmentFile=") && strchr(line, '.'))
            stays_inside = false;
    }
    json_decref(lines);
    return stays_inside;
}

static void check_unit(const struct host *host)
{
    struct unit unit;
    if (!unit_read(host, NAME, &unit))
        return;
    json_t *environment = unit_build_environment(host, &unit);
    assert(*unit_value(&unit, "ExecStart") && json_is_array(unit.words));
    assert(json_object_size(environment) >= json_object_size(unit.environment));
    assert(unit_find_stop_timeout_ms(host, NAME) > 0);
    json_decref(environment);
    unit_clear(&unit);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const files[] = {"etc/systemd/system/node@.service",
                                        "etc/systemd/system/" NAME ".d/more.conf",
                                        "etc/default/node"};
    char *text = hostile_copy_text(data, size), *rest = text;
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        const char *part = hostile_take_part(&rest, "\f");
        hostile_write_file(files[i], part, strlen(part));
    }
    if (check_section(open_host()))
        check_unit(open_host());
    free(text);
    return 0;
}
