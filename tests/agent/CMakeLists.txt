# A running agent, and its feed, chain driver and gossip.

# --- feed, chain driver and gossip, each in a tool of tests/node ---

stagger_pytest(test_feed run 600 test_feed.py
    ONLY Ranges Following WithoutResults Elsewhere Journals::test_an_answer_that_cannot_be_read_is_not_another_chain
    TOOLS make_history feed_tool PROPERTIES COST 100)
stagger_pytest(test_feed_all long 900 test_feed.py TOOLS make_history feed_tool)
stagger_script(test_chain_driver_network run 300 TOOLS chain_probe)
stagger_script(test_submit_network run 300 TOOLS chain_probe)
stagger_pytest(test_gossip_net run 300 test_gossip_net.py TOOLS gossip_node PROPERTIES COST 60)
stagger_script(gossip_hostile long 900 TOOLS gossip_node)
if(NOT STAGGER_SANITIZE) # which keep freed memory
    stagger_pytest(test_reply_memory devnet 600 test_reply_memory.py)
endif()

# --- what operators see and are told ---

stagger_pytest(test_web command 300 test_web.py)
stagger_pytest(test_metrics devnet 300 test_metrics.py)
stagger_pytest(test_prometheus long 1800 test_prometheus.py PROPERTIES COST 300)
stagger_pytest(test_page_headline devnet 600 test_page_headline.py)
stagger_pytest(test_page_outage long 900 test_page_outage.py)
stagger_pytest(test_watch_real long 300 test_watch_real.py ON_CLOCK)
stagger_pytest(test_roll_call_agent long 600 test_roll_call_agent.py)
stagger_pytest(test_heartbeat long 1800 test_heartbeat.py ON_CLOCK)
stagger_pytest(test_notify_agent devnet 600 test_notify_agent.py ON_CLOCK)
stagger_pytest(test_status_advice devnet 600 test_status_advice.py ON_CLOCK)
stagger_pytest(test_last_alarm long 600 test_last_alarm.py ON_CLOCK)
stagger_pytest(test_control_cli devnet 600 test_control_cli.py ON_CLOCK)

# --- hosts, operators' mistakes, agents that are stopped and started, nodes that refuse ---

stagger_pytest(test_host_conditions devnet 900 test_host_conditions.py ON_CLOCK)
stagger_pytest(test_host_chains long 1800 test_host_chains.py ON_CLOCK PROPERTIES COST 150)
stagger_pytest(test_validator_move devnet 600 test_validator_move.py)
stagger_pytest(test_remote_signer long 600 test_remote_signer.py ON_CLOCK)
stagger_pytest(test_slow_agent long 900 test_slow_agent.py ON_CLOCK)
if(NOT STAGGER_SANITIZE AND NOT STAGGER_FUZZ AND NOT STAGGER_PORTABLE AND NOT STAGGER_COVERAGE)
    add_library(slow_calls MODULE slow_calls.c)
    stagger_compiled(slow_calls "${CMAKE_DL_LIBS}")
