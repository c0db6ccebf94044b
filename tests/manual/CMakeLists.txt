# The manual says what the program says.

stagger_pytest(test_manual_problems long 120 test_problems.py)
stagger_pytest(test_manual_pages lint 120 test_pages.py)
stagger_pytest(test_manual_typed lint 120 test_typed.py)
stagger_pytest(test_manual_pictures lint 120 test_pictures.py)
stagger_command(manual_reference lint 120 "${test_python}" -B "${PROJECT_SOURCE_DIR}/node/package/manual/reference.py" $<TARGET_FILE:stagger>)
stagger_script(manual_transcripts long 1800 PROPERTIES ${stories})
stagger_script(manual_pictures long 900)
