// dbd/common/privacy.cpp — see the header.
#include "dbd/common/privacy.hpp"

#include "acct/coordinators.hpp"
#include "conf/lines.hpp"

namespace flurm::dbd {

PrivateData PrivateData::of(std::string_view text) {
  const std::string words = conf::lower(text);
  // As in slurmdbd, a part of a word is enough.
  const auto hides = [&](std::string_view word) { return words.contains(word) || words.contains("all"); };
  return {.accounts = hides("account"),
          .events = hides("event"),
          .jobs = hides("job"),
          .reservations = hides("reservation"),
          .usage = hides("usage"),
          .users = hides("user")};
}

std::set<std::uint32_t> own_branches(const acct::Books& books, const Actor& actor) {
  const acct::OwnAssocs own(actor.name, coordinated_by(books, actor));
  std::set<std::uint32_t> seen;
  for (const auto& [id, each] : books.assocs().rows()) {
    if (!own.contains(*each)) continue;
    if (actor.version >= wire::v23_11) {
      seen.insert(id);
      continue;
    }
    for (const acct::Assoc* at = each.get(); at && seen.insert(at->id).second;) at = books.assocs().find(at->parent_id);
  }
  return seen;
}

bool may_see_usage(const acct::Books& books, const Actor& actor, const PrivateData& hidden, const std::string& user,
                   const std::string& account) {
  if (!hidden.usage || is_operator(books, actor) || user == actor.name) return true;
  return !account.empty() && coordinated_by(books, actor).contains(account);
}

}  // namespace flurm::dbd
