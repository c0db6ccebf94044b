/* Linked into the portable program alone (portable.cmake), and run before main().
 *
 * A static program can still load libraries of its host: to look up names as nsswitch.conf says,
 * and for what openssl.cnf asks for. They belong to the host's C library, not to the one in here,
 * and end the process. So names come from files and DNS, which are built in, and OpenSSL reads no
 * configuration.
 */
#include <nss.h>
#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>

static const char *const databases[] = {"group",  "hosts",     "initgroups", "networks",
                                        "passwd", "protocols", "services",   "shadow"};

__attribute__((constructor)) static void stand_alone(void)
{
    for (size_t i = 0; i < sizeof databases / sizeof databases[0]; i++) {
        const char *sources = strcmp(databases[i], "hosts") == 0 ? "files dns" : "files";
        if (__nss_configure_lookup(databases[i], sources) != 0)
            abort();
    }
    if (OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL) != 1)
        abort();
}
