// state/audit/audit_test.cpp — what apply() records, and the bounds of the trail.
//
// Controllers of different releases compare their states. Once a format is released, its expected texts must stay.
#include <gtest/gtest.h>

#include <algorithm>

#include "state/audit/groups.hpp"
#include "state/audit/name_list.hpp"
#include "state/audit/text.hpp"
#include "state/cluster/restore.hpp"
#include "state/rules.hpp"
#include "state/world.hpp"

namespace flurm::state::audit {
namespace {

const Origin kRoot{0, "root", "10.0.0.1", "rpc", "REQUEST", true};
const Origin kAnn{1000, "ann", "10.0.0.2", "rpc", "REQUEST", false};

struct AuditedWorld : test::World {
  explicit AuditedWorld(int nodes = 4) : World(nodes) {}

  static Entry entry(const Origin& origin, Command command, TimeS time) {
    command.audit_request = std::make_shared<const Request>(Request{origin});
    return {.now = time, .command = std::move(command)};
  }
  /// Through the stored form, as in a controller.
  Reply by(const Origin& origin, Command command) {
    return apply(state, *decode(encode(entry(origin, std::move(command), now), state.format)));
  }
  std::vector<const Record*> records() const { return new_records({}, state.audit_trail); }
  const Record& last() const { return *records().back(); }
  std::size_t count_of(const Origin& origin) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(records(), [&](const Record* each) { return each->origin.uid == origin.uid; }));
  }
  std::string last_text() const {
    std::string out = last().action + " " + last().result;
    for (const Item& item : last().items) {
      out += fmt::format("; {} {}", kind_name(item.kind), item.names);
      for (const Change& each : item.changes) out += fmt::format(" {}:{}>{}", each.field, each.before, each.after);
    }
    return out;
  }
  void comment(const Origin& origin, JobId job, std::string text) {
    UpdateJobs update{.targets = {{.job = job}}, .uid = origin.uid};
    update.comment = std::move(text);
    by(origin, std::move(update));
  }
  void flood(const Origin& origin, JobId job, int times) {
    for (int i = 0; i < times; ++i) comment(origin, job, std::string(1000, 'x') + std::to_string(i));
  }
};

TEST(Audit, gives_no_number_for_a_priority_that_is_computed) {
  AuditedWorld w;
  w.state.settings.multifactor = true;
  UpdateJobs update{.targets = {{.job = w.submit()}}, .by_operator = true};
  update.priority = 5000U;
  w.by(kRoot, update);
  EXPECT_EQ(w.last_text(), "job.update success; job 1 priority:multifactor>5000");
}

