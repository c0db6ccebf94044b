# KIRA: properties with another name or scale, and durations that they no longer allow.
# Reads: customslashing
# Needs: customgov.network_properties customgov.proposal_durations customslashing.params
def renamed($old; $new): if has($old) then (if has($new) then . else .[$new] = .[$old] end) | del(.[$old]) else . end;

# sekaid imports the durations in a random order, and stops at the first that is below the minimum. Such a one has no effect, so it is left
# out. If all are below, none is imported in any order. rollback.c does the same for a return.
def steady_durations:
  (.network_properties.minimum_proposal_end_time // $example.network_properties.minimum_proposal_end_time // 0) as $minimum
  | ((.proposal_durations // {}) | with_entries(select((.value | tonumber) >= ($minimum | tonumber)))) as $kept
  | if $kept == {} then . else .proposal_durations = $kept end;

($modules.customslashing.params.downtime_inactive_duration // "" | tostring) as $inactive
| if .network_properties then
    .network_properties |= (
      renamed("proposal_end_time"; "minimum_proposal_end_time")
      | renamed("jail_max_time"; "unjail_max_time")
      | (.vote_quorum, .inactive_rank_decrease_percent, .validators_fee_share, .inflation_rate, .max_jailed_percentage,
         .max_slashing_percentage, .dapp_inactive_rank_decrease_percent) |= share
      # v0.3 said "33.400000000000000000" for a third
      | .veto_threshold |= (if . != null and tonumber > 1 then percent else . end)
      | with_entries(select(.value != null))
      | if ($inactive | test("^[0-9]+s$")) and (has("downtime_inactive_duration") | not)
        then .downtime_inactive_duration = $inactive[:-1] else . end)
  else . end
| steady_durations
