# The `flurm` tool: what an administrator or a new user types.
find_path(CLI11_INCLUDE_DIR CLI/CLI.hpp REQUIRED)
flurm_library(NAME cli SELDOM DEPS base version codec model conf state io auth replicated_log exec http http_client config_loader
  daemon path_check workload simulator)
target_include_directories(flurm_cli SYSTEM PRIVATE ${CLI11_INCLUDE_DIR})
