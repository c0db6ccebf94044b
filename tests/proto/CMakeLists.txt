# Tests of the formats and protocols.

# --- headers and commits ---

stagger_test(test_header SOURCES test_header.c light_world.c LIBS stagger_proto PkgConfig::LIBCRYPTO)
stagger_test(test_ed25519 LIBS stagger_proto SOURCES test_ed25519.c)
stagger_test(test_commit SOURCES test_commit.c light_world.c LIBS stagger_proto PkgConfig::LIBCRYPTO)
stagger_executable(light_tool light_tool.c stagger_proto)
stagger_executable(make_history "make_history.c;made_chain.c;made_json.c;made_tx.c;../coord/oracle.c"
    "stagger_proto;stagger_coord;PkgConfig::LIBCRYPTO")

# --- exported states of networks ---

foreach(name IN ITEMS test_genesis test_genesis_hostile test_genesis_saved test_genesis_values)
    stagger_test(${name} SOURCES ${name}.c genesis_text.c
        LIBS stagger_proto PkgConfig::LIBCRYPTO PkgConfig::ZLIB)
endforeach()

# --- transactions ---

foreach(name IN ITEMS test_account test_bech32 test_encoding test_stranger test_text)
    stagger_test(${name} SOURCES ${name}.c LIBS stagger_proto)
endforeach()
stagger_test(test_tx SOURCES test_tx.c tx_text.c LIBS stagger_proto)
stagger_test(test_tx_bytes SOURCES test_tx_bytes.c tx_text.c LIBS stagger_proto)
stagger_test(test_tx_request SOURCES test_tx_request.c tx_text.c LIBS stagger_proto)
stagger_executable(tx_tool tx_tool.c "stagger_proto;PkgConfig::JANSSON")

# --- records and gossip: frame by frame, and whole networks in one process ---

stagger_test(test_record SOURCES test_record.c LIBS stagger_proto)
foreach(name IN ITEMS test_gossip test_gossip_own)
    stagger_test(${name} SOURCES ${name}.c gossip_fixture.c gossip_world.c
        LIBS stagger_proto PkgConfig::LIBCRYPTO)
endforeach()
stagger_test(test_statement SOURCES test_statement.c LIBS stagger_proto)
foreach(name IN ITEMS test_gossip_merge test_gossip_upgrade)
    stagger_test(${name} SOURCES ${name}.c gossip_world.c LIBS stagger_proto)
endforeach()
if(NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION) # allocations are counted by wrapping them
    stagger_test(test_gossip_world SOURCES test_gossip_world.c gossip_world.c LIBS stagger_proto LABEL run)
    target_link_options(test_gossip_world PRIVATE -Wl,--wrap=malloc -Wl,--wrap=calloc
        -Wl,--wrap=realloc -Wl,--wrap=free)
endif()

# --- fuzz targets ---

stagger_fuzz(fuzz_genesis SOURCES fuzz_genesis.c LIBS stagger_proto)
stagger_fuzz(fuzz_state SOURCES fuzz_state.c LIBS stagger_proto)
stagger_fuzz(fuzz_gossip SOURCES fuzz_gossip.c gossip_world.c LIBS stagger_proto)
stagger_fuzz(fuzz_header SOURCES fuzz_header.c light_world.c LIBS stagger_proto PkgConfig::LIBCRYPTO)
stagger_fuzz(fuzz_query SOURCES fuzz_query.c query_text.c LIBS stagger_proto)
stagger_fuzz(fuzz_record SOURCES fuzz_record.c LIBS stagger_proto)
stagger_fuzz(fuzz_tx SOURCES fuzz_tx.c LIBS stagger_proto)
