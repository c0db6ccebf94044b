# Tests of the agent's modules, and the tools through which Python tests drive them.

# --- replies of nodes, the client that asks for them, and the chain driver ---

stagger_test(test_reply SOURCES test_reply.c reply_flat.c LIBS stagger_node)
stagger_test(test_reply_changes SOURCES test_reply_changes.c reply_flat.c LIBS stagger_node)
stagger_test(test_reply_forks SOURCES test_reply_forks.c LIBS stagger_node)
stagger_test(test_rpc SOURCES test_rpc.c rpc_process.c LIBS stagger_node)
stagger_test(test_rpc_parse SOURCES test_rpc_parse.c LIBS stagger_node)
stagger_test(test_pace SOURCES test_pace.c LIBS stagger_node)
stagger_test(test_rpc_rest SOURCES test_rpc_rest.c LIBS stagger_node)
stagger_test(test_rpc_pace SOURCES test_rpc_pace.c LIBS stagger_node)
stagger_test(test_light_fixtures SOURCES test_light_fixtures.c LIBS stagger_node)
stagger_test(test_rollcall SOURCES test_rollcall.c LIBS stagger_node)
stagger_test(test_query SOURCES test_query.c ../proto/query_text.c LIBS stagger_node)
stagger_test(test_chain_driver SOURCES test_chain_driver.c LIBS stagger_node)
stagger_executable(chain_probe chain_probe.c stagger_node)
stagger_executable(feed_tool "feed_tool.c;view_same.c" "stagger_node")
if(NOT STAGGER_FUZZ)
    stagger_executable(reply_tool "reply_tool.c;reply_flat.c" "stagger_node")
endif()

# --- the journal ---

foreach(name IN ITEMS test_journal test_journal_crash test_journal_flip)
    stagger_test(${name} SOURCES ${name}.c journal_life.c journal_sim.c LIBS stagger_node)
endforeach()
stagger_test(test_journal_upgrade SOURCES test_journal_upgrade.c LIBS stagger_node)
if(NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION) # what a member's world does is recorded by wrapping its calls
    set(journal_world journal_record.c ../coord/member_world.c ../coord/member_chain.c)
    set(journal_wraps "")
    foreach(name IN ITEMS view_begin view_block view_results coord_init coord_step)
        list(APPEND journal_wraps "-Wl,--wrap=${name}")
    endforeach()
    stagger_test(test_journal_replay SOURCES test_journal_replay.c journal_sim.c ${journal_world} LIBS stagger_node)
    stagger_executable(journal_tool "journal_tool.c;${journal_world}" "stagger_node;PkgConfig::CMOCKA")
    target_link_options(test_journal_replay PRIVATE ${journal_wraps})
    target_link_options(journal_tool PRIVATE ${journal_wraps})
endif()

# --- the agent's process: settings, limits, gossip and messages ---

foreach(name IN ITEMS test_settings test_settings_spelling)
    stagger_test(${name} SOURCES ${name}.c settings_case.c LIBS stagger_node)
endforeach()
stagger_test(test_limits SOURCES test_limits.c LIBS stagger_node)
stagger_test(test_gossip_key SOURCES test_gossip_key.c LIBS stagger_node)
stagger_test(test_messages SOURCES test_messages.c LIBS stagger_node)
stagger_test(test_roster SOURCES test_roster.c LIBS stagger_node)
stagger_test(test_problem SOURCES test_problem.c LIBS stagger_node)
stagger_executable(gossip_node gossip_node.c "stagger_node")
if(NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION) # an agent that lies about an upgrade
    stagger_executable(liar "${PROJECT_SOURCE_DIR}/node/main.c;liar.c" "stagger_node;stagger_sim")
    target_compile_definitions(liar PRIVATE "STAGGER_VERSION=\"liar\"" STAGGER_PORTABLE=0)
    target_link_options(liar PRIVATE "-Wl,--wrap=statement_write")
endif()

# --- the runtime: steps, hooks, nodes that outlive the agent ---

