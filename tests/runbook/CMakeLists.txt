# An operator who types what `stagger status` shows, for each of its concerns.

stagger_script(runbook_quick run 300)
foreach(part IN ITEMS care follower network outage stopped upgrade validator)
    stagger_script(runbook_${part} long 1800 PROPERTIES COST 200)
endforeach()
