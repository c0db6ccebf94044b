#include "node/home/left_lines.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/node_options.h"
#include "node/home/config_edit.h"
#include "proto/base/node_config.h"
#include "proto/base/shown.h"

struct left_line {
    const char *key, *value;
};

static const struct left_line check = {"consensus.double_sign_check_height",
                                       NODE_OPTIONS_AGENTS_CHECK};
static const struct left_line listening = {"priv_validator_state_file", NODE_OPTIONS_AGENTS_STATE};

/* Returns where the mark of this line ends in the text, or nullptr if the text lacks the line. */
static const char *find_mark_end(const char *text, struct left_line line)
{
    return node_options_skip_mark(node_config_find(text, line.key), line.value, NODE_OPTIONS_MARK);
}

static const char *name_state(const char *home, char path[PATH_MAX])
{
    return text_fit(path, PATH_MAX, "%s/" NODE_OPTIONS_LISTENING_FILE, home);
}

struct left_lines left_lines_find(const char *home)
{
    char path[PATH_MAX];
    struct config_file file;
    struct left_lines found = {.has_state = access(name_state(home, path), F_OK) == 0};
    if (config_file_read(home, "config.toml", &file, nullptr)) {
        found.has_check = find_mark_end(file.text, check) != nullptr;
        found.has_listening = find_mark_end(file.text, listening) != nullptr;
    }
    free(file.text);
    return found;
}

static bool restore_line(const char *home, struct left_line line, struct fault *fault)
{
    struct config_file file;
    const bool is_read = config_file_read(home, "config.toml", &file, nullptr);
    const char *end = is_read ? find_mark_end(file.text, line) : nullptr, *start = end;
    bool is_restored = true;
    if (end) {
        while (start > file.text && start[-1] != '\n')
            start--;
        end += *end != '\0'; /* a blank, or the end of a line that was added */
        is_restored = config_file_replace(&file, (size_t)(start - file.text),
                                          (size_t)(end - file.text), "", fault);
    }
    free(file.text);
    return is_restored;
}

/* A node exits if the state that its settings name is missing. */
static void remove_unnamed_state(const char *home)
{
    char path[PATH_MAX];
    struct config_file file;
    if (config_file_read(home, "config.toml", &file, nullptr) &&
        !strstr(file.text, NODE_OPTIONS_LISTENING_FILE))
        (void)unlink(name_state(home, path));
    free(file.text);
}

bool left_lines_restore(const char *home, struct fault *fault)
{
    if (!restore_line(home, listening, fault) || !restore_line(home, check, fault))
        return false;
    remove_unnamed_state(home);
    return true;
}

const char *left_lines_find_original(const char *line)
{
    const char *mark = strstr(line, NODE_OPTIONS_MARK);
    return mark ? mark + strlen(NODE_OPTIONS_MARK) : line;
}
