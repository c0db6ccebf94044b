#include "node/driver/bus_unit.h"

#include <assert.h>
#include <signal.h>
#include <stdarg.h>
#include <string.h>

#include "node/base/launch.h"
#include "node/runtime/boot_bar_files.h"

#define SYSTEMD "org.freedesktop.systemd1"
#define MANAGER_PATH "/org/freedesktop/systemd1"
#define MANAGER SYSTEMD ".Manager"
#define PROPERTIES "org.freedesktop.DBus.Properties"
#define EVERYTHING                                                                                 \
    "" /* the interface of which GetAll tells: a unit's own properties, and those of its kind */
#define ALLOW                                                                                      \
    ": run the agent as root, or allow org.freedesktop.systemd1.manage-units for its user in a "   \
    "polkit rule"
#define LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

/* --- what went wrong --- */

static bool explain(const struct bus_unit *unit, const sd_bus_error *error, struct fault *fault)
{
    static const struct {
        const char *name, *before, *behind; /* of the unit's name */
    } known[] = {
        {SYSTEMD ".NoSuchUnit", "there is no unit ", ": set systemd.unit (systemctl list-units)"},
        {SYSTEMD ".UnitMasked", "the unit ", " is masked: systemctl unmask it"},
        {"org.freedesktop.DBus.Error.AccessDenied", "systemd does not let this user control ",
         ALLOW},
        {"org.freedesktop.DBus.Error.InteractiveAuthorizationRequired",
         "systemd would ask for a password to control ", ALLOW},
        {"org.freedesktop.DBus.Error.ServiceUnknown", "systemd is not on this bus, so ",
         " cannot be controlled: where it is not process 1, use runtime.driver = process or "
         "command"},
        {"org.freedesktop.DBus.Error.NoReply", "systemd did not answer about ",
         "; see systemctl status"},
    };
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++)
        if (sd_bus_error_has_name(error, known[i].name))
            return fault_set(fault, "%s%s%s", known[i].before, unit->name, known[i].behind);
    return fault_set(fault, "systemd says about %s: %s", unit->name,
                     error->message == NULL ? error->name : error->message);
}

/* When a connection ends, sd-bus answers everything on it with an error. The owner hears of the end itself, so that is
 * passed over. */
static bool is_late(const struct bus_unit *unit, sd_bus_message *answer)
{
    return sd_bus_message_get_error(answer) != NULL && sd_bus_is_open(bus_now(unit->bus)) <= 0;
}

/* An answer that is an error ends what it was for. */
static bool is_good(const struct bus_unit *unit, sd_bus_message *answer, struct fault *fault)
{
    const sd_bus_error *error = sd_bus_message_get_error(answer);
    return error == NULL || explain(unit, error, fault);
}

/* Everything that is asked goes through here. That a connection is gone is found out when it is processed next. */
static void call(struct bus_unit *unit, sd_bus_slot **slot, const char *path, const char *interface,
                 const char *member, sd_bus_message_handler_t done, const char *types, ...)
{
    va_list arguments;
    *slot = sd_bus_slot_unref(*slot);
    va_start(arguments, types);
    (void)sd_bus_call_method_asyncv(bus_now(unit->bus), slot, SYSTEMD, path, interface, member,
                                    done, unit, types, arguments);
    va_end(arguments);
    bus_flush(unit->bus);
}

/* --- a look --- */

static void end_look(struct bus_unit *unit, bool ok, const char *text)
{
    unit->look = sd_bus_slot_unref(unit->look);
    unit->looked(unit->owner, ok, text);
}

static void end_garbled(struct bus_unit *unit)
{
    end_look(unit, false,
             "systemd's answer is not what was expected: is it systemd that listens at "
             "systemd.bus?");
}

static void copy_word(char out[BUS_UNIT_WORD_MAX], const char *word)
{
    size_t length = strspn(word, LETTERS "-_");
    (void)snprintf(out, BUS_UNIT_WORD_MAX, "%.*s", length > 1000 ? 1000 : (int)length, word);
}

/* A list of (control group, process, command line). One that does not tell leaves it open: no node was seen. */
static int on_processes(sd_bus_message *answer, void *argument, sd_bus_error *unused)
{
    struct bus_unit *unit = argument;
    const char *group, *line;
    uint32_t process;
    bool found = false;
    (void)unused;
    if (is_late(unit, answer))
        return 0;
    if (sd_bus_message_get_error(answer) == NULL &&
        sd_bus_message_enter_container(answer, 'a', "(sus)") > 0)
        while (!found && sd_bus_message_read(answer, "(sus)", &group, &process, &line) > 0)
            found = launch_is_node(line);
    unit->state.has_node = found;
    unit->state.node_pid = found ? process : 0;
    end_look(unit, true, "");
    return 0;
}

