// conf/typos_test.cpp — misspells each key and option of the support table, and garbles each value. Every result must
// be an error, or be listed here as harmless.
#include <gtest/gtest.h>

#include <map>
#include <regex>
#include <set>

#include "conf/flurm_conf.hpp"
#include "conf/node_files.hpp"
#include "conf/other_conf.hpp"
#include "conf/plugin_files.hpp"
#include "conf/resources_conf.hpp"
#include "conf/slurm_keys.hpp"
#include "conf/support.hpp"
#include "conf/topology.hpp"
#include "fmt/ranges.h"

namespace flurm::conf {
namespace {

struct Harmless {
  std::string_view reason, settings;
};

/// For both kinds of typo. "Key:*" stands for all options of a key, and "*End" for all names with that end.
constexpr Harmless kHarmlessTypos[] = {
    {"they only change what is logged", "DebugFlags,DebugFlags:*,LogTimeFormat"},
};

/// Besides these, a value is harmless if the support table says that its setting has no effect.
constexpr Harmless kHarmlessValues[] = {
    {"the path of a program, which path_check looks up on the host",
     "*log,*Slurmctld,*Prog,*Program,*Script,Helper,PowerAction,JobCompLoc"},
    {"another path, or a command line",
     "*File,*Files,*Dir,*DirBase,*Path,Dirs,StorageLoc,StateSaveLocation,TmpFS,PlugStackConfig,CgroupMountpoint,"
     "AuthInfo,"
     "socket,jwks,jwt_key,StorageParameters:*,RunTimeCreate,RunTimeDelete,RunTimeKill,RunTimeQuery,RunTimeRun,"
     "RunTimeStart"},
    {"a host, or a list of nodes that need not exist yet",
     "*Host,*Addr,*Nodes,NodeHostname,BackupController,ControlMachine,Controllers,SlurmAddress,HttpUrl,MailDomain"},
    {"a name that only the name service or accounting knows",
     "*User,*Users,*Groups,*Accounts,*Qos,AllowUserBoot,DefaultQOSList,WaivedSettings"},
    {"a name, a secret or a text that the site chooses",
     "*Name,*Pass,*Exclude,Cookie,NodeSet,Feature,Features,GresTypes,Type,Licenses,Reason,Topology,resource,topic,"
     "topic_job_start,userclaimfield,Directive,MutuallyExclusive,DisableHooks,PMIxEnv,SysfsInterfaces,options,"
     "ProfileInfluxDBDatabase,ProfileInfluxDBRTPolicy,HttpProxyUserHeader,jwks_audience,jwks_issuer"},
};

constexpr std::string_view kSlurmConf =
    "ClusterName=c\nSlurmctldHost=h\nNodeName=n[1-4] CPUs=4 RealMemory=100\nPartitionName=p Nodes=ALL\n"
    "SelectType=select/cons_tres\nPriorityType=priority/multifactor\nGresTypes=gpu\nTaskPlugin=task/cgroup\n"
    "AccountingStorageType=accounting_storage/slurmdbd\nJobAcctGatherType=jobacct_gather/linux\nJobCompLoc=/log\n"
    "JobCompType=jobcomp/filetxt\n"
    "PrologFlags=Contain\nMCSPlugin=mcs/user\nSlurmSchedLogFile=/log\n";

/// What a file needs besides the setting under test.
const std::map<std::string_view, std::string_view> kBases = {
    {"slurm.conf", kSlurmConf},
    {"slurmdbd.conf", "StorageType=accounting_storage/sqlite\n"},
    {"oci.conf", "RunTimeRun=run\n"},
    {"acct_gather.conf",
     "ProfileHDF5Dir=/p\nProfileInfluxDBHost=h\nProfileInfluxDBDatabase=d\nProfileInfluxDBUser=u\n"},
    {"topology.conf", "SwitchName=s1 Nodes=n1\nBlockName=b1 Nodes=n1\n"},
};

/// What can stand before a key on its line: by file, or by the key that begins a record.
const std::multimap<std::string_view, std::string_view> kLineStarts = {
    {"NodeName", "NodeName=m RealMemory=100 "},
    {"PartitionName", "PartitionName=q "},
    {"DownNodes", "DownNodes=n1 "},
    {"NodeSet", "NodeSet=s "},
    {"PowerAction", "PowerAction=a Location=slurmd Program=/x "},
    {"gres.conf", "Name=gpu "},
    {"gres.conf", "Name=gpu NodeName=n1 "},
    {"helpers.conf", "Feature=f "},
    {"topology.conf", "SwitchName=s2 "},
};

/// Valid values that neither the usual ones nor the tables give, with the lines that they need.
const std::map<std::string_view, std::string_view> kSamples = {
    {"AccountingStorageTRES", "=gres/gpu"},
    {"AcctGatherInfinibandType", "=acct_gather_infiniband/ofed"},
    {"AuthType", "=auth/munge"},
    {"Autobind", "=cores"},
    {"BackfillOrder", "=shortest"},
    {"BadNodes", "=max=1"},
    {"CgroupPlugin", "=cgroup/v2"},
    {"CgroupSlice", "=a.slice"},
    {"ControlMachine", "=h"},
    {"CpuBind", "=core"},
    {"CpuFreqDef", "=Performance"},
    {"CpuFreqGovernors", "=Performance"},
    {"DbdBackupHost", "=h\nStorageType=accounting_storage/mysql"},
    {"CpuSpecList", "=0,1 CPUs=4"},
    {"Gres", "=gpu:a:1"},
    {"Parameters", "=allow_ecores"},
    {"EnableExtraControllers", "=io"},
    {"AuthAltParameters", "=max_token_lifespan=1"},
    {"group", "\nMCSParameters=enforced:staff"},
    {"node_reg_mem_percent", "=90"},
    {"SwitchParameters", "=imex_channel_count=1"},
    {"DisableIPv4", ",EnableIPv6"},
    {"EnergyIPMIPowerSensors", "=Node=1"},
    {"Exclusive", "=NODE"},
    {"Flags", "=rebootless"},
    {"GpuFreqDef", "=low"},
    {"HttpRead", "=token"},
    {"HttpTls", "=prefer"},
    {"HttpUrl", "=http://h"},
    {"IdleGpus", "=warn=10"},
    {"JobSubmitGresForm", "=auto"},
    {"JobSubmitLuaVersion", "=5.4"},
    {"LinkTls", "=no"},
    {"Location", "=slurmd"},
    {"LogTimeFormat", "=short"},
    {"MultipleFiles", "=/x[1-2]"},
    {"Name", "=gpu"},
    {"NodeCheck", "=\"program=/x max=1\""},
    {"NodeName", "=m"},
    {"OverSubscribe", "=FORCE:2"},
    {"PMIxEnv", "=A=1"},
    {"PowerAction", "=a Location=slurmd Program=/x"},
    {"PowerSaveBeginTime", "=1:00"},
    {"PowerSaveEndTime", "=1:00"},
    {"PreemptMode", "=OFF"},
    {"PriorityWeightTRES", "=cpu=1"},
    {"PrivateData", "=jobs"},
    {"ProfileHDF5Default", "=Task"},
    {"ProfileInfluxDBDefault", "=Task"},
    {"ProfileInfluxDBExtraTags", "=uid"},
    {"PropagateResourceLimits", "=ALL"},
    {"RetryDefault", "=--retry=1"},
    {"RetryMax", "=--retry=1"},
    {"SSL_CERT", "=/x,SSL_CA=/x"},
    {"SSL_KEY", "=/x,SSL_CA=/x"},
    {"SelectTypeParameters", "=CR_Core"},
    {"CR_Memory", "\nSelectType=select/linear"},
    {"CR_CORE_DEFAULT_DIST_BLOCK", ",CR_Core"},
    {"CR_LLN", ",CR_Core"},
    {"CR_NO_DIST_TOPO_BLOCK", ",CR_Core"},
    {"CR_ONE_TASK_PER_CORE", ",CR_Core"},
    {"CR_Pack_Nodes", ",CR_Core"},
    {"LL_SHARED_GRES", ",CR_Core"},
    {"MULTIPLE_SHARING_GRES_PJ", ",CR_Core"},
    {"ShardPlacement", "=pack"},
    {"State", "=DOWN"},
    {"StorageType", "=accounting_storage/sqlite"},
    {"SuspendExcStates", "=DOWN"},
    {"Switches", "=s1"},
    {"TRESBillingWeights", "=cpu=1"},
    {"TaskPlugin", "=task/cgroup"},
    {"bf_hetjob_prio", "=min"},
    {"cred_expire", "=10"},
    {"jobs_per_user_per_hour", "=1\nJobSubmitPlugins=throttle"},
    {"jwks", "=/x,jwks_issuer=i,jwks_audience=a"},
    {"max_dbd_msg_action", "=exit"},
    {"throttle", "\nSchedulerParameters=jobs_per_user_per_hour=1"},
};

/// Each has every key of its file.
const std::map<std::string_view, std::string> kYamlFiles = {
    {"resources.yaml", R"(- resource: power
  mode: MODE_3
  topology: t
  variables:
    - name: full
      value: 10
  layers:
    - nodes: n1
      count: 20
      base:
        - {name: idle, value: 1}
)"},
    {"namespace.yaml", R"(defaults:
  auto_base_path: true
  base_path: /b
  clone_ns_epilog: /x
  clone_ns_epilog_wait: 5
  clone_ns_flags: CLONE_NEWNS,CLONE_NEWPID,CLONE_NEWUSER
  clone_ns_script: /x
  clone_ns_script_wait: 5
  dirs: /tmp
  disable_bpf_token: true
  init_script: /x
  shared: true
  user_ns_script: /x
node_confs:
  - nodes: n1
    options:
      dir_confs:
        - path: /tmp
          tmpfs: true
          options: nosuid
          base_path: /c
)"},
    {"topology.yaml", R"(- topology: a
  cluster_default: true
  tree:
    switches:
      - switch: s1
        nodes: n1
      - switch: s2
        children: s1
- topology: b
  block:
    block_sizes: 1
    blocks:
      - {block: b1, nodes: n1}
- topology: c
  flat:
    alpha_step_rank: true
- topology: d
  ring:
    rings:
      - {ring: r, nodes: n1}
- topology: e
  torus3d:
    toruses:
      - name: t
        dims:
          x: 1
          y: 1
          z: 1
        regions:
          - {anchor: {x: 0, y: 0, z: 0}, dims: {x: 1, y: 1, z: 1}, nodes: n1}
        placements:
          - {dims: {x: 1, y: 1, z: 1}, anchor_seed: {x: 0, y: 0, z: 0}, anchor_spacing: {x: 1, y: 1, z: 1}}
)"},
};

using Errors = std::set<std::string>;
using Parser = std::function<Errors(std::string_view kind, const std::string& text)>;

/// Reads a file as `flurm config check` does.
Errors real_parser(std::string_view kind, const std::string& text) {
  static const Config kConfig = [] {
    std::vector<Diagnostic> none;
    Config config = parse_slurm_conf(kSlurmConf, "slurm.conf", {}, none).value();
    config.topology_plugin = "topology/block";
    return config;
  }();
  const std::string file(kind);
  const IncludeText read = [&](const std::string& path) -> Result<std::string> { return path == file ? text : ""; };
  std::vector<Diagnostic> out;
  if (kind == "slurm.conf") {
    std::ignore = parse_slurm_conf(text, file, read, out);
  } else if (kind == "slurmdbd.conf") {
    std::ignore = parse_slurmdbd_conf(text, file, read, out);
  } else if (kind == "flurm.conf") {
    std::ignore = parse_flurm_conf(text, file, read, {}, out);
  } else if (std::ranges::count(kNodeFiles, kind) != 0) {
    check_node_file(kind, file, read, kind == "acct_gather.conf" ? nullptr : &kConfig, out);
  } else {
    if (kind == "helpers.conf") parse_helpers_conf(text, file, read, out);
    if (kind == "burst_buffer.conf") parse_burst_buffer_conf(text, file, read, out);
    if (kind == "resources.yaml") parse_resources_conf(text, kConfig, {out, file});
    if (kind.starts_with("topology."))
      if (const auto made = read_topologies(kConfig, kind == "topology.yaml" ? &text : nullptr, &text, out); !made)
        Report{out, file}.error("", made.error().text);
    check_file_support(kind, file, read, out);
  }
  Errors errors;
  for (const Diagnostic& each : out)
    if (each.severity == Severity::error) errors.insert(to_string(each));
  return errors;
}

/// A letter is dropped, doubled, or swapped with its neighbour. None of the results is another setting.
std::vector<std::string> misspellings(const Setting& row) {
  const std::string& name = row.name;
  std::string swapped = name;
  if (name.size() > 1) std::swap(swapped[name.size() / 2], swapped[name.size() / 2 - 1]);
  std::vector<std::string> all{name.substr(0, name.size() - 1), name + name.back(), swapped};
  std::erase_if(all, [&](const std::string& each) { return each.empty() || find_setting(row.file, row.within, each); });
  return all;
}

/// With their '='; "" for an option without a value.
std::vector<std::string> candidate_values(const Setting& row) {
  std::vector<std::string> values{"=1", "=20000", "=/x", "=yes", "=n1", "=p", "=1-0", "=20000-20010"};
  if (!row.within.empty()) values.insert(values.begin(), "");
  if (const auto sample = kSamples.find(row.name); sample != kSamples.end())
    values.emplace(values.begin(), sample->second);
  if (!row.within.empty()) return values;
  if (const Key<Config>* key = row.file == "slurm.conf" ? find_key(slurm_keys(), row.name) : nullptr)
    for (const auto words : {key->words, key->choices})
      for (const Word& word : words) values.push_back(fmt::format("={}", word.name));
  if (has_options(row.file, row.name) && !kLineStarts.contains(row.name)) {
    if (row.name.contains("Param")) values.resize(kSamples.count(row.name));
    for (const Setting& option : all_settings())
      if (option.file == row.file && option.within == row.name) values.push_back("=" + option.name);
  }
  return values;
}

class Typos {
 public:
  Typos(Parser parser, const std::function<bool(const Setting&)>& wanted) : parser_(std::move(parser)) {
    for (const Setting& row : all_settings())
      if (row.name != "*" && wanted(row)) row.file.ends_with(".yaml") ? try_yaml(row) : try_lines(row);
  }

