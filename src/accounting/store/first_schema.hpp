// store/first_schema.hpp — schema 6: the tables and indexes that the first release made.
#pragma once
#include <span>

namespace flurm::store {

/// The statements that make them, as the statements of migrations.hpp are written.
std::span<const char* const> first_schema();

}  // namespace flurm::store
