# What is installed: the manual, prefixes, the core as a library, the Debian package; and the comparisons with releases.

foreach(name IN ITEMS manual install signing)
    stagger_pytest(package_${name} package 900 test_${name}.py)
endforeach()
if(STAGGER_SANITIZE) # whoever links the core has to as well
    set_property(TEST package_install APPEND PROPERTY ENVIRONMENT "CFLAGS=-fsanitize=address,undefined")
else() # these read the package, which has no sanitizers in any case
    foreach(name IN ITEMS debian sbom notices)
        stagger_pytest(package_${name} package 900 test_${name}.py)
    endforeach()
    set_tests_properties(package_debian PROPERTIES COST 20)
endif()

stagger_pytest(test_compared unit 60 test_compared.py)
stagger_pytest(test_build_script command 60 test_build_script.py)
stagger_pytest(test_removal command 60 test_removal.py)
stagger_pytest(test_first_build command 60 test_first_build.py ONLY test_few_lines_come_before_the_story test_the_page_of_an_earlier_run_is_not_named
    test_a_step_that_fails_shows_its_error test_a_terminal_gets_one_line_of_progress)
stagger_pytest(package_first_build real 900 test_first_build.py ONLY test_the_real_build_works)

# These build the package with its static libraries, and some also a release, systems or images.
foreach(name IN ITEMS hardened update_in_turn minimal_debian image reproducible)
    stagger_pytest(package_${name} real 1800 test_${name}.py PROPERTIES ${builds})
endforeach()

# These compare and mix with the last release.
stagger_pytest(package_update_from_release real 1800 test_update_from_release.py PROPERTIES ${builds})
stagger_script(released_compared real 3600 PROPERTIES ${builds})
