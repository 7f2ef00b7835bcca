# The protocol between the clusters of a federation: membership, copies of jobs, locks and queues of messages.
flurm_library(NAME federation SELDOM PURE DEPS base codec model)
