#include "sim/devnet/devnet.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/option.h"
#include "sim/devnet/internal.h"

int devnet_fail(const struct fault *fault)
{
    fflush(stdout);
    fprintf(stderr, "stagger devnet: %s\n", fault->text);
    return 1;
}

static int process_main(const struct devnet_options *options, const struct devnet_dir *dir)
{
    struct fault fault;
    bool held;
    uint32_t process = options->process;
    if (process != DEVNET_CHAIN && process >= devnet_count_nodes(dir))
        return fault_set(&fault, "there is no node %u", process), devnet_fail(&fault);
    if (!devnet_lock_take(dir, process, &held, &fault))
        return devnet_fail(&fault);
    if (process == DEVNET_CHAIN)
        return devnet_chain_main(dir);
    char home[DEVNET_PATH_MAX];
    const char *info = options->text[OPTION_HOME];
    (void)devnet_node_file(dir, process, "", home);
    return devnet_node_start(dir,
                             &(struct devnet_node){.number = process,
                                                   .port = devnet_node_port(dir, process),
                                                   .home = home,
                                                   .info = info ? info : home,
                                                   .software = options->text[OPTION_SOFTWARE]});
}

static int dir_use(const struct devnet_options *options)
{
    struct devnet_dir dir;
    struct fault fault;
    if (!devnet_dir_open(options->text[OPTION_DIR], &dir, &fault))
        return devnet_fail(&fault);
    int status = 0;
    if (options->action == DEVNET_RUN)
        status = process_main(options, &dir);
    else if (options->action == DEVNET_PROGRAM)
        status = devnet_program_write(&dir, options->file, options->text[OPTION_SOFTWARE]);
    else
        status = devnet_hand(options, &dir);
    devnet_dir_close(&dir);
    return status;
}

int devnet_main(int argc, char **argv)
{
    struct devnet_options options;
    struct fault fault;
    if (argc > 3 && strcmp(argv[1], "program-main") == 0)
        return devnet_program_main(argc - 2, argv + 2);
    if (!devnet_options_read(argc, argv, &options, &fault))
        return devnet_fail(&fault);
    if (options.action == DEVNET_UP)
        return devnet_supervise(&options);
    if (options.action != DEVNET_HELP)
        return dir_use(&options);
    devnet_usage(stdout, option_wants_full_help(argc, argv));
    return fflush(stdout) == 0 && !ferror(stdout) ? 0 : 1;
}
