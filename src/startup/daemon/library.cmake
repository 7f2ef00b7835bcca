# What every daemon does around its work, whatever that is: options, folders, the pid file, signals, waiting, systemd.
flurm_library(NAME daemon SELDOM DEPS base wire conf io exec auth)
