# What is installed: the manual, prefixes, the core as a library, the Debian package; and the comparisons with releases.

foreach(name IN ITEMS manual install debian sbom notices signing)
    stagger_pytest(package_${name} package 900 test_${name}.py)
endforeach()
set_tests_properties(package_debian PROPERTIES COST 20)
if(STAGGER_SANITIZE) # whoever links the core has to as well
    set_property(TEST package_install APPEND PROPERTY ENVIRONMENT "CFLAGS=-fsanitize=address,undefined")
endif()
foreach(name IN ITEMS hardened update_in_turn)
    stagger_pytest(package_${name} long 1800 test_${name}.py PROPERTIES COST 750)
endforeach()

stagger_pytest(test_compared unit 60 test_compared.py)

# These build earlier releases, systems, images or the whole package twice.
foreach(name IN ITEMS update_from_release minimal_debian image reproducible)
    stagger_pytest(package_${name} real 1800 test_${name}.py)
endforeach()
foreach(release IN ITEMS 3651e96 f5dacce 71fa521 8ba1b9e 6ac7082)
    stagger_script(released_compared_${release} real 3600)
endforeach()
