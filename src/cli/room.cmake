# The `flurm` tool: what an administrator or a new user types.
find_path(CLI11_INCLUDE_DIR CLI/CLI.hpp REQUIRED)
flurm_library(NAME cli SELDOM TIER 3 DEPS base version codec model conf state io auth replog exec site)
target_include_directories(flurm_cli SYSTEM PRIVATE ${CLI11_INCLUDE_DIR})
