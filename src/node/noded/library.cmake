# The node daemon: registers, launches supervisors, ends jobs, runs prologs and epilogs, reports to the controller.
pkg_check_modules(HWLOC REQUIRED IMPORTED_TARGET hwloc)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
flurm_library(NAME noded SELDOM DEPS base codec wire conf model io daemon auth rpc exec http_client path_check
              EXTERNAL PkgConfig::HWLOC PkgConfig::SYSTEMD PkgConfig::LZ4 resolv)
target_compile_definitions(flurm_noded PRIVATE FLURM_VERSION="${PROJECT_VERSION}")