stagger_test(test_lock SOURCES test_lock.c LIBS stagger_node)
stagger_test(test_node_log SOURCES test_node_log.c LIBS stagger_node)
stagger_test(test_node_words SOURCES test_node_words.c LIBS stagger_node)
stagger_test(test_docker SOURCES test_docker.c LIBS stagger_node)
stagger_test(test_start_command SOURCES test_start_command.c LIBS stagger_node)
stagger_test(test_compose_advice SOURCES test_compose_advice.c LIBS stagger_node)
stagger_test(test_program SOURCES test_program.c LIBS stagger_node)
stagger_test(test_thread SOURCES test_thread.c LIBS stagger_node)
stagger_test(test_packages SOURCES test_packages.c LIBS stagger_node)
stagger_test(test_resolve SOURCES test_resolve.c LIBS stagger_node)
stagger_test(test_orders SOURCES test_orders.c LIBS stagger_node)
stagger_test(test_remedy SOURCES test_remedy.c LIBS stagger_node)
stagger_test(test_watch SOURCES test_watch.c LIBS stagger_node)
stagger_test(test_upgrade_info SOURCES test_upgrade_info.c LIBS stagger_node)
stagger_test(test_prospect SOURCES test_prospect.c LIBS stagger_node)
stagger_test(test_upgrade_resource SOURCES test_upgrade_resource.c LIBS stagger_node)
stagger_test(test_upgrade_height SOURCES test_upgrade_height.c LIBS stagger_node)
stagger_test(test_upgrade_switch SOURCES test_upgrade_switch.c LIBS stagger_node)
stagger_test(test_upgrade_history SOURCES test_upgrade_history.c LIBS stagger_node)
stagger_test(test_launch SOURCES test_launch.c LIBS stagger_node)
stagger_test(test_sandbox SOURCES test_sandbox.c LIBS stagger_node)
stagger_test(test_durable SOURCES test_durable.c LIBS stagger_node)
stagger_test(test_signer_watch SOURCES test_signer_watch.c LIBS stagger_node)
stagger_test(test_errand SOURCES test_errand.c LIBS stagger_node)
stagger_test(test_board SOURCES test_board.c LIBS stagger_node)
if(NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION) # the tool is made to die at every call by wrapping them
    stagger_executable(runtime_tool runtime_tool.c "stagger_node")
    foreach(name IN ITEMS copy_file_range fchmod flock fork fsync ftruncate linkat mkdirat pidfd_send_signal pwrite
            renameat renameat2 send symlinkat unlinkat)
        target_link_options(runtime_tool PRIVATE "-Wl,--wrap=${name}")
    endforeach()
    stagger_executable(systemd_standin systemd_standin.c PkgConfig::LIBSYSTEMD)
    stagger_executable(fault_injector fault_injector.c Threads::Threads)
    stagger_executable(snapshot_tool snapshot_tool.c stagger_node)
    include(lean_tool.cmake)
endif()

# --- the control socket, and the agent's desk behind it ---

foreach(name IN ITEMS test_agent_jail test_agent_open test_agent_operator test_agent_status test_group_gate test_guard_trial test_loaded_program test_needed_upgrade test_status_consistency)
    stagger_test(${name} SOURCES ${name}.c desk_world.c told_node.c control_probe.c ../coord/member_world.c ../coord/member_chain.c LIBS stagger_node)
endforeach()
stagger_test(test_requests_file SOURCES test_requests_file.c LIBS stagger_node)
stagger_test(test_events SOURCES test_events.c LIBS stagger_node)
stagger_test(test_fingerprint SOURCES test_fingerprint.c LIBS stagger_node)
stagger_test(test_toml_syntax SOURCES test_toml_syntax.c LIBS stagger_node)
stagger_test(test_free_space SOURCES test_free_space.c LIBS stagger_node)
stagger_test(test_node_options SOURCES test_node_options.c LIBS stagger_node)
stagger_test(test_proof SOURCES test_proof.c LIBS stagger_node)
stagger_test(test_wake SOURCES test_wake.c LIBS stagger_node)
stagger_test(test_agreed SOURCES test_agreed.c LIBS stagger_node)
stagger_test(test_halted SOURCES test_halted.c LIBS stagger_node)
stagger_test(test_launch_settings SOURCES test_launch_settings.c LIBS stagger_node)
stagger_test(test_mempool SOURCES test_mempool.c LIBS stagger_node)
stagger_test(test_left_lines SOURCES test_left_lines.c LIBS stagger_node)
if(NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION) # gossip is replaced by wrapping its reader
    stagger_test(test_upgrade_store SOURCES test_upgrade_store.c told_node.c journal_sim.c LIBS stagger_node)
    target_link_options(test_upgrade_store PRIVATE "-Wl,--wrap=readiness_read_statement")
