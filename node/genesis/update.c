/* Writes the new genesis module by module, from the export, the new binary's default genesis (the
 * "example") and the jq rules. */
#include "node/genesis/update.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/genesis/bypass.h"
#include "node/genesis/holdings.h"
#include "node/genesis/jq_numbers.h"
#include "node/genesis/merge.h"
#include "node/genesis/output.h"
#include "node/genesis/text.h"

#define EXAMPLE_MAX ((size_t)64 << 20)
/* An object up to this size is merged field by field. A larger one has data as its keys. */
#define OBJECT_MAX ((uint64_t)4 << 20)
#define PLACE_MAX 512

struct update {
    struct state *export, *example;
    const struct rules *rules;
    const struct update_options *options;
    const struct state_sink *sink;
    struct changes *report;
    struct fault *fault;
    struct update_chain chain;
    char *genesis; /* what rules see as $genesis */
    bool first;    /* nothing was written yet into the object that is open */
};

/* --- writing the output --- */

/* Writes to the sink. Clears the fault first, as an empty fault means that the sink has failed. */
static bool write_bytes(struct update *u, const char *text, size_t size)
{
    u->fault->text[0] = '\0';
    return u->sink->write(u->sink->owner, text, size);
}

/* Writes "name":, after a comma unless it is the first member of the open object. */
static bool write_member_name(struct update *u, const char *name)
{
    bool ok = write_bytes(u, u->first ? "\"" : ",\"", u->first ? 1 : 2) &&
              write_bytes(u, name, strlen(name)) && write_bytes(u, "\":", 2);
    u->first = false;
    return ok;
}

/* Returns the JSON text of a part of the export or the example, which the caller frees. Returns
 * NULL with a fault. */
static char *read_part_text(struct update *u, struct state *state, const struct state_part *part)
{
    size_t size;
    return state_text(state, part, state == u->example ? EXAMPLE_MAX : STATE_TEXT_MAX, &size,
                      u->fault);
}

/* --- dropping what the new version does not know --- */

/* Returns whether --drop lists this path or one of its parents. */
static bool is_drop_allowed(const struct update *u, const char *place)
{
    for (size_t i = 0; i < u->options->drop_count; i++) {
        const char *wish = u->options->drops[i];
        wish += strncmp(wish, "app_state.", 10) == 0 ? 10 : 0;
        size_t size = strlen(wish);
        if (strncmp(place, wish, size) == 0 && (place[size] == '\0' || place[size] == '.'))
            return true;
    }
    return false;
}

/* Returns whether the path contains "params", and so is taken for a module's parameters. These
 * mention amounts and addresses, but own nothing. */
static bool is_params_path(const char *place)
{
    return strstr(place, "params") != NULL;
}

/* Refuses, with a fault, to drop a path that holds addresses or money, unless it is a parameter or
 * --drop allows it. */
static bool check_drop(struct update *u, const char *place, const struct holdings *held)
{
    if ((held->addresses == 0 && held->amounts == 0) || is_params_path(place) ||
        is_drop_allowed(u, place))
        return true;
    return fault_set(u->fault,
                     "%s: the new version does not know it, and it holds %" PRIu64
                     " addresses and %" PRIu64
                     " amounts of money; %s, or pass --drop %s to lose it",
                     place, held->addresses, held->amounts,
                     strchr(place, '.') ? "write a rule for it"
                                        : "a rule of a different module has to read it first",
                     place);
}

/* Checks a value that the merge is about to drop. Returns false with a fault if funds would be
 * lost. */
static bool on_value_dropped(void *owner, const char *place, const char *text, size_t size)
{
    struct holdings held = {0};
    (void)holdings_scan_text(&held, text, size);
    return check_drop(owner, place, &held);
}

/* Reports a part of the export as dropped. Returns false with a fault if funds would be lost. */
static bool drop_part(struct update *u, const char *place, const struct state_part *part)
{
    struct holdings held = {0};
    const struct state_sink sink = {holdings_scan_text, &held};
    if (!state_write(u->export, part, &sink, u->fault) || !check_drop(u, place, &held))
        return false;
    changes_add(u->report, CHANGES_DROPPED, place, held.size, NULL);
    return true;
}

/* Returns the JSON `export` merged over `example`, which the caller frees. Returns NULL with a
 * fault. */
static char *merge_texts(struct update *u, const char *place, const char *example,
                         const char *export)
{
    struct merge merge = {.report = u->report, .drop = on_value_dropped, .owner = u};
    bool ok = merge_json_value(&merge, place, example, export);
    return text_take_result(&merge.out, ok, u->fault);
}

