# What is installed, and the packages made of it.
#
#     cmake --install build/release [--prefix DIR]        settings lie in /etc for /usr and /usr/local, otherwise in DIR/etc
#     cmake --workflow --preset package                   makes build/stagger_VERSION_ARCH.deb and .tar.gz
find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter) # Debian 12's, in which build.sh makes the packages
set(here "${PROJECT_SOURCE_DIR}/node/package")

# --- manual pages and completions, made from --help ---

set(manual "${PROJECT_BINARY_DIR}/manual")
set(manual_sources node/agent.conf node/guide/COMMANDS.md node/guide/OPERATOR.md sim/SCENARIOS.md)
foreach(name IN ITEMS helptext manual pages roff shells)
    list(APPEND manual_sources "node/package/manual/${name}.py")
endforeach()
list(TRANSFORM manual_sources PREPEND "${PROJECT_SOURCE_DIR}/")
add_custom_command(
    OUTPUT "${manual}/made"
    COMMAND "${Python3_EXECUTABLE}" -B "${here}/manual/manual.py" "${PROJECT_SOURCE_DIR}" "${manual}"
            ${CMAKE_CROSSCOMPILING_EMULATOR} "$<TARGET_FILE:stagger>"
    COMMAND "${CMAKE_COMMAND}" -E touch "${manual}/made"
    DEPENDS stagger ${manual_sources}
    COMMENT "Making the manual pages and completions"
    VERBATIM
)
add_custom_target(stagger_manual ALL DEPENDS "${manual}/made")
# Whoever has built the target `stagger` alone gets them all the same.
install(CODE "
    if(NOT EXISTS \"${manual}/made\")
        execute_process(COMMAND \"${CMAKE_COMMAND}\" --build \"${PROJECT_BINARY_DIR}\" --target stagger_manual COMMAND_ERROR_IS_FATAL ANY)
    endif()")
install(DIRECTORY "${manual}/man1" "${manual}/man5" DESTINATION "${CMAKE_INSTALL_MANDIR}")
install(FILES "${manual}/bash/stagger" DESTINATION "${CMAKE_INSTALL_DATADIR}/bash-completion/completions")

# --- the service: files that name other installed ones ---

install(TARGETS stagger RUNTIME DESTINATION "${CMAKE_INSTALL_BINDIR}")
install(CODE "
    set(source \"${PROJECT_SOURCE_DIR}/node\")
    set(build \"${PROJECT_BINARY_DIR}\")
    set(bin \"${CMAKE_INSTALL_BINDIR}\")
    include(\"${here}/service.cmake\")")

# --- the role for Ansible ---

install(DIRECTORY "${here}/ansible" DESTINATION "${CMAKE_INSTALL_DATADIR}/stagger")
install(PROGRAMS "${here}/keep-image" DESTINATION "${CMAKE_INSTALL_DATADIR}/stagger")

# --- the core for other programs: stagger::coord, coord/example ---

include(CMakePackageConfigHelpers)
set(cmake_dir "${CMAKE_INSTALL_LIBDIR}/cmake/stagger")
install(TARGETS stagger_coord EXPORT stagger ARCHIVE DESTINATION "${CMAKE_INSTALL_LIBDIR}")
install(EXPORT stagger NAMESPACE stagger:: DESTINATION "${cmake_dir}" FILE stagger-config.cmake)
write_basic_package_version_file("${PROJECT_BINARY_DIR}/stagger-config-version.cmake" COMPATIBILITY SameMajorVersion)
install(FILES "${PROJECT_BINARY_DIR}/stagger-config-version.cmake" DESTINATION "${cmake_dir}")
file(RELATIVE_PATH to_prefix "/${CMAKE_INSTALL_LIBDIR}/pkgconfig" /) # wherever all of it is moved
configure_file("${here}/stagger-coord.pc.in" "${PROJECT_BINARY_DIR}/stagger-coord.pc" @ONLY)
install(FILES "${PROJECT_BINARY_DIR}/stagger-coord.pc" DESTINATION "${CMAKE_INSTALL_LIBDIR}/pkgconfig")
install(FILES coord/boundary.h coord/charter.h coord/coord.h coord/digest.h coord/open.h coord/units.h coord/view.h DESTINATION include/stagger/coord)

# --- the pages, and what they show, as they lie here, so that their links hold; tests/lint/links.py follows them ---

set(pages
    CHANGELOG.md
    CONTRIBUTING.md
    LICENSE
    README.md
    coord/UPGRADE.md
    coord/DIAGNOSIS.md
    coord/FILES.md
    coord/VITALS.md
    coord/GROUP.md
    coord/HOST.md
    coord/OPEN.md
    coord/PROTOCOL.md
    coord/README.md
    coord/example/CMakeLists.txt
    coord/example/draw.c
    node/ANSWERS.md
    node/agent.conf
    node/genesis/rules.h
    node/genesis/rules/customgov.2-properties.jq
    node/genesis/rules/definitions.jq
    node/guide/AGENT.md
    node/guide/ALERTS.md
    node/guide/BACKUPS.md
    node/guide/BINARIES.md
    node/guide/CODES.md
    node/guide/COMMANDS.md
    node/guide/COORDINATOR.md
    node/guide/COSMOS.md
    node/guide/DCL.md
    node/guide/DOCKER.md
    node/guide/FLEET.md
    node/guide/FORCE.md
    node/guide/GENESIS.md
    node/guide/HISTORY.md
    node/guide/HOSTS.md
    node/guide/INSTALL.md
    node/guide/JSON.md
    node/guide/KEYS.md
    node/guide/KIRA.md
    node/guide/MAINTENANCE.md
    node/guide/MESSAGES.md
    node/guide/MOVE.md
    node/guide/OPERATOR.md
    node/guide/OPTIONS.md
    node/guide/PATCH.md
    node/guide/PROBLEMS.md
    node/guide/README.md
    node/guide/RUNTIME.md
    node/guide/SCRIPTS.md
    node/guide/SECURITY.md
    node/guide/SETTINGS.md
    node/guide/SIGNERS.md
    node/guide/SYSTEMD.md
    node/guide/TESTED.md
    node/guide/TUTORIAL.md
    node/guide/UPGRADE.md
    node/guide/WEB.md
    node/guide/fleet.png
    node/guide/patch.png
    node/guide/roll-call.png
    node/journal/code.h
    node/keys/keys.h
    node/monitoring/alerts.yml
    node/monitoring/grafana.json
    node/package/RELEASE.md
    node/package/ansible/stagger/defaults/main.yml
    node/stagger.service
    proto/GOSSIP.md
    proto/gossip/gossip.abnf
    sim/DEVNET.md
    sim/FORMATS.md
    sim/SCENARIOS.md
    sim/devnet/fork.sh
    sim/replay.png
    sim/results.ipynb
    tests/PROOF.md
    tests/README.md
    tests/bench/README.md
    tests/chaos/README.md
    tests/chaos/halts/README.md
    tests/chaos/table/README.md
    tests/model/README.md
    tests/real/README.md
    tests/real/RESULTS.md
)
foreach(page IN LISTS pages)
    cmake_path(GET page PARENT_PATH folder)
    install(FILES "${page}" DESTINATION "${CMAKE_INSTALL_DOCDIR}/${folder}" COMPONENT doc)
endforeach()

# --- the packages: for Debian and its like, and for hosts without apt or with containers alone ---

if(NOT STAGGER_PORTABLE)
    return()
endif()
set(bill "${PROJECT_BINARY_DIR}/sbom.json")
add_custom_command(
    OUTPUT "${bill}" "${PROJECT_BINARY_DIR}/sources.txt"
    COMMAND ${CMAKE_CROSSCOMPILING_EMULATOR} "$<TARGET_FILE:stagger>" --version --json > program.json
    COMMAND "${Python3_EXECUTABLE}" -B "${here}/notices.py" program.json "${libraries}" compiler.notices licences sources.txt
    COMMAND "${Python3_EXECUTABLE}" -B "${here}/sbom.py" "${architecture}" < program.json > "${bill}"
    DEPENDS stagger "${here}/libraries.lock" "${here}/licences.py" "${here}/notices.py" "${here}/sbom.py"
    COMMENT "Collecting the libraries' notices, and writing the SBOM"
    VERBATIM
)
add_custom_target(stagger_bill ALL DEPENDS "${bill}")
install(FILES "${bill}" DESTINATION "${CMAKE_INSTALL_DOCDIR}")
install(DIRECTORY "${PROJECT_BINARY_DIR}/licences" DESTINATION "${CMAKE_INSTALL_DOCDIR}")
set(CPACK_GENERATOR DEB TGZ)
set(CPACK_DEBIAN_PACKAGE_ARCHITECTURE "${architecture}")
set(CPACK_STAGGER_CERTIFICATES "${libraries}/usr/share/ca-certificates.crt")
set(CPACK_STAGGER_STRIP "${CMAKE_STRIP}")
set(CPACK_PROJECT_CONFIG_FILE "${here}/each.cmake")
set(CPACK_PACKAGE_NAME stagger)
set(CPACK_PACKAGE_VENDOR "")
set(CPACK_PACKAGE_CONTACT "stagger maintainers <maintainers@stagger.invalid>")
set(CPACK_SET_DESTDIR ON) # some files lie outside of the prefix, in /etc
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
    OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_COMPRESSION_TYPE xz)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_DEPENDS passwd)
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "ca-certificates, polkitd | policykit-1")
set(CPACK_DEBIAN_PACKAGE_SUGGESTS "libssl-dev")
set(CPACK_DEBIAN_PACKAGE_DESCRIPTION "upgrades and restarts for validators of CometBFT chains
stagger takes a network of validators through a whole upgrade. An agent next
to each validator restarts its node when its turn comes, so that too many are
never down at once. It installs the new version, takes the node through an
upgrade at which the chain halts, and restores the previous version if the
validator does not sign with the new one.

For KIRA (sekai), DCL (Distributed Compliance Ledger), the Cosmos Hub and
every other chain on CometBFT. Includes a simulator of whole networks and a
test network for this machine.")
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA
    "${here}/debian/conffiles;${here}/debian/preinst;${here}/debian/postinst;${here}/debian/prerm;${here}/debian/postrm")
include(CPack)
