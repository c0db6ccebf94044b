#include "node/docker/compose.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "node/base/filter.h"
#include "node/base/rights.h"

#define FIND_MS 10000
#define CONTAINER "container "

/* The script that replaces a service's container. Its first run for a plan records the previous
 * image; if that tag has moved by the time of a restore, it is pointed back. The script's variables
 * must not be environment variables, which Compose substitutes into its files. The step `look`
 * reads those files too, long before the turn: if they no longer list the service, our override
 * file alone would define an empty one. */
static const char script[] =
    "exec 2>&1\n"
    "set -ef\n"
    "name=$0 image=$1 version=$2 step=$3 own=$4\n"
    "shift 4\n"
    "ask() { docker inspect --type container --format \"$1\" \"$name\"; }\n"
    "label() { ask \"{{index .Config.Labels \\\"com.docker.compose.$1\\\"}}\"; }\n"
    /* Compose 1 names a file as it was typed, in or above the project's folder. */
    "locate() { at=$(label project.working_dir); [ -e \"$at/$1\" ] || set -- \"${1##*/}\"; "
    "printf %s \"$at/$1\"; }\n"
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
    "    case $file in /*) ;; *) file=$(locate \"$file\") ;; esac\n"
    "    case $file in */${own##*/}) ;; *) set -- \"$@\" --file \"$file\" ;; esac\n"
    "done\n"
    "for file in $variables; do\n"
    "    case $file in /*) ;; *) file=$(locate \"$file\") ;; esac\n"
    "    set -- \"$@\" --env-file \"$file\"\n"
    "done\n"
    "docker compose \"$@\" config --quiet \"$service\"\n"
    "[ \"$step\" != look ] || exit 0\n"
    "[ -s \"$own.before\" ] || { ask '{{.Config.Image}} {{.Image}}' >\"$own.new\"; "
    "mv \"$own.new\" \"$own.before\"; }\n"
    "printf '{\"services\":{\"%s\":{\"image\":\"%s\"}}}' \"$service\" \"$image\" >\"$own\"\n"
    "docker compose \"$@\" --file \"$own\" up --detach --no-deps \"$service\"\n";

bool compose_is_install_method(const char *way)
{
    return strncmp(way, CONTAINER, strlen(CONTAINER)) == 0;
}

static const char *get_container_name(const struct compose *service)
{
    return service->way + strlen(CONTAINER);
}

void compose_add_command(const struct compose *service, const char *step, struct argv *words)
{
    const char *const first[] = {
        "sh", "-c", script, get_container_name(service), service->image, service->version, step};
    for (size_t i = 0; i < sizeof first / sizeof *first; i++)
        argv_add(words, "%s", first[i]);
    argv_add(words, "%s/%s.json", service->dir, get_container_name(service));
    for (char *const *word = service->build; word && *word; word++)
        argv_add(words, "%s", *word);
}

bool compose_check_container(const char *way, const char *socket, struct fault *fault)
{
    RIGHTS_AS(0);
    const struct compose service = {way, "", "", "", NULL};
    char output[1000], *line = output;
    struct argv words = {.count = 0};
    argv_add(&words, "env");
    argv_add(&words, "DOCKER_HOST=unix://%s", socket);
    compose_add_command(&service, "find", &words);
    struct filter filter = {.argv = words.list,
                            .input = "",
                            .timeout_ms = FIND_MS,
                            .output = output,
                            .room = sizeof output - 1};
    if (filter_run(&filter, fault))
        return true;
    for (output[filter.output_size] = '\0'; strchr(line, '\n') && strchr(line, '\n')[1];)
        line = strchr(line, '\n') + 1;
    line[strcspn(line, "\n")] = '\0';
    if (*line)
        (void)fault_set(fault, "%.300s", line);
    return false;
}

void compose_forget_previous_image(const struct compose *service)
{
    RIGHTS_OF_AGENT(service->dir);
    char path[COMPOSE_PATH_MAX];
    snprintf(path, sizeof path, "%s/%s.json.before", service->dir, get_container_name(service));
    (void)unlink(path);
}
