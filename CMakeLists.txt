# stagger: turns for validators.
#
# Targets, and the only direction in which they link:
#
#                                       stagger_node
#     stagger_coord  <-  stagger_proto  <-              <-  stagger (node/main.c), tests
#                                       stagger_sim
#
# Every folder lists its own files; nothing is globbed.
cmake_minimum_required(VERSION 4.4)
include(node/package/version.cmake)
if(STAGGER_PORTABLE AND CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
    include(node/package/compiler.cmake)
endif()
project(stagger VERSION "${version}" LANGUAGES C)

# Within the build of another project (FetchContent, add_subdirectory) it is the core alone, as stagger::coord. No option, cached
# variable, flag, test or installed file of ours gets there.
if(NOT PROJECT_IS_TOP_LEVEL)
    add_subdirectory(coord)
    return()
endif()

option(STAGGER_WERROR "Treat warnings as errors" OFF)
option(STAGGER_SANITIZE "Build with AddressSanitizer and UndefinedBehaviorSanitizer" OFF)
option(STAGGER_FUZZ "Build the fuzz targets (clang only)" OFF)
option(STAGGER_COVERAGE "Build with gcc's coverage counters" OFF)
option(STAGGER_LTO "Optimise at link time where the compiler can" OFF)
option(STAGGER_HARDEN "Build with the protections of compiler and linker, unless sanitizers or counters are in" ON)
option(STAGGER_PORTABLE "Link everything into the program, for the packages" OFF)
option(STAGGER_PRECOMPILE "Precompile the libraries' headers, for a quick first build" OFF)
option(STAGGER_TESTS "Build the tests and benchmarks" ON)
option(STAGGER_LINTS "Run the lints among the tests" ON)

if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
    set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "Kind of build" FORCE)
endif()

# Assertions are part of the design and stay in every build, so NDEBUG goes from CMake's own flags,
# and -UNDEBUG, which stands behind them on the command line, takes it out of flags given from
# outside.
set(CMAKE_C_FLAGS_RELEASE "-O2 -g")
if(STAGGER_PORTABLE)
    set(CMAKE_C_FLAGS_RELEASE "-O2")
endif()
foreach(config IN ITEMS "" _DEBUG _RELEASE _RELWITHDEBINFO _MINSIZEREL)
    string(REGEX REPLACE "(^| )[-/]D *NDEBUG(=[^ ]*)?" "" CMAKE_C_FLAGS${config} "${CMAKE_C_FLAGS${config}}")
endforeach()

# The packages' compiler is the lock's, which for arm64 is older (node/package/RELEASE.md#the-compiler).
if(CMAKE_C_COMPILER_ID STREQUAL "GNU" AND CMAKE_C_COMPILER_VERSION VERSION_LESS 16 AND NOT STAGGER_PORTABLE)
    message(FATAL_ERROR "stagger needs GCC 16 or later, and ${CMAKE_C_COMPILER} is ${CMAKE_C_COMPILER_VERSION}. "
        "Remove ${PROJECT_BINARY_DIR}, and name a newer one in the variable CC.")
endif()
set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

# -ffp-contract=off: a fused multiply-add would round differently from machine to machine.
# -fmacro-prefix-map: the paths in assertions do not depend on where the tree lies.
add_compile_options(
    -UNDEBUG
    -ffp-contract=off
    "-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/="
    -Wall -Wextra -Wpedantic -Wshadow -Wconversion
    -Wstrict-prototypes -Wmissing-prototypes -Wvla
)
if(STAGGER_WERROR)
    add_compile_options(-Werror)
endif()
if(STAGGER_SANITIZE)
    add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer)
    add_link_options(-fsanitize=address,undefined)
endif()
if(STAGGER_COVERAGE)
    add_compile_options(--coverage -fprofile-update=atomic)
    add_link_options(--coverage -fprofile-update=atomic)
endif()
if(STAGGER_FUZZ)
    if(NOT CMAKE_C_COMPILER_ID STREQUAL "Clang" OR CMAKE_C_COMPILER_VERSION VERSION_LESS 22)
        message(FATAL_ERROR "STAGGER_FUZZ needs clang 22 or later: cmake --preset fuzz --fresh, or -DCMAKE_C_COMPILER=clang-22")
    endif()
    add_compile_options(-fsanitize=fuzzer-no-link)
endif()
if(STAGGER_HARDEN AND NOT (STAGGER_SANITIZE OR STAGGER_COVERAGE))
    include(node/package/harden.cmake)
