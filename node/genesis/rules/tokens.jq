# KIRA to v0.4: what a token is called and what it is worth as a fee stood apart, in `aliases` and `rates`.
# Needs: tokens.aliases tokens.rates
if has("rates") and (has("tokenInfos") | not) then
  [.aliases[]?] as $aliases
  | [.rates[]?] as $rates
  | def informed: .denom as $denom
      | (first($aliases[] | select(.denoms | index($denom))) // {}) as $alias
      | (first($rates[] | select(.denom == $denom)) // {}) as $rate
      | . + ({symbol: $alias.symbol, name: $alias.name, icon: $alias.icon, decimals: $alias.decimals,
              fee_rate: ($rate.fee_rate // $rate.rate), fee_enabled: $rate.fee_payments, stake_cap: $rate.stake_cap,
              stake_min: $rate.stake_min, stake_enabled: $rate.stake_token, inactive: $rate.invalidated} | with_entries(select(.value != null)));
    ([$example.tokenInfos[].denom]) as $here
  | ($example.tokenInfos[0] + {stake_cap: "0.000000000000000000", stake_enabled: false, supply: "0", supply_cap: "0"}) as $blank
  | .tokenInfos = [$example.tokenInfos[] | informed]
      + [([$rates[].denom] | unique)[] | . as $denom | select($here | index($denom) | not)
         | $blank + {denom: $denom, symbol: $denom, name: $denom, icon: "", decimals: 0} | informed]
  | del(.aliases, .rates)
else . end
