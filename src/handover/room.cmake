# Between slurmctld's files and our state, both ways.
flurm_library(NAME handover TIER 1 SELDOM DEPS base codec wire model conf acct acct_wire state sched translate slurmstate)
