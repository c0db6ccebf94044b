# Tests and benchmarks. `ctest --preset dev -L lint` runs one label; CONTRIBUTING.md says what each holds, and what runs
# when.
#
#     stagger_test(NAME SOURCES coord/test_view.c coord/oracle.c LIBS stagger_coord [LABEL unit] [TIMEOUT 300])
#     stagger_fuzz(NAME SOURCES proto/fuzz_genesis.c LIBS stagger_sim)
#     stagger_bench(NAME SOURCES bench/speed.c LIBS stagger_sim)
#
# A test finds the tree in the macro STAGGER_SOURCE_DIR and in its environment, beside STAGGER, the
# path of the executable. Data beside the repository lies in $STAGGER_SHARED, by default in
# ../shared from the tree; a test that finds none there skips what needs it.
pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka>=1.1)

# The environment, label and time limit that all tests share. The limit is for what hangs: others may keep the machine busy.
function(stagger_test_properties name label timeout)
    math(EXPR timeout "4 * ${timeout}")
    set_tests_properties(${name} PROPERTIES
        LABELS ${label}
        TIMEOUT ${timeout}
        ENVIRONMENT "STAGGER=$<TARGET_FILE:stagger>;STAGGER_SOURCE_DIR=${PROJECT_SOURCE_DIR};PYTHONPATH=${PROJECT_SOURCE_DIR}"
    )
endfunction()

# What the first tests need (`tests/run.sh`): neither benchmarks, nor the rules with broken variants.
add_custom_target(first)
add_dependencies(first stagger)

# A program whose own pace matters: it looks through many worlds, or measures.
function(stagger_fast_executable name sources libs)
    add_executable(${name} ${sources})
    stagger_compiled(${name} "${libs}")
endfunction()

# Tests and their tools. What they test is optimised, they are not: they compile in a third of the time. Each source after the
# first is compiled once for all that have it.
function(stagger_executable name sources libs)
    list(POP_FRONT sources first)
    set(parts "")
    foreach(source IN LISTS sources)
        string(MAKE_C_IDENTIFIER "part_${source}" part)
        if(NOT TARGET ${part})
            add_library(${part} OBJECT ${source})
            stagger_compiled(${part} "${libs}" -O0)
        endif()
        list(APPEND parts $<TARGET_OBJECTS:${part}>)
    endforeach()
    add_executable(${name} ${first} ${parts})
    stagger_compiled(${name} "${libs}" -O0)
    add_dependencies(first ${name})
endfunction()

function(stagger_compiled target libs)
    target_include_directories(${target} PRIVATE "${PROJECT_SOURCE_DIR}")
    target_compile_definitions(${target} PRIVATE _POSIX_C_SOURCE=200809L
        "STAGGER_SOURCE_DIR=\"${PROJECT_SOURCE_DIR}\"")
    target_link_libraries(${target} PRIVATE ${libs})
    if(NOT STAGGER_FUZZ)
        target_compile_options(${target} PRIVATE ${ARGN})
    endif()
endfunction()

function(stagger_test name)
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "LABEL;TIMEOUT" "SOURCES;LIBS;ARGS")
    if(NOT arg_LABEL)
        set(arg_LABEL unit)
    endif()
    if(NOT arg_TIMEOUT)
        set(arg_TIMEOUT 300)
    endif()
    stagger_executable(${name} "${arg_SOURCES}" "${arg_LIBS};PkgConfig::CMOCKA")
    add_test(NAME ${name} COMMAND ${name} ${arg_ARGS})
    stagger_test_properties(${name} ${arg_LABEL} ${arg_TIMEOUT})
endfunction()

# A script as a test; it says with status 77 that it could not run here.
function(stagger_script name label timeout)
    add_test(NAME ${name} COMMAND ${ARGN} WORKING_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}")
    stagger_test_properties(${name} ${label} ${timeout})
    set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77)
endfunction()

# A libFuzzer target, in the fuzz preset only. ctest runs it for a moment over its corpus
# (tests/corpus/NAME, if there is one); a long search is started by hand:
#     build/fuzz/tests/NAME build/fuzz/tests/NAME.found tests/corpus/NAME
function(stagger_fuzz name)
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LIBS")
    set(corpus "${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name}")
    if(NOT STAGGER_FUZZ)
        stagger_executable(replay_${name} "${arg_SOURCES};support/fuzz_replay.c" "${arg_LIBS}")
        add_test(NAME replay_${name} COMMAND replay_${name} "${corpus}")
        stagger_test_properties(replay_${name} unit 120)
        return()
    endif()
    stagger_executable(${name} "${arg_SOURCES}" "${arg_LIBS}")
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    set(found "${CMAKE_CURRENT_BINARY_DIR}/${name}.found")
    file(MAKE_DIRECTORY "${found}")
    add_test(NAME ${name} COMMAND ${name} -max_total_time=20 -seed=1 -timeout=10 "${found}" "${corpus}")
    stagger_test_properties(${name} fuzz 120)
endfunction()

# A program that measures. Its figures mean something in the release preset only.
function(stagger_bench name)
    if(STAGGER_SANITIZE)
        return()
    endif()
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LIBS")
    stagger_fast_executable(${name} "${arg_SOURCES}" "${arg_LIBS}")
    set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}/bench")
endfunction()

# --- the command ---

stagger_script(command_table command 60 sh "${CMAKE_CURRENT_SOURCE_DIR}/cli/command_table.sh")

# --- the core ---

stagger_test(test_charter SOURCES coord/test_charter.c LIBS stagger_coord PkgConfig::LIBCRYPTO)
stagger_test(test_draw_key SOURCES coord/test_draw_key.c coord/oracle.c LIBS stagger_coord PkgConfig::LIBCRYPTO)
stagger_test(test_view_oracle
    SOURCES coord/test_view_oracle.c coord/oracle.c coord/history.c
    LIBS stagger_coord PkgConfig::LIBCRYPTO
)
stagger_test(test_view_story SOURCES coord/test_view_story.c coord/oracle.c LIBS stagger_coord PkgConfig::LIBCRYPTO)
stagger_test(test_view_trace
    SOURCES coord/test_view_trace.c coord/trace_read.c coord/oracle.c
    LIBS stagger_coord PkgConfig::LIBCRYPTO PkgConfig::YAJL
)

foreach(name IN ITEMS alone crash limits operator properties return rules silent story trial window)
    stagger_test(test_member_${name}
        SOURCES coord/test_member_${name}.c coord/member_world.c coord/member_chain.c
        LIBS stagger_coord
    )
endforeach()
stagger_test(test_member_table SOURCES coord/test_member_table.c LIBS stagger_coord)
stagger_test(test_upgrade_table SOURCES coord/test_upgrade_table.c LIBS stagger_coord)
stagger_test(test_upgrade_wait SOURCES coord/test_upgrade_wait.c coord/upgrade_world.c LIBS stagger_coord)

stagger_test(test_roll SOURCES coord/test_roll.c LIBS stagger_coord)
stagger_test(test_reopen SOURCES coord/test_reopen.c LIBS stagger_coord)

# Upgrades with the core itself: random ones, and all ways that small ones can go for a while.
set(upgrade_worlds coord/test_upgrade_worlds.c coord/upgrade_scenes.c coord/upgrade_search.c coord/upgrade_world.c
    model/search_table.c)
