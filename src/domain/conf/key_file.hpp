// conf/key_file.hpp — files of nothing but `Key=Value` lines, each key once: cgroup.conf, slurmdbd.conf.
#pragma once
#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "conf/diagnostic.hpp"
#include "conf/lines.hpp"
#include "conf/records.hpp"

namespace flurm::conf {

/// Reads such a file; what is wrong with it goes to `out`. Errors: einval, the text is the first of them.
template <class Conf>
Result<Conf> parse_key_file(std::span<const Key<Conf>> keys, std::string_view text, const std::string& file,
                            const IncludeText& include, std::vector<Diagnostic>& out) {
  const std::size_t before = out.size();
  Conf conf;
  for (const Line& line : read_lines(text, file, include, out).lines) {
    const Report report{out, line.file, line.number};
    const auto& [name, value] = line.pairs[0];
    const Key<Conf>* key = find_key(keys, name);
    if (key == nullptr) continue;
    if (line.pairs.size() > 1) report.error(name, fmt::format("'{}' does not belong on this line", line.pairs[1].key));
    if (auto done = apply(*key, value, conf); !done) report.error(key->name, done.error().text);
  }
  if (auto error = first_error(out, before); !error.empty()) return fail(Errc::einval, "{}", error);
  return conf;
}

}  // namespace flurm::conf
