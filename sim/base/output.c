/* Opens a run's output files under temporary names, and renames them when they are complete. */
#include "sim/base/output.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

bool output_same(const char *a, const char *b)
{
    struct stat first, second;
    return a[0] && b[0] && stat(a, &first) == 0 && stat(b, &second) == 0 &&
           first.st_dev == second.st_dev && first.st_ino == second.st_ino &&
           !S_ISCHR(first.st_mode);
}

/* Returns whether the path is missing or is a writable regular file. A file that must not be
 * written is not replaced either. */
static bool can_replace_by_rename(const char *path)
{
    struct stat status;
    if (lstat(path, &status) != 0)
        return errno == ENOENT;
    return S_ISREG(status.st_mode) && access(path, W_OK) == 0;
}

/* Opens one output: under its temporary name if possible, otherwise in place. Does nothing if it
 * has no path. */
static bool open_output(struct output *output, char error[INPUT_ERROR_MAX])
{
    if (output->path[0] == '\0')
        return true;
    if (strcmp(output->path, "-") == 0) {
        output->file = stdout;
        return true;
    }
    if (can_replace_by_rename(output->path) && strlen(output->path) < OUTPUT_PATH_MAX) {
        snprintf(output->part, sizeof output->part, "%s.part", output->path);
        output->file = fopen(output->part, "w");
    }
    if (!output->file) {
        output->part[0] = '\0';
        output->file = fopen(output->path, "w");
    }
    return output->file ||
           input_fail(error, "--%s: %.200s: cannot be written: %s; name a file that can be written",
                      output->option, output->path, strerror(errno));
}

/* Closes one output. Its temporary file gets the final name if the run is complete and all was
 * written, and is deleted otherwise. Fails only if a complete output could not be written. */
static bool close_output(struct output *output, bool complete, char error[INPUT_ERROR_MAX])
{
    if (!output->file)
        return true;
    bool ok = !ferror(output->file);
    errno = 0;
    ok = (output->file == stdout ? fflush(stdout) : fclose(output->file)) == 0 && ok;
    output->file = NULL;
    complete = complete && !output->unused;
    if (ok && complete && output->part[0])
        ok = rename(output->part, output->path) == 0;
    if (output->part[0] && !(ok && complete))
        unlink(output->part);
    return ok || !complete ||
           input_fail(error, "--%s: %.200s: could not be written in full%s%s; " OUTPUT_REMEDY,
                      output->option, output->path, errno ? ": " : "",
                      errno ? strerror(errno) : "");
}

bool outputs_open(struct output *outputs, size_t count, char error[INPUT_ERROR_MAX])
{
    for (size_t i = 0; i < count; i++) {
        if (!open_output(&outputs[i], error))
            return false;
        for (size_t j = 0; j < i; j++)
            if (output_same(outputs[i].path, outputs[j].path) ||
                output_same(outputs[i].part, outputs[j].part))
                return input_fail(error, "--%s and --%s would both write '%.200s'; name two files",
                                  outputs[j].option, outputs[i].option, outputs[i].path);
    }
    return true;
}

bool outputs_close(struct output *outputs, size_t count, bool complete, char error[INPUT_ERROR_MAX])
{
    bool ok = true;
    for (size_t i = 0; i < count; i++)
        ok = close_output(&outputs[i], complete, error) && ok;
    return ok;
}
