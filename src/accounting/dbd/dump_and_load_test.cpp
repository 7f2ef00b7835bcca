// `sacctmgr dump` followed by `sacctmgr load` changes nothing. This models the client's requests, but not the text of
// its file; tests/e2e/accounting/test_dump_and_load.py has the real client.
// Source: slurm 26.05 src/sacctmgr/cluster_functions.c sacctmgr_dump_cluster(), file_functions.c.
#include <map>
#include <random>
#include <set>

#include "dbd/session_fixture.hpp"

namespace flurm::dbd::test {
namespace {

using wire::AssocRec;
using wire::QosRec;

constexpr std::array kAssocCounts{&AssocRec::shares_raw,      &AssocRec::grp_jobs,        &AssocRec::grp_jobs_accrue,
                                  &AssocRec::grp_submit_jobs, &AssocRec::grp_wall,        &AssocRec::max_jobs,
                                  &AssocRec::max_jobs_accrue, &AssocRec::max_submit_jobs, &AssocRec::max_wall_pj,
                                  &AssocRec::min_prio_thresh, &AssocRec::priority};
constexpr std::array kAssocAmounts{&AssocRec::grp_tres,         &AssocRec::grp_tres_mins, &AssocRec::grp_tres_run_mins,
                                   &AssocRec::max_tres_pj,      &AssocRec::max_tres_pn,   &AssocRec::max_tres_mins_pj,
                                   &AssocRec::max_tres_run_mins};
constexpr std::array kQosCounts{&QosRec::grace_time,         &QosRec::grp_jobs,    &QosRec::grp_submit_jobs,
                                &QosRec::grp_wall,           &QosRec::max_jobs_pa, &QosRec::max_jobs_pu,
                                &QosRec::max_submit_jobs_pu, &QosRec::max_wall_pj, &QosRec::priority};
constexpr std::array kQosAmounts{&QosRec::grp_tres, &QosRec::grp_tres_mins, &QosRec::max_tres_pj, &QosRec::max_tres_pu,
                                 &QosRec::min_tres_pj};

wire::UserCond users_named(Names names) { return {.assoc_cond = {.user_list = std::move(names)}}; }

/// What the file says of an association.
AssocRec line_of(const AssocRec& assoc) {
  AssocRec line{.acct = assoc.acct, .cluster = assoc.cluster, .partition = assoc.partition, .user = assoc.user};
  if (assoc.user.empty()) line.parent_acct = assoc.parent_acct;
  if (!assoc.user.empty()) line.comment = assoc.comment;
  if (assoc.def_qos_id != 0 && assoc.def_qos_id < kNoVal32) line.def_qos_id = assoc.def_qos_id;
  for (const auto count : kAssocCounts) line.*count = std::min(assoc.*count, kNoVal32);
  for (const auto amount : kAssocAmounts) line.*amount = assoc.*amount;
  if (assoc.qos_list && !assoc.qos_list->empty()) line.qos_list = assoc.qos_list;
  return line;
}

/// Fills cluster "c" with random entities, and then changes some. Invalid requests are simply rejected.
class RandomEntities : public SessionFixture {
 protected:
  void fill(std::uint64_t seed, bool with_wckeys) {
    chance_.seed(seed);
    accounts_ = {"root"};
    for (int id = 2; id <= 4; ++id) add_qos(id);
    send(DBD_MODIFY_ASSOCS, wire::ModifyAssocs{{{.acct_list = {"root"}}, some_limits()}});
    for (int number = 0; number < 5; ++number) add_account(fmt::format("a{}", number));
    for (int count = 0; count < 8; ++count) add_user(with_wckeys);
    for (int count = 0; count < 8; ++count) change_something();
  }

 private:
  std::uint32_t below(std::size_t limit) { return static_cast<std::uint32_t>(chance_() % limit); }
  std::string one_of(const Names& names) { return names[below(names.size())]; }
  std::string some_account() { return fmt::format("a{}", below(5)); }
  std::string some_user() { return fmt::format("u{}", below(4)); }

