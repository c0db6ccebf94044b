# KIRA to v0.3.44: the quorum was a whole percent.
# Needs: collectives.collectives
if .collectives then .collectives |= map(.vote_quorum |= share) else . end
