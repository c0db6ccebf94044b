#include "node/runtime/compose.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "node/base/filter.h"
#include "node/base/rights.h"

#define FIND_MS 10000
#define CONTAINER "container "

/* The first run for a plan notes the image of before; a tag that means another one by then is led back to it. No variable of ours is one
 * one of the environment, which Compose puts into its files. They are read by the step `look` too, long before the turn. Where those no longer name the service, ours alone would make an empty one of it. */
static const char script[] =
    "exec 2>&1\n"
    "set -ef\n"
    "name=$0 image=$1 version=$2 step=$3 own=$4\n"
    "shift 4\n"
    "ask() { docker inspect --type container --format \"$1\" \"$name\"; }\n"
    "label() { ask \"{{index .Config.Labels \\\"com.docker.compose.$1\\\"}}\"; }\n"
    "service=$(label service)\n"
    "[ -n \"$service\" ] || { echo \"$name is not a container of Docker Compose: set a command for "
    "it\"; exit 1; }\n"
    "[ \"$step\" != find ] || exit 0\n"
    "if [ \"$step\" = restore ]; then\n"
    "    [ -s \"$own.before\" ] || exit 0\n"
    "    read -r image id <\"$own.before\"\n"
    "    docker tag \"$id\" \"$image\" || true\n"
    "elif [ -z \"$image\" ]; then\n"
    "    image=$(ask '{{.Config.Image}}')\n"
    "    image=${image%%@*}\n"
    "    case ${image##*/} in *:*) image=${image%:*} ;; esac\n"
    "    image=$image:$(printf %s \"$version\" | LC_ALL=C tr -c A-Za-z0-9_.- -)\n"
    "fi\n"
    "if docker image inspect \"$image\" >/dev/null 2>&1; then :\n"
    "elif [ $# = 0 ]; then docker pull --quiet \"$image\"\n"
    "else \"$@\" --docker-upgrades=\"${image%:*}\" --name=\"${image##*:}\"\n"
    "fi\n"
    "files=$(label project.config_files) variables=$(label project.environment_file)\n"
    "set -- --project-name \"$(label project)\" --project-directory \"$(label "
    "project.working_dir)\"\n"
    "IFS=,\n"
    "for file in $files; do\n"
    "    case $file in */${own##*/}) ;; *) set -- \"$@\" --file \"$file\" ;; esac\n"
    "done\n"
    "for file in $variables; do set -- \"$@\" --env-file \"$file\"; done\n"
    "docker compose \"$@\" config --quiet \"$service\"\n"
    "[ \"$step\" != look ] || exit 0\n"
    "[ -s \"$own.before\" ] || { ask '{{.Config.Image}} {{.Image}}' >\"$own.new\"; "
    "mv \"$own.new\" \"$own.before\"; }\n"
    "printf '{\"services\":{\"%s\":{\"image\":\"%s\"}}}' \"$service\" \"$image\" >\"$own\"\n"
    "docker compose \"$@\" --file \"$own\" up --detach --no-deps \"$service\"\n";

bool compose_does(const char *way)
{
    return strncmp(way, CONTAINER, strlen(CONTAINER)) == 0;
}

static const char *name_of(const struct compose *service)
{
    return service->way + strlen(CONTAINER);
}

void compose_command(const struct compose *service, const char *step, struct argv *words)
{
    const char *const first[] = {
        "sh", "-c", script, name_of(service), service->image, service->version, step};
    for (size_t i = 0; i < sizeof first / sizeof *first; i++)
        argv_add(words, "%s", first[i]);
    argv_add(words, "%s/%s.json", service->dir, name_of(service));
    for (char *const *word = service->build; word && *word; word++)
        argv_add(words, "%s", *word);
}

bool compose_find(const char *way, const char *socket, struct fault *fault)
{
    RIGHTS_AS(0);
    const struct compose service = {way, "", "", "", NULL};
    char said[1000], *line = said;
    struct argv words = {.count = 0};
    argv_add(&words, "env");
    argv_add(&words, "DOCKER_HOST=unix://%s", socket);
    compose_command(&service, "find", &words);
    struct filter filter = {.argv = words.list,
                            .input = "",
                            .timeout_ms = FIND_MS,
                            .output = said,
                            .room = sizeof said - 1};
    if (filter_run(&filter, fault))
        return true;
    for (said[filter.output_size] = '\0'; strchr(line, '\n') && strchr(line, '\n')[1];)
        line = strchr(line, '\n') + 1;
    line[strcspn(line, "\n")] = '\0';
    if (*line)
        (void)fault_set(fault, "%.300s", line);
    return false;
}

void compose_forget(const struct compose *service)
{
    RIGHTS_OF_AGENT(service->dir);
    char path[COMPOSE_PATH_MAX];
    snprintf(path, sizeof path, "%s/%s.json.before", service->dir, name_of(service));
    (void)unlink(path);
}