stagger_fast_executable(test_upgrade_worlds "${upgrade_worlds}" stagger_coord)
add_dependencies(first test_upgrade_worlds)
add_test(NAME test_upgrade_worlds COMMAND test_upgrade_worlds)
stagger_test_properties(test_upgrade_worlds model 300)
add_test(NAME test_upgrade_worlds_all COMMAND test_upgrade_worlds --full)
stagger_test_properties(test_upgrade_worlds_all long 3600)

if(NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION) # allocations are made to fail by wrapping them
    stagger_test(test_coord_edges SOURCES coord/test_coord_edges.c coord/member_world.c coord/member_chain.c
        LIBS stagger_coord PkgConfig::LIBCRYPTO)
    target_link_options(test_coord_edges PRIVATE -Wl,--wrap=calloc -Wl,--wrap=EVP_MD_fetch
        -Wl,--wrap=EVP_MD_CTX_new -Wl,--wrap=EVP_DigestInit_ex2)
endif()

# --- the simulator ---

foreach(name IN ITEMS test_chain test_chain_blocks test_chain_dcl test_config test_mesh test_network_file test_scenario test_synthetic
        test_valset)
    stagger_test(${name} SOURCES sim/${name}.c LIBS stagger_sim)
endforeach()
foreach(name IN ITEMS test_report test_report_page)
    stagger_test(${name} SOURCES sim/${name}.c sim/report_text.c LIBS stagger_sim PkgConfig::YAJL)
endforeach()

