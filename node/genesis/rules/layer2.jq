# KIRA to v0.4.0: applications, as proposals have them too.
# Needs: layer2.dapps
if .dapps then .dapps |= map(dapp) else . end
