// model/task_set.cpp — see task_set.hpp.
#include "model/task_set.hpp"

#include <algorithm>

#include "base/numbers.hpp"
#include "codec/archive.hpp"

namespace flurm::model {
namespace {

bool read_number(std::string_view& text, std::uint32_t& number) {
  const auto read = take_number<std::uint32_t>(text);
  number = read.value_or(number);
  return read.has_value();
}

/// Joins ascending numbers to ranges. The result depends only on the numbers, and not on how they are added.
class RangeBuilder {
 public:
  void add(std::uint32_t n) {
    if (ranges_.empty()) return ranges_.push_back({n, n, 1});
    TaskSet::Range& range = ranges_.back();
    if (range.first == range.last) range.step = n - range.first;
    if (n - range.last == range.step) {
      range.last = n;
    } else if (const std::uint32_t second = range.last; drop_second()) {
      ranges_.push_back({second, n, n - second});
    } else {
      ranges_.push_back({n, n, 1});
    }
  }
  void add(const TaskSet::Range& more) {
    for (std::uint32_t n = more.first;; n += more.step) {
      add(n);
      if (TaskSet::Range& range = ranges_.back(); n == more.last || range.step == more.step) {
        range.last = more.last;
        return;
      }
    }
  }
  std::vector<TaskSet::Range> finish() && {
    if (const std::uint32_t second = ranges_.empty() ? 0 : ranges_.back().last; !ranges_.empty() && drop_second())
      ranges_.push_back({second, second, 1});
    return std::move(ranges_);
  }

 private:
  /// Two lone numbers are no range.
  bool drop_second() {
    TaskSet::Range& range = ranges_.back();
    if (range.count() != 2 || range.step == 1) return false;
    range = {range.first, range.first, 1};
    return true;
  }

