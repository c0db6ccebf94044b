# Fleets: a devnet whose nodes belong to agents, judged from its blocks. FLEET_SEED repeats what is killed, and FLEET_LOOPBACK=1 does
# without namespaces.

stagger_script(fleet_judge_test run 60)
stagger_script(fleet_small run 900)
stagger_script(fleet_fork run 900 ON_CLOCK PROPERTIES COST 60)
stagger_script(fleet_switch run 300 ON_CLOCK)
stagger_script(fleet_late_exit long 900)

# A signature that comes late is a missed one, so nothing else of ours runs beside these.
set(serial PROPERTIES RUN_SERIAL ON)
foreach(name IN ITEMS reboot kills effects height)
    stagger_script(fleet_${name} fleet 900 ${serial})
endforeach()
foreach(name IN ITEMS open kills_all height_all effects_all fork_docker fork_command pool
        sentries_halts sentries_return sentries_rolling)
    stagger_script(fleet_${name} long 1800 ${serial})
endforeach()
foreach(name IN ITEMS switch_docker switch_command switch_building rolling rolling_building quiet rehearse
        fork_late fork_dark fork_off fork_lacking fork_unfetched services services_rolling services_late services_hard)
    stagger_script(fleet_${name} long 900 ${serial})
endforeach()
stagger_script(fleet_fork_systemd long 1800 TOOLS systemd_standin ${serial})
stagger_script(fleet_switch_systemd long 900 TOOLS systemd_standin ${serial})
if(TARGET liar)
    stagger_script(fleet_host_faults long 1800 TOOLS liar ${serial})
endif()
