# Installs the libraries of requirements.txt into BUILD/python, and sets test_python to the Python that has them.
find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
set(python_folder "${PROJECT_BINARY_DIR}/python")
set(test_python "${python_folder}/bin/python3")

block()
    set(requirements "${CMAKE_CURRENT_LIST_DIR}/requirements.txt")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${requirements}")
    # Tests also run it as other users and in sandboxes, which a version manager's scripts and links do not reach.
    execute_process(COMMAND "${Python3_EXECUTABLE}" -c "import os, sys; print(os.path.realpath(sys.executable), end='')"
        OUTPUT_VARIABLE interpreter COMMAND_ERROR_IS_FATAL ANY)
    file(SHA256 "${requirements}" hash)
    string(SHA256 hash "${hash} ${interpreter} ${Python3_VERSION}")
    if(NOT EXISTS "${python_folder}/${hash}")
        message(STATUS "Installing ${requirements} into ${python_folder}")
        execute_process(COMMAND "${interpreter}" -m venv --clear "${python_folder}" COMMAND_ERROR_IS_FATAL ANY)
        execute_process(COMMAND "${test_python}" -m pip install --quiet --disable-pip-version-check
            -r "${requirements}" COMMAND_ERROR_IS_FATAL ANY)
        file(TOUCH "${python_folder}/${hash}")
    endif()
endblock()
