# Finds configured files and directories that ordinary users can write or read, for the daemons and `flurm config check`.
flurm_library(NAME path_check SELDOM DEPS base conf io exec auth)
