// store/scratch_database.hpp — for tests that run on each kind of database.
#pragma once
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <stdexcept>
#include <string>

#include "store/session.hpp"

namespace flurm::store::test {

/// A new SQLite file, or the empty database that FLURM_TEST_DATABASE names: "mysql HOST PORT NAME USER PASSWORD", as
/// store_test() of tests/harness/accounted.py sets it.
class ScratchDatabase {
 public:
  ScratchDatabase() {
    if (const char* named = std::getenv("FLURM_TEST_DATABASE")) {
      std::istringstream words(named);
      std::string kind;
      words >> kind >> place_.host >> place_.port >> place_.name >> place_.user >> place_.password;
      place_.kind = kind == "pgsql" ? Place::Kind::pgsql : Place::Kind::mysql;
      return;
    }
    folder_ = std::filesystem::temp_directory_path() / "flurm-store-XXXXXX";
    if (!mkdtemp(folder_.data())) throw std::runtime_error("cannot make " + folder_);
    place_.path = folder_ + "/a.sqlite";
  }
  ~ScratchDatabase() {
    std::error_code ignored;
    if (!folder_.empty()) std::filesystem::remove_all(folder_, ignored);
  }
  ScratchDatabase(const ScratchDatabase&) = delete;
  ScratchDatabase& operator=(const ScratchDatabase&) = delete;

  const Place& place() const { return place_; }

 private:
  std::string folder_;
  Place place_;
};

}  // namespace flurm::store::test
