# KIRA to v0.3.44: pools had one token with a rate and a balance, beneficiaries without weights, and a quorum in percent.
# Needs: spending.pools
def amount($denom): if . == null or . == "0" then [] else [{denom: $denom, amount: .}] end;
def weighted:
  if has("owner_roles") or has("owner_accounts") then
    {roles: [.owner_roles[]? | {role: ., weight: "1"}], accounts: [.owner_accounts[]? | {account: ., weight: "1"}]}
  else . end;

if .pools then .pools |= map(
  .vote_quorum |= share
  | if .beneficiaries then .beneficiaries |= weighted else . end
  | if has("token") then .token as $denom
      | .rates = (.rate | amount($denom)) | .balances = (.balance | amount($denom)) | del(.token, .rate, .balance)
    else . end)
else . end
