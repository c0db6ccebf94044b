/* Reads and writes the notification state as JSON. */
#include "node/notify/queue_file.h"

#include <assert.h>
#include <jansson.h>
#include <openssl/rand.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/base/light_save.h"
#include "proto/base/encoding.h"

#define FILE_NAME "messages"
#define VERSION 1
#define SIZE_MAX_BYTES ((size_t)1 << 20)

void queue_file_clear(struct queue_file *file)
{
    while (file->count > 0)
        queue_file_remove_message(file, file->count - 1);
}

void queue_file_remove_message(struct queue_file *file, uint32_t place)
{
    json_decref(file->queue[place]->message.problem);
    free(file->queue[place]);
    file->count--;
    memmove(&file->queue[place], &file->queue[place + 1],
            (file->count - place) * sizeof file->queue[0]);
}

json_t *queue_file_describe_problem(const struct reported_concern *reported)
{
    struct problem problem = problem_make_about(reported->code, reported->subject);
    problem.stage = reported->stage;
    return problem_build_json(&problem);
}

/* --- reading, which ignores what a later release might add --- */

static void copy_string_member(const json_t *object, const char *key, char *out, size_t size)
{
    snprintf(out, size, "%s", in_text(object, key));
}

/* Converts a JSON list of receiver names to a bit for each type of receiver. Unknown names are
 * ignored. */
static uint32_t parse_receiver_list(const json_t *list)
{
    uint32_t bits = 0;
    for (size_t i = 0; i < json_array_size(list); i++)
        for (enum receiver_type type = 0; type < RECEIVER_TYPE_COUNT; type++) {
            const char *name = json_string_value(json_array_get(list, i));
            if (name && strcmp(name, receiver_type_names[type]) == 0)
                bits |= 1u << type;
        }
    return bits;
}

/* Adds one stored entry to the problems that were already reported, unless its kind is unknown or
 * the list is full. */
static void load_reported_concern(struct reported_list *list, const json_t *object)
{
    enum message_kind kind = message_parse_kind(in_text(object, "kind"));
    if (kind >= MESSAGE_TEST || list->count == REPORTED_MAX)
        return;
    struct reported_concern *reported = &list->entries[list->count++];
    reported->kind = kind;
    reported->once = in_bool(object, "once");
    const json_t *sent_to = json_object_get(object, "to"); /* earlier releases lack it */
    reported->sent_to = sent_to ? parse_receiver_list(sent_to) : UINT32_MAX;
    const char *level = in_text(object, "level"); /* earlier releases have not stored it */
    reported->level = *level ? message_parse_level(level) : MESSAGE_CRITICAL;
    const char *sent_level = in_text(object, "sent_level");
    reported->sent_level = *sent_level ? message_parse_level(sent_level) : reported->level;
    copy_string_member(object, "id", reported->id, sizeof reported->id);
    reported->stage = problem_read_stored_case(object, reported->about);
    reported->code = problem_parse_code(in_text(object, "code"));
    copy_string_member(object, "subject", reported->subject, sizeof reported->subject);
    if (reported->code == PROBLEM_NONE)
        reported->code = problem_find_by_case(kind, reported->about, reported->subject);
    const json_t *is_outage = json_object_get(object, "outage"); /* earlier releases lack it */
    reported->is_outage = is_outage ? json_is_true(is_outage)
                                    : reported->level == MESSAGE_CRITICAL &&
                                          problem_get_row(reported->code)->is_outage;
}

void queue_file_load_reported(struct reported_list *list, const json_t *array)
{
    for (size_t i = 0; i < json_array_size(array); i++)
        load_reported_concern(list, json_array_get(array, i));
}

/* Returns the problem of a stored message. Earlier releases have stored none, so it is that of the
 * open alert, or else the first of its kind. */
static json_t *load_problem(const struct queue_file *file, const json_t *object,
                            const struct message *message)
{
    struct reported_concern unknown = {.kind = message->kind};
    if (json_is_object(json_object_get(object, "problem")))
        return json_incref(json_object_get(object, "problem"));
    for (uint32_t i = 0; i < file->told.count; i++)
        if (strcmp(file->told.entries[i].id, message->began) == 0)
            return queue_file_describe_problem(&file->told.entries[i]);
    unknown.code = problem_find_by_case(message->kind, "", unknown.subject);
    return queue_file_describe_problem(&unknown);
}

/* Adds one stored message to the queue, unless its kind is unknown, no receiver still has to get
 * it, or the queue is full. */
static void load_queued_message(struct queue_file *file, const json_t *object)
{
    enum message_kind kind = message_parse_kind(in_text(object, "kind"));
    uint32_t due = parse_receiver_list(json_object_get(object, "due"));
    if (kind >= MESSAGE_TEST || due == 0 || file->count == MESSAGE_QUEUE_MAX)
        return;
    struct queued_message *queued = file->queue[file->count++] = calloc(1, sizeof *queued);
    assert(queued);
    queued->due = due;
    queued->has_arrived = in_bool(object, "arrived");
    queued->begun = parse_receiver_list(json_object_get(object, "begun")) & due;
    struct message *message = &queued->message;
    message->kind = kind;
    message->level = message_parse_level(in_text(object, "level"));
    message->over = in_bool(object, "over");
    /* Earlier releases lack the key, and each of their ends shows the validator's status. */
    message->is_bare_end = message->over && json_is_false(json_object_get(object, "all_clear"));
    message->time_ms = in_number(object, "time_ms");
    copy_string_member(object, "id", message->id, sizeof message->id);
    copy_string_member(object, "began", message->began, sizeof message->began);
    copy_string_member(object, "who", message->moniker, sizeof message->moniker);
    copy_string_member(object, "chain_id", message->chain_id, sizeof message->chain_id);
    copy_string_member(object, "text", message->text, sizeof message->text);
    message->problem = load_problem(file, object, message);
    message_sanitize(message);
}

