# Tests of the core.

# --- charter, view and member ---

stagger_test(test_charter SOURCES test_charter.c LIBS stagger_coord PkgConfig::LIBCRYPTO)
stagger_test(test_witness_rules SOURCES test_witness.c LIBS stagger_coord)
stagger_test(test_key_wait SOURCES test_key_wait.c LIBS stagger_coord)
stagger_test(test_draw_key SOURCES test_draw_key.c oracle.c LIBS stagger_coord PkgConfig::LIBCRYPTO)
stagger_test(test_view_oracle
    SOURCES test_view_oracle.c oracle.c history.c
    LIBS stagger_coord PkgConfig::LIBCRYPTO
)
stagger_test(test_view_story SOURCES test_view_story.c oracle.c LIBS stagger_coord PkgConfig::LIBCRYPTO)
stagger_test(test_view_trace
    SOURCES test_view_trace.c trace_read.c oracle.c
    LIBS stagger_coord PkgConfig::LIBCRYPTO PkgConfig::YAJL
)

foreach(name IN ITEMS alone crash follower idle limits operator force properties return rules silent story trial window)
    stagger_test(test_member_${name}
        SOURCES test_member_${name}.c member_world.c member_chain.c
        LIBS stagger_coord
    )
endforeach()
stagger_test(test_member_table SOURCES test_member_table.c LIBS stagger_coord)
stagger_test(test_alarm SOURCES test_alarm.c LIBS stagger_coord)
stagger_test(test_jail_clock SOURCES test_jail_clock.c LIBS stagger_coord)
stagger_test(test_misses SOURCES test_misses.c LIBS stagger_coord)
stagger_test(test_signing_pace SOURCES test_signing_pace.c LIBS stagger_coord)
stagger_test(test_takeover SOURCES test_takeover.c LIBS stagger_coord)
stagger_test(test_incident SOURCES test_incident.c LIBS stagger_coord)
stagger_test(test_work SOURCES test_work.c LIBS stagger_coord)
stagger_test(test_spread SOURCES test_spread.c member_world.c member_chain.c LIBS stagger_coord)
stagger_test(test_spread_draw SOURCES test_spread_draw.c LIBS stagger_coord)
stagger_test(test_home SOURCES test_home.c LIBS stagger_coord)
stagger_test(test_need SOURCES test_need.c LIBS stagger_coord)
stagger_test(test_stop SOURCES test_stop.c LIBS stagger_coord)
stagger_test(test_snapshot SOURCES test_snapshot.c LIBS stagger_coord)
stagger_test(test_vitals SOURCES test_vitals.c vitals_world.c LIBS stagger_coord)
stagger_test(test_budget SOURCES test_budget.c LIBS stagger_coord)
stagger_test(test_wal SOURCES test_wal.c LIBS stagger_coord)
stagger_test(test_announced SOURCES test_announced.c LIBS stagger_coord)
stagger_test(test_arming SOURCES test_arming.c LIBS stagger_coord)
stagger_test(test_life SOURCES test_life.c LIBS stagger_coord)
target_compile_definitions(test_life PRIVATE HOST_PAGE="${PROJECT_SOURCE_DIR}/coord/HOST.md")
stagger_test(test_owner SOURCES test_owner.c LIBS stagger_coord)
stagger_test(test_way_out SOURCES test_way_out.c LIBS stagger_coord)
stagger_test(test_diagnosis SOURCES test_diagnosis.c LIBS stagger_coord)
stagger_test(test_outlook SOURCES test_outlook.c LIBS stagger_coord)
stagger_test(test_era SOURCES test_era.c LIBS stagger_coord)
stagger_test(test_upgrade_late SOURCES test_upgrade_late.c LIBS stagger_coord)
stagger_test(test_request SOURCES test_request.c LIBS stagger_coord)
stagger_test(test_boundary SOURCES test_boundary.c LIBS stagger_coord)
if(NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION) # allocations are made to fail by wrapping them
    stagger_test(test_coord_edges SOURCES test_coord_edges.c member_world.c member_chain.c
        LIBS stagger_coord PkgConfig::LIBCRYPTO)
    target_link_options(test_coord_edges PRIVATE -Wl,--wrap=calloc -Wl,--wrap=EVP_MD_fetch
        -Wl,--wrap=EVP_MD_CTX_new -Wl,--wrap=EVP_DigestInit_ex2)
endif()

# --- upgrades ---

stagger_test(test_upgrade_table SOURCES test_upgrade_table.c LIBS stagger_coord)
stagger_test(test_upgrade_wait SOURCES test_upgrade_wait.c upgrade_world.c LIBS stagger_coord)

stagger_test(test_roll SOURCES test_roll.c LIBS stagger_coord)
stagger_test(test_reopen SOURCES test_reopen.c LIBS stagger_coord)

# Upgrades with the core itself: random ones, and all ways that small ones can go for a while.
stagger_fast_executable(test_upgrade_worlds "${upgrade_worlds}" stagger_coord)
add_dependencies(first test_upgrade_worlds)
stagger_command(test_upgrade_worlds model 300 test_upgrade_worlds)
stagger_command(test_upgrade_worlds_all sweep 3600 test_upgrade_worlds --full)

# --- the open draw ---

stagger_test(test_open SOURCES test_open.c LIBS stagger_coord)
stagger_executable(open_tool open_tool.c stagger_coord)
stagger_fast_executable(open_search "open_search.c;cheap_digest.c" stagger_coord)
add_dependencies(first open_search)
stagger_command(test_open_search unit 120 open_search 3000)

# --- groups ---

stagger_test(test_group SOURCES test_group.c LIBS stagger_coord)

# --- fuzz targets ---

stagger_fuzz(fuzz_coord SOURCES fuzz_coord.c fuzz_checks.c LIBS stagger_coord)
stagger_fuzz(fuzz_upgrade SOURCES fuzz_upgrade.c upgrade_world.c LIBS stagger_coord)
