// workload/accounts.cpp — see accounts.hpp.
#include "workload/accounts.hpp"

#include <fmt/ranges.h>
#include <algorithm>
#include <array>

#include "acct/edit.hpp"
#include "workload/limits.hpp"

namespace flurm::workload {
namespace {

/// A spreadsheet may have columns of its own. One that begins like a limit is kept, and is an error if it is misspelt.
Record without_own_columns(Record record) {
  constexpr std::array<std::string_view, 16> kBeginnings{"acc", "clu", "def", "fai", "fla", "gra", "grp", "lim",
                                                         "max", "min", "par", "pre", "pri", "qos", "sha", "us"};
  std::erase_if(record, [&](const auto& field) {
    return field.first != "name" &&
           std::ranges::none_of(kBeginnings, [&](std::string_view each) { return field.first.starts_with(each); });
  });
  return record;
}

template <class Entity>
Result<void> set_fields(acct::Books& books, Entity& entity, const Record& record) {
  constexpr std::size_t kNamesMax = 10'000;
  static const std::vector<std::string_view> kWithoutEffect = split_names(
      "adminlevel,classification,comment,coordinator,defaultwckey,descr,description,id,organization,wckeys");
  for (const auto& [key, value] : record) {
    if (std::ranges::count(kWithoutEffect, key) != 0) continue;
    if (const auto done = set_field(books, entity, key, value); !done)
      return fail(Errc::einval, "{}: {}", key, done.error().text);
    if (books.qos.size() + books.tres.size() > kNamesMax)
      return fail(Errc::einval, "more than {} QOS and TRES", kNamesMax);
  }
  return {};
}

}  // namespace

Accounts::Accounts(const conf::Config& config) : cluster_(config.cluster_name), books_(acct::founding_books({})) {
  acct::Cluster cluster;
  cluster.name = cluster_;
  acct::add_cluster(books_, cluster, {}, {});
  for (const std::string_view name : conf::split_list(config.accounting_storage_tres)) tres_id(books_, name);
  for (const conf::PartitionDef& partition : config.partitions)
    if (!partition.qos.empty()) qos_id(books_, partition.qos);
}

Result<void> Accounts::read(std::string_view text) {
  constexpr std::string_view kAssocColumns[] = {"account", "user"};
  constexpr std::string_view kQosColumns[] = {"name",    "priority",  "flags",     "preempt",
                                              "maxwall", "maxjobspu", "maxtrespu", "grptres"};
  if (auto table = Table::open(text, kAssocColumns)) {
    if (std::ranges::count(table->columns(), "parentname") == 0)
      return fail(Errc::einval,
                  "the ParentName column is missing. Use 'sacctmgr dump', or:\n  sacctmgr -P show assoc format={}",
                  kAssocFormat);
    return table->for_each_record([&](Record record) { return put_assoc(without_own_columns(std::move(record))); });
  }
  if (auto table = Table::open(text, kQosColumns))
    return table->for_each_record([&](Record record) { return put_qos(without_own_columns(std::move(record))); });
  return read_dump(text);
}

Result<void> Accounts::read_dump(std::string_view text) {
  std::string parent;
  return for_each_dump_line(text, [&](DumpLine line) { return put_dump_line(std::move(line), parent); });
}

Result<void> Accounts::put_dump_line(DumpLine line, std::string& parent) {
  auto& [number, kind, name, record] = line;
  std::erase_if(record, [](const auto& field) { return field.second.empty(); });
  if (kind == "parent") {
    parent = name;
    return {};
  }
  if (kind == "qos")
    record["name"] = name;
  else if (kind == "cluster")
    record["account"] = "root";
  else if (kind == "account")
    record.insert({{"account", name}, {"parentname", parent}});
  else if (kind == "user")
    record.insert({{"account", parent.empty() ? "root" : parent}, {"user", name}});
  else
    return fail(Errc::einval, "expected a line of 'sacctmgr dump', or the header of 'sacctmgr -P show qos'");
  return kind == "qos" ? put_qos(std::move(record)) : put_assoc(std::move(record));
}

Result<void> Accounts::put_assoc(Record record) {
  if (const std::string cluster = take_value(record, "cluster"); !cluster.empty() && !same_word(cluster, cluster_))
    return {};
  acct::Assoc assoc;
  assoc.cluster = cluster_;
  assoc.account = conf::lower(take_value(record, "account"));
  assoc.user = conf::lower(take_value(record, "user"));
  assoc.partition = take_value(record, "partition");
  const std::string parent = conf::lower(take_value(record, "parentname"));
  assoc.is_default = same_word(take_value(record, "defaultaccount"), assoc.account);
  record.erase("flags");
  FLURM_TRY_VOID(set_fields(books_, assoc, record));
  const acct::Assoc* old = books_.find_assoc(cluster_, assoc.account, assoc.user, assoc.partition);
  if (!old) {
    const std::string& above = assoc.user.empty() ? parent : assoc.account;
    FLURM_TRY_VOID(acct::add_assoc(books_, assoc, above.empty() ? "root" : above, 0, {}));
    return {};
  }
  acct::number_as(books_, assoc, old);
  assoc.parent_id = old->parent_id;
  if (assoc.parent_id == 0 && assoc.qos.empty()) assoc.qos = old->qos;
  books_.set_assoc(assoc);
  const acct::Assoc* above = books_.assocs().find(assoc.parent_id);
  if (!assoc.user.empty() || parent.empty() || !above || above->account == parent) return {};
  return acct::move_account(books_, assoc.id, parent, {});
}

Result<void> Accounts::put_qos(Record record) {
  acct::Qos qos;
  qos.name = conf::lower(take_value(record, "name"));
  if (qos.name.empty()) return fail(Errc::einval, "the QOS has no name");
  qos.id = qos_id(books_, qos.name);
  FLURM_TRY_VOID(set_fields(books_, qos, record));
  if (acct::preemption_loop(books_, qos.id, qos.preempt))
    return fail(Errc::einval, "QOS {} would preempt itself", qos.name);
  defined_qos_.insert(qos.id);
  books_.qos.set(qos.id, qos);
  return {};
}

const acct::Assoc& Accounts::assoc_of(const Request& request) {
  const std::string user = conf::lower(request.user);
  acct::ensure_default(books_, cluster_, user, {});
  const acct::Assoc* usual = books_.default_assoc(cluster_, user);
  acct::Assoc assoc;
  assoc.cluster = cluster_;
  assoc.account = request.account.empty() ? (usual ? usual->account : "root") : request.account;
  if (const acct::Assoc* known = books_.user_assoc(cluster_, assoc.account, user)) return *known;
  std::ignore = acct::add_assoc(books_, assoc, "root", 0, {});
  assoc.user = user;
  assoc.is_default = usual == nullptr;
  return **acct::add_assoc(books_, assoc, assoc.account, 0, {});
}

acct::Books Accounts::finish(const std::vector<Job>& jobs, Notes& notes) && {
  const std::uint32_t first_added = books_.next_assoc_id;
  std::map<std::uint32_t, std::set<std::uint32_t>> added;  // with the QOS that their jobs use
  for (const Job& job : jobs) {
    const acct::Assoc& assoc = assoc_of(job.request);
    for (const std::string_view name :
         split_names(job.request.qos.empty() ? std::string_view("normal") : job.request.qos)) {
      const std::uint32_t qos = qos_id(books_, name);
      if (assoc.id >= first_added || assoc.user == "root") added[assoc.id].insert(qos);
    }
  }
  acct::Books result = books_;
  for (const auto& [id, own] : books_.assocs().rows()) {
    acct::Assoc assoc = books_.effective(*own);
    if (const auto used = added.find(id); used != added.end()) {
      used->second.insert(assoc.qos.begin(), assoc.qos.end());
      assoc.qos.assign(used->second.begin(), used->second.end());
    }
    result.set_assoc(std::move(assoc));
  }
  if (books_.next_assoc_id != first_added)
    notes.push_back(
        fmt::format("Associations that --accounts does not define ({}) have one share and no limits of their own.",
                    books_.next_assoc_id - first_added));
  std::vector<std::string_view> undefined;
  for (const auto& [id, qos] : books_.qos.rows())
    if (!defined_qos_.contains(id)) undefined.emplace_back(qos->name);
  if (!undefined.empty())
    notes.push_back(fmt::format(
        "QOS that --accounts does not define have no priority or limits: {}. Add the output of 'sacctmgr -P show qos'.",
        fmt::join(undefined, ", ")));
  return result;
}

}  // namespace flurm::workload
