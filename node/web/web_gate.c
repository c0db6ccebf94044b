/* Checks the web listener's address, and the Host and the token of each request. */
#include "node/web/web_internal.h"

#include <arpa/inet.h>
#include <assert.h>
#include <netdb.h>
#include <netinet/in.h>
#include <openssl/crypto.h>
#include <string.h>
#include <strings.h>

#include "node/base/secret.h"
#include "proto/base/encoding.h"
#include "proto/base/sha256.h"

#define HOST_MAX 256
#define CREDENTIALS_MAX (WEB_TOKEN_MAX + 256) /* a user's name before the token */

/* --- the address --- */

bool web_gate_is_loopback(const struct sockaddr_storage *address)
{
    if (address->ss_family == AF_INET)
        return ntohl(((const struct sockaddr_in *)address)->sin_addr.s_addr) >> 24 ==
               IN_LOOPBACKNET;
    const struct in6_addr *ipv6 = &((const struct sockaddr_in6 *)address)->sin6_addr;
    return IN6_IS_ADDR_LOOPBACK(ipv6) ||
           (IN6_IS_ADDR_V4MAPPED(ipv6) && ipv6->s6_addr[12] == IN_LOOPBACKNET);
}

/* Splits "host:port" or "[host]:port". *port is "" if there is none. Returns false if the text is
 * malformed. */
static bool split_host_port(const char *text, char host[HOST_MAX], const char **port)
{
    bool ipv6 = text[0] == '[';
    const char *begin = text + ipv6, *end = begin + strcspn(begin, ipv6 ? "]" : ":");
    size_t size = (size_t)(end - begin);
    if (size == 0 || size >= HOST_MAX || (ipv6 && *end != ']'))
        return false;
    memcpy(host, begin, size);
    host[size] = '\0';
    end += ipv6;
    *port = *end == ':' ? end + 1 : end;
    return *end == ':' || *end == '\0';
}

/* Parses a numeric address, or localhost, with a port into the gate. Names are not resolved: that
 * would delay the start, and could give a different address tomorrow. */
static bool parse_listen_address(struct web_gate *gate, const char *text)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV | AI_PASSIVE,
                                   .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    char host[HOST_MAX];
    const char *port;
    if (!split_host_port(text, host, &port) ||
        getaddrinfo(strcasecmp(host, "localhost") == 0 ? "127.0.0.1" : host, port, &hints,
                    &found) != 0)
        return false;
    assert(found->ai_addrlen <= sizeof gate->address);
    memcpy(&gate->address, found->ai_addr, found->ai_addrlen);
    gate->address_size = found->ai_addrlen;
    freeaddrinfo(found);
    return true;
}

/* --- the token --- */

/* Reads the token from the first line of a file, checks its length, and keeps only its hash. */
static bool load_token(struct web_gate *gate, const char *path, struct fault *fault)
{
    struct secret token SECRET_WIPED = SECRET_NONE;
    if (!secret_read_file("web.token_file", path, SECRET_TEXT_MAX, SECRET_LINE, &token, fault))
        return false;
    size_t size = token.size;
    if (size < WEB_TOKEN_MIN || size > WEB_TOKEN_MAX)
        return fault_set(
            fault,
            "web.token_file: its first line has %zu characters; expected %d to %d, as `openssl "
            "rand -hex 16` makes them",
            size, WEB_TOKEN_MIN, WEB_TOKEN_MAX);
    sha256_compute(token.bytes, size, gate->token);
    gate->has_token = true;
    return true;
}

bool web_gate_open(struct web_gate *gate, const struct settings *settings, struct fault *fault)
{
    const char *listen = settings_text(settings, SETTING_WEB_LISTEN);
    const char *file = settings_text(settings, SETTING_WEB_TOKEN_FILE);
    *gate = (struct web_gate){.has_token = false};
    assert(listen);
    if (!parse_listen_address(gate, listen))
        return settings_refuse(
            settings, SETTING_WEB_LISTEN, fault,
            "%.80s is not an address of this host; expected numbers and a port, such as "
            "127.0.0.1:26680 or 0.0.0.0:26680",
            listen);
    if (file && !load_token(gate, file, fault))
        return false;
    return gate->has_token || web_gate_is_loopback(&gate->address) ||
           settings_refuse(
               settings, SETTING_WEB_LISTEN, fault,
               "%.80s can be reached from other hosts, so it needs a token: name its file in "
               "web.token_file, or listen on 127.0.0.1",
               listen);
}

/* --- requests --- */

bool web_gate_allows_host(const struct web_gate *gate, const char *text)
{
    static const char local[] = "localhost", under[] = ".localhost";
    uint8_t bytes[sizeof(struct in6_addr)];
    char host[HOST_MAX];
    const char *port;
    if (gate->has_token || !text) /* a probe that speaks HTTP/1.0 names none; browsers always do */
        return true;
    if (!split_host_port(text, host, &port))
        return false;
    size_t size = strlen(host);
    return strcasecmp(host, local) == 0 || inet_pton(AF_INET, host, bytes) == 1 ||
           inet_pton(AF_INET6, host, bytes) == 1 ||
           (size > strlen(under) && strcasecmp(host + size - strlen(under), under) == 0);
}

/* Decodes HTTP Basic credentials, and returns what follows "user:" in `password`, with its
 * *size. */
static bool decode_basic_password(const char *text, char password[CREDENTIALS_MAX + 1],
                                  size_t *size)
{
    if (!base64_decode(text, strlen(text), (uint8_t *)password, CREDENTIALS_MAX, size))
        return false;
    password[*size] = '\0';
    const char *colon = memchr(password, ':', *size);
    if (!colon)
        return false;
    *size -= (size_t)(colon + 1 - password);
    memmove(password, colon + 1, *size + 1);
    return true;
}

bool web_gate_accepts_token(const struct web_gate *gate, const char *authorization)
{
    char password[CREDENTIALS_MAX + 1];
    uint8_t given[HASH_SIZE];
    if (!gate->has_token)
        return true;
    if (!authorization)
        return false;
    size_t scheme = strcspn(authorization, " ");
    const char *value = authorization + scheme + strspn(authorization + scheme, " ");
    size_t size = strlen(value);
    if (scheme == 5 && strncasecmp(authorization, "basic", scheme) == 0) {
        if (!decode_basic_password(value, password, &size))
            return false;
        value = password;
    } else if (scheme != 6 || strncasecmp(authorization, "bearer", scheme) != 0) {
        return false;
    }
    sha256_compute(value, size, given);
    OPENSSL_cleanse(password, sizeof password);
    return CRYPTO_memcmp(given, gate->token, HASH_SIZE) == 0;
}
