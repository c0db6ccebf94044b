/* Starts the local nodes that test a genesis, and waits for their blocks. */
#include "node/genesis/trial.h"

#include <curl/curl.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/genesis/output.h"
#include "node/genesis/trial_home.h"
#include "node/genesis/update.h"
#include "proto/base/shown.h"

#define POLL_MS 500
#define REPLY_MAX 65536

/* --- starting and watching the nodes --- */

static bool start_node(struct trial *trial, unsigned number, struct fault *fault)
{
    struct trial_node *node = &trial->nodes[number];
    const char *const argv[] = {trial->program, "start", "--home", node->home, NULL};
    const uint16_t ports[SANDBOX_PORTS] = {node->rpc, node->p2p};
    node->pid = program_start_node(argv, trial->scratch, node->log, ports, fault);
    return node->pid > 0;
}

/* Writes the genesis, with the local nodes as validators, into the first node's home and hard-links
 * it into the others. */
static bool install_genesis(struct trial *trial, struct state *genesis, struct fault *fault)
{
    char path[SCRATCH_MAX + 64];
    uint8_t hash[HASH_SIZE];
    snprintf(path, sizeof path, "%s/config/genesis.json", trial->nodes[0].home);
    struct output *output = output_begin(path, fault);
    const struct state_sink sink = output_get_sink(output);
    bool ok = output && trial_write_state(trial, genesis, &sink, fault);
    ok = output_end(&output, ok, hash, NULL, fault);
    for (unsigned i = 1; ok && i < trial->count; i++) {
        char other[SCRATCH_MAX + 64];
        snprintf(other, sizeof other, "%s/config/genesis.json", trial->nodes[i].home);
        (void)unlink(other);
        ok = link(path, other) == 0 ||
             fault_set(fault, "%s: %s", text_brief(other).text, strerror(errno));
    }
    return ok;
}

bool trial_start_nodes(struct trial *trial, const char *scratch, struct state *genesis,
                       const char *program, unsigned nodes, struct fault *fault)
{
    const struct update_options options = {.chain_id = "-"};
    struct update_chain chain;
    *trial = (struct trial){.scratch = scratch, .count = nodes};
    if (!update_choose_chain(genesis, &options, &chain, fault) ||
        !program_find(program, trial->program, fault))
        return false;
    trial->height = chain.old_height - 1;
    bool ok = true;
    for (unsigned i = 0; ok && i < nodes; i++)
        ok = trial_home_create(trial, i, chain.old_id, fault);
    ok = ok && install_genesis(trial, genesis, fault);
    for (unsigned i = 0; ok && i < trial->count; i++)
        ok = trial_home_configure(trial, i, fault) && start_node(trial, i, fault);
    return ok;
}

bool trial_restart_node(struct trial *trial, const char *program, struct fault *fault)
{
    (void)unlink(trial->nodes[0].log);
    return program_find(program, trial->program, fault) && start_node(trial, 0, fault);
}

bool trial_query_height(uint16_t port, uint64_t *height)
{
    char url[64], reply[REPLY_MAX] = "";
    CURL *curl = curl_easy_init();
    FILE *file = fmemopen(reply, sizeof reply - 1, "w"); /* what does not fit fails */
    snprintf(url, sizeof url, "http://127.0.0.1:%u/status", port);
    (void)curl_easy_setopt(curl, CURLOPT_URL, url);
    (void)curl_easy_setopt(curl, CURLOPT_PROXY, "");
    (void)curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, 5000L);
    (void)curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEDATA, file);
    bool ok = file && curl_easy_perform(curl) == CURLE_OK;
    curl_easy_cleanup(curl);
    if (file)
        (void)fclose(file);
    const char *at = ok ? strstr(reply, "latest_block_height") : NULL;
    *height = at ? strtoull(at + strlen("latest_block_height") +
                                strspn(at + strlen("latest_block_height"), "\": "),
                            NULL, 10)
                 : 0;
    return at != NULL;
}

bool trial_wait_for_block(struct trial *trial, int64_t ms, struct fault *fault)
{
    uint64_t height = 0;
    bool answered = false;
    for (int64_t waited = 0; waited < ms; waited += POLL_MS) {
        int status;
        for (unsigned i = 0; i < trial->count; i++)
            if (program_wait_for_exit(trial->nodes[i].pid, i ? 0 : POLL_MS, &status))
                return trial_report_failure(trial->nodes[i].log,
                                            "the binary exited without a message", fault);
        answered |= trial_query_height(trial->nodes[0].rpc, &height);
        if (answered && (!trial->blocks || height > trial->height)) {
            trial->height = height > trial->height ? height : trial->height;
            return true;
        }
    }
    if (!answered)
        return fault_set(fault,
                         "the binary is running, but has not loaded the state within %" PRId64 "s",
                         ms / 1000);
    return trial_report_failure(trial->nodes[0].log,
                                "the binary is running, but has made no block in time", fault);
}