endif()
stagger_pytest(test_stopped long 600 test_stopped.py ON_CLOCK)
stagger_pytest(test_full_disk long 600 test_full_disk.py ON_CLOCK)
stagger_pytest(test_lost_logs long 600 test_lost_logs.py ON_CLOCK)
stagger_pytest(test_masked_words long 300 test_masked_words.py ON_CLOCK)
stagger_pytest(test_boot_pause long 900 test_boot_pause.py ON_CLOCK)
stagger_pytest(test_node_exits long 600 test_node_exits.py ON_CLOCK)
stagger_pytest(test_hints long 600 test_hints.py ON_CLOCK)
stagger_pytest(test_ways_out long 900 test_ways_out.py ON_CLOCK)
stagger_pytest(test_evidence_of_advice long 900 test_evidence_of_advice.py ON_CLOCK)
stagger_pytest(test_idle_chain long 1800 test_idle_chain.py ON_CLOCK)
stagger_pytest(test_pool_upgrade long 1800 test_pool_upgrade.py ON_CLOCK)
stagger_pytest(test_trial_evidence long 1200 test_trial_evidence.py ON_CLOCK)
stagger_pytest(test_trial_silence long 1200 test_trial_silence.py ON_CLOCK)
stagger_pytest(test_failed_patch long 600 test_failed_patch.py ON_CLOCK)
stagger_pytest(test_no_backup long 900 test_no_backup.py ON_CLOCK)
stagger_pytest(test_halt_wal long 900 test_halt_wal.py ON_CLOCK)
stagger_pytest(test_snapshot_agent long 1800 test_snapshot.py ON_CLOCK)
stagger_pytest(test_waiting_patch long 900 test_waiting_patch.py ON_CLOCK)
stagger_pytest(test_explain long 600 test_explain.py ON_CLOCK)
stagger_pytest(test_history long 900 test_history.py ON_CLOCK)
stagger_pytest(test_history_incidents long 900 test_history_incidents.py EXCEPT Clock ON_CLOCK)
stagger_pytest(test_history_clock long 300 test_history_incidents.py ONLY Clock)
stagger_pytest(test_history_files command 60 test_history_files.py)
stagger_pytest(test_history_release long 1800 test_history_release.py)
stagger_pytest(stored_work_release long 1800 test_stored_work.py ONLY Release PROPERTIES FIXTURES_SETUP stored_work)
stagger_pytest(test_stored_work long 1800 test_stored_work.py ONLY StoredWork ON_CLOCK PROPERTIES FIXTURES_REQUIRED stored_work)
stagger_pytest(test_maintenance_time long 900 test_maintenance_time.py ON_CLOCK)
stagger_pytest(test_agent_stall long 900 test_stall.py ON_CLOCK)
stagger_pytest(test_pause_in_halt long 600 test_pause_in_halt.py ON_CLOCK)
stagger_pytest(test_agent_errors long 1800 test_agent_errors.py EXCEPT Clock ON_CLOCK)
stagger_pytest(test_agent_wrong_clock long 300 test_agent_errors.py ONLY Clock PROPERTIES RUN_SERIAL ON)
stagger_pytest(test_agent_life long 1800 test_agent_life.py ON_CLOCK)
stagger_script(test_fault_recovery long 1800 TOOLS systemd_standin PROPERTIES COST 300)
stagger_script(test_fault_recovery_nodes long 1800 ON_CLOCK)
stagger_script(test_fault_recovery_all sweep 3600 TOOLS systemd_standin)

# --- a chain like a mainnet ---

stagger_pytest(test_cost long 600 test_cost.py ON_CLOCK)
stagger_pytest(test_large_chain long 900 test_large_chain.py ON_CLOCK)
stagger_pytest(test_large_turns long 1200 test_large_turns.py ON_CLOCK)
stagger_script(test_week sweep 14400 ON_CLOCK)

# --- upgrades ---