/* --- units that fall with it --- */

static bool has_name(const struct bus_unit_list *list, const char *name)
{
    uint32_t i = 0;
    while (i < list->count && strcmp(list->name[i], name) != 0)
        i++;
    return i < list->count;
}

static void add_name(struct bus_unit_list *list, const char *name)
{
    if (list->count < BUS_UNIT_FOLLOWERS && strlen(name) < BUS_UNIT_NAME_MAX &&
        !has_name(list, name))
        (void)snprintf(list->name[list->count++], BUS_UNIT_NAME_MAX, "%s", name);
}

/* --- properties --- */

/* One that is a list. `one` reads an entry: positive, or 0 at the end. */
static int read_list(struct bus_unit *unit, sd_bus_message *answer, const char *types,
                     int (*one)(struct bus_unit *unit, sd_bus_message *answer))
{
    int result = sd_bus_message_enter_container(answer, 'v', types);
    if (result >= 0)
        result = sd_bus_message_enter_container(answer, 'a', types + 1);
    while (result > 0)
        result = one(unit, answer);
    if (result >= 0)
        result = sd_bus_message_exit_container(answer);
    return result < 0 ? result : sd_bus_message_exit_container(answer);
}

static int read_follower(struct bus_unit *unit, sd_bus_message *answer)
{
    const char *name;
    int result = sd_bus_message_read(answer, "s", &name);
    if (result > 0)
        add_name(&unit->followers, name);
    return result;
}

/* A command: its path, its words, and what became of it. */
static int read_command(struct bus_unit *unit, sd_bus_message *answer)
{
    char *program = unit->state.program;
    const char *path;
    int result = sd_bus_message_enter_container(answer, 'r', "sasbttttuii");
    if (result <= 0 || (result = sd_bus_message_read(answer, "s", &path)) < 0 ||
        (result = sd_bus_message_skip(answer, "asbttttuii")) < 0)
        return result;
    if (*program == '\0' && strlen(path) < sizeof unit->state.program)
        (void)snprintf(program, sizeof unit->state.program, "%s", path);
    return sd_bus_message_exit_container(answer);
}

/* Reads a condition, and notes its file if it is that of the boot bar. One that only triggers can
 * be outweighed by a different one. */
static int read_condition(struct bus_unit *unit, sd_bus_message *answer)
{
    const char *kind, *file;
    int is_trigger, is_negated;
    int32_t outcome;
    int result =
        sd_bus_message_read(answer, "(sbbsi)", &kind, &is_trigger, &is_negated, &file, &outcome);
    if (result > 0 && strcmp(kind, "ConditionPathExists") == 0 && !is_trigger && is_negated &&
        strcmp(launch_base_name(file), BOOT_BAR_FILE) == 0)
        (void)snprintf(unit->state.bar_file, sizeof unit->state.bar_file, "%s", file);
    return result;
}

static int read_property(struct bus_unit *unit, sd_bus_message *answer, const char *name)
{
    struct bus_unit_state *state = &unit->state;
    const struct {
        const char *name;
        char *out;
    } words[] = {{"LoadState", state->load},
                 {"ActiveState", state->active},
                 {"SubState", state->sub},
                 {"Result", state->result},
                 {"Restart", state->restart}};
    const char *text;
    int result, needed = 0;
    uint32_t job = 0;
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
        if (strcmp(name, words[i].name) == 0) {
            if ((result = sd_bus_message_read(answer, "v", "s", &text)) >= 0)
                copy_word(words[i].out, text);
            return result;
        }
    if (strcmp(name, "ActiveEnterTimestampMonotonic") == 0)
        return sd_bus_message_read(answer, "v", "t", &state->active_since);
    if (strcmp(name, "ExecMainStatus") == 0)
        return sd_bus_message_read(answer, "v", "i", &state->exit_status);
    if (strcmp(name, "NRestarts") == 0)
        return sd_bus_message_read(answer, "v", "u", &state->restarts);
    if (strcmp(name, "RequiredBy") == 0 || strcmp(name, "BoundBy") == 0 ||
        strcmp(name, "ConsistsOf") == 0)
        return read_list(unit, answer, "as", read_follower);
    if (strcmp(name, "ExecStart") == 0)
        return read_list(unit, answer, "a(sasbttttuii)", read_command);
    if (strcmp(name, "Conditions") == 0)
        return read_list(unit, answer, "a(sbbsi)", read_condition);
    if (strcmp(name, "NeedDaemonReload") == 0) {
        result = sd_bus_message_read(answer, "v", "b", &needed);
        state->needs_reload = needed != 0;
        return result;
    }
    if (strcmp(name, "Job") == 0) {
        result = sd_bus_message_read(answer, "v", "(uo)", &job, &text);
        state->has_job = job != 0;
        return result;
    }
    return sd_bus_message_skip(answer, "v");
}

