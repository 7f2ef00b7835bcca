// translate/sbatch_options.cpp — see sbatch_options.hpp. Source of the options' meanings: sbatch(1) of Slurm 26.05.
#include "translate/sbatch_options.hpp"

#include <algorithm>

#include "base/hostlist.hpp"
#include "base/numbers.hpp"
#include "base/words.hpp"
#include "conf/retry_options.hpp"
#include "conf/values.hpp"
#include "model/job.hpp"
#include "model/job_size.hpp"

namespace flurm::ctld {
namespace {

using wire::JobDesc;

/// A request while its options are read.
struct PartialJob : JobDesc {
  TimeS now;
  std::optional<std::string> gres;  ///< joins the GPUs of --gpus-per-node in the end
};

constexpr std::string_view kOneMemoryOption = "--mem, --mem-per-cpu and --mem-per-gpu are mutually exclusive";

template <class Count>
Result<Count> positive_count(std::string_view text) {
  constexpr Count kMost = std::numeric_limits<Count>::max() - 2;  // the last two are NO_VAL and INFINITE
  if (const Count count = as_number<Count>(text).value_or(0); count != 0 && count <= kMost) return count;
  return fail(Errc::einval, "expected a number from 1 to {}", kMost);
}

Result<std::uint64_t> size_in_mib(std::string_view text) {
  const auto number = take_number<std::uint32_t>(text);
  for (const auto& [unit, kib] : {std::pair<std::string_view, std::uint64_t>{"", 1 << 10},
                                  {"k", 1},
                                  {"m", 1 << 10},
                                  {"g", 1 << 20},
                                  {"t", 1 << 30}})
    if (number && (same_word(text, unit) || same_word(text, std::string(unit) + "b")))
      return (*number * kib + 1023) / 1024;
  return fail(Errc::einval, "expected a size such as 500M or 16G");
}

template <auto field>
Result<void> set_text(PartialJob& job, std::string_view value) {
  job.*field = std::string(value);
  return {};
}

template <auto field, std::uint64_t flag = 0>
Result<void> set_count(PartialJob& job, std::string_view value) {
  FLURM_TRY(job.*field, positive_count<std::remove_reference_t<decltype(job.*field)>>(value));
  job.bitflags |= flag;
  return {};
}

template <auto field>
Result<void> set_minutes(PartialJob& job, std::string_view value) {
  FLURM_TRY(job.*field, conf::parse_time_min(value));
  if (job.*field == 0) job.*field = kInfinite32;
  return {};
}

template <std::uint64_t per_cpu>
Result<void> set_memory(PartialJob& job, std::string_view value) {
  FLURM_TRY(const std::uint64_t mib, size_in_mib(value));
  if (job.mem_per_tres || (job.pn_min_memory != kNoVal64 && (job.pn_min_memory & model::kMemoryPerCpu) != per_cpu))
    return fail(Errc::einval, "{}", kOneMemoryOption);
  job.pn_min_memory = mib | per_cpu;
  return {};
}

void add_gres(std::optional<std::string>& list, std::string_view prefix, std::string_view names) {
  for (const std::string_view name : split_names(names))
    list = fmt::format("{}{}{}", list ? *list + "," : "", prefix, name);
}

template <auto field>
Result<void> set_gpus(PartialJob& job, std::string_view value) {
  (job.*field).reset();
  add_gres(job.*field, "gres:gpu:", value);
  return {};
}

Result<void> set_gres(PartialJob& job, std::string_view value) {
  job.gres.reset();
  if (!same_word(value, "none")) job.gres = value;
  return {};
}

Result<void> set_memory_per_gpu(PartialJob& job, std::string_view value) {
  FLURM_TRY(const std::uint64_t mib, size_in_mib(value));
  if (job.pn_min_memory != kNoVal64) return fail(Errc::einval, "{}", kOneMemoryOption);
  job.mem_per_tres = fmt::format("gres:gpu:{}", mib);
  return {};
}

Result<void> set_tmp_disk(PartialJob& job, std::string_view value) {
  FLURM_TRY(const std::uint64_t mib, size_in_mib(value));
  job.pn_min_tmp_disk = static_cast<std::uint32_t>(std::min<std::uint64_t>(mib, kNoVal32 - 1));
  return {};
}

Result<void> set_nodes(PartialJob& job, std::string_view value) {
  const std::size_t dash = value.find('-');
  FLURM_TRY(job.min_nodes, positive_count<std::uint32_t>(value.substr(0, dash)));
  FLURM_TRY(job.max_nodes, positive_count<std::uint32_t>(dash == value.npos ? value : value.substr(dash + 1)));
  if (job.max_nodes < job.min_nodes) return fail(Errc::einval, "the maximum is below the minimum");
  return {};
}

Result<void> set_exclusive(PartialJob& job, std::string_view value) {
  static constexpr conf::Word kKinds[] = {{"user", 2}, {"mcs", 3}, {"topo", 4}};
  FLURM_TRY(const std::uint64_t kind, value.empty() ? Result<std::uint64_t>(0) : conf::parse_word(value, kKinds));
  job.shared = static_cast<std::uint16_t>(kind);
  return {};
}

template <auto field, auto value>
Result<void> set_constant(PartialJob& job, std::string_view) {
  job.*field = value;
  return {};
}

template <std::uint64_t flag>
Result<void> set_flag(PartialJob& job, std::string_view) {
  job.bitflags |= flag;
  return {};
}

Result<void> set_nice(PartialJob& job, std::string_view value) {
  constexpr std::int32_t kDefault = 100, kMost = kNiceOffset - 3;
  const auto nice = value.empty() ? kDefault : as_number<std::int32_t>(value);
  if (!nice || *nice > kMost || *nice < -kMost) return fail(Errc::einval, "expected a number from -{0} to {0}", kMost);
  job.nice = kNiceOffset + static_cast<std::uint32_t>(*nice);
  return {};
}

/// "now", or such as "now+90" and "now+2hours". Errors: not_supported for the other forms, which depend on the client's
/// time zone.
template <auto field>
Result<void> set_moment(PartialJob& job, std::string_view value) {
  if (value != "now" && !value.starts_with("now+")) return fail(Errc::not_supported);
  value = value == "now" ? "0" : value.substr(value.find('+') + 1);
  const auto count = take_number<std::uint32_t>(value);
  if (value.ends_with('s')) value.remove_suffix(1);
  for (const auto& [unit, seconds] : {std::pair<std::string_view, std::int64_t>{"", 1},
                                      {"second", 1},
                                      {"minute", 60},
                                      {"hour", 3600},
                                      {"day", 24 * 3600},
                                      {"week", 7 * 24 * 3600}}) {
    if (!count || !same_word(value, unit)) continue;
    job.*field = job.now + (*count * seconds);
    return {};
  }
  return fail(Errc::not_supported);
}

struct SbatchOption {  // NOLINT(clang-analyzer-optin.performance.Padding): in the order of the table
  std::string_view name;
  char letter = 0;
  Result<void> (*set)(PartialJob&, std::string_view) = nullptr;  // null: it makes no difference
  bool needs_value = true;
};

constexpr SbatchOption kSbatchOptions[] = {
    {"account", 'A', set_text<&JobDesc::account>},
    {"array", 'a', set_text<&JobDesc::array_inx>},
    {"begin", 'b', set_moment<&JobDesc::begin_time>},
    {"comment", 0, set_text<&JobDesc::comment>},
    {"constraint", 'C', set_text<&JobDesc::features>},
    {"contiguous", 0, set_constant<&JobDesc::contiguous, 1>, false},
    {"cores-per-socket", 0, set_count<&JobDesc::cores_per_socket>},
    {"cpus-per-gpu", 0, set_gpus<&JobDesc::cpus_per_tres>},
    {"cpus-per-task", 'c', set_count<&JobDesc::cpus_per_task, model::job_bit::cpus_set>},
    {"deadline", 0, set_moment<&JobDesc::deadline>},
    {"dependency", 'd', set_text<&JobDesc::dependency>},
    {"exclude", 'x', set_text<&JobDesc::exc_nodes>},
    {"exclusive", 0, set_exclusive, false},
    {"extra", 0, set_text<&JobDesc::extra>},
    {"gpus", 'G', set_gpus<&JobDesc::tres_per_job>},
    {"gpus-per-node", 0, set_gpus<&JobDesc::tres_per_node>},
    {"gpus-per-socket", 0, set_gpus<&JobDesc::tres_per_socket>},
    {"gpus-per-task", 0, set_gpus<&JobDesc::tres_per_task>},
    {"gres", 0, set_gres},
    {"hold", 'H', set_constant<&JobDesc::priority, 0>, false},
    {"job-name", 'J', set_text<&JobDesc::name>},
    {"licenses", 'L', set_text<&JobDesc::licenses>},
    {"mail-user", 0, set_text<&JobDesc::mail_user>},
    {"mcs-label", 0, set_text<&JobDesc::mcs_label>},
    {"mem", 0, set_memory<0>},
    {"mem-per-cpu", 0, set_memory<model::kMemoryPerCpu>},
    {"mem-per-gpu", 0, set_memory_per_gpu},
    {"mincpus", 0, set_count<&JobDesc::pn_min_cpus>},
    {"nice", 0, set_nice, false},
    {"no-requeue", 0, set_constant<&JobDesc::requeue, 0>, false},
    {"nodelist", 'w', set_text<&JobDesc::req_nodes>},
    {"nodes", 'N', set_nodes},
    {"ntasks", 'n', set_count<&JobDesc::num_tasks, model::job_bit::ntasks_set>},
    {"ntasks-per-core", 0, set_count<&JobDesc::ntasks_per_core>},
    {"ntasks-per-gpu", 0, set_count<&JobDesc::ntasks_per_tres>},
    {"ntasks-per-node", 0, set_count<&JobDesc::ntasks_per_node>},
    {"ntasks-per-socket", 0, set_count<&JobDesc::ntasks_per_socket>},
    {"output", 'o', set_text<&JobDesc::std_out>},
    {"overcommit", 'O', set_constant<&JobDesc::overcommit, 1>, false},
    {"oversubscribe", 's', set_constant<&JobDesc::shared, job_shared::ok>, false},
    {"partition", 'p', set_text<&JobDesc::partition>},
    {"prefer", 0, set_text<&JobDesc::prefer>},
    {"qos", 'q', set_text<&JobDesc::qos>},
    {"reboot", 0, set_constant<&JobDesc::reboot, 1>, false},
    {"requeue", 0, set_constant<&JobDesc::requeue, 1>, false},
    {"reservation", 0, set_text<&JobDesc::reservation>},
    {"sockets-per-node", 0, set_count<&JobDesc::sockets_per_node>},
    {"threads-per-core", 0, set_count<&JobDesc::threads_per_core>},
    {"time", 't', set_minutes<&JobDesc::time_limit>},
    {"time-min", 0, set_minutes<&JobDesc::time_min>},
    {"tmp", 0, set_tmp_disk},
    {"use-min-nodes", 0, set_flag<model::job_bit::use_min_nodes>, false},
    {"wckey", 0, set_text<&JobDesc::wckey>},
    {"chdir", 'D'},
    {"error", 'e'},
    {"export"},
    {"input", 'i'},
    {"mail-type"},
    {"open-mode"},
    {"signal"},
    {"wrap"},
    {"parsable", 0, nullptr, false},
};

/// "--name=value", "--name value", "-nvalue" or "-n value".
Result<void> read_sbatch_words(const std::vector<std::string>& words, PartialJob& job,
                               std::vector<std::string>& ignored) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view word = words[i];
    if (word == ":" || word == "hetjob") return fail(Errc::einval, "heterogeneous jobs are not supported here");
    if (word.size() < 2 || word[0] != '-')
      return fail(Errc::einval, "'{}' is neither an option nor a readable file that begins with #!", word);
    const bool is_long = word[1] == '-';
    const std::string_view name = word.substr(0, is_long ? word.find('=') : 2);
    const SbatchOption* option = is_long ? std::ranges::find(kSbatchOptions, name.substr(2), &SbatchOption::name)
                                         : std::ranges::find(kSbatchOptions, name[1], &SbatchOption::letter);
    const bool is_known = option != std::end(kSbatchOptions), has_next = i + 1 < words.size();
    std::string_view value = word.substr(std::min(name.size() + (is_long ? 1 : 0), word.size()));
    if (word == name && (is_known ? option->needs_value : has_next && !words[i + 1].starts_with('-'))) {
      if (!has_next) return fail(Errc::einval, "{} needs a value", name);
      value = words[++i];
    }
    const Result<void> set = !is_known     ? fail(Errc::not_supported)
                             : option->set ? option->set(job, value)
                                           : Result<void>();
    if (!set && set.error().code != Errc::not_supported)
      return fail(Errc::einval, "{} {}: {}", name, value, set.error().text);
    if (!set && std::ranges::count(ignored, name) == 0) ignored.emplace_back(name);
  }
  return {};
}

