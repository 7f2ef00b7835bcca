// tests/interop/libslurm/field_trace.hpp — which bytes of a message belong to which field.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "wire/registry.hpp"

namespace flurm::interop {

/// A number, a string, the count of a list or the flag of an optional value.
struct TracedField {
  std::string path;        ///< such as "/JobInfoArray.job_array/JobInfo.nice/"
  std::string_view bytes;  ///< a part of the traced body
  bool operator==(const TracedField&) const = default;
};

/// The fields of `body` in wire order. Bytes that cannot be unpacked are a last field, whose path is the error.
std::vector<TracedField> trace_fields(const wire::MessageInfo& info, std::string_view body, std::uint16_t version);

}  // namespace flurm::interop
