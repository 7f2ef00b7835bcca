// translate/mail_recipients.cpp — see mail_recipients.hpp.
#include "translate/mail_recipients.hpp"

#include <algorithm>

#include "base/words.hpp"

namespace flurm::ctld {
namespace {

bool names_recipient(std::string_view word) {
  const auto letter = [](char c) {
    return (c >= '0' && c <= '9') || (lower_letter(c) >= 'a' && lower_letter(c) <= 'z');
  };
  const auto inside = [&](char c) {
    return letter(c) || std::string_view("._-+=~#&':@\\").find(c) != std::string_view::npos;
  };
  return (letter(word.front()) || word.front() == '_') && std::ranges::all_of(word, inside);
}

}  // namespace

bool names_recipients(std::string_view list) {
  bool any = false;
  while (!list.empty()) {
    const std::size_t end = std::min(list.find_first_of(", "), list.size());
    if (end != 0 && !names_recipient(list.substr(0, end))) return false;
    any = any || end != 0;
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return any;
}

std::string default_recipient(const conf::Config& config, const std::string& user) {
  return config.mail_domain.empty() || user.contains('@') ? user : user + "@" + config.mail_domain;
}

}  // namespace flurm::ctld
