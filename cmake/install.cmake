# What `cmake --install` puts where, and the Debian packages (tools/make-packages). One component is one package.
#
# flurmnd and flurmstepd find their helpers in their own folder, so all of them are in sbin. Units and logrotate's files
# name folders of the prefix, which --prefix may still change: packaging/system_files.cmake writes them when installing.
include(GNUInstallDirs)

install(TARGETS flurm DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT flurm)
install(TARGETS flurmctld flurmlua DESTINATION ${CMAKE_INSTALL_SBINDIR} COMPONENT flurmctld)
install(TARGETS flurmnd flurmstepd flurmpmix flurmspank flurmx11 DESTINATION ${CMAKE_INSTALL_SBINDIR} COMPONENT flurmnd)
install(TARGETS flurmdbd DESTINATION ${CMAKE_INSTALL_SBINDIR} COMPONENT flurmdbd)

# The manual pages say what --help says, so they are made by running the programs.
set(man ${CMAKE_BINARY_DIR}/man)
set(pages ${man}/flurm.1 ${man}/flurm.conf.5 ${man}/flurmctld.8 ${man}/flurmnd.8 ${man}/flurmdbd.8)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_custom_command(OUTPUT ${pages}
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/packaging/manual.py --programs ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}
          --docs ${CMAKE_SOURCE_DIR}/docs --version ${PROJECT_VERSION} --to ${man}
  DEPENDS flurm flurmctld flurmnd flurmdbd packaging/manual.py docs/configuration.md
  COMMENT "Manual pages" VERBATIM)
add_custom_target(programs ALL DEPENDS ${pages} COMMENT "All that is installed")
add_dependencies(programs flurmlua flurmstepd flurmpmix flurmspank flurmx11)
install(FILES ${man}/flurm.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT flurm)
install(FILES ${man}/flurm.conf.5 DESTINATION ${CMAKE_INSTALL_MANDIR}/man5 COMPONENT flurm)

install(FILES README.md CHANGELOG.md DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT flurm)
install(DIRECTORY docs DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT flurm)
install(DIRECTORY packaging/monitoring DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/flurm COMPONENT flurmctld)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME flurm)
set(CPACK_PACKAGE_CONTACT "FLURM <flurm@localhost>")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_PACKAGE_DIRECTORY ${CMAKE_BINARY_DIR}/packages)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_GROUPING IGNORE)
set(CPACK_COMPONENTS_ALL flurm flurmctld flurmnd flurmdbd)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)

function(flurm_package name description)
  cmake_parse_arguments(ARG "" "TAKE_UP" "DEPENDS;RECOMMENDS;SUGGESTS" ${ARGN})
  string(TOUPPER ${name} key)
  set(CPACK_COMPONENT_${key}_DESCRIPTION "${description}" PARENT_SCOPE)
  set(CPACK_DEBIAN_${key}_PACKAGE_NAME ${name} PARENT_SCOPE)
  foreach(kind DEPENDS RECOMMENDS SUGGESTS)
    list(JOIN ARG_${kind} ", " packages)
    set(CPACK_DEBIAN_${key}_PACKAGE_${kind} "${packages}" PARENT_SCOPE)
  endforeach()
  install(FILES ${CMAKE_SOURCE_DIR}/LICENSE DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/${name} RENAME copyright COMPONENT ${name})
  if(NOT ARG_TAKE_UP)
    return()
  endif()

  # A daemon: its page, unit and log rotation, and what dpkg runs.
  install(FILES ${man}/${name}.8 DESTINATION ${CMAKE_INSTALL_MANDIR}/man8 COMPONENT ${name})
  install(CODE "set(daemon ${name})\nset(sbin \"${CMAKE_INSTALL_SBINDIR}\")
                include(\"${CMAKE_SOURCE_DIR}/packaging/system_files.cmake\")" COMPONENT ${name})
  set(DAEMON ${name})
  set(TAKE_UP ${ARG_TAKE_UP})
  set(control "")
  foreach(script postinst prerm postrm)
    configure_file(packaging/debian/${script}.in ${CMAKE_BINARY_DIR}/debian/${name}/${script} @ONLY
                   FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
    list(APPEND control ${CMAKE_BINARY_DIR}/debian/${name}/${script})
  endforeach()
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/debian/${name}/conffiles CONTENT "/etc/logrotate.d/${name}\n")
  set(CPACK_DEBIAN_${key}_PACKAGE_CONTROL_EXTRA "${control};${CMAKE_BINARY_DIR}/debian/${name}/conffiles" PARENT_SCOPE)
endfunction()

flurm_package(flurm "Workload manager beside Slurm's tools: administration\n The tool flurm, its manual, and the documentation."
  RECOMMENDS munge slurm-client SUGGESTS flurmctld flurmnd flurmdbd)
flurm_package(flurmctld "Workload manager beside Slurm's tools: controller\n In place of slurmctld; reads the same slurm.conf."
  DEPENDS flurm munge procps RECOMMENDS slurm-client
  # Other controllers of the cluster are for their own machines' packages.
  TAKE_UP [[
  name=$(sed -n 's/^FLURM_NODE_NAME=//p' /etc/flurm/flurm.env 2>/dev/null || true)
  flurm upgrade --controller "${name:-$(hostname -s)}"]])
flurm_package(flurmnd "Workload manager beside Slurm's tools: node daemon\n In place of slurmd; reads the same slurm.conf."
  DEPENDS munge procps RECOMMENDS slurm-client
  TAKE_UP "  systemctl kill --kill-who=main --signal=USR1 flurmnd.service")
flurm_package(flurmdbd "Workload manager beside Slurm's tools: accounting daemon\n In place of slurmdbd; controllers keep what they report while it starts anew."
  DEPENDS munge procps SUGGESTS libsoci-mysql4.0 libsoci-postgresql4.0
  TAKE_UP "  systemctl restart flurmdbd.service")
include(CPack)
