// store/where.hpp — conditions joined by AND, with their values.
#pragma once
#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/types.hpp"
#include "store/id_lists.hpp"
#include "store/session.hpp"

namespace flurm::store {

class Where {
 public:
  void add(const std::string& condition, Row values = {}) {
    text_ += " AND " + condition;
    for (Value& each : values) values_.push_back(std::move(each));
  }
  template <class T>
  void in(const std::string& column, const std::vector<T>& list) {
    if (list.empty()) return;
    Row values;
    for (const T& each : list) {
      if constexpr (std::is_same_v<T, std::string>)
        values.push_back(each);
      else
        values.push_back(std::int64_t{each});
    }
    add(column + " IN (" + placeholders(list.size()) + ")", std::move(values));
  }
  /// For lists that the caller sifts by anyway: one that is too long is left out.
  template <class T>
  void in_if_room(const std::string& column, const std::vector<T>& list) {
    if (values_.size() + list.size() <= kValuesMax) in(column, list);
  }
  /// Alive at some time between the two; 0: open.
  void period(const std::string& start, const std::string& end, TimeS from, TimeS to) {
    if (from) add("(" + end + " >= ? OR " + end + " = 0)", {from.v});
    if (to) add(start + " <= ?", {to.v});
  }
  const std::string& text() const { return text_; }
  const Row& values() const { return values_; }

 private:
  std::string text_ = "1 = 1";
  Row values_;
};

}  // namespace flurm::store
