// model/licenses.hpp — lists of licenses as slurm.conf, jobs and reservations have them: "matlab:2,ansys".
//
// Commas or semicolons part the items, and empty ones are skipped. A count follows ':' or '='; without one it is 1.
// A job may separate all its items with '|' instead. Such a list counts as all of them until the job holds one.
// Source: slurm 22.05 src/slurmctld/licenses.c _build_license_list().
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace flurm::model {

/// How many of each, by name. One item counts 2^32 - 1 at most; those of the same name are added up.
using Licenses = std::map<std::string, std::uint64_t, std::less<>>;

/// Errors: invalid_licenses.
Result<Licenses> parse_licenses(std::string_view text);
/// The same for a text that was checked when it came: none where it is out of form.
Licenses licenses_of(std::string_view text);
/// "a:2,b:1".
std::string license_text(const Licenses& licenses);
/// The first item of a list, without its separator. The commas of a layer's nodes, "flat(n[1,3]):2", separate nothing.
std::string_view first_license(std::string_view list);
/// How many of that license the text has.
std::uint64_t license_count(std::string_view text, std::string_view name);

/// The items of a job's request for one of several licenses, "a:2|b", in order. Empty for any other request.
std::vector<std::string_view> license_alternatives(std::string_view text);

/// Whether the first release reads it, too: names and counts are not empty, and counts are digits within 32 bits.
bool are_plain_licenses(std::string_view text);

}  // namespace flurm::model
