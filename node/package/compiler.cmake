# Chooses the compiler of libraries.lock for the packages. Included before project(), which would look for another.
set(processor "${CMAKE_SYSTEM_PROCESSOR}") # set only for a build on a different processor
if(NOT processor)
    cmake_host_system_information(RESULT processor QUERY OS_PLATFORM)
endif()
execute_process(
    COMMAND python3 -B "${CMAKE_CURRENT_LIST_DIR}/compiler.py" "${processor}"
    OUTPUT_VARIABLE locked_compiler OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY
)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${CMAKE_CURRENT_LIST_DIR}/compiler.py")
set(CMAKE_C_COMPILER "${locked_compiler}" CACHE FILEPATH "C compiler")
if(NOT CMAKE_C_COMPILER STREQUAL locked_compiler)
    message(FATAL_ERROR "${CMAKE_BINARY_DIR} is configured for ${CMAKE_C_COMPILER}, and libraries.lock names a different compiler. "
        "Run this command again with --fresh.")
endif()
