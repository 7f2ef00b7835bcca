// cli/top/view.cpp — see view.hpp.
#include "cli/top/view.hpp"

#include <algorithm>
#include <array>
#include <ranges>
#include <utility>

namespace flurm::cli::top {
namespace {

constexpr std::int64_t kFar = 1'000'000'000;
constexpr int kMedium = 70, kWide = 100;

std::string clock_text(std::int64_t seconds) {
  seconds = std::max<std::int64_t>(seconds, 0);
  return seconds < 86400 ? fmt::format("{}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60)
                         : fmt::format("{}d {}h", seconds / 86400, seconds / 3600 % 24);
}

Style style_of(const Job& job) {
  if (job.is_running()) return Style::good;
  if (job.is_pending()) return Style::waiting;
  return job.state == "COMPLETED" || job.state == "CANCELLED" ? Style::plain : Style::bad;
}

/// Keeps the cells whose columns fit the width.
Line narrowed(std::initializer_list<std::pair<int, Cell>> cells, int width) {
  Line line;
  for (const auto& [least_width, cell] : cells)
    if (width >= least_width) line.push_back(cell);
  return line;
}

Line styled(Line line, Style style) {
  for (Cell& cell : line) cell.style = style;
  return line;
}

Line job_columns(const std::array<std::string, 10>& text, Style state, int width) {
  return narrowed({{0, {text[0], width < kMedium ? 9 : 13}},
                   {0,
                    {text[1], width < kMedium ? 11
                              : width < kWide ? 13
                                              : 19}},
                   {kMedium, {text[2], 9}},
                   {kWide, {text[3], 10}},
                   {0, {text[4], width < kMedium ? 8 : 11, state}},
                   {kWide, {text[5], 5}},
                   {kWide, {text[6], 5}},
                   {kMedium, {text[7], 9}},
                   {kMedium, {text[8], 12}},
                   {0, {text[9]}}},
                  width);
}

Line job_row(const Job& job, std::int64_t now, int width) {
  const std::int64_t passed_s = job.counted_at == 0 ? 0 : now - job.counted_at;
  const std::string time = job.is_pending() ? clock_text(now - job.submit_time)
                           : job.run_s      ? clock_text(*job.run_s + passed_s)
                                            : "";
  const std::string next = job.left_s                                 ? clock_text(*job.left_s - passed_s)
                           : job.is_pending() && job.start_time > now ? "in " + clock_text(job.start_time - now)
                                                                      : "";
  return job_columns(
      {job.label, job.name, job.user, job.partition, job.state, std::to_string(job.cpus),
       job.gpus == 0 ? "" : std::to_string(job.gpus), time, next, job.is_pending() ? job.reason : job.nodes},
      style_of(job), width);
}

/// As a terminal would leave it: without color codes, and with only the last state of a progress bar.
std::string plain_line(std::string_view line) {
  while (line.ends_with('\r')) line.remove_suffix(1);
  line.remove_prefix(line.rfind('\r') + 1);
  std::string out;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const std::size_t last =
        line.substr(i).starts_with("\x1b[") ? line.find_first_not_of("0123456789;?", i + 2) : line.npos;
    if (last != line.npos)
      i = last;
    else
      out.append(line[i] == '\t' ? 8 - out.size() % 8 : 1, line[i] == '\t' ? ' ' : line[i]);
  }
  return out;
}

/// Breaks at spaces where it can, and keeps the indentation. A byte counts as a column.
void add_wrapped(std::vector<std::string>& out, std::string line, std::size_t width) {
  const std::size_t indent = std::min({line.find_first_not_of(' '), width / 4, std::size_t{4}}) + 2;
  while (line.size() > width && width > 2 * indent) {
    std::size_t cut = line.rfind(' ', width);
    const bool is_at_space = cut != line.npos && cut > width / 2;
    if (!is_at_space) cut = width;
    while (cut > width / 2 && (line[cut] & 0xc0) == 0x80) --cut;
    out.push_back(line.substr(0, cut));
    line.replace(0, cut + (is_at_space ? 1 : 0), indent, ' ');
  }
  out.push_back(std::move(line));
}

std::int64_t within(std::int64_t value, std::int64_t last) {
  return std::clamp<std::int64_t>(value, 0, std::max<std::int64_t>(last, 0));
}

}  // namespace

bool View::press(int pressed) {
  if (is_typing_) {
    edit_filter(pressed);
    return true;
  }
  for (const auto& [code, rows] : {std::pair<int, std::int64_t>{key::up, -1},
                                   {'k', -1},
                                   {key::down, 1},
                                   {'j', 1},
                                   {key::page_up, -page_},
                                   {key::page_down, page_},
                                   {key::home, -kFar},
                                   {key::end, kFar}})
    if (pressed == code) move_ += rows;
  if (pressed == ' ' || pressed == 'b') details_offset_ += pressed == ' ' ? page_ : -page_;
  if (pressed == '\t') {
    subject_.pane = static_cast<Pane>((static_cast<int>(subject_.pane) + 1) % 3);
    details_offset_ = 0;
  }
  if (pressed == 'a') shows_all_ = !shows_all_;
  if (pressed == 'n') shows_nodes_ = !shows_nodes_;
  if (pressed == '/') is_typing_ = true;
  if (pressed == key::escape) filter_.clear();
  if (pressed == 'a' || pressed == key::escape) listed_version_.reset();
  return pressed != 'q';
}

void View::edit_filter(int pressed) {
  constexpr std::size_t kFilterBytesMax = 200;
  if (pressed == key::escape) filter_.clear();
  if (pressed == key::erase && !filter_.empty()) filter_.pop_back();
  if (pressed >= ' ' && filter_.size() < kFilterBytesMax) filter_ += static_cast<char>(pressed);
  is_typing_ = pressed != '\n' && pressed != key::escape;
  listed_version_.reset();
}

void View::list_jobs(const ClusterCopy& cluster) {
  if (std::exchange(listed_version_, cluster.version) == cluster.version) return;
  std::vector<std::int64_t> pending, ended;
  listed_.clear();
  running_ = pending_ = 0;
  for (const auto& [id, job] : cluster.jobs) {
    const auto has_filter = [&](const std::string* text) { return text->contains(filter_); };
    if ((!shows_all_ && job.user != cluster.user) ||
        std::ranges::none_of(
            std::array{&job.label, &job.name, &job.user, &job.partition, &job.state, &job.reason, &job.nodes},
            has_filter))
      continue;
    (job.is_running() ? listed_ : job.is_pending() ? pending : ended).push_back(id);
    running_ += job.state == "RUNNING" || job.state == "CONFIGURING" ? 1 : 0;
    pending_ += job.is_pending() ? job.tasks : 0;
  }
  listed_.insert(listed_.end(), pending.begin(), pending.end());
  listed_.insert(listed_.end(), ended.rbegin(), ended.rend());
  if (const auto same = std::ranges::find(listed_, subject_.job.id); same != listed_.end())
    selected_row_ = same - listed_.begin();
}

void View::add_jobs(std::vector<Line>& out, const ClusterCopy& cluster, int width, int rows) {
  const auto count = static_cast<std::int64_t>(listed_.size());
  selected_row_ = within(selected_row_ + std::exchange(move_, 0), count - 1);
  first_job_ = within(std::clamp(first_job_, selected_row_ - rows + 1, selected_row_), count - rows);
  const auto job_at = [&](std::int64_t row) -> const Job& {
    return cluster.jobs.at(listed_[static_cast<std::size_t>(row)]);
  };
  if (count != 0 && job_at(selected_row_).id != subject_.job.id) details_offset_ = 0;
  if (count != 0 || cluster.is_ready) subject_.job = count == 0 ? Job() : job_at(selected_row_);
  out.push_back(styled(
      job_columns({"JOB", "NAME", "USER", "PARTITION", "STATE", "CPUS", "GPUS", "TIME", "LEFT/START", "NODES/REASON"},
                  Style::plain, width),
      Style::heading));
  const std::size_t end = out.size() + static_cast<std::size_t>(rows);
  for (std::int64_t row = first_job_; row < std::min(count, first_job_ + rows); ++row) {
    Line line = job_row(job_at(row), cluster.now(), width);
    out.push_back(row == selected_row_ ? styled(std::move(line), Style::selected) : std::move(line));
  }
  if (count == 0 && cluster.is_ready)
    out.push_back({{!filter_.empty() ? "No job matches."
                    : shows_all_     ? "No jobs."
                                     : "You have no jobs. Press a for all."}});
  out.resize(end);
}

void View::add_details(std::vector<Line>& out, const Details& details, int width, int rows) {
  constexpr const char* kTitles[] = {"Explanation", "Output", "Errors"};
  if (subject_.job.id == 0) return;
  const bool is_current = details.subject.job.id == subject_.job.id && details.subject.pane == subject_.pane;
  std::vector<std::string> text;
  for (const auto line : std::views::split(is_current ? std::string_view(details.text) : "Loading...", '\n'))
    add_wrapped(text, plain_line(std::string_view(line)), static_cast<std::size_t>(width));
  if (!text.empty() && text.back().empty()) text.pop_back();
  const std::int64_t hidden = std::max<std::int64_t>(std::ssize(text) - rows, 0);
  const std::int64_t start = subject_.pane == Pane::explanation ? 0 : hidden,
                     first = within(start + details_offset_, hidden);
  if (is_current) details_offset_ = first - start;
  Line tabs;
  for (const auto& title : kTitles)
    tabs.push_back({std::string(" ") + title, static_cast<int>(std::string_view(title).size()) + 2,
                    &title - kTitles == static_cast<int>(subject_.pane) ? Style::selected : Style::heading});
  tabs.push_back({hidden == 0 ? "" : fmt::format(" {}-{} of {}", first + 1, first + rows, text.size())});
  out.push_back(std::move(tabs));
  for (const std::string& line : text | std::views::drop(first) | std::views::take(rows)) out.push_back({{line}});
}

void View::add_nodes(std::vector<Line>& out, const ClusterCopy& cluster, int width, int rows) {
  const auto columns = [&](const std::array<std::string, 6>& text, Style state) {
    return narrowed({{0, {text[0], width < kMedium ? 10 : 17}},
                     {0, {text[1], width < kMedium ? 10 : 13, state}},
                     {0, {text[2], 8}},
                     {kMedium, {text[3], 12}},
                     {0, {text[4], 5}},
                     {0, {text[5]}}},
                    width);
  };
  std::vector<const std::pair<std::string, Node>*> found;
  for (const auto& each : cluster.nodes)
    if (each.first.contains(filter_) || each.second.state.contains(filter_) || each.second.reason.contains(filter_))
      found.push_back(&each);
  first_node_ = within(first_node_ + std::exchange(move_, 0), std::ssize(found) - rows);
  out.push_back(
      styled(columns({"NODE", "STATE", "CPUS", "MEMORY(GiB)", "GPUS", "REASON"}, Style::plain), Style::heading));
  if (!cluster.sees_nodes) out.push_back({{"Only operators can view nodes (PrivateData=nodes)."}});
  for (const auto* each : found | std::views::drop(first_node_) | std::views::take(rows)) {
    const auto& [name, node] = *each;
    out.push_back(columns({name, node.state, fmt::format("{}/{}", node.cpus_used, node.cpus),
                           fmt::format("{}/{}", node.memory_mib_used / 1024, node.memory_mib / 1024),
                           node.gpus == 0 ? "" : fmt::format("{}/{}", node.gpus_used, node.gpus), node.reason},
                          node.state == "down"              ? Style::bad
                          : node.state.starts_with("drain") ? Style::waiting
                                                            : Style::plain));
  }
}

std::string View::footer(int width) const {
  if (is_typing_) return "Filter: " + filter_ + "_";
  if (shows_nodes_) return "q quit  n jobs  / filter  j/k scroll";
  const char* whose = shows_all_ ? "mine" : "all";
  return width < kMedium ? fmt::format("q quit  Tab  n nodes  a {}  / filter", whose)
                         : fmt::format("q quit  j/k select  Tab pane  Space/b scroll  n nodes  a {}  / filter", whose);
}

std::vector<Line> View::lines(const ClusterCopy& cluster, const Details& details, const std::string& problem, int width,
                              int height) {
  list_jobs(cluster);
  const std::string title =
      fmt::format("{}: {}, {} running, {} pending{}", cluster.cluster, shows_all_ ? "all jobs" : cluster.user, running_,
                  pending_, filter_.empty() ? "" : "; filter: " + filter_);
  std::vector<Line> out{{cluster.is_ready ? Cell{title, 0, Style::heading} : Cell{"Loading..."}}};
  if (!problem.empty()) out.push_back({{problem, 0, Style::bad}});
  const int rows = std::max(height - static_cast<int>(out.size()) - 2, 1);
  const int job_rows = std::clamp(static_cast<int>(listed_.size()), 1, std::max((rows - 2) / 2, 1));
  page_ = shows_nodes_ ? rows : std::max((rows - 2) / 2, 1);
  if (shows_nodes_) {
    add_nodes(out, cluster, width, rows);
  } else {
    add_jobs(out, cluster, width, job_rows);
    out.emplace_back();
    add_details(out, details, width, std::max(rows - job_rows - 2, 1));
  }
  out.resize(static_cast<std::size_t>(std::max(height - 1, 1)));
  out.push_back({{footer(width), 0, Style::selected}});
  return out;
}

}  // namespace flurm::cli::top