static int read_properties(struct bus_unit *unit, sd_bus_message *answer)
{
    const char *name;
    int result = sd_bus_message_enter_container(answer, 'a', "{sv}");
    while (result >= 0 && (result = sd_bus_message_enter_container(answer, 'e', "sv")) > 0) {
        if ((result = sd_bus_message_read(answer, "s", &name)) >= 0 &&
            (result = read_property(unit, answer, name)) >= 0)
            result = sd_bus_message_exit_container(answer);
    }
    return result;
}

static int on_properties(sd_bus_message *answer, void *argument, sd_bus_error *unused)
{
    struct bus_unit *unit = argument;
    struct bus_unit_state *state = &unit->state;
    struct fault fault;
    (void)unused;
    if (is_late(unit, answer))
        return 0;
    if (!is_good(unit, answer, &fault)) {
        end_look(unit, false, fault.text);
        return 0;
    }
    state->load[0] = state->active[0] = state->sub[0] = state->result[0] = '\0';
    state->program[0] = state->restart[0] = state->bar_file[0] = '\0';
    state->has_job = state->needs_reload = false;
    state->active_since = 0;
    state->restarts = 0;
    unit->followers.count = 0;
    if (read_properties(unit, answer) < 0 || state->load[0] == '\0' || state->active[0] == '\0')
        end_garbled(unit);
    else
        call(unit, &unit->look, MANAGER_PATH, MANAGER, "GetUnitProcesses", on_processes, "s",
             unit->name);
    return 0;
}

static int on_change(sd_bus_message *signal, void *argument, sd_bus_error *unused)
{
    struct bus_unit *unit = argument;
    (void)signal, (void)unused;
    unit->stirred(unit->owner);
    return 0;
}

static int on_loaded(sd_bus_message *answer, void *argument, sd_bus_error *unused)
{
    struct bus_unit *unit = argument;
    const char *path = NULL;
    struct fault fault;
    (void)unused;
    if (is_late(unit, answer))
        return 0;
    if (!is_good(unit, answer, &fault)) {
        end_look(unit, false, fault.text);
        return 0;
    }
    if (sd_bus_message_read(answer, "o", &path) < 0 || strlen(path) >= sizeof unit->path) {
        end_garbled(unit);
        return 0;
    }
    if (strcmp(unit->path, path) != 0 || unit->changes == NULL) {
        (void)snprintf(unit->path, sizeof unit->path, "%s", path);
        unit->changes = sd_bus_slot_unref(unit->changes);
        (void)sd_bus_match_signal_async(bus_now(unit->bus), &unit->changes, SYSTEMD, path,
                                        PROPERTIES, "PropertiesChanged", on_change, NULL, unit);
    }
    call(unit, &unit->look, unit->path, PROPERTIES, "GetAll", on_properties, "s", EVERYTHING);
    return 0;
}

void bus_unit_look(struct bus_unit *unit)
{
    assert(unit->look == NULL);
    call(unit, &unit->look, MANAGER_PATH, MANAGER, "LoadUnit", on_loaded, "s", unit->name);
}

/* --- demands --- */

static int on_asked(sd_bus_message *answer, void *argument, sd_bus_error *unused)
{
    struct bus_unit *unit = argument;
    struct fault fault = {""};
    (void)unused;
    if (is_late(unit, answer))
        return 0;
    bool ok = is_good(unit, answer, &fault);
    unit->demand = sd_bus_slot_unref(unit->demand);
    unit->asked(unit->owner, ok, fault.text);
    return 0;
}

