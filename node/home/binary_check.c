#include "node/home/binary_check.h"

#include <assert.h>
#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/filter.h"
#include "node/base/marked.h"
#include "node/base/launch.h"
#include "node/base/node_options.h"
#include "node/base/phrase.h"
#include "node/settings/settings.h"
#include "proto/base/shown.h"
#include "proto/base/stranger.h"

#define HELP_MS 10000
#define SETTINGS_MS 3000 /* the agent's loop waits for each of three answers */
#define HELP_MAX ((size_t)1 << 18)
#define ARGS_MAX 100
#define NOT_RUN 126 /* from this exit status on, the shell could not run it, or it was killed */
#define FLAG_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."
#define PIECE 65536
#define OVERLAP 64
#define HEAD 20 /* up to the machine in an ELF header */

/* Reads the first bytes of a file, and fills the rest of `head` with zeros. */
static bool read_file_header(const char *path, unsigned char head[HEAD], struct fault *fault)
{
    memset(head, 0, HEAD);
    int OPENED fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ssize_t size = fd < 0 ? -1 : read(fd, head, HEAD);
    return size > 0 || fault_set(fault, "%s", size == 0 ? "it is empty" : strerror(errno));
}

/* Returns whether an ELF header has the class, byte order and machine of our own binary, which is
 * known to run here. */
static bool has_our_architecture(const unsigned char head[HEAD])
{
    unsigned char ours[HEAD];
    return !read_file_header("/proc/self/exe", ours, NULL) ||
           (head[EI_CLASS] == ours[EI_CLASS] && head[EI_DATA] == ours[EI_DATA] &&
            memcmp(head + EI_NIDENT + 2, ours + EI_NIDENT + 2, 2) == 0);
}

/* Returns what a file with these first bytes is, or NULL if it can run here. */
static const char *name_wrong_format(const unsigned char head[HEAD])
{
    if (memcmp(head, "#!", 2) == 0)
        return NULL;
    if (memcmp(head, ELFMAG, SELFMAG) != 0)
        return *head == '<' ? "a web page, no program" : "no program";
    return has_our_architecture(head) ? NULL : "a program for a different processor";
}

bool binary_check_format(const char *path, struct fault *fault)
{
    unsigned char head[HEAD];
    if (!read_file_header(path, head, fault))
        return fault_within(fault, path);
    const char *format = name_wrong_format(head);
    return !format || fault_set(fault, "%s: is %s", text_brief(path).text, format);
}

bool binary_check_draft_format(const char *path, struct fault *fault)
{
    unsigned char head[HEAD];
    if (!read_file_header(path, head, fault))
        return false;
    const char *format = name_wrong_format(head);
    return !format || fault_set(fault, "it is %s", format);
}

bool binary_is_cut_short(const char *path)
{
    Elf64_Ehdr head;
    Elf64_Phdr part;
    struct stat about;
    int OPENED fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 || fstat(fd, &about) != 0 || read(fd, &head, sizeof head) != sizeof head ||
        memcmp(head.e_ident, ELFMAG, SELFMAG) != 0 || head.e_ident[EI_CLASS] != ELFCLASS64 ||
        head.e_phentsize != sizeof part)
        return false;
    uint64_t size = (uint64_t)about.st_size;
    for (uint64_t i = 0; i < head.e_phnum; i++) {
        if (head.e_phoff > size ||
            pread(fd, &part, sizeof part, (off_t)(head.e_phoff + i * sizeof part)) != sizeof part)
            return true;
        if (part.p_type == PT_LOAD && part.p_filesz > 0 &&
            (part.p_filesz > size || part.p_offset > size - part.p_filesz))
            return true;
    }
    return false;
}

/* The file is read in pieces that overlap, so that a word on the border of two is found too. */
bool binary_lacks_command(const char *path, const char *command)
{
    static const char cobra[] = "unknown command %q for %q";
    char piece[PIECE];
    bool has_cobra = false;
    ssize_t size = sizeof piece;
    int OPENED fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    assert(strlen(command) <= OVERLAP);
    for (off_t at = 0; size == sizeof piece; at += PIECE - OVERLAP) {
        size = pread(fd, piece, sizeof piece, at);
        if (size < 0 || memmem(piece, (size_t)size, command, strlen(command)))
            return false;
        has_cobra = has_cobra || memmem(piece, (size_t)size, cobra, strlen(cobra));
    }
    return has_cobra;
}

/* --- the binary's help --- */

/* The binary is asked about a command in this home. That first gets copies of the settings in
 * `original`, unless that is "". */
