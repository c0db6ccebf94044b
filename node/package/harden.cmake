# Protections of compiler and linker for the whole program: position independence, stack protector, checked calls of the C library,
# protection against stack clashes and forged branches, relocations that are read-only from the start, and no executable stack.
#
# They stand in front of the flags that are given from outside, so a distribution's own choices win. libraries.mk has the same for the
# static libraries, and tests/package/test_hardened.py reads them from the result.
include(CheckCCompilerFlag)

# Sets OUT if a build with FLAGS is left to us to fortify. That takes optimisation and hides faults from sanitizers, and a level that the
# flags or the compiler have chosen stays.
function(harden_may_fortify out flags)
    separate_arguments(words UNIX_COMMAND "${CMAKE_C_COMPILER_ARG1} ${flags}")
    execute_process(COMMAND "${CMAKE_C_COMPILER}" ${words} -dM -E -x c /dev/null OUTPUT_VARIABLE macros ERROR_QUIET)
    set(${out} OFF PARENT_SCOPE)
    if(macros MATCHES "__OPTIMIZE__" AND NOT "${macros} ${flags}" MATCHES "_FORTIFY_SOURCE|-fsanitize=")
        set(${out} ON PARENT_SCOPE)
    endif()
endfunction()

block(PROPAGATE CMAKE_C_FLAGS CMAKE_EXE_LINKER_FLAGS)
    set(flags "-fPIE")
    foreach(flag IN ITEMS -fstack-protector-strong -fstack-clash-protection -fcf-protection=full -mbranch-protection=standard)
        string(MAKE_C_IDENTIFIER "STAGGER_HAS${flag}" works)
        check_c_compiler_flag("${flag}" ${works})
        if(${works})
            string(APPEND flags " ${flag}")
        endif()
    endforeach()
    string(PREPEND CMAKE_C_FLAGS "${flags} ")
    string(PREPEND CMAKE_EXE_LINKER_FLAGS "-Wl,-z,relro,-z,now,-z,noexecstack ")
    if(NOT STAGGER_PORTABLE) # which is linked with -static-pie
        string(PREPEND CMAKE_EXE_LINKER_FLAGS "-pie ")
    endif()
endblock()

foreach(config IN LISTS CMAKE_BUILD_TYPE CMAKE_CONFIGURATION_TYPES)
    string(TOUPPER "${config}" config)
    harden_may_fortify(fortify "${CMAKE_C_FLAGS} ${CMAKE_C_FLAGS_${config}}")
    if(fortify)
        string(APPEND CMAKE_C_FLAGS_${config} " -D_FORTIFY_SOURCE=2")
    endif()
endforeach()
