# The controller's answers to requests of clients and nodes.
flurm_library(NAME handlers SELDOM DEPS base codec wire model conf recovery acct budget policy acct_wire state sched translate admission io exec auth rpc jobsubmit replica leader)