struct help_question {
    const char *path, *command, *home, *original;
};

/* The first answer, for a command that asks the same again. */
static struct {
    bool is_wanted;
    char question[3 * PATH_MAX];
    long status;
    char *text;
} shared_help;

/* Returns the binary's exit status, or -1 if it has not ended in time. `text` gets its output. */
static long run_help(const struct help_question *question, int64_t timeout_ms, char *text)
{
    static const char script[] =
        "for name in ${3:+config.toml app.toml client.toml}; do "
        "[ -f \"$3/config/$name\" ] || continue; mkdir -p \"$2/config\" && "
        "head -c 4194304 \"$3/config/$name\" >\"$2/config/$name\" || exit; done 2>/dev/null; "
        "\"$0\" help \"$1\" --home \"$2\" 2>&1; printf '\\n%d' $?";
    const char *argv[] = {
        "/bin/sh",          "-c", script, question->path, question->command, question->home,
        question->original, NULL};
    struct filter filter = {
        .argv = (char *const *)argv, .timeout_ms = timeout_ms, .output = text, .room = HELP_MAX};
    bool has_ended = filter_run(&filter, NULL);
    text[filter.output_size] = '\0';
    char *last = has_ended ? strrchr(text, '\n') : NULL;
    if (!last)
        return -1;
    *last = '\0';
    return strtol(last + 1, NULL, 10);
}

static long recall_or_run_help(const struct help_question *question, int64_t timeout_ms, char *text)
{
    char asked[sizeof shared_help.question];
    text_fit(asked, sizeof asked, "%u\n%s\n%s\n%s", (unsigned)geteuid(), question->path,
             question->command, question->home);
    if (shared_help.text && strcmp(asked, shared_help.question) == 0) {
        snprintf(text, HELP_MAX + 1, "%s", shared_help.text);
        return shared_help.status;
    }
    long status = run_help(question, timeout_ms, text);
    if (shared_help.is_wanted && !shared_help.text && status >= 0) {
        memcpy(shared_help.question, asked, sizeof asked);
        shared_help.status = status;
        shared_help.text = strdup(text);
    }
    return status;
}

void binary_check_share_help(void)
{
    shared_help.is_wanted = true;
}

/* --- the node's command --- */

/* Checks that the binary accepts the flags in `words`. `text` holds its help, and is overwritten. A
 * flag that the help omits might be hidden, so the binary is then run with the flags and --help. */
static bool check_flags_known(const char *path, char *const *words, char *text, int64_t timeout_ms,
                              struct fault *fault)
{
    static const char script[] = "\"$0\" \"$@\" --help 2>&1; :";
    const char *argv[ARGS_MAX + 5] = {"/bin/sh", "-c", script, path};
    struct filter filter = {
        .argv = (char *const *)argv, .timeout_ms = timeout_ms, .output = text, .room = HELP_MAX};
    bool listed = true;
    size_t count = 0;
    for (; words[count] && count < ARGS_MAX; count++) {
        char flag[64];
        size_t length = strcspn(words[count], "=");
        snprintf(flag, sizeof flag, "%.*s ", (int)length, words[count]);
        listed = listed && (strncmp(flag, "--", 2) != 0 || strstr(text, flag));
        argv[4 + count] = words[count];
    }
    if (listed || words[count] || !strstr(text, "\nFlags:"))
        return true;
    memset(text, 0, HELP_MAX);
    const char *found =
        filter_run(&filter, NULL) ? phrase_find_end(text, PHRASE_UNKNOWN_FLAG) : NULL;
    return !found || fault_set(fault, "%s does not know `%.*s`", text_brief(path).text,
                               *found == '-' ? (int)strspn(found, FLAG_LETTERS) : 0, found);
}

/* Checks that a --home in `words` is the folder `home`, to which backups and upgrades apply. */
static bool check_home_flag(const char *home, char *const *words, struct fault *fault)
{
    char told[NODE_CONFIG_VALUE_MAX];
    return !node_options_find_in_command(NULL, words, NULL, "home", told) || *told != '/' ||
           access(home, F_OK) != 0 || disk_same(told, home) ||
           fault_set(fault, "the node would use %.200s, and process.home is %.200s", told, home);
}

bool binary_check_start_args(const char *path, const char *home, const char *args,
                             struct fault *fault)
{
    char **words = settings_words(args, NULL);
    bool good = !words || check_home_flag(home, words, fault);
    free(words);
    return good && binary_check_runs(path, home, args, HELP_MS, fault);
}

