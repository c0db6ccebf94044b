# Real chains and programs: built once, outside of this folder, from modules that pin them. Without a Go that is new enough, the tests
# say so and are skipped.

add_custom_target(peers COMMAND "${test_python}" -B "${CMAKE_CURRENT_SOURCE_DIR}/peers.py" USES_TERMINAL VERBATIM)

stagger_pytest(test_resume unit 120 test_resume.py)

# Hosts as people set them up, from `setup` to removal; cosmovisor is built for them where there is a Go.
foreach(hosts IN ITEMS KIRA container DCL cosmovisor unit)
    stagger_script(host_lifecycle_${hosts} real 7200 PROPERTIES ${builds})
endforeach()

# They need ansible-core: setup-debian.sh --real
stagger_script(ansible_role real 3600 PROPERTIES ${builds})
stagger_script(fleet_guide real 3600 PROPERTIES ${builds})
stagger_pytest(ansible_order real 1800 test_ansible_order.py)
stagger_pytest(ansible_patch real 3600 test_ansible_patch.py)

if(STAGGER_FUZZ)
    return()
endif()
stagger_script(real_peers real 7200 PROPERTIES FIXTURES_SETUP peers)
stagger_script(gate_peers real 7200 PROPERTIES FIXTURES_SETUP gate_peers) # The gate builds only what it needs.

# tests/tools/resume.py runs as many of them at once as their weights allow. Those with the highest limit of time start first.
# Much of a node's work is Go's many short sleeps. With one processor they wake no second thread, and with coarse timers they end together.
set(with_few_peers ENV GOMAXPROCS=1 TIMER_SLACK_NS=5000000 PROPERTIES FIXTURES_REQUIRED peers) # up to three nodes
set(with_peers ${with_few_peers} ${network})
stagger_pytest(real_network_test real 900 network_test.py ${with_peers})
stagger_pytest(real_proposals real 900 test_proposals.py ${with_peers})
stagger_script(real_cometbft real 900 TOOLS feed_tool reply_tool ${with_peers})
stagger_script(real_takeover real 900 ${with_peers})
stagger_script(real_proposer real 900 ${with_peers})

# Seven nodes and seven agents, with blocks of a second or less.
foreach(name IN ITEMS reboot reboot_killed reboot_docker upgrade)
    stagger_script(real_${name} real 900 ${with_few_peers} PROCESSORS 4)
endforeach()

# reboot_docker and height_drivers need root and docker.io, the latter also mmdebstrap: setup-debian.sh --real
foreach(name IN ITEMS height height_drivers roll_call supervisors dcl cases histories)
    stagger_script(real_${name} real 900 ${with_peers})
endforeach()
stagger_script(real_dcl_guide real 3600 ${with_peers})
foreach(story IN ITEMS fork switch early public stale)
    stagger_script(real_upgrade_${story} real 1800 ${with_peers})
endforeach()
foreach(sdk IN ITEMS 0.46 0.50)
    stagger_script(real_open_${sdk} real 2400 ${with_peers})
endforeach()
foreach(chain IN ITEMS simd gaiad gaiad_tmkms wasmd)
    stagger_script(real_scenario_${chain} real 2700 ${with_few_peers})
endforeach()
stagger_script(real_ways_out real 3600 ${with_peers})
stagger_script(real_urgent real 2400 ${with_peers})
foreach(story IN ITEMS switch registry container alone) # they need root; the last two docker.io and strace
    stagger_script(real_rehearsal_${story} real 2400 ${with_peers})
endforeach()
stagger_script(real_bad_release real 3600 ${with_peers})
stagger_script(real_first_trial real 3600 ${with_peers})
stagger_script(real_halt_rollback real 3600 ${with_peers})
stagger_script(real_outlook_alerts real 1800 ${with_peers})
stagger_script(real_outlook_releases real 1800 ${with_peers})
stagger_script(real_outlook_loss real 1800 ${with_peers})
foreach(name IN ITEMS halts good_halts good_halts_slow)
    stagger_script(real_${name} real 2400 ${with_peers})
endforeach()
stagger_script(real_kira_guide real 3600 ${with_peers})
foreach(name IN ITEMS docker docker_plans) # they need root, docker.io and busybox-static
    stagger_script(real_kira_guide_${name} real 3600 ${with_peers})
endforeach()
foreach(name IN ITEMS losses state_sync export mended_return)
    stagger_script(real_fork_${name} real 2400 ${with_peers})
endforeach()
stagger_script(real_fork_return real 3600 ${with_peers})
stagger_script(real_group real 5400 ${with_peers})
stagger_script(real_group_none real 900 ${with_peers})
foreach(patch IN ITEMS good panics drops_peer)
    stagger_script(real_group_order_${patch} real 4200 ${with_peers})
endforeach()
stagger_script(real_containers real 1800 ${with_peers}) # needs root and docker.io
stagger_script(real_boots real 1800 ${with_peers}) # needs root, docker.io and mmdebstrap
stagger_script(real_compose real 1200 ${with_peers}) # needs root, docker.io and Compose 2
stagger_script(real_compose_hook real 1200 ${with_peers}) # needs root, docker.io and Compose 2
stagger_script(real_rollback real 2400 ${with_peers}) # needs root and docker.io
stagger_script(real_snapshot real 2400 ${with_peers}) # needs root, docker.io and mmdebstrap
stagger_pytest(real_agreed real 2400 test_agreed.py ${with_peers})
stagger_pytest(real_agreed_evidence real 1200 test_agreed_evidence.py ${with_peers})
stagger_pytest(real_trial real 1800 test_trial.py ${with_peers})
stagger_pytest(real_catching_up real 1800 test_catching_up.py ${with_peers})
stagger_pytest(real_trial_proxy real 1800 test_trial_proxy.py ${with_peers})
stagger_pytest(real_patches real 3000 test_patches.py ${with_peers})
stagger_pytest(real_alarm real 900 test_alarm.py ${with_peers})
stagger_pytest(real_old_unit real 1800 test_old_unit.py ${with_peers})
stagger_pytest(real_node_errors real 1800 test_node_errors.py ${with_peers})
stagger_script(real_first_day real 2400 ${with_few_peers} ${builds})
stagger_pytest(real_handover real 5400 test_handover.py ${with_few_peers} ${builds})
stagger_pytest(real_spare real 1800 test_spare.py ${with_peers})
stagger_pytest(real_witness real 3600 test_witness.py ${with_peers}) # needs root and mmdebstrap
stagger_pytest(real_spare_docker real 900 test_spare_docker.py ${with_peers}) # needs root and docker.io
stagger_script(real_spare_kira real 1800 ${with_peers})
stagger_pytest(real_history real 2400 test_history.py ${with_peers})
stagger_pytest(real_stalls real 1200 test_stalls.py ${with_peers})
stagger_pytest(real_pages real 2400 test_pages.py ${with_peers}) # needs root and mmdebstrap
stagger_pytest(real_silent_tunnel real 600 test_silent_tunnel.py ${with_few_peers})
stagger_pytest(real_frozen_agent real 900 test_frozen_agent.py ${with_peers})
stagger_pytest(real_nightly real 1200 test_nightly.py ${with_peers})
stagger_pytest(real_skip real 1200 test_skip.py ${with_peers})
stagger_pytest(real_outage real 3600 test_outage.py ${with_peers})
stagger_pytest(real_genesis real 1800 test_genesis.py ${with_peers}) # ten geneses, each made and started
stagger_script(real_serf real 600 TOOLS gossip_node PROPERTIES FIXTURES_REQUIRED peers RUN_SERIAL ON) # it measures