/* --- a module with rules --- */

/* Returns $modules for a module's rules: a JSON object with the exported modules that they read.
 * The caller frees it. Returns NULL on failure. */
static char *build_modules_variable(struct update *u, const char *module)
{
    struct text text = {0};
    const struct state_part *modules = state_find(state_root(u->export), "app_state");
    text_append_bytes(&text, "{", 1);
    for (size_t k = 0; k < u->rules->count * RULES_READS_MAX; k++) {
        const struct rule *rule = &u->rules->list[k / RULES_READS_MAX];
        const char *name = rule->reads[k % RULES_READS_MAX];
        if (strcmp(rule->module, module) != 0 || !*name)
            continue;
        const struct state_part *part = state_find(modules, name);
        struct bypass bypass = {.export = u->export, .fault = u->fault};
        char *value = part ? bypass_read_module(&bypass, part, u->rules, module) : strdup("null");
        bypass_clear(&bypass);
        if (!value) {
            free(text.bytes);
            return NULL;
        }
        text_append_format(&text, "%s\"%s\":", text.size > 1 ? "," : "", name);
        text_append_bytes(&text, value, strlen(value));
        free(value);
    }
    text_append_bytes(&text, "}", 1);
    return text.bytes;
}

/* Compares a module before and after its rules, and reports the fields that were removed or
 * renamed, and the lists whose length changed. */
static void report_rule_changes(struct changes *report, const char *module, const char *before,
                                const char *after, const struct bypass *bypass)
{
    struct text_pair_cursor both = {.a = before, .b = after};
    char place[PLACE_MAX], note[CHANGES_NOTE_MAX];
    while (*before == '{' && text_next_member_pair(&both)) {
        if (!both.left)
            continue;
        const struct bypassed *real = bypass_find_member(bypass, both.left);
        uint64_t unseen = real ? real->records : 0;
        uint64_t was = unseen + text_count_elements(both.left->value);
        uint64_t is = both.right ? unseen + text_count_elements(both.right->value) : 0;
        if (both.right && was == is)
            continue;
        snprintf(place, sizeof place, "%s.%.*s", module, (int)both.left->name_size,
                 both.left->name);
        if (both.right)
            snprintf(note, sizeof note, "%" PRIu64 " records are %" PRIu64, was, is);
        else
            snprintf(note, sizeof note, "has moved or changed its format, or is missing");
        changes_add(report, CHANGES_CHANGED, place, real ? real->size : both.left->size, note);
    }
}

/* Runs a module's rules on `text`. Returns the new text, which the caller frees, or NULL with a
 * fault. */
static char *apply_rules(struct update *u, const char *module, const char *text,
                         const char *example)
{
    char *modules = build_modules_variable(u, module);
    const struct rules_variables view = {example, u->genesis, modules};
    char *after = modules ? rules_run(u->rules, module, text, &view, u->fault) : NULL;
    free(modules);
    return after;
}

/* Writes what a module's rules have returned, merged over the default, with the members that have
 * bypassed them. */
static bool write_result_of_rules(struct update *u, const char *module, const char *example,
                                  const char *result, struct bypass *bypass)
{
    char *loaded = bypass_load_for_merge(bypass, result, example);
    char *merged = loaded ? merge_texts(u, module, example, loaded) : NULL;
    free(loaded);
    bool ok = merged && bypass_write_module(bypass, merged, u->sink);
    free(merged);
    return ok;
}

/* Runs a module's rules on the members that they need, and writes the result merged over the
 * default. If the export lacks the module, the rules run on the default. */
static bool convert_module_with_rules(struct update *u, const struct state_part *example,
                                      const struct state_part *export)
{
    const char *module = example->name;
    bool is_given = export && export->kind != 'n';
    struct bypass bypass = {.export = u->export, .fault = u->fault};
    char *defaults = read_part_text(u, u->example, example), *before = NULL;
    if (defaults && is_given)
        before = bypass_read_module(&bypass, export, u->rules, module);
    else if (defaults && jq_numbers_check_text(module, defaults, u->fault))
        before = strdup(defaults);
    char *after = before ? apply_rules(u, module, before, defaults) : NULL;
    bool ok = after && write_result_of_rules(u, module, defaults, after, &bypass);
    if (ok) {
        report_rule_changes(u->report, module, before, after, &bypass);
        changes_add(u->report, is_given ? CHANGES_CARRIED : CHANGES_FILLED, module, bypass.written,
                    NULL);
    }
    bypass_clear(&bypass);
    free(defaults);
    free(before);
    free(after);
    return ok;
}

