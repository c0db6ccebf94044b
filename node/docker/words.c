#include "node/docker/words.h"

#include <assert.h>
#include <string.h>
#include <inttypes.h>
#include <stdio.h>

#include "node/base/reason.h"

#define LINES "500" /* a stack is long */
#define HEAD_SIZE 8 /* the stream, three zeros, and the size with its high byte first */
#define PATIENCE_MS 5000

static void take(struct docker_words *words, char c)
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

static void on_bytes(void *owner, const char *bytes, size_t size)
{
    struct docker_words *words = owner;
    for (size_t i = 0; i < size; i++) {
        uint8_t byte = (uint8_t)bytes[i];
        words->plain = words->plain || (words->head == 0 && byte > 2);
        if (words->plain) {
            take(words, bytes[i]);
        } else if (words->head == HEAD_SIZE) {
            take(words, bytes[i]);
            words->left--;
        } else if (++words->head > HEAD_SIZE / 2) {
            words->left = words->left << 8 | byte;
        }
        if (words->head == HEAD_SIZE && words->left == 0)
            words->head = 0;
    }
}

static void on_end(void *owner, const struct docker_reply *reply)
{
    struct docker_words *words = owner;
    struct fault text = words->text;
    (void)reply; /* some logs cannot be read */
    take(words, '\n');
    if (*words->reason != '\0')
        (void)fault_set(&text, "%.250s; it said: %s", words->text.text, words->reason);
    words->done(words->owner, false, text.text);
}

void docker_words(struct docker_words *words, const char *id, const char *text)
{
    const struct docker_request request = {
        .timeout_ms = PATIENCE_MS, .part = on_bytes, .owner = words, .done = on_end};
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
