# `stagger sim`: whole runs, judged by others than the simulator, and what a person can type.

set(view_trace "VIEW_TRACE=$<TARGET_FILE:test_view_trace>")
stagger_script(test_scenarios run 900 ENV "${view_trace}" PROPERTIES COST 60)
stagger_script(test_scenarios_all sweep 1800 ENV "${view_trace}")
stagger_script(test_upgrades run 300)
stagger_script(test_upgrades_all sweep 7200)
stagger_script(test_golden command 300)
stagger_pytest(test_cli command 600 test_cli.py)
# It limits the memory of a refusal, to which AddressSanitizer would add all that was freed.
set_property(TEST test_cli APPEND PROPERTY ENVIRONMENT_MODIFICATION "ASAN_OPTIONS=string_append::quarantine_size_mb=1")
stagger_pytest(test_sim_replay command 120 test_sim_replay.py)
stagger_pytest(test_sim_page command 120 test_sim_page.py)
stagger_pytest(test_sim_floor command 300 test_sim_floor.py)
stagger_pytest(test_sim_answers command 600 test_sim_answers.py)
stagger_pytest(test_sim_planning command 300 test_sim_planning.py)
stagger_pytest(test_sim_coordinator command 300 test_sim_coordinator.py)
stagger_pytest(test_sim_summary run 300 test_sim_summary.py)
stagger_pytest(test_sim_options sweep 900 test_sim_options.py)
stagger_pytest(test_open_sim command 300 test_open_sim.py)

# Sweeps in parts. Seeds that nobody has run before can show old faults, so they judge no commit.
stagger_pytest(test_shard run 300 test_shard.py ONLY Merge)
stagger_pytest(test_shard_all sweep 600 test_shard.py)
stagger_script(fixed_seeds run 600)
stagger_script(fresh_seeds_all sweep 900)
