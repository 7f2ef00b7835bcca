// handlers/access/privacy.cpp — see privacy.hpp.
#include "handlers/access/privacy.hpp"

#include "auth/users.hpp"
#include "translate/mcs.hpp"

namespace flurm::ctld {
namespace {

/// The MCS labels that jobs of the user could have. None: any, for without enforced associations an account is a word.
std::optional<std::set<std::string>> labels_of(const Controller& c, std::uint32_t uid) {
  const std::string& plugin = c.config->mcs_plugin;
  std::set<std::string> labels;
  const auto user = c.users.cached_by_uid(uid);
  if (!user) return labels;
  if (plugin == "mcs/user") labels.insert(user->name);
  if (plugin == "mcs/group") {
    const auto groups = c.users.cached_memberships(uid, mcs_rule(*c.config).groups).groups;
    labels.insert(groups.begin(), groups.end());
  }
  if (plugin == "mcs/account") {
    if (!(c.config->accounting_storage_enforce & enforce_flag::assocs)) return std::nullopt;
    const auto state = c.replica.snapshot();
    for (const acct::Assoc* assoc : state->books->assocs().of_user(user->name))
      if (!assoc->deleted && assoc->cluster == c.config->cluster_name) labels.insert(assoc->account);
  }
  return labels;
}

}  // namespace

JobPrivacy::JobPrivacy(const Controller& controller, std::uint32_t uid) : uid_(uid) {
  const conf::Config& config = *controller.config;
  if (!(config.private_data & conf::kPrivateJobs) || controller.is_operator(uid)) return;
  if (mcs_rule(config).private_data) {
    labels_ = labels_of(controller, uid);
    if (!labels_) return;
  }
  shows_all_ = false;
  if (const auto user = controller.users.cached_by_uid(uid); user && !labels_)
    accounts_ = acct::coordinated(*controller.replica.snapshot()->books, user->name);
}

bool JobPrivacy::shows(std::uint32_t owner, const std::string& account, const std::string& mcs_label) const {
  if (shows_all_ || owner == uid_) return true;
  if (labels_) return mcs_label.empty() || labels_->contains(mcs_label);
  return accounts_.contains(account);
}

}  // namespace flurm::ctld
