// workload/reservations.cpp — see reservations.hpp.
#include "workload/reservations.hpp"

#include <fmt/ranges.h>
#include <algorithm>
#include <set>

#include "conf/lines.hpp"
#include "conf/values.hpp"
#include "model/reservation.hpp"
#include "workload/table.hpp"

namespace flurm::workload {
namespace {

constexpr conf::Word kReservationFlags[] = {
    {"MAINT", model::resv_flag::maint},
    {"OVERLAP", model::resv_flag::overlap},
    {"FLEX", model::resv_flag::flex},
    {"ANY_NODES", model::resv_flag::any_nodes},
    {"HOURLY", model::resv_flag::hourly},
    {"DAILY", model::resv_flag::daily},
    {"WEEKLY", model::resv_flag::weekly},
    {"WEEKDAY", model::resv_flag::weekday},
    {"WEEKEND", model::resv_flag::weekend},
    {"SPEC_NODES", 0},
    {"ALL_NODES", 0},
    {"PART_NODES", 0},
    {"STATIC", 0},
    {"NO_HOLD_JOBS_AFTER_END", 0},
};

Result<Reservation> reservation_of(Record record, TimeZone zone, std::set<std::string>& ignored_flags) {
  const bool is_history = !record.contains("reservationname");
  Reservation out;
  out.name = record[is_history ? "name" : "reservationname"];
  out.nodes = record[is_history ? "nodename" : "nodes"];
  out.licenses = record["licenses"];
  FLURM_TRY(out.start, parse_timestamp(record[is_history ? "timestart" : "starttime"], zone));
  FLURM_TRY(out.end, parse_timestamp(record[is_history ? "timeend" : "endtime"], zone));
  FLURM_TRY(NamedTres tres, parse_named_tres(record["tres"]));
  out.cpus = tres["cpu"];
  if (out.name.empty() || !out.start || !out.end)
    return fail(Errc::einval, "reservation '{}' needs a name, a start and an end", out.name);
  for (const std::string_view flag : conf::split_list(record["flags"])) {
    const auto bit = conf::parse_word(flag, kReservationFlags);
    out.flags |= bit.value_or(0);
    if (!bit) ignored_flags.emplace(flag);
  }
  if (is_history) out.flags &= ~model::resv_flag::recurring;
  return out;
}

Result<void> for_each_scontrol_record(std::string_view text, const std::function<Result<void>(Record)>& visit) {
  Record record;
  LineReader lines(text);
  while (const auto line = lines.next()) {
    for (const std::string_view word : conf::split_list(*line, " \t")) {
      const std::size_t equals = word.find('=');
      const std::string key = folded(word.substr(0, equals));
      if (key == "reservationname" && record.contains(key)) {
        FLURM_TRY_VOID(visit(std::exchange(record, {})));
      }
      if (equals != word.npos && !word.ends_with("=(null)")) record.emplace(key, word.substr(equals + 1));
    }
  }
  if (record.contains("reservationname")) return visit(std::move(record));
  if (text.starts_with("No reservations")) return {};
  return fail(Errc::einval,
              "expected the output of 'scontrol show reservation', or of:\n  sacctmgr -P show reservation "
              "start=now-30days format={}",
              kReservationFormat);
}

}  // namespace

Result<std::vector<Reservation>> read_reservations(std::string_view text, TimeZone zone, Notes& notes) {
  constexpr std::size_t kReservationsMax = 9000;
  constexpr std::string_view kColumns[] = {"timestart", "nodename"};
  std::vector<Reservation> out;
  std::set<std::string> ignored_flags;
  const auto add = [&](Record record) -> Result<void> {
    if (out.size() == kReservationsMax) return fail(Errc::einval, "more than {} reservations", kReservationsMax);
    FLURM_TRY(Reservation reservation, reservation_of(std::move(record), zone, ignored_flags));
    if (reservation.start < reservation.end)
      out.push_back(std::move(reservation));  // or it was deleted before its start
    return {};
  };
  auto table = Table::open(text, kColumns);
  FLURM_TRY_VOID(table ? table->for_each_record(add) : for_each_scontrol_record(text, add));
  if (!ignored_flags.empty())
    notes.push_back(fmt::format("These flags of reservations are ignored: {}.", fmt::join(ignored_flags, ", ")));
  return out;
}

void bind_reservations(std::vector<Reservation>& reservations, Workload& workload) {
  std::map<std::string, std::vector<const Reservation*>> by_name;
  for (Reservation& reservation : reservations) {
    auto& namesakes = by_name[reservation.name];
    if (!namesakes.empty()) reservation.name += fmt::format("#{}", namesakes.size() + 1);
    namesakes.push_back(&reservation);
  }
  Tally unknown;
  for (Job& job : workload.jobs) {
    std::string& name = job.request.reservation;
    if (name.empty()) continue;
    const auto& candidates = by_name[name];
    const auto found = std::ranges::find_if(candidates, [start = job.recorded_start](const Reservation* each) {
      return !start ||
             (each->start <= start && (start < each->end || (each->flags & model::resv_flag::recurring) != 0));
    });
    if (found == candidates.end()) unknown.add(name);
    name = found == candidates.end() ? "" : (*found)->name;
  }
  if (unknown.count != 0)
    workload.notes.push_back(
        fmt::format("Jobs whose reservation --reservations does not define ({}, first: {}) run without one.",
                    unknown.count, unknown.first));
}

}  // namespace flurm::workload
