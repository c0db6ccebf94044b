# Tests and benchmarks: see README.md. Each folder lists its own, one line each, with the functions of this file:
#
#     stagger_test(NAME SOURCES test_view.c oracle.c LIBS stagger_coord [LABEL unit] [TIMEOUT 300])
#     stagger_fuzz(NAME SOURCES fuzz_genesis.c LIBS stagger_proto)
#     stagger_bench(NAME SOURCES speed.c LIBS stagger_sim)
#     stagger_pytest(NAME LABEL TIMEOUT test_docs.py [EXCEPT Scripts] [TOOLS feed_tool] [ON_CLOCK])
#     stagger_script(NAME LABEL TIMEOUT [TOOLS feed_tool] [ON_CLOCK])
#
# A test finds the tree in the macro STAGGER_SOURCE_DIR and in its environment, beside STAGGER, the
# path of the executable. Data beside the repository lies in $STAGGER_SHARED, by default in
# ../shared from the tree; a test that finds none there skips what needs it.
pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka>=1.1)
include(python.cmake)

# All programs of the tests are built into BUILD/tests, and all tests run there.
set(tests_source "${CMAKE_CURRENT_SOURCE_DIR}")
set(tests_binary "${CMAKE_CURRENT_BINARY_DIR}")
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${tests_binary}")
set(CMAKE_LIBRARY_OUTPUT_DIRECTORY "${tests_binary}")

# Only the benchmarks are optimised at link time. With gcc the others take the libraries' machine code; with clang there is none.
set(bench_lto "${CMAKE_INTERPROCEDURAL_OPTIMIZATION}")
set(CMAKE_INTERPROCEDURAL_OPTIMIZATION OFF)
if(bench_lto AND CMAKE_C_COMPILER_ID STREQUAL "GNU")
    add_link_options("$<$<NOT:$<BOOL:$<TARGET_PROPERTY:INTERPROCEDURAL_OPTIMIZATION>>>:-fno-lto>")
elseif(bench_lto)
    add_link_options(${CMAKE_C_COMPILE_OPTIONS_IPO})
endif()

# No compiler cache keeps a link, and gold makes those of the tests in a third of the time.
include(CheckLinkerFlag)
check_linker_flag(C -fuse-ld=gold HAS_GOLD)
if(HAS_GOLD AND CMAKE_C_COMPILER_ID STREQUAL "GNU" AND NOT STAGGER_PORTABLE)
    set(quick_linker -fuse-ld=gold)
endif()

# Runs the tests with the label `sweep`, and the slow units, that have not passed since the program last changed, so it can continue where it was stopped.
add_custom_target(sweeps)

function(stagger_sweep name)
    set(passed "${tests_binary}/${name}.passed")
    add_custom_command(OUTPUT "${passed}" COMMENT "Running ${name}" USES_TERMINAL VERBATIM
        # The program itself also changes with a page, since it contains its commit.
        DEPENDS stagger_coord stagger_proto stagger_node stagger_sim
                "${PROJECT_SOURCE_DIR}/node/main.c"
        COMMAND "${CMAKE_CTEST_COMMAND}" --test-dir "${PROJECT_BINARY_DIR}" -R "^${name}$" --output-on-failure --no-tests=error
        COMMAND "${CMAKE_COMMAND}" -E touch "${passed}")
    add_custom_target(sweep_${name} DEPENDS "${passed}")
    add_dependencies(sweep_${name} stagger)
    add_dependencies(sweeps sweep_${name})
endfunction()

# Each of these units, commands and models takes several seconds of a processor, or waits for a minute. They get the second label `slow`,
# so that `sh tests/run.sh` leaves them to `sh tests/run.sh more`. That runs the units only under sanitizers, where some take a sample of
# their cases (support/effort.h). So these are also among the sweeps.
set(slow_tests
    test_genesis_bypass test_rehearsal
    test_chain_cli test_cli test_devnet_chain test_devnet_replies test_docs test_genesis test_genesis_cli test_genesis_hostile test_header
    test_help test_journal_crash test_journal_flip test_keys_command test_light test_light_fixtures test_model test_open_oracle test_query
    test_released test_reply_changes test_rpc test_run_cli test_search test_setup test_setup_rights test_sim_answers test_sim_page
    test_sim_planning test_tx_cli test_tx_vectors test_upgrade_fetch test_upgrade_step test_view_oracle test_watch_agents)

# `sh tests/run.sh release` runs these tests, which get the second label `gate`.
set(gate_tests
    gate_peers real_scenario_gaiad_tmkms real_reboot real_fork_return real_dcl real_first_day
    package_update_from_release test_released released_goes_on released_situations)