TEST(Audit, records_the_old_and_new_values_of_a_job) {
  AuditedWorld w;
  const JobId job = w.submit();
  EXPECT_TRUE(w.records().empty());
  UpdateJobs update{.targets = {{.job = job}}, .by_operator = true};
  update.time_limit = 1500;
  update.pn_min_memory = 100 | kMemoryPerCpu;
  update.begin_time = TimeS{1'800'000'000};
  w.by(kRoot, update);
  EXPECT_EQ(w.last_text(),
            "job.update success; job 1 time_limit:00:10:00>1-01:00:00 "
            "accrue_time:2023-11-14T22:13:20Z>2027-01-15T08:00:00Z begin_time:>2027-01-15T08:00:00Z "
            "pn_min_memory:>100M per CPU");
  EXPECT_EQ(w.last().time, w.now);
  EXPECT_EQ(w.last().origin.address, "10.0.0.1");
  EXPECT_EQ(w.last().items[0].owner.uid, 1000U);
  w.by(kRoot, update);
  EXPECT_EQ(w.last_text(), "job.update success; job 1");
  w.start(w.submit());
  w.by(kAnn, CancelJobs{.targets = {{.job = JobId{2}}}, .signal = 10});
  EXPECT_EQ(w.last_text(), "job.signal success; job 2 signal:>10");
  w.by(kAnn, CancelJobs{.targets = {{.job = JobId{2}}, {.job = JobId{99}}}});
  EXPECT_EQ(w.last_text(), "job.cancel partial; job 2 state:RUNNING>CANCELLED");
}

TEST(Audit, records_side_effects_and_other_objects) {
  AuditedWorld w;
  w.start(w.submit());
  w.by(kRoot,
       UpdateNodes{.nodes = {1, 2, 3}, .state = model::node_flag::drain, .reason = "fan", .weight = std::uint32_t{7}});
  EXPECT_EQ(w.last_text(), "node.update success; node n[2-4] state:IDLE>IDLE+DRAIN reason:>fan weight:1>7");
  w.by(kRoot, UpdateNodes{.nodes = {0}, .state = static_cast<std::uint32_t>(NodeBase::down), .reason = "fire"});
  ASSERT_EQ(w.last().items.size(), 2U);
  EXPECT_EQ(w.last().items[1].changes[0], (Change{"state", "RUNNING", "PENDING"}));

  model::Partition partition = *w.state.partition("all");
  partition.state_up = model::partition_state::down;
  partition.max_time = 10;
  w.by(kRoot, PutPartition{partition});
  EXPECT_EQ(w.last_text(), "partition.update success; partition all max_time:UNLIMITED>00:10:00 state:UP>DOWN");
  w.by(kRoot, PutPartition{{.name = "new", .nodes_text = "n1"}, true});
  EXPECT_EQ(w.last_text(), "partition.create success; partition new exists:no>yes nodes:>n1 total_nodes:>1");
  w.by(kRoot, SetDrain{true, "disks"});
  EXPECT_EQ(w.last_text(), "cluster.drain success; cluster test drain:no>yes drain_reason:>disks");
  w.by(kAnn, UpdateCrontab{.uid = 1000, .text = "# note\nA=1\nB=2\n"});
  w.by(kAnn, UpdateCrontab{.uid = 1000, .text = "# other\nA=1\nB=3\n"});
  EXPECT_EQ(w.last_text(), "crontab.update success; crontab ann lines:B=2>B=3");
}

TEST(Audit, a_task_is_compared_with_the_array_that_it_leaves) {
  AuditedWorld w;
  const JobId array = w.submit_array("0-9");
  w.by(kAnn, CancelJobs{.targets = {{.job = array, .tasks = *model::TaskSet::parse("2-4", 9)}}});
  EXPECT_EQ(w.last_text(), "job.cancel success; job 1_[2-4] state:PENDING>CANCELLED");
  w.by(kAnn, CancelJobs{.targets = {{.job = array, .whole_array = true}}});
  EXPECT_EQ(w.last_text(), "job.cancel success; job 1_[0-1,5-9] state:PENDING>CANCELLED");
  EXPECT_EQ(w.last().items[0].count, 7U);
}

TEST(Audit, rejected_and_repeated_commands_get_no_record) {
  AuditedWorld w;
  w.by(kRoot, DeletePartition{"nosuch"});
  EXPECT_TRUE(w.records().empty());
  Entry entry = AuditedWorld::entry(kRoot, SetDampening{3}, w.now);
  entry.id = {.session = 7, .number = 1};
  apply(w.state, entry);
  apply(w.state, entry);
  EXPECT_EQ(w.records().size(), 1U);
}

TEST(Audit, the_previous_format_has_no_trace_of_it) {
  test::World w;
  w.go_back_to_format(first_format(Rule::has_audit_trail) - 1);
  const Entry entry = AuditedWorld::entry(kRoot, SetDampening{3}, w.now);
  EXPECT_EQ(encode(entry, w.state.format), encode({w.now, SetDampening{3}}, w.state.format));
  apply(w.state, entry);
  EXPECT_TRUE(all_records(w.state.audit_trail).empty());
}

TEST(Audit, a_flood_evicts_only_its_own_records) {
  AuditedWorld w;
  w.state.audit_trail.limits.size_mib = 1;
  const JobId job = w.submit();
  const Origin bob{1001, "bob"};
  w.flood(kRoot, job, 150);  // most of the operators' half
  w.flood(bob, job, 20);
  w.flood(kAnn, job, 2000);
  EXPECT_EQ(w.count_of(kRoot), 150U);
  EXPECT_EQ(w.count_of(bob), 20U);
  EXPECT_EQ(w.count_of(kAnn) + w.state.audit_trail.users.evicted, 2000U);
  EXPECT_EQ(w.last().id, 2170U);

  w.by(kRoot, SetDampening{3});
  const std::uint64_t kept = w.last().id;
  w.flood(kRoot, job, 2000);
  EXPECT_EQ(std::ranges::count(w.records(), kept, &Record::id), 1) << "root's changes of jobs do not evict the others";
  EXPECT_LT(save(w.state).size(), std::size_t{1} << 20);
}

TEST(Audit, changes_of_own_jobs_do_not_erase_what_was_done_to_others) {
  AuditedWorld w;
  w.state.audit_trail.limits.size_mib = 1;
  const JobId own = w.submit();
  SubmitJob foreign = w.job();
  foreign.request.user_id = kAnn.uid + 1;
  w.comment(kAnn, w.run(std::move(foreign)).job, "changed by a coordinator");
  const std::uint64_t kept = w.last().id;
  w.flood(kAnn, own, 2000);
  EXPECT_GT(w.state.audit_trail.users.evicted, 0U);
  EXPECT_EQ(std::ranges::count(w.records(), kept, &Record::id), 1);
}

TEST(Audit, a_flood_on_the_job_of_another_user_spares_their_own_records) {
  AuditedWorld w;
  w.state.audit_trail.limits.size_mib = 1;
  const JobId job = w.submit();
  w.flood(kAnn, job, 40);
  w.flood({1001, "bob"}, job, 2000);
  EXPECT_EQ(w.count_of(kAnn), 40U);
}

TEST(Audit, a_loaded_state_evicts_the_same_records) {
  AuditedWorld w;
  w.state.audit_trail.limits.size_mib = 1;
  const JobId job = w.submit();
  for (std::uint32_t uid = 1; uid < 40; ++uid) w.flood({uid}, job, 10);
  AuditedWorld other = w;
  other.state = *load(save(w.state));
  for (AuditedWorld* each : {&w, &other})
    for (std::uint32_t uid = 30; uid < 400; ++uid) each->flood({uid}, job, 2);
  EXPECT_EQ(state_hash(w.state), state_hash(other.state));
  EXPECT_LE(w.state.audit_trail.users.bytes, 512U << 10);
}

TEST(Audit, records_outlive_the_job_and_expire) {
  AuditedWorld w;
  w.state.audit_trail.limits.retention_s = 8000;
  const JobId job = w.submit();
  w.by(kAnn, CancelJobs{.targets = {{.job = job}}});
  w.now = w.now + 8000;
  w.run(Tick{});
  EXPECT_EQ(w.shown(job), "gone");
  w.by(kRoot, SetDampening{3});
  EXPECT_EQ(w.records().size(), 2U);
  EXPECT_FALSE(expiry_due(w.state.audit_trail, w.now + 1000));
  w.now = w.now + 1001;
  EXPECT_TRUE(expiry_due(w.state.audit_trail, w.now));
  w.run(Tick{});
  EXPECT_EQ(w.records().size(), 1U);
  EXPECT_FALSE(expiry_due(w.state.audit_trail, w.now));
  EXPECT_EQ(w.state.audit_trail.users.bytes, 0U);
}

TEST(Audit, a_change_of_many_objects_is_one_small_record) {
  constexpr std::uint32_t kJobs = 100'000, kNodes = 10'000;
  AuditedWorld w(kNodes);
  UpdateJobs hold{.by_operator = true};
  hold.priority = 0U;
  for (std::uint32_t i = 0; i < kJobs; ++i) hold.targets.push_back({.job = w.submit()});
  w.by(kRoot, hold);
  ASSERT_EQ(w.last().items.size(), Groups::kExactMax + 1) << "each had another priority";
  const Item& rest = w.last().items.back();
  EXPECT_EQ(rest.names, "[33-100000]");
  EXPECT_EQ(rest.changes, (std::vector<Change>{{"hold", "", "admin"}, {"priority", kVarious, "0"}}));

  UpdateNodes drain{.state = model::node_flag::drain, .reason = "power"};
  for (model::NodeId id = 0; id < kNodes; ++id) drain.nodes.push_back(id);
  w.by(kRoot, drain);
  EXPECT_EQ(w.last_text(), "node.update success; node n[1-10000] state:IDLE>IDLE+DRAIN reason:>power");
  EXPECT_LT(w.state.audit_trail.operators.bytes, 20'000U);

  CancelJobs scattered;
  for (std::uint32_t id = 1; id <= kJobs; id += 2) scattered.targets.push_back({.job = JobId{id}});
  w.by(kRoot, scattered);
  EXPECT_TRUE(w.last().items[0].truncated);
  EXPECT_EQ(w.last().items[0].count, kJobs / 2);
  EXPECT_TRUE(list_has(w.last().items[0].names, "1001"));
  EXPECT_LT(w.state.audit_trail.operators.bytes, 150'000U);
}

TEST(Audit, the_jobs_of_many_owners_end_in_an_item_without_one) {
  Groups groups(Kind::job);
  for (std::uint32_t uid = 0; uid < 1000; ++uid) groups.add(std::to_string(uid), {{"a", "b", "c"}}, {uid});
  std::vector<Item> items;
  groups.finish(items);
  ASSERT_EQ(items.size(), Groups::kExactMax + Groups::kOwnersMax + 1);
  EXPECT_EQ(items.back().owner, Owner{});
  EXPECT_EQ(items.back().names, "[96-999]");
}

TEST(Audit, a_restore_is_recorded_and_reuses_no_id) {
  AuditedWorld w;
  w.by(kRoot, SetDampening{3});
  ASSERT_TRUE(prepare_restore(w.state, {.format = kFormat}));
  EXPECT_EQ(w.records().size(), 2U);
  EXPECT_EQ(w.last_text(), "cluster.restore success; cluster test");
  EXPECT_GT(w.last().id, 1'000'000U);
}

TEST(AuditText, is_escaped_and_cut) {
  EXPECT_EQ(escaped("a\n\x1b[2J\\\x7f\xc2\x9b\x9b \xc3\xa4\xe2\x80\xae", 100),  // NOLINT(misc-misleading-bidirectional)
            "a\\n\\u001b[2J\\\\\\u007f\\u009b\ufffd \xc3\xa4\\u202e");
  EXPECT_EQ(escaped("abcd", 4), "abcd");
  EXPECT_EQ(escaped("abcde", 4), "abcd...");
  EXPECT_EQ(escaped("abc\xc3\xa4", 4), "abc...");
}

TEST(AuditText, invalid_bytes_are_stored_as_the_format_in_use_requires) {
  for (const auto& [format, stored] :
       {std::pair{21, "caf\u00e9 \u00e4 \u00e2\\u0082"}, {22, "caf\ufffd \u00e4 \ufffd"}}) {
    Trail trail;
    Request request;
    request.items.emplace_back().changes.push_back({"Comment", "", "caf\xe9 \xc3\xa4 \xe2\x82"});
    append(trail, std::move(request), TimeS{1}, static_cast<std::uint16_t>(format));
    EXPECT_EQ(all_records(trail).at(0)->items.at(0).changes.at(0).after, stored);
  }
}

TEST(AuditNames, are_found_without_expansion) {
  constexpr std::string_view kList = "n[08-12,20],login,gpu[1-100],[7-9],12_[0-8:2],15.0";
  for (const char* name : {"n08", "n12", "n20", "login", "gpu1", "gpu100", "8", "12_4"})
    EXPECT_TRUE(list_has(kList, name)) << name;
  for (const char* name : {"n8", "n13", "n", "log", "gpu01", "gpu101", "gpu1x", "12_3", "12", "10", ""})
    EXPECT_FALSE(list_has(kList, name)) << name;
  for (const char* job : {"7", "12", "12_2", "15"}) EXPECT_TRUE(list_has_job(kList, job)) << job;
  for (const char* job : {"1", "12_1", "150"}) EXPECT_FALSE(list_has_job(kList, job)) << job;
  std::string list(kList);
  EXPECT_TRUE(cut_list(list, 8));
  EXPECT_EQ(list, "n[08-12]");
}

}  // namespace
}  // namespace flurm::state::audit