  std::vector<std::string> accepted;  ///< typos that are neither errors nor harmless
  std::vector<std::string> untested;  ///< settings without a valid value to begin with
  std::set<std::string_view> needed;  ///< entries of the harmless lists
  std::size_t tried = 0;

 private:
  bool is_listed(std::span<const Harmless> list, const Setting& row) {
    const bool is_option = !row.within.empty();
    for (const Harmless& group : list)
      for (const std::string_view entry : split_list(group.settings))
        if (same_word(entry, row.name) ||
            (entry.starts_with('*') && lower(row.name).ends_with(lower(entry.substr(1)))) ||
            (is_option && entry == fmt::format("{}:*", row.within))) {
          needed.insert(entry);
          return true;
        }
    return false;
  }

  void expect_error(const Setting& row, const Errors& before, const std::string& text, const std::string& shown,
                    bool is_value) {
    ++tried;
    if (!std::ranges::includes(before, parser_(row.file, text))) return;
    if (!is_listed(kHarmlessTypos, row) && !(is_value && is_listed(kHarmlessValues, row)))
      accepted.push_back(fmt::format("{}: {}", row.file, shown));
  }

  /// The text before the name of the setting.
  static std::vector<std::string> beginnings(const Setting& row) {
    std::vector<std::string> all;
    const auto [first, last] = kLineStarts.equal_range(row.within.empty() ? row.file : row.within);
    if (row.within.empty()) all.emplace_back();
    for (auto each = first; each != last; ++each) all.emplace_back(each->second);
    if (row.within.empty() || first != last) return all;
    std::string start = fmt::format("{}{}=", row.file == "gres.conf" ? "Name=gpu NodeName=n1 " : "", row.within);
    if (const Key<Config>* key = row.file == "slurm.conf" ? find_key(slurm_keys(), row.within) : nullptr;
        key && !key->choices.empty())
      start += key->choices.front().name.substr(0, key->choices.front().name.find('/') + 1);
    return {start};
  }

