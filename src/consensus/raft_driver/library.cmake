# One member of the replicated log: the core, its disk and the state machine put together, without thread or clock.
flurm_library(NAME raft_driver DEPS base raft wal)
