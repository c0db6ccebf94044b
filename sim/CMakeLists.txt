# The simulator. Scenario files are compiled in, so that the command needs nothing beside itself.
set(scenario_files
    bad-image.scn
    bad-version.scn
    boundary-races.scn
    canary.scn
    chain-stall.scn
    clean.scn
    clock-skew.scn
    crash-while-paused.scn
    cut-off.scn
    dcl-panic.scn
    dcl-rare-blocks.scn
    dcl-trustees.scn
    dead-on-arrival.scn
    evmos-2.scn
    fatal-pair.scn
    fork.scn
    forty-blocks.scn
    four-validators.scn
    gaia-skip.scn
    gossip-dead.scn
    greedy.scn
    half-without-agents.scn
    host-loss.scn
    hostile-minority.scn
    journal-lost.scn
    kava-launch.scn
    kip-65.scn
    kip-65-main-4.scn
    kip-65-main-6.scn
    kip-65-test-2.scn
    kip-65-test-3.scn
    kip-65-test-4.scn
    kip-65-test-5.scn
    kip-65-test-6.scn
    lagging-nodes.scn
    lossy.scn
    maintenance.scn
    min-validators.scn
    missing-votes.scn
    one-way.scn
    operators-by-hand.scn
    partition.scn
    persistence-3.scn
    persistence-4.scn
    pruned-nodes.scn
    slow-catch-up.scn
    testnet-6.scn
    testnet-8.scn
    thousand.scn
    two-charters.scn
    unfreeze.scn
    votes-and-stragglers.scn
    window-closing.scn
)
list(TRANSFORM scenario_files PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/scenarios/")

set(scenario_table "${CMAKE_CURRENT_BINARY_DIR}/scenarios.c")
add_custom_command(
    OUTPUT "${scenario_table}"
    COMMAND "${CMAKE_COMMAND}" "-DOUT=${scenario_table}" "-DFILES=${scenario_files}"
            -P "${CMAKE_CURRENT_SOURCE_DIR}/scenarios/embed_scenarios.cmake"
    DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/scenarios/embed_scenarios.cmake" ${scenario_files}
    COMMENT "Embedding the scenarios"
    VERBATIM
)

# A file as a text of C that its header declares; ${out} is its source. node/ has some as well.
function(stagger_embed_text out name file header)
    set(source "${CMAKE_CURRENT_BINARY_DIR}/${name}.c")
    set(script "${PROJECT_SOURCE_DIR}/sim/devnet/embed_text.cmake")
    add_custom_command(
        OUTPUT "${source}"
        COMMAND "${CMAKE_COMMAND}" "-DFILE=${CMAKE_CURRENT_SOURCE_DIR}/${file}" -DNAME=${name}
                -DHEADER=${header} "-DOUT=${source}" -P "${script}"
        DEPENDS "${script}" "${CMAKE_CURRENT_SOURCE_DIR}/${file}"
        COMMENT "Embedding ${file}"
        VERBATIM
    )
    set(${out} "${source}" PARENT_SCOPE)
endfunction()

# What a genesis holds beside validators, and what nodes tell that is the same on every devnet.
stagger_embed_text(devnet_genesis devnet_kira_json devnet/kira.json sim/devnet/app/app.h)
stagger_embed_text(devnet_dcl devnet_dcl_json devnet/dcl.json sim/devnet/app/app.h)
stagger_embed_text(devnet_peer rpc_peer_json devnet/node/peer.json sim/devnet/node/rpc_internal.h)
stagger_embed_text(devnet_rewards rpc_rewards_json devnet/node/rewards.json sim/devnet/node/rpc_internal.h)

stagger_embed_text(result_page report_page report/page.html sim/report/report.h)
stagger_embed_text(demo_page demo_page_lines demo/page.html sim/demo/internal.h)

add_library(stagger_sim STATIC
    base/common.c
    base/flags.c
    base/output.c
    base/queue.c
    base/random.c
    base/zone.c
    config/check.c
    config/config.c
    config/effect.c
    config/fault_sets.c
    config/people.c
    config/scenario.c
    config/scenario_fault.c
    config/scenario_write.c
    config/values.c
    cosmos/checks.c
    cosmos/habits.c
    cosmos/networks.c
    cosmos/too_heavy.c
    cosmos/world.c
    demo/child.c
    demo/crash.c
    demo/demo.c
    demo/emergency.c
    demo/end.c
    demo/judge.c
    demo/options.c
    demo/page.c
    demo/place.c
    demo/table.c
    demo/upgrade.c
    demo/watch.c
    devnet/app/ante.c
    devnet/app/app.c
    devnet/app/dcl.c
    devnet/app/events.c
    devnet/app/export.c
    devnet/app/genesis_dcl.c
    devnet/app/hash.c
    devnet/app/import.c
    devnet/app/jail.c
    devnet/app/kira.c
    devnet/app/properties.c
    devnet/app/query.c
    devnet/app/query_cosmos.c
    devnet/app/query_dcl.c
    devnet/app/query_gov.c
    devnet/app/query_kira.c
    devnet/app/query_properties.c
    devnet/app/query_proposals.c
    devnet/app/run.c
    devnet/app/state.c
    devnet/app/store.c
    devnet/app/store_block.c
    devnet/app/tape.c
    devnet/app/words.c
    devnet/ask.c
    devnet/block.c
    devnet/chain/chain.c
    devnet/chain/mark.c
    devnet/chain/peers.c
    devnet/chain/pool.c
    devnet/chain/publish.c
    devnet/chain/round.c
    devnet/chain/set.c
    devnet/chain/state.c
    devnet/chains.c
    devnet/claim.c
    devnet/devnet.c
    devnet/dir.c
    devnet/file.c
    devnet/genesis.c
    devnet/genesis_read.c
    devnet/hand.c
    devnet/home.c
    devnet/jail.c
    devnet/keys.c
    devnet/lock.c
    devnet/make.c
    devnet/node/export.c
    devnet/node/fault.c
    devnet/node/halt.c
    devnet/node/heights.c
    devnet/node/http.c
    devnet/node/ledger.c
    devnet/node/log.c
    devnet/node/node.c
    devnet/node/pool.c
    devnet/node/remote_signer.c
    devnet/node/rpc.c
    devnet/node/rpc_args.c
    devnet/node/rpc_block.c
    devnet/node/rpc_consensus.c
    devnet/node/rpc_json.c
    devnet/node/rpc_state.c
    devnet/node/rpc_tx.c
    devnet/node/signer.c
    devnet/node/signer_check.c
    devnet/node/unexported.c
    devnet/options.c
    devnet/past.c
    devnet/peers.c
    devnet/port.c
    devnet/program.c
    devnet/program_trustee.c
    devnet/public.c
    devnet/round_file.c
    devnet/seen.c
    devnet/spawn.c
    devnet/supervisor.c
    devnet/watch.c
    devnet/wire.c
    genesis/answers.c
    genesis/columns.c
    genesis/monikers.c
    genesis/network_file.c
    genesis/network_node.c
    genesis/numbers.c
    genesis/reading.c
    genesis/rows.c
    genesis/synthetic.c
    genesis/table.c
    genesis/totals.c
    genesis/yaml.c
    model/ante.c
    model/dcl.c
    model/kira.c
    model/model.c
    model/valset.c
    report/answer.c
    report/basis.c
    report/condition.c
    report/csv.c
    report/grid.c
    report/history.c
    report/jail.c
    report/json.c
    report/missing.c
    report/page.c
    report/public.c
    report/progress.c
    report/sheet.c
    report/summary.c
    report/table.c
    report/trace.c
    report/words.c
    run/assumptions.c
    run/job.c
    run/merge.c
    run/merge_read.c
    run/network.c
    run/open_run.c
    run/operators.c
    run/options.c
    run/reading.c
    run/reboots.c
    run/run.c
    run/shrink.c
    run/sim.c
    run/sweep.c
    run/vary.c
    history/analyse.c
    history/simulate.c
    history/run.c
    history/report.c
    upgrade/agents.c
    upgrade/blocks.c
    upgrade/checks.c
    upgrade/end.c
    upgrade/faults.c
    upgrade/hosts.c
    upgrade/people.c
    upgrade/reopen.c
    upgrade/shortcuts.c
    upgrade/talk.c
    upgrade/unattended.c
    upgrade/upgrade.c
    upgrade/votes.c
    world/agents.c
    world/blocks.c
    world/checks.c
    world/faults.c
    world/hostile.c
    world/hosts.c
    world/mesh.c
    world/mesh_hostile.c
    world/mesh_link.c
    world/plain.c
    world/talk.c
    world/versions.c
    world/world.c
    "${devnet_dcl}"
    "${devnet_genesis}"
    "${devnet_peer}"
    "${devnet_rewards}"
    "${demo_page}"
    "${result_page}"
    "${scenario_table}"
)
if(STAGGER_MPI_FOUND)
    target_sources(stagger_sim PRIVATE run/mpi_run.c)
    target_compile_definitions(stagger_sim PRIVATE STAGGER_MPI)
    target_link_libraries(stagger_sim PRIVATE PkgConfig::OMPI)
endif()
target_link_libraries(stagger_sim
    PUBLIC stagger_coord
    PRIVATE stagger_proto PkgConfig::CURL PkgConfig::CZMQ PkgConfig::JANSSON PkgConfig::MICROHTTPD PkgConfig::YAJL PkgConfig::YAML PkgConfig::LIBCRYPTO
            PkgConfig::SODIUM Threads::Threads
)
install(FILES ${scenario_files} DESTINATION "${CMAKE_INSTALL_DOCDIR}/sim/scenarios")
set_property(SOURCE report/page.c APPEND PROPERTY COMPILE_DEFINITIONS "STAGGER_VERSION=\"${PROJECT_VERSION}\"")
