/* Builds the binary of an upgrade from its sources, where the operator allows it
 * (upgrade.build).
 *
 *     git fetch VERSION --> the commit is verified --> upgrade.build --> out/NAME, NAME or build/NAME
 *
 * The sources are untrusted, and so is whatever their makefile does. Both steps run in a sandbox of
 * Debian's `bubblewrap`. It can read /usr and /opt, write to one folder and use the network; it has
 * no home, no key, no socket, no other process and no privileges.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/genesis/program.h"
#include "node/binary/internal.h"

#define SANDBOX "bwrap"
#define STEP_MS (3 * 3600 * 1000)
#define WORDS_MAX 200
#define FOLDERS "/usr/local/go/bin:/usr/local/bin:/usr/bin:/bin"

/* The options of bwrap; '@' stands for the build folder. Downloads need the certificates and the
 * files for name resolution. */
static const char sandbox_options[] =
    "--unshare-user --unshare-all --share-net --die-with-parent --new-session --uid 65534 "
    "--gid 65534 --cap-drop ALL --ro-bind /usr /usr --ro-bind-try /opt /opt --symlink "
    "usr/bin /bin --symlink usr/sbin /sbin --symlink usr/lib /lib --symlink usr/lib64 "
    "/lib64 --ro-bind-try /etc/ssl /etc/ssl --ro-bind-try /etc/pki /etc/pki --ro-bind-try "
    "/etc/ca-certificates /etc/ca-certificates --ro-bind-try /etc/hosts /etc/hosts "
    "--ro-bind-try /etc/resolv.conf /etc/resolv.conf --ro-bind-try /etc/nsswitch.conf "
    "/etc/nsswitch.conf --ro-bind-try /etc/alternatives /etc/alternatives --ro-bind-try "
    "/etc/profile.d /etc/profile.d --ro-bind-try /etc/profile /etc/profile.host --symlink "
    "/build/profile /etc/profile --dev /dev --tmpfs /tmp --bind @ /build --chdir "
    "/build/sources --unsetenv LD_LIBRARY_PATH --unsetenv TMPDIR --setenv PATH " FOLDERS
    " --setenv HOME /build/home --setenv GOBIN /build/out --setenv GOFLAGS -modcacherw";

/* The sandbox's /etc/profile. Build scripts, such as sekai's, read it for the host's functions; the
 * variables above must still hold. */
static const char profile[] =
    "[ ! -r /etc/profile.host ] || . /etc/profile.host\n"
    "unset GOPATH GOCACHE GOMODCACHE\n"
    "export PATH=" FOLDERS ":$PATH HOME=/build/home GOBIN=/build/out GOFLAGS=-modcacherw\n";

/* The ways to provide /proc. Linux gives no new one to a process that sees a partly covered one, as
 * in the agent's service. Then the host's is used: its processes can be listed, but not
 * inspected. */
static const char *const proc[] = {"--proc", "--ro-bind /proc"};

static const char apparmor_advice[] =
    "Ubuntu's AppArmor keeps bwrap from working; as root: apt install apparmor-profiles && "
    "cp /usr/share/apparmor/extra-profiles/bwrap-userns-restrict /etc/apparmor.d && "
    "systemctl reload apparmor";

static const char *const proxies[] = {"http_proxy", "https_proxy", "all_proxy", "no_proxy",
                                      "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY"};

/* Runs the command `words` under bwrap with `options`, in which "@" stands for `folder`, and waits
 * for it. It gets this process's proxy variables. Its output replaces FOLDER/log. It is ended
 * before it fills the disk, which the node can be using too. */
static bool run_bwrap(const char *options, const char *const *words, const char *folder,
                      struct fault *fault)
{
    const char *argv[WORDS_MAX];
    char sandbox[PROGRAM_PATH_MAX], log[PROGRAM_PATH_MAX];
    size_t count = 0;
    if (!program_find(SANDBOX, sandbox, fault))
        return fault_set(fault,
                         "sources are built in a world of their own: apt install bubblewrap");
    char **list = settings_words(options, fault);
    argv[count++] = sandbox;
    for (char **word = list; word && *word; word++)
        argv[count++] = strcmp(*word, "@") == 0 ? folder : *word;
    for (size_t i = 0; i < sizeof proxies / sizeof *proxies; i++)
        if (getenv(proxies[i])) {
            argv[count++] = "--setenv";
            argv[count++] = proxies[i];
            argv[count++] = getenv(proxies[i]);
        }
    argv[count++] = "--";
    while (*words && count < WORDS_MAX - 1)
        argv[count++] = *words++;
    argv[count] = NULL;
    snprintf(log, sizeof log, "%.4000s/log", folder);
    (void)unlink(log); /* its first line is reported as the reason of a failure */
    int status;
    bool good = list && program_run_while_room(argv, folder, log, STEP_MS, &status, fault);
    free(list);
    return good;
}

/* Returns whether AppArmor keeps this user from creating namespaces. Ubuntu 24.04 allows that only
 * to programs that it knows. */
static bool are_namespaces_restricted(void)
{
    char value[8];
    disk_read_first_line("/proc/sys/kernel/apparmor_restrict_unprivileged_userns", value,
                         sizeof value);
    return *value == '1' && geteuid() != 0;
}

/* Runs the command `words` in the sandbox, with the first way of providing /proc that works
 * here. */
