# The sweeps start runtime_tool some 100,000 times, and loading its 60 shared libraries would take half of their time. So they get a
# copy that has the libraries for files and processes linked in. The functions of the others (HTTP, D-Bus, jq) stay unresolved: a
# call of one crashes the tool, which fails the test.
if(STAGGER_SANITIZE OR STAGGER_FUZZ OR STAGGER_COVERAGE OR STAGGER_PORTABLE)
    return()
endif()
set(archives "")
foreach(name IN ITEMS protobuf-c czmq zmq sodium jansson secp256k1 unistring z crypto bsd uuid)
    find_library(LEAN_${name}_ARCHIVE lib${name}.a)
    if(NOT LEAN_${name}_ARCHIVE)
        return()
    endif()
    list(APPEND archives "${LEAN_${name}_ARCHIVE}")
endforeach()

# The project's libraries are named by their files, since as targets they would bring the shared libraries along. It is linked by
# GNU ld, since linkers differ in what they make of an unresolved function.
stagger_executable(lean_runtime_tool runtime_tool.c
    "$<TARGET_FILE:stagger_node>;$<TARGET_FILE:stagger_proto>;$<TARGET_FILE:stagger_coord>;${archives};-l:libstdc++.a;m")
add_dependencies(lean_runtime_tool stagger_node)
target_include_directories(lean_runtime_tool PRIVATE "$<TARGET_PROPERTY:runtime_tool,INCLUDE_DIRECTORIES>")
target_link_options(lean_runtime_tool PRIVATE "$<TARGET_PROPERTY:runtime_tool,LINK_OPTIONS>" -no-pie -static-libgcc
    -fuse-ld=bfd -Wl,--unresolved-symbols=ignore-all)
