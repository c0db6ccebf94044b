/* The files of node/genesis/rules, compiled in, so that the program needs no folder to be found. */
#include "node/genesis/rules.h"
#include "proto/base/embedded.h"

// clang-format off
const struct rule_text rules_shipped[] = {
    {"collectives.jq", EMBEDDED_TEXT{
#embed "rules/collectives.jq" suffix(, 0)
    }},
    {"customgov.1-roles.jq", EMBEDDED_TEXT{
#embed "rules/customgov.1-roles.jq" suffix(, 0)
    }},
    {"customgov.2-properties.jq", EMBEDDED_TEXT{
#embed "rules/customgov.2-properties.jq" suffix(, 0)
    }},
    {"customgov.3-messages.jq", EMBEDDED_TEXT{
#embed "rules/customgov.3-messages.jq" suffix(, 0)
    }},
    {"customgov.4-proposals.jq", EMBEDDED_TEXT{
#embed "rules/customgov.4-proposals.jq" suffix(, 0)
    }},
    {"customgov.5-identity.jq", EMBEDDED_TEXT{
#embed "rules/customgov.5-identity.jq" suffix(, 0)
    }},
    {"customslashing.jq", EMBEDDED_TEXT{
#embed "rules/customslashing.jq" suffix(, 0)
    }},
    {"customstaking.jq", EMBEDDED_TEXT{
#embed "rules/customstaking.jq" suffix(, 0)
    }},
    {"definitions.jq", EMBEDDED_TEXT{
#embed "rules/definitions.jq" suffix(, 0)
    }},
    {"distributor.jq", EMBEDDED_TEXT{
#embed "rules/distributor.jq" suffix(, 0)
    }},
    {"layer2.jq", EMBEDDED_TEXT{
#embed "rules/layer2.jq" suffix(, 0)
    }},
    {"multistaking.jq", EMBEDDED_TEXT{
#embed "rules/multistaking.jq" suffix(, 0)
    }},
    {"spending.jq", EMBEDDED_TEXT{
#embed "rules/spending.jq" suffix(, 0)
    }},
    {"tokens.jq", EMBEDDED_TEXT{
#embed "rules/tokens.jq" suffix(, 0)
    }},
    {"upgrade.jq", EMBEDDED_TEXT{
#embed "rules/upgrade.jq" suffix(, 0)
    }},
    {"validator.jq", EMBEDDED_TEXT{
#embed "rules/validator.jq" suffix(, 0)
    }},
    {},
};
// clang-format on
