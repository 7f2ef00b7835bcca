# Slurm's RPCs on sockets: server, client, persistent connections, forwarding tree.
flurm_library(NAME rpc DEPS base io http auth codec wire)
