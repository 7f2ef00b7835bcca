# What only the leading controller does: planning, effects, watching nodes and clients, accounting's reports.
flurm_library(NAME leader SELDOM DEPS base codec wire model conf recovery acct budget acct_wire state sched translate admission io auth rpc exec jobcomp jobsubmit replica)
