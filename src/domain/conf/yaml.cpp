// conf/yaml.cpp — see yaml.hpp. The text is cut into lines with their indentation first; a list item's rest counts as a
// line of its own, which begins where the rest does.
#include "conf/yaml.hpp"

#include <algorithm>
#include <charconv>

#include "base/words.hpp"
#include "fmt/format.h"

namespace flurm::conf {
namespace {

bool yaml_blank(char c) { return c == ' ' || c == '\t' || c == '\r'; }

std::string_view trimmed(std::string_view text) {
  while (!text.empty() && yaml_blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && yaml_blank(text.back())) text.remove_suffix(1);
  return text;
}

/// Where the quotes that begin at `at` end: the place after them, or npos.
std::size_t after_quotes(std::string_view text, std::size_t at) {
  const char quote = text[at];
  for (std::size_t i = at + 1; i < text.size(); ++i) {
    const bool escaped = quote == '"' ? text[i] == '\\' : text.substr(i).starts_with("''");
    if (escaped)
      ++i;
    else if (text[i] == quote)
      return i + 1;
  }
  return text.npos;
}

/// Quotes count where a value may begin.
bool may_begin(std::string_view text, std::size_t at) {
  const std::string_view before = trimmed(text.substr(0, at));
  return before.empty() || std::string_view("-:,[{").find(before.back()) != before.npos;
}

/// The first place outside of quotes where `found` says so, or npos.
template <class F>
std::size_t find_bare(std::string_view text, F found) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    if ((text[i] == '"' || text[i] == '\'') && may_begin(text, i)) {
      i = after_quotes(text, i);
      if (i == text.npos) return i;
      --i;
    } else if (found(i)) {
      return i;
    }
  }
  return text.npos;
}

std::string_view without_comment(std::string_view line) {
  return line.substr(
      0, find_bare(line, [&](std::size_t i) { return line[i] == '#' && (i == 0 || yaml_blank(line[i - 1])); }));
}

/// Where the colon after a key stands, or npos.
std::size_t colon_of(std::string_view text) {
  if (text.front() == '{' || text.front() == '[') return text.npos;
  return find_bare(text,
                   [&](std::size_t i) { return text[i] == ':' && (i + 1 == text.size() || yaml_blank(text[i + 1])); });
}

bool is_item(std::string_view text) { return text == "-" || text.starts_with("- "); }

Result<std::string> unquoted(std::string_view text) {
  const char quote = text.front();
  if (after_quotes(text, 0) != text.size())
    return fail(Errc::einval, "{}: the quotes do not end where the value does", text);
  std::string out;
  for (std::size_t i = 1; i + 1 < text.size(); ++i) {
    char c = text[i];
    if (quote == '\'' && c == '\'') ++i;
    if (quote == '"' && c == '\\') {
      c = text[++i];
      if (c == 'n') c = '\n';
      if (c == 't') c = '\t';
    }
    out += c;
  }
  return out;
}

