# Fleets: a devnet whose nodes belong to agents, judged from its blocks. FLEET_SEED repeats what is killed, and FLEET_LOOPBACK=1 does
# without namespaces. What a story of the chaos test can play belongs into its stories.jsonl, and not here.

stagger_script(fleet_judge_test run 60)
stagger_pytest(test_late_votes unit 60 test_late_votes.py)
stagger_script(fleet_small run 900)
stagger_script(fleet_fork run 900 ON_CLOCK PROPERTIES COST 60)
stagger_script(fleet_switch run 300 ON_CLOCK)

foreach(name IN ITEMS reboot kills effects height)
    stagger_script(fleet_${name} fleet 900 ON_CLOCK)
endforeach()
foreach(name IN ITEMS rolling quiet rehearse fork_lacking fork_unfetched sentries_halts sentries_return sentries_rolling services
        services_rolling services_late services_hard open early_switch early_silent early_return early_fork)
    stagger_script(fleet_${name} long 900 ON_CLOCK)
endforeach()
foreach(name IN ITEMS rolling_systemd copied_binary)
    stagger_script(fleet_${name} long 900 ON_CLOCK TOOLS systemd_standin)
endforeach()
if(TARGET liar)
    stagger_script(fleet_host_faults long 1800 ON_CLOCK TOOLS liar)
    stagger_script(fleet_lone_genesis long 1800 ON_CLOCK TOOLS liar)
endif()
foreach(name IN ITEMS kills_all effects_all)
    stagger_script(fleet_${name} sweep 1800 ON_CLOCK)
endforeach()

# They build the last release, and then start the clock themselves.
stagger_script(fleet_fork_mixed real 1800)
stagger_script(fleet_fork_updated real 1800)
stagger_script(fleet_pool_mixed real 1800)

# dockerd is not on the clock.
foreach(name IN ITEMS fork_docker switch_docker switch_building rolling_building)
    stagger_script(fleet_${name} real 1800 PROPERTIES ${network})
endforeach()
