# The chaos test: see README.md.

add_library(chaos_preload MODULE native/preload_time.c native/preload_files.c native/preload_hosts.c native/preload_memory.c
    native/preload_bells.c native/preload_moments.c native/preload_order.c native/preload_priority.c native/preload_random.c)
add_library(chaos_driver MODULE native/driver.c)
add_executable(chaos_puppet native/puppet.c)
foreach(target IN ITEMS chaos_preload chaos_driver chaos_puppet)
    stagger_compiled(${target} "${CMAKE_DL_LIBS}")
endforeach()
add_custom_target(chaos_tools) # all that `sh tests/run.sh seeds` needs
add_dependencies(chaos_tools stagger chaos_preload chaos_driver chaos_puppet)

stagger_pytest(test_chaos_campaign unit 120 test_campaign.py)
stagger_pytest(test_chaos_comparisons unit 120 test_comparisons.py)
stagger_pytest(test_chaos_draw unit 120 test_draw.py)
stagger_pytest(test_chaos_networks unit 120 test_networks.py)
stagger_pytest(test_chaos_judge unit 120 test_judge.py)
stagger_pytest(test_chaos_judge_misses unit 120 test_judge_misses.py)
stagger_pytest(test_chaos_judge_harm unit 120 test_judge_harm.py)
stagger_pytest(test_chaos_judge_jail unit 120 test_judge_jail.py)
stagger_pytest(test_chaos_judge_last_word unit 120 test_judge_last_word.py)
stagger_pytest(test_chaos_judge_open_pages unit 120 test_judge_open_pages.py)
stagger_pytest(test_chaos_judge_turns unit 120 test_judge_turns.py)
stagger_pytest(test_chaos_judge_witness unit 120 test_judge_witness.py)
stagger_pytest(test_chaos_table unit 120 test_table.py)
stagger_pytest(test_chaos_halts unit 120 test_halts.py)
stagger_pytest(test_chaos_priority run 120 test_priority.py)
stagger_script(chaos_few run 600 PROPERTIES COST 60)
stagger_script(chaos_twice long 600)
stagger_script(chaos_quiet run 600)
stagger_script(chaos_table_few run 600)

foreach(name IN ITEMS network kills as_released updates updated_return table halts)
    stagger_script(chaos_${name} long 1800 PROPERTIES ${stories})
endforeach()

stagger_script(chaos_calm sweep 1800)
stagger_script(chaos_stored long 3600 PROPERTIES ${stories})
