/* The docker driver's decisions, in a small world of two places for containers; and the bodies from which containers are
 * created. No engine is asked: tests/runtime/test_runtime_docker.py does that. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include <cmocka.h>

#include "node/docker/body.h"
#include "node/docker/docker.h"
#include "node/docker/look.h"
#include "node/docker/pair.h"
#include "node/driver/container.h"

/* --- a world of two places --- */

#define OLD "aa"     /* what the turn replaces */
#define NEW "bb"     /* what it makes */
#define AGAIN "dd"   /* what takes the place of OLD when that is gone */
#define EARLIER "cc" /* what the turn before replaced */
#define ACTIONS_MAX 40

struct world {
    struct docker_container node, previous;
    char noted[DOCKER_ID_MAX];
    const char *image; /* of the target; "": not here yet */
    bool broken;       /* what runs is unhealthy */
    bool inside;       /* the node is started in its container by a command of its own, */
    bool works;        /* and runs */
    bool fixed;        /* no restart policy can be changed: podman before 5.1 */
    bool stuck;        /* no container can be removed */
};

static struct docker_container made(const char *id, const char *image, const char *restart)
{
    struct docker_container out = {.exists = true, .has_data = true, .health = DOCKER_HEALTHY};
    (void)snprintf(out.id, sizeof out.id, "%s", id);
    (void)snprintf(out.image, sizeof out.image, "%s", image);
    (void)snprintf(out.restart, sizeof out.restart, "%s", restart);
    (void)snprintf(out.started_at, sizeof out.started_at, "0001-01-01T00:00:00Z");
    return out;
}

static void run(struct docker_container *one, bool runs)
{
    one->running = runs;
    (void)snprintf(one->started_at, sizeof one->started_at, "2026-11-22T02:03:44Z");
}

/* The node runs; a turn before this one has left its own, or not. */
static struct world begin(const char *restart, bool earlier)
{
    struct world w = {.node = made(OLD, "one", restart), .image = "two"};
    run(&w.node, true);
    if (earlier) {
        w.previous = made(EARLIER, "zero", "no");
        run(&w.previous, false);
        (void)snprintf(w.node.replaces, sizeof w.node.replaces, EARLIER);
        (void)snprintf(w.node.replaced_restart, sizeof w.node.replaced_restart, "%s", restart);
    }
    return w;
}

/* Whether it runs, or would once the Engine is started anew: it restarts what has run before. */
static bool may_run(const struct docker_container *one)
{
    bool ran = strncmp(one->started_at, "0001", 4) != 0;
    return one->exists && (one->running || (ran && strcmp(one->restart, "always") == 0));
}

/* What the Engine refuses, and the driver then tells the next decision. */
static bool refuses(const struct world *w, enum docker_action action, struct docker_seen *seen)
{
    seen->fixed |= w->fixed && action == PAIR_RESTART;
    seen->stuck |= w->stuck && action == PAIR_REMOVE;
    return (w->fixed && action == PAIR_RESTART) || (w->stuck && action == PAIR_REMOVE);
}

/* RESTORE looks for what was installed before. */
static const char *image_of(const struct world *w, enum coord_step_kind step)
{
    return step == STEP_RESTORE ? "one" : w->image;
}

