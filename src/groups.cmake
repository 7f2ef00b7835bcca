# The groups of src/, the groups that each may use, and its libraries in build order (docs/develop/internals/architecture.md).
flurm_group(common LIBRARIES base version codec io http exec http_client)
flurm_group(slurm USES common LIBRARIES wire auth rpc state_files)
flurm_group(domain USES common slurm LIBRARIES model conf recovery acct budget policy acct_wire federation state sched
  translate admission state_convert workload acct_file simulator)
flurm_group(consensus USES common slurm LIBRARIES raft wal raft_driver libraft_compat replicated_log transport)
flurm_group(startup USES common slurm domain consensus LIBRARIES daemon path_check config_loader)

# These four do not use each other, so that each daemon can replace its Slurm counterpart alone.
flurm_group(controller USES common slurm domain consensus startup
            LIBRARIES jobsubmit lua jobcomp replica leader handlers migrate http_api ctld)
flurm_group(node USES common slurm domain startup LIBRARIES stepd spank pmix x11 devices hdf5_profile noded)
flurm_group(accounting USES common slurm domain startup LIBRARIES store dbd)
flurm_group(cli USES common slurm domain consensus startup)