/// What sbatch derives before it sends a request. Source: slurm 26.05 src/sbatch/opt.c, src/common/slurm_opt.c.
void derive_counts(JobDesc& job) {
  if (job.min_nodes == kNoVal32 && job.req_nodes)
    if (const auto named = HostSet::parse(*job.req_nodes); named && !named->empty())
      job.min_nodes = static_cast<std::uint32_t>(named->names().size());
  const bool has_fixed_nodes =
      job.min_nodes != kNoVal32 && (job.max_nodes == kNoVal32 || job.max_nodes == job.min_nodes);
  if (has_fixed_nodes && job.num_tasks == kNoVal32 && job.ntasks_per_node == kNoVal16)
    for (const std::uint16_t factor : {job.sockets_per_node, job.cores_per_socket, job.threads_per_core}) {
      if (factor == kNoVal16) continue;
      job.num_tasks = model::count32(job.num_tasks == kNoVal32 ? job.min_nodes : job.num_tasks, factor);
      job.bitflags |= model::job_bit::ntasks_set;
    }
  const std::uint64_t per_task = job.cpus_per_task == kNoVal16 ? 1 : job.cpus_per_task;
  const std::uint64_t per_node = job.ntasks_per_node == kNoVal16 ? 1 : job.ntasks_per_node;
  const std::uint64_t nodes = job.min_nodes == kNoVal32 ? 1 : job.min_nodes;
  const std::uint64_t tasks = job.num_tasks == kNoVal32 ? nodes * per_node : job.num_tasks;
  if (job.max_nodes != kNoVal32) job.max_nodes = std::min(job.max_nodes, job.num_tasks);
  if (tasks < nodes) job.min_nodes = job.max_nodes = job.num_tasks;
  const bool counts_one_task =
      job.num_tasks == kNoVal32 && job.min_nodes != kNoVal32 && !has_fixed_nodes;  // of a range
  const std::uint64_t cpus = job.overcommit == 1 ? std::min(nodes, tasks) : (counts_one_task ? 1 : tasks) * per_task;
  job.min_cpus = static_cast<std::uint32_t>(std::min<std::uint64_t>(cpus, kNoVal32 - 1));
  if (job.cpus_per_task != kNoVal16 && (job.pn_min_cpus == kNoVal16 || job.pn_min_cpus < job.cpus_per_task))
    job.pn_min_cpus = job.cpus_per_task;
}

}  // namespace

Result<SbatchOptions> parse_sbatch_options(std::string_view text, TimeS now) {
  constexpr std::size_t kBytesMax = 16 << 10;
  constexpr std::string_view kPrefix = "#SBATCH";
  if (text.size() > kBytesMax) return fail(Errc::einval, "the options are longer than {} bytes", kBytesMax);
  SbatchOptions out;
  PartialJob job;
  job.now = now;
  std::string script = "#!/bin/sh\n";
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    for (const std::string_view other : {"#PBS", "#BSUB"})
      if (line.starts_with(other) && std::ranges::count(out.ignored, other) == 0) out.ignored.emplace_back(other);
    if (line.starts_with(kPrefix) || line.starts_with("#FLURM")) script.append(line) += '\n';
    FLURM_TRY(const auto words, conf::directive_words(line.substr(line.starts_with(kPrefix) ? kPrefix.size() : 0)));
    FLURM_TRY_VOID(read_sbatch_words(words, job, out.ignored));
  }
  if (job.gres) add_gres(job.tres_per_node, "gres:", *job.gres);
  job.script = std::move(script);
  derive_counts(job);
  out.job = static_cast<const JobDesc&>(job);
  return out;
}

}  // namespace flurm::ctld
