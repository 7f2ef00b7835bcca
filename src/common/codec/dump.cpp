// codec/dump.cpp — texts of messages.
#include "codec/dump.hpp"

#include <algorithm>
#include <cmath>

#include "base/json_text.hpp"
#include "fmt/format.h"

namespace flurm::codec {
namespace {
constexpr std::size_t kLineTextMax = 200;  // a log line is no place for a whole job script
}  // namespace

void Dumper::line_break() {
  out_ += '\n';
  out_.append(2 * (levels_.empty() ? 0 : levels_.size() - 1), ' ');
}

void Dumper::lead() {
  const char* name = std::exchange(name_, nullptr);
  if (levels_.empty()) return;
  Level& level = levels_.back();
  const bool is_first = level.values++ == 0;
  if (style_ == Style::indented && (levels_.size() > 1 || !is_first)) line_break();
  if (style_ == Style::line && !is_first) out_ += ' ';
  if (style_ != Style::json) {
    if (!level.list && name) out_ += fmt::format("{}=", name);
    if (level.list && style_ == Style::indented) out_ += "- ";
    return;
  }
  // JSON needs exactly one value for each name. A description may give a field several, as for a std::array, or repeat
  // a name.
  if (level.list) {
    if (!is_first) out_ += ',';
    return;
  }
  const bool continues_field = !name && !is_first;
  if (continues_field && !level.has_several) out_.insert(level.value_at, 1, '[');
  if (!continues_field && level.has_several) out_ += ']';
  level.has_several = continues_field;
  if (!is_first) out_ += ',';
  if (continues_field) return;
  const std::string_view key = name ? name : "value";
  const auto earlier = std::ranges::count(level.names, key);
  level.names.push_back(key);
  out_ += earlier == 0 ? fmt::format("\"{}\":", key) : fmt::format("\"{}#{}\":", key, earlier + 1);
  level.value_at = out_.size();
}

void Dumper::plain(std::string_view text) {
  lead();
  out_ += text;
}

void Dumper::number(std::uint64_t v) {
  lead();
  fmt::format_to(std::back_inserter(out_), "{}", v);
}

void Dumper::f64(double& v) {
  if (style_ == Style::json && !std::isfinite(v)) return plain("null");
  lead();
  fmt::format_to(std::back_inserter(out_), "{}", v);
}

void Dumper::f32(float& v) {
  if (style_ == Style::json && !std::isfinite(v)) return plain("null");
  lead();
  fmt::format_to(std::back_inserter(out_), "{}", v);
}

void Dumper::time(TimeS& v) {
  lead();
  fmt::format_to(std::back_inserter(out_), "{}", v.v);
}

void Dumper::quoted(std::string_view text) {
  if (style_ == Style::json) return append_json_string(out_, as_utf8(text));
  bool cut = style_ == Style::line && text.size() > kLineTextMax;
  append_json_string(out_, cut ? text.substr(0, kLineTextMax) : text);
  if (cut) fmt::format_to(std::back_inserter(out_), "+{}", text.size() - kLineTextMax);
}

void Dumper::str(std::string& v) {
  lead();
  quoted(v);
}

void Dumper::opt_str(std::optional<std::string>& v) {
  if (!v) return plain("null");
  str(*v);
}

void Dumper::bytes(std::string& v) {
  lead();
  bool cut = style_ == Style::line && v.size() > kLineTextMax;
  std::string_view shown = cut ? std::string_view(v).substr(0, kLineTextMax) : std::string_view(v);
  out_ += '"';
  for (unsigned char c : shown) fmt::format_to(std::back_inserter(out_), "{:02x}", c);
  out_ += '"';
}

void Dumper::open(bool list) {
  lead();
  levels_.push_back({list, false});
  bool outermost = levels_.size() == 1;
  if (style_ == Style::json || (style_ == Style::line && !outermost)) out_ += list ? '[' : '{';
}

void Dumper::close() {
  const bool is_list = levels_.back().list;
  if (levels_.back().has_several) out_ += ']';
  levels_.pop_back();
  if (style_ == Style::json || (style_ == Style::line && !levels_.empty())) out_ += is_list ? ']' : '}';
  name_ = nullptr;
}

void Dumper::begin_list(ListForm form, std::uint32_t& n) {
  if (form == ListForm::u32_optional && n == kAbsentList) {
    plain("null");
    levels_.push_back({true, true});
    return;
  }
  open(true);
}

void Dumper::end_list() {
  if (levels_.back().silent) {
    levels_.pop_back();
    return;
  }
  close();
}

void Dumper::begin_optional(bool& present, std::uint8_t) {
  if (!present) plain("null");
}

void Dumper::begin_struct(std::string_view) { open(false); }
void Dumper::end_struct() { close(); }

}  // namespace flurm::codec