stagger_pytest(test_infra_plan devnet 300 test_infra_plan.py ON_CLOCK)
stagger_pytest(test_upgrade_script devnet 300 test_upgrade_script.py EXCEPT Missed Halted Migrates)
stagger_pytest(test_upgrade_missed devnet 300 test_upgrade_script.py ONLY Missed Halted)
stagger_pytest(test_upgrade_agreed long 1800 test_upgrade_agreed.py ON_CLOCK PROPERTIES COST 110)
stagger_pytest(test_six_tasks devnet 600 test_six_tasks.py EXCEPT Cosmos Halt)
stagger_pytest(test_six_tasks_cosmos long 600 test_six_tasks.py ONLY Cosmos ON_CLOCK)
stagger_pytest(test_six_tasks_halt long 600 test_six_tasks.py ONLY Halt ON_CLOCK)
stagger_pytest(test_patch_file long 600 test_patch_file.py)
stagger_pytest(test_previous_files long 600 test_previous_files.py ON_CLOCK)
stagger_pytest(test_slow_version long 600 test_slow_version.py ON_CLOCK)
stagger_pytest(test_proposals long 600 test_proposals.py ON_CLOCK)
stagger_pytest(test_upgrade_migrates long 300 test_upgrade_script.py ONLY Migrates)
stagger_pytest(test_upgrade_left_behind long 900 test_upgrade_left_behind.py ON_CLOCK)
stagger_pytest(test_checklist long 1800 test_checklist.py ON_CLOCK)
stagger_pytest(test_bad_release long 3600 test_bad_release.py ONLY BadRelease ON_CLOCK)
stagger_pytest(test_first_trial long 3600 test_bad_release.py ONLY SevenValidators ON_CLOCK)
stagger_pytest(test_bad_release_mixed real 3600 test_bad_release.py ONLY WithLastRelease)
stagger_pytest(test_upgrade_outlook long 1800 test_upgrade_outlook.py ON_CLOCK)
stagger_pytest(test_halt_advice long 1800 test_halt_advice.py ON_CLOCK)
stagger_pytest(test_status_follows long 1800 test_status_follows.py ON_CLOCK)
stagger_pytest(test_upgrade_across_halt long 1800 test_upgrade_across_halt.py ON_CLOCK)
stagger_pytest(test_upgrade_rehearsal long 1800 test_upgrade_rehearsal.py ON_CLOCK)
stagger_pytest(test_upgrade_rescue long 900 test_upgrade_rescue.py ON_CLOCK)
stagger_pytest(test_upgrade_plan_changes long 1200 test_upgrade_plan_changes.py ON_CLOCK)
stagger_pytest(test_upgrade_images long 1800 test_upgrade_images.py ON_CLOCK)
stagger_pytest(test_upgrade_supervised long 900 test_upgrade_supervised.py ON_CLOCK)
stagger_pytest(test_second_signer run 600 test_second_signer.py ONLY Maintenance)
stagger_pytest(test_second_signer_all long 1200 test_second_signer.py EXCEPT Maintenance WrongHome Snapshot SnapshotWithPause Boot ON_CLOCK PROPERTIES COST 80)
stagger_pytest(test_second_signer_boot long 600 test_second_signer.py ONLY Boot PROPERTIES COST 200) # relies on work taking time
stagger_pytest(test_second_signer_snapshot long 300 test_second_signer.py ONLY Snapshot SnapshotWithPause ON_CLOCK)
stagger_pytest(test_second_signer_wrong_home long 300 test_second_signer.py ONLY WrongHome ON_CLOCK)
stagger_pytest(test_witness long 1800 test_witness.py EXCEPT Terminal ON_CLOCK)
stagger_pytest(test_witness_terminal long 300 test_witness.py ONLY Terminal) # the clock has no /dev/tty
stagger_pytest(test_lone_node long 600 test_lone_node.py ON_CLOCK)
stagger_pytest(test_loaded long 600 test_loaded.py ON_CLOCK)
stagger_pytest(test_before_stop long 900 test_before_stop.py ON_CLOCK)
stagger_pytest(test_setup_again long 300 test_setup_again.py ON_CLOCK)
stagger_pytest(test_stop_gate long 900 test_stop_gate.py ON_CLOCK)
stagger_pytest(test_start_gate long 600 test_start_gate.py)
stagger_pytest(test_upgrade_single_validator long 1800 test_upgrade_single_validator.py EXCEPT Clock ON_CLOCK)
stagger_pytest(test_upgrade_wrong_clock long 600 test_upgrade_single_validator.py ONLY Clock)

# --- nodes that are not validators ---

stagger_pytest(test_follower long 1200 test_follower.py ON_CLOCK)
stagger_pytest(test_planned_work long 900 test_planned_work.py ON_CLOCK)

# --- groups ---

stagger_pytest(test_group_settings command 120 test_group.py ONLY Settings)
stagger_pytest(test_group_turns long 2400 test_group.py EXCEPT Settings Links Sentries ON_CLOCK)
stagger_pytest(test_group_sentries long 1200 test_group.py ONLY Sentries PROPERTIES COST 200) # relies on work taking time
stagger_pytest(test_group_links long 600 test_group.py ONLY Links ON_CLOCK)
