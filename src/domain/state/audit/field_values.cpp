// state/audit/field_values.cpp — see field_values.hpp.
#include "state/audit/field_values.hpp"

namespace flurm::state::audit {

void FieldReader::enter() {
  if (depth_++ == 1) field_ = name_;
}

void FieldReader::put(std::string_view text) {
  if (depth_ == 1) field_ = name_;
  std::string& value = out_[field_];
  if (!value.empty()) value += ',';
  value += text;
}

std::vector<Change> field_changes(FieldValues before, FieldValues after) {
  for (const auto& each : before) after.try_emplace(each.first);
  std::vector<Change> changes;
  for (const auto& [field, value] : after)
    if (const std::string& old = before[field]; old != value)
      changes.push_back({field, value_text(old), value_text(value)});
  return changes;
}

}  // namespace flurm::state::audit
