# KIRA to v0.3.5: what was slashed was a whole percent, and the commission stood in the validator's own record.
# Reads: customstaking
# Needs: multistaking.pools customstaking.validators
([$modules.customstaking.validators[]? | {key: .val_key, value: .commission}] | from_entries) as $commissions
| if .pools then .pools |= map(.slashed |= share | .commission //= ($commissions[.validator] // "0")) else . end
