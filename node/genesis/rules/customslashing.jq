# KIRA, testnet-1 and -2: there is no list of missed blocks beside the counters.
# Needs: nothing
del(.missed_blocks)
