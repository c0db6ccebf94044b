/* Finds the system's bundle of CA certificates. */
#include "proto/base/trust.h"

#include <stdlib.h>
#include <unistd.h>

const char *trust_file(const char *named)
{
    static const char *const places[] = {
        "/etc/ssl/certs/ca-certificates.crt", /* Debian, Ubuntu, Arch, Alpine; our image */
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Fedora family */
        "/etc/pki/tls/certs/ca-bundle.crt",                  /* the same before 2015 */
        "/etc/ssl/ca-bundle.pem",                            /* SUSE */
        "/etc/ssl/cert.pem",                                 /* BSD, and distributions with musl */
    };
    const char *usual = getenv("SSL_CERT_FILE"); /* as OpenSSL and Go read it */
    if (named != NULL)
        return named;
    if (usual != NULL && access(usual, R_OK) == 0)
        return usual;
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++)
        if (access(places[i], R_OK) == 0)
            return places[i];
    return NULL;
}
