# Checks of the source tree. CONTRIBUTING.md says what each one wants.

set(python "${test_python}" -B -m)
set(root "${PROJECT_SOURCE_DIR}")
stagger_pytest(lint_selftest lint 300 selftest.py)
stagger_pytest(lint_structure_selftest lint 300 test_structure.py)
stagger_pytest(lint_report_selftest lint 300 test_report.py)
stagger_pytest(lint_sentences_selftest lint 300 test_sentences.py)
stagger_pytest(lint_verdicts_selftest lint 300 test_verdicts.py)
stagger_pytest(lint_skips_selftest lint 300 test_skips.py)
stagger_pytest(lint_embedded lint 300 test_embedded.py)
foreach(lint IN ITEMS architecture concerns includes prose report requirements sentences)
    stagger_command(lint_${lint} lint 300 ${python} tests.lint.${lint} "${root}")
endforeach()
stagger_command(lint_format lint 600 ${python} tests.lint.format "${root}" "${PROJECT_BINARY_DIR}")
stagger_command(lint_variants lint 300 ${python} tests.mutations.variants "${root}")
stagger_command(lint_links lint 300 ${python} tests.lint.links "${root}" "${CMAKE_COMMAND}" "${PROJECT_BINARY_DIR}")
stagger_command(lint_newer lint 3600 ${python} tests.lint.newer "${root}" "${PROJECT_BINARY_DIR}")
set_tests_properties(lint_newer PROPERTIES COST 100)
if(NOT STAGGER_LTO)
    stagger_command(lint_symbols lint 300 ${python} tests.lint.symbols "${CMAKE_NM}" "$<TARGET_FILE:stagger_coord>" "${root}" coord)
    stagger_command(lint_duplicate_symbols lint 300 ${python} tests.lint.duplicate_symbols "${CMAKE_NM}"
        "$<TARGET_FILE:stagger_coord>" "$<TARGET_FILE:stagger_proto>" "$<TARGET_FILE:stagger_node>" "$<TARGET_FILE:stagger_sim>")
    if(TARGET chaos_puppet) # other builds leave some tests out
        stagger_command(lint_suites lint 300 ${python} tests.lint.suites "${root}" "${CMAKE_CTEST_COMMAND}" "${PROJECT_BINARY_DIR}")
    endif()
endif()

add_custom_target(format COMMAND ${python} tests.lint.format . "${PROJECT_BINARY_DIR}" --fix
    WORKING_DIRECTORY "${root}" VERBATIM)
