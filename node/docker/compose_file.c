#include "node/docker/compose_file.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/filter.h"
#include "node/base/json_value.h"
#include "node/base/rights.h"
#include "node/docker/docker.h"

#define ANSWER_MS 10000
#define CONFIG_MAX ((size_t)1 << 20)
#define LABEL "com.docker.compose."

/* Prints the project as JSON. Its own variables have lower-case names that it does not export, so
 * Compose does not substitute them. */
static const char script[] =
    "set -f\n"
    "option=$1 project=$2 folder=$3 files=$4 variables=$5\n"
    "set -- --project-name \"$project\" --project-directory \"$folder\"\n"
    "IFS=,\n"
    "for file in $files; do set -- \"$@\" --file \"$file\"; done\n"
    "for file in $variables; do set -- \"$@\" --env-file \"$file\"; done\n"
    "cd \"$folder\" 2>/dev/null && exec docker compose \"$@\" config --format json "
    "$option 2>/dev/null\n";

/* Writes the image that `docker compose config OPTION` shows for the service in these labels, or
 * "". */
static void ask_for_image(const char *socket, const json_t *labels, const char *option,
                          int64_t patience_ms, char image[DOCKER_IMAGE_MAX])
{
    static const char *const names[] = {LABEL "project", LABEL "project.working_dir",
                                        LABEL "project.config_files",
                                        LABEL "project.environment_file"};
    char host[DOCKER_SOCKET_MAX + 32];
    const char *words[12] = {"env", host, "sh", "-c", script, "sh", option};
    snprintf(host, sizeof host, "DOCKER_HOST=unix://%s", socket);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        words[7 + i] = in_text(labels, names[i]);
    struct filter filter = {.argv = (char *const *)words,
                            .timeout_ms = patience_ms,
                            .output = malloc(CONFIG_MAX),
                            .room = CONFIG_MAX};
    struct fault unused;
    assert(filter.output);
    json_t *project = filter_run(&filter, &unused)
                          ? json_loadb(filter.output, filter.output_size, 0, NULL)
                          : NULL;
    const json_t *service =
        json_object_get(json_object_get(project, "services"), in_text(labels, LABEL "service"));
    snprintf(image, DOCKER_IMAGE_MAX, "%s", in_text(service, "image"));
    json_decref(project);
    free(filter.output);
}

static const json_t *get_labels(const json_t *container)
{
    return json_object_get(json_object_get(container, "Config"), "Labels");
}

bool compose_file_find(const json_t *container, struct compose_file *file)
{
    *file = (struct compose_file){.override = compose_override_find(container, "")};
    snprintf(file->running, sizeof file->running, "%s",
             in_text(json_object_get(container, "Config"), "Image"));
    return *in_text(get_labels(container), LABEL "project") != '\0';
}

void compose_file_read(const char *socket, const json_t *container, struct compose_file *file)
{
    RIGHTS_AS(0);
    json_auto_t *labels = json_deep_copy(get_labels(container));
    const char *files = in_text(labels, LABEL "project.config_files");
    /* The label has the override file only after the next `up` that replaces the container. */
    if (file->override.state == COMPOSE_OVERRIDE_OURS && !strchr(files, ','))
        json_set(labels, LABEL "project.config_files",
                 json_sprintf("%s,%s", files, file->override.path));
    ask_for_image(socket, labels, "", ANSWER_MS, file->written);
    if (*file->written)
        ask_for_image(socket, labels, "--no-interpolate", ANSWER_MS, file->unexpanded);
}

void compose_file_read_unexpanded(const char *socket, const json_t *container, int64_t patience_ms,
                                  struct compose_file *file)
{
    RIGHTS_AS(0);
    ask_for_image(socket, get_labels(container), "--no-interpolate", patience_ms, file->unexpanded);
}
