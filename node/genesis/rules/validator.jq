# DCL: a chain begins with those validators who had no power before.
# Needs: validator.lastValidatorPowerList
if has("lastValidatorPowerList") then .lastValidatorPowerList = [] else . end