static void apply(struct world *w, enum coord_step_kind step, const struct docker_next *next)
{
    struct docker_container *which = next->previous ? &w->previous : &w->node;
    char restart[sizeof w->node.restart];
    switch (next->action) {
    case PAIR_STOP:
        assert_true(which->running);
        assert_false(w->works); /* it would be killed */
        which->running = false;
        return;
    case PAIR_END:
    case PAIR_BEGIN:
        assert_true(w->inside && w->node.running && !w->previous.running);
        assert_int_equal(w->works, next->action == PAIR_END);
        w->works = !w->works;
        return;
    case PAIR_PULL:
        assert_string_equal(w->image, "");
        w->image = "two";
        return;
    case PAIR_NOTE:
        (void)snprintf(w->noted, sizeof w->noted, "%s", which->id);
        return;
    case PAIR_RENAME:
        assert_true(w->node.exists && !w->previous.exists && !w->node.running);
        w->previous = w->node;
        w->node = (struct docker_container){0};
        return;
    case PAIR_RENAME_BACK:
        assert_true(w->previous.exists && !w->node.exists);
        w->node = w->previous;
        w->previous = (struct docker_container){0};
        return;
    case PAIR_REMOVE:
        assert_true(which->exists && !which->running);
        if (!w->fixed && !which->compose)
            assert_string_not_equal(which->id, OLD);
        *which = (struct docker_container){0};
        assert_true(w->node.exists || w->previous.exists);
        return;
    case PAIR_ASIDE:
        assert_true(which->exists && !may_run(which));
        *which = (struct docker_container){0};
        return;
    case PAIR_CREATE:
        assert_true(w->previous.exists && !w->node.exists);
        (void)snprintf(restart, sizeof restart, "%s", w->previous.restart);
        w->node = made(strcmp(w->previous.id, NEW) == 0 ? AGAIN : NEW, image_of(w, step), restart);
        w->node.compose = w->previous.compose;
        (void)snprintf(w->node.replaces, sizeof w->node.replaces, "%s", w->previous.id);
        (void)snprintf(w->node.replaced_restart, sizeof w->node.replaced_restart, "%s", restart);
        return;
    case PAIR_RESTART:
        (void)snprintf(which->restart, sizeof which->restart, "%s", next->restart);
        return;
    case PAIR_START:
        run(&w->node, true);
        w->node.health =
            w->broken && strcmp(w->node.id, NEW) == 0 ? DOCKER_UNHEALTHY : DOCKER_HEALTHY;
        return;
    case PAIR_UNPAUSE:
    case PAIR_CONNECT:
    case PAIR_WAIT:
    case PAIR_DONE:
    case PAIR_FAILED:
        fail_msg("action %d", (int)next->action);
    }
}

/* At most so many actions of a step; how many it took, and whether it has ended well. */
static uint32_t act(struct world *w, enum coord_step_kind step, uint32_t most, bool *ended,
                    bool *ok)
{
    struct fault fault;
    struct docker_seen seen = {
        .name = "node", .replaced = w->noted, .settled = true, .inside = w->inside};
    for (uint32_t i = 0;; i++) {
        seen.node = w->node;
        seen.previous = w->previous;
        seen.image = image_of(w, step);
        seen.process = w->works ? DOCKER_PROCESS_RUNS : DOCKER_NO_PROCESS;
        struct docker_next next = docker_next(step, &seen, &fault);
        *ended = next.action == PAIR_DONE || next.action == PAIR_FAILED;
        *ok = next.action == PAIR_DONE;
        if (*ended || i == most)
            return i;
        assert_true(i < ACTIONS_MAX);
        if (refuses(w, next.action, &seen))
            continue;
        apply(w, step, &next);
        assert_false(may_run(&w->node) && may_run(&w->previous));
    }
}

static void ends(struct world *w, enum coord_step_kind step, bool expected)
{
    bool ended, ok;
    act(w, step, ACTIONS_MAX, &ended, &ok);
    assert_true(ended);
    assert_int_equal(ok, expected);
}

/* The engine is started anew: what has a restart policy runs. */
static void restart_engine(struct world *w)
{
    w->node.running = may_run(&w->node);
    w->previous.running = may_run(&w->previous);
    w->works = false;
}

static void check_new(const struct world *w, const char *restart)
{
    assert_string_equal(w->node.id, NEW);
    assert_true(w->node.running && !w->previous.running);
    assert_string_equal(w->node.restart, restart);
    assert_string_equal(w->previous.id, OLD);
    assert_string_equal(w->previous.restart, "no");
}

static const char *const policies[] = {"no", "always", "unless-stopped"};

