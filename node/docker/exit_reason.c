/* Splits a container's log stream into lines, and keeps the one that explains the node's exit. */
#include "node/docker/exit_reason.h"

#include <assert.h>
#include <string.h>
#include <inttypes.h>
#include <stdio.h>

#define LINES 500          /* enough for a long stack trace */
#define CRASH_LINES 100000 /* a fatal error prints the stack of every goroutine */
#define HEADER_SIZE 8      /* the stream, three zeros, and the size with its high byte first */
#define TIMEOUT_MS 5000

static void on_line(void *owner, const struct node_line *line)
{
    struct exit_reason *reader = owner;
    node_words_follow(&reader->words, line);
    if (reader->line_read)
        reader->line_read(reader->owner, line);
}

/* Appends a byte to the current line, and passes that on at a newline. */
static void add_log_byte(struct exit_reason *reader, char c)
{
    if (c != '\n') {
        if (reader->size + 1 < sizeof reader->line)
            reader->line[reader->size++] = c ? c : '?';
        return;
    }
    reader->line[reader->size] = '\0';
    node_line_pass(reader->line, on_line, reader);
    reader->size = 0;
}

/* Strips Docker's frame headers from a piece of the log, unless it is a terminal's plain log, and
 * collects the lines. */
static void on_log_bytes(void *owner, const char *bytes, size_t size)
{
    struct exit_reason *reader = owner;
    for (size_t i = 0; i < size; i++) {
        uint8_t byte = (uint8_t)bytes[i];
        reader->plain = reader->plain || (reader->head == 0 && byte > 2);
        if (reader->plain) {
            add_log_byte(reader, bytes[i]);
        } else if (reader->head == HEADER_SIZE) {
            add_log_byte(reader, bytes[i]);
            reader->left--;
        } else if (++reader->head > HEADER_SIZE / 2) {
            reader->left = reader->left << 8 | byte;
        }
        if (reader->head == HEADER_SIZE && reader->left == 0)
            reader->head = 0;
    }
}

static void request_tail(struct exit_reason *reader, uint32_t lines);

/* Reports the failure to the owner. If the lines
 * were the end of a crash, it first reads further back, unless the owner would get lines twice. */
static void on_log_ended(void *owner, const struct docker_reply *)
{
    struct exit_reason *reader = owner;
    struct fault text = reader->text;
    add_log_byte(reader, '\n');
    if (node_words_lack_crash(&reader->words) && reader->lines < CRASH_LINES &&
        !reader->line_read) {
        request_tail(reader, CRASH_LINES);
        return;
    }
    reader->done(reader->owner, false, text.text);
}

static void request_tail(struct exit_reason *reader, uint32_t lines)
{
    const struct docker_request request = {
        .timeout_ms = TIMEOUT_MS, .part = on_log_bytes, .owner = reader, .done = on_log_ended};
    reader->lines = lines;
    reader->head = reader->left = 0;
    reader->plain = false;
    reader->size = 0;
    reader->words = (struct node_words){.rank = WORDS_NONE};
    char since[32] = "";
    if (reader->since_s > 0)
        (void)snprintf(since, sizeof since, "&since=%" PRId64, reader->since_s);
    docker_send(reader->docker, &reader->call, &request,
                "/containers/%.100s/logs?stdout=true&stderr=true&tail=%" PRIu32 "%s", reader->id,
                lines, since);
}

void exit_reason_read(struct exit_reason *reader, const char *id, const char *text)
{
    assert(reader->call == NULL);
    if (*id == '\0') {
        reader->words = (struct node_words){.rank = WORDS_NONE};
        reader->done(reader->owner, false, text);
        return;
    }
    (void)fault_set(&reader->text, "%s", text);
    (void)snprintf(reader->id, sizeof reader->id, "%.100s", id);
    request_tail(reader, LINES);
}
