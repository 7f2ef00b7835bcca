# Every library that FLURM uses, with the oldest version that works (docs/reference/building.md).
include(find_libraries)

flurm_find_module(FMT NAME {fmt} MODULES fmt VERSION 8.1 DEB libfmt-dev RPM fmt-devel)
flurm_find_module(SPDLOG NAME spdlog MODULES spdlog VERSION 1.10 DEB libspdlog-dev RPM spdlog-devel)
flurm_find_module(LIBUV NAME libuv MODULES libuv VERSION 1.42 DEB libuv1-dev RPM libuv-devel)
flurm_find_module(SSL NAME "OpenSSL (libssl)" MODULES libssl VERSION 3.0 DEB libssl-dev RPM openssl-devel)
flurm_find_module(CRYPTO NAME "OpenSSL (libcrypto)" MODULES libcrypto VERSION 3.0 DEB libssl-dev RPM openssl-devel)
flurm_find_module(CURL NAME libcurl MODULES libcurl VERSION 7.76 DEB libcurl4-openssl-dev RPM libcurl-devel)
flurm_find_module(MUNGE NAME libmunge MODULES munge VERSION 0.5.13 DEB libmunge-dev RPM munge-devel)
flurm_find_module(YAML NAME libyaml MODULES yaml-0.1 VERSION 0.2.5 DEB libyaml-dev RPM libyaml-devel)
flurm_find_module(LZ4 NAME liblz4 MODULES liblz4 VERSION 1.9.3 DEB liblz4-dev RPM lz4-devel)
flurm_find_module(HWLOC NAME hwloc MODULES hwloc VERSION 2.4 DEB libhwloc-dev RPM hwloc-devel)
flurm_find_module(SYSTEMD NAME libsystemd MODULES libsystemd VERSION 249 DEB libsystemd-dev RPM systemd-devel)
flurm_find_module(SQLITE NAME SQLite MODULES sqlite3 VERSION 3.34 DEB libsqlite3-dev RPM sqlite-devel)
flurm_find_module(NCURSES NAME ncurses MODULES ncursesw VERSION 6.2 DEB libncurses-dev RPM ncurses-devel)
flurm_find_module(ARCHIVE NAME libarchive MODULES libarchive VERSION 3.5 DEB libarchive-dev RPM libarchive-devel)
# Its headers have no version. FLURM needs 3.2.
flurm_find_files(UTFCPP NAME UTF8-CPP HEADER utf8/unchecked.h SUBDIRECTORY utf8cpp DEB libutfcpp-dev RPM utf8cpp-devel)
flurm_find_files(JSON NAME "JSON for Modern C++" HEADER nlohmann/json.hpp VERSION 3.10 DEB nlohmann-json3-dev RPM json-devel
  VERSION_FILES nlohmann/detail/abi_macros.hpp VERSION_MACROS NLOHMANN_JSON_VERSION_MAJOR NLOHMANN_JSON_VERSION_MINOR)
flurm_find_files(CLI11 NAME CLI11 HEADER CLI/CLI.hpp VERSION 2.1 DEB libcli11-dev RPM cli11-devel
  VERSION_FILES CLI/Version.hpp VERSION_MACROS CLI11_VERSION)

flurm_find_module(RDKAFKA OPTION FLURM_WITH_KAFKA NAME librdkafka MODULES rdkafka VERSION 1.6
  DEB librdkafka-dev RPM librdkafka-devel)
flurm_find_module(LUA OPTION FLURM_WITH_LUA NAME Lua MODULES lua5.4 lua-5.4 lua54 lua5.3 lua-5.3 lua VERSION 5.3
  DEB liblua5.4-dev RPM lua-devel)
if(FLURM_WITH_LUA)
  flurm_find_module(LUA51 OPTION FLURM_WITH_LUA51 NAME "Lua 5.1" MODULES lua5.1 lua-5.1 lua51 VERSION 5.1
    DEB liblua5.1-0-dev RPM compat-lua-devel)
endif()
flurm_find_module(PMIX OPTION FLURM_WITH_PMIX NAME OpenPMIx MODULES pmix VERSION 3.2.3 DEB libpmix-dev RPM pmix-devel)
flurm_find_module(FREEIPMI OPTION FLURM_WITH_IPMI NAME FreeIPMI MODULES libfreeipmi VERSION 1.6
  DEB libfreeipmi-dev RPM freeipmi-devel)
flurm_find_module(IPMIMONITORING OPTION FLURM_WITH_IPMI NAME "FreeIPMI (libipmimonitoring)" MODULES libipmimonitoring VERSION 1.6
  DEB libipmimonitoring-dev RPM freeipmi-devel)
# Linux-PAM has pkg-config files only since 1.5.2, and no version in its headers.
flurm_find_files(PAM OPTION FLURM_WITH_PAM NAME Linux-PAM HEADER security/pam_misc.h LIBRARIES pam pam_misc
  DEB libpam0g-dev RPM pam-devel)
flurm_find_files(SOCI OPTION FLURM_WITH_SQL_SERVERS NAME SOCI HEADER soci/soci.h LIBRARIES soci_core VERSION 4.0
  VERSION_FILES soci/version.h VERSION_MACROS SOCI_LIB_VERSION DEB libsoci-dev libboost-dev RPM soci-devel boost-devel)
# Debian has a pkg-config file for HDF5, and RHEL has the library in the default directories.
if(FLURM_WITH_HDF5)
  pkg_search_module(HDF5_HINT QUIET hdf5-serial hdf5)
endif()
flurm_find_files(HDF5 OPTION FLURM_WITH_HDF5 NAME HDF5 HEADER hdf5.h LIBRARIES "hdf5_serial|hdf5" VERSION 1.10
  HINTS ${HDF5_HINT_INCLUDE_DIRS} ${HDF5_HINT_LIBRARY_DIRS} VERSION_FILES H5public.h VERSION_MACROS H5_VERS_MAJOR H5_VERS_MINOR
  DEB libhdf5-dev RPM hdf5-devel)
if(FLURM_WITH_CHARTS)
  find_file(FLURM_DYGRAPHS dygraph.min.js PATHS /usr/share/javascript/dygraphs NO_CMAKE_FIND_ROOT_PATH)
  flurm_check_found(FLURM_DYGRAPHS OPTION FLURM_WITH_CHARTS NAME "dygraphs (-DFLURM_DYGRAPHS=FILE)" DEB libjs-dygraphs)
endif()

if(BUILD_TESTING)
  find_package(GTest QUIET)
  flurm_check_found(GTest_FOUND OPTION BUILD_TESTING NAME GoogleTest DEB libgtest-dev libgmock-dev)
  find_package(rapidcheck QUIET)
  flurm_check_found(rapidcheck_FOUND OPTION BUILD_TESTING NAME RapidCheck DEB librapidcheck-dev)
endif()

flurm_report_missing_libraries()
include_directories(SYSTEM ${JSON_INCLUDE_DIR} ${UTFCPP_INCLUDE_DIR})  # single files of several libraries use them
