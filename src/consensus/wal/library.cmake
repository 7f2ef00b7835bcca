# What a member of the replicated log keeps on disk, over a seam that the simulation replaces.
flurm_library(NAME wal DEPS base raft TEST_EXTERNAL rapidcheck_gtest)
