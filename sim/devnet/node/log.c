/* Writes the lines of a node's log (log.h). */
#include "sim/devnet/node/log.h"

#include <czmq.h>
#include <jansson.h>

#include "proto/base/node_config.h"
#include "proto/base/utc.h"

#define TEXT_MAX 1000
#define STACK                                                                                      \
    "goroutine 1 [running]:\ngithub.com/syndtr/goleveldb/leveldb.(*DB).Write(0xc000123456)\n"      \
    "\tgithub.com/syndtr/goleveldb/leveldb/db_write.go:264 +0x5e\n"

#define FORMAT_TEXT(text, format)                                                                  \
    va_list arguments;                                                                             \
    va_start(arguments, format);                                                                   \
    (void)vsnprintf(text, sizeof(text), format, arguments);                                        \
    va_end(arguments)

static bool is_json, hides_info;

void log_configure(const char *home)
{
    char value[NODE_CONFIG_VALUE_MAX];
    is_json = node_config_value(home, "log_format", value) && strcmp(value, "json") == 0;
    hides_info = node_config_value(home, "log_level", value) &&
                 (strcmp(value, "warn") == 0 || strcmp(value, "error") == 0);
}

/* Returns a field's value as the plain logger quotes it, or NULL for NULL. The caller frees it. */
static char *quote_value(const char *text)
{
    json_t *value = text ? json_string_nocheck(text) : NULL;
    char *quoted = json_dumps(value, JSON_ENCODE_ANY);
    json_decref(value);
    return quoted;
}

/* Writes one line in one piece. `error` and `stack` can be NULL. */
static void write_line(bool is_error, const char *message, const char *error, const char *stack)
{
    char time[UTC_TEXT_MAX];
    (void)utc_text(zclock_time(), time);
    if (is_json) {
        json_t *line =
            json_pack("{s:s, s:s*, s:s*, s:s, s:s}", "level", is_error ? "error" : "info", "err",
                      error, "stack", stack, "time", time, "message", message);
        char *text = json_dumps(line, JSON_COMPACT);
        fprintf(stderr, "%s\n", text ? text : message);
        free(text);
        json_decref(line);
        return;
    }
    char *quoted_error = quote_value(error), *quoted_stack = quote_value(stack);
    fprintf(stderr, "%s %s %s%s%s%s%s\n", time, is_error ? "ERR" : "INF", message,
            quoted_error ? " err=" : "", quoted_error ? quoted_error : "",
            quoted_stack ? " module=consensus stack=" : "", quoted_stack ? quoted_stack : "");
    free(quoted_error);
    free(quoted_stack);
}

void log_info(const char *format, ...)
{
    char text[TEXT_MAX];
    FORMAT_TEXT(text, format);
    if (!hides_info)
        write_line(false, text, NULL, NULL);
}

void log_error(const char *format, ...)
{
    char text[TEXT_MAX];
    FORMAT_TEXT(text, format);
    write_line(true, text, NULL, NULL);
}

void log_consensus_failure(const char *format, ...)
{
    char text[TEXT_MAX];
    FORMAT_TEXT(text, format);
    write_line(true, "CONSENSUS FAILURE!!!", text, STACK);
}

void log_exit(const char *format, ...)
{
    char text[TEXT_MAX];
    FORMAT_TEXT(text, format);
    write_line(true, "failure when running app", text, NULL);
}

void log_panic(const char *words)
{
    fprintf(stderr, "panic: %s\n\n" STACK, words);
}
