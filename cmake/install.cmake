# What `cmake --install` puts where. Each component is one package (packaging/debian, packaging/rpm).
#
# The daemons find their helper programs in their own directory, so all of them are in sbin. The units name directories of the
# prefix, which --prefix may still change, so packaging/system_files.cmake writes them during the installation.
include(GNUInstallDirs)

# The manual pages are generated from the programs' --help.
set(man ${CMAKE_BINARY_DIR}/man)
set(pages ${man}/flurm.1 ${man}/flurm.conf.5 ${man}/flurmctld.8 ${man}/flurmnd.8 ${man}/flurmdbd.8)
add_custom_command(OUTPUT ${pages}
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/packaging/manual.py --programs ${flurm_runnable}
          --docs ${CMAKE_SOURCE_DIR}/docs --version ${PROJECT_VERSION} --to ${man}
  DEPENDS flurm flurmctld flurmnd flurmdbd packaging/manual.py docs/reference/flurm-conf.md
  COMMENT "Manual pages" VERBATIM)
add_custom_target(programs ALL DEPENDS ${pages} COMMENT "All that is installed")

install(TARGETS flurm DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT flurm)
install(FILES ${man}/flurm.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT flurm)
install(FILES ${man}/flurm.conf.5 DESTINATION ${CMAKE_INSTALL_MANDIR}/man5 COMPONENT flurm)
install(FILES README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT flurm)
install(DIRECTORY docs DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT flurm PATTERN protocol EXCLUDE)
install(DIRECTORY packaging/examples DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT flurm)
install(FILES packaging/completion.bash DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/bash-completion/completions RENAME flurm
        COMPONENT flurm)
install(DIRECTORY packaging/monitoring DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/flurm COMPONENT flurmctld)
# A component of its own, because each package format has its own place for the license.
install(FILES LICENSE DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT license)

# A daemon with its manual page, unit and logrotate rule, and those of its helper programs that are built.
function(flurm_install_daemon name)
  foreach(program ${name} ${ARGN})
    if(TARGET ${program})
      install(TARGETS ${program} DESTINATION ${CMAKE_INSTALL_SBINDIR} COMPONENT ${name})
      add_dependencies(programs ${program})
    endif()
  endforeach()
  install(FILES ${man}/${name}.8 DESTINATION ${CMAKE_INSTALL_MANDIR}/man8 COMPONENT ${name})
  install(CODE "set(daemon ${name})\nset(sbin \"${CMAKE_INSTALL_SBINDIR}\")
                include(\"${CMAKE_SOURCE_DIR}/packaging/system_files.cmake\")" COMPONENT ${name})
endfunction()

flurm_install_daemon(flurmctld flurmlua flurmlua51)
flurm_install_daemon(flurmnd flurmdev flurmstepd flurmpmix flurmspank flurmx11 flurmcred flurmhdf5)
flurm_install_daemon(flurmdbd)

# Slurm's name for a daemon (docs/start/deployment.md). Only `--component DAEMON-compat` installs it.
function(flurm_install_compat name slurm_name)
  install(CODE "set(daemon ${name})\nset(SLURM_NAME ${slurm_name})\nset(sbin \"${CMAKE_INSTALL_SBINDIR}\")
                include(\"${CMAKE_SOURCE_DIR}/packaging/compat_files.cmake\")" COMPONENT ${name}-compat EXCLUDE_FROM_ALL)
endfunction()

flurm_install_compat(flurmctld slurmctld)
flurm_install_compat(flurmnd slurmd)
flurm_install_compat(flurmdbd slurmdbd)

# The strict sandbox is the default for flurmdbd, and an option for flurmctld (docs/operate/security.md).
install(FILES packaging/systemd/flurmdbd-strict.conf DESTINATION lib/systemd/system/flurmdbd.service.d RENAME 50-strict.conf
        COMPONENT flurmdbd)
install(FILES packaging/systemd/flurmctld-strict.conf DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/flurm COMPONENT flurmctld)

install(FILES packaging/systemd/flurm-backup.timer DESTINATION lib/systemd/system COMPONENT flurm)
install(CODE "set(daemon flurm-backup)\nset(sbin \"${CMAKE_INSTALL_BINDIR}\")
              include(\"${CMAKE_SOURCE_DIR}/packaging/system_files.cmake\")" COMPONENT flurm)
