// auth/users.cpp — getpwuid_r and its kin behind a cache.
#include "auth/users.hpp"

#include <grp.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstring>
#include <set>

namespace flurm::auth {
namespace {

constexpr std::size_t kCacheMax = 100'000;
constexpr unsigned kMissingTtlS = 10;
constexpr std::uint64_t kForever = ~std::uint64_t{0};  // learnt, not asked for

std::uint64_t now_ms() {
  using namespace std::chrono;
  return static_cast<std::uint64_t>(duration_cast<milliseconds>(steady_clock::now().time_since_epoch()).count());
}

/// Several name services report "not there" as one of these; so does one that has not started yet.
bool may_mean_missing(int error) { return error == ENOENT || error == ESRCH || error == EBADF || error == EPERM; }

/// Calls a reentrant look-up with a growing buffer. The look-up returns an errno and sets its result pointer.
/// sure: only a plain "no" counts as one.
template <class Record, class Ask>
Result<Record*> with_buffer(Record& record, std::vector<char>& buffer, Errc missing, const std::string& what, Ask ask,
                            bool sure = false) {
  for (buffer.resize(4096); buffer.size() <= (std::size_t{16} << 20); buffer.resize(buffer.size() * 4)) {
    Record* found = nullptr;
    int error = ask(&record, buffer.data(), buffer.size(), &found);
    if (error == ERANGE) continue;
    if (error == EINTR) continue;
    if (found == nullptr && (error == 0 || (!sure && may_mean_missing(error))))
      return fail(missing, "unknown {}", what);
    if (error != 0) return fail(Errc::io, "cannot look up {}: {}", what, std::strerror(error));
    return found;
  }
  return fail(Errc::io, "cannot look up {}: the entry is too large", what);
}

User user_of(const passwd& record) {
  auto text = [](const char* s) { return std::string(s ? s : ""); };
  return {text(record.pw_name),  record.pw_uid,       record.pw_gid,
          text(record.pw_gecos), text(record.pw_dir), text(record.pw_shell)};
}

Result<User> ask_by_uid(uid_t uid, bool sure = false) {
  passwd record{};
  std::vector<char> buffer;
  FLURM_TRY(passwd * found, with_buffer(
                                record, buffer, Errc::user_id_missing, fmt::format("user with uid {}", uid),
                                [&](auto... args) { return getpwuid_r(uid, args...); }, sure));
  return user_of(*found);
}

Result<User> ask_by_name(const std::string& name, bool sure = false) {
  passwd record{};
  std::vector<char> buffer;
  FLURM_TRY(passwd * found, with_buffer(
                                record, buffer, Errc::user_id_missing, fmt::format("user {}", name),
                                [&](auto... args) { return getpwnam_r(name.c_str(), args...); }, sure));
  return user_of(*found);
}

std::optional<uid_t> number_of(const std::string& name) {
  uid_t uid = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), uid);
  return error == std::errc{} && end == name.data() + name.size() ? std::optional(uid) : std::nullopt;
}

}  // namespace

Result<User> find_user(const std::string& name) {
  Result<User> user = ask_by_name(name, true);
  if (const auto uid = number_of(name); !user && uid) user = ask_by_uid(*uid, true);
  if (!user && user.error().code == Errc::user_id_missing) return fail(Errc::user_id_missing, "unknown user {}", name);
  return user;
}

std::string user_name(uid_t uid) {
  const auto user = ask_by_uid(uid);
  return user ? user->name : std::to_string(uid);
}

User this_user() { return {user_name(geteuid()), geteuid(), getegid()}; }

template <class Key, class T, class Ask>
Result<T> Users::look_up(std::map<Key, Remembered<T>>& cache, const Key& key, Ask ask) {
  {
    std::lock_guard lock(mutex_);
    auto it = cache.find(key);
    if (it != cache.end() && it->second.until_ms > now_ms()) return it->second.answer;
  }
  Result<T> answer = ask();
  if (!answer && answer.error().code == Errc::io) return answer;  // a failure says nothing to remember
  std::lock_guard lock(mutex_);
  if (cache.size() >= kCacheMax) cache.clear();
  unsigned ttl_s = answer ? ttl_s_ : std::min(ttl_s_, kMissingTtlS);
  cache.insert_or_assign(key, Remembered<T>{answer, now_ms() + std::uint64_t{ttl_s} * 1000});
  return answer;
}

Result<User> Users::by_uid(uid_t uid) {
  return look_up(by_uid_, uid, [&] { return ask_by_uid(uid); });
}

Result<User> Users::by_name(const std::string& name) {
  return look_up(by_name_, name, [&] { return ask_by_name(name); });
}

Result<std::vector<gid_t>> Users::groups_of(const User& user) {
  return look_up(groups_, user.uid, [&]() -> Result<std::vector<gid_t>> {
    std::vector<gid_t> groups(64);
    int count = static_cast<int>(groups.size());
    while (getgrouplist(user.name.c_str(), user.gid, groups.data(), &count) < 0) {
      if (count > 65536 || static_cast<std::size_t>(count) <= groups.size()) {
        return fail(Errc::io, "cannot look up the groups of {}", user.name);
      }
      groups.resize(static_cast<std::size_t>(count));
    }
    groups.resize(static_cast<std::size_t>(count));
    std::sort(groups.begin(), groups.end());
    groups.erase(std::unique(groups.begin(), groups.end()), groups.end());
    std::erase(groups, user.gid);
    groups.insert(groups.begin(), user.gid);
    return groups;
  });
}

