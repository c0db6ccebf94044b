# What the program is made with, for `stagger --version --json`: libraries_write(OUT) writes a C file with names and versions.
#
# The portable program has its libraries in it, by the names and versions of Debian's sources; another one finds them on its host, by
# those of pkg-config.

# Sets OUT to a line for each of the C compiler's own libraries, which Debian's packages have brought, and lists those packages in the
# file compiler.notices, for notices.py.
function(libraries_of_compiler out)
    set(archives libc.a libgcc.a libstdc++.a)
    set(sources glibc "gcc-[0-9]+" "gcc-[0-9]+")
    set(notices "")
    foreach(archive source IN ZIP_LISTS archives sources)
        execute_process(COMMAND "${CMAKE_C_COMPILER}" "-print-file-name=${archive}" OUTPUT_VARIABLE path OUTPUT_STRIP_TRAILING_WHITESPACE)
        file(REAL_PATH "${path}" path)
        execute_process(COMMAND dpkg-query -S "${path}" OUTPUT_VARIABLE package ERROR_QUIET)
        string(REGEX REPLACE ": .*" "" package "${package}")
        # The source of a cross compiler's package is only a recipe. The code is from a source that it was built with.
        execute_process(
            COMMAND dpkg-query -W "-f=, \${source:Package} (= \${source:Version}), \${Built-Using}" "${package}"
            OUTPUT_VARIABLE origins COMMAND_ERROR_IS_FATAL ANY
        )
        if(NOT origins MATCHES ", (${source}) \\(= ([^)]+)\\)")
            message(FATAL_ERROR "${path} is not from Debian's source ${source}, so its licence is not known")
        endif()
        set(origin "${CMAKE_MATCH_1} ${CMAKE_MATCH_2}")
        list(APPEND lines "${archive} ${origin}")
        string(REGEX REPLACE ":.*" "" package "${package}")
        string(APPEND notices "${package} ${origin}\n")
    endforeach()
    file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/compiler.notices" CONTENT "${notices}")
    set(${out} "${lines}" PARENT_SCOPE)
endfunction()

function(libraries_write out)
    if(STAGGER_PORTABLE)
        file(STRINGS "${libraries}/libraries" lines)
        libraries_of_compiler(own)
        list(APPEND lines ${own})
    else()
        foreach(name IN ITEMS ARCHIVE CURL CZMQ JANSSON LIBCRYPTO LIBSYSTEMD MICROHTTPD PROTOBUF_C SECP256K1 SODIUM YAJL YAML ZLIB ZMQ)
            list(APPEND lines "${name} ${${name}_MODULE_NAME} ${${name}_VERSION}")
        endforeach()
    endif()
    list(TRANSFORM lines REPLACE "^[^ ]+ ([^ ]+) (.*)$" "    {\"\\1\", \"\\2\"},\n")
    list(SORT lines)
    list(REMOVE_DUPLICATES lines)
    string(CONCAT rows ${lines})
    file(CONFIGURE OUTPUT "${out}" @ONLY CONTENT "extern const char *const stagger_libraries[][2];
const char *const stagger_libraries[][2] = {\n${rows}    {0, 0}};\n")
endfunction()
