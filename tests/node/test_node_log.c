/* Tests that the newest lines of a unit's journal are read, in their order, from a `journalctl`
 * like that of systemd 239. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "node/base/file.h"
#include "node/base/wake.h"
#include "node/driver/node_log.h"

/* The journal has the lines 1 to 3000. With --lines it begins that many lines before the end, in
 * either direction. Its own complaint is no line of the node. */
static const char journalctl[] = "#!/bin/sh\n"
                                 "echo Some journal files were not opened. >&2\n"
                                 "case \"$*\" in\n"
                                 "*--lines*--reverse* | *--reverse*--lines*) seq 2001 -1 1002 ;;\n"
                                 "*--reverse*) seq 3000 -1 1 ;;\n"
                                 "*) seq 1000 ;;\n"
                                 "esac\n";

struct reading {
    zloop_t *loop;
    long count, last;
};

static void on_line(void *owner, const struct node_line *line)
{
    struct reading *reading = owner;
    long number = strtol(line->text, NULL, 10);
    assert_true(reading->count++ == 0 || number == reading->last + 1);
    reading->last = number;
}

static void on_done(void *owner, const struct failure_line *found)
{
    (void)found;
    zloop_timer(((struct reading *)owner)->loop, 1, 1, loop_end, NULL);
}

/* Searches a unit's journal, with this script as `journalctl`. */
static struct reading read_journal(const char *script)
{
    char dir[] = "/tmp/stagger-journal-XXXXXX", path[100];
    struct reading reading = {.loop = zloop_new()};
    struct settings *settings = settings_create();
    struct fault fault;
    assert_non_null(mkdtemp(dir));
    assert_true(file_save(dir, "journalctl", script, strlen(script), &fault));
    snprintf(path, sizeof path, "%s/journalctl", dir);
    assert_int_equal(chmod(path, 0700), 0);
    snprintf(path, sizeof path, "%s:/usr/bin:/bin", dir);
    assert_int_equal(setenv("PATH", path, 1), 0);
    assert_true(settings_read_flag(settings, SETTING_RUNTIME_DRIVER, "systemd", &fault));
    assert_true(settings_read_flag(settings, SETTING_SYSTEMD_UNIT, "node.service", &fault));
    struct node_log log = {.loop = reading.loop,
                           .settings = settings,
                           .dir = dir,
                           .owner = &reading,
                           .done = on_done,
                           .line = on_line};
    node_log_read(&log, node_log_find_end(&log));
    assert_non_null(log.errand);
    zloop_start(reading.loop);
    node_log_close(&log);
    zloop_destroy(&reading.loop);
    settings_destroy(&settings);
    assert_true(file_remove(dir, "journalctl") && file_remove(dir, "journalctl.log"));
    assert_int_equal(rmdir(dir), 0);
    return reading;
}

static void the_newest_lines_are_read(void **state)
{
    (void)state;
    const struct reading reading = read_journal(journalctl);
    assert_int_equal(reading.count, 1000);
    assert_int_equal(reading.last, 3000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_newest_lines_are_read)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
