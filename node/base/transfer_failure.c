/* Words the common failures of curl (transfer_failure.h). */
#include "node/base/transfer_failure.h"

const char *transfer_name_failure(CURLcode code, const char *own_words)
{
    switch (code) {
    case CURLE_COULDNT_RESOLVE_HOST:
        return "the host's name was not found";
    case CURLE_COULDNT_RESOLVE_PROXY:
        return "the proxy's name was not found";
    case CURLE_COULDNT_CONNECT:
        return "the host cannot be reached";
    case CURLE_OPERATION_TIMEDOUT:
        return "it has timed out, as no reply came in time";
    case CURLE_GOT_NOTHING:
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
        return "the connection was closed without a whole reply";
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
        return "the reply is not HTTP; check the port";
    case CURLE_SSL_CONNECT_ERROR:
        return "no TLS connection could be made; check whether that port serves https";
    case CURLE_PEER_FAILED_VERIFICATION:
        return "the certificate has expired, is for a different name, or has an unknown issuer";
    default:
        return own_words;
    }
}
