# The node daemon: registers, launches supervisors, ends jobs, runs prologs and epilogs, reports to the controller.
flurm_library(NAME noded SELDOM DEPS base codec wire conf model io daemon auth rpc exec http_client path_check
              EXTERNAL PkgConfig::HWLOC PkgConfig::SYSTEMD PkgConfig::LZ4 resolv)
target_compile_definitions(flurm_noded PRIVATE FLURM_VERSION="${PROJECT_VERSION}")
