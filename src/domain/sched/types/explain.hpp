// sched/types/explain.hpp — everything that keeps a job waiting, and what would let it start.
//
// Nothing here has rules of its own. Obstacles are read from a real pass with that pass's own checks, and a remedy is
// named only after a pass on the changed job has started it.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sched/types/plan.hpp"

namespace flurm::sched {

struct Obstacle {
  /// Which word of PrivateData hides `detail`.
  enum class About : std::uint8_t { job, nodes, partitions, reservations, usage, budget };
  static constexpr std::size_t kJobsMax = 10;

  model::JobReason reason = model::JobReason::none;
  std::string text;         ///< a sentence
  std::string detail = {};  ///< another one, with names and numbers
  About about = About::job;
  std::string partition = {};    ///< empty: wherever it would run
  TimeS until = {};              ///< when it goes away by itself; 0: not known
  std::vector<JobId> jobs = {};  ///< the first of those that it waits for, that are ahead, or that hold what it needs
  std::size_t job_count = 0;     ///< all of those
  bool is_avoidable = false;     ///< the job can start on other nodes while this lasts
  bool is_permanent = false;     ///< it lasts until the request or the configuration changes
};

struct Remedy {
  std::string option;      ///< for programs: "--time=85", "no --nodelist"
  std::string text;        ///< for people: "--time=1:25:00", "remove --nodelist"
  std::string update;      ///< for `scontrol update`: "TimeLimit=1:25:00"; empty if only operators may change that
  model::Job changed;      ///< the job that a pass started
  bool starts_now = true;  ///< false: it only lets a job start some time that otherwise never would
};

enum class Certainty : std::uint8_t {
  now,
  firm,    ///< it starts by the forecast unless a node fails or another job gets ahead of it
  likely,  ///< the forecast is an estimate
  unknown,
  never,  ///< an obstacle is permanent
};

/// Moves a recurring reservation to its next occurrence, and returns whether it has one.
using Recurrence = std::function<bool(model::Reservation&)>;

struct Explanation {
  bool starts_now = false;  ///< the next pass starts it, or a task of it; then there is nothing else to say
  std::vector<Obstacle> obstacles;
  /// It is held, or waits for a job or a time. Other obstacles and remedies are those that it meets once that is over.
  bool is_ineligible = false;
  std::vector<Remedy> remedies;  ///< each is enough by itself
  Certainty certainty = Certainty::unknown;
  std::optional<Forecast> forecast;
  TimeS earliest_start;     ///< even if all other jobs were gone; 0 unless that is in the future
  TimeS likely_start;       ///< by predicted run times; 0 unless it is earlier than the forecast
  bool is_guessed = false;  ///< the forecast waits for a job without a time limit
  /// A job that is queued already may get its nodes, its licenses or its room under a limit first.
  bool is_contested = false;
};

/// "2 v100 GPUs", "1 shard", "50 mps"
std::string gres_text(std::uint64_t count, const std::string& name, const std::string& type);

/// `job` is one of the view's pending ones. Costs up to some dozens of passes in a short queue, ten in a long one.
Explanation explain(Planner& planner, const View& view, const Limits& limits, JobId job, TimeS now,
                    const Recurrence& recurrence = {});
/// The same without remedies, for two passes.
Explanation assess(Planner& planner, const View& view, const Limits& limits, JobId job, TimeS now,
                   const Recurrence& recurrence = {});

}  // namespace flurm::sched
