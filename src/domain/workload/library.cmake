# Readers for the input of `flurm simulate`: output of sacct, sacctmgr and scontrol, and SWF traces.
flurm_library(NAME workload SELDOM PURE DEPS base model conf acct budget)