void bus_unit_ask(struct bus_unit *unit, enum bus_unit_demand demand)
{
    bool starts = demand == BUS_UNIT_START;
    assert(unit->demand == NULL);
    if (demand == BUS_UNIT_RELOAD) {
        call(unit, &unit->demand, MANAGER_PATH, MANAGER, "Reload", on_asked, "");
    } else if (demand == BUS_UNIT_RESET) {
        call(unit, &unit->demand, MANAGER_PATH, MANAGER, "ResetFailedUnit", on_asked, "s",
             unit->name);
    } else {
        unit->stopping = !starts;
        unit->state.job_result[0] = '\0';
        call(unit, &unit->demand, MANAGER_PATH, MANAGER, starts ? "StartUnit" : "StopUnit",
             on_asked, "ss", unit->name, "replace");
    }
}

static int on_stopped_after_kill(sd_bus_message *answer, void *argument, sd_bus_error *unused)
{
    struct bus_unit *unit = argument;
    (void)unused;
    if (is_late(unit, answer))
        return 0;
    unit->kill = sd_bus_slot_unref(unit->kill);
    unit->stirred(unit->owner);
    return 0;
}

static int on_killed(sd_bus_message *answer, void *argument, sd_bus_error *unused)
{
    struct bus_unit *unit = argument;
    (void)unused;
    if (is_late(unit, answer))
        return 0;
    call(unit, &unit->kill, MANAGER_PATH, MANAGER, "StopUnit", on_stopped_after_kill, "ss",
         unit->name, "replace");
    return 0;
}

void bus_unit_kill(struct bus_unit *unit)
{
    unit->stopping = true;
    call(unit, &unit->kill, MANAGER_PATH, MANAGER, "KillUnit", on_killed, "ssi", unit->name, "all",
         SIGKILL);
}

void bus_unit_raise(struct bus_unit *unit, char name[BUS_UNIT_NAME_MAX])
{
    assert(unit->demand == NULL && unit->fallen.count > 0);
    (void)snprintf(name, BUS_UNIT_NAME_MAX, "%s", unit->fallen.name[--unit->fallen.count]);
    call(unit, &unit->demand, MANAGER_PATH, MANAGER, "StartUnit", on_asked, "ss", name, "replace");
}

/* --- signals --- */

static int on_job_removed(sd_bus_message *signal, void *argument, sd_bus_error *unused)
{
    struct bus_unit *unit = argument;
    uint32_t id;
    const char *job, *name, *result;
    (void)unused;
    if (sd_bus_message_read(signal, "uoss", &id, &job, &name, &result) < 0)
        return 0;
    if (unit->stopping && has_name(&unit->followers, name))
        add_name(&unit->fallen, name);
    if (strcmp(name, unit->name) != 0)
        return 0;
    copy_word(unit->state.job_result, result);
    unit->stirred(unit->owner);
    return 0;
}

static int on_subscribed(sd_bus_message *answer, void *argument, sd_bus_error *unused)
{
    (void)answer, (void)argument, (void)unused;
    return 0; /* a refusal shows in the next look too */
}

void bus_unit_begin(struct bus_unit *unit)
{
    sd_bus *bus = bus_now(unit->bus);
    if (bus == NULL)
        return;
    (void)sd_bus_match_signal_async(bus, &unit->jobs, SYSTEMD, MANAGER_PATH, MANAGER, "JobRemoved",
                                    on_job_removed, NULL, unit);
    (void)sd_bus_call_method_async(bus, NULL, SYSTEMD, MANAGER_PATH, MANAGER, "Subscribe",
                                   on_subscribed, unit, NULL);
    bus_flush(unit->bus);
}

void bus_unit_end(struct bus_unit *unit)
{
    unit->look = sd_bus_slot_unref(unit->look);
    unit->demand = sd_bus_slot_unref(unit->demand);
    unit->kill = sd_bus_slot_unref(unit->kill);
    unit->jobs = sd_bus_slot_unref(unit->jobs);
    unit->changes = sd_bus_slot_unref(unit->changes);
}

bool bus_unit_name(const char *text, char out[BUS_UNIT_NAME_MAX])
{
    size_t length = strlen(text);
    if (length == 0 || strspn(text, LETTERS ":-_.\\@") != length || text[0] == '.' ||
        length + sizeof ".service" > BUS_UNIT_NAME_MAX)
        return false;
    (void)snprintf(out, BUS_UNIT_NAME_MAX, "%s%s", text,
                   strchr(text, '.') == NULL ? ".service" : "");
    return true;
}
