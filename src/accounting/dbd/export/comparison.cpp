// dbd/export/comparison.cpp — see comparison.hpp.
#include "dbd/export/comparison.hpp"

#include "fmt/format.h"

namespace flurm::dbd {

std::uint32_t Comparison::their_qos(std::uint32_t id) const {
  const acct::Qos* own = ours.qos.find(id);
  const acct::Qos* other = own ? theirs.find_qos(own->name) : nullptr;
  return other ? other->id : 0;
}

std::uint32_t Comparison::their_assoc(const std::string& cluster, std::uint32_t number) const {
  const acct::Assoc* own = ours.find_assoc(cluster, number);
  const acct::Assoc* other = own ? counterpart(theirs, *own) : nullptr;
  return other ? other->number() : 0;
}

const acct::Assoc* counterpart(const acct::Books& books, const acct::Assoc& assoc) {
  return books.find_assoc(assoc.cluster, assoc.account, assoc.user, assoc.partition);
}

std::string assoc_text(const acct::Assoc& assoc) {
  std::string text = fmt::format("association {}/{}", assoc.cluster, assoc.account);
  for (const std::string& part : {assoc.user, assoc.partition})
    if (!part.empty()) text += "/" + part;
  return text;
}

wire::AssocCond selecting(const acct::Assoc& assoc) {
  wire::AssocCond cond{
      .acct_list = {assoc.account}, .cluster_list = {assoc.cluster}, .id_list = {std::to_string(assoc.number())}};
  if (!assoc.user.empty()) cond.user_list = std::vector{assoc.user};
  return cond;
}

}  // namespace flurm::dbd
