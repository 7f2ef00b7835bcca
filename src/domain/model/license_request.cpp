// model/license_request.cpp — see license_request.hpp.
#include "model/license_request.hpp"

#include <algorithm>
#include <iterator>

namespace flurm::model {
namespace {

std::string_view full_license_name(std::string_view name, const Licenses& configured) {
  if (configured.contains(name)) return name;
  const std::string prefix = std::string(name) + '@';
  const auto matches = [&](auto at) { return at != configured.end() && at->first.starts_with(prefix); };
  const auto first = configured.lower_bound(prefix);
  return matches(first) && !matches(std::next(first)) ? std::string_view(first->first) : name;
}

}  // namespace

Result<void> check_license_request(std::string_view request, const Licenses& configured, bool any_count) {
  FLURM_TRY_VOID(parse_licenses(request));
  std::vector<std::string_view> lists = license_alternatives(request);
  if (lists.empty()) lists.push_back(request);
  for (const std::string_view list : lists)
    for (const auto& [name, count] : licenses_of(list)) {
      const auto found = configured.find(name);
      if (found == configured.end() || (found->second < count && !any_count))
        return fail(Errc::invalid_licenses, "cannot allocate {} of license {}: not enough are configured", count, name);
    }
  return {};
}

std::string with_license_servers(std::string_view request, const Licenses& configured) {
  const auto names = parse_licenses(request);
  if (!names || std::ranges::all_of(*names, [](const auto& each) { return each.first.contains('@'); }))
    return std::string(request);
  const char separator = request.contains('|') ? '|' : ';';
  std::string out;
  while (!request.empty()) {
    const std::string_view item = request.substr(0, first_license(request).size() + 1);
    for (const auto& [name, count] : licenses_of(item)) {
      if (!out.empty()) out += separator;
      out.append(full_license_name(name, configured)).append(":").append(std::to_string(count));
    }
    request.remove_prefix(item.size());
  }
  return out;
}

}  // namespace flurm::model