endif()
if(NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION) # the clock is set forward by wrapping it
    foreach(name IN ITEMS test_control test_control_path)
        stagger_test(${name} SOURCES ${name}.c control_server.c control_probe.c LIBS stagger_node)
        target_link_options(${name} PRIVATE -Wl,--wrap=zclock_mono)
    endforeach()
    stagger_test(test_aside SOURCES test_aside.c LIBS stagger_node)
    target_link_options(test_aside PRIVATE -Wl,--wrap=zclock_mono,--wrap=fopen,--wrap=syncfs,--wrap=fsync)
    stagger_test(test_node_progress SOURCES test_node_progress.c LIBS stagger_node)
    target_link_options(test_node_progress PRIVATE -Wl,--wrap=zclock_mono)
    stagger_test(test_stall SOURCES test_stall.c LIBS stagger_node)
    target_link_options(test_stall PRIVATE "-Wl,--wrap=zclock_mono,--wrap=zclock_time")
    stagger_test(test_agent_store SOURCES test_agent_store.c idle_guard.c told_node.c journal_sim.c ../coord/member_world.c
        ../coord/member_chain.c LIBS stagger_node)
    foreach(name IN ITEMS zclock_mono coord_step rpc_call feed_head feed_view feed_pace feed_look feed_own feed_validator)
        target_link_options(test_agent_store PRIVATE "-Wl,--wrap=${name}")
    endforeach()
    # Its stand-ins win over the library's functions, even if their file is linked for another one.
    target_link_options(test_agent_store PRIVATE -Wl,--allow-multiple-definition)
    stagger_test(test_boot_bar SOURCES test_boot_bar.c LIBS stagger_node)
    foreach(name IN ITEMS guard_has_previous_version guard_is_node_seen_running vitals_judge_chain guard_signs_elsewhere
            keeper_forget keeper_get_facts keeper_look keeper_set_policy runtime_get_bar_file runtime_is_starting
            runtime_waits_at_gate zclock_mono)
        target_link_options(test_boot_bar PRIVATE "-Wl,--wrap=${name}")
    endforeach()
    stagger_test(test_agreed_agent SOURCES test_agreed_agent.c told_node.c LIBS stagger_node)
    foreach(name IN ITEMS keeper_get_facts node_height_estimate_head agent_block_ms rpc_call runtime_can_switch runtime_check_keeps_data runtime_falls runtime_has_exited
            runtime_health runtime_installed runtime_pid runtime_sees_node runtime_traits runtime_version zclock_mono)
        target_link_options(test_agreed_agent PRIVATE "-Wl,--wrap=${name}")
    endforeach()
    # An agent in a world of its own: what is not made there is the product's.
    stagger_test(test_incidents SOURCES test_incidents.c incidents_validator.c incidents_network.c incidents_upgrade.c incident_world.c told_node.c incident_binary.c ../coord/member_world.c ../coord/member_chain.c
        LIBS stagger_node)
    target_link_options(test_incidents PRIVATE "-Wl,--wrap=runtime_pid")
    stagger_test(test_alarm_facts SOURCES test_alarm_facts.c incident_world.c told_node.c incident_binary.c ../coord/member_world.c ../coord/member_chain.c LIBS stagger_node)
    target_link_options(test_alarm_facts PRIVATE "-Wl,--wrap=runtime_pid,--wrap=runtime_step,--wrap=node_progress_is_active")
    stagger_test(test_planned SOURCES test_planned.c incident_world.c told_node.c incident_binary.c ../coord/member_world.c ../coord/member_chain.c LIBS stagger_node)
    target_link_options(test_planned PRIVATE "-Wl,--wrap=runtime_pid")
    stagger_test(test_advice SOURCES test_advice.c incident_world.c told_node.c incident_binary.c ../coord/member_world.c ../coord/member_chain.c LIBS stagger_node)
    target_link_options(test_advice PRIVATE "-Wl,--wrap=runtime_pid")
    stagger_test(test_outage_alerts SOURCES test_outage_alerts.c incident_world.c told_node.c incident_binary.c ../coord/member_world.c ../coord/member_chain.c LIBS stagger_node)
    target_link_options(test_outage_alerts PRIVATE "-Wl,--wrap=runtime_pid")
    stagger_test(test_false_evidence SOURCES test_false_evidence.c incident_world.c told_node.c incident_binary.c ../coord/member_world.c ../coord/member_chain.c LIBS stagger_node)
    target_link_options(test_false_evidence PRIVATE "-Wl,--wrap=runtime_pid")
    stagger_test(test_unknown_facts SOURCES test_unknown_facts.c incident_world.c told_node.c incident_binary.c ../coord/member_world.c ../coord/member_chain.c LIBS stagger_node)
    target_link_options(test_unknown_facts PRIVATE "-Wl,--wrap=runtime_pid,--wrap=rollcall_get")
    stagger_test(test_situation SOURCES test_situation.c incident_world.c told_node.c incident_binary.c ../coord/member_world.c ../coord/member_chain.c LIBS stagger_node)
    target_link_options(test_situation PRIVATE "-Wl,--wrap=runtime_pid,--wrap=rollcall_get,--wrap=rollcall_awaits_own_prevote")
    foreach(name IN ITEMS backup_is_full sender_create sender_destroy sender_close_if_idle sender_start_delivery sender_wait_until_idle feed_head feed_own
            feed_validator feed_view gossip_count gossip_double gossip_entry gossip_find gossip_record gossip_stats journal_has_gap
            journal_trouble observer_make_summary page_create page_destroy page_publish_state ready_get_change ready_get_digest ready_get_state ready_get_text runtime_health
            ready_get_reason ready_get_version ready_has_caveat
            runtime_falls runtime_has_exited runtime_installed runtime_is_installed runtime_traits runtime_name runtime_sees_node runtime_target runtime_version services_find_obstacle
            chain_compare readiness_read_statement rpc_call runtime_find_volume_binary runtime_get_bar_file runtime_has_backup runtime_leads_back runtime_previous web_answer web_get_header web_count_streams zclock_mono zclock_time)
        target_link_options(test_incidents PRIVATE "-Wl,--wrap=${name}")
        target_link_options(test_alarm_facts PRIVATE "-Wl,--wrap=${name}")
        target_link_options(test_planned PRIVATE "-Wl,--wrap=${name}")
        target_link_options(test_advice PRIVATE "-Wl,--wrap=${name}")
        target_link_options(test_unknown_facts PRIVATE "-Wl,--wrap=${name}")
        target_link_options(test_situation PRIVATE "-Wl,--wrap=${name}")
        target_link_options(test_outage_alerts PRIVATE "-Wl,--wrap=${name}")
        target_link_options(test_false_evidence PRIVATE "-Wl,--wrap=${name}")
    endforeach()
