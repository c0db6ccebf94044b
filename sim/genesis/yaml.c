/* Converts YAML, as the chains' command lines print it, to JSON. All scalars become strings,
 * whatever they look like. */
#include <string.h>

#include <yaml.h>

#include "sim/genesis/rows.h"

#define DEPTH_MAX 32

struct conversion {
    yaml_parser_t parser;
    size_t bytes; /* the memory that its values take, estimated */
    bool failed;
};

static json_t *parse_node(struct conversion *conversion, uint32_t depth);

/* Parses YAML nodes into a JSON array, until the enclosing sequence, document or stream ends. */
static json_t *parse_sequence(struct conversion *conversion, uint32_t depth)
{
    json_t *list = json_array(), *item;
    while ((item = parse_node(conversion, depth)))
        (void)json_array_append_new(list, item);
    return list;
}

/* Parses keys and values into a JSON object, until the mapping ends. Keys that are not strings are
 * dropped. */
static json_t *parse_mapping(struct conversion *conversion, uint32_t depth)
{
    json_t *object = json_object(), *key, *value;
    while ((key = parse_node(conversion, depth)) && (value = parse_node(conversion, depth))) {
        if (json_is_string(key))
            (void)json_object_set_new(object, json_string_value(key), value);
        else
            json_decref(value);
        json_decref(key);
    }
    json_decref(key);
    return object;
}

/* Parses the next YAML node with all that it contains. Returns NULL at the end of the enclosing
 * node. Sets `failed` for a syntax error, an alias, too deep a nesting or too many values. */
static json_t *parse_node(struct conversion *conversion, uint32_t depth)
{
    yaml_event_t event;
    json_t *node = NULL;
    conversion->failed = conversion->failed || depth == DEPTH_MAX ||
                         conversion->bytes > ROWS_MEMORY_MAX ||
                         !yaml_parser_parse(&conversion->parser, &event);
    if (conversion->failed)
        return NULL;
    yaml_event_type_t type = event.type;
    conversion->bytes += type == YAML_SCALAR_EVENT ? ROWS_VALUE_COST * 2 / 3 : ROWS_OBJECT_COST / 2;
    if (type == YAML_SCALAR_EVENT)
        node = json_stringn((const char *)event.data.scalar.value, event.data.scalar.length);
    yaml_event_delete(&event);
    if (type == YAML_STREAM_START_EVENT || type == YAML_DOCUMENT_START_EVENT ||
        type == YAML_SEQUENCE_START_EVENT)
        node = parse_sequence(conversion, depth + 1);
    else if (type == YAML_MAPPING_START_EVENT)
        node = parse_mapping(conversion, depth + 1);
    else if (type == YAML_ALIAS_EVENT)
        conversion->failed = true; /* no chain prints aliases, and they can expand enormously */
    return node;
}

json_t *rows_parse_yaml(const char *text, size_t size, char error[INPUT_ERROR_MAX])
{
    struct conversion conversion = {.failed = false};
    yaml_parser_t *parser = &conversion.parser;
    if (!yaml_parser_initialize(parser))
        return NULL;
    yaml_parser_set_input_string(parser, (const unsigned char *)text, size);
    json_t *documents = parse_node(&conversion, 0);
    if (conversion.bytes > ROWS_MEMORY_MAX)
        (void)input_fail(error, ROWS_TOO_MANY_VALUES);
    else if (conversion.failed)
        (void)input_fail(error,
                         "line %zu: %s; YAML as `query staking validators` prints it expected",
                         parser->problem_mark.line + 1,
                         parser->problem ? parser->problem : "an alias or a nesting that none has");
    if (conversion.failed) {
        json_decref(documents);
        documents = NULL;
    }
    yaml_parser_delete(parser);
    return documents;
}
