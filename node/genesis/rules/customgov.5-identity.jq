# KIRA, before testnet-5: what validators say of themselves stood in their own records, and is in the registry of identities.
# Reads: customstaking
# Needs: customgov.network_actors customstaking.validators
# An address of an account and one of a validator have the same 32 characters behind their prefix.
def body: sub("^.*1"; "")[:32];

[$modules.customstaking.validators[]?
  | ["moniker", "website", "social", "identity"][] as $key
  | {val_key, key: $key, value: (.[$key] // "")}
  | select(.value != "")] as $said
# Most states have nothing to move, and the search for the accounts is slow.
| (if $said == [] then {} else [.network_actors[]?.address | {key: body, value: .}] | from_entries end) as $accounts
| [$said[]
    | {address: $accounts[.val_key | body], key, value, date: $genesis.genesis_time, verifiers: []}
    | select(.address)] as $new
| if $new == [] then . else
    (.last_identity_record_id // "0" | tonumber) as $last
    | .identity_records = (.identity_records // []) + [$new | to_entries[] | .value + {id: ($last + .key + 1 | tostring)}]
    | .last_identity_record_id = ($last + ($new | length) | tostring)
  end