/* At each action of REINIT: the agent dies and does it again, its journal is lost, the engine starts anew. */
static void turns_cut_anywhere(void **unused)
{
    (void)unused;
    bool ended = false, ok;
    for (uint32_t cut = 0; !ended; cut++)
        for (uint32_t i = 0; i < 48; i++) {
            const char *restart = policies[i % 3];
            struct world w = begin(restart, i / 3 % 2 != 0);
            w.image = i / 6 % 2 != 0 ? "" : "two";
            w.inside = w.works = i >= 24;
            ends(&w, STEP_STOP, true);
            act(&w, STEP_REINIT, cut, &ended, &ok);
            if (i % 24 >= 12) {
                restart_engine(&w);
                w.noted[0] = '\0';
            }
            ends(&w, STEP_REINIT, true);
            assert_false(w.node.running || w.previous.running);
            assert_string_equal(w.previous.restart, "no");
            ends(&w, STEP_START, true);
            check_new(&w, restart);
            assert_int_equal(w.works, w.inside);
        }
}

/* At each action of REINIT it is given up; at each action of RESTORE the agent dies. */
static void restores_from_anywhere(void **unused)
{
    (void)unused;
    bool reinit_ended = false, restore_ended = false, ok;
    for (uint32_t cut = 0; !reinit_ended; cut++, restore_ended = false)
        for (uint32_t again = 0; !restore_ended; again++)
            for (uint32_t i = 0; i < 24; i++) {
                const char *restart = policies[i % 3];
                struct world w = begin(restart, i / 3 % 2 != 0);
                w.broken = true;
                w.inside = w.works = i >= 12;
                ends(&w, STEP_STOP, true);
                act(&w, STEP_REINIT, cut, &reinit_ended, &ok);
                if (reinit_ended && i % 12 >= 6)
                    ends(&w, STEP_START, false);
                act(&w, STEP_RESTORE, again, &restore_ended, &ok);
                ends(&w, STEP_RESTORE, true);
                assert_true(w.node.running && !w.previous.running);
                assert_int_equal(w.works, w.inside);
                ends(&w, STEP_START, true);
                assert_string_equal(w.node.id, OLD);
                assert_string_equal(w.node.restart, restart);
            }
}

/* The new version has started well and is given up later: OLD is there, or was removed, or nothing can be removed or set. */
static void restores_after_a_good_start(void **unused)
{
    (void)unused;
    bool ended = false, ok;
    for (uint32_t cut = 0; !ended; cut++)
        for (uint32_t i = 0; i < 48; i++) {
            const char *restart = policies[i % 3];
            struct world w = begin(restart, i / 3 % 2 != 0);
            w.node.compose = i / 6 % 2 != 0;
            w.fixed = i / 12 % 2 != 0;
            w.stuck = i / 24 != 0;
            if (w.fixed && w.stuck && strcmp(restart, "no") != 0)
                continue; /* nothing could keep one of them from running */
            ends(&w, STEP_STOP, true);
            ends(&w, STEP_REINIT, true);
            ends(&w, STEP_START, true);
            assert_string_equal(w.node.id, NEW);
            act(&w, STEP_RESTORE, cut, &ended, &ok);
            ends(&w, STEP_RESTORE, true);
            ends(&w, STEP_RESTORE, true);
            assert_string_equal(w.node.image, "one");
            assert_string_equal(w.node.restart, restart);
            assert_true(w.node.running && !w.previous.running);
            assert_true(w.stuck || !w.previous.exists || !w.previous.compose);
        }
}

/* Docker Compose has left no previous container when a second version comes during the trial of the first. At each action of that REINIT the
 * agent dies, or the version is given up. */
static void installs_a_second_version_on_trial(void **unused)
{
    (void)unused;
    bool ended = false, ok;
    for (uint32_t cut = 0; !ended; cut++)
        for (uint32_t i = 0; i < 9; i++) {
            const char *restart = policies[i % 3];
            struct world w = begin(restart, false);
            w.node.compose = true;
            ends(&w, STEP_STOP, true);
            ends(&w, STEP_REINIT, true);
            ends(&w, STEP_START, true);
            assert_false(w.previous.exists);
            w.image = "three";
            ends(&w, STEP_STOP, true);
            act(&w, STEP_REINIT, cut, &ended, &ok);
            if (i >= 3) {
                ends(&w, STEP_REINIT, true);
                assert_string_equal(w.node.image, "three");
            }
            if (i >= 6)
                ends(&w, STEP_START, true);
            ends(&w, STEP_RESTORE, true);
            assert_string_equal(w.node.image, "one");
            assert_string_equal(w.node.restart, restart);
            assert_true(w.node.running && !w.previous.running);
        }
}