  void try_lines(const Setting& row) {
    // The whole key has no effect, and says so.
    if (const Setting* key = find_setting(row.file, "", row.within); key && key->state > Setting::State::not_needed)
      return;
    std::string base(kBases.contains(row.file) ? kBases.at(row.file) : "");
    // A second list of rules is an error of its own, which would hide a lenient parser.
    if (const std::string key(row.within.empty() ? row.name : row.within); key == "PrologFlags" || key == "TaskPlugin")
      base = std::regex_replace(base, std::regex(key + "=.*\n"), "");
    std::string start = beginnings(row).front(), value = row.within.empty() || start.ends_with(' ') ? "=1" : "";
    bool is_valid = false;
    for (const std::string& each_start : beginnings(row))
      for (const std::string& each_value : candidate_values(row))
        if (!is_valid && parser_(row.file, fmt::format("{}{}{}{}", base, each_start, row.name, each_value)).empty())
          std::tie(start, value, is_valid) = std::tuple(each_start, each_value, true);
    const Errors before = parser_(row.file, base + start + row.name + value);
    for (const std::string& name : misspellings(row)) {
      const std::string line = fmt::format("{}{}{}", start, name, value);
      expect_error(row, before, base + line, line, false);
    }
    if (row.state != Setting::State::supported) return;
    if (!is_valid) return untested.push_back(fmt::format("{}: {}{}", row.file, start, row.name));
    const std::size_t end = std::min(value.find_first_of(",\n"), value.size() - value.ends_with('"'));
    for (const char* garbage : value.empty() || end == 0 ? std::array{"=no", "=0"} : std::array{"q", "m5"}) {
      const std::string line = start + row.name + std::string(value).insert(end, garbage);
      expect_error(row, before, base + line, line, true);
    }
  }

