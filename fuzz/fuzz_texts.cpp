// fuzz/fuzz_texts.cpp — any bytes as a text that a user or a site writes. FLURM_PARSER says which, by a name in
// kParsers; fuzz/samples has a folder for each.
#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <tuple>

#include "conf/detected_gpus.hpp"
#include "conf/flurm_conf.hpp"
#include "conf/ipmi_conf.hpp"
#include "conf/mpi_conf.hpp"
#include "conf/other_conf.hpp"
#include "conf/plugin_files.hpp"
#include "conf/profile_conf.hpp"
#include "conf/resources_conf.hpp"
#include "conf/retry_options.hpp"
#include "conf/slurm_conf.hpp"
#include "conf/topology.hpp"
#include "dbd/slurmdbd/slurm_archive.hpp"
#include "http/request.hpp"
#include "model/dependency.hpp"
#include "model/task_set.hpp"
#include "noded/jobs/container_config.hpp"
#include "sched/types/extra_constraints.hpp"
#include "sched/types/features.hpp"
#include "store/archive.hpp"
#include "translate/sbatch_options.hpp"
#include "workload/accounts.hpp"
#include "workload/jobs.hpp"
#include "workload/reservations.hpp"

// An empty database that takes everything, as long as no text of an archive has become part of a statement.
namespace flurm::store {
struct Session::Impl {};
Session::Session(const Place& place) : kind_(place.kind) {}
Session::~Session() = default;
void Session::execute(const std::string& sql, const Row&) {
  if (sql.find_first_of(";\"") != sql.npos) std::abort();
}
void Session::for_each(const std::string&, const Row&, const std::function<void(const Row&)>&) {}
std::vector<Row> Session::query(const std::string&, const Row&) { return {}; }
std::int64_t Session::number(const std::string&, const Row&) { return 0; }
std::int64_t whole(const Value& value) {
  const auto* number = std::get_if<std::int64_t>(&value);
  return number ? *number : 0;
}
}  // namespace flurm::store

