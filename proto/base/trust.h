/* Finds the CA certificates that HTTPS connections trust. */
#ifndef STAGGER_PROTO_TRUST_H
#define STAGGER_PROTO_TRUST_H

/* Returns the path of the CA bundle: `named` unless it is NULL, otherwise the system's. Each
 * distribution has its own path, and libcurl knows only that of the machine on which it was
 * built. Returns NULL if none is found, which leaves the choice to libcurl. */
const char *trust_file(const char *named);

#endif