endif()

# --- keys and who signs ---

stagger_test(test_keys SOURCES test_keys.c LIBS stagger_node PkgConfig::LIBCRYPTO)
stagger_test(test_mnemonic SOURCES test_mnemonic.c LIBS stagger_node)
stagger_test(test_signer SOURCES test_signer.c LIBS stagger_node)

# --- fuzz targets ---

stagger_fuzz(fuzz_config SOURCES fuzz_config.c hostile_input.c LIBS stagger_node)
stagger_fuzz(fuzz_control SOURCES fuzz_control.c LIBS stagger_node)
stagger_fuzz(fuzz_journal SOURCES fuzz_journal.c journal_sim.c LIBS stagger_node)
stagger_fuzz(fuzz_keys SOURCES fuzz_keys.c LIBS stagger_node)
stagger_fuzz(fuzz_rollcall SOURCES fuzz_rollcall.c LIBS stagger_node)
stagger_fuzz(fuzz_toml SOURCES fuzz_toml.c LIBS stagger_node)
stagger_fuzz(fuzz_rpc SOURCES fuzz_rpc.c reply_flat.c LIBS stagger_node)
foreach(name IN ITEMS config_edit plan_info reason refusal reply_peers resource shell_words unit
        upgrade_info url web_gate)
    stagger_fuzz(fuzz_${name} SOURCES fuzz_${name}.c hostile_input.c LIBS stagger_node)
endforeach()
