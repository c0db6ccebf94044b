/* Says why an HTTP transfer has failed, in words for people who do not know curl. */
#ifndef STAGGER_NODE_BASE_TRANSFER_FAILURE_H
#define STAGGER_NODE_BASE_TRANSFER_FAILURE_H

#include <curl/curl.h>

/* Returns static words for a common failure, or else `own_words`, which are curl's. */
const char *transfer_name_failure(CURLcode code, const char *own_words);

#endif