/* A restart without a target during a trial keeps the new image, and the way back. */
static void a_plain_restart_keeps_the_version_on_trial(void **unused)
{
    (void)unused;
    struct world w = begin("always", false);
    for (uint32_t turn = 0; turn < 2; turn++, w.image = NULL) {
        ends(&w, STEP_STOP, true);
        ends(&w, STEP_REINIT, true);
        ends(&w, STEP_START, true);
        assert_string_equal(w.node.image, "two");
    }
    ends(&w, STEP_RESTORE, true);
    assert_string_equal(w.node.id, OLD);
}

/* A REINIT that never got as far as a note is no reason to go back to the container of the turn before. */
static void a_restore_without_a_reinit(void **unused)
{
    (void)unused;
    struct world w = begin("always", true);
    ends(&w, STEP_STOP, true);
    ends(&w, STEP_RESTORE, true);
    assert_string_equal(w.node.id, OLD);
    assert_string_equal(w.previous.id, EARLIER);
}

/* Whoever started the previous one, or gave it a restart policy. */
static void a_start_is_alone(void **unused)
{
    (void)unused;
    struct world w = begin("no", true);
    ends(&w, STEP_STOP, true);
    (void)snprintf(w.previous.restart, sizeof w.previous.restart, "always");
    w.previous.running = true;
    ends(&w, STEP_START, true);
    assert_true(w.node.running && !w.previous.running);
    assert_string_equal(w.previous.restart, "no");
}

static enum docker_action next_of(enum coord_step_kind step, const struct docker_seen *seen)
{
    struct fault fault;
    return docker_next(step, seen, &fault).action;
}

/* It is given its time to end, and to be there; and nothing is stopped that nobody could start again. */
static void a_node_inside_its_container(void **unused)
{
    (void)unused;
    const struct world w = begin("always", false);
    struct docker_seen seen = {.node = w.node,
                               .name = "node",
                               .replaced = "",
                               .settled = true,
                               .inside = true,
                               .process = DOCKER_PROCESS_RUNS};
    assert_int_equal(next_of(STEP_STOP, &seen), PAIR_END);
    seen.ended = true;
    assert_int_equal(next_of(STEP_STOP, &seen), PAIR_WAIT);
    seen.late = true;
    assert_int_equal(next_of(STEP_STOP, &seen), PAIR_STOP);
    seen.process = DOCKER_NO_PROCESS; /* a RESTORE has ended one, and starts the other */
    assert_int_equal(next_of(STEP_RESTORE, &seen), PAIR_BEGIN);
    seen.ended = seen.late = false;
    seen.process = DOCKER_PROCESS_BEGINS;
    assert_int_equal(next_of(STEP_START, &seen), PAIR_WAIT);
    seen.begun = seen.late = true;
    assert_int_equal(next_of(STEP_START, &seen), PAIR_FAILED);
    seen.inside = false;
    seen.lost = true;
    assert_int_equal(next_of(STEP_STOP, &seen), PAIR_FAILED);
    assert_int_equal(next_of(STEP_START, &seen), PAIR_DONE);
}

static void a_target_that_changes(void **unused)
{
    (void)unused;
    struct world w = begin("always", false);
    ends(&w, STEP_STOP, true);
    ends(&w, STEP_REINIT, true);
    w.image = "three";
    ends(&w, STEP_REINIT, true);
    assert_string_equal(w.node.image, "three");
    assert_string_equal(w.previous.id, OLD);
}

