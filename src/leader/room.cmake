# What only the leading controller does: planning, effects, watching nodes and clients, accounting's reports.
flurm_library(NAME leader SELDOM TIER 3 DEPS base codec wire model conf acct acct_wire state sched translate io auth rpc exec jobcomp jobsubmit replica)
