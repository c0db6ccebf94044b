# KIRA to v0.4.13: proposals of a kind that this version does not know are left out, with the votes on them.
# Needs: customgov.proposals customgov.votes
def known: {
  gov: ["WhitelistAccountPermissionProposal", "BlacklistAccountPermissionProposal", "RemoveWhitelistedAccountPermissionProposal",
        "RemoveBlacklistedAccountPermissionProposal", "AssignRoleToAccountProposal", "UnassignRoleFromAccountProposal",
        "SetNetworkPropertyProposal", "UpsertDataRegistryProposal", "SetPoorNetworkMessagesProposal", "CreateRoleProposal",
        "RemoveRoleProposal", "WhitelistRolePermissionProposal", "BlacklistRolePermissionProposal",
        "RemoveWhitelistedRolePermissionProposal", "RemoveBlacklistedRolePermissionProposal", "SetProposalDurationsProposal",
        "ProposalResetWholeCouncilorRank", "ProposalJailCouncilor", "ProposalSetExecutionFees"],
  tokens: ["ProposalUpsertTokenInfo", "ProposalTokensWhiteBlackChange"],
  upgrade: ["ProposalSoftwareUpgrade", "ProposalCancelSoftwareUpgrade"],
  staking: ["ProposalUnjailValidator"],
  slashing: ["ProposalResetWholeValidatorRank", "ProposalSlashValidator"],
  spending: ["UpdateSpendingPoolProposal", "SpendingPoolDistributionProposal", "SpendingPoolWithdrawProposal"],
  ubi: ["UpsertUBIProposal", "RemoveUBIProposal"],
  basket: ["ProposalCreateBasket", "ProposalEditBasket", "ProposalBasketWithdrawSurplus"],
  collectives: ["ProposalCollectiveSendDonation", "ProposalCollectiveUpdate", "ProposalCollectiveRemove"],
  layer2: ["ProposalJoinDapp", "ProposalUpsertDapp"]
} | [to_entries[] | .key as $name | .value[] | "/kira.\($name).\(.)"];

# permissions that proposals may name and that are no more
def gone: . as $name | ["PERMISSION_UPSERT_TOKEN_ALIAS", "PERMISSION_CREATE_UPSERT_TOKEN_ALIAS_PROPOSAL", "PERMISSION_VOTE_UPSERT_TOKEN_ALIAS_PROPOSAL",
  "PERMISSION_CREATE_SET_PERMISSIONS_PROPOSAL", "PERMISSION_VOTE_SET_PERMISSIONS_PROPOSAL", "PERMISSION_VOTE_SET_POOR_NETWORK_MESSAGES",
  "PERMISSION_UPSERT_DATA_REGISTRY_PROPOSAL", "PERMISSION_CREATE_UPDATE_SPENDING_POOL_PROPOSAL", "PERMISSION_VOTE_UPDATE_SPENDING_POOL_PROPOSAL",
  "PERMISSION_CREATE_SPENDING_POOL_DISTRIBUTION_PROPOSAL", "PERMISSION_VOTE_SPENDING_POOL_DISTRIBUTION_PROPOSAL",
  "PERMISSION_CREATE_SPENDING_POOL_WITHDRAW_PROPOSAL", "PERMISSION_VOTE_SPENDING_POOL_WITHDRAW_PROPOSAL"] | index([$name]) != null;

def resource: {id, url: (.url // .git // ""), version: (.version // .checkout // ""), checksum: (.checksum // "")};
def content:
  if .["@type"] == "/kira.upgrade.ProposalSoftwareUpgrade" then
    .resources |= [(. // [])[] | resource]
    | .upgrade_time = (.upgrade_time // .min_upgrade_time // "0")
    | del(.min_upgrade_time, .height)
  elif .["@type"] == "/kira.gov.SetNetworkPropertyProposal" then
    .network_property |= ({PROPOSAL_END_TIME: "MINIMUM_PROPOSAL_END_TIME", JAIL_MAX_TIME: "UNJAIL_MAX_TIME"}[.] // .)
  elif .dapp then .dapp |= dapp
  elif has("vote_quorum") then .vote_quorum |= share
  else . end;

if (.proposals // []) == [] then . else
  (known | map({key: ., value: true}) | from_entries) as $known
  | (.proposals | map({key: .proposal_id, value: ($known[.content["@type"]] == true and
      ([.content | .permission, .whitelisted_permissions[]?, .blacklisted_permissions[]?] | any(gone) | not))}) | from_entries) as $kept
  | .proposals |= map(select($kept[.proposal_id]) | .content |= content)
  | .votes |= [(. // [])[] | select($kept[.proposal_id] != false) | if .slash then .slash |= share else . end]
end