/* At each action of the second REINIT the agent dies. */
static void a_second_version_on_trial_keeps_the_restart_policy(void **unused)
{
    (void)unused;
    bool ended = false, ok;
    for (uint32_t cut = 0; !ended; cut++)
        for (uint32_t i = 0; i < 6; i++) {
            const char *restart = policies[i % 3];
            struct world w = begin(restart, false);
            ends(&w, STEP_STOP, true);
            ends(&w, STEP_REINIT, true);
            ends(&w, STEP_START, true);
            w.image = "three";
            ends(&w, STEP_STOP, true);
            act(&w, STEP_REINIT, cut, &ended, &ok);
            ends(&w, i < 3 ? STEP_REINIT : STEP_RESTORE, true);
            assert_string_equal(w.node.image, i < 3 ? "three" : "one");
            assert_string_equal(w.node.restart, restart);
        }
}

/* --- bodies --- */

static json_t *parse(const char *text)
{
    json_t *tree = json_loads(text, 0, NULL);
    assert_non_null(tree);
    return tree;
}

/* Config, HostConfig and NetworkingConfig as far as expected names them; null: it is left out. */
static void check_body(const char *old_text, const char *image_text, const char *expected_text)
{
    json_t *old = parse(old_text), *image = image_text == NULL ? NULL : parse(image_text),
           *expected = parse(expected_text);
    json_t *body = docker_body_create(old, image, "new:1", OLD, "always"), *labels;
    const char *name;
    json_t *value;
    labels = json_object_get(body, "Labels");
    assert_string_equal(json_string_value(json_object_get(labels, DOCKER_LABEL_REPLACES)), OLD);
    assert_string_equal(json_string_value(json_object_get(labels, DOCKER_LABEL_RESTART)), "always");
    (void)json_object_del(labels, DOCKER_LABEL_REPLACES);
    (void)json_object_del(labels, DOCKER_LABEL_RESTART);
    json_object_foreach(expected, name, value)
    {
        json_t *got = json_object_get(body, name);
        char *got_text =
            got == NULL ? NULL : json_dumps(got, JSON_ENCODE_ANY | JSON_SORT_KEYS | JSON_COMPACT);
        char *want_text = json_dumps(value, JSON_ENCODE_ANY | JSON_SORT_KEYS | JSON_COMPACT);
        if (json_is_null(value))
            assert_null(got);
        else
            assert_string_equal(got_text == NULL ? "" : got_text, want_text);
        free(got_text);
        free(want_text);
    }
    json_decref(body);
    json_decref(expected);
    json_decref(image);
    json_decref(old);
}

#define IMAGE                                                                                                \
    "{\"Config\":{\"Env\":[\"PATH=/bin\",\"A=1\"],\"Cmd\":[\"run\"],\"Entrypoint\":[\"/e\"],\"User\":\"u\"," \
    "\"Labels\":{\"v\":\"1\",\"w\":\"2\"},\"Volumes\":{\"/d\":{}},\"Healthcheck\":{\"Test\":[\"CMD\"],\"Retries\":3}}}"

static void defaults_of_the_old_image_do_not_stay(void **unused)
{
    (void)unused;
    check_body(
        "{\"Id\":\"x\",\"Config\":{\"Env\":[\"B=2\",\"PATH=/bin\",\"A=1\"],\"Cmd\":[\"run\"],\"Entrypoint\":[\"/e\"],"
        "\"User\":\"u\",\"Labels\":{\"v\":\"1\",\"mine\":\"x\"},\"Volumes\":{\"/d\":{},\"/mine\":{}},"
        "\"Healthcheck\":{\"Test\":[\"CMD\"],\"Retries\":5}}}",
        IMAGE,
        "{\"Image\":\"new:1\",\"Env\":[\"B=2\"],\"Cmd\":null,\"Entrypoint\":null,\"User\":null,"
        "\"Labels\":{\"mine\":\"x\"},\"Volumes\":{\"/mine\":{}},\"Healthcheck\":{\"Retries\":5}}");
    check_body(
        "{\"Id\":\"x\",\"Config\":{\"Env\":[\"A=2\",\"PATH=/bin\"],\"Cmd\":[\"mine\"],\"Entrypoint\":[\"/e\"]}}",
        IMAGE, "{\"Env\":[\"A=2\"],\"Cmd\":[\"mine\"],\"Entrypoint\":null}");
    check_body("{\"Id\":\"x\",\"Config\":{\"Env\":[\"A=1\"],\"Cmd\":[\"run\"]}}", NULL,
               "{\"Env\":[\"A=1\"],\"Cmd\":[\"run\"]}");
}

