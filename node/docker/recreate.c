#include "node/docker/recreate.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/docker/body.h"

#define CREATE_MS 180000
#define ASK_MS 20000
#define WORDS_MAX 64
#define OF_PROJECT "com.docker.compose.project"
#define SERVICE "com.docker.compose.service"

/* Prints "SERVICE HASH" as with the new image, if the file is still the one that the container was
 * made by. */
#define HASH                                                                                       \
    "h() { printf '{\"services\":{\"%s\":{\"image\":\"%s\"}}}' \"$service\" \"$1\" >\"$own\" && "  \
    "shift && docker compose \"$@\" -f \"$own\" config --hash \"$service\"; rm \"$own\"; }\n"      \
    "[ \"$(h \"$old\" \"$@\")\" = \"$service $hash\" ] && h \"$new\" \"$@\""

/* Returns a label of the container that is being replaced, or "". */
static const char *get_old_label(const struct recreate *r, const char *name)
{
    const json_t *config = json_object_get(r->look->previous, "Config");
    return in_text(json_object_get(config, "Labels"), name);
}

/* --- creating the container --- */

static void on_container_created(void *owner, const struct docker_reply *reply)
{
    struct recreate *r = owner;
    r->done(r->owner, reply);
}

/* Asks the Docker Engine to create a container like the old one, with the new image. If Compose's
 * configuration hash for that image is known, it updates Compose's labels, so that the next `docker
 * compose up` leaves the container alone. */
static void create_container(struct recreate *r)
{
    const struct docker_container *old = &r->look->seen.previous;
    const char *service = get_old_label(r, SERVICE), *space = strchr(r->hash, ' ');
    json_t *body = docker_body_create(r->look->previous, r->image, docker_look_image(r->look),
                                      old->id, old->restart);
    json_t *labels = json_object_get(body, "Labels");
    if (space != NULL && strncmp(r->hash, service, strlen(service)) == 0) {
        (void)json_object_set_new(labels, DOCKER_LABEL_HASH, json_string(space + 1));
        (void)json_object_set_new(labels, DOCKER_LABEL_IMAGE,
                                  json_string(*r->manifest ? r->manifest : r->look->image));
    }
    const struct docker_request request = {.method = "POST",
                                           .body = body,
                                           .timeout_ms = CREATE_MS,
                                           .owner = r,
                                           .done = on_container_created};
    docker_send(r->docker, &r->call, &request, "/containers/create?name=%s", r->look->name);
}

/* --- the labels that Compose compares --- */

/* Picks the manifest for this platform from the new image's list, and creates the container. */
static void on_manifests(void *owner, const struct docker_reply *reply)
{
    struct recreate *r = owner;
    const json_t *at, *found = NULL;
    const char *own = in_text(reply->body, "Architecture");
    size_t index;
    json_array_foreach(json_object_get(reply->body, "Manifests"), index, at)
    {
        const json_t *data = json_object_get(at, "ImageData");
        const char *for_one = in_text(json_object_get(data, "Platform"), "architecture");
        bool fits = *own == '\0' || *for_one == '\0' || strcmp(own, for_one) == 0;
        if (found == NULL && fits && strcmp(in_text(at, "Kind"), "image") == 0 &&
            in_bool(at, "Available"))
            found = at;
    }
    (void)snprintf(r->manifest, sizeof r->manifest, "%s", in_text(found, "ID"));
    create_container(r);
}

/* Requests the new image's manifests if Compose needs a digest, and returns whether it did. Compose
 * 5.5 and later compare a manifest's digest, earlier versions the image's id; the old container's
 * label shows which. */
static bool request_manifests(struct recreate *r)
{
    const struct docker_request request = {.owner = r, .done = on_manifests};
    const char *id = in_text(r->image, "Id"), *known = get_old_label(r, DOCKER_LABEL_IMAGE);
    if (r->hash[0] == '\0' || *id == '\0' || *known == '\0' || strcmp(id, known) == 0)
        return false;
    docker_send(r->docker, &r->call, &request, "/images/%s/json?manifests=true", r->look->image);
    return true;
}

/* Continues after `docker compose config --hash`, without a hash if that has failed. */
static void on_hash_printed(void *owner, bool ok, const char *text)
{
    struct recreate *r = owner;
    (void)text;
    r->errand = NULL;
    if (!ok)
        r->hash[0] = '\0';
    if (!request_manifests(r))
        create_container(r);
}

/* Appends `flag` and a file to `words` for each file in the comma-separated `list`, which it splits
 * in place. Returns the new count. */
static size_t add_file_flags(char *list, const char *flag, char *words[], size_t count)
{
    for (char *file = list, *next; file != NULL && *file != '\0' && count < WORDS_MAX;
         file = next) {
        next = strchr(file, ',');
        if (next != NULL)
            *next++ = '\0';
        words[count++] = (char *)flag;
        words[count++] = file;
    }
    return count;
}

