# Between slurmctld's files and our state, both ways.
flurm_library(NAME state_convert PURE SELDOM DEPS base codec wire model conf acct acct_wire federation state sched translate state_files)
