/* Converts YAML, as the chains' command lines print it, to JSON. All scalars become strings,
 * whatever they look like. */
#include <string.h>

#include <yaml.h>

#include "sim/genesis/rows.h"

#define DEPTH_MAX 32

static json_t *parse_node(yaml_parser_t *parser, uint32_t depth, bool *failed);

/* Parses YAML nodes into a JSON array, until the enclosing sequence, document or stream ends. */
static json_t *parse_sequence(yaml_parser_t *parser, uint32_t depth, bool *failed)
{
    json_t *list = json_array(), *item;
    while ((item = parse_node(parser, depth, failed)))
        (void)json_array_append_new(list, item);
    return list;
}

/* Parses keys and values into a JSON object, until the mapping ends. Keys that are not strings are
 * dropped. */
static json_t *parse_mapping(yaml_parser_t *parser, uint32_t depth, bool *failed)
{
    json_t *object = json_object(), *key, *value;
    while ((key = parse_node(parser, depth, failed)) &&
           (value = parse_node(parser, depth, failed))) {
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
 * node. Sets *failed for a syntax error, an alias or too deep a nesting. */
static json_t *parse_node(yaml_parser_t *parser, uint32_t depth, bool *failed)
{
    yaml_event_t event;
    json_t *node = NULL;
    *failed = *failed || depth == DEPTH_MAX || !yaml_parser_parse(parser, &event);
    if (*failed)
        return NULL;
    yaml_event_type_t type = event.type;
    if (type == YAML_SCALAR_EVENT)
        node = json_stringn((const char *)event.data.scalar.value, event.data.scalar.length);
    yaml_event_delete(&event);
    if (type == YAML_STREAM_START_EVENT || type == YAML_DOCUMENT_START_EVENT ||
        type == YAML_SEQUENCE_START_EVENT)
        node = parse_sequence(parser, depth + 1, failed);
    else if (type == YAML_MAPPING_START_EVENT)
        node = parse_mapping(parser, depth + 1, failed);
    else if (type == YAML_ALIAS_EVENT)
        *failed = true; /* no chain prints aliases, and they can expand enormously */
    return node;
}

json_t *rows_parse_yaml(const char *text, size_t size, char error[INPUT_ERROR_MAX])
{
    yaml_parser_t parser;
    bool failed = !yaml_parser_initialize(&parser);
    if (failed)
        return NULL;
    yaml_parser_set_input_string(&parser, (const unsigned char *)text, size);
    json_t *documents = parse_node(&parser, 0, &failed);
    if (failed) {
        (void)input_fail(error,
                         "line %zu: %s; YAML as `query staking validators` prints it expected",
                         parser.problem_mark.line + 1,
                         parser.problem ? parser.problem : "an alias or a nesting that none has");
        json_decref(documents);
        documents = NULL;
    }
    yaml_parser_delete(&parser);
    return documents;
}
