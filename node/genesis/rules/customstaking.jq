# KIRA, before testnet-5: what validators say of themselves is in customgov, and there is no commission.
# Needs: customstaking.validators
.validators |= [(. // [])[] | del(.moniker, .website, .social, .identity, .commission)]