# Whole runs, judged by others than the simulator; and what a person can type.
find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)
set(scenarios "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/scenarios/scenarios.py")
stagger_script(test_scenarios run 900 ${scenarios} --quick)
stagger_script(test_scenarios_all long 1800 ${scenarios})
set(upgrades "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/scenarios/upgrades.py")
stagger_script(test_upgrades run 300 ${upgrades})
stagger_script(test_upgrades_all long 7200 ${upgrades} --long)
set_property(TEST test_scenarios test_scenarios_all APPEND PROPERTY ENVIRONMENT "VIEW_TRACE=$<TARGET_FILE:test_view_trace>")
stagger_script(test_golden command 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/scenarios/golden.py")
stagger_script(test_cli command 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/scenarios/test_cli.py")

# Sweeps in parts, and seeds that nobody has run before: of the commit's own.
set(shard "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/scenarios/test_shard.py")
stagger_script(test_shard run 300 ${shard} Merge)
stagger_script(test_shard_all long 600 ${shard})
set(fresh_seeds "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/scenarios/fresh_seeds.py")
stagger_script(fresh_seeds run 600 ${fresh_seeds})
stagger_script(fresh_seeds_all long 900 ${fresh_seeds} --times 5)

# --- headers and commits, beside an implementation of their own in Python ---

stagger_test(test_header SOURCES proto/test_header.c proto/light_world.c LIBS stagger_proto PkgConfig::LIBCRYPTO)
stagger_test(test_ed25519 LIBS stagger_proto SOURCES proto/test_ed25519.c)
stagger_test(test_commit SOURCES proto/test_commit.c proto/light_world.c LIBS stagger_proto PkgConfig::LIBCRYPTO)
stagger_test(test_light_fixtures SOURCES node/test_light_fixtures.c LIBS stagger_node)
stagger_executable(light_tool proto/light_tool.c stagger_proto)
stagger_script(test_light unit 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/reference/light.py")
set_property(TEST test_light APPEND PROPERTY ENVIRONMENT "LIGHT_TOOL=$<TARGET_FILE:light_tool>")

# --- exported states of networks ---

foreach(name IN ITEMS test_genesis test_genesis_hostile test_genesis_saved test_genesis_values)
    stagger_test(${name} SOURCES proto/${name}.c proto/genesis_text.c
        LIBS stagger_proto PkgConfig::LIBCRYPTO PkgConfig::ZLIB)
endforeach()

stagger_script(test_genesis_cli command 600 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_genesis_cli.py")
# Debian's jq 1.6-2.1+deb12u3 loses strings while it reads its own library. Only whole stacks tell who has lost what.
set_property(TEST test_genesis_cli PROPERTY ENVIRONMENT_MODIFICATION "ASAN_OPTIONS=string_append::fast_unwind_on_malloc=0"
    "LSAN_OPTIONS=set:suppressions=${CMAKE_CURRENT_SOURCE_DIR}/data/leaks.txt:print_suppressions=0")

# --- transactions ---

foreach(name IN ITEMS test_account test_bech32 test_encoding test_stranger test_text)
    stagger_test(${name} SOURCES proto/${name}.c LIBS stagger_proto)
endforeach()
stagger_test(test_tx SOURCES proto/test_tx.c proto/tx_text.c LIBS stagger_proto)
stagger_test(test_tx_bytes SOURCES proto/test_tx_bytes.c proto/tx_text.c LIBS stagger_proto)
stagger_test(test_tx_request SOURCES proto/test_tx_request.c proto/tx_text.c LIBS stagger_proto)
stagger_executable(tx_tool proto/tx_tool.c "stagger_proto;PkgConfig::JANSSON")
stagger_script(test_tx_vectors unit 300 "${Python3_EXECUTABLE}" -B
    "${CMAKE_CURRENT_SOURCE_DIR}/reference/tx_vectors.py" "$<TARGET_FILE:tx_tool>")

# --- replies of nodes, and the client that asks for them ---

stagger_test(test_reply SOURCES node/test_reply.c node/reply_flat.c LIBS stagger_node)
stagger_test(test_reply_changes SOURCES node/test_reply_changes.c node/reply_flat.c LIBS stagger_node)
stagger_test(test_rpc SOURCES node/test_rpc.c node/rpc_process.c LIBS stagger_node)
stagger_test(test_rpc_parse SOURCES node/test_rpc_parse.c LIBS stagger_node)
stagger_test(test_rpc_pace SOURCES node/test_rpc_pace.c LIBS stagger_node)

# --- the feed and `stagger turns`: made-up networks, served truthfully and not ---

stagger_executable(make_history "proto/make_history.c;proto/made_chain.c;proto/made_json.c;proto/made_tx.c;coord/oracle.c"
    "stagger_proto;stagger_coord;PkgConfig::LIBCRYPTO")
set(turns "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_turns.py")
stagger_script(test_turns run 600 ${turns} Draws.test_recorded_network Draws.test_tables Distortions Worlds Usage)
stagger_script(test_turns_all long 900 ${turns})
stagger_executable(feed_tool "node/feed_tool.c;node/view_same.c" "stagger_node")
set(feed "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/agent/test_feed.py")
stagger_script(test_feed run 600 ${feed} Ranges Following WithoutResults Elsewhere
    Journals.test_an_answer_that_cannot_be_read_is_not_another_chain)
stagger_script(test_feed_all long 900 ${feed})
stagger_script(test_page_headline devnet 600 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/agent/test_page_headline.py")
set(page "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_watch_page.py")
stagger_script(test_watch_page run 600 ${page})
stagger_script(test_watch_page_all long 900 ${page})
set_property(TEST test_watch_page_all APPEND PROPERTY ENVIRONMENT "PAGE_VALIDATORS=400")
set_property(TEST test_turns test_turns_all test_feed test_feed_all test_watch_page test_watch_page_all APPEND PROPERTY ENVIRONMENT
    "MAKE_HISTORY=$<TARGET_FILE:make_history>;FEED_TOOL=$<TARGET_FILE:feed_tool>")

# --- the devnet's application, and its block log ---

foreach(name IN ITEMS test_app_cosmos test_app_dcl test_app_kira test_app_kira_blocks test_app_poor test_app_query test_app_replay)
    stagger_test(${name} SOURCES sim/${name}.c sim/app_world.c LIBS stagger_sim stagger_proto PkgConfig::LIBCRYPTO)
endforeach()
stagger_executable(app_tool "sim/app_tool.c;sim/chain_text.c" "stagger_sim;stagger_proto;PkgConfig::JANSSON")
stagger_executable(model_tool "sim/model_tool.c;sim/chain_text.c" "stagger_sim;stagger_proto;PkgConfig::JANSSON")
stagger_script(test_app_history unit 120 "${Python3_EXECUTABLE}" -B
    "${CMAKE_CURRENT_SOURCE_DIR}/reference/app_history.py" "$<TARGET_FILE:app_tool>")
stagger_fuzz(fuzz_app SOURCES sim/fuzz_app.c sim/app_world.c
    LIBS stagger_sim stagger_proto PkgConfig::LIBCRYPTO PkgConfig::CMOCKA)
stagger_test(test_store SOURCES sim/test_store.c LIBS stagger_sim stagger_proto)

# --- the protocol as a model, explored by spin; once is enough, so in the builds with lints ---

if(STAGGER_LINTS)
    set(model_check "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/model/check.py")
    stagger_script(test_model model 300 ${model_check} short-epochs low-floor NO_THIRDS SET_OF_E GONE_IGNORED)
    stagger_script(test_model_all long 900 ${model_check})
endif()

# --- small worlds searched through with the core itself ---

set(search_sources search.c search_chain.c search_drain.c search_judge.c search_local.c search_replay.c search_sets.c
    search_table.c search_world.c)
list(TRANSFORM search_sources PREPEND model/)
if(STAGGER_LINTS)
    stagger_fast_executable(search "${search_sources}" stagger_coord)
    add_dependencies(first search)
    add_test(NAME test_search COMMAND search --quick --drains 100)
    stagger_test_properties(test_search model 300)
    add_test(NAME test_search_all COMMAND search)
    stagger_test_properties(test_search_all long 1800)
endif()

# --- the open draw ---

stagger_test(test_open SOURCES coord/test_open.c LIBS stagger_coord)
stagger_executable(open_tool coord/open_tool.c stagger_coord)
stagger_script(test_open_oracle unit 120 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/reference/open_draw.py"
    "$<TARGET_FILE:open_tool>")

stagger_fast_executable(open_search "coord/open_search.c;coord/cheap_digest.c" stagger_coord)
add_dependencies(first open_search)
stagger_script(test_open_search unit 120 open_search 3000)
stagger_fast_executable(host_search model/host_search.c stagger_coord)
add_dependencies(first host_search)
stagger_script(test_host_search unit 120 host_search 3)
stagger_script(test_host_search_all long 3600 host_search 5)

stagger_script(test_sim_replay command 120 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/scenarios/test_sim_replay.py")
stagger_script(test_sim_page command 120 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/scenarios/test_sim_page.py")
stagger_script(test_sim_answers command 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/scenarios/test_sim_answers.py")
stagger_script(test_open_sim command 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/scenarios/test_open_sim.py")

# --- broken variants of the rules, which the checks must notice ---

# The core once more, and of the simulator and the agent the few files that mutations/variants.txt names: copies with all variants in them.
# Assertions are off there, since it is the checks that are tried.
function(stagger_broken_core)
    set(list "${CMAKE_CURRENT_SOURCE_DIR}/mutations/variants.txt")
    set(tool "${CMAKE_CURRENT_SOURCE_DIR}/mutations/variants.py")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${list}")
    file(STRINGS "${list}" changed REGEX "^    in ")
    list(TRANSFORM changed REPLACE "^    in " "")
    list(REMOVE_DUPLICATES changed)
    get_target_property(sources stagger_coord SOURCES)
    list(TRANSFORM sources PREPEND coord/)
    list(REMOVE_ITEM sources ${changed})
    list(TRANSFORM sources PREPEND "${PROJECT_SOURCE_DIR}/")
    set(broken "${CMAKE_CURRENT_BINARY_DIR}/broken")
    set(sim_sources "")
    set(node_sources "")
    foreach(file IN LISTS changed)
        add_custom_command(OUTPUT "${broken}/${file}"
            COMMAND "${Python3_EXECUTABLE}" -B "${tool}" "${file}" "${broken}/${file}"
            DEPENDS "${list}" "${tool}" "${PROJECT_SOURCE_DIR}/${file}" VERBATIM)
        if(file MATCHES "^sim/")
            list(APPEND sim_sources "${broken}/${file}")
        elseif(file MATCHES "^node/")
            list(APPEND node_sources "${broken}/${file}")
        else()
            list(APPEND sources "${broken}/${file}")
        endif()
    endforeach()
    add_library(broken_core OBJECT mutations/variant.c ${sources})
    add_library(broken_sim OBJECT ${sim_sources})
    foreach(part IN ITEMS broken_core broken_sim)
        target_include_directories(${part} BEFORE PRIVATE "${broken}")
        stagger_compiled(${part} "PkgConfig::LIBCRYPTO" -DNDEBUG -Wno-unused)
    endforeach()
    add_library(broken_node OBJECT mutations/variant.c ${node_sources})
    stagger_compiled(broken_node "PkgConfig::CZMQ;PkgConfig::JANSSON" -O0 -Wno-unused -D_GNU_SOURCE=) # variant.h comes before a file's own
endfunction()

if(STAGGER_LINTS) # once is enough
    stagger_broken_core()
    stagger_fast_executable(broken_simulator mutations/simulator.c "broken_core;broken_sim;stagger_sim;stagger_proto")
    stagger_fast_executable(broken_search "${search_sources}" "broken_core;PkgConfig::LIBCRYPTO")
    stagger_fast_executable(broken_worlds "${upgrade_worlds}" "broken_core;PkgConfig::LIBCRYPTO")
    stagger_fast_executable(broken_open coord/open_search.c "broken_core;PkgConfig::LIBCRYPTO")
    stagger_fast_executable(broken_host model/host_search.c "broken_core;PkgConfig::LIBCRYPTO")
    foreach(catcher IN ITEMS simulator search worlds open host)
        stagger_script(test_broken_${catcher} run 300 "${Python3_EXECUTABLE}" -B
            "${CMAKE_CURRENT_SOURCE_DIR}/mutations/catch.py" ${catcher} "$<TARGET_FILE:broken_${catcher}>")
    endforeach()
    set(units "broken_core;PkgConfig::LIBCRYPTO;PkgConfig::CMOCKA")
    foreach(name IN ITEMS operator return rules silent story)
        stagger_fast_executable(broken_unit_member_${name} "coord/test_member_${name}.c;$<TARGET_OBJECTS:part_coord_member_world_c>;$<TARGET_OBJECTS:part_coord_member_chain_c>" "${units}")
    endforeach()
    foreach(name IN ITEMS boundary open reopen view_story)
        stagger_fast_executable(broken_unit_${name} "coord/test_${name}.c;$<TARGET_OBJECTS:part_coord_oracle_c>" "${units}")
    endforeach()
    stagger_script(test_broken_units run 300 "${Python3_EXECUTABLE}" -B
        "${CMAKE_CURRENT_SOURCE_DIR}/mutations/catch.py" units "${CMAKE_CURRENT_BINARY_DIR}/broken_unit_")
endif()

# --- records and gossip: frame by frame, and whole networks in one process ---

stagger_test(test_record SOURCES proto/test_record.c LIBS stagger_proto)
foreach(name IN ITEMS test_gossip test_gossip_own)
    stagger_test(${name} SOURCES proto/${name}.c proto/gossip_fixture.c proto/gossip_world.c
        LIBS stagger_proto PkgConfig::LIBCRYPTO)
endforeach()
stagger_test(test_statement SOURCES proto/test_statement.c LIBS stagger_proto)
foreach(name IN ITEMS test_gossip_merge test_gossip_upgrade)
    stagger_test(${name} SOURCES proto/${name}.c proto/gossip_world.c LIBS stagger_proto)
endforeach()
if(NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION) # allocations are counted by wrapping them
    stagger_test(test_gossip_world SOURCES proto/test_gossip_world.c proto/gossip_world.c LIBS stagger_proto LABEL run)
    target_link_options(test_gossip_world PRIVATE -Wl,--wrap=malloc -Wl,--wrap=calloc
        -Wl,--wrap=realloc -Wl,--wrap=free)
endif()

# --- the chain driver: queries, asking, comparing, submitting ---

stagger_test(test_query SOURCES node/test_query.c proto/query_text.c LIBS stagger_node)
stagger_test(test_chain_driver SOURCES node/test_chain_driver.c LIBS stagger_node)
stagger_executable(chain_probe node/chain_probe.c stagger_node)
foreach(script IN ITEMS chain_driver submit)
    stagger_script(test_${script}_network run 300 "${Python3_EXECUTABLE}" -B
        "${CMAKE_CURRENT_SOURCE_DIR}/agent/test_${script}.py")
    set_property(TEST test_${script}_network APPEND PROPERTY ENVIRONMENT "CHAIN_PROBE=$<TARGET_FILE:chain_probe>")
endforeach()

# --- the journal ---

foreach(name IN ITEMS test_journal test_journal_crash test_journal_flip)
    stagger_test(${name} SOURCES node/${name}.c node/journal_life.c node/journal_sim.c LIBS stagger_node)
endforeach()
stagger_test(test_journal_upgrade SOURCES node/test_journal_upgrade.c LIBS stagger_node)
stagger_fuzz(fuzz_journal SOURCES node/fuzz_journal.c node/journal_sim.c LIBS stagger_node)
if(NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION) # what a member's world does is recorded by wrapping its calls
    set(journal_world node/journal_record.c coord/member_world.c coord/member_chain.c)
    set(journal_wraps "")
    foreach(name IN ITEMS view_begin view_block view_results coord_init coord_step)
        list(APPEND journal_wraps "-Wl,--wrap=${name}")
    endforeach()
    stagger_test(test_journal_replay SOURCES node/test_journal_replay.c node/journal_sim.c ${journal_world} LIBS stagger_node)
    stagger_executable(journal_tool "node/journal_tool.c;${journal_world}" "stagger_node;PkgConfig::CMOCKA")
    target_link_options(test_journal_replay PRIVATE ${journal_wraps})
    target_link_options(journal_tool PRIVATE ${journal_wraps})
    stagger_script(test_replay command 120 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_replay.py")
    set_property(TEST test_replay APPEND PROPERTY ENVIRONMENT "JOURNAL_TOOL=$<TARGET_FILE:journal_tool>")
endif()

# --- the agent's process: limits, keys of gossip, settings checked and printed ---

stagger_test(test_limits SOURCES node/test_limits.c LIBS stagger_node)
stagger_test(test_gossip_key SOURCES node/test_gossip_key.c LIBS stagger_node)
stagger_script(test_run_cli command 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_run_cli.py")
stagger_script(test_web command 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/agent/test_web.py")
stagger_script(test_metrics devnet 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/agent/test_metrics.py")

# --- what operators are told without asking ---

stagger_test(test_messages SOURCES node/test_messages.c LIBS stagger_node)
stagger_script(test_notify command 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_notify.py")
stagger_script(test_outbound_connections command 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_outbound_connections.py")
stagger_script(test_notify_agent devnet 600 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/agent/test_notify_agent.py")
stagger_script(test_status_advice devnet 600 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/agent/test_status_advice.py")
stagger_script(test_host_conditions devnet 900 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/agent/test_host_conditions.py")

# --- gossip between processes, and hostile peers (python3-zmq) ---

stagger_executable(gossip_node node/gossip_node.c "stagger_node")
stagger_script(test_gossip_net run 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/agent/test_gossip_net.py")
stagger_script(gossip_hostile long 900 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/agent/gossip_hostile.py")
set_property(TEST test_gossip_net gossip_hostile APPEND PROPERTY ENVIRONMENT "GOSSIP_NODE=$<TARGET_FILE:gossip_node>")

# --- the runtime: steps, hooks, nodes that outlive the agent ---

stagger_test(test_docker SOURCES node/test_docker.c LIBS stagger_node)
stagger_test(test_program SOURCES node/test_program.c LIBS stagger_node)
stagger_test(test_thread SOURCES node/test_thread.c LIBS stagger_node)
stagger_test(test_packages SOURCES node/test_packages.c LIBS stagger_node)
stagger_test(test_orders SOURCES node/test_orders.c LIBS stagger_node)
stagger_test(test_remedy SOURCES node/test_remedy.c LIBS stagger_node)
stagger_test(test_watch SOURCES node/test_watch.c LIBS stagger_node)
stagger_test(test_upgrade_info SOURCES node/test_upgrade_info.c LIBS stagger_node)
stagger_test(test_upgrade_resource SOURCES node/test_upgrade_resource.c LIBS stagger_node)
stagger_test(test_upgrade_height SOURCES node/test_upgrade_height.c LIBS stagger_node)
stagger_test(test_upgrade_history SOURCES node/test_upgrade_history.c LIBS stagger_node)
stagger_test(test_launch SOURCES node/test_launch.c LIBS stagger_node)
stagger_test(test_sandbox SOURCES node/test_sandbox.c LIBS stagger_node)
stagger_test(test_errand SOURCES node/test_errand.c LIBS stagger_node)
stagger_test(test_board SOURCES node/test_board.c LIBS stagger_node)
if(NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION) # the tool is made to die at every call by wrapping them
    stagger_executable(runtime_tool node/runtime_tool.c "stagger_node")
    foreach(name IN ITEMS copy_file_range fchmod flock fork fsync ftruncate linkat mkdirat pidfd_send_signal pwrite
            renameat renameat2 send symlinkat unlinkat)
        target_link_options(runtime_tool PRIVATE "-Wl,--wrap=${name}")
    endforeach()
    stagger_executable(systemd_standin node/systemd_standin.c PkgConfig::LIBSYSTEMD)
    # test_runtime_docker needs root and docker.io, which is not among the packages of setup-debian.sh; four minutes
    foreach(name IN ITEMS process preupgrade backup live_backup command services docker docker_faults systemd)
        stagger_script(test_runtime_${name} run 900 "${Python3_EXECUTABLE}" -B
            "${CMAKE_CURRENT_SOURCE_DIR}/runtime/test_runtime_${name}.py")
        set_property(TEST test_runtime_${name} APPEND PROPERTY ENVIRONMENT
            "RUNTIME_TOOL=$<TARGET_FILE:runtime_tool>" "SYSTEMD_STANDIN=$<TARGET_FILE:systemd_standin>")
    endforeach()
    set_tests_properties(test_runtime_docker PROPERTIES LABELS long)
    stagger_executable(fault_injector node/fault_injector.c Threads::Threads)
    set(runtime_script "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/runtime/test_runtime")
    set(sweep "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/runtime/fault_sweep.py")
    stagger_script(test_runtime_restore run 600 ${runtime_script}_restore.py)
    stagger_script(test_runtime_sweep run 600 ${sweep} --sample --jobs 1)
    stagger_script(test_runtime_sweep_all long 5400 ${sweep} */*/kill */*/refuse */*/fill)
    stagger_script(test_runtime_sweep_twice long 5400 ${sweep} */*/kill-twice)
    stagger_script(test_runtime_output run 120 ${runtime_script}_output.py Bursts)
    stagger_script(test_runtime_output_flood long 120 ${runtime_script}_output.py Flood)
    foreach(name IN ITEMS restore sweep sweep_all sweep_twice output output_flood)
        set_property(TEST test_runtime_${name} APPEND PROPERTY ENVIRONMENT
            "RUNTIME_TOOL=$<TARGET_FILE:runtime_tool>" "FAULT_INJECTOR=$<TARGET_FILE:fault_injector>")
    endforeach()
    include(node/lean_tool.cmake)
endif()

# --- what the pages tell people to copy ---

stagger_script(test_docs command 600 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_docs.py")
stagger_script(test_docs_first_agent devnet 600 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_docs.py" FirstAgent)
stagger_script(test_validator_move devnet 600 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/agent/test_validator_move.py")

# --- the first configuration of a host ---

stagger_script(test_root_rights run 600 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_root_rights.py")
stagger_script(test_setup command 600 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_setup.py")
stagger_script(test_setup_rights command 600 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_setup_rights.py")
if(NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION)
    stagger_script(test_setup_first_turn devnet 600 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_setup.py" FirstTurn)
    set_property(TEST test_setup_first_turn APPEND PROPERTY ENVIRONMENT "SYSTEMD_STANDIN=$<TARGET_FILE:systemd_standin>")
endif()

# --- settings and commands ---

foreach(name IN ITEMS test_settings test_settings_spelling)
    stagger_test(${name} SOURCES node/${name}.c node/settings_case.c LIBS stagger_node)
endforeach()
stagger_fuzz(fuzz_config SOURCES node/fuzz_config.c LIBS stagger_node)
stagger_script(test_upgrade_fetch command 300 "${Python3_EXECUTABLE}" -B
    "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_upgrade_fetch.py")
set(strangers "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_untrusted.py")
stagger_script(test_untrusted command 120 ${strangers} Sandbox OtherUsers Urls)
stagger_script(test_untrusted_plan devnet 300 ${strangers} Plans)
stagger_script(test_upgrade_status command 60 "${Python3_EXECUTABLE}" -B
    "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_upgrade_status.py")
stagger_script(test_upgrade_step command 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_upgrade_step.py")
set(upgrade_script "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/agent/test_upgrade_script.py")
stagger_script(test_upgrade_script devnet 300 ${upgrade_script} Script Alone)
stagger_script(test_upgrade_missed devnet 300 ${upgrade_script} Missed Halted)
stagger_script(test_upgrade_migrates long 300 ${upgrade_script} Migrates)
stagger_script(test_upgrade_without_agent devnet 300 "${Python3_EXECUTABLE}" -B
    "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_upgrade_without_agent.py")
stagger_script(test_upgrade_left_behind long 900 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/agent/test_upgrade_left_behind.py")
stagger_script(test_upgrade_single_validator long 900 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/agent/test_upgrade_single_validator.py")
stagger_script(test_tx_cli command 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_tx_cli.py")
stagger_script(test_chain_cli command 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_chain_cli.py")
stagger_script(test_installed command 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_installed.py")
if(TARGET systemd_standin)
    set_property(TEST test_installed APPEND PROPERTY ENVIRONMENT "SYSTEMD_STANDIN=$<TARGET_FILE:systemd_standin>")
endif()

# --- the control socket, and the agent's desk behind it ---

stagger_fuzz(fuzz_control SOURCES node/fuzz_control.c LIBS stagger_node)
foreach(name IN ITEMS test_agent_jail test_agent_open test_agent_operator test_agent_status test_status_consistency)
    stagger_test(${name} SOURCES node/${name}.c node/desk_world.c node/control_probe.c coord/member_world.c coord/member_chain.c LIBS stagger_node)
endforeach()
stagger_test(test_boundary SOURCES coord/test_boundary.c LIBS stagger_coord)
stagger_test(test_node_options SOURCES node/test_node_options.c LIBS stagger_node)
stagger_test(test_halted SOURCES node/test_halted.c LIBS stagger_node)
stagger_test(test_mempool SOURCES node/test_mempool.c LIBS stagger_node)
stagger_test(test_upgrade_store SOURCES node/test_upgrade_store.c node/journal_sim.c LIBS stagger_node)
if(NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION) # the clock is set forward by wrapping it
    foreach(name IN ITEMS test_control test_control_path)
        stagger_test(${name} SOURCES node/${name}.c node/control_server.c node/control_probe.c LIBS stagger_node)
        target_link_options(${name} PRIVATE -Wl,--wrap=zclock_mono)
    endforeach()
    stagger_test(test_node_progress SOURCES node/test_node_progress.c LIBS stagger_node)
    target_link_options(test_node_progress PRIVATE -Wl,--wrap=zclock_mono)
    stagger_test(test_agent_store SOURCES node/test_agent_store.c node/journal_sim.c coord/member_world.c
        coord/member_chain.c LIBS stagger_node)
    foreach(name IN ITEMS zclock_mono coord_step feed_head feed_view feed_pace feed_look feed_own feed_validator)
        target_link_options(test_agent_store PRIVATE "-Wl,--wrap=${name}")
    endforeach()
    # An agent in a world of its own: what is not made there is the product's.
    stagger_test(test_incidents SOURCES node/test_incidents.c node/incidents_validator.c node/incidents_network.c node/incidents_upgrade.c node/incident_world.c coord/member_world.c coord/member_chain.c
        LIBS stagger_node)
    foreach(name IN ITEMS backup_is_full sender_create sender_destroy sender_close_if_idle sender_start_delivery sender_wait_until_idle feed_head feed_own
            feed_validator feed_view gossip_count gossip_double gossip_entry gossip_find gossip_record gossip_stats journal_has_gap
            journal_trouble observer_make_summary page_create page_destroy page_publish_state ready_get_digest ready_get_state ready_get_text runtime_health
            runtime_installed runtime_traits runtime_name runtime_sees_node runtime_target runtime_version services_find_obstacle
            chain_compare rpc_call runtime_has_backup runtime_leads_back runtime_previous web_answer web_get_header web_count_streams zclock_mono zclock_time)
        target_link_options(test_incidents PRIVATE "-Wl,--wrap=${name}")
    endforeach()
endif()
stagger_script(test_infra_plan devnet 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/agent/test_infra_plan.py")
stagger_script(test_control_cli devnet 600 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/agent/test_control_cli.py")

# --- keys and who signs ---

stagger_test(test_keys SOURCES node/test_keys.c LIBS stagger_node PkgConfig::LIBCRYPTO)
stagger_test(test_mnemonic SOURCES node/test_mnemonic.c LIBS stagger_node)
stagger_test(test_signer SOURCES node/test_signer.c LIBS stagger_node)
stagger_script(test_keys_command command 600 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_keys.py")
stagger_fuzz(fuzz_keys SOURCES node/fuzz_keys.c LIBS stagger_node)

# --- the devnet's blocks and chain process ---

stagger_test(test_devnet_block SOURCES sim/test_devnet_block.c LIBS stagger_sim stagger_node)
stagger_test(test_devnet_wire SOURCES sim/test_devnet_wire.c LIBS stagger_sim PkgConfig::CZMQ)
stagger_fuzz(fuzz_devnet_wire SOURCES sim/fuzz_devnet_wire.c LIBS stagger_sim PkgConfig::CZMQ)
stagger_executable(devnet_chain_tool "sim/devnet_chain_tool.c;sim/devnet_fake.c"
    "stagger_sim;stagger_proto;PkgConfig::CZMQ;PkgConfig::LIBCRYPTO;PkgConfig::CMOCKA")
stagger_test(test_devnet_chain SOURCES sim/test_devnet_chain.c sim/devnet_fake.c
    LIBS stagger_sim stagger_proto PkgConfig::CZMQ PkgConfig::LIBCRYPTO
    ARGS "$<TARGET_FILE:devnet_chain_tool>")

# --- the devnet's command line ---

stagger_script(test_devnet_upgrade devnet 400 "${Python3_EXECUTABLE}" -B
    "${CMAKE_CURRENT_SOURCE_DIR}/devnet/test_devnet_upgrade.py")
stagger_script(test_devnet_cli devnet 400 "${Python3_EXECUTABLE}" -B
    "${CMAKE_CURRENT_SOURCE_DIR}/devnet/test_devnet_cli.py")

# --- the demo ---

stagger_test(test_demo_judge SOURCES sim/test_demo_judge.c sim/app_world.c
    LIBS stagger_sim stagger_proto PkgConfig::LIBCRYPTO)
stagger_script(test_demo devnet 900 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/devnet/test_demo.py")

# --- the devnet's nodes: signatures, RPC, what hostile clients get ---

stagger_test(test_devnet_signer SOURCES sim/test_devnet_signer.c LIBS stagger_sim stagger_proto PkgConfig::LIBCRYPTO)
stagger_test(test_devnet_rpc SOURCES sim/test_devnet_rpc.c sim/devnet_desk.c sim/devnet_fake.c
    LIBS stagger_sim stagger_proto PkgConfig::CZMQ PkgConfig::JANSSON PkgConfig::LIBCRYPTO)
stagger_script(test_devnet_replies command 300 "${Python3_EXECUTABLE}" -B
    "${CMAKE_CURRENT_SOURCE_DIR}/devnet/test_devnet_rpc.py")
stagger_fuzz(fuzz_devnet_rpc SOURCES sim/fuzz_devnet_rpc.c sim/devnet_desk.c sim/devnet_fake.c
    LIBS stagger_sim stagger_proto PkgConfig::CZMQ PkgConfig::JANSSON PkgConfig::LIBCRYPTO PkgConfig::CMOCKA)

# --- parsers under fuzzing ---

stagger_fuzz(fuzz_coord SOURCES coord/fuzz_coord.c coord/fuzz_checks.c LIBS stagger_coord)
stagger_fuzz(fuzz_upgrade SOURCES coord/fuzz_upgrade.c coord/upgrade_world.c LIBS stagger_coord)
stagger_fuzz(fuzz_genesis SOURCES proto/fuzz_genesis.c LIBS stagger_proto)
stagger_fuzz(fuzz_state SOURCES proto/fuzz_state.c LIBS stagger_proto)
stagger_fuzz(fuzz_gossip SOURCES proto/fuzz_gossip.c proto/gossip_world.c LIBS stagger_proto)
stagger_fuzz(fuzz_header SOURCES proto/fuzz_header.c proto/light_world.c LIBS stagger_proto PkgConfig::LIBCRYPTO)
stagger_fuzz(fuzz_rpc SOURCES node/fuzz_rpc.c node/reply_flat.c LIBS stagger_node)
stagger_fuzz(fuzz_query SOURCES proto/fuzz_query.c proto/query_text.c LIBS stagger_proto)
stagger_fuzz(fuzz_record SOURCES proto/fuzz_record.c LIBS stagger_proto)
stagger_fuzz(fuzz_network SOURCES sim/fuzz_network.c LIBS stagger_sim)
stagger_fuzz(fuzz_scenario SOURCES sim/fuzz_scenario.c LIBS stagger_sim)
stagger_fuzz(fuzz_tx SOURCES proto/fuzz_tx.c LIBS stagger_proto)

# --- a devnet from the outside: its own processes, plain HTTP, an encoder of the tests' own ---

# DEVNET_LONG=1 makes them thorough, DEVNET_SEED chooses what is killed and altered.
foreach(script IN ITEMS table shapes upgrade verify kill)
    stagger_script(devnet_${script} devnet 900 "${Python3_EXECUTABLE}" -B
        "${CMAKE_CURRENT_SOURCE_DIR}/devnet/${script}.py")
endforeach()
set_property(TEST devnet_verify APPEND PROPERTY ENVIRONMENT "FEED_TOOL=$<TARGET_FILE:feed_tool>")

# --- nodes in trouble on a devnet, and the chaos test that needs them ---

stagger_script(test_devnet_faults devnet 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/devnet/test_devnet_faults.py")

# Its clock is a preloaded library, which neither sanitizers nor a static program take.
if(NOT STAGGER_SANITIZE AND NOT STAGGER_FUZZ AND NOT STAGGER_PORTABLE AND NOT STAGGER_COVERAGE)
    add_library(chaos_preload MODULE chaos/native/preload_time.c chaos/native/preload_files.c)
    add_library(chaos_driver MODULE chaos/native/driver.c)
    add_executable(chaos_puppet chaos/native/puppet.c)
    foreach(target IN ITEMS chaos_preload chaos_driver chaos_puppet)
        stagger_compiled(${target} "${CMAKE_DL_LIBS}")
    endforeach()
    set(chaos "${CMAKE_COMMAND}" -E chdir "${PROJECT_SOURCE_DIR}" "${Python3_EXECUTABLE}" -B -m tests.chaos --build "${PROJECT_BINARY_DIR}")
    stagger_script(chaos_few run 600 ${chaos} --seeds 20,30,39,58 --any-speed --no-shrink)
    stagger_script(chaos_calm long 300 ${chaos} --calm)
    stagger_script(chaos_all long 7200 ${chaos} --seeds 1-2000)
    stagger_script(chaos_released long 1800 ${chaos} --released --seeds 1-100 --expect 7 --no-shrink)
    if(STAGGER_LINTS) # the program's own main(), with the broken files in place of the library's
        add_executable(broken_stagger $<TARGET_OBJECTS:stagger>)
        target_link_libraries(broken_stagger PRIVATE broken_node stagger_node stagger_sim)
        add_dependencies(broken_stagger stagger)
        stagger_script(chaos_broken long 1800 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/mutations/catch.py" chaos
            "$<TARGET_FILE:broken_stagger>")
    endif()
endif()

# --- fleets: a devnet whose nodes belong to agents, judged from its blocks ---

# FLEET_SEED repeats what is killed, FLEET_LOOPBACK=1 does without namespaces. A signature that comes late is a missed
# one, so nothing else of ours runs beside them.
if(NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION) # an agent whose words are not its own
    stagger_executable(liar "${PROJECT_SOURCE_DIR}/node/main.c;node/liar.c" "stagger_node;stagger_sim")
    target_compile_definitions(liar PRIVATE "STAGGER_VERSION=\"liar\"" STAGGER_PORTABLE=0)
    target_link_options(liar PRIVATE "-Wl,--wrap=statement_write")
endif()
set(fleet "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/fleet")
list(POP_BACK fleet fleet_folder)
stagger_script(fleet_judge_test command 60 ${fleet} "${fleet_folder}/judge_test.py")
stagger_script(fleet_small run 900 ${fleet} "${fleet_folder}/small.py")
stagger_script(fleet_reboot fleet 900 ${fleet} "${fleet_folder}/reboot.py")
stagger_script(fleet_kills fleet 900 ${fleet} "${fleet_folder}/kills.py" --validators 10 --kills 50 --faults 15)
stagger_script(fleet_effects fleet 900 ${fleet} "${fleet_folder}/effects.py" --step 16)
stagger_script(fleet_height fleet 900 ${fleet} "${fleet_folder}/height.py" --validators 4 --kills 0)
stagger_script(fleet_open long 1800 ${fleet} "${fleet_folder}/open.py")
stagger_script(fleet_late_exit long 900 ${fleet} "${fleet_folder}/late_exit.py")
stagger_script(fleet_kills_all long 1800 ${fleet} "${fleet_folder}/kills.py")
stagger_script(fleet_height_all long 1800 ${fleet} "${fleet_folder}/height.py")
stagger_script(fleet_effects_all long 1800 ${fleet} "${fleet_folder}/effects.py")
stagger_script(fleet_fork long 1800 ${fleet} "${fleet_folder}/fork.py")
stagger_script(fleet_switch long 900 ${fleet} "${fleet_folder}/fork.py" --switch)
stagger_script(fleet_quiet long 900 ${fleet} "${fleet_folder}/fork.py" --quiet --kills 2)
stagger_script(fleet_fork_late long 900 ${fleet} "${fleet_folder}/fork.py" --late)
stagger_script(fleet_fork_dark long 900 ${fleet} "${fleet_folder}/fork.py" --dark)
stagger_script(fleet_fork_off long 900 ${fleet} "${fleet_folder}/fork.py" --off)
stagger_script(fleet_rolling long 900 ${fleet} "${fleet_folder}/fork.py" --rolling)
stagger_script(fleet_fork_lacking long 900 ${fleet} "${fleet_folder}/fork.py" --lacking)
stagger_script(fleet_fork_unfetched long 900 ${fleet} "${fleet_folder}/fork.py" --unfetched)
stagger_script(fleet_services long 900 ${fleet} "${fleet_folder}/services.py")
stagger_script(fleet_services_rolling long 900 ${fleet} "${fleet_folder}/services.py" --rolling)
stagger_script(fleet_services_late long 900 ${fleet} "${fleet_folder}/services.py" --no-turns)
stagger_script(fleet_services_hard long 900 ${fleet} "${fleet_folder}/services.py" --hard)
stagger_script(fleet_rehearse long 900 ${fleet} "${fleet_folder}/fork.py" --rehearse)
if(TARGET liar)
    stagger_script(fleet_host_faults long 1800 ${fleet} "${fleet_folder}/host_faults.py")
    set_property(TEST fleet_host_faults APPEND PROPERTY ENVIRONMENT "LIAR=$<TARGET_FILE:liar>")
    set_tests_properties(fleet_host_faults PROPERTIES RUN_SERIAL ON)
endif()
foreach(driver IN ITEMS docker systemd command)
    stagger_script(fleet_fork_${driver} long 1800 ${fleet} "${fleet_folder}/fork.py" --driver ${driver})
    stagger_script(fleet_switch_${driver} long 900 ${fleet} "${fleet_folder}/fork.py" --switch --driver ${driver})
    set_tests_properties(fleet_fork_${driver} fleet_switch_${driver} PROPERTIES RUN_SERIAL ON)
endforeach()
foreach(way IN ITEMS switch rolling)
    stagger_script(fleet_${way}_building long 900 ${fleet} "${fleet_folder}/fork.py" --${way} --driver building)
    set_tests_properties(fleet_${way}_building PROPERTIES RUN_SERIAL ON)
endforeach()
if(TARGET systemd_standin)
    set_property(TEST fleet_fork_systemd fleet_switch_systemd APPEND PROPERTY ENVIRONMENT
        "SYSTEMD_STANDIN=$<TARGET_FILE:systemd_standin>")
endif()
set_tests_properties(fleet_reboot fleet_kills fleet_effects fleet_kills_all fleet_effects_all fleet_height
    fleet_height_all fleet_fork fleet_switch fleet_quiet fleet_fork_late fleet_fork_dark fleet_fork_off fleet_fork_lacking fleet_fork_unfetched
    fleet_open fleet_rolling fleet_services fleet_services_rolling fleet_services_late fleet_services_hard fleet_rehearse PROPERTIES RUN_SERIAL ON)

# --- an operator who types what `stagger status` shows, for each of its concerns ---

set(obey "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/runbook/play.py")
stagger_script(runbook_quick run 300 ${obey} disk_full paused_elsewhere)
foreach(part IN ITEMS care network upgrade validator)
    stagger_script(runbook_${part} long 1800 ${obey} ${part})
endforeach()

# --- what operators do wrong, agents that are stopped and started, nodes that refuse ---

stagger_script(test_fault_recovery long 3600 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/agent/fault_recovery.py")
if(TARGET systemd_standin)
    set_property(TEST test_fault_recovery APPEND PROPERTY ENVIRONMENT "SYSTEMD_STANDIN=$<TARGET_FILE:systemd_standin>")
endif()

foreach(script IN ITEMS errors life)
    stagger_script(test_agent_${script} long 1800 "${Python3_EXECUTABLE}" -B
        "${CMAKE_CURRENT_SOURCE_DIR}/agent/test_agent_${script}.py")
    set_tests_properties(test_agent_${script} PROPERTIES RUN_SERIAL ON)
endforeach()

# --- real chains and programs: built once, outside of this folder, from modules that pin them ---

# Without a Go that is new enough all of them say so and are skipped.
add_custom_target(peers COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/real/peers.py"
    USES_TERMINAL VERBATIM)
if(NOT STAGGER_FUZZ)
    stagger_script(real_peers real 3600 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/real/peers.py")
    set_tests_properties(real_peers PROPERTIES FIXTURES_SETUP peers)
    stagger_executable(reply_tool "node/reply_tool.c;node/reply_flat.c" "stagger_node")
    # reboot_docker needs root and docker.io: setup-debian.sh --real
    foreach(script IN ITEMS network_test cometbft proposer reboot reboot_killed reboot_docker upgrade height supervisors
            takeover trial patches genesis dcl)
        string(REGEX REPLACE "^(trial|patches|genesis)$" "test_\\1" file ${script})
        stagger_script(real_${script} real 900 "${Python3_EXECUTABLE}" -B
            "${CMAKE_CURRENT_SOURCE_DIR}/real/${file}.py")
        set_tests_properties(real_${script} PROPERTIES FIXTURES_REQUIRED peers RUN_SERIAL ON)
    endforeach()
    foreach(story IN ITEMS fork switch public)
        stagger_script(real_upgrade_${story} real 1800 "${Python3_EXECUTABLE}" -B
            "${CMAKE_CURRENT_SOURCE_DIR}/real/fork.py" ${story} --kills 1)
        set_tests_properties(real_upgrade_${story} PROPERTIES FIXTURES_REQUIRED peers RUN_SERIAL ON)
    endforeach()
    foreach(sdk IN ITEMS 0.46 0.50)
        stagger_script(real_open_${sdk} real 2400 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/real/open.py"
            --sdk ${sdk})
        set_tests_properties(real_open_${sdk} PROPERTIES FIXTURES_REQUIRED peers RUN_SERIAL ON)
    endforeach()
    # ten geneses, each made and started
    set_tests_properties(real_genesis PROPERTIES TIMEOUT 7200)
    # no signature is counted in these
    set_tests_properties(real_network_test real_cometbft real_takeover PROPERTIES RUN_SERIAL OFF)
    set_property(TEST real_cometbft APPEND PROPERTY ENVIRONMENT
        "FEED_TOOL=$<TARGET_FILE:feed_tool>" "REPLY_TOOL=$<TARGET_FILE:reply_tool>")
    # 100 agents of gossip, then 100 of serf: the limits of bench/gossip.py, short
    stagger_script(real_serf real 600 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/bench/gossip.py"
        --with-serf --settle 5 --idle 8 --news 15 --churn 12 --lose 0 --cut 0)
    set_tests_properties(real_serf PROPERTIES FIXTURES_REQUIRED peers RUN_SERIAL ON)
    set_property(TEST real_serf APPEND PROPERTY ENVIRONMENT "GOSSIP_NODE=$<TARGET_FILE:gossip_node>")
    stagger_script(real_cases real 900 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/real/cases.py"
        "$<TARGET_FILE:model_tool>")
    stagger_script(real_histories real 900 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/real/histories.py"
        "$<TARGET_FILE:app_tool>" "$<TARGET_FILE:model_tool>")
    set_tests_properties(real_cases real_histories
        PROPERTIES FIXTURES_REQUIRED peers RUN_SERIAL ON)
endif()

# --- what was released, where $STAGGER_SHARED has it ---

stagger_script(test_released command 300 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_released.py")
stagger_script(released_goes_on long 900 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/cli/test_released.py"
    GoingOn Consumer)
foreach(release IN ITEMS 3651e96 f5dacce 71fa521)
    stagger_script(released_compared_${release} long 3600 "${Python3_EXECUTABLE}" -B
        "${CMAKE_CURRENT_SOURCE_DIR}/package/compared.py" ${release})
endforeach()

# --- what is installed: manual, prefixes, the core as a library, the Debian package ---

foreach(name IN ITEMS manual install debian sbom notices hardened signing)
    stagger_script(package_${name} package 900 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/package/test_${name}.py")
endforeach()
if(STAGGER_SANITIZE) # whoever links the core has to as well
    set_property(TEST package_install APPEND PROPERTY ENVIRONMENT "CFLAGS=-fsanitize=address,undefined")
endif()
foreach(name IN ITEMS update_in_turn update_from_release minimal_debian image reproducible)
    stagger_script(package_${name} long 1800 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/package/test_${name}.py")
endforeach()

# Hosts as people set them up, from `setup` to removal; cosmovisor is built for them where there is a Go.
foreach(hosts IN ITEMS KIRA container DCL cosmovisor unit)
    stagger_script(host_lifecycle_${hosts} long 7200 "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/real/host_lifecycle.py" ${hosts})
endforeach()

# --- benchmarks ---

stagger_bench(light SOURCES bench/light.c proto/light_world.c LIBS stagger_proto PkgConfig::LIBCRYPTO)
stagger_bench(rpc SOURCES bench/rpc.c node/rpc_process.c LIBS stagger_node)
stagger_bench(speed SOURCES bench/speed.c LIBS stagger_sim)
stagger_bench(history_server SOURCES bench/history_server.c LIBS stagger_coord)

# --- lints ---

if(STAGGER_LINTS)
    set(lint_dir "${CMAKE_CURRENT_SOURCE_DIR}/lint")
    set(lint_python "${Python3_EXECUTABLE}" -B)
    stagger_script(lint_selftest lint 300 ${lint_python} "${lint_dir}/selftest.py")
    foreach(lint IN ITEMS concerns includes sizes architecture prose format requirements)
        stagger_script(lint_${lint} lint 300 ${lint_python} "${lint_dir}/${lint}.py" "${PROJECT_SOURCE_DIR}")
    endforeach()
    stagger_script(lint_variants lint 300 ${lint_python} "${CMAKE_CURRENT_SOURCE_DIR}/mutations/variants.py" "${PROJECT_SOURCE_DIR}")
    stagger_script(lint_links lint 300 ${lint_python} "${lint_dir}/links.py" "${PROJECT_SOURCE_DIR}"
        "${CMAKE_COMMAND}" "${PROJECT_BINARY_DIR}")
    if(NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION)
        stagger_script(lint_symbols lint 300 ${lint_python} "${lint_dir}/symbols.py" "${CMAKE_NM}"
            "$<TARGET_FILE:stagger_coord>" "${PROJECT_SOURCE_DIR}" coord)
        stagger_script(lint_duplicate_symbols lint 300 ${lint_python} "${lint_dir}/duplicate_symbols.py" "${CMAKE_NM}"
            "$<TARGET_FILE:stagger_coord>" "$<TARGET_FILE:stagger_proto>" "$<TARGET_FILE:stagger_node>" "$<TARGET_FILE:stagger_sim>")
    endif()
    stagger_script(lint_newer lint 1000 ${lint_python} "${lint_dir}/newer.py" "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}")
    add_custom_target(format
        COMMAND ${lint_python} -m tests.lint.format . --fix WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}" VERBATIM)
    add_custom_target(sizes
        COMMAND ${lint_python} -m tests.lint.sizes . WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}" VERBATIM)
endif()

if(STAGGER_COVERAGE)
    find_program(GCOVR gcovr)
    if(GCOVR)
        add_custom_target(coverage
            COMMAND "${CMAKE_CTEST_COMMAND}" -j2 --output-on-failure --no-tests=error
            COMMAND "${GCOVR}" --root "${PROJECT_SOURCE_DIR}" --filter "${PROJECT_SOURCE_DIR}/coord/"
                    --exclude-throw-branches "--exclude-branches-by-pattern=.*assert[(].*"
                    --json coverage_coord.json "${PROJECT_BINARY_DIR}/coord"
            COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/tools/coverage.py"
                    coverage_coord.json "${CMAKE_CURRENT_SOURCE_DIR}/tools/coverage.tsv"
            COMMAND "${GCOVR}" --root "${PROJECT_SOURCE_DIR}" --exclude tests/ --print-summary
                    --html-details coverage.html "${PROJECT_BINARY_DIR}"
            WORKING_DIRECTORY "${PROJECT_BINARY_DIR}" USES_TERMINAL VERBATIM)
    endif()
endif()

# Both let the devnet choose its ports, and give them back between a stop and a start.
set_tests_properties(test_demo test_devnet_cli test_devnet_upgrade test_docs_first_agent released_goes_on PROPERTIES
    RESOURCE_LOCK devnet_ports)

# Seconds: who takes long begins early, so that nobody is waited for at the end.
set_tests_properties(test_demo PROPERTIES COST 220)
set_tests_properties(test_devnet_cli test_feed PROPERTIES COST 100)
set_tests_properties(test_gossip_net test_scenarios PROPERTIES COST 60)
set_tests_properties(package_debian test_cli test_devnet_chain test_keys_command test_light_fixtures test_reply_changes test_rpc test_tx_cli
    test_view_oracle PROPERTIES COST 20)
if(STAGGER_LINTS)
    set_tests_properties(lint_newer PROPERTIES COST 100)
    set_tests_properties(test_model test_search PROPERTIES COST 20)
endif()
