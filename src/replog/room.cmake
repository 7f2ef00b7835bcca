# The replicated log on our loop: a member with its clock, its disk's thread, its connections and its directory.
flurm_library(NAME replog TIER 2 DEPS base io raft wal member oldlog)
# The simulation links another in its place.
set_source_files_properties(src/replog/storage.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
