/* Converts between protobuf and JSON for the devnet, so that a mock application keeps its state in
 * one form and serves both `export` and abci_query from it.
 *
 *     /kira.upgrade.ProposalSoftwareUpgrade, bytes  <-->  {"@type": "/kira...", "name": "v2", "upgrade_time": "1793500000", ...}
 *
 * The JSON is that of Cosmos SDK: 64-bit numbers and times are strings, and every field is present.
 * Plain numbers are accepted as input too. Strings keep their exact bytes, which need not be UTF-8.
 */
#ifndef STAGGER_PROTO_ANSWER_JSON_H
#define STAGGER_PROTO_ANSWER_JSON_H

#include <jansson.h>

#include "proto/block/header.h"

/* Encodes JSON as a protobuf message of this type, such as "kira.QueryVotesResponse" (see
 * proto/message/). The caller frees the result. Omitted fields are empty; null is an absent
 * message, and {} is one without fields. Aborts if the message cannot be built. */
uint8_t *answer_bytes(const char *type, const json_t *json, size_t *size);

/* Decodes the content of a proposal to JSON. Returns NULL for an unknown type or without memory. */
json_t *answer_content_json(struct tx_bytes type_url, struct tx_bytes content);

/* Encodes the content of a proposal, whose type is the JSON's "@type". The caller frees the
 * result. Returns NULL for an unknown type or without memory. */
uint8_t *answer_content_bytes(const json_t *json, size_t *size);

#endif
