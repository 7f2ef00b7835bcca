# The log as release 0.1 had it, on disk and between controllers: for upgrades from it, and the way back.
flurm_library(NAME libraft_compat SELDOM DEPS base raft wal)
