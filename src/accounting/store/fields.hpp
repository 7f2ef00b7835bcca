// store/fields.hpp — the values of a row that was found, read where they lie.
#pragma once
#include <cstdint>
#include <string_view>

namespace flurm::store {

/// Each call takes the next column. NULL is 0, or the empty text.
class Fields {
 public:
  Fields() = default;
  Fields(const Fields&) = delete;
  Fields& operator=(const Fields&) = delete;
  virtual ~Fields() = default;

  virtual std::int64_t whole() = 0;
  virtual double real() = 0;
  /// Gone with the row.
  virtual std::string_view text() = 0;
};

}  // namespace flurm::store
