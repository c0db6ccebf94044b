# KIRA: messages are called `claim_validator`, which was `claim-validator`, and their fees have no name.
# Needs: customgov.poor_network_messages customgov.execution_fees
def message: {"claim-validator-seat": "claim_validator", "claim-governance-seat": "claim_councilor",
              "edit-identity-record": "register_identity_records", "remove-role": "unassign_role"}[.]
  // (if endswith("-x") then . else gsub("-"; "_") end);
def once: reduce .[] as $one ([]; if index([$one]) then . else . + [$one] end);

if .poor_network_messages.messages then .poor_network_messages.messages |= (map(message) | once) else . end
| if .execution_fees then .execution_fees |= map(del(.name) | .transaction_type |= message) else . end