# The environment, label and time limit that all tests share. The limit is for what hangs: others may keep the machine busy.
function(stagger_test_properties name label timeout)
    math(EXPR timeout "4 * ${timeout}")
    set_tests_properties(${name} PROPERTIES
        LABELS ${label}
        TIMEOUT ${timeout}
        ENVIRONMENT "STAGGER=$<TARGET_FILE:stagger>;STAGGER_SOURCE_DIR=${PROJECT_SOURCE_DIR};PYTHONPATH=${PROJECT_SOURCE_DIR}"
        ENVIRONMENT_MODIFICATION "PATH=path_list_prepend:${python_folder}/bin"
    )
    if(name IN_LIST slow_tests)
        set_property(TEST ${name} APPEND PROPERTY LABELS slow)
        set_property(TEST ${name} PROPERTY COST 20) # It starts early, so that no processor is idle at the end.
    endif()
    if(name IN_LIST gate_tests)
        set_property(TEST ${name} APPEND PROPERTY LABELS gate)
        set_property(GLOBAL APPEND PROPERTY found_gate_tests ${name})
    endif()
    if(label STREQUAL "sweep" OR (label STREQUAL "unit" AND name IN_LIST slow_tests))
        stagger_sweep(${name})
    endif()
endfunction()

# What the first tests need (`tests/run.sh`): no benchmarks, no slow tests, and no rules with broken variants.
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
        cmake_path(ABSOLUTE_PATH source NORMALIZE)
        cmake_path(RELATIVE_PATH source BASE_DIRECTORY "${tests_source}" OUTPUT_VARIABLE part)
        string(MAKE_C_IDENTIFIER "part_${part}" part)
        if(NOT TARGET ${part})
            add_library(${part} OBJECT ${source})
            stagger_compiled(${part} "${libs}" -O0)
        endif()
        list(APPEND parts $<TARGET_OBJECTS:${part}>)
    endforeach()
    add_executable(${name} ${first} ${parts})
    stagger_compiled(${name} "${libs}" -O0)
    target_link_options(${name} PRIVATE ${quick_linker})
    if(NOT name IN_LIST slow_tests)
        add_dependencies(first ${name})
    endif()
endfunction()

function(stagger_compiled target libs)
    target_include_directories(${target} PRIVATE "${PROJECT_SOURCE_DIR}")
    target_compile_definitions(${target} PRIVATE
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
    add_test(NAME ${name} COMMAND ${name} ${arg_ARGS} WORKING_DIRECTORY "${tests_binary}")
    stagger_test_properties(${name} ${arg_LABEL} ${arg_TIMEOUT})
endfunction()

# A command as a test; it says with status 77 that it could not run here.
function(stagger_command name label timeout)
    add_test(NAME ${name} COMMAND ${ARGN} WORKING_DIRECTORY "${tests_binary}")
    stagger_test_properties(${name} ${label} ${timeout})
    set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77)
endfunction()

# The tests that pytest finds in a file. It fails if there is none, and is skipped if all of them are.
#     ONLY            classes or tests, as in pytest's node ids: Draws, Draws::test_tables
#     EXCEPT          classes
#     TOOLS           programs of this build; the path of feed_tool is passed as $FEED_TOOL
#     ENV             more variables
#     ON_CLOCK        pytest and all that it starts run on the virtual clock: support/on_clock.py
#     PROPERTIES      those of ctest. COST is in seconds: a test that takes long starts early
function(stagger_pytest name label timeout file)
    cmake_parse_arguments(PARSE_ARGV 4 arg "ON_CLOCK" "" "ONLY;EXCEPT;TOOLS;ENV;PROPERTIES")
    set(path "${CMAKE_CURRENT_SOURCE_DIR}/${file}")
    cmake_path(RELATIVE_PATH path BASE_DIRECTORY "${PROJECT_SOURCE_DIR}" OUTPUT_VARIABLE node_id)
    list(TRANSFORM arg_ONLY PREPEND "${path}::")
    list(TRANSFORM arg_EXCEPT REPLACE ".+" "--deselect=${node_id}::\\0::")
    if(NOT arg_ONLY)
        set(arg_ONLY "${path}")
    endif()
    set(python "${test_python}" -B)
    if(arg_ON_CLOCK)
        list(APPEND python -m tests.support.on_clock ${python})
    endif()
    stagger_command(${name} ${label} ${timeout} ${python} -m pytest ${arg_ONLY} ${arg_EXCEPT} --skip-status=77)
    foreach(tool IN LISTS arg_TOOLS)
        if(TARGET ${tool})
            string(TOUPPER ${tool} variable)
            list(APPEND arg_ENV "${variable}=$<TARGET_FILE:${tool}>")
        endif()
    endforeach()
    set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 ${arg_ENV})
    if(arg_PROPERTIES)
        set_tests_properties(${name} PROPERTIES ${arg_PROPERTIES})
    endif()