template <class T>
bool is_number(std::string_view text) {
  T value{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return error == std::errc{} && end == text.data() + text.size();
}

Result<Yaml> value_of(std::string_view text) {
  Yaml out;
  if (text.empty() || text == "~" || same_word(text, "null")) return out;
  if (text.front() == '"' || text.front() == '\'') {
    out.kind = Yaml::Kind::string;
    FLURM_TRY(out.text, unquoted(text));
    return out;
  }
  if (std::string_view("&*!|>%@`").find(text.front()) != std::string_view::npos)
    return fail(Errc::einval, "{}: anchors, tags and text over several lines are not read here", text);
  out.text = text;
  out.kind = yaml_bool(text)              ? Yaml::Kind::boolean
             : is_number<long long>(text) ? Yaml::Kind::integer
             : is_number<double>(text)    ? Yaml::Kind::number
                                          : Yaml::Kind::string;
  return out;
}

Result<void> add(Yaml& to, std::string name, Yaml value) {
  if (to.find(name)) return fail(Errc::einval, "{} is there twice", name);
  to.members.emplace_back(std::move(name), std::move(value));
  return {};
}

Result<std::string> key_of(std::string_view text) {
  text = trimmed(text);
  if (text.empty()) return fail(Errc::einval, "a value without a name");
  if (text.front() == '"' || text.front() == '\'') return unquoted(text);
  return std::string(text);
}

/// `{a: 1, b: [2, 3]}`. A plain value may have brackets of its own, as hostlists do.
class Flow {
 public:
  explicit Flow(std::string_view text) : text_(text) {}

  Result<Yaml> all() {
    FLURM_TRY(Yaml out, value(0));
    skip();
    if (at_ != text_.size()) return fail(Errc::einval, "'{}' after the brackets", text_.substr(at_));
    return out;
  }

 private:
  void skip() {
    while (at_ < text_.size() && yaml_blank(text_[at_])) ++at_;
  }
  bool take(char c) {
    skip();
    if (at_ == text_.size() || text_[at_] != c) return false;
    ++at_;
    return true;
  }
  /// Up to what ends a plain value or key here.
  std::string_view plain(bool key) {
    skip();
    const std::size_t begin = at_;
    if (at_ < text_.size() && (text_[at_] == '"' || text_[at_] == '\'')) {
      at_ = std::min(after_quotes(text_, at_), text_.size());
      return text_.substr(begin, at_ - begin);
    }
    for (int open = 0; at_ < text_.size(); ++at_) {
      const char c = text_[at_];
      if (c == '[') ++open;
      if (open == 0 && (c == ',' || c == ']' || c == '}' || (key && c == ':'))) break;
      if (c == ']') --open;
    }
    return trimmed(text_.substr(begin, at_ - begin));
  }

  Result<Yaml> value(int depth) {
    if (depth > kYamlDepthMax) return fail(Errc::einval, "more than {} levels", kYamlDepthMax);
    Yaml out;
    if (take('[')) {
      out.kind = Yaml::Kind::list;
      while (!take(']')) {
        FLURM_TRY(Yaml item, value(depth + 1));
        out.items.push_back(std::move(item));
        if (!take(',') && (skip(), at_ == text_.size() || text_[at_] != ']'))
          return fail(Errc::einval, "a ']' is missing");
      }
      return out;
    }
    if (!take('{')) return value_of(plain(false));
    out.kind = Yaml::Kind::dictionary;
    while (!take('}')) {
      FLURM_TRY(std::string name, key_of(plain(true)));
      if (!take(':')) return fail(Errc::einval, "{} without a value", name);
      FLURM_TRY(Yaml member, value(depth + 1));
      FLURM_TRY_VOID(add(out, std::move(name), std::move(member)));
      if (!take(',') && (skip(), at_ == text_.size() || text_[at_] != '}'))
        return fail(Errc::einval, "a '}}' is missing");
    }
    return out;
  }

  std::string_view text_;
  std::size_t at_ = 0;
};

struct TextLine {
  std::size_t indent = 0;
  std::string text;
  int number = 0;
};

class Reader {
 public:
  explicit Reader(std::string_view text) {
    int number = 0;
    while (!text.empty()) {
      const std::size_t end = std::min(text.find('\n'), text.size());
      std::string_view line = text.substr(0, end);
      text.remove_prefix(std::min(end + 1, text.size()));
      ++number;
      line = without_comment(line);
      const bool marks = line.starts_with("---") && trimmed(line) == "---";
      if (trimmed(line) == "..." || (marks && !lines_.empty())) break;
      if (marks || trimmed(line).empty()) continue;
      const std::size_t indent = line.find_first_not_of(' ');
      lines_.push_back({indent, std::string(trimmed(line)), number});
      if (line[indent] == '\t') tab_ = number;
    }
  }

  Result<Yaml> all() {
    if (tab_ != 0) return fail(Errc::einval, "line {}: a tab as indentation", tab_);
    if (lines_.empty()) return Yaml{};
    auto out = node(0);
    if (out && at_ < lines_.size()) out = fail(Errc::einval, "the indentation does not fit what is above");
    if (out) return out;
    return fail(Errc::einval, "line {}: {}", lines_[std::min(at_, lines_.size() - 1)].number, out.error().text);
  }

 private:
  bool more(std::size_t indent) const { return at_ < lines_.size() && lines_[at_].indent == indent; }

  Result<Yaml> node(int depth) {
    if (depth > kYamlDepthMax) return fail(Errc::einval, "more than {} levels", kYamlDepthMax);
    const std::string_view text = lines_[at_].text;
    if (is_item(text)) return list(depth);
    if (colon_of(text) != text.npos) return dictionary(depth);
    std::string whole(text);
    return inline_value(std::move(whole));
  }

  /// What stands on this line, and on the next ones as long as brackets are open. Goes on to the line after it.
  Result<Yaml> inline_value(std::string text) {
    if (text.front() != '{' && text.front() != '[') {
      FLURM_TRY(Yaml out, value_of(text));
      ++at_;
      return out;
    }
    const auto open = [](std::string_view part) {
      std::ptrdiff_t count = 0;
      (void)find_bare(part, [&](std::size_t i) {
        if (part[i] == '{' || part[i] == '[') ++count;
        if (part[i] == '}' || part[i] == ']') --count;
        return false;
      });
      return count;
    };
    for (std::ptrdiff_t left = open(text); left > 0 && at_ + 1 < lines_.size();) {
      const std::string& next = lines_[++at_].text;
      left += open(next);
      text += ' ';
      text += next;
    }
    FLURM_TRY(Yaml out, Flow(text).all());
    ++at_;
    return out;
  }

  Result<Yaml> list(int depth) {
    Yaml out{.kind = Yaml::Kind::list, .text = {}, .items = {}, .members = {}};
    const std::size_t indent = lines_[at_].indent;
    while (more(indent) && is_item(lines_[at_].text)) {
      TextLine& line = lines_[at_];
      const std::size_t rest = line.text.find_first_not_of(' ', 1);
      if (rest != line.text.npos) {
        line.text.erase(0, rest);
        line.indent += rest;
      } else {
        ++at_;
      }
      const bool there = rest != std::string::npos || (at_ < lines_.size() && lines_[at_].indent > indent);
      FLURM_TRY(Yaml item, there ? node(depth + 1) : Result<Yaml>(Yaml{}));
      out.items.push_back(std::move(item));
    }
    return out;
  }

  Result<Yaml> dictionary(int depth) {
    Yaml out{.kind = Yaml::Kind::dictionary, .text = {}, .items = {}, .members = {}};
    const std::size_t indent = lines_[at_].indent;
    while (more(indent) && !is_item(lines_[at_].text)) {
      const std::string text = lines_[at_].text;
      const int number = lines_[at_].number;
      const std::size_t colon = colon_of(text);
      if (colon == text.npos) return fail(Errc::einval, "'{}' where a name and a colon are expected", text);
      FLURM_TRY(std::string name, key_of(std::string_view(text).substr(0, colon)));
      const std::string_view rest = trimmed(std::string_view(text).substr(colon + 1));
      Result<Yaml> value = Yaml{};
      if (!rest.empty()) {
        value = inline_value(std::string(rest));
      } else {
        ++at_;  // a list may begin right below its name
        const bool below =
            at_ < lines_.size() && (lines_[at_].indent > indent || (more(indent) && is_item(lines_[at_].text)));
        if (below) value = node(depth + 1);
      }
      if (!value) return value;
      value->line = number;
      FLURM_TRY_VOID(add(out, std::move(name), std::move(*value)));
    }
    return out;
  }

  std::vector<TextLine> lines_;
  std::size_t at_ = 0;
  int tab_ = 0;
};

}  // namespace

const Yaml* Yaml::find(std::string_view name) const {
  const auto found = std::ranges::find(members, name, [](const auto& member) { return std::string_view(member.name); });
  return found == members.end() ? nullptr : &found->value;
}

std::string_view kind_name(Yaml::Kind kind) {
  constexpr std::string_view kNames[] = {"null",   "boolean", "64 bit integer", "floating point number",
                                         "string", "list",    "dictionary"};
  return kNames[static_cast<int>(kind)];
}

std::optional<bool> yaml_bool(std::string_view word) {
  for (const char* yes : {"true", "yes", "on"})
    if (same_word(word, yes)) return true;
  for (const char* no : {"false", "no", "off"})
    if (same_word(word, no)) return false;
  return std::nullopt;
}

Result<Yaml> parse_yaml(std::string_view text) {
  if (text.size() > kYamlBytesMax) return fail(Errc::einval, "more than {} bytes", kYamlBytesMax);
  if (constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf"; text.starts_with(kByteOrderMark))
    text.remove_prefix(kByteOrderMark.size());
  return Reader(text).all();
}

}  // namespace flurm::conf
