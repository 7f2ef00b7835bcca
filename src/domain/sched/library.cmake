# The planner: an immutable view of the cluster in, decisions out.
flurm_library(NAME sched PURE DEPS base model acct budget TEST_EXTERNAL rapidcheck_gtest)
