# `flurm simulate` and `flurm config plan`: the controller's checks, state machine and scheduler in virtual time.
flurm_library(NAME simulator SELDOM PURE DEPS base wire model conf recovery acct budget state sched translate admission workload)
