# The pure core: decisions without clock, files, sockets or entropy. Of libcrypto it uses SHA-256
# only; tests/lint/includes.py and tests/lint/symbols.py keep it so.
#
# Other projects have it as stagger::coord, built with theirs or installed; example/ does both.
add_library(stagger_coord STATIC
    alarm.c
    alone.c
    announced.c
    arming.c
    boundary.c
    budget.c
    change.c
    charter.c
    command.c
    diagnosis.c
    digest.c
    draw.c
    filler.c
    follower.c
    group.c
    home.c
    incident.c
    jail_clock.c
    key.c
    key_history.c
    life.c
    lots.c
    member.c
    misses.c
    need.c
    open.c
    outlook.c
    owner.c
    placing.c
    preview.c
    reopen.c
    request.c
    era.c
    roll.c
    rules.c
    say.c
    sentence.c
    settle.c
    signing_pace.c
    silent.c
    source.c
    spread.c
    start.c
    snapshot.c
    stop.c
    takeover.c
    turn.c
    turn_change.c
    turn_maintenance.c
    upgrade.c
    upgrade_attempt.c
    upgrade_memory.c
    upgrade_rules.c
    upgrade_say.c
    upgrade_wait.c
    verdict.c
    view.c
    vitals.c
    vitals_answer.c
    vitals_basis.c
    vitals_course.c
    vitals_evidence.c
    vitals_judge.c
    vitals_run.c
    vitals_signing.c
    vitals_stage.c
    way_out.c
    wake.c
    wal.c
    witness.c
    work.c
)
add_library(stagger::coord ALIAS stagger_coord)
set_target_properties(stagger_coord PROPERTIES
    C_STANDARD 23 C_STANDARD_REQUIRED ON C_EXTENSIONS OFF EXPORT_NAME coord)
target_compile_options(stagger_coord PRIVATE -UNDEBUG)
target_link_libraries(stagger_coord PRIVATE crypto)
if(CMAKE_INTERPROCEDURAL_OPTIMIZATION AND CMAKE_C_COMPILER_ID STREQUAL "GNU")
    target_compile_options(stagger_coord PRIVATE -ffat-lto-objects) # for programs that are linked in another way
endif()

# Whoever builds us with theirs sees "coord/view.h", and nothing else of this tree.
set(include_dir "${PROJECT_SOURCE_DIR}")
if(NOT PROJECT_IS_TOP_LEVEL)
    set(include_dir "${CMAKE_CURRENT_BINARY_DIR}/include")
    file(MAKE_DIRECTORY "${include_dir}")
    file(CREATE_LINK "${CMAKE_CURRENT_SOURCE_DIR}" "${include_dir}/coord" SYMBOLIC)
endif()
target_include_directories(stagger_coord PUBLIC
    "$<BUILD_INTERFACE:${include_dir}>" "$<INSTALL_INTERFACE:include/stagger>")
