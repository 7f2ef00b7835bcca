# What the site has to say of each job (JobSubmitPlugins): the questions, and the processes that answer them.
flurm_library(NAME jobsubmit SELDOM DEPS base codec wire io exec)
