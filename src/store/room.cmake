# Accounting's database: own schema with numbered migrations. SQLite; MariaDB and PostgreSQL through SOCI.
find_package(SQLite3 REQUIRED)
flurm_library(NAME store APART TIER 2 DEPS base acct EXTERNAL SQLite::SQLite3 soci_core)
target_compile_options(flurm_store PRIVATE -Wno-error=maybe-uninitialized)  # g++ 12 at -O2 sees it in std::variant's moves
