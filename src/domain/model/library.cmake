# The cluster's entities as values: jobs, nodes, partitions, and the commands' vocabulary.
flurm_library(NAME model PURE DEPS base codec)
# Its records hold SharedText, which {fmt} 10 formats through format_as(). fmt/core.h alone does not support that.
if(FMT_VERSION VERSION_GREATER_EQUAL 10)
  target_compile_options(flurm_model INTERFACE "SHELL:-include fmt/format.h")
endif()
# {fmt} 11 moved fmt::join(). Older versions compile a file that forgets the new header, so all users of the model get it.
if(FMT_VERSION VERSION_GREATER_EQUAL 11)
  target_compile_options(flurm_model PUBLIC "SHELL:-include fmt/ranges.h")
endif()
