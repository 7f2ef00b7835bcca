# Configuration: the text of slurm.conf, gres.conf, cgroup.conf, topology.conf and flurm.conf as typed values.
flurm_library(NAME conf SELDOM PURE DEPS base model TEST_EXTERNAL rapidcheck_gtest)