/* The Engine takes the image's Cmd only beside the image's Entrypoint. */
static void entry_points(void **unused)
{
    (void)unused;
    check_body("{\"Id\":\"x\",\"Config\":{\"Cmd\":[\"run\"],\"Entrypoint\":[\"/mine\"]}}", IMAGE,
               "{\"Cmd\":[\"run\"],\"Entrypoint\":[\"/mine\"]}");
    check_body("{\"Id\":\"x\",\"Config\":{\"Cmd\":[\"run\"],\"Entrypoint\":null}}", IMAGE,
               "{\"Cmd\":[\"run\"],\"Entrypoint\":[\"\"]}");
    check_body("{\"Id\":\"x\",\"Config\":{\"Cmd\":null,\"Entrypoint\":[\"/e\"]}}", IMAGE,
               "{\"Entrypoint\":[\"/e\"]}");
}

static void volumes_and_links(void **unused)
{
    (void)unused;
    check_body(
        "{\"Id\":\"x\",\"Config\":{},\"HostConfig\":{\"Binds\":[\"/h:/b:ro\",\"n:/named\"],\"NetworkMode\":\"host\","
        "\"Links\":[\"/db:/node/data\"],\"Mounts\":[{\"Type\":\"volume\",\"Target\":\"/m\"},{\"Type\":\"volume\","
        "\"Target\":\"/s\",\"Source\":\"given\"}]},\"Mounts\":["
        "{\"Type\":\"bind\",\"Source\":\"/h\",\"Destination\":\"/b\"},"
        "{\"Type\":\"volume\",\"Name\":\"n\",\"Destination\":\"/named\",\"RW\":true},"
        "{\"Type\":\"volume\",\"Name\":\"v1\",\"Destination\":\"/m\",\"RW\":true},"
        "{\"Type\":\"volume\",\"Name\":\"given\",\"Destination\":\"/s\",\"RW\":true},"
        "{\"Type\":\"volume\",\"Name\":\"v2\",\"Destination\":\"/nam\",\"RW\":false}]}",
        NULL,
        "{\"HostConfig\":{\"Binds\":[\"/h:/b:ro\",\"n:/named\",\"v2:/nam:ro\"],\"NetworkMode\":\"host\","
        "\"Links\":[\"/db:data\"],\"Mounts\":[{\"Type\":\"volume\",\"Target\":\"/m\",\"Source\":\"v1\"},"
        "{\"Type\":\"volume\",\"Target\":\"/s\",\"Source\":\"given\"}],"
        "\"RestartPolicy\":{\"Name\":\"always\",\"MaximumRetryCount\":0}},"
        "\"NetworkingConfig\":{\"EndpointsConfig\":{}}}");
}

#define NETWORKED                                                                                                         \
    "{\"Id\":\"0123456789abcdef\",\"Config\":{\"Hostname\":\"0123456789ab\"},\"HostConfig\":{\"NetworkMode\":\"one\"},"   \
    "\"NetworkSettings\":{\"Networks\":{\"one\":{\"Aliases\":[\"0123456789ab\",\"web\"],\"IPAMConfig\":{\"IPv4Address\":" \
    "\"10.0.0.9\"},\"IPAddress\":\"10.0.0.9\"},\"two\":{\"Aliases\":null,\"IPAMConfig\":null}}}}"