/* --- a module without rules --- */

/* Loads a field of the example and of the export into memory, and writes their merge. */
static bool merge_field(struct update *u, const char *place, const struct state_part *example,
                        const struct state_part *export)
{
    char *one = read_part_text(u, u->example, example);
    char *other = one ? read_part_text(u, u->export, export) : NULL;
    char *merged = other ? merge_texts(u, place, one, other) : NULL;
    bool ok = merged && write_bytes(u, merged, strlen(merged));
    free(one);
    free(other);
    free(merged);
    return ok;
}

/* Writes one field of a module. It is dropped if `example` is NULL, gets the default if `export` is
 * NULL, and is otherwise copied or merged. */
static bool convert_field(struct update *u, const char *module, const struct state_part *example,
                          const struct state_part *export)
{
    char place[PLACE_MAX];
    snprintf(place, sizeof place, "%.200s.%.200s", module, example ? example->name : export->name);
    if (!example)
        return drop_part(u, place, export);
    if (!write_member_name(u, example->name))
        return false;
    if (!export) {
        changes_add(u->report, CHANGES_FILLED, place, example->size, NULL);
        return state_write(u->example, example, u->sink, u->fault);
    }
    if (merge_types_match(example->kind, export->kind) &&
        (example->kind != '{' || export->size > OBJECT_MAX))
        return state_write(u->export, export, u->sink, u->fault);
    return merge_field(u, place, example, export);
}

/* The members of the same name in the example and the export. One of them can be NULL. */
struct pair {
    const struct state_part *example, *export;
};

/* Takes the next name from two sorted lists of members into `pair`, and advances the lists that
 * have it. Returns false at the end of both. */
static bool next_member_pair(const struct state_part **example, const struct state_part **export,
                             struct pair *pair)
{
    if (!*example && !*export)
        return false;
    int order;
    if (!*example)
        order = 1;
    else if (!*export)
        order = -1;
    else
        order = strcmp((*example)->name, (*export)->name);
    *pair = (struct pair){order <= 0 ? *example : NULL, order >= 0 ? *export : NULL};
    *example = order <= 0 ? (*example)->next : *example;
    *export = order >= 0 ? (*export)->next : *export;
    return true;
}

/* Writes a module without rules field by field, so that it never has to fit in memory. */
static bool stream_module(struct update *u, const struct state_part *example,
                          const struct state_part *export)
{
    const struct state_part *one = example->first, *other = export->first;
    struct pair pair;
    u->first = true;
    if (!write_bytes(u, "{", 1))
        return false;
    while (next_member_pair(&one, &other, &pair))
        if (!convert_field(u, example->name, pair.example, pair.export))
            return false;
    u->first = false;
    changes_add(u->report, CHANGES_CARRIED, example->name, export->size, NULL);
    return write_bytes(u, "}", 1);
}

/* Writes one module of app_state: through its rules, field by field, unchanged, or as the default.
 * A module that the new version lacks (`example` is NULL) is dropped. */
static bool convert_module(struct update *u, const struct state_part *example,
                           const struct state_part *export)
{
    if (!example)
        return drop_part(u, export->name, export);
    if (!write_member_name(u, example->name))
        return false;
    if (rules_cover_module(u->rules, example->name) &&
        (example->kind == '{' || (export && export->kind == '{')))
        return convert_module_with_rules(u, example, export);
    if (export && export->kind == '{' && example->kind == '{' && !export->whole)
        return stream_module(u, example, export);
    if (export && merge_types_match(example->kind, export->kind)) {
        changes_add(u->report, CHANGES_CARRIED, example->name, export->size, NULL);
        return state_write(u->export, export, u->sink, u->fault);
    }
    if (export && export->kind != 'n' && !drop_part(u, example->name, export))
        return false;
    changes_add(u->report, CHANGES_FILLED, example->name, example->size, NULL);
    return state_write(u->example, example, u->sink, u->fault);
}

/* Writes the app_state object, converting each module that the example or the export has. */
static bool write_app_state(struct update *u, const struct state_part *example)
{
    const struct state_part *one = example->first,
                            *other = state_find(state_root(u->export), "app_state")->first;
    struct pair pair;
    u->first = true;
    if (!write_bytes(u, "{", 1))
        return false;
    while (next_member_pair(&one, &other, &pair))
        if (!convert_module(u, pair.example, pair.export))
            return false;
    u->first = false;
    return write_bytes(u, "}", 1);
}

/* --- the top level of the genesis --- */

