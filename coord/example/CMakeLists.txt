# A program of another project that asks whose turn it is. Either stagger is installed, or its source is named:
#
#     cmake -B build -DSTAGGER_GIT=https://example.org/stagger.git && cmake --build build && build/draw
cmake_minimum_required(VERSION 4.4)
project(draw LANGUAGES C)
if(STAGGER_GIT)
    include(FetchContent)
    FetchContent_Declare(stagger GIT_REPOSITORY "${STAGGER_GIT}" GIT_TAG HEAD)
    FetchContent_MakeAvailable(stagger)
else()
    find_package(stagger REQUIRED)
endif()
add_executable(draw draw.c)
target_link_libraries(draw PRIVATE stagger::coord)
