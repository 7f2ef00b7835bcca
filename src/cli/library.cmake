# The `flurm` tool: what an administrator or a new user types.
flurm_library(NAME cli SELDOM DEPS base version codec model conf state io auth replicated_log exec http http_client config_loader
  daemon path_check workload simulator wire rpc acct budget)
target_link_libraries(flurm_cli PRIVATE Found::CLI11 PkgConfig::ARCHIVE PkgConfig::NCURSES)
