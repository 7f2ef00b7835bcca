// workload/dump.cpp — see dump.hpp.
#include "workload/dump.hpp"

#include "base/utf8.hpp"

namespace flurm::workload {
namespace {

bool ends_dump_field(std::string_view rest) {
  rest = trimmed(rest);
  return rest.empty() || rest.starts_with(':') || rest.starts_with('#');
}

/// A dump quotes neither "gres/gpu:a100=2" nor "01:00:00".
bool continues_after_colon(std::string_view field, std::string_view rest) {
  return field.substr(field.rfind('=') + 1).contains("gres/") || rest.find_first_of("0123456789") == 0;
}

/// Splits at colons, and removes quotes and a final comment. A dump does not escape the quote in "Bob's lab".
Result<Row> split_dump_fields(std::string_view text, ContinuesAfterColon continues) {
  Row fields(1);
  bool was_quoted = false;
  while (!text.empty() && !text.starts_with('#')) {
    const char c = text.front();
    text.remove_prefix(1);
    std::string& field = fields.back();
    if ((c == '\'' || c == '"') && (trimmed(field).empty() || trimmed(field).ends_with('='))) {
      std::size_t end = text.find(c);
      while (end != text.npos && !ends_dump_field(text.substr(end + 1))) end = text.find(c, end + 1);
      if (end == text.npos) return fail(Errc::einval, "a quote is not closed, or no colon follows it");
      field += text.substr(0, end);
      text.remove_prefix(end + 1);
      was_quoted = true;
    } else if (c == ':' && (std::exchange(was_quoted, false) || !continues(field, text))) {
      fields.emplace_back();
    } else {
      field += c;
    }
  }
  return fields;
}

}  // namespace

Result<DumpLine> parse_dump_line(std::string_view text, std::size_t number, ContinuesAfterColon continues) {
  constexpr std::size_t kLineMax = 64 << 10;
  if (text.size() > kLineMax) return fail(Errc::einval, "longer than {} bytes", kLineMax);
  const std::size_t dash = text.find('-');
  if (dash == text.npos) return DumpLine{.number = number};
  FLURM_TRY(const Row fields, split_dump_fields(text.substr(dash + 1), continues));
  DumpLine line{number, folded(trimmed(text.substr(0, dash))), std::string(trimmed(fields[0]))};
  for (const std::string_view field : std::span(fields).subspan(1)) {
    if (trimmed(field).empty()) continue;
    const std::size_t equals = field.find('=');
    const std::string_view key = trimmed(field.substr(0, equals));
    if (equals == field.npos) return fail(Errc::einval, "'{}' is not of the form KEY=VALUE", printable(key));
    if (!line.record.emplace(folded(key), trimmed(field.substr(equals + 1))).second)
      return fail(Errc::einval, "{} is set twice", printable(key));
  }
  return line;
}

Result<void> for_each_dump_line(std::string_view text, const std::function<Result<void>(DumpLine)>& visit) {
  LineReader lines(text);
  while (const auto raw = lines.next()) {
    const std::string_view line = trimmed(*raw);
    if (line.empty() || line.starts_with('#')) continue;
    auto parsed = parse_dump_line(line, lines.number(), continues_after_colon);
    if (const auto done = parsed ? visit(std::move(*parsed)) : fail(parsed.error()); !done)
      return fail(Errc::einval, "line {}: {}", lines.number(), done.error().text);
  }
  return {};
}

std::string take_value(Record& record, const std::string& key) {
  auto entry = record.extract(key);
  return entry ? std::move(entry.mapped()) : "";
}

}  // namespace flurm::workload
