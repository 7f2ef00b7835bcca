// base/testing/printed_page.hpp — pages of docs/ that are printed from tables of the code.
#pragma once
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>

namespace flurm {

/// The file is what the code prints today. FLURM_UPDATE_GOLDEN=1 writes it anew; read the difference before you commit
/// it.
inline void expect_printed_page(const std::string& file, const std::string& text) {
  if (std::getenv("FLURM_UPDATE_GOLDEN") != nullptr) std::ofstream(file) << text;
  std::stringstream committed;
  committed << std::ifstream(file).rdbuf();
  EXPECT_TRUE(committed.str() == text) << file << " is not current: run this test with FLURM_UPDATE_GOLDEN=1";
}

}  // namespace flurm
