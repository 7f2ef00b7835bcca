// state/audit/field_values.hpp — compares any two structures that have a fields() function, so that a new field is
// audited without further code. Too slow for jobs and nodes.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "codec/archive.hpp"
#include "state/audit/text.hpp"

namespace flurm::state::audit {

/// By field name. The values of a list or a nested structure are joined with commas.
using FieldValues = std::map<std::string, std::string>;

class FieldReader final : public codec::Archive {
 public:
  FieldReader(FieldValues& out, std::uint16_t version) : Archive(codec::Kind::dump, version), out_(out) {}

  void u8(std::uint8_t& v) override { put(std::to_string(v)); }
  void u16(std::uint16_t& v) override { put(value_text(v)); }
  void u32(std::uint32_t& v) override { put(value_text(v)); }
  void u64(std::uint64_t& v) override { put(value_text(v)); }
  void boolean(bool& v) override { put(value_text(v)); }
  void f64(double& v) override { put(std::to_string(v)); }
  void f32(float& v) override { put(std::to_string(v)); }
  void f64_text(double& v) override { f64(v); }
  void time(TimeS& v) override { put(value_text(v)); }
  void str(std::string& v) override { put(v); }
  void opt_str(std::optional<std::string>& v) override { put(v.value_or("")); }
  void bytes(std::string& v) override { put(v); }
  void raw(std::string& v) override { put(v); }
  void count(std::uint32_t&) override {}
  void begin_list(codec::ListForm, std::uint32_t&) override { enter(); }
  void end_list() override { --depth_; }
  void begin_optional(bool&, std::uint8_t) override {}
  void begin_struct(std::string_view) override { enter(); }
  void end_struct() override { --depth_; }

 private:
  void enter();
  void put(std::string_view text);

  FieldValues& out_;
  std::string field_;  ///< of the outermost structure
  int depth_ = 0;
};

template <class T>
FieldValues field_values(const T& value, std::uint16_t version) {
  FieldValues out;
  FieldReader(out, version).item(const_cast<T&>(value));  // it only reads
  return out;
}

/// A missing field counts as empty.
std::vector<Change> field_changes(FieldValues before, FieldValues after);

}  // namespace flurm::state::audit
