# The node daemon: registers, launches supervisors, ends jobs, runs prologs and epilogs, reports to the controller.
pkg_check_modules(HWLOC REQUIRED IMPORTED_TARGET hwloc)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)
flurm_library(NAME noded SELDOM DEPS base codec wire conf model io daemon auth rpc exec
              EXTERNAL PkgConfig::HWLOC PkgConfig::SYSTEMD)
target_compile_definitions(flurm_noded PRIVATE FLURM_VERSION="${PROJECT_VERSION}")
