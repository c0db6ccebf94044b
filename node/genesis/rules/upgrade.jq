# KIRA, any version: the plan that halted the chain is the current one, and the version that of the new program.
# Resources of a plan have `url` and `version`, which were `git` and `checkout`.
# Needs: upgrade.version upgrade.current_plan upgrade.next_plan
def resource: {id, url: (.url // .git // ""), version: (.version // .checkout // ""), checksum: (.checksum // "")};
def plan:
  if . == null then null else
    {name, old_chain_id, new_chain_id, rollback_checksum, max_enrolment_duration, instate_upgrade, reboot_required, skip_handler,
     upgrade_time: (.upgrade_time // .min_upgrade_time), proposalID: (.proposalID // "0"),
     processed_no_vote_validators: (.processed_no_vote_validators // false),
     resources: [(.resources // [])[] | resource]}
    | with_entries(select(.value != null))
  end;

if $example | has("version") then
  {version: $example.version, current_plan: ((.next_plan // .current_plan) | plan), next_plan: null}
else . end
