// base/shared_text.cpp — see shared_text.hpp.
#include "base/shared_text.hpp"

namespace flurm {

const std::string SharedText::kEmpty;

SharedText::SharedText(std::string text) {
  if (text.empty()) return;
  text.shrink_to_fit();
  held_ = new Held{std::move(text)};
}

void SharedText::release() noexcept {
  if (held_->users.fetch_sub(1, std::memory_order_acq_rel) == 1) delete held_;
}

SharedTexts::SharedTexts(std::vector<std::string> strings) {
  texts.reserve(strings.size());
  for (std::string& each : strings) texts.emplace_back(std::move(each));
}

std::vector<std::string> SharedTexts::strings() const {
  std::vector<std::string> out;
  out.reserve(texts.size());
  for (const SharedText& each : texts) out.push_back(each.str());
  return out;
}

}  // namespace flurm
