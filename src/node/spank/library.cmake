# What the site adds to steps: SPANK plugins, to which this is what slurmstepd is, and the modules of a PAM session.
flurm_library(NAME spank SELDOM DEPS base codec exec stepd EXTERNAL ${CMAKE_DL_LIBS})
flurm_feature_source(pam_session.cpp PAM)
if(FLURM_WITH_PAM)
  # Linux-PAM has pkg-config files only since 1.5.2.
  find_library(PAM_LIBRARY pam)
  find_library(PAM_MISC_LIBRARY pam_misc)
  flurm_feature_needs(PAM Linux-PAM PAM_MISC_LIBRARY)
  target_link_libraries(flurm_spank PRIVATE ${PAM_LIBRARY} ${PAM_MISC_LIBRARY})
endif()
