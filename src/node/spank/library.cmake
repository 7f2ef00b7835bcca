# What the site adds to steps: SPANK plugins, to which this is what slurmstepd is, and the modules of a PAM session.
flurm_library(NAME spank SELDOM DEPS base codec exec stepd EXTERNAL ${CMAKE_DL_LIBS})
flurm_feature_source(pam_session.cpp PAM)
if(FLURM_WITH_PAM)
  target_link_libraries(flurm_spank PRIVATE Found::PAM)
endif()