endfunction()

# The script, with its arguments, that the folder's test_scripts.py has under this name. The options are those of stagger_pytest.
function(stagger_script name label timeout)
    stagger_pytest(${name} ${label} ${timeout} test_scripts.py ONLY "test_script[${name}]" ${ARGN})
endfunction()

# A libFuzzer target, in the fuzz preset only. ctest runs it for a moment over its corpus
# (tests/corpus/NAME, if there is one); a long search is started by hand:
#     build/fuzz/tests/NAME build/fuzz/tests/NAME.found tests/corpus/NAME
function(stagger_fuzz name)
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LIBS")
    set(corpus "${tests_source}/corpus/${name}")
    if(NOT STAGGER_FUZZ)
        stagger_executable(replay_${name} "${arg_SOURCES};${tests_source}/support/fuzz_replay.c" "${arg_LIBS}")
        add_test(NAME replay_${name} COMMAND replay_${name} "${corpus}" WORKING_DIRECTORY "${tests_binary}")
        stagger_test_properties(replay_${name} unit 120)
        return()
    endif()
    stagger_executable(${name} "${arg_SOURCES}" "${arg_LIBS}")
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    if(NOT TARGET fuzzers) # what the preset builds
        add_custom_target(fuzzers)
    endif()
    add_dependencies(fuzzers ${name})
    set(found "${tests_binary}/${name}.found")
    file(MAKE_DIRECTORY "${found}")
    add_test(NAME ${name} COMMAND ${name} -max_total_time=20 -seed=1 -timeout=10 "${found}" "${corpus}" WORKING_DIRECTORY "${tests_binary}")
    stagger_test_properties(${name} fuzz 120)
endfunction()

# A program that measures. Its figures mean something in the release preset only.
function(stagger_bench name)
    if(STAGGER_SANITIZE)
        return()
    endif()
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LIBS")
    stagger_fast_executable(${name} "${arg_SOURCES}" "${arg_LIBS}")
    set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${tests_binary}/bench" INTERPROCEDURAL_OPTIMIZATION "${bench_lto}")
endfunction()

# For tests that let the devnet choose its ports, and give them back between a stop and a start.
set(devnet_ports RESOURCE_LOCK devnet_ports)

# For tests that play stories of the chaos test on all processors. A story yields its processor at each step, so next to other networks it
# takes ten times as long, and can reach its limit of time.
set(stories RUN_SERIAL ON)

# The weight of a test of the suite `real`, in quarters of a processor; without one it is 1.
# tools/resume.py starts as many tests as fit.
set(network PROCESSORS 2) # up to seven real nodes
set(builds PROCESSORS 4)  # it compiles, or boots systems

# The searches, which mutations/ builds once more with broken variants.
set(upgrade_worlds coord/test_upgrade_worlds.c coord/upgrade_scenes.c coord/upgrade_search.c coord/upgrade_world.c
    model/search_table.c)
list(TRANSFORM upgrade_worlds PREPEND "${tests_source}/")
set(search_sources search.c search_chain.c search_drain.c search_judge.c search_local.c search_replay.c search_sets.c
    search_table.c search_world.c)
list(TRANSFORM search_sources PREPEND "${tests_source}/model/")

# The folders with C come first, since the others use their tools.
foreach(folder IN ITEMS coord proto sim node model bench reference scenarios cli agent devnet fleet runbook real package)
    add_subdirectory(${folder})
endforeach()
if(TARGET runtime_tool)
    add_subdirectory(runtime)
endif()
# Its clock is a preloaded library, which neither sanitizers nor a static program take.
if(NOT STAGGER_SANITIZE AND NOT STAGGER_FUZZ AND NOT STAGGER_PORTABLE AND NOT STAGGER_COVERAGE)
    add_subdirectory(chaos)
endif()
if(STAGGER_LINTS)
    add_subdirectory(mutations)
    add_subdirectory(lint)
    add_subdirectory(manual)
endif()

# A test that is renamed must not drop out of the gate unseen. Builds without the chaos test or the lints leave tests out.
get_property(found GLOBAL PROPERTY found_gate_tests)
set(missing ${gate_tests})
list(REMOVE_ITEM missing ${found})
if(missing AND TARGET chaos_puppet AND STAGGER_LINTS)
    message(FATAL_ERROR "gate_tests names tests that do not exist: ${missing}")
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
