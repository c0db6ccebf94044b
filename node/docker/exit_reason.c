/* Splits a container's log stream into lines, and keeps the one that explains the node's exit. */
#include "node/docker/exit_reason.h"

#include <assert.h>
#include <string.h>
#include <inttypes.h>
#include <stdio.h>

#include "node/base/reason.h"

#define LINES "500"   /* enough for a long stack trace */
#define HEADER_SIZE 8 /* the stream, three zeros, and the size with its high byte first */
#define TIMEOUT_MS 5000

/* Appends a byte to the current line. At a newline it updates the exit reason from the line and
 * passes it to line_read(). */
static void add_log_byte(struct docker_words *words, char c)
{
    if (c != '\n') {
        if (words->size + 1 < sizeof words->line)
            words->line[words->size++] = c ? c : '?';
        return;
    }
    while (words->size > 0 && words->line[words->size - 1] == '\r') /* a terminal's */
        words->size--;
    words->line[words->size] = '\0';
    if (words->size > 0)
        reason_follow(words->reason, sizeof words->reason, words->line);
    if (words->size > 0 && words->line_read)
        words->line_read(words->owner, words->line);
    words->size = 0;
}

/* Strips Docker's frame headers from a piece of the log, unless it is a terminal's plain log, and
 * collects the lines. */
static void on_log_bytes(void *owner, const char *bytes, size_t size)
{
    struct docker_words *words = owner;
    for (size_t i = 0; i < size; i++) {
        uint8_t byte = (uint8_t)bytes[i];
        words->plain = words->plain || (words->head == 0 && byte > 2);
        if (words->plain) {
            add_log_byte(words, bytes[i]);
        } else if (words->head == HEADER_SIZE) {
            add_log_byte(words, bytes[i]);
            words->left--;
        } else if (++words->head > HEADER_SIZE / 2) {
            words->left = words->left << 8 | byte;
        }
        if (words->head == HEADER_SIZE && words->left == 0)
            words->head = 0;
    }
}

/* Reports the failure to the owner, with the reason from the log if one was found. */
static void on_log_ended(void *owner, const struct docker_reply *reply)
{
    struct docker_words *words = owner;
    struct fault text = words->text;
    (void)reply; /* some logs cannot be read */
    add_log_byte(words, '\n');
    if (*words->reason != '\0')
        (void)fault_set(&text, "%.250s; it said: %s", words->text.text, words->reason);
    words->done(words->owner, false, text.text);
}

void docker_words(struct docker_words *words, const char *id, const char *text)
{
    const struct docker_request request = {
        .timeout_ms = TIMEOUT_MS, .part = on_log_bytes, .owner = words, .done = on_log_ended};
    assert(words->call == NULL);
    if (*id == '\0') {
        words->done(words->owner, false, text);
        return;
    }
    (void)fault_set(&words->text, "%s", text);
    words->head = words->left = 0;
    words->plain = false;
    words->size = 0;
    words->reason[0] = '\0';
    char since[32] = "";
    if (words->since_s > 0)
        (void)snprintf(since, sizeof since, "&since=%" PRId64, words->since_s);
    docker_send(words->docker, &words->call, &request,
                "/containers/%.100s/logs?stdout=true&stderr=true&tail=" LINES "%s", id, since);
}
