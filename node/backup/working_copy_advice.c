/* Builds the steps that show and undo a change of the node's settings (working_copy.h). */
#include <string.h>
#include <unistd.h>

#include "node/backup/working_copy.h"
#include "proto/base/shown.h"

constexpr size_t NAMES_MAX = (VITALS_FILES_MAX + 1) * (VITALS_FILE_NAME_MAX + 5);

static void add_own_path(struct shell_line *line, const struct working_source *source,
                         const char *folder, const char *name)
{
    char path[PATH_MAX];
    shell_add_word(line, text_fit(path, sizeof path, "%s/" WORKING_COPY_FOLDER "/%s%s", source->dir,
                                  folder, name));
}

static void add_number(struct shell_line *line, const char *option, unsigned number, bool is_octal)
{
    char word[32];
    shell_add_word(line, text_fit(word, sizeof word, is_octal ? "%s%o" : "%s%u", option, number));
}

static void append_name(char names[NAMES_MAX], const char *name)
{
    const size_t used = strlen(names);
    text_fit(names + used, NAMES_MAX - used, "%s%s", used > 0 ? " and " : "", name);
}

static struct shell_line make_diff_command(const struct working_source *source,
                                           const struct working_difference *difference)
{
    struct shell_line line = SHELL_LINE("diff", "-uN");
    char path[PATH_MAX];
    const char *first = difference->files[0].name;
    if (difference->file_count == 1) {
        add_own_path(&line, source, "config/", first);
        shell_add_word(&line, text_fit(path, sizeof path, "%s/config/%s", source->home, first));
        return line;
    }
    shell_add_word(&line, text_fit(path, sizeof path, "--to-file=%s/config", source->home));
    for (uint32_t i = 0; i < difference->file_count; i++)
        add_own_path(&line, source, "config/", difference->files[i].name);
    return line;
}

/* Returns the command that installs the `chosen` files, which are all like this one. A folder of the
 * agent's user can have a link to a file of root's, so root then works as that user. The `install`
 * of Ubuntu 26.04 takes no number as an owner, so `chown` sets that. */
static struct shell_line make_install_command(const struct working_source *source,
                                              const struct working_difference *difference,
                                              const struct working_change *like, uint32_t chosen)
{
    struct shell_line line = {};
    char word[PATH_MAX];
    if (difference->is_agents_folder) {
        shell_add_word(&line, "setpriv");
        add_number(&line, "--reuid=", geteuid(), false);
        add_number(&line, "--regid=", getegid(), false);
        shell_add_word(&line, "--keep-groups");
    }
    shell_add_word(&line, "install");
    shell_add_word(&line, "--backup=numbered");
    add_number(&line, "-m", like->mode, true);
    for (uint32_t i = 0; i < difference->file_count; i++)
        if (chosen >> i & 1)
            add_own_path(&line, source, "put-back/", difference->files[i].name);
    shell_add_word(&line, text_fit(word, sizeof word, "%s/config", source->home));
    if (difference->is_agents_folder || (like->uid == 0 && like->gid == 0))
        return line;
    shell_add_and(&line);
    shell_add_word(&line, "chown");
    shell_add_word(&line, "-h");
    shell_add_word(&line, text_fit(word, sizeof word, "%u:%u", like->uid, like->gid));
    for (uint32_t i = 0; i < difference->file_count; i++)
        if (chosen >> i & 1)
            shell_add_word(&line, text_fit(word, sizeof word, "%s/config/%s", source->home,
                                           difference->files[i].name));
    return line;
}

static bool have_same_rights(const struct working_change *one, const struct working_change *other)
{
    return one->uid == other->uid && one->gid == other->gid && one->mode == other->mode;
}

/* Adds one command for all files that have the same owner and mode, if its length allows that. */
static void advise_putting_back(const struct working_source *source,
                                const struct working_difference *difference, bool is_conditional,
                                struct problem *problem)
{
    uint32_t done = 0;
    for (uint32_t first = 0; first < difference->file_count; first++) {
        const struct working_change *like = &difference->files[first];
        if (!like->is_merged || (done >> first & 1))
            continue;
        uint32_t chosen = 0;
        char names[NAMES_MAX] = "";
        for (uint32_t i = first; i < difference->file_count; i++) {
            const struct working_change *file = &difference->files[i];
            if ((done >> i & 1) || !file->is_merged || !have_same_rights(like, file))
                continue;
            if (chosen &&
                make_install_command(source, difference, like, chosen | 1u << i).is_spoiled)
                continue;
            chosen |= 1u << i;
            append_name(names, file->name);
        }
        done |= chosen;
        const struct shell_line line = make_install_command(source, difference, like, chosen);
        problem_advise(problem, advice_withhold_if(
                                    is_conditional,
                                    advice_offer(line,
                                                 "correct it, or put the working %s back, which "
                                                 "keeps yours as NAME.~N~",
                                                 names)));
    }
}

/* `cp` writes into the file that exists, and so keeps the agent's right to read it. */
static struct shell_line make_agent_file_command(const struct working_source *source)
{
    char edited[PATH_MAX];
    text_fit(edited, sizeof edited, "%s.edited", source->agent_file);
    struct shell_line line = SHELL_LINE("cp", "-pb", source->agent_file, edited);
    shell_add_and(&line);
    shell_add_word(&line, "cp");
    add_own_path(&line, source, "put-back", strrchr(source->agent_file, '/'));
    shell_add_word(&line, source->agent_file);
    return line;
}

static void advise_on_arguments(const struct working_source *source,
                                const struct working_difference *difference, bool is_conditional,
                                struct problem *problem)
{
    struct shell_line diff = SHELL_LINE("diff", "-u");
    add_own_path(&diff, source, "", "arguments");
    add_own_path(&diff, source, "", "present-arguments");
    if (difference->is_agent_file_back)
        return;
    problem_advise(problem, advice_mention(diff, "see how its arguments differ"));
    if (difference->is_agent_file_merged)
        problem_advise(problem,
                       advice_withhold_if(is_conditional,
                                          advice_offer(make_agent_file_command(source),
                                                       "correct process.args, or put the working "
                                                       "ones back")));
}

struct advice working_copy_advise_by_hand(const struct working_difference *difference)
{
    const struct config_keys *keys = &difference->staying;
    if (!*keys->names)
        return ADVICE_NONE;
    return advice_say("check %s by hand, which has changed since the node last worked%s",
                      keys->names,
                      keys->has_signer ? "; with an old signer's line, two nodes could sign" : "");
}

void working_copy_advise(const struct working_source *source,
                         const struct working_difference *difference, bool is_conditional,
                         struct problem *problem)
{
    char names[NAMES_MAX] = "";
    for (uint32_t i = 0; i < difference->file_count; i++)
        append_name(names, difference->files[i].name);
    if (difference->have_arguments_changed)
        append_name(names, "its arguments");
    if (!*names)
        return;
    problem_explain(problem, "changed since it last worked: %s", names);
    if (difference->file_count > 0)
        problem_advise(problem,
                       advice_mention(make_diff_command(source, difference), "see the difference"));
    /* A supervisor starts the node as soon as a file is back, so the signer is checked before. */
    problem_advise(problem, working_copy_advise_by_hand(difference));
    advise_putting_back(source, difference, is_conditional, problem);
    if (difference->have_arguments_changed)
        advise_on_arguments(source, difference, is_conditional, problem);
}
