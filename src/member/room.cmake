# One member of the replicated log: the core, its disk and the state machine put together, without thread or clock.
flurm_library(NAME member TIER 2 DEPS base raft wal)
