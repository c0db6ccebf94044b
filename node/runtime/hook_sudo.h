/* Finds out whether a command uses sudo, doas or pkexec, which fail in a service that cannot gain
 * privileges. Nothing is run, so a script is judged only as far as its text allows:
 *
 *     sudo systemctl stop x              SUDO_CERTAIN    the command cannot succeed
 *     if ...; then sudo touch x; fi      SUDO_POSSIBLE
 *     ssh lb sudo reload    # sudo ...   SUDO_NONE       an argument, a comment
 */
#ifndef STAGGER_NODE_RUNTIME_HOOK_SUDO_H
#define STAGGER_NODE_RUNTIME_HOOK_SUDO_H

enum sudo_use { SUDO_NONE, SUDO_POSSIBLE, SUDO_CERTAIN };

struct sudo_finding {
    enum sudo_use use;
    const char *program; /* "sudo", "doas" or "pkexec"; NULL with SUDO_NONE */
};

/* Judges a command line, and the shell text or script that it runs. */
struct sudo_finding hook_sudo_find(char *const *words);

#endif
