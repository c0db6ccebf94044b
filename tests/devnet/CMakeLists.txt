# `stagger devnet` and `stagger demo` from the outside: their own processes, plain HTTP, an encoder of the tests' own.

stagger_pytest(test_devnet_cli devnet 400 test_devnet_cli.py PROPERTIES ${devnet_ports} COST 100)
stagger_pytest(test_devnet_upgrade devnet 400 test_devnet_upgrade.py PROPERTIES ${devnet_ports})
stagger_pytest(test_demo devnet 1800 test_demo.py PROPERTIES ${devnet_ports} COST 500)
stagger_pytest(test_demo_pages long 1200 test_demo_pages.py PROPERTIES ${devnet_ports})
stagger_pytest(test_demo_pace long 1200 test_demo_pace.py ON_CLOCK)
stagger_pytest(test_devnet_faults devnet 300 test_devnet_faults.py)
stagger_pytest(test_devnet_halt devnet 300 test_devnet_halt.py)
stagger_pytest(test_devnet_peers devnet 300 test_devnet_peers.py)
stagger_script(test_devnet_replies command 300)

# DEVNET_LONG=1 makes them thorough, DEVNET_SEED chooses what is killed and altered.
foreach(name IN ITEMS table shapes upgrade kill)
    stagger_script(devnet_${name} devnet 900)
endforeach()
stagger_script(devnet_verify real 900 TOOLS feed_tool) # builds CometBFT's own verifier