/* What was asked for of an endpoint is asked for again, known here or not. */
static void endpoints(void **unused)
{
    (void)unused;
    check_body(
        "{\"Id\":\"0123456789abcdef\",\"Config\":{},\"HostConfig\":{\"NetworkMode\":\"one\",\"Mounts\":[{"
        "\"Type\":\"volume\",\"Target\":\"/m\",\"VolumeOptions\":{\"Subpath\":\"a\"}}]},\"NetworkSettings\":{"
        "\"Networks\":{\"one\":{\"GwPriority\":7,\"MacAddress\":\"12:34:56:78:9a:bc\",\"Gateway\":"
        "\"10.0.0.1\",\"NetworkID\":\"n\",\"New\":{\"a\":1}}}}}",
        NULL,
        "{\"HostConfig\":{\"NetworkMode\":\"one\",\"Mounts\":[{\"Type\":\"volume\",\"Target\":\"/m\","
        "\"VolumeOptions\":{\"Subpath\":\"a\"}}],"
        "\"RestartPolicy\":{\"Name\":\"always\",\"MaximumRetryCount\":0}},"
        "\"NetworkingConfig\":{\"EndpointsConfig\":{\"one\":{\"Aliases\":[],\"GwPriority\":7,"
        "\"MacAddress\":\"12:34:56:78:9a:bc\",\"New\":{\"a\":1}}}}}");
}

static void networks(void **unused)
{
    (void)unused;
    check_body(
        NETWORKED, NULL,
        "{\"Hostname\":null,\"NetworkingConfig\":{\"EndpointsConfig\":{\"one\":{\"Aliases\":[\"web\"],\"IPAMConfig\":"
        "{\"IPv4Address\":\"10.0.0.9\"}}}}}");
    json_t *old = parse(NETWORKED);
    json_t *now = parse(
        "{\"HostConfig\":{\"NetworkMode\":\"one\"},\"NetworkSettings\":{\"Networks\":{\"one\":{}}}}");
    assert_string_equal(docker_body_network(old, now), "two");
    assert_null(docker_body_network(now, old));
    json_t *body = docker_body_connect(old, "two", NEW);
    assert_string_equal(json_string_value(json_object_get(body, "Container")), NEW);
    json_decref(body);
    json_decref(now);
    json_decref(old);
}

static void policies_as_text(void **unused)
{
    (void)unused;
    json_t *body = docker_body_restart("on-failure:3");
    char *text = json_dumps(body, JSON_SORT_KEYS | JSON_COMPACT);
    assert_string_equal(text,
                        "{\"RestartPolicy\":{\"MaximumRetryCount\":3,\"Name\":\"on-failure\"}}");
    free(text);
    json_decref(body);
}

/* --- names --- */

static void names(void **unused)
{
    (void)unused;
    static const char *const images[] = {"node", "node:v2", "a.org:5000/b/node:v2",
                                         "node@sha256:00ff"};
    static const char *const no_images[] = {"",    "/node", "-x",   "a//b", "a/../b",
                                            "a b", "a?b",   "a%2e", "a\n"};
    char out[16];
    for (size_t i = 0; i < sizeof images / sizeof images[0]; i++)
        assert_true(docker_image_is_valid(images[i]));
    for (size_t i = 0; i < sizeof no_images / sizeof no_images[0]; i++)
        assert_false(docker_image_is_valid(no_images[i]));
    assert_true(docker_name_is_valid("node_1.a-b"));
    assert_false(docker_name_is_valid("n"));
    assert_false(docker_name_is_valid("a/b"));
    assert_true(docker_escape("a b\"", out, sizeof out));
    assert_string_equal(out, "a%20b%22");
    assert_false(docker_escape("0123456789abcdef", out, sizeof out));
}

/* Returns whether /etc/passwd, as the binary on a volume, counts as lasting in a container that has
 * started `later_s` after the file was written. */
static bool is_binary_lasting(struct docker_inside *inside, time_t later_s,
                              enum docker_process node)
{
    struct container container = {.seen = {.running = true, .mounts = {{"/volume", "/etc"}}}};
    struct stat about;
    assert_int_equal(stat("/etc/passwd", &about), 0);
    time_t started = about.st_mtime + later_s;
    strftime(container.seen.started_at, sizeof container.seen.started_at, "%FT%TZ",
             gmtime(&started));
    inside->process = node;
    inside->inspected_ms = zclock_mono() + 60000; /* so that no engine is asked */
    return container_find_volume_binary(&container, inside).is_lasting;
}