  void draw_limits(auto& record, const auto& counts, const auto& amounts) {
    for (const auto count : counts)
      if (below(5) == 0) record.*count = below(6) == 0 ? kInfinite32 : below(20);
    for (const auto amount : amounts)
      if (below(5) == 0) record.*amount = one_of({"1=0", "1=16", "1=8,2=2048", "4=3"});
  }
  AssocRec some_limits() {
    AssocRec limits;
    draw_limits(limits, kAssocCounts, kAssocAmounts);
    const std::vector<Names> lists{{"1"}, {"1", "2", "3"}, {"+3"}, {"-2"}, {"+4", "-3"}};
    if (below(3) == 0) limits.qos_list = lists[below(lists.size())];
    if (below(6) == 0) limits.def_qos_id = 1;
    return limits;
  }
  void add_qos(int id) {
    QosRec qos{.description = "text", .flags = below(256), .name = fmt::format("q{}", id)};
    draw_limits(qos, kQosCounts, kQosAmounts);
    if (below(3) == 0) qos.preempt_list = Names{std::to_string(id - 1)};
    add<wire::QosList>(DBD_ADD_QOS, qos);
  }
  void add_account(const std::string& name) {
    wire::AddAccountsCond request{{.acct_list = {name}, .assoc = some_limits()},
                                  {.description = "about " + name, .organization = one_of({"arts", "science"})}};
    request.cond.assoc.parent_acct = one_of(accounts_);
    ok(DBD_ADD_ACCOUNTS_COND, request);
    accounts_.push_back(name);
  }
  void add_user(bool with_wckeys) {
    wire::AddUsersCond request{{.acct_list = {one_of(accounts_)}, .assoc = some_limits(), .user_list = {some_user()}},
                               {.admin_level = static_cast<std::uint16_t>(below(4))}};
    if (below(4) == 0) request.cond.partition_list = {one_of({"debug", "long"})};
    if (below(4) == 0) request.cond.assoc.comment = "note";
    if (with_wckeys && below(2) == 0) request.cond.wckey_list = {one_of({"red", "blue"}), "green"};
    send(DBD_ADD_USERS_COND, request);
  }
  void change_something() {
    const wire::AssocCond account{.acct_list = {some_account()}};
    const wire::UserCond user = users_named({some_user()});
    const std::uint32_t kind = below(12);
    if (kind < 2)
      send(DBD_MODIFY_ASSOCS, wire::ModifyAssocs{{account, {.parent_acct = one_of(accounts_)}}});
    else if (kind < 6)
      send(DBD_MODIFY_ASSOCS, wire::ModifyAssocs{{kind < 4 ? account : user.assoc_cond, some_limits()}});
    else if (kind < 8)
      send(DBD_MODIFY_USERS, wire::ModifyUsers{{user, {.default_acct = some_account()}}});
    else if (kind == 8)
      send(DBD_REMOVE_USERS, user);
    else if (kind == 9)
      send(DBD_REMOVE_QOS, wire::QosCond{.name_list = {one_of({"q2", "q3", "q4"})}});
    else if (!assocs(user.assoc_cond).empty())
      ok(DBD_ADD_ACCOUNT_COORDS, wire::AcctCoord{account.acct_list, user});
  }

  std::mt19937_64 chance_;
  Names accounts_;
};

class DumpHistory : public RandomEntities {
 public:
  void run(std::uint64_t seed) {
    // A client sees its own changes. They are never committed, so each seed starts from the same database.
    session.emplace(common, Actor{.name = "root", .super = true, .version = wire::v26_05}, "c", wire::v26_05,
                    "localhost", 0);
    // A plain `clean` loses wckeys with any daemon: sacctmgr lists them before it deletes them with the cluster.
    const bool cleans_all = seed % 2 == 0;
    fill(seed, cleans_all);
    const std::string before = shown();
    const Dump file = dump();
    load(file);
    ASSERT_EQ(shown(), before) << "after load";
    clean(file, cleans_all);
    load(file);
    ASSERT_EQ(shown(), before) << (cleans_all ? "after load clean=account,user" : "after load clean");
  }

 private:
  struct Dump {
    std::vector<QosRec> qos;
    std::vector<AssocRec> lines;  // each after that of its parent
    std::map<std::string, wire::AccountRec> accounts;
    std::map<std::string, wire::UserRec> users;
  };

  Dump dump() {
    const wire::AssocCond own{.cluster_list = {"c"}, .with_raw_qos = true, .without_parent_limits = true};
    const wire::UserCond users{.assoc_cond = own, .with_assocs = true, .with_coords = true, .with_wckeys = true};
    Dump file{.qos = ask<wire::QosList>(DBD_GET_QOS, wire::QosCond{}).list};
    for (const AssocRec& each : assocs(own)) file.lines.push_back(line_of(each));
    const auto accounts = ask<wire::AccountList>(DBD_GET_ACCOUNTS, wire::AccountCond{});
    for (const auto& each : accounts.list)
      if (each.name != "root") file.accounts[each.name] = each;
    const auto found = ask<wire::UserList>(DBD_GET_USERS, users);
    for (const auto& each : found.list) file.users[each.name] = each;
    return file;
  }

  void clean(const Dump& file, bool cleans_all) {
    ok(DBD_REMOVE_CLUSTERS, wire::ClusterCond{.cluster_list = {"c"}});
    EXPECT_TRUE(assocs({}).empty());
    if (!cleans_all) return;
    ok(DBD_REMOVE_ACCOUNTS, wire::AccountCond{});
    Names names;
    for (const auto& [name, user] : file.users)
      if (name != "root") names.push_back(name);
    ok(DBD_REMOVE_USERS, users_named(names));
  }

