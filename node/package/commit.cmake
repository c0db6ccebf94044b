# Writes the commit of the tree SOURCE into the C file OUT, if it says anything new:
#
#     cmake -DSOURCE=DIR -DOUT=FILE -P commit.cmake
#
# In a clone it is git's, with "-changed" where files differ from it. `git archive` puts it into commit.txt. A tree that has
# neither is "unknown"; the git of a folder around the tree is not asked.
cmake_minimum_required(VERSION 4.4)
file(STRINGS "${CMAKE_CURRENT_LIST_DIR}/commit.txt" archived LIMIT_COUNT 1)
set(commit "")
if(archived MATCHES "^([0-9a-f]+)$")
    string(SUBSTRING "${archived}" 0 12 commit)
elseif(EXISTS "${SOURCE}/.git")
    execute_process(
        COMMAND git -C "${SOURCE}" describe --always --exclude=* --abbrev=12 --dirty=-changed
        OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET
    )
endif()
if(NOT commit MATCHES "^[0-9a-f]+(-changed)?$")
    set(commit unknown)
endif()
file(CONFIGURE OUTPUT "${OUT}" CONTENT "extern const char stagger_commit[];\nconst char stagger_commit[] = \"@commit@\";\n" @ONLY)