  std::vector<TaskSet::Range> ranges_;
};

/// Adds each number of `range` to `inside` if `others` have it, and otherwise to `outside`.
void divide_range(const TaskSet::Range& range, const std::vector<TaskSet::Range>& others, RangeBuilder& inside,
                  RangeBuilder& outside) {
  for (std::uint32_t n = range.first;;) {
    const auto other = std::ranges::lower_bound(others, n, {}, &TaskSet::Range::last);
    const bool is_within = other != others.end() && other->first <= n;
    // Up to `end`, all numbers of the range share the fate of `n`.
    const std::uint32_t end = other == others.end()           ? range.last
                              : !is_within                    ? other->first - 1
                              : range.step % other->step == 0 ? other->last
                                                              : n;
    const std::uint32_t last = n + (((std::min(end, range.last) - n) / range.step) * range.step);
    (is_within && other->contains(n) ? inside : outside).add({n, last, range.step});
    if (last == range.last) return;
    n = last + range.step;
  }
}

}  // namespace

Result<TaskSet> TaskSet::parse(std::string_view text, std::uint32_t max_task, std::string_view limit_note) {
  const std::string_view whole = text;
  std::vector<Range> ranges;
  std::uint64_t total = 0;
  do {
    Range range;
    if (!read_number(text, range.first)) return fail(Errc::invalid_array, "invalid job array '{}'", whole);
    range.last = range.first;
    if (take_mark(text, '-')) {
      if (!read_number(text, range.last)) return fail(Errc::invalid_array, "invalid job array '{}'", whole);
      if (take_mark(text, ':') && !read_number(text, range.step))
        return fail(Errc::invalid_array, "invalid job array '{}'", whole);
    }
    if (range.last < range.first || range.step == 0) return fail(Errc::invalid_array, "invalid job array '{}'", whole);
    if (range.last > max_task)
      return fail(Errc::invalid_array, "invalid job array '{}': the maximum task ID is {}{}", whole, max_task,
                  limit_note);
    range.last = range.first + (range.last - range.first) / range.step * range.step;
    total += range.count();
    if (total > std::uint64_t{max_task} * 2 + 2)
      return fail(Errc::invalid_array, "invalid job array '{}': too many duplicate task IDs", whole);
    ranges.push_back(range);
  } while (take_mark(text, ','));
  if (!text.empty()) return fail(Errc::invalid_array, "invalid job array '{}'", whole);

  TaskSet set;
  if (ranges.size() == 1) {
    set.ranges_ = std::move(ranges);
    return set;
  }
  set.ranges_ = std::move(ranges);
  auto all = set.numbers();
  return from_sorted(all);
}

std::vector<std::uint32_t> TaskSet::numbers() const {
  std::vector<std::uint32_t> all;
  for (const Range& range : ranges_)
    for (std::uint64_t n = range.first; n <= range.last; n += range.step) all.push_back(static_cast<std::uint32_t>(n));
  std::sort(all.begin(), all.end());
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

TaskSet TaskSet::from_sorted(const std::vector<std::uint32_t>& numbers) {
  RangeBuilder builder;
  for (const std::uint32_t n : numbers) builder.add(n);
  TaskSet set;
  set.ranges_ = std::move(builder).finish();
  return set;
}

std::uint32_t TaskSet::count() const {
  std::uint32_t total = 0;
  for (const Range& range : ranges_) total += range.count();
  return total;
}

bool TaskSet::contains(std::uint32_t task) const {
  const auto found = std::ranges::lower_bound(ranges_, task, {}, &Range::last);
  return found != ranges_.end() && found->contains(task);
}

void TaskSet::erase(std::uint32_t task) {
  const auto found = std::ranges::lower_bound(ranges_, task, {}, &Range::last);
  if (found == ranges_.end() || !found->contains(task)) return;
  if (found->first == found->last) {
    ranges_.erase(found);
  } else if (task == found->first) {
    found->first += found->step;
  } else if (task == found->last) {
    found->last -= found->step;
  } else {
    const Range upper{task + found->step, found->last, found->step};
    found->last = task - found->step;
    ranges_.insert(found + 1, upper);
  }
}

TaskSet TaskSet::common(const TaskSet& other) const {
  return other.count() < count() ? TaskSet(other).take(*this) : TaskSet(*this).take(other);
}

TaskSet TaskSet::take(const TaskSet& other) {
  RangeBuilder inside, outside;
  for (const Range& range : ranges_) divide_range(range, other.ranges_, inside, outside);
  ranges_ = std::move(outside).finish();
  TaskSet taken;
  taken.ranges_ = std::move(inside).finish();
  return taken;
}

std::string TaskSet::text() const {
  std::string out;
  RangeBuilder builder;
  for (const Range& range : ranges_) builder.add(range);
  for (const Range& range : std::move(builder).finish()) {
    if (!out.empty()) out += ',';
    out += std::to_string(range.first);
    if (range.last != range.first) out += '-' + std::to_string(range.last);
    if (range.last != range.first && range.step > 1) out += ':' + std::to_string(range.step);
  }
  return out;
}

std::string TaskSet::hex_mask() const {
  if (empty()) return "0x0";
  std::uint32_t top = 0;
  for (const Range& range : ranges_) top = std::max(top, range.last);
  std::string digits(top / 4 + 1, '0');
  for (const Range& range : ranges_)
    for (std::uint64_t n = range.first; n <= range.last; n += range.step) {
      if (const std::size_t whole = range.step == 1 && n % 4 == 0 ? (range.last - n) / 4 : 0; whole != 0) {
        std::fill_n(digits.rbegin() + static_cast<std::ptrdiff_t>(n / 4), whole, 'F');
        n += whole * 4;
      }
      char& digit = digits[digits.size() - 1 - n / 4];
      const int value = (digit <= '9' ? digit - '0' : digit - 'A' + 10) | (1 << (n % 4));
      digit = "0123456789ABCDEF"[value];
    }
  return "0x" + digits;
}

void fields(codec::Archive& ar, TaskSet::Range& range) {
  ar("first", range.first);
  ar("last", range.last);
  ar("step", range.step);
}
void fields(codec::Archive& ar, TaskSet& set) { ar("ranges", set.ranges_); }

}  // namespace flurm::model
