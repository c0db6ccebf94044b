/* Keeps in vitals.json what a restart of the agent must not end: the outage, and the chain's halt.
 *
 *     {"version":1,"outage":{"since_ms":...,"height":120,"down":true,"critical":true},
 *      "halt":{"since_ms":...,"height":121}}
 *
 * Times are Unix times, and what does not stand is null. A file that cannot be read counts as
 * empty. */
#include "node/base/json_value.h"
#include "node/base/light_save.h"
#include "node/vitals/internal.h"

#define NAME "vitals.json"

constexpr int64_t TIME_MAX_MS = INT64_C(1) << 42;

/* Reads a Unix time. A value that cannot be one is 0. */
static struct instant read_since(const json_t *object)
{
    const int64_t ms = in_number(object, "since_ms");
    return (struct instant){ms > 0 && ms < TIME_MAX_MS ? ms : 0};
}

static uint64_t read_height(const json_t *object)
{
    const int64_t height = in_number(object, "height");
    return height > 0 ? (uint64_t)height : 0;
}

static void recall_outage_and_halt(struct agent *agent, struct vitals_outage outage,
                                   struct vitals_halt halt)
{
    writer_take_event(agent,
                      (struct vitals_event){.kind = VITALS_RECALL, .recalled = {outage, halt}});
}

void writer_load_file(struct agent *agent)
{
    json_t *kept = json_load(agent_dir(agent), NAME);
    const json_t *outage = json_object_get(kept, "outage"), *halt = json_object_get(kept, "halt");
    agent->writer.file.exists = kept != nullptr;
    agent->writer.file.outage = (struct vitals_outage){.since = read_since(outage),
                                                       .height = read_height(outage),
                                                       .was_down = in_bool(outage, "down"),
                                                       .was_critical = in_bool(outage, "critical")};
    agent->writer.file.halt = (struct vitals_halt){read_height(halt), read_since(halt)};
    recall_outage_and_halt(agent, agent->writer.file.outage, agent->writer.file.halt);
    json_decref(kept);
}

void writer_adopt_outage(struct agent *agent, struct instant since)
{
    if (!agent->writer.file.exists)
        recall_outage_and_halt(
            agent, (struct vitals_outage){.since = since, .was_down = true, .was_critical = true},
            agent->vitals.course.halt);
}

static json_t *build_outage_json(const struct vitals_outage *outage)
{
    if (outage->since.ms == 0)
        return json_null();
    return json_pack("{s:I, s:o, s:b, s:b}", "since_ms", (json_int_t)outage->since.ms, "height",
                     json_number(outage->height), "down", outage->was_down, "critical",
                     outage->was_critical);
}

static json_t *build_halt_json(const struct vitals_halt *halt)
{
    if (halt->height == 0)
        return json_null();
    return json_pack("{s:I, s:o}", "since_ms", (json_int_t)halt->since.ms, "height",
                     json_number(halt->height));
}

static bool has_outage_changed(const struct vitals_outage *saved,
                               const struct vitals_outage *outage)
{
    return saved->since.ms != outage->since.ms || saved->was_down != outage->was_down ||
           saved->was_critical != outage->was_critical || saved->height != outage->height;
}

void writer_save_file(struct agent *agent)
{
    const struct vitals_outage *outage = &agent->vitals.outage;
    const struct vitals_halt *halt = &agent->vitals.course.halt;
    if (agent->writer.file.exists && !has_outage_changed(&agent->writer.file.outage, outage) &&
        agent->writer.file.halt.height == halt->height)
        return;
    json_t *object = json_pack("{s:i, s:o, s:o}", "version", 1, "outage", build_outage_json(outage),
                               "halt", build_halt_json(halt));
    if (!light_save_json(agent_dir(agent), NAME, object, nullptr))
        return;
    agent->writer.file.exists = true;
    agent->writer.file.outage = *outage;
    agent->writer.file.halt = *halt;
}
