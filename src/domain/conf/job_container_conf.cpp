// conf/job_container_conf.cpp — job_container.conf(5), as one node reads it.
#include <algorithm>

#include "base/hostlist.hpp"
#include "conf/other_conf.hpp"
#include "conf/table.hpp"
#include "conf/values.hpp"

namespace flurm::conf {
namespace {

Result<void> take(JobContainerConf& conf, const Pair& pair) {
  if (same_word(pair.key, "BasePath")) {
    if (!pair.value.starts_with('/') && !same_word(pair.value, "none"))
      return fail(Errc::einval, "must begin with '/'");
    conf.base_path = same_word(pair.value, "none") ? std::string{} : pair.value;
    return {};
  }
  for (const auto& [key, path] : {std::pair{"InitScript", &conf.init_script},
                                  {"CloneNSScript", &conf.clone_script},
                                  {"CloneNSEpilog", &conf.clone_epilog}}) {
    if (!same_word(pair.key, key)) continue;
    if (!pair.value.starts_with('/')) return fail(Errc::einval, "must begin with '/'");
    *path = pair.value;
  }
  if (same_word(pair.key, "Dirs")) {
    conf.directories.clear();
    for (const std::string_view directory : split_list(pair.value)) {
      if (!directory.starts_with('/') || directory == "/")
        return fail(Errc::einval, "'{}' cannot be a private directory; allowed: an absolute path other than /",
                    directory);
      conf.directories.emplace_back(directory);
    }
    return {};
  }
  using C = JobContainerConf;
  static const Key<C> kPlainKeys[] = {
      {.name = "AutoBasePath", .field = &C::auto_base_path},
      {.name = "CloneNSEpilog_Wait", .field = &C::clone_epilog_wait_s},
      {.name = "CloneNSScript_Wait", .field = &C::clone_script_wait_s},
      {.name = "EntireStepInNS", .field = &C::entire_step},
      {.name = "Shared", .field = &C::shared},
  };
  const Key<C>* key = find_key<C>(kPlainKeys, pair.key);
  return key ? apply(*key, pair.value, conf) : Result<void>{};
}

}  // namespace

Result<JobContainerConf> parse_job_container_conf(std::string_view text, std::string_view node_name,
                                                  const std::string& file, const IncludeText& include,
                                                  std::vector<Diagnostic>& out) {
  const std::size_t before = out.size();
  JobContainerConf conf;
  std::vector<Line> lines = read_lines(text, file, include, out).lines;
  // A key on a line of its own is only a default, wherever it stands (slurm 26.05 read_jcconf.c).
  std::ranges::stable_partition(lines, [](const Line& line) {
    return !same_word(line.pairs.front().key, "NodeName") && !same_word(line.pairs.front().key, "BasePath");
  });
  for (const Line& line : lines) {
    const Report report{out, line.file, line.number};
    std::size_t from = 0;
    if (same_word(line.pairs.front().key, "NodeName")) {
      const auto nodes = HostSet::parse(line.pairs.front().value);
      if (!nodes) report.error("NodeName", nodes.error().text);
      if (!nodes || (!node_name.empty() && !nodes->contains(node_name))) continue;
      from = 1;
    }
    for (std::size_t i = from; i < line.pairs.size(); ++i)
      if (auto taken = take(conf, line.pairs[i]); !taken) report.error(line.pairs[i].key, taken.error().text);
  }
  if (auto error = first_error(out, before); !error.empty()) return fail(Errc::einval, "{}", error);
  return conf;
}

}  // namespace flurm::conf
