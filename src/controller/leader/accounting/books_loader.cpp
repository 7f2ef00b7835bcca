// leader/accounting/books_loader.cpp — see books_loader.hpp. What is asked for: slurm 22.05 src/common/assoc_mgr.c.
#include "leader/accounting/books_loader.hpp"

#include "acct/fields.hpp"
#include "acct_wire/received.hpp"
#include "codec/pack.hpp"
#include "io/await.hpp"
#include "io/worker.hpp"
#include "translate/partition_qos.hpp"
#include "wire/msg/dbd_jobs.hpp"
#include "wire/msg/dbd_messages.hpp"

namespace flurm::ctld {
namespace {

using wire::MsgType;

/// News that others overtake are read again, against what they left; so often at most.
constexpr int kTriesMax = 20;

state::PutBooks command_of(acct::News news) {
  state::PutBooks command;
  command.records = std::move(news.records);
  command.assocs_gone = std::move(news.assocs_gone);
  command.qos_gone = std::move(news.qos_gone);
  command.wckeys_gone = std::move(news.wckeys_gone);
  command.resources_gone = std::move(news.resources_gone);
  command.users_gone = std::move(news.users_gone);
  command.accounts_gone = std::move(news.accounts_gone);
  command.assocs_unused = std::move(news.assocs_unused);
  command.qos_unused = std::move(news.qos_unused);
  for (const auto& [id, raw] : news.qos_raw_usage) command.qos_raw_usage.push_back({id, raw});
  return command;
}

/// Calls `put` for each row of `fresh` that `known` lacks or has otherwise, and lists the keys that `fresh` lacks.
template <class Key, class T, class Put>
void compare_rows(const acct::Table<Key, T>& known, const acct::Table<Key, T>& fresh, std::vector<Key>& gone,
                  const Put& put) {
  for (const auto& [key, row] : fresh.rows())
    if (const T* old = known.find(key); !old || !(*old == *row)) put(key, row);
  for (const auto& [key, row] : known.rows())
    if (!fresh.find(key)) gone.push_back(key);
}

state::PutBooks difference(const acct::Books& known, const acct::Books& fresh) {
  state::PutBooks command;
  acct::Books& changed = command.records;
  const auto into = [](auto& table) { return [&table](const auto& key, const auto& row) { table.share(key, row); }; };
  compare_rows(known.accounts, fresh.accounts, command.accounts_gone, into(changed.accounts));
  compare_rows(known.users, fresh.users, command.users_gone, into(changed.users));
  compare_rows(known.qos, fresh.qos, command.qos_gone, into(changed.qos));
  compare_rows(known.tres, fresh.tres, command.tres_gone, into(changed.tres));
  compare_rows(known.wckeys, fresh.wckeys, command.wckeys_gone, into(changed.wckeys));
  compare_rows(known.resources, fresh.resources, command.resources_gone, into(changed.resources));
  compare_rows(known.assocs(), fresh.assocs(), command.assocs_gone,
               [&changed](std::uint32_t, const auto& row) { changed.share_assoc(row); });
  return command;
}

/// The list of an answer. Errors: unexpected_msg, and what the daemon refuses with.
template <class List>
Result<List> list_of(Result<rpc::Response> response) {
  if (!response) return std::unexpected(response.error());
  if (response->is<List>()) return response->as<List>();
  FLURM_TRY(const wire::PersistRc rc, accounting_rc(*response));
  return fail(static_cast<Errc>(rc.rc), "accounting daemon error: {}", rc.comment);
}

}  // namespace

BooksLoader::BooksLoader(ControllerContext& context, AccountingLink& link, Scheduler& scheduler)
    : context_(context), link_(link), scheduler_(scheduler) {
  link_.on_connected([this] { return load(); });
}

void BooksLoader::start() {
  if (link_.guest()) io::spawn(reload());
}

void BooksLoader::stop() {
  ++leadership_epoch_;
  pauses_.end();
}

/// The daemon sends its news to slurmctld alone while that runs.
io::Task<> BooksLoader::reload() {
  constexpr std::uint64_t kReloadMs = 15'000;
  for (const std::uint64_t epoch = leadership_epoch_; epoch == leadership_epoch_;) {
    co_await pauses_.rest(kReloadMs);
    if (epoch != leadership_epoch_ || !link_.connected()) continue;
    // slurmdbd keeps a guest's transaction open, in which the books stay as they were when it began.
    auto committing = link_.ask(MsgType::DBD_FINI, wire::DbdFini{.commit = 1});
    std::ignore = co_await committing;
    const Result<void> loaded = co_await load();
    if (!loaded) log(Level::warn, "accounting.books_not_loaded", {{"error", loaded.error().text}});
  }
}

io::Task<Result<void>> BooksLoader::repair() {
  // With CommitDelay, slurmdbd would answer from a transaction that began before the latest updates.
  FLURM_AWAIT_VOID(link_.ask(MsgType::DBD_FINI, wire::DbdFini{.commit = 1}));
  co_return co_await load(true);
}

io::Task<Result<acct::Books>> BooksLoader::ask() {
  const std::string cluster = context_.config->cluster_name;
  acct::Books books;

  wire::TresCond tres_cond;
  auto asking_tres = link_.ask(MsgType::DBD_GET_TRES, tres_cond);
  auto tres = list_of<wire::TresList>(co_await asking_tres);
  if (!tres) co_return std::unexpected(tres.error());
  for (const wire::TresRec& rec : tres->list) books.tres.set(rec.id, acct::received(rec));

  auto asking_qos = link_.ask(MsgType::DBD_GET_QOS, wire::QosCond{});
  auto qos = list_of<wire::QosList>(co_await asking_qos);
  if (!qos) co_return std::unexpected(qos.error());
  for (const wire::QosRec& rec : qos->list) books.qos.set(rec.id, acct::received(rec));

  wire::UserCond user_cond;
  user_cond.with_coords = true;
  auto asking_users = link_.ask(MsgType::DBD_GET_USERS, user_cond);
  auto users = list_of<wire::UserList>(co_await asking_users);
  if (!users) co_return std::unexpected(users.error());
  for (const wire::UserRec& rec : users->list) books.users.set(rec.name, acct::received(rec));

  wire::AssocCond assoc_cond;
  assoc_cond.cluster_list = {cluster};
  Result<rpc::Response> assocs = co_await link_.ask(MsgType::DBD_GET_ASSOCS, assoc_cond);
  auto reading = io::on_worker(context_.loop, [&books, &assocs, &users]() -> Result<void> {
    FLURM_TRY(const wire::AssocList told, list_of<wire::AssocList>(std::move(assocs)));
    for (const wire::AssocRec& rec : told.list) books.set_assoc(acct::received(rec));
    for (const wire::UserRec& rec : users->list) acct::receive_coordinator(books, rec);
    return {};
  });
  const Result<void> read = co_await reading;
  if (!read) co_return std::unexpected(read.error());

  wire::WckeyCond wckey_cond;
  wckey_cond.cluster_list = {cluster};
  auto asking_wckeys = link_.ask(MsgType::DBD_GET_WCKEYS, wckey_cond);
  auto wckeys = list_of<wire::WckeyList>(co_await asking_wckeys);
  if (!wckeys) co_return std::unexpected(wckeys.error());
  for (const wire::WckeyRec& rec : wckeys->list) books.wckeys.set(rec.id, acct::received(rec));

  wire::ResCond res_cond;
  res_cond.cluster_list = {cluster};
  res_cond.flags = wire::flag_wish::not_set;
  res_cond.with_clusters = 1;
  auto asking_resources = link_.ask(MsgType::DBD_GET_RES, res_cond);
  auto resources = list_of<wire::ResList>(co_await asking_resources);
  if (!resources) co_return std::unexpected(resources.error());
  for (const wire::ResRec& rec : resources->list) books.resources.set(rec.id, acct::received(rec));
  co_return books;
}

/// News that come while the lists are on their way may be older or younger than these: then it asks again.
io::Task<Result<void>> BooksLoader::load(bool is_repair) {
  for (int tries = 0; tries < kTriesMax; ++tries) {
    const auto before = context_.replica.snapshot();
    auto books = co_await ask();
    if (!books) co_return std::unexpected(books.error());
    if (is_repair && books->assocs().size() == 0) co_return Result<void>();  // the cluster has just been deleted
    // Slurm's controller does not start with this. One that has ever had a QOS or a job may be needed, and goes on.
    // books_version does not tell: the update about the new cluster's associations can arrive before the first load.
    if (before->books->qos.size() == 0 && before->next_job_id == 1 && !link_.guest() && context_.give_up &&
        context_.config->accounting_storage_enforce & enforce_flag::qos)
      if (Result<void> known = check_partition_qos(*context_.config, *books); !known) {
        context_.give_up(known.error());
        co_return known;
      }
    auto comparing = io::on_worker(context_.loop, [fresh = *books, before] {
      return codec::pack(fresh, before->format) == codec::pack(*before->books, before->format);
    });
    const bool same = co_await comparing;
    if (same && before->books_version != 0 && !before->database.is_replacement) co_return Result<void>();
    const std::size_t assocs = books->assocs().size();
    state::PutBooks command{.whole = true, .records = std::move(*books)};
    if (is_repair) {
      auto reducing =
          io::on_worker(context_.loop, [&command, before] { return difference(*before->books, command.records); });
      state::PutBooks reduced = co_await reducing;
      command = std::move(reduced);
    }
    command.made_for = before->books_version;
    FLURM_AWAIT(const auto reply, context_.replica.propose(std::move(command)));
    if (reply.code == Errc::outdated) continue;
    log(Level::info, "accounting.books", {{"associations", assocs}});
    scheduler_.request();
    co_return Result<void>();
  }
  co_return fail(Errc::timed_out, "association data kept changing while it was being loaded");
}

io::Task<Result<Errc>> take_accounting_news(ControllerContext& c, const wire::AccountingUpdate& update) {
  for (int tries = 0; tries < kTriesMax; ++tries) {
    const auto before = c.replica.snapshot();
    auto reading = io::on_worker(c.loop, [books = before->books, &update, config = c.config] {
      return acct::read_update(*books, update, config->cluster_name);
    });
    acct::News news = co_await reading;
    if (news.empty()) co_return Errc::success;
    state::PutBooks command = command_of(std::move(news));
    command.made_for = before->books_version;
    FLURM_AWAIT(const auto reply, c.replica.propose(std::move(command)));
    if (reply.code != Errc::outdated) co_return reply.code;
  }
  co_return Errc::error;
}

}  // namespace flurm::ctld
