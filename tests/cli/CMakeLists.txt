# The commands that an operator types.

stagger_command(command_table command 60 sh "${CMAKE_CURRENT_SOURCE_DIR}/command_table.sh")
stagger_pytest(test_run_cli command 300 test_run_cli.py)
stagger_pytest(test_tx_cli command 300 test_tx_cli.py)
stagger_pytest(test_chain_cli command 300 test_chain_cli.py)
stagger_pytest(test_chain_forks command 300 test_chain_forks.py)
stagger_pytest(test_check_compose command 120 test_check_compose.py)
stagger_pytest(test_container_stack command 120 test_container_stack.py)
stagger_pytest(test_chain_proposals command 300 test_chain_proposals.py)
stagger_pytest(test_keys_command command 600 test_keys.py)
stagger_pytest(test_notify command 300 test_notify.py)
stagger_pytest(test_outbound_connections command 300 test_outbound_connections.py)
stagger_pytest(test_mock_agents command 120 test_mock_agents.py)
stagger_pytest(test_installed command 300 test_installed.py TOOLS systemd_standin)
if(TARGET journal_tool)
    stagger_pytest(test_replay command 120 test_replay.py TOOLS journal_tool)
endif()

stagger_pytest(test_genesis_cli command 600 test_genesis_cli.py)
stagger_pytest(test_genesis_bypass command 600 test_genesis_bypass.py)
# Debian's jq 1.6-2.1+deb12u3 loses strings while it reads its own library. Only whole stacks tell who has lost what.
set_property(TEST test_genesis_cli test_genesis_bypass APPEND PROPERTY ENVIRONMENT_MODIFICATION
    "ASAN_OPTIONS=string_append::fast_unwind_on_malloc=0"
    "LSAN_OPTIONS=set:suppressions=${PROJECT_SOURCE_DIR}/tests/data/leaks.txt:print_suppressions=0")

# --- `stagger turns` and `stagger watch`: made-up networks, served truthfully and not ---

stagger_pytest(test_turns run 600 test_turns.py ONLY Draws::test_recorded_network Draws::test_tables Distortions Worlds Usage
    TOOLS make_history feed_tool)
stagger_pytest(test_turns_all sweep 900 test_turns.py TOOLS make_history feed_tool)
stagger_pytest(test_watch_page run 600 test_watch_page.py TOOLS make_history feed_tool)
stagger_pytest(test_watch_page_all sweep 900 test_watch_page.py TOOLS make_history feed_tool ENV PAGE_VALIDATORS=400)
stagger_pytest(test_watch_agents command 300 test_watch_agents.py EXCEPT Slow)
stagger_pytest(test_watch_compare command 300 test_watch_compare.py)
stagger_pytest(test_wrong_program command 120 test_wrong_program.py)
stagger_pytest(test_tx_other_node command 120 test_tx_other_node.py)
stagger_pytest(test_prepare_json command 120 test_prepare_json.py)
stagger_pytest(test_watch_agents_slow long 300 test_watch_agents.py ONLY Slow)
stagger_pytest(test_fleet_page long 600 test_fleet_page.py)
stagger_pytest(test_page_states long 600 test_page_states.py)

# --- `stagger upgrade` ---

stagger_pytest(test_roll_call command 120 test_roll_call.py EXCEPT Networks)
stagger_pytest(test_roll_call_networks long 300 test_roll_call.py ONLY Networks)
stagger_pytest(test_upgrade_fetch command 300 test_upgrade_fetch.py)
stagger_pytest(test_upgrade_whole command 300 test_upgrade_whole.py)
stagger_pytest(test_upgrade_files command 300 test_upgrade_files.py EXCEPT TestMemory)
stagger_pytest(test_upgrade_placing command 300 test_upgrade_placing.py)
stagger_pytest(test_upgrade_memory run 300 test_upgrade_files.py ONLY TestMemory)
stagger_pytest(test_upgrade_status command 60 test_upgrade_status.py)
stagger_pytest(test_upgrade_step command 300 test_upgrade_step.py)
stagger_pytest(test_rehearsal command 600 test_rehearsal.py)
stagger_pytest(test_upgrade_without_agent devnet 300 test_upgrade_without_agent.py ON_CLOCK)
stagger_pytest(test_fatal_plan devnet 120 test_fatal_plan.py)
stagger_pytest(test_lossy_fork devnet 120 test_lossy_fork.py)
stagger_pytest(test_untrusted run 120 test_untrusted.py EXCEPT Plans)
stagger_pytest(test_untrusted_plan devnet 300 test_untrusted.py ONLY Plans ON_CLOCK)

# --- the first configuration of a host ---

stagger_pytest(test_root_rights run 600 test_root_rights.py)
stagger_pytest(test_root_rights_evidence command 300 test_root_rights_evidence.py)
# LeakSanitizer cannot look into a process that has changed its user.
set_property(TEST test_root_rights_evidence APPEND PROPERTY ENVIRONMENT_MODIFICATION "ASAN_OPTIONS=string_append::detect_leaks=0")
stagger_pytest(test_setup command 600 test_setup.py EXCEPT FirstTurn)
stagger_pytest(test_setup_takeover command 300 test_setup_takeover.py)
stagger_pytest(test_setup_start command 120 test_setup_start.py)
stagger_pytest(test_setup_move command 120 test_setup_move.py)
stagger_pytest(test_setup_rights command 600 test_setup_rights.py)
stagger_pytest(test_setup_height command 120 test_setup_height.py)
if(TARGET systemd_standin)
    stagger_pytest(test_setup_first_turn devnet 600 test_setup.py ONLY FirstTurn TOOLS systemd_standin)
endif()

# --- what the pages tell people to copy ---

stagger_pytest(test_docs command 600 test_docs.py)
stagger_pytest(test_help command 600 test_help.py)

# --- what was released, where $STAGGER_SHARED has it ---

stagger_pytest(test_released command 300 test_released.py EXCEPT GoingOn Situations Consumer)
stagger_pytest(released_situations long 1800 test_released.py ONLY Situations PROPERTIES ${network})
stagger_pytest(released_goes_on long 900 test_released.py ONLY GoingOn Consumer PROPERTIES ${devnet_ports})
stagger_pytest(test_check run 900 test_check.py)
stagger_pytest(test_big_settings command 300 test_big_settings.py)
stagger_pytest(test_check_files command 300 test_check_files.py)
set_property(TEST test_check_files APPEND PROPERTY ENVIRONMENT_MODIFICATION "ASAN_OPTIONS=string_append::detect_leaks=0")
stagger_pytest(test_check_remedies long 900 test_check_remedies.py ON_CLOCK)