/* Fills `file` from the stored JSON. Returns false if its version or structure is wrong. */
static bool load_file_content(struct queue_file *file, const json_t *object)
{
    json_int_t next = in_number(object, "next");
    const json_t *reported = json_object_get(object, "told"),
                 *queue = json_object_get(object, "queue");
    copy_string_member(object, "name", file->name, sizeof file->name);
    if (in_number(object, "version") != VERSION || !*file->name || next < 1 ||
        !json_is_array(reported) || !json_is_array(queue))
        return false;
    file->next = (uint64_t)next;
    queue_file_load_reported(&file->told, reported);
    for (size_t i = 0; i < json_array_size(queue); i++)
        load_queued_message(file, json_array_get(queue, i));
    return true;
}

/* Resets `file` to empty, with a new random name so that message ids do not repeat. */
static void init_empty_file(struct queue_file *file)
{
    uint8_t random_bytes[6];
    *file = (struct queue_file){.next = 1};
    int ok = RAND_bytes(random_bytes, sizeof random_bytes);
    assert(ok == 1);
    hex_encode(random_bytes, sizeof random_bytes, file->name);
}

bool queue_file_read(struct queue_file *file, const char *dir, struct fault *fault)
{
    bool missing = false;
    size_t size = 0;
    init_empty_file(file);
    char *text = malloc(SIZE_MAX_BYTES);
    assert(text);
    bool got = file_load(dir, FILE_NAME, text, SIZE_MAX_BYTES, &size, &missing, fault);
    json_t *object = got ? json_loadb(text, size, 0, NULL) : NULL;
    free(text);
    if (!got)
        return missing;
    bool ok = load_file_content(file, object);
    json_decref(object);
    if (ok)
        return true;
    queue_file_clear(file);
    init_empty_file(file);
    return fault_set(fault, "%.200s/" FILE_NAME " is damaged: alerts may be sent again", dir);
}

/* --- writing --- */

/* Converts a bit for each type of receiver to a JSON list of receiver names. */
static json_t *make_receiver_list(uint32_t bits)
{
    json_t *list = json_array();
    for (enum receiver_type type = 0; type < RECEIVER_TYPE_COUNT; type++)
        if (bits >> type & 1)
            json_array_append_new(list, json_string(receiver_type_names[type]));
    return list;
}

static json_t *make_queued_message_json(const struct queued_message *queued)
{
    const struct message *m = &queued->message;
    return json_pack("{s:s, s:s, s:s, s:s, s:b, s:I, s:s, s:s, s:s, s:o, s:o, s:b, s:b, s:O*}",
                     "kind", message_kind_name(m->kind), "id", m->id, "began", m->began, "level",
                     message_level_name(m->level), "over", m->over, "time_ms",
                     (json_int_t)m->time_ms, "who", m->moniker, "chain_id", m->chain_id, "text",
                     m->text, "due", make_receiver_list(queued->due), "begun",
                     make_receiver_list(queued->begun), "arrived", queued->has_arrived, "all_clear",
                     message_is_all_clear(m), "problem", m->problem);
}

json_t *queue_file_describe_reported(const struct reported_list *list)
{
    json_t *reported = json_array();
    for (uint32_t i = 0; i < list->count; i++) {
        const struct reported_concern *one = &list->entries[i];
        json_array_append_new(
            reported,
            json_pack("{s:s, s:s, s:s, s:b, s:b, s:s, s:o, s:s, s:s, s:i, s:s}", "kind",
                      message_kind_name(one->kind), "id", one->id, "about", one->about, "once",
                      one->once, "outage", one->is_outage, "level", message_level_name(one->level),
                      "to", make_receiver_list(one->sent_to), "code",
                      problem_get_row(one->code)->code, "subject", one->subject, "stage",
                      (int)one->stage, "sent_level", message_level_name(one->sent_level)));
    }
    return reported;
}

static json_t *make_file_json(const struct queue_file *file)
{
    json_t *reported = queue_file_describe_reported(&file->told), *queue = json_array();
    for (uint32_t i = 0; i < file->count; i++)
        json_array_append_new(queue, make_queued_message_json(file->queue[i]));
    return json_pack("{s:i, s:s, s:I, s:o, s:o}", "version", VERSION, "name", file->name, "next",
                     (json_int_t)file->next, "told", reported, "queue", queue);
}

bool queue_file_write(const struct queue_file *file, const char *dir, struct fault *fault)
{
    return light_save_json(dir, FILE_NAME, make_file_json(file), fault);
}
