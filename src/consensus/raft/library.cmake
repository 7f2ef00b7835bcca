# How the members of a log agree: pure, without clock, disk or network.
flurm_library(NAME raft PURE DEPS base codec TEST_EXTERNAL rapidcheck_gtest)
