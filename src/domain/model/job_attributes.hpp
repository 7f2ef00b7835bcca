// model/job_attributes.hpp — what can be asked for a job, described once.
//
// Each attribute is a row of job_attributes.def. From it follow its place in JobRequest and in the stored form, how it
// is taken from a client's request, whether clients and the accounting daemon are told of it, and who may change it
// when. What is not the same for all of its kind stays code, beside the loop over the rows.
//
//   since   the format of the state that first has it (state/format.hpp); 0: all
//   type    of a number
//   unset   a number that nobody asked for; a text is empty then
//   most    bytes of a text that a submission may have; 0: no limit of its own
//   rules   of job_rule, below
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <type_traits>

#include "base/types.hpp"

namespace flurm::model {

/// Where a row has these, the member of the attribute's name does it.
namespace job_rule {
inline constexpr unsigned asked = 1 << 0;         ///< taken from that member of a client's request (wire::JobDesc)
inline constexpr unsigned shown = 1 << 1;         ///< told in that member of wire::JobInfo
inline constexpr unsigned recorded = 1 << 2;      ///< and of the record that accounting gets (wire::DbdJobStart)
inline constexpr unsigned changes = 1 << 3;       ///< `scontrol update` changes it
inline constexpr unsigned waiting = 1 << 4;       ///< … only of a job that waits
inline constexpr unsigned operators = 1 << 5;     ///< … only for operators
inline constexpr unsigned same_is_none = 1 << 6;  ///< … and what the job has already is no change, whatever its state
inline constexpr unsigned by_code = 1 << 7;       ///< … and means more than another value in the request
}  // namespace job_rule

/// The rules of each attribute, under its name.
namespace rules_of {
using namespace job_rule;
#define JOB_TEXT(since, name, most, rules) inline constexpr unsigned name = (rules);
#define JOB_NUMBER(since, type, name, unset, rules) JOB_TEXT(since, name, 0, rules)
#include "model/job_attributes.def"
#undef JOB_TEXT
#undef JOB_NUMBER
}  // namespace rules_of

/// "Not set" of numbers of any width: kNoVal32 and its kin.
template <class T>
inline constexpr T no_value = static_cast<T>(-2);

/// A value for an attribute that updates may change, if there is one; nothing for the others.
struct NoChange {
  bool operator==(const NoChange&) const = default;
};
template <class T, unsigned Rules>
using Change = std::conditional_t<(Rules & job_rule::changes) != 0, std::optional<T>, NoChange>;

/// What a row says beside its name.
template <unsigned Rules, std::uint16_t Since, std::size_t Most>
struct JobAttribute {
  const char* name;
  static constexpr bool has(unsigned rules) { return (Rules & rules) == rules; }
  static constexpr std::uint16_t since = Since;
  static constexpr std::size_t most = Most;
};

/// Calls fn(JobAttribute, member) for each row, in their order. member(x) is x's member of that name, whatever x is.
template <class Fn>
void for_each_job_attribute(Fn&& fn) {
#define JOB_TEXT(since, name, most, rules) \
  fn(JobAttribute<rules_of::name, since, most>{#name}, [](auto& x) -> auto& { return x.name; });
#define JOB_NUMBER(since, type, name, unset, rules) JOB_TEXT(since, name, 0, rules)
#include "model/job_attributes.def"
#undef JOB_TEXT
#undef JOB_NUMBER
}

}  // namespace flurm::model
