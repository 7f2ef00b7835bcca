# The same state on all controllers: who they are, who leads, and what each has applied.
flurm_library(NAME replica SELDOM DEPS base codec model conf state wal io replicated_log transport)
