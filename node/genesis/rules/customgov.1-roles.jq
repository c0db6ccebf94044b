# KIRA, testnet-8 and before: the permissions of roles were called `permissions`, and roles had neither name nor a next number.
# Needs: customgov.permissions
if has("permissions") and (has("role_permissions") | not) then
  .role_permissions = .permissions
  | del(.permissions)
  | (.role_permissions | keys | map(tonumber)) as $ids
  | .roles //= [$ids[] | . as $id
      | first($example.roles[] | select(.id == $id)) // {id: $id, sid: "role\($id)", description: ""}]
  | .next_role_id //= ([$ids[] + 1, ($example.next_role_id | tonumber)] | max | tostring)
else . end