static void a_binary_on_a_volume_lasts_between_runs(void **state)
{
    (void)state;
    struct docker_inside inside = {.program = "/volume/passwd"};
    assert_true(is_binary_lasting(&inside, 600, DOCKER_NO_PROCESS));
    assert_true(is_binary_lasting(&inside, 600, DOCKER_PROCESS_RUNS));
    assert_false(is_binary_lasting(&inside, 0, DOCKER_PROCESS_RUNS)); /* an entry point copies it */
    assert_false(is_binary_lasting(&inside, 600, DOCKER_NO_PROCESS)); /* and is about to again */
    assert_true(is_binary_lasting(&inside, 600, DOCKER_PROCESS_RUNS));
}

static void the_longest_mount_has_the_binary(void **state)
{
    const struct docker_mount outer = {"/node", "/srv"}, inner = {"/node/bin", "/etc"};
    (void)state;
    for (int first = 0; first < 2; first++) {
        struct container container = {.seen = {.started_at = "2026-01-01T00:00:00Z"}};
        struct docker_inside inside = {.program = "/node/bin/passwd"};
        container.seen.mounts[first] = outer;
        container.seen.mounts[1 - first] = inner;
        assert_string_equal(container_find_volume_binary(&container, &inside).path, "/etc/passwd");
    }
}

static void assert_skips(const char *flag, const char *variable, const char *heights)
{
    struct docker_container seen;
    struct fault fault;
    json_t *body =
        parse("{\"Id\":\"aa\",\"Image\":\"sha256:bb\",\"RestartCount\":0,\"Path\":\"/bin/simd\","
              "\"HostConfig\":{\"AutoRemove\":false,"
              "\"RestartPolicy\":{\"Name\":\"no\",\"MaximumRetryCount\":0}},"
              "\"State\":{\"Running\":false,\"Paused\":false,\"Restarting\":false,"
              "\"ExitCode\":0,\"Error\":\"\",\"StartedAt\":\"0001-\"}}");
    json_object_set_new(body, "Args", json_pack("[s, s]", "start", flag));
    json_object_set_new(body, "Config",
                        json_pack("{s:s, s:[s]}", "Image", "simd", "Env", variable));
    assert_true(docker_container_read(body, &seen, &fault));
    assert_string_equal(seen.skips, heights);
    json_decref(body);
}

static void a_stopped_container_skips_upgrades_by_flag_or_variable(void **state)
{
    (void)state;
    assert_skips("--unsafe-skip-upgrades=7,9", "SIMD_UNSAFE_SKIP_UPGRADES=8", "7,9");
    assert_skips("--trace", "SIMD_UNSAFE_SKIP_UPGRADES=8", "8");
    assert_skips("--trace", "GAIAD_UNSAFE_SKIP_UPGRADES=8", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(turns_cut_anywhere),
        cmocka_unit_test(restores_from_anywhere),
        cmocka_unit_test(restores_after_a_good_start),
        cmocka_unit_test(installs_a_second_version_on_trial),
        cmocka_unit_test(a_plain_restart_keeps_the_version_on_trial),
        cmocka_unit_test(a_restore_without_a_reinit),
        cmocka_unit_test(a_start_is_alone),
        cmocka_unit_test(a_node_inside_its_container),
        cmocka_unit_test(a_target_that_changes),
        cmocka_unit_test(a_second_version_on_trial_keeps_the_restart_policy),
        cmocka_unit_test(defaults_of_the_old_image_do_not_stay),
        cmocka_unit_test(entry_points),
        cmocka_unit_test(a_binary_on_a_volume_lasts_between_runs),
        cmocka_unit_test(the_longest_mount_has_the_binary),
        cmocka_unit_test(a_stopped_container_skips_upgrades_by_flag_or_variable),
        cmocka_unit_test(volumes_and_links),
        cmocka_unit_test(endpoints),
        cmocka_unit_test(networks),
        cmocka_unit_test(policies_as_text),
        cmocka_unit_test(names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
