# Between Slurm's messages and the model, one function per message.
flurm_library(NAME translate PURE DEPS base codec wire model conf recovery acct acct_wire state sched)
