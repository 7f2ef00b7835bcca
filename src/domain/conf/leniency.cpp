// conf/leniency.cpp — see leniency.hpp.
#include "conf/leniency.hpp"

#include <algorithm>

#include "conf/records.hpp"
#include "conf/slurm_keys.hpp"

namespace flurm::conf {
namespace {

/// A number that the key does not allow becomes `instead`, if it lies between `low` and `high`.
struct Reset {
  std::string_view key;
  std::uint64_t low, high;
  std::string_view instead;
};
constexpr Reset kResets[] = {
    {"Boards", 0, 0, "1"},
    {"CoresPerSocket", 0, 0, "1"},
    {"CPUs", 0, 0, "1"},
    {"HealthCheckTimeout", 0, 0, "60"},
    {"JobFileAppend", 2, kInfinite16, "1"},
    {"JobRequeue", 2, kInfinite16, "1"},
    {"MaxArraySize", 4000002, kInfinite32, "4000001"},
    {"MaxJobId", 67108864, kInfinite32, "67108863"},
    {"MinJobAge", 0, 1, "2"},
    {"Procs", 0, 0, "1"},
    {"RealMemory", 0, 0, "1"},
    {"ReturnToService", 3, kInfinite16, "0"},
    {"SchedulerTimeSlice", 0, 4, "30"},
    {"SlurmctldDebug", 10, kInfinite16, "9"},
    {"SlurmctldSyslogDebug", 10, kInfinite16, "9"},
    {"SlurmdDebug", 10, kInfinite16, "9"},
    {"SlurmdSyslogDebug", 10, kInfinite16, "9"},
    {"Sockets", 0, 0, "1"},
    {"SocketsPerBoard", 0, 0, "1"},
    {"ThreadsPerCore", 0, 0, "1"},
    {"TreeWidth", 0, 0, "50"},
    {"Weight", kInfinite32, kInfinite32, "4294967294"},
};

/// Slurm goes on without a bad value of these keys, and so may a node that has running jobs.
constexpr std::string_view kIgnoredIfBad[] = {"CpuBind",    "CpuFreqDef",    "CpuFreqGovernors",
                                              "GpuFreqDef", "KeepAliveTime", "SchedulerAuth"};
/// A bad word in these lists is left out. PrivateData is not among them: a typo there would publish what is private.
constexpr std::string_view kWordsIgnoredIfBad[] = {"AccountingStoreFlags", "DebugFlags", "HealthCheckNodeState",
                                                   "LogTimeFormat", "PriorityFlags"};

/// No rule depends on these.
constexpr std::string_view kHarmlessIfBad[] = {"DebugFlags", "FastSchedule", "LogTimeFormat", "SchedulerAuth"};

/// Two keys that set the same thing; their order in the file does not matter.
struct Rivals {
  std::string_view winner, loser;
};
constexpr Rivals kRivals[] = {
    {"BcastParameters", "SbcastParameters"},
    {"CPUs", "Procs"},
    {"CredType", "CryptoType"},
    {"DefMemPerNode", "DefMemPerCPU"},
    {"Feature", "Features"},
    {"MaxMemPerNode", "MaxMemPerCPU"},
    {"OverSubscribe", "Shared"},
    {"Priority", "PriorityJobFactor"},
    {"Priority", "PriorityTier"},
};

bool is_among(std::string_view key, std::span<const std::string_view> names) {
  return std::ranges::any_of(names, [&](std::string_view name) { return same_word(name, key); });
}

template <class Given>
bool loses(const Pair& pair, const Given& given, const Report& report) {
  const auto* rivals = std::ranges::find_if(
      kRivals, [&](const Rivals& each) { return same_word(each.loser, pair.key) && given(each.winner); });
  if (rivals == std::end(kRivals)) return false;
  report.warning(rivals->loser, fmt::format("is ignored because {} is set", rivals->winner));
  return true;
}

void reset_value(Pair& pair, std::string_view instead, const Report& report) {
  report.warning(pair.key, fmt::format("'{}' is out of range; using {}", pair.value, instead));
  pair.value = instead;
}

void reset_range(Pair& pair, const Report& report) {
  for (const Reset& reset : kResets) {
    if (!same_word(reset.key, pair.key)) continue;
    const auto number = parse_number(pair.value, 0, kInfinite32, kInfinite32);
    if (number && *number >= reset.low && *number <= reset.high) reset_value(pair, reset.instead, report);
  }
  constexpr std::string_view kShares[] = {"OverSubscribe", "Shared"}, kWithNobody[] = {"YES:0", "YES:1", "FORCE:0"};
  if (is_among(pair.key, kShares) && is_among(pair.value, kWithNobody)) reset_value(pair, "NO", report);
}

/// Gives whether anything is left of the pair.
template <class T>
bool correct_pair(std::span<const Key<T>> keys, Pair& pair, const Report& report) {
  reset_range(pair, report);
  const Key<T>* key = find_key(keys, pair.key);
  if (key == nullptr) return true;
  const auto good = [&](std::string_view value) {
    T scratch;
    const Result<void> read = apply(*key, value, scratch);
    if (!read && is_among(key->name, kHarmlessIfBad))
      report.warning(key->name, "ignored: " + read.error().text);
    else if (!read)
      report.critical(key->name, read.error().text);
    return read.has_value();
  };
  if (is_among(key->name, kIgnoredIfBad) || (key->name == "FastSchedule" && pair.value == "1") ||
      (key->name == "OverTimeLimit" && std::is_same_v<T, PartitionDef>))
    return good(pair.value);
  if (!is_among(key->name, kWordsIgnoredIfBad)) return true;
  std::string kept;
  for (const std::string_view word : split_list(pair.value))
    if (good(word)) kept += fmt::format("{}{}", kept.empty() ? "" : ",", word);
  pair.value = kept;
  return !kept.empty();
}

template <class T>
void correct_record(std::span<const Key<T>> keys, Line& line, const Report& report) {
  std::set<std::string> names;
  for (const Pair& pair : line.pairs) names.insert(lower(pair.key));
  const auto given = [&](std::string_view key) { return names.contains(lower(key)); };
  std::vector<Pair> kept{line.pairs.front()};
  for (Pair& pair : std::span(line.pairs).subspan(1))
    if (!loses(pair, given, report) && correct_pair(keys, pair, report)) kept.push_back(std::move(pair));
  line.pairs = std::move(kept);
}

}  // namespace

void correct_as_slurm(std::vector<Line>& lines, std::vector<Diagnostic>& out) {
  std::set<std::string> names;
  for (const Line& line : lines) names.insert(lower(line.pairs.front().key));
  const auto given = [&](std::string_view key) { return names.contains(lower(key)); };
  for (Line& line : lines) {
    const Report report{out, line.file, line.number};
    Pair& first = line.pairs.front();
    if (same_word(first.key, "NodeName"))
      correct_record(node_keys(), line, report);
    else if (same_word(first.key, "PartitionName"))
      correct_record(partition_keys(), line, report);
    else if (line.pairs.size() == 1 && (loses(first, given, report) || !correct_pair(slurm_keys(), first, report)))
      line.pairs.clear();
  }
  std::erase_if(lines, [](const Line& line) { return line.pairs.empty(); });
}

}  // namespace flurm::conf
