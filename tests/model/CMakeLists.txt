# The protocol as a model that spin explores, and small worlds that are searched through with the core itself.

# Under sanitizers depth 3 takes over a minute, so there these searches are shallower. The other builds check the rules at depth 3.
set(depth 3)
if(STAGGER_SANITIZE)
    set(depth 2)
endif()

stagger_fast_executable(host_search "host_search.c;key_search.c;key_history_search.c" stagger_coord)
add_dependencies(first host_search)
stagger_command(test_host_search unit 120 host_search ${depth})
stagger_command(test_host_search_all sweep 3600 host_search 5)

stagger_fast_executable(group_search group_search.c stagger_coord)
add_dependencies(first group_search)
stagger_command(test_group_search unit 120 group_search ${depth})
stagger_command(test_group_search_all sweep 3600 group_search 5 1)

stagger_fast_executable(owner_search owner_search.c stagger_coord)
add_dependencies(first owner_search)
stagger_command(test_owner_search unit 120 owner_search)

stagger_fast_executable(vitals_search "vitals_search.c;../coord/vitals_world.c" stagger_coord)
add_dependencies(first vitals_search)
math(EXPR vitals_depth "${depth} + 1")
stagger_command(test_vitals_search unit 120 vitals_search ${vitals_depth})
stagger_command(test_vitals_search_all sweep 3600 vitals_search 6)

stagger_fast_executable(life_search "life_search.c;life_host.c;life_detours.c;life_placing.c"
    stagger_coord)
add_dependencies(first life_search)
stagger_command(test_life_search unit 120 life_search)

if(STAGGER_LINTS) # once is enough, so in the builds with lints
    stagger_script(test_model model 300)
    stagger_script(test_model_all sweep 900)
    stagger_fast_executable(search "${search_sources}" stagger_coord)
    add_dependencies(first search)
    stagger_command(test_search model 300 search --quick --drains 100)
    stagger_command(test_search_all sweep 1800 search)
endif()
