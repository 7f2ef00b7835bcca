# The checks of a job request, as functions of the state and the configuration.
flurm_library(NAME admission SELDOM PURE DEPS base wire model conf acct budget state sched translate)
