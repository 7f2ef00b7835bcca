# Profiles in the HDF5 layout that sh5util reads, in the program flurmhdf5.
if(NOT FLURM_WITH_HDF5)
  return()
endif()
flurm_library(NAME hdf5_profile SELDOM DEPS base codec exec EXTERNAL Found::HDF5)