/* Returns the consensus parameters, or NULL. Cosmos SDK 0.50 moved them from consensus_params to
 * consensus.params. */
static const struct state_part *find_consensus_params(const struct state *state)
{
    const struct state_part *old = state_find(state_root(state), "consensus_params");
    return old ? old : state_find(state_find(state_root(state), "consensus"), "params");
}

/* Writes the export's consensus parameters merged over the defaults, in the layout that the example
 * uses. */
static bool write_consensus_params(struct update *u, const struct state_part *example)
{
    const struct state_part *one = find_consensus_params(u->example),
                            *other = find_consensus_params(u->export);
    bool inner = one != example;
    if (!one || !other || other->kind != '{')
        return state_write(u->example, example, u->sink, u->fault);
    return (!inner || write_bytes(u, "{\"params\":", 10)) &&
           merge_field(u, "consensus_params", one, other) && (!inner || write_bytes(u, "}", 1));
}

/* Writes one top-level member of the new genesis, with its name. It converts app_state and the
 * consensus parameters, and fills in the chain id, height and time; any other member keeps the
 * default in `example`. */
static bool write_top_level_member(struct update *u, const struct state_part *example)
{
    char text[80];
    const char *name = example->name, *mark = example->kind == '"' ? "\"" : "";
    if (!write_member_name(u, name))
        return false;
    if (strcmp(name, "app_state") == 0)
        return write_app_state(u, example);
    if (strcmp(name, "consensus_params") == 0 || strcmp(name, "consensus") == 0)
        return write_consensus_params(u, example);
    if (strcmp(name, "genesis_time") == 0)
        return write_bytes(u, u->chain.time, strlen(u->chain.time));
    if (strcmp(name, "chain_id") == 0)
        snprintf(text, sizeof text, "\"%s\"", u->chain.id);
    else if (strcmp(name, "initial_height") == 0)
        snprintf(text, sizeof text, "%s%" PRIu64 "%s", mark, u->chain.height, mark);
    else
        return state_write(u->example, example, u->sink, u->fault);
    return write_bytes(u, text, strlen(text));
}

/* Sets u->genesis to the JSON object that rules see as $genesis. */
static bool build_genesis_variable(struct update *u)
{
    char proposer[128];
    struct text text = {0};
    if (!update_choose_proposer(u->export, proposer, u->fault))
        return false;
    text_append_format(&text,
                       "{\"chain_id\":\"%s\",\"initial_height\":\"%" PRIu64
                       "\",\"old_chain_id\":\"%s\",\"old_initial_height\":\"%" PRIu64
                       "\",\"genesis_time\":%s,\"proposer\":\"%s\"}",
                       u->chain.id, u->chain.height, u->chain.old_id, u->chain.old_height,
                       u->chain.time, proposer);
    u->genesis = text.bytes;
    return text.bytes || fault_set(u->fault, "out of memory");
}

bool update_write_genesis(struct state *export, struct state *example, const struct rules *rules,
                          const struct update_options *options, const struct state_sink *sink,
                          struct changes *report, struct fault *fault)
{
    struct update u = {.export = export,
                       .example = example,
                       .rules = rules,
                       .options = options,
                       .sink = sink,
                       .report = report,
                       .fault = fault,
                       .first = true};
    const struct state_part *app = state_find(state_root(example), "app_state");
    if (!app || !state_find(state_root(example), "chain_id") || app->kind != '{')
        return fault_set(fault, "%.200s: it is not a genesis: it has no app_state or chain_id",
                         state_name(example));
    bool ok = update_choose_chain(export, options, &u.chain, fault) && build_genesis_variable(&u) &&
              write_bytes(&u, "{", 1);
    for (const struct state_part *part = state_root(example)->first; ok && part; part = part->next)
        ok = write_top_level_member(&u, part);
    ok = ok && write_bytes(&u, "}\n", 2);
    free(u.genesis);
    snprintf(report->chain_id, sizeof report->chain_id, "%s", u.chain.id);
    report->initial_height = u.chain.height;
    return ok;
}

bool update_save_genesis(struct state *export, struct state *example, const struct rules *rules,
                         const struct update_options *options, const char *path,
                         struct changes *report, uint8_t hash[HASH_SIZE], struct fault *fault)
{
    struct changes unread = {0};
    struct output *output = output_begin(path, fault);
    const struct state_sink sink = output_get_sink(output);
    report = report ? report : &unread;
    bool ok = output && update_write_genesis(export, example, rules, options, &sink, report, fault);
    ok = output_end(&output, ok, hash, &report->size, fault);
    changes_clear(&unread);
    return ok;
}