/* Builds the shell command that prints Compose's hash, with "-p PROJECT --project-directory FOLDER
 * -f FILE --env-file FILE" from the old container's labels. The words point into `text`. Returns
 * false if there are no files or they do not fit. */
static bool build_hash_command(const struct recreate *r, char *text, size_t room, char *words[])
{
    size_t count = 0;
    int length = snprintf(text, room, "%s", get_old_label(r, OF_PROJECT ".config_files"));
    if (length <= 0 || (size_t)length + 1 >= room)
        return false;
    char *variables = text + length + 1;
    int more = snprintf(variables, room - (size_t)length - 1, "%s",
                        get_old_label(r, OF_PROJECT ".environment_file"));
    if (more < 0 || (size_t)length + 1 + (size_t)more >= room)
        return false;
    words[count++] = "sh";
    words[count++] = "-c";
    words[count++] = HASH;
    words[count++] = "sh";
    words[count++] = "-p";
    words[count++] = (char *)get_old_label(r, OF_PROJECT);
    words[count++] = "--project-directory";
    words[count++] = (char *)get_old_label(r, OF_PROJECT ".working_dir");
    count = add_file_flags(text, "-f", words, count);
    count = add_file_flags(variables, "--env-file", words, count);
    words[count] = NULL;
    return count < WORDS_MAX;
}

/* Writes "NAME=value". Returns false if it does not fit. */
static bool format_variable(char out[DOCKER_IMAGE_MAX + 32], const char *name, const char *value)
{
    return snprintf(out, DOCKER_IMAGE_MAX + 32, "%s=%s", name, value) < DOCKER_IMAGE_MAX + 32;
}

/* Starts Compose to compute the service's configuration hash with the new image. Returns false if
 * it cannot be started. */
static bool start_hash_command(struct recreate *r)
{
    char files[4096], *words[WORDS_MAX + 2];
    char values[6][DOCKER_IMAGE_MAX + 32], *environment[7] = {NULL};
    const char *service = get_old_label(r, SERVICE), *image = docker_look_image(r->look);
    const struct errand_config config = {.loop = r->loop,
                                         .argv = words,
                                         .environment = environment,
                                         .timeout_ms = ASK_MS,
                                         .dir = r->folder,
                                         .output = "commands.log",
                                         .as_agent = true,
                                         .owner = r,
                                         .last = r->hash,
                                         .done = on_hash_printed};
    for (size_t i = 0; i < 6; i++)
        environment[i] = values[i];
    bool good = docker_name_is_valid(service) && docker_image_is_valid(image) &&
                build_hash_command(r, files, sizeof files, words) &&
                format_variable(values[0], "service", service) &&
                format_variable(values[1], "old", r->look->seen.previous.image_name) &&
                format_variable(values[2], "new", image) &&
                format_variable(values[3], "hash", get_old_label(r, DOCKER_LABEL_HASH)) &&
                snprintf(values[4], sizeof values[4], "own=%s/compose.json", r->folder) <
                    (int)sizeof values[4] &&
                snprintf(values[5], sizeof values[5], "DOCKER_HOST=unix://%s", r->socket) <
                    (int)sizeof values[5];
    r->errand = good ? errand_run(&config, NULL) : NULL;
    return r->errand != NULL;
}

/* --- starting and cancelling --- */

/* Keeps the old image's description, which separates its defaults from the container's own options;
 * the image can be missing. Then asks Compose for its hash, or creates the container at once. */
static void on_old_image_inspected(void *owner, const struct docker_reply *reply)
{
    struct recreate *r = owner;
    if (!reply->ok && reply->status != 404) {
        r->done(r->owner, reply);
        return;
    }
    if (!reply->ok)
        r->say(r->owner, "the old image is missing, so its defaults cannot be distinguished from "
                         "the container's own options: all are kept");
    r->image = json_incref(reply->body);
    bool same = strcmp(r->look->seen.previous.image_name, docker_look_image(r->look)) == 0 &&
                strcmp(r->look->seen.previous.image, r->look->image) == 0; /* a tag can move */
    if (same || !r->look->seen.previous.compose || !start_hash_command(r))
        create_container(r);
}

void recreate(struct recreate *recreate, const struct docker_look *look)
{
    const struct docker_request request = {.owner = recreate, .done = on_old_image_inspected};
    recreate_end(recreate);
    recreate->look = look;
    recreate->hash[0] = recreate->manifest[0] = '\0';
    docker_send(recreate->docker, &recreate->call, &request, "/images/%s/json",
                look->seen.previous.image);
}

void recreate_end(struct recreate *recreate)
{
    docker_cancel(&recreate->call);
    errand_cancel(&recreate->errand);
    json_decref(recreate->image);
    recreate->image = NULL;
}
