/* Runs the checks of the node's container, one after another. */
#include "node/docker/ready.h"

#include <stdio.h>
#define TEXT_MAX 600

/* Frees what was inspected and reports the outcome to the owner. */
static void finish_check(struct docker_ready *ready, bool ok, const char *text)
{
    char copy[TEXT_MAX]; /* `text` can point into what is freed */
    (void)snprintf(copy, sizeof copy, "%s", text);
    docker_look_end(&ready->look);
    ready->done(ready->owner, ok, copy);
}

/* Ends the check after the container has passed it: reports success, or a failure if the target
 * image is not on this host. */
static void finish_with_image_check(struct docker_ready *ready)
{
    const char *image = ready->look.seen.image;
    char text[TEXT_MAX];
    bool is_here = image == NULL || image[0] != '\0';
    if (!is_here)
        (void)snprintf(text, sizeof text, "the image %s is not on this host: docker pull %s",
                       ready->target, ready->target);
    else if (image != NULL)
        (void)snprintf(text, sizeof text, "the image %s is here: %s", ready->target, image);
    else
        (void)snprintf(text, sizeof text, "the container %s can be created anew", ready->name);
    finish_check(ready, is_here, text);
}

/* Checks that no other container uses the node's network, then finishes. */
static void on_containers_listed(void *owner, const struct docker_reply *reply)
{
    struct docker_ready *ready = owner;
    struct fault fault;
    if (!reply->ok)
        finish_check(ready, false, reply->text);
    else if (!docker_is_alone(reply->body, &ready->look.seen, &fault))
        finish_check(ready, false, fault.text);
    else
        finish_with_image_check(ready);
}

/* Checks that the node would run again in a restarted container, then lists the other
 * containers. */
static void on_processes_inspected(void *owner, bool ok, const char *text)
{
    struct docker_ready *ready = owner;
    const struct docker_request others = {.owner = ready, .done = on_containers_listed};
    struct fault fault;
    docker_inside_copy_state(&ready->inside, &ready->look.seen);
    ready->lacks_command = ok && docker_inside_lacks_command(&ready->inside);
    if (!ok)
        finish_check(ready, false, text);
    else if (!ready->is_waived && !docker_check_inside(&ready->look.seen, &fault))
        finish_check(ready, false, fault.text);
    else
        docker_send(ready->docker, &ready->others, &others, "/containers/json");
}

/* Checks the container's configuration, then inspects the processes in it. */
static void on_container_inspected(void *owner, bool ok, const char *text)
{
    struct docker_ready *ready = owner;
    struct fault fault;
    if (!ok)
        finish_check(ready, false, text);
    else if (!docker_check(&ready->look.seen, &fault))
        finish_check(ready, false, fault.text);
    else
        docker_inside_inspect(&ready->inside,
                              ready->look.node != NULL ? ready->look.node : ready->look.previous);
}

void docker_ready(struct docker_ready *ready, const char *target)
{
    docker_ready_end(ready);
    (void)snprintf(ready->target, sizeof ready->target, "%s", target);
    ready->lacks_command = false;
    ready->inside.owner = ready;
    ready->inside.done = on_processes_inspected;
    ready->look = (struct docker_look){
        .docker = ready->docker,
        .name = ready->name,
        .with_image = true,
        .target = ready->target,
        .owner = ready,
        .done = on_container_inspected,
    };
    docker_look(&ready->look);
}

void docker_ready_end(struct docker_ready *ready)
{
    docker_cancel(&ready->others);
    docker_cancel(&ready->inside.call);
    docker_look_end(&ready->look);
}
