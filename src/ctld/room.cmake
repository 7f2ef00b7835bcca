# The controller as a daemon: its parts put together, its files, and the port for administrators.
flurm_library(NAME ctld SELDOM TIER 3 DEPS base conf state io daemon auth rpc replog cluster http exec site translate replica leader requests migrate api)
target_compile_definitions(flurm_ctld PRIVATE FLURM_VERSION="${PROJECT_VERSION}")
