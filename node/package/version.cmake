# The version of this tree: that of the tag at its commit (v1.2.3), otherwise the next one, here.
set(version 0.9.0)
file(STRINGS "${CMAKE_CURRENT_LIST_DIR}/commit.txt" archived)
set(tags "")
if(EXISTS "${CMAKE_CURRENT_LIST_DIR}/../../.git")
    execute_process(
        COMMAND git -C "${CMAKE_CURRENT_LIST_DIR}" tag --points-at HEAD
        OUTPUT_VARIABLE tags ERROR_QUIET
    )
elseif(NOT archived MATCHES "Format:")
    set(tags "${archived}") # by `git archive`
endif()
if(tags MATCHES "(^|[^0-9A-Za-z.-])v([0-9]+\\.[0-9]+\\.[0-9]+)([^0-9A-Za-z.-]|$)")
    set(version "${CMAKE_MATCH_2}")
endif()