static bool run_in_sandbox(const char *const *words, const char *folder, struct fault *fault)
{
    static const char *const nothing[] = {"true", NULL};
    char options[sizeof sandbox_options + 50];
    int OPENED disk = disk_folder(folder, fault);
    if (disk < 0 || !disk_has_room(disk, 0, fault))
        return false;
    for (size_t i = 0; i < sizeof proc / sizeof *proc; i++) {
        snprintf(options, sizeof options, "%s %s /proc", sandbox_options, proc[i]);
        if (run_bwrap(options, nothing, folder, fault))
            return run_bwrap(options, words, folder, fault);
    }
    return are_namespaces_restricted() ? fault_set(fault, "%s", apparmor_advice) : false;
}

static bool write_sandbox_file(const char *folder, const char *name, const char *text,
                               struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    FILE *file = fopen(path, "we");
    bool good = file && fputs(text, file) >= 0;
    good &= file && fclose(file) == 0;
    return good || disk_fault(path, fault);
}

/* Puts the certificates that downloads trust where git finds them, if chain.ca_file adds any. */
static bool provide_certificates(const struct fetch *fetch, const char *folder, struct fault *fault)
{
    char *text;
    bool good = download_read_certificates(fetch, &text, fault) &&
                (!text || write_sandbox_file(folder, "trusted.pem", text, fault));
    free(text);
    return good;
}

/* Creates the sandbox's folders and its /etc/profile below `folder`. */
static bool create_sandbox_folders(const char *folder, struct fault *fault)
{
    static const char *const folders[] = {"home", "out", "sources"};
    char path[COSMOVISOR_PATH_MAX];
    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++) {
        snprintf(path, sizeof path, "%s/%s", folder, folders[i]);
        if (mkdir(path, 0755) != 0)
            return disk_fault(path, fault);
    }
    return write_sandbox_file(folder, "profile", profile, fault);
}

/* Nothing of the sources has run when the commit is checked, so git's answer can be trusted. */
bool fetch_sources(const struct fetch *fetch, const char *folder, struct fault *fault)
{
    static const char script[] =
        "[ ! -e /build/trusted.pem ] || export GIT_SSL_CAINFO=/build/trusted.pem; "
        "git init -q && git fetch -q --depth 1 -- \"$0\" \"$1\" && git checkout -q FETCH_HEAD && "
        "git rev-parse HEAD >/build/commit";
    const char *const words[] = {"sh", "-c", script, fetch->source.url, fetch->source.version,
                                 NULL};
    const char *wanted = fetch->source.checksum, *kind = strchr(wanted, ':');
    char path[COSMOVISOR_PATH_MAX], commit[65], line[100];
    wanted = kind ? kind + 1 : wanted;
    if (!create_sandbox_folders(folder, fault) || !provide_certificates(fetch, folder, fault) ||
        !run_in_sandbox(words, folder, fault))
        return false;
    snprintf(path, sizeof path, "%.4000s/commit", folder);
    disk_read_first_line(path, commit, sizeof commit);
    snprintf(line, sizeof line, "building commit %.60s", commit);
    fetch->say(line);
    return (*commit && (!*wanted || strcasecmp(commit, wanted) == 0)) ||
           fault_set(fault, "%.60s is commit %.64s, and should be %.64s: nothing of it is built",
                     fetch->source.version, *commit ? commit : "?", wanted);
}

/* Looks for the binary where builds usually leave it, and writes its path. */
static bool find_built_binary(const char *program, const char *folder,
                              char path[COSMOVISOR_PATH_MAX], struct fault *fault)
{
    static const char *const places[] = {"out", "sources", "sources/build", "sources/bin"};
    struct stat about;
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        snprintf(path, COSMOVISOR_PATH_MAX, "%s/%s/%s", folder, places[i], program);
        if (lstat(path, &about) == 0 && S_ISREG(about.st_mode))
            return true;
    }
    return fault_set(fault,
                     "upgrade.build left no %.64s in $GOBIN, nor in the sources or their "
                     "build/ or bin/",
                     program);
}

/* Moves the regular files of $GOBIN, such as sidecars, into `bin`. The build could have made that
 * folder a link to anywhere. */
static bool move_installed_files(const char *folder, int bin, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX];
    struct stat about;
    snprintf(path, sizeof path, "%s/out", folder);
    DIR *LISTED out = fdopendir(disk_open_real_folder(AT_FDCWD, path));
    for (const char *name; (name = disk_next(out)) != NULL;)
        if (*name != '.' && fstatat(dirfd(out), name, &about, AT_SYMLINK_NOFOLLOW) == 0 &&
            S_ISREG(about.st_mode) && renameat(dirfd(out), name, bin, name) != 0)
            return disk_fault(name, fault);
    return true;
}

bool sources_build(const struct fetch *fetch, const char *folder, int bin, struct fault *fault)
{
    const char *program = fetch->tree->name;
    char path[COSMOVISOR_PATH_MAX], **words = settings_words(fetch->build, fault);
    bool good =
        words && fetch_sources(fetch, folder, fault) &&
        run_in_sandbox((const char *const *)words, folder, fault) &&
        find_built_binary(program, folder, path, fault) &&
        ((renameat(AT_FDCWD, path, bin, program) == 0 && fchmodat(bin, program, 0755, 0) == 0) ||
         disk_fault(path, fault)) &&
        move_installed_files(folder, bin, fault);
    free(words);
    return good || fault_within(fault, plan_info_redact_url(fetch->source.url).text);
}
