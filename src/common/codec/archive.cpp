// codec/archive.cpp — what all archives do alike.
#include "codec/archive.hpp"

namespace flurm::codec {

void Archive::shared(SharedText& text, void (Archive::*as)(std::string&)) {
  if (!fills()) return (this->*as)(const_cast<std::string&>(text.str()));  // only read
  std::string filled;
  (this->*as)(filled);
  if (!filled.empty() || !text.empty()) text = std::move(filled);  // most texts of a job are not set
}

void Archive::shared(SharedTexts& list) {
  auto n = static_cast<std::uint32_t>(list.texts.size());
  begin_list(ListForm::u32, n);
  detail::list_items(*this, list.texts, n, [this](SharedText& each) { shared(each, &Archive::str_item); });
}

}  // namespace flurm::codec
