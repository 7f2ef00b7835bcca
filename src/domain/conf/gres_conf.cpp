// conf/gres_conf.cpp — gres.conf(5).
#include <algorithm>

#include "base/hostlist.hpp"
#include "conf/node_gres.hpp"
#include "conf/other_conf.hpp"
#include "conf/records.hpp"
#include "conf/support_table.hpp"

namespace flurm::conf {
namespace {

constexpr Word kAutoDetect[] = {{"off", 0},    {"nvml", 0}, {"nvidia", 0}, {"rsmi", 0},
                                {"oneapi", 0}, {"nrt", 0},  {"full", 0}};
constexpr Word kGresFlags[] = {{"CountOnly", 0},      {"explicit", 0},    {"one_sharing", 0},   {"all_sharing", 0},
                           {"nvidia_gpu_env", 0}, {"amd_gpu_env", 0}, {"intel_gpu_env", 0}, {"opencl_env", 0},
                           {"no_gpu_env", 0},     {"env_uuid", 0}};

class GresReader {
 public:
  explicit GresReader(std::vector<Diagnostic>& out) : out_(out) {}

  GresConf take() { return std::move(conf_); }

  void line(const Line& line) {
    const Report report{out_, line.file, line.number};
    if (!find_setting("gres.conf", "", line.pairs[0].key)) return;
    if (same_word(line.pairs[0].key, "AutoDetect") && line.pairs.size() == 1)
      return autodetect(line.pairs[0].value, report, conf_.autodetect);
    if (!same_word(line.pairs[0].key, "Name") && !same_word(line.pairs[0].key, "NodeName"))
      return report.error(line.pairs[0].key, "cannot begin a line; allowed: Name, NodeName, AutoDetect");
    GresDef gres;
    std::string count;
    for (const Pair& pair : line.pairs) pair_of(pair, report, gres, count);
    if (gres.name.empty() && gres.autodetect.empty()) return report.error("Name", "is missing");
    if (!gres.autodetect.empty() && gres.nodes.empty())
      report.error("AutoDetect", "needs NodeName unless it is the only key on the line");
    if (gres.multiple_files && gres.files.size() < 2)
      report.error("MultipleFiles", "needs at least two files; use File for a single one");
    gres.count = gres.multiple_files ? 1 : std::max<std::size_t>(gres.files.size(), 1);
    if (!count.empty()) set_count(count, report, gres);
    conf_.gres.push_back(std::move(gres));
  }

 private:
  void pair_of(const Pair& pair, const Report& report, GresDef& gres, std::string& count) {
    const auto& [key, value] = pair;
    auto is = [&](std::string_view name) { return same_word(key, name); };
    if (is("Name")) {
      gres.name = value;
    } else if (is("NodeName")) {
      expand(key, value, report, gres.nodes);
    } else if (is("Type")) {
      gres.type = value;
    } else if (is("Count")) {
      count = value;
    } else if (is("File") || is("Files") || is("MultipleFiles")) {
      gres.multiple_files = is("MultipleFiles");
      if (!gres.files.empty()) report.error(key, "File and MultipleFiles are mutually exclusive");
      expand(key, value, report, gres.files);
    } else if (is("Cores") || is("CPUs")) {
      if (is("Cores") || gres.cores.empty()) gres.cores = value;
      if (value.find_first_not_of("0123456789,-:[]") != value.npos)
        report.critical(key, fmt::format("'{}' is not allowed; allowed: core numbers such as 0-3,8", value));
    } else if (is("Link") || is("Links")) {
      gres.links = value;
      if (value.find_first_not_of("0123456789,-") != value.npos)
        report.critical(key, fmt::format("'{}' is not allowed; allowed: numbers such as -1,0,2", value));
    } else if (is("Flags")) {
      gres.flags = value;
      if (auto known = parse_flags(value, kGresFlags); !known) report.error(key, known.error().text);
    } else if (is("AutoDetect")) {
      autodetect(value, report, gres.autodetect);
    }
  }

  void autodetect(const std::string& value, const Report& report, std::string& out) {
    if (auto known = parse_word(value, kAutoDetect); !known) return report.error("AutoDetect", known.error().text);
    out = lower(value);
  }

  static void expand(const std::string& key, const std::string& value, const Report& report,
                     std::vector<std::string>& out) {
    auto names = expand_hosts(value);
    if (!names) return report.error(key, names.error().text);
    out = std::move(*names);
  }

  /// One device file may stand for any count of a shared resource; otherwise files and Count must agree.
  static void set_count(const std::string& text, const Report& report, GresDef& gres) {
    auto count = parse_gres_count(text);
    if (!count) return report.error("Count", count.error().text);
    const bool shared = same_word(gres.name, "mps") || same_word(gres.name, "shard");
    if (!gres.files.empty() && *count != gres.count && !shared)
      report.error("Count", fmt::format("{} does not match the {} devices in File; omit Count", *count, gres.count));
    gres.count = *count;
  }

  std::vector<Diagnostic>& out_;
  GresConf conf_;
};

}  // namespace

Result<GresConf> parse_gres_conf(std::string_view text, const std::string& file, const IncludeText& include,
                                 std::vector<Diagnostic>& out) {
  const std::size_t before = out.size();
  GresReader reader(out);
  for (const Line& line : read_lines(text, file, include, out).lines) reader.line(line);
  if (auto error = first_error(out, before); !error.empty()) return fail(Errc::einval, "{}", error);
  return reader.take();
}

}  // namespace flurm::conf