bool binary_check_runs(const char *path, const char *home, const char *args, int64_t timeout_ms,
                       struct fault *fault)
{
    char **words = settings_words(args, NULL), *text = calloc(1, HELP_MAX + 1);
    const struct help_question question = {path, words ? *words : NULL, home, ""};
    bool good = !words || !*words || words[1] || !strstr(*words, " -") ||
                fault_set(fault, "the node would get all of its arguments as one word: remove the "
                                 "quotation marks around them");
    assert(text);
    if (good && words && *words && words[1] && strcmp(words[0], "run") == 0 &&
        strcmp(words[1], "start") == 0 && strcmp(launch_base_name(path), "cosmovisor") != 0)
        good =
            fault_set(fault, "`run` is cosmovisor's command, and the agent starts the node itself: "
                             "begin with `start`");
    bool has_command = good && words && *words && **words != '-';
    long status = has_command ? recall_or_run_help(&question, timeout_ms, text) : -1;
    if (status >= 0) {
        if (status >= NOT_RUN) {
            text[strcspn(text, "\n")] = '\0';
            stranger_disarm_text(text);
            good = fault_set(fault, "%s does not run here: %s", text_brief(path).text, text);
        } else if (phrase_is_in(text, PHRASE_UNKNOWN_HELP_TOPIC)) {
            good = fault_set(fault, "%s has no command `%.50s`", text_brief(path).text, *words);
        } else {
            good = check_flags_known(path, words, text, timeout_ms, fault);
        }
    }
    free(text);
    free(words);
    return good;
}

/* --- the node's settings --- */

enum answer { ANSWER_NONE, ANSWER_ACCEPTS, ANSWER_REFUSES };

static enum answer ask_for_help(const char *path, const char *command, const char *home,
                                const char *original, char *text)
{
    const struct help_question question = {path, command, home, original};
    long status = recall_or_run_help(&question, SETTINGS_MS, text);
    if (status < 0 || status >= NOT_RUN)
        return ANSWER_NONE;
    return status == 0 ? ANSWER_ACCEPTS : ANSWER_REFUSES;
}

/* Returns whether the binary refuses a scratch home with copies of the settings, and accepts an
 * empty one. Then nothing but those settings is to blame. */
static bool refuses_only_copies(const char *path, const char *command, const char *home, char *text)
{
    char folder[PATH_MAX], empty[PATH_MAX], copied[PATH_MAX];
    const char *place = getenv("TMPDIR");
    text_fit(folder, sizeof folder, "%s/stagger-settings-XXXXXX",
             place && *place == '/' ? place : "/tmp");
    if (!mkdtemp(folder))
        return false;
    text_fit(empty, sizeof empty, "%s/empty", folder);
    text_fit(copied, sizeof copied, "%s/copied", folder);
    int OPENED made = disk_folder(folder, NULL);
    bool refuses = marked_write(made, "scratch", folder, NULL) && mkdir(empty, S_IRWXU) == 0 &&
                   mkdir(copied, S_IRWXU) == 0 &&
                   ask_for_help(path, command, empty, "", text) == ANSWER_ACCEPTS &&
                   ask_for_help(path, command, copied, home, text) == ANSWER_REFUSES;
    (void)!marked_remove(AT_FDCWD, folder, NULL, &(struct mark_owner){.data = folder}, NULL);
    return refuses;
}

/* Joins the lines of an error into one, without the usage that follows it. */
static void condense_error(const char *text, char *error, size_t room)
{
    const char *usage = strstr(text, "\nUsage:");
    size_t used = 0;
    for (; *text && text != usage && used + 1 < room; text++)
        if (!strchr(" \t\r\n", *text))
            error[used++] = *text;
        else if (used > 0 && error[used - 1] != ' ')
            error[used++] = ' ';
    error[used - (used > 0 && error[used - 1] == ' ')] = '\0';
    stranger_disarm_text(error);
}

bool binary_check_settings(const char *path, const char *home, const char *args,
                           char error[BINARY_ERROR_MAX], struct fault *fault)
{
    char **words = settings_words(args, NULL), *text = calloc(1, HELP_MAX + 1);
    const char *command = words && *words && **words != '-' ? *words : "start";
    assert(text);
    bool refuses = ask_for_help(path, command, home, "", text) == ANSWER_REFUSES;
    condense_error(text, error, BINARY_ERROR_MAX);
    refuses = refuses && refuses_only_copies(path, command, home, text);
    if (!refuses)
        *error = '\0';
    free(text);
    free(words);
    return !refuses ||
           fault_set(fault,
                     "its binary refuses the settings in %.110s/config: \"%s\"; correct "
                     "that, then `stagger check`",
                     home, error);
}
