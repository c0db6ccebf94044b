# The runtime on its own, driven through tests/node/runtime_tool.c: drivers, hooks, backups and rollbacks.

# Tests that start the tool thousands of times take a copy that starts faster: see tests/node/lean_tool.cmake.
set(lean_tools TOOLS runtime_tool fault_injector)
if(TARGET lean_runtime_tool)
    set(lean_tools TOOLS fault_injector ENV "RUNTIME_TOOL=$<TARGET_FILE:lean_runtime_tool>")
endif()

foreach(name IN ITEMS process preupgrade backup restore command)
    stagger_pytest(test_runtime_${name} run 900 test_runtime_${name}.py ${lean_tools} PROPERTIES COST 10)
endforeach()
foreach(name IN ITEMS live_backup services systemd)
    stagger_pytest(test_runtime_${name} run 900 test_runtime_${name}.py TOOLS runtime_tool systemd_standin)
endforeach()
stagger_pytest(test_runtime_docker_faults run 900 test_runtime_docker_faults.py EXCEPT Script TOOLS runtime_tool systemd_standin)
stagger_pytest(test_runtime_docker_script long 300 test_runtime_docker_faults.py ONLY Script TOOLS runtime_tool systemd_standin)
# It needs root and docker.io (setup-debian.sh --real), and takes four minutes.
stagger_pytest(test_runtime_docker real 900 test_runtime_docker.py TOOLS runtime_tool systemd_standin)

set(tools TOOLS runtime_tool fault_injector)
stagger_pytest(test_runtime_output run 120 test_runtime_output.py EXCEPT Flood ${tools})
stagger_pytest(test_runtime_output_flood long 120 test_runtime_output.py ONLY Flood ${tools} PROPERTIES RUN_SERIAL ON)

stagger_pytest(test_snapshot_files run 600 test_snapshot.py EXCEPT TestKills TOOLS snapshot_tool)
stagger_pytest(test_snapshot_kills long 1800 test_snapshot.py ONLY TestKills TOOLS snapshot_tool fault_injector)

stagger_script(test_runtime_sweep run 600 ${lean_tools})
stagger_script(test_runtime_sweep_all sweep 5400 ${lean_tools})
stagger_script(test_runtime_sweep_twice sweep 5400 ${lean_tools})
