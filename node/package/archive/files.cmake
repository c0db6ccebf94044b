# Run by cpack over the installed files, before it packs them: what the archive has beside them.
cmake_minimum_required(VERSION 4.4)
set(root "${CPACK_TEMPORARY_INSTALL_DIRECTORY}")
set(here "${CMAKE_CURRENT_LIST_DIR}")
file(COPY "${here}/install.sh" "${here}/Dockerfile" "${here}/compose.yaml" DESTINATION "${root}")
file(COPY_FILE "${CPACK_STAGGER_CERTIFICATES}" "${root}/ca-certificates.crt")
file(COPY "${here}/install.sh" "${here}/../debian/postinst" "${here}/../debian/prerm" "${here}/../debian/postrm"
    DESTINATION "${root}/usr/local/lib/stagger")
include("${here}/../strip.cmake")
