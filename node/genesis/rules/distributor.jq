# KIRA: a chain whose first height is above 1 asks in its first block who has proposed the one before.
# Needs: nothing
if has("previous_proposer") and .previous_proposer == "" and ($genesis.initial_height | tonumber) > 1
then .previous_proposer = $genesis.proposer else . end
