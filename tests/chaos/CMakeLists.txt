# The chaos test: see README.md.

add_library(chaos_preload MODULE native/preload_time.c native/preload_files.c native/preload_hosts.c)
add_library(chaos_driver MODULE native/driver.c)
add_executable(chaos_puppet native/puppet.c)
foreach(target IN ITEMS chaos_preload chaos_driver chaos_puppet)
    stagger_compiled(${target} "${CMAKE_DL_LIBS}")
endforeach()

stagger_script(chaos_few run 600)
stagger_script(chaos_calm long 900)
stagger_script(chaos_all long 10800)
stagger_script(chaos_released long 1800)
