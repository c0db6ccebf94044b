# Run by cpack when it has packed the archive: in the order of the names, and with modes that depend on nobody's umask, it is the same
# wherever it was made. $SOURCE_DATE_EPOCH is the date of each file (each.cmake).
cmake_minimum_required(VERSION 4.4)
foreach(archive IN LISTS CPACK_PACKAGE_FILES)
    set(folder "${archive}.unpacked")
    file(REMOVE_RECURSE "${folder}")
    file(ARCHIVE_EXTRACT INPUT "${archive}" DESTINATION "${folder}")
    execute_process(
        COMMAND tar -C "${folder}" --sort=name --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX "--mtime=@$ENV{SOURCE_DATE_EPOCH}"
            --format=gnu -cf - "${CPACK_PACKAGE_FILE_NAME}"
        COMMAND gzip -9n
        OUTPUT_FILE "${archive}" COMMAND_ERROR_IS_FATAL ANY
    )
    file(REMOVE_RECURSE "${folder}")
endforeach()
