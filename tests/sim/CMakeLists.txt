# Tests of the simulator and the devnet.

# --- the simulator ---

foreach(name IN ITEMS test_chain test_chain_blocks test_chain_dcl test_config test_mesh test_network_file test_scenario test_synthetic
        test_valset)
    stagger_test(${name} SOURCES ${name}.c LIBS stagger_sim)
endforeach()
foreach(name IN ITEMS test_report test_report_page)
    stagger_test(${name} SOURCES ${name}.c report_text.c LIBS stagger_sim PkgConfig::YAJL)
endforeach()

# --- the devnet's application, and its block log ---

foreach(name IN ITEMS test_app_cosmos test_app_dcl test_app_kira test_app_kira_blocks test_app_poor test_app_query test_app_replay)
    stagger_test(${name} SOURCES ${name}.c app_world.c LIBS stagger_sim stagger_proto PkgConfig::LIBCRYPTO)
endforeach()
stagger_executable(app_tool "app_tool.c;chain_text.c" "stagger_sim;stagger_proto;PkgConfig::JANSSON")
stagger_executable(model_tool "model_tool.c;chain_text.c" "stagger_sim;stagger_proto;PkgConfig::JANSSON")
stagger_test(test_store SOURCES test_store.c LIBS stagger_sim stagger_proto)

# --- the devnet's blocks, chain process and nodes; the demo ---

stagger_test(test_devnet_block SOURCES test_devnet_block.c LIBS stagger_sim stagger_node)
stagger_test(test_devnet_wire SOURCES test_devnet_wire.c LIBS stagger_sim PkgConfig::CZMQ)
stagger_executable(devnet_chain_tool "devnet_chain_tool.c;devnet_fake.c"
    "stagger_sim;stagger_proto;PkgConfig::CZMQ;PkgConfig::LIBCRYPTO;PkgConfig::CMOCKA")
stagger_test(test_devnet_chain SOURCES test_devnet_chain.c devnet_fake.c
    LIBS stagger_sim stagger_proto PkgConfig::CZMQ PkgConfig::LIBCRYPTO
    ARGS "$<TARGET_FILE:devnet_chain_tool>")
stagger_test(test_devnet_signer SOURCES test_devnet_signer.c LIBS stagger_sim stagger_proto PkgConfig::LIBCRYPTO)
stagger_test(test_devnet_rpc SOURCES test_devnet_rpc.c devnet_desk.c devnet_fake.c
    LIBS stagger_sim stagger_proto PkgConfig::CZMQ PkgConfig::JANSSON PkgConfig::LIBCRYPTO)
stagger_test(test_demo_judge SOURCES test_demo_judge.c app_world.c
    LIBS stagger_sim stagger_proto PkgConfig::LIBCRYPTO)

# --- fuzz targets ---

stagger_fuzz(fuzz_app SOURCES fuzz_app.c app_world.c
    LIBS stagger_sim stagger_proto PkgConfig::LIBCRYPTO PkgConfig::CMOCKA)
stagger_fuzz(fuzz_devnet_wire SOURCES fuzz_devnet_wire.c LIBS stagger_sim PkgConfig::CZMQ)
stagger_fuzz(fuzz_devnet_rpc SOURCES fuzz_devnet_rpc.c devnet_desk.c devnet_fake.c
    LIBS stagger_sim stagger_proto PkgConfig::CZMQ PkgConfig::JANSSON PkgConfig::LIBCRYPTO PkgConfig::CMOCKA)
stagger_fuzz(fuzz_network SOURCES fuzz_network.c LIBS stagger_sim)
stagger_fuzz(fuzz_scenario SOURCES fuzz_scenario.c LIBS stagger_sim)
