/* Fetches a snapshot, and shows how that goes (snapshot.h). */
#include "node/command/snapshot.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/named.h"
#include "node/base/rights.h"
#include "node/command/control.h"
#include "node/command/patch.h"
#include "node/events/events.h"
#include "node/snapshot/snapshot.h"
#include "proto/base/shown.h"

static constexpr double MB = 1e6;
/* The time between two reports. */
static constexpr int64_t TERMINAL_MS = 1000;
static constexpr int64_t LINE_MS = 10'000;

static volatile sig_atomic_t is_interrupted;

struct meter {
    bool json, is_terminal;
    int64_t began_ms, shown_ms;
    int64_t fetched_bytes, total_bytes;
};

bool snapshot_check_order(const struct snapshot_order *order, struct fault *fault)
{
    if (strcmp(order->address, "-") == 0)
        return !isatty(STDIN_FILENO) ||
               fault_set(fault, "--snapshot -: standard input is a terminal; pipe the archive in");
    if (strstr(order->address, "://"))
        return download_check_address(order->address, order->checksum, fault) ||
               fault_within(fault, "--snapshot");
    return access(order->address, R_OK) == 0 ||
           fault_set(fault, "--snapshot: %.200s: %s", plan_info_redact_url(order->address).text,
                     strerror(errno));
}

/* --- progress --- */

static void show_progress(const struct meter *meter, bool is_last)
{
    const int64_t spent_ms = zclock_mono() - meter->began_ms + 1;
    const double per_s = (double)meter->fetched_bytes * 1000 / (double)spent_ms;
    const bool knows_rest = !is_last && meter->total_bytes >= meter->fetched_bytes && per_s >= 1;
    const int64_t left_ms =
        knows_rest ? (int64_t)((double)(meter->total_bytes - meter->fetched_bytes) * 1000 / per_s)
                   : 0;
    char time[EVENTS_DURATION_MAX], total[40] = "", end[40] = "";
    if (knows_rest) {
        text_fit(total, sizeof total, " of %.1f", (double)meter->total_bytes / MB);
        text_fit(end, sizeof end, ", %s left", events_format_duration(left_ms, time));
    } else if (is_last) {
        text_fit(end, sizeof end, ", and unpacked in %s", events_format_duration(spent_ms, time));
    }
    if (meter->json)
        json_print(json_pack("{s:b, s:b, s:s, s:I, s:o?, s:I, s:o?}", "ok", 1, "more", 1, "step",
                             is_last ? "unpacked" : "fetching", "fetched_bytes",
                             (json_int_t)meter->fetched_bytes, "total_bytes",
                             meter->total_bytes < 0 ? nullptr : json_integer(meter->total_bytes),
                             "bytes_per_s", (json_int_t)per_s, "left_ms",
                             knows_rest ? json_integer(left_ms) : nullptr));
    else
        printf("%sfetched %.1f%s MB at %.1f MB/s%s%s", meter->is_terminal ? "\033[K" : "",
               (double)meter->fetched_bytes / MB, total, per_s / MB, end,
               meter->is_terminal && !is_last ? "\r" : "\n");
    (void)fflush(stdout);
}

/* The first report comes after a second, wherever it goes. */
static bool on_progress(void *owner, int64_t fetched_bytes, int64_t total_bytes)
{
    struct meter *meter = owner;
    const bool is_first = meter->shown_ms == meter->began_ms;
    const int64_t now_ms = zclock_mono();
    meter->fetched_bytes = fetched_bytes;
    meter->total_bytes = total_bytes;
    if (now_ms - meter->shown_ms >= (meter->is_terminal || is_first ? TERMINAL_MS : LINE_MS)) {
        meter->shown_ms = now_ms;
        show_progress(meter, false);
    }
    return !is_interrupted;
}

static void say_note(const char *line)
{
    stderr_say("reboot", "note: %s", line);
}

static void on_signal(int number)
{
    (void)number;
    is_interrupted = true;
}

/* --- the work --- */

