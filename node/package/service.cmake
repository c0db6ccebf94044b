# Installs what belongs to the service: unit, configuration, leave to control the node's unit. These name the command and
# the settings, so they are written when the prefix is known. A configuration that is there already stays.
cmake_policy(VERSION 4.4)
cmake_path(ABSOLUTE_PATH CMAKE_INSTALL_PREFIX NORMALIZE OUTPUT_VARIABLE prefix)
string(REGEX REPLACE "(.)/$" "\\1" prefix "${prefix}")
set(etc "${prefix}/etc")
set(zsh "${prefix}/share/zsh/site-functions")
if(prefix MATCHES "^/usr(/local)?$")
    set(etc /etc)
endif()
set(polkit "${prefix}/share/polkit-1/rules.d")
set(units "${prefix}/lib/systemd/system")
if(prefix STREQUAL "/usr/local") # where polkit does not look before version 124, nor systemd at boot if it is a link to /var
    set(polkit /etc/polkit-1/rules.d)
    set(units /etc/systemd/system)
endif()
if(prefix STREQUAL "/usr" AND EXISTS /etc/debian_version)
    set(zsh /usr/share/zsh/vendor-completions)
endif()

string(MD5 made "$ENV{DESTDIR} ${prefix}") # several installations may be made at once
set(made "${build}/service-${made}")

# write(FILE FOLDER NAME [FROM TO]...): with the paths of this installation, and each FROM replaced before.
function(write file folder name)
    file(READ "${file}" text)
    while(ARGN)
        list(POP_FRONT ARGN from to)
        string(REPLACE "${from}" "${to}" text "${text}")
    endwhile()
    string(REPLACE "ExecStart=stagger" "ExecStart=${prefix}/${bin}/stagger" text "${text}")
    string(REPLACE "/usr/bin/stagger" "${prefix}/${bin}/stagger" text "${text}")
    string(REPLACE "/etc/stagger" "${etc}/stagger" text "${text}")
    file(WRITE "${made}/${name}" "${text}")
    file(INSTALL "${made}/${name}" DESTINATION "${folder}")
endfunction()

write("${source}/stagger.service" "${units}" stagger.service)
# Further agents of a host: stagger@gaia reads gaia.conf.
write("${source}/stagger.service" "${units}" "stagger@.service"
    /etc/stagger/agent.conf /etc/stagger/%i.conf "StateDirectory=stagger" "StateDirectory=stagger-%i" "for a validator" "for the validator %i")
write("${source}/package/stagger.rules" "${polkit}" stagger.rules)
if(NOT EXISTS "$ENV{DESTDIR}${etc}/stagger/agent.conf")
    write("${source}/agent.conf" "${etc}/stagger" agent.conf)
endif()
file(INSTALL "${build}/manual/zsh/_stagger" DESTINATION "${zsh}")
file(REMOVE_RECURSE "${made}")
