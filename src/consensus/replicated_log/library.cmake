# The replicated log on our loop: a member with its clock, its disk's thread, its connections and its directory.
flurm_library(NAME replicated_log DEPS base io raft wal raft_driver libraft_compat)
# The simulation links another in its place.
flurm_compile_alone(storage.cpp)
