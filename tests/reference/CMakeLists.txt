# The C code, compared with second implementations in Python and with recordings of real nodes.

stagger_script(test_light unit 300 TOOLS light_tool)
stagger_script(test_tx_vectors unit 300)
stagger_script(test_app_history unit 120)
stagger_script(test_open_oracle unit 120)
