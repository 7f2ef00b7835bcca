# Profiles in the HDF5 layout that sh5util reads, in the program flurmhdf5.
if(NOT FLURM_WITH_HDF5)
  return()
endif()
# Debian has a pkg-config file, and RHEL has the library in the default directories.
pkg_search_module(HDF5 QUIET hdf5-serial hdf5)
find_path(HDF5_HEADERS hdf5.h HINTS ${HDF5_INCLUDE_DIRS})
find_library(HDF5_C_LIBRARY NAMES hdf5_serial hdf5 HINTS ${HDF5_LIBRARY_DIRS})
flurm_feature_needs(HDF5 libhdf5 HDF5_HEADERS)
flurm_feature_needs(HDF5 libhdf5 HDF5_C_LIBRARY)
flurm_library(NAME hdf5_profile SELDOM DEPS base codec exec EXTERNAL ${HDF5_C_LIBRARY})
target_include_directories(flurm_hdf5_profile SYSTEM PRIVATE ${HDF5_HEADERS})
