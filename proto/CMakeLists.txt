# What the chain understands: messages, transactions, hashes and signatures. Types that protobuf-c generates
# stay in here: their headers lie in the build tree and are on the include path of this library only.
set(proto_files cosmos dcl kira)
find_program(PROTOC_C NAMES protoc-c REQUIRED)
set(generated_dir "${CMAKE_CURRENT_BINARY_DIR}/generated")
set(generated_sources)
foreach(name IN LISTS proto_files)
    set(stem "${generated_dir}/${name}.pb-c")
    set(file "${CMAKE_CURRENT_SOURCE_DIR}/message/${name}.proto")
    add_custom_command(
        OUTPUT "${stem}.c" "${stem}.h"
        COMMAND "${CMAKE_COMMAND}" -E make_directory "${generated_dir}"
        COMMAND "${PROTOC_C}" "--proto_path=${CMAKE_CURRENT_SOURCE_DIR}/message" "--c_out=${generated_dir}" "${file}"
        DEPENDS "${file}"
        COMMENT "Generating ${name}.pb-c.c"
        VERBATIM
    )
    list(APPEND generated_sources "${stem}.c")
endforeach()
set_source_files_properties(${generated_sources} PROPERTIES COMPILE_OPTIONS "-w")

add_library(stagger_proto STATIC
    answer/act.c
    answer/answer.c
    answer/json.c
    answer/strict.c
    base/account.c
    base/bech32.c
    base/ed25519.c
    base/encoding.c
    base/fault.c
    base/input.c
    base/json_file.c
    base/merkle.c
    base/node_config.c
    base/process.c
    base/option.c
    base/shown.c
    base/stranger.c
    base/url_secret.c
    base/text.c
    base/trust.c
    base/utc.c
    base/value.c
    base/versions.c
    block/block.c
    block/check.c
    block/commit.c
    block/header.c
    block/history.c
    block/vote.c
    chain/chain.c
    chain/code.c
    chain/cosmos.c
    chain/dcl.c
    chain/kira.c
    genesis/canon.c
    genesis/details.c
    genesis/genesis.c
    genesis/reader.c
    genesis/records.c
    genesis/state.c
    genesis/state_source.c
    genesis/state_write.c
    genesis/value.c
    genesis/window.c
    gossip/ask.c
    gossip/beat.c
    gossip/final.c
    gossip/give.c
    gossip/gossip.c
    gossip/host_note.c
    gossip/merge.c
    gossip/own.c
    gossip/peer.c
    gossip/pool.c
    gossip/record.c
    gossip/record_sign.c
    gossip/statement.c
    gossip/take.c
    message/arena.c
    message/bounded.c
    message/shorten.c
    message/wire.c
    query/chain.c
    query/cosmos.c
    query/dcl.c
    query/gov.c
    query/halt.c
    query/kira.c
    query/proposals.c
    query/query.c
    query/slashing.c
    tx/build.c
    tx/decode.c
    tx/draft.c
    tx/memo.c
    tx/message.c
    tx/request.c
    ${generated_sources}
)
target_include_directories(stagger_proto
    PUBLIC "${PROJECT_SOURCE_DIR}"
    PRIVATE "${generated_dir}"
)
target_link_libraries(stagger_proto
    PUBLIC stagger_coord
    PRIVATE PkgConfig::PROTOBUF_C PkgConfig::SECP256K1 PkgConfig::LIBCRYPTO PkgConfig::SODIUM PkgConfig::JANSSON PkgConfig::ZLIB
            UNISTRING::UNISTRING
)