namespace {

using namespace flurm;

void dependency(std::string_view text) {
  const auto read = model::parse_dependencies(text);
  if (read) std::ignore = model::dependencies_text(*read);
}

void array(std::string_view text) {
  constexpr std::uint32_t kLastTask = 1000;
  const auto read = model::TaskSet::parse(text, kLastTask);
  if (!read) return;
  const auto again = model::TaskSet::parse(read->text(), kLastTask);
  if (!again || again->hex_mask() != read->hex_mask()) std::abort();
}

void constraint(std::string_view text) {
  const auto read = sched::Constraint::parse(text);
  if (!read) return;
  Bitmap all(8);
  all.set_all();
  const auto nodes_of = [&](std::string_view feature) { return feature.size() % 2 ? all : Bitmap(8); };
  std::ignore = read->nodes(all, nodes_of);
  std::ignore = read->alternatives(nodes_of);
  std::ignore = read->counted(nodes_of);
}

/// A node's Extra, and a job's on the next line.
void extra(std::string_view text) {
  const std::size_t end = text.find('\n');
  const auto node = sched::parse_node_extra(text.substr(0, end));
  std::ignore = sched::meets_extra_constraints(text.substr(end + 1), node.value_or(sched::NodeExtra{}));
}

void container(std::string_view text) {
  std::ignore = noded::container_config(text, "/bundle", {.terminal = true, .disabled_hooks = {"prestart"}});
}

void http_head(std::string_view text) {
  std::ignore = http::parse_head(text);
  http::Head chunked{.has_chunks = true};
  std::string bytes(text);
  std::ignore = http::take_body(chunked, bytes, 1000);
}

/// The cluster that the files beside slurm.conf are read for.
conf::Config cluster_with(const std::string& topology_plugin) {
  std::vector<conf::Diagnostic> said;
  return *conf::parse_slurm_conf(
      "ClusterName=c\nSlurmctldHost=h\nNodeName=n[1-16]\nPartitionName=p Nodes=ALL\n"
      "TopologyPlugin=topology/" +
          topology_plugin,
      "file", {}, said);
}

void gres(std::string_view text, const conf::IncludeText& include, std::vector<conf::Diagnostic>& said) {
  const auto read = conf::parse_gres_conf(text, "file", include, said);
  if (!read) return;
  static const auto found = conf::parse_fake_gpus("a|4|0-1|-1,0|/dev/g0\nb|4|2-3|0,-1|/dev/g1\n", "file", said);
  const std::string_view configured = text.substr(text.rfind('#') + 1);  // the last comment
  const bool detects = !conf::autodetect_of(*read, "n1").empty();
  std::ignore = conf::node_gres(*read, "gpu,mps,shard,x", "n1", configured, "file", said, detects ? &found : nullptr);
}

/// The first line says which file it is: "#gres.conf". Any other is slurm.conf.
void configuration(std::string_view bytes) {
  static const conf::Config tree = cluster_with("tree"), block = cluster_with("block"), ring = cluster_with("ring");
  const conf::IncludeText include = [](const std::string&) -> Result<std::string> { return "Include again\n"; };
  const std::string text(bytes), name = text.substr(0, text.find('\n'));
  std::vector<conf::Diagnostic> said;
  if (name == "#slurmdbd.conf") {
    std::ignore = conf::parse_slurmdbd_conf(text, "file", include, said);
  } else if (name == "#flurm.conf") {
    std::ignore = conf::parse_flurm_conf(text, "file", include, {}, said);
  } else if (name == "#gres.conf") {
    gres(text, include, said);
  } else if (name == "#fake_gpus.conf") {
    std::ignore = conf::parse_fake_gpus(text, "file", said);
  } else if (name == "#cgroup.conf") {
    std::ignore = conf::parse_cgroup_conf(text, "file", include, said);
  } else if (name == "#mpi.conf") {
    std::ignore = conf::parse_mpi_conf(text, "file", include, said);
  } else if (name == "#oci.conf") {
    std::ignore = conf::parse_oci_conf(text, "file", include, said);
  } else if (name == "#acct_gather.conf") {
    std::ignore = conf::parse_influx_conf(text, "file", include, said);
    std::ignore = conf::parse_ipmi_conf(text, "file", include, said);
    conf::Config profiled;
    profiled.acct_gather_profile_type = "hdf5";
    profiled.acct_gather_interconnect_type = "ofed,sysfs";
    std::ignore = conf::parse_profile_conf(profiled, text, "file", include, said);
  } else if (name == "#helpers.conf") {
    std::ignore = conf::parse_helpers_conf(text, "file", include, said);
  } else if (name == "#burst_buffer.conf") {
    std::ignore = conf::parse_burst_buffer_conf(text, "file", include, said);
  } else if (name == "#job_container.conf") {
    std::ignore = conf::parse_job_container_conf(text, "n1", "file", include, said);
    std::ignore = conf::includes_in_place(text, "file", include);
  } else if (name == "#namespace.yaml") {
    std::ignore = conf::parse_namespace_conf(text, "n1", "file", said);
  } else if (name == "#topology.conf") {
    for (const conf::Config* config : {&tree, &block, &ring})
      std::ignore = conf::read_topologies(*config, nullptr, &text, said);
  } else if (name == "#topology.yaml") {
    std::ignore = conf::read_topologies(tree, &text, nullptr, said);
  } else if (name == "#resources.yaml") {
    std::ignore = conf::parse_resources_conf(text, tree, {said, "file"});
  } else if (name == "#node") {
    std::ignore = conf::parse_node_line(bytes.substr(bytes.find('\n') + 1), tree);
  } else {
    std::ignore = conf::parse_slurm_conf(text, "file", include, said);
  }
}

void archive(std::string_view bytes) {
  std::ignore = dbd::read_slurm_archive(bytes, [](const dbd::SqlStatement&) { return Result<void>(); });
  store::Session session(store::Place{});
  std::ignore = store::Archiver(session).put_back(bytes);
}

void jobs(std::string_view text) { std::ignore = workload::read_jobs(text, {}, kUtcZone); }

void accounts(std::string_view text) {
  workload::Accounts reader{conf::Config()};
  workload::Notes notes;
  if (reader.read(text)) std::ignore = std::move(reader).finish({{.request = {.user = "ada"}}}, notes);
}

void reservations(std::string_view text) {
  workload::Notes notes;
  std::ignore = workload::read_reservations(text, kUtcZone, notes);
}

void directives(std::string_view text) {
  conf::RetryOptions options;
  std::ignore = conf::read_retry_directives(text);
  std::ignore = conf::read_retry_variable(text, options);
  std::ignore = conf::parse_retry_default(text);
  std::ignore = ctld::parse_sbatch_options(text);
}

using Parser = void (*)(std::string_view);
constexpr std::pair<std::string_view, Parser> kParsers[] = {
    {"dependency", dependency}, {"array", array},
    {"constraint", constraint}, {"container", container},
    {"http", http_head},        {"configuration", configuration},
    {"archive", archive},       {"extra", extra},
    {"directives", directives}, {"jobs", jobs},
    {"accounts", accounts},     {"reservations", reservations}};

Parser chosen_parser() {
  const char* wanted = std::getenv("FLURM_PARSER");
  for (const auto& [name, parser] : kParsers)
    if (wanted && name == wanted) return parser;
  std::fputs("FLURM_PARSER must name a folder of fuzz/samples\n", stderr);
  std::_Exit(2);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const Parser parser = chosen_parser();
  parser({reinterpret_cast<const char*>(data), size});
  return 0;
}