  /// sacctmgr sends the whole line if any field differs.
  void load_qos(QosRec line) {
    for (const auto count : kQosCounts) line.*count = std::min(line.*count, kNoVal32);
    ok(DBD_MODIFY_QOS, wire::ModifyQos{{{.name_list = {line.name}}, line}});
  }
  void load_cluster(const AssocRec& line) {
    const auto clusters = ask<wire::ClusterList>(DBD_GET_CLUSTERS, wire::ClusterCond{}).list;
    if (clusters.empty())
      add<wire::ClusterList>(DBD_ADD_CLUSTERS, {.fed_state = kNoVal32, .name = "c", .root_assoc = line});
    else
      EXPECT_TRUE(line_of(clusters[0].root_assoc) == line) << "sacctmgr would modify the cluster";
  }
  /// Coordinators and wckeys are sent while the file is read, before the user and the accounts exist.
  wire::UserRec prepare_user(const wire::UserRec& dumped) {
    wire::UserRec user{.admin_level = dumped.admin_level,
                       .default_acct = dumped.default_acct,
                       .default_wckey = dumped.default_wckey,
                       .name = dumped.name};
    wire::AcctCoord coordinated{.cond = users_named({user.name})};
    for (const wire::CoordRec& each : dumped.coord_accts) {
      if (each.direct == 0) continue;
      user.coord_accts.push_back(each);
      coordinated.acct_list.push_back(each.name);
    }
    if (!user.coord_accts.empty()) ok(DBD_ADD_ACCOUNT_COORDS, coordinated);
    for (const wire::WckeyRec& each : dumped.wckey_list)
      user.wckey_list.push_back({.cluster = "c",
                                 .is_def = static_cast<std::uint16_t>(each.name == user.default_wckey),
                                 .name = each.name,
                                 .user = user.name});
    if (!user.wckey_list.empty()) ok(DBD_ADD_WCKEYS, wire::WckeyList{{user.wckey_list}});
    return user;
  }
  void load(const Dump& file) {
    for (const QosRec& line : file.qos) load_qos(line);
    load_cluster(file.lines.at(0));
    const Dump current = dump();
    wire::AccountList accounts;
    for (const auto& [name, account] : file.accounts)
      if (!current.accounts.contains(name)) accounts.list.push_back(account);
    wire::UserList users;
    for (const auto& [name, user] : file.users)
      if (!current.users.contains(name)) users.list.push_back(prepare_user(user));
    wire::AssocList of_accounts, of_users;
    for (AssocRec line : file.lines) {
      if (std::ranges::count(current.lines, line) != 0) continue;
      if (!line.user.empty() && file.users.at(line.user).default_acct == line.acct) line.is_def = 1;
      (line.user.empty() ? of_accounts : of_users).list.push_back(std::move(line));
    }
    if (!accounts.list.empty()) ok(DBD_ADD_ACCOUNTS, accounts);
    if (!of_accounts.list.empty()) ok(DBD_ADD_ASSOCS, of_accounts);
    if (!users.list.empty()) ok(DBD_ADD_USERS, users);
    if (!of_users.list.empty()) ok(DBD_ADD_ASSOCS, of_users);
  }

  static std::string limits_text(const auto& record, const auto& counts, const auto& amounts) {
    std::string text;
    for (const auto count : counts) text += record.*count >= kNoVal32 ? "|" : "|" + std::to_string(record.*count);
    for (const auto amount : amounts) text += "|" + record.*amount;
    return text;
  }
  static std::string assoc_text(const AssocRec& a) {
    Names qos = a.qos_list.value_or(Names());
    std::ranges::sort(qos);
    return fmt::format("{}/{}/{}/{} qos={}:{} {} {}", a.parent_acct, a.acct, a.user, a.partition, a.def_qos_id,
                       fmt::join(qos, ","), a.comment.value_or(""), limits_text(a, kAssocCounts, kAssocAmounts));
  }
  /// All but IDs and order, with both own and inherited limits.
  std::string shown() {
    const Dump file = dump();
    std::multiset<std::string> rows;
    for (const AssocRec& each : file.lines) rows.insert("own " + assoc_text(each));
    for (const AssocRec& each : assocs({})) rows.insert("effective " + assoc_text(each));
    for (const QosRec& qos : file.qos)
      rows.insert(fmt::format("qos {} {} {} {} {} {}", qos.name, qos.flags, qos.preempt_bitstr.count(),
                              qos.preempt_mode, qos.usage_factor, limits_text(qos, kQosCounts, kQosAmounts)));
    for (const auto& [name, each] : file.accounts)
      rows.insert(fmt::format("account {} {} {}", name, each.description.value_or(""), each.organization.value_or("")));
    for (const auto& [name, user] : file.users) {
      rows.insert(
          fmt::format("user {} {} {} {}", name, user.admin_level, user.default_acct.value_or(""), user.default_wckey));
      for (const auto& each : user.coord_accts)
        rows.insert(fmt::format("coord {} {} {}", name, each.name, each.direct));
      for (const auto& each : user.wckey_list) rows.insert(fmt::format("wckey {} {}", name, each.name));
    }
    return fmt::format("{}", fmt::join(rows, "\n"));
  }
};

TEST(DumpAndLoad, ChangeNothing) { run_seeds<DumpHistory>(200); }

}  // namespace
}  // namespace flurm::dbd::test