/* The node's user must be able to open what is written. */
static bool become_owner(struct command_call *call, const char *address)
{
    struct command_input input = *call->command->input;
    struct command command = *call->command;
    struct command_call own = *call;
    input.rights = COMMAND_AS_HOME_OWNER;
    command.input = &input;
    own.command = &command;
    if (strcmp(address, "-") != 0 && !strstr(address, "://"))
        named_keep_file(address);
    return command_settle_rights(&own) || fault_set(&call->fault, "%s", own.fault.text);
}

static bool check_user(const struct backup *backup, struct fault *fault)
{
    struct stat about;
    if (stat(backup->data, &about) != 0)
        return disk_fault(backup->data, fault);
    return geteuid() == 0 || geteuid() == about.st_uid ||
           fault_set(fault, "the node's data belong to the user %s: run the command with sudo",
                     rights_name_user((struct rights_owner){.uid = about.st_uid}));
}

/* Root stays root for a node that runs as root. In a home of root's, the data can still be a
 * different user's. */
static bool fetch_whole(const struct command_call *call, const struct snapshot_order *order,
                        const struct backup *backup, struct snapshot_sites *sites,
                        struct fault *fault)
{
    const bool is_roots_home = rights_find_controller(backup->tree.home).uid == 0;
    RIGHTS_OF(is_roots_home ? rights_find_controller(backup->data) : rights_find_present());
    const int64_t now_ms = zclock_mono();
    struct meter meter = {order->json, isatty(STDOUT_FILENO), now_ms, now_ms, 0, -1};
    const struct snapshot_fetch fetch = {
        .backup = backup,
        .sites = sites,
        .stream = {.address = order->address,
                   .checksum = order->checksum,
                   .ca_file = settings_text(call->settings, SETTING_CHAIN_CA_FILE),
                   .say = say_note},
        .progress = on_progress,
        .owner = &meter};
    if (!snapshot_fetch(&fetch, fault)) {
        if (meter.is_terminal && !meter.json)
            (void)fputs("\033[K", stdout);
        return false;
    }
    show_progress(&meter, true);
    return snapshot_finish(backup, sites, fault) && !is_interrupted;
}

/* Without an answer the command has died, and only the agent knows whether it has the request. */
static bool is_snapshot_wanted(void)
{
    return patch_await_placing() == PLACING_YES && patch_await_acceptance() != PLACING_NO;
}

static int refuse_snapshot(const struct snapshot_order *order, const struct fault *fault)
{
    json_t *refusal = json_refusal(COMMAND_REFUSED, "snapshot",
                                   "the snapshot is not loaded, and the node keeps its data: %s",
                                   is_interrupted ? "the command was interrupted" : fault->text);
    (void)fflush(stdout);
    stderr_say("reboot", "%s", in_text(refusal, "text"));
    if (order->json)
        json_print(refusal);
    else
        json_decref(refusal);
    return COMMAND_REFUSED;
}

int snapshot_stage_order(struct command_call *call, const struct snapshot_order *order)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
    struct backup backup;
    struct fault fault, leftover;
    uint64_t freed_bytes = 0;
    if (!become_owner(call, order->address))
        return COMMAND_USAGE;
    (void)signal(SIGPIPE, SIG_IGN);
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
        if (signal(signals[i], on_signal) == SIG_IGN && signals[i] != SIGTERM) /* as under nohup */
            (void)signal(signals[i], SIG_IGN);
    struct snapshot_sites *sites = backup_open_home(&backup, call->settings, &fault)
                                       ? snapshot_find_sites(&backup, &fault)
                                       : nullptr;
    int OPENED lock =
        sites && check_user(&backup, &fault) ? snapshot_begin(&backup, sites, &fault) : -1;
    const bool is_whole = lock >= 0 && fetch_whole(call, order, &backup, sites, &fault);
    free(sites);
    if (is_whole && is_snapshot_wanted())
        return COMMAND_DONE;
    if (lock >= 0 && !snapshot_remove(&backup, &freed_bytes, &leftover))
        stderr_say("reboot", "warning: the snapshot's files stay: %s", leftover.text);
    return is_whole ? COMMAND_DONE : refuse_snapshot(order, &fault);
}