  void try_yaml(const Setting& row) {
    const std::string& text = kYamlFiles.at(row.file);
    ASSERT_EQ(parser_(row.file, text), Errors());
    const std::size_t from = row.within.empty() ? 0 : text.find(row.within);
    const bool is_word = row.within == "clone_ns_flags";
    std::smatch found;
    if (!std::regex_search(text.begin() + static_cast<std::ptrdiff_t>(from), text.end(), found,
                           std::regex(fmt::format("\\b{}{}", row.name, is_word ? "" : ":( [\\w/]+)?"))))
      return untested.push_back(fmt::format("{}: {}", row.file, row.name));
    const std::size_t at = from + static_cast<std::size_t>(found.position());
    for (const std::string& name : misspellings(row))
      expect_error(row, {}, std::string(text).replace(at, row.name.size(), name), name, false);
    if (!is_word && found[1].matched && row.state == Setting::State::supported)
      expect_error(row, {}, std::string(text).insert(at + found.str().size(), "q"), found.str() + "q", true);
  }

  Parser parser_;
};

TEST(Typos, each_is_an_error_or_harmless) {
  const Typos typos(real_parser, [](const Setting&) { return true; });
  EXPECT_TRUE(typos.accepted.empty()) << fmt::format("{}", fmt::join(typos.accepted, "\n"));
  EXPECT_TRUE(typos.untested.empty()) << fmt::format("add to kSamples:\n{}", fmt::join(typos.untested, "\n"));
  for (const auto list : {std::span<const Harmless>(kHarmlessTypos), std::span<const Harmless>(kHarmlessValues)})
    for (const Harmless& group : list)
      for (const std::string_view entry : split_list(group.settings))
        EXPECT_TRUE(typos.needed.contains(entry)) << entry << " is an error now; remove it from the list";
  RecordProperty("typos", static_cast<int>(typos.tried));
}

TEST(Typos, a_parser_that_skips_unknown_keys_is_caught) {
  const Parser lenient = [](std::string_view kind, const std::string& text) {
    Errors errors = real_parser(kind, text);
    std::erase_if(errors, [](const std::string& error) { return error.contains("is unknown"); });
    return errors;
  };
  const Typos typos(lenient, [](const Setting& row) { return row.name == "ConstrainDevices"; });
  EXPECT_EQ(typos.accepted.at(0), "cgroup.conf: ConstrainDevice=1");
}

TEST(Typos, a_parser_that_stops_at_the_first_letter_is_caught) {
  const Parser lenient = [](std::string_view kind, const std::string& text) {
    return real_parser(kind, std::regex_replace(text, std::regex("(max_array_tasks=[0-9]+).*"), "$1"));
  };
  const Typos typos(lenient, [](const Setting& row) { return row.name == "max_array_tasks"; });
  EXPECT_EQ(typos.accepted.at(0), "slurm.conf: SchedulerParameters=max_array_tasks=1q");
}

}  // namespace
}  // namespace flurm::conf
