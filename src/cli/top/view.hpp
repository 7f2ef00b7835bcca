// cli/top/view.hpp — what `flurm top` shows, and what its keys do. It touches neither the terminal nor the network.
#pragma once
#include <optional>

#include "cli/top/cluster_copy.hpp"
#include "cli/top/screen.hpp"

namespace flurm::cli::top {

enum class Pane : std::uint8_t { explanation, output, errors };

/// What the lower half is about. It changes when the job's row does.
struct Subject {
  Job job;
  Pane pane = Pane::explanation;
  bool operator==(const Subject&) const = default;
};

struct Details {
  Subject subject;
  std::string text;
};

class View {
 public:
  explicit View(bool shows_all) : shows_all_(shows_all) {}

  /// Returns false to quit.
  bool press(int pressed);
  /// `problem`: for a line of its own, unless it is empty.
  std::vector<Line> lines(const ClusterCopy& cluster, const Details& details, const std::string& problem, int width,
                          int height);
  /// After lines(); its job has the ID 0 if none is selected.
  const Subject& subject() const { return subject_; }

 private:
  void list_jobs(const ClusterCopy& cluster);
  void add_jobs(std::vector<Line>& out, const ClusterCopy& cluster, int width, int rows);
  void add_details(std::vector<Line>& out, const Details& details, int width, int rows);
  void add_nodes(std::vector<Line>& out, const ClusterCopy& cluster, int width, int rows);
  void edit_filter(int pressed);
  std::string footer(int width) const;

  bool shows_all_, shows_nodes_ = false, is_typing_ = false;
  std::string filter_;
  std::vector<std::int64_t> listed_;  // jobs, in their order
  std::optional<std::uint64_t> listed_version_;
  std::int64_t running_ = 0, pending_ = 0;
  Subject subject_;
  std::int64_t move_ = 0;  // rows that the keys have asked for since lines()
  std::int64_t selected_row_ = 0, first_job_ = 0, first_node_ = 0;
  std::int64_t details_offset_ = 0;  // lines from the top of an explanation; from the end of output, negative
  std::int64_t page_ = 1;
};

}  // namespace flurm::cli::top