Result<std::string> Users::group_name(gid_t gid) {
  return look_up(group_names_, gid, [&]() -> Result<std::string> {
    group record{};
    std::vector<char> buffer;
    FLURM_TRY(group * found, with_buffer(record, buffer, Errc::group_id_missing, fmt::format("group with gid {}", gid),
                                         [&](auto... args) { return getgrgid_r(gid, args...); }));
    return std::string(found->gr_name);
  });
}

Result<std::vector<std::string>> Users::group_names_of(const User& user) {
  FLURM_TRY(const std::vector<gid_t> groups, groups_of(user));
  std::vector<std::string> names;
  for (const gid_t gid : groups)
    if (auto name = group_name(gid)) names.push_back(std::move(*name));
  return names;
}

Result<gid_t> Users::group_id(const std::string& name) {
  return look_up(group_ids_, name, [&]() -> Result<gid_t> {
    group record{};
    std::vector<char> buffer;
    FLURM_TRY(group * found, with_buffer(record, buffer, Errc::group_id_missing, fmt::format("group {}", name),
                                         [&](auto... args) { return getgrnam_r(name.c_str(), args...); }));
    return found->gr_gid;
  });
}

Result<User> Users::by_name_or_number(const std::string& name) {
  auto user = by_name(name);
  const auto uid = number_of(name);
  return user || !uid ? user : by_uid(*uid);
}

std::vector<uid_t> Users::members_of(const std::string& groups) {
  std::set<uid_t> members;
  for (std::size_t at = 0; at < groups.size();) {
    const std::size_t comma = std::min(groups.find(',', at), groups.size());
    const std::string name = groups.substr(at, comma - at);
    at = comma + 1;
    group record{};
    std::vector<char> buffer;
    const auto found = with_buffer(record, buffer, Errc::group_id_missing, fmt::format("group {}", name),
                                   [&](auto... args) { return getgrnam_r(name.c_str(), args...); });
    if (!found) continue;
    const gid_t gid = (*found)->gr_gid;
    for (char** member = (*found)->gr_mem; member && *member; ++member)
      if (const auto user = by_name(*member)) members.insert(user->uid);
    static std::mutex walk;  // getpwent() has one place in the list for the whole process
    std::lock_guard lock(walk);
    setpwent();
    while (const passwd* user = getpwent())
      if (user->pw_gid == gid) members.insert(user->pw_uid);
    endpwent();
  }
  return {members.begin(), members.end()};
}

std::optional<User> Users::cached_by_name(const std::string& name) const {
  std::lock_guard lock(mutex_);
  auto it = by_name_.find(name);
  if (it == by_name_.end() || !it->second.answer) return std::nullopt;
  return *it->second.answer;
}

std::optional<User> Users::cached_by_uid(uid_t uid) const {
  std::lock_guard lock(mutex_);
  auto it = by_uid_.find(uid);
  if (it == by_uid_.end() || !it->second.answer) return std::nullopt;
  return *it->second.answer;
}

std::optional<std::string> Users::cached_group_name(gid_t gid) const {
  std::lock_guard lock(mutex_);
  auto it = group_names_.find(gid);
  if (it == group_names_.end() || !it->second.answer) return std::nullopt;
  return *it->second.answer;
}

bool Users::has_current_groups(uid_t uid) const {
  if (!cached_groups_of(uid)) return false;
  const std::scoped_lock lock(mutex_);
  const auto it = groups_.find(uid);
  return it != groups_.end() && it->second.until_ms > now_ms();
}

std::optional<std::vector<std::string>> Users::cached_groups_of(uid_t uid) const {
  std::vector<gid_t> groups;
  {
    std::lock_guard lock(mutex_);
    const auto it = groups_.find(uid);
    if (it == groups_.end() || !it->second.answer) return std::nullopt;
    groups = *it->second.answer;
    // A launch looks up only the IDs.
    if (!std::ranges::all_of(groups, [&](gid_t gid) { return group_names_.contains(gid); })) return std::nullopt;
  }
  std::vector<std::string> names;
  for (const gid_t gid : groups)
    if (auto name = cached_group_name(gid)) names.push_back(std::move(*name));
  return names;
}

void Users::learn(const User& user, const std::vector<gid_t>& gids, const std::vector<std::string>& group_names) {
  std::lock_guard lock(mutex_);
  const auto keep = [](auto& cache, const auto& key, auto value) {
    if (cache.size() >= kCacheMax) cache.clear();
    cache.insert_or_assign(key, Remembered<decltype(value)>{std::move(value), kForever});
  };
  keep(by_uid_, user.uid, user);
  keep(by_name_, user.name, user);
  std::vector<gid_t> all = gids;
  std::erase(all, user.gid);
  std::sort(all.begin(), all.end());
  all.insert(all.begin(), user.gid);
  keep(groups_, user.uid, std::move(all));
  for (std::size_t i = 0; i < std::min(gids.size(), group_names.size()); ++i) keep(group_names_, gids[i], group_names[i]);
}

void Users::clear() {
  std::lock_guard lock(mutex_);
  const auto forget = [](auto& cache) {
    std::erase_if(cache, [](const auto& each) { return each.second.until_ms != kForever; });
  };
  forget(by_uid_);
  forget(by_name_);
  forget(groups_);
  forget(group_names_);
  forget(group_ids_);
}

}  // namespace flurm::auth