endif()
if(STAGGER_LTO)
    include(CheckIPOSupported)
    check_ipo_supported(RESULT lto_works OUTPUT lto_output LANGUAGES C)
    set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ${lto_works})
    if(NOT lto_works)
        message(STATUS "No optimisation at link time: the compiler cannot")
    elseif(STAGGER_TESTS AND CMAKE_C_COMPILER_ID STREQUAL "GNU")
        # The libraries hold machine code too. Without it each of the tests would compile them again in its link, which no cache keeps.
        list(APPEND CMAKE_C_COMPILE_OPTIONS_IPO -ffat-lto-objects)
    endif()
endif()

set(STAGGER_MPI AUTO CACHE STRING "Sweeps over MPI processes (stagger sim --mpi): AUTO, ON or OFF")
set_property(CACHE STAGGER_MPI PROPERTY STRINGS AUTO ON OFF)

include(GNUInstallDirs)
if(STAGGER_PORTABLE)
    include(node/package/portable.cmake)
endif()
find_package(PkgConfig REQUIRED)
set(THREADS_PREFER_PTHREAD_FLAG ON)
find_package(Threads REQUIRED)
pkg_check_modules(LIBCRYPTO REQUIRED IMPORTED_TARGET libcrypto>=3.0.7) # for RIPEMD-160
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium>=1.0.18)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(YAJL REQUIRED IMPORTED_TARGET yajl>=2.1)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(PROTOBUF_C REQUIRED IMPORTED_TARGET libprotobuf-c>=1.4)
pkg_check_modules(SECP256K1 REQUIRED IMPORTED_TARGET libsecp256k1>=0.2)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl>=7.85)
pkg_check_modules(ARCHIVE REQUIRED IMPORTED_TARGET libarchive>=3.6)
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET jansson>=2.13)
pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET libmicrohttpd>=0.9.75)
pkg_check_modules(CZMQ REQUIRED IMPORTED_TARGET libczmq>=4.2)
pkg_check_modules(ZMQ REQUIRED IMPORTED_TARGET libzmq>=4.3.4)
# Their own headers only: the flags of what libzmq is made with are of no use here, and CMake puts them elsewhere when it
# runs again, so that everything would be compiled anew.
foreach(name CZMQ ZMQ)
    set_target_properties(PkgConfig::${name} PROPERTIES
        INTERFACE_COMPILE_OPTIONS "" INTERFACE_INCLUDE_DIRECTORIES "${${name}_INCLUDEDIR}")
endforeach()
# Makes the target NAME::NAME for a library that has no file for pkg-config in Debian 12.
function(import_library name library header)
    find_library(${name}_LIBRARY ${library} REQUIRED)
    find_path(${name}_INCLUDE ${header} REQUIRED)
    add_library(${name}::${name} UNKNOWN IMPORTED GLOBAL)
    set_target_properties(${name}::${name} PROPERTIES
        IMPORTED_LOCATION "${${name}_LIBRARY}" INTERFACE_INCLUDE_DIRECTORIES "${${name}_INCLUDE}")
endfunction()
import_library(JQ jq jq.h)
import_library(UNISTRING unistring unistr.h)
pkg_check_modules(LIBSYSTEMD REQUIRED IMPORTED_TARGET libsystemd>=247)
set(STAGGER_MPI_FOUND OFF)
if(STAGGER_MPI STREQUAL "AUTO")
    pkg_check_modules(OMPI QUIET IMPORTED_TARGET ompi-c)
    set(STAGGER_MPI_FOUND ${OMPI_FOUND})
elseif(STAGGER_MPI)
    pkg_check_modules(OMPI REQUIRED IMPORTED_TARGET ompi-c)
    set(STAGGER_MPI_FOUND ON)
endif()

add_subdirectory(coord)
# The core is plain C, and all the rest is for Linux. The value is empty, so that it agrees with
# a file that has the definition too.
add_compile_definitions(_GNU_SOURCE=)
add_subdirectory(proto)
add_subdirectory(sim)
add_subdirectory(node)
# Without optimisation, reading these headers is half of the compiler's work. Other builds do
# without, so that they notice a missing #include, and can use a compiler cache.
if(STAGGER_PRECOMPILE)
    set(usual_headers <assert.h> <inttypes.h> <stdio.h> <stdlib.h> <string.h> <jansson.h>)
    target_precompile_headers(stagger_proto PRIVATE ${usual_headers})
    target_precompile_headers(stagger_sim PRIVATE ${usual_headers} <math.h> <unistd.h>)
    target_precompile_headers(stagger_node PRIVATE ${usual_headers} <czmq.h>)
    # Its <linux/tcp.h> clashes with the <netinet/tcp.h> of czmq.h.
    set_source_files_properties(node/gossip/line_watch.c DIRECTORY node PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
endif()
if(STAGGER_TESTS)
    enable_testing()
    add_subdirectory(tests)
endif()

include(node/package/package.cmake)
