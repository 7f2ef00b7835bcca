// state/command_table_test.cpp — the names, numbers and first formats of the commands, which releases have frozen.
#include "state/command_table.hpp"

#include <gtest/gtest.h>

#include "state/command.hpp"
#include "state/format.hpp"

namespace flurm::state {
namespace {

// Only append to this list. Number, name, first format.
constexpr std::string_view kGoldenCommands = R"(
1 Configure 9
2 SubmitJob 9
3 Schedule 9
4 CancelJobs 9
5 UpdateJobs 9
6 RequeueJobs 9
7 SuspendJobs 9
8 EndBatch 9
9 NodeCleaned 9
10 LaunchAnswered 9
11 RegisterNode 9
12 NodesSeen 9
13 UpdateNodes 9
14 PutPartition 9
15 DeletePartition 9
16 EffectsDone 9
17 Tick 9
18 TopJobs 9
19 UseFormat 9
20 SetDrain 9
21 PutReservation 9
22 DeleteReservation 9
23 AddNodes 9
24 RemoveNode 9
25 AwaitStart 9
26 EndAllocation 9
27 CreateStep 9
28 QueueStep 9
29 EndStep 9
30 SignalStep 9
31 UpdateStep 9
32 EndInactive 9
33 SubmitHetJob 9
34 ControllerScriptEnded 9
35 SetTriggers 9
36 ClearTriggers 9
37 NoteEvent 9
38 RebootNodes 9
39 PutBooks 9
40 ForgetReports 9
41 ReportAll 9
42 UpdateCrontab 9
43 SetCronStarts 9
44 PreemptJobs 9
45 SetDampening 9
46 PowerNodes 12
47 SetPowerExceptions 12
48 SetMigration 12
49 Adopt 12
50 SettleDependencies 12
51 SetBufferPools 12
52 StageIn 12
53 BufferStepEnded 12
54 SetFederation 15
55 SiblingMessages 15
56 SiblingEvent 15
57 FederationTick 15
58 RemoveSiblingJob 15
59 ReleaseJobLock 15
60 SetRouting 15
61 StartQueuedStep 15
62 AwaitSteps 15
63 ReconcileRestore 15
64 ChangeSignIns 15
65 RecordAction 17
66 ResetTime 17
67 MemoryReduced 19
68 RetryChecked 20
69 JobStalled 20
70 ActOnNodes 21
71 IdleGpusJudged 21
72 BeginTerm 22
73 ContradictState 22
74 AcceptState 22
75 SetDatabase 22
76 SetBarredUsers 22
77 ChangeConfigFiles 22
78 SetRetryOptions 22
79 RerunJobs 22
80 UpdateGpus 22
81 RequestNodeCheck 22
82 ChangeBudgets 22
83 PromoteJobs 22
84 CountIdle 22
)";

constexpr std::size_t kReleasedCommands = 71;  // of 0.4.0

TEST(CommandTable, lists_every_command_with_its_number_and_first_format) {
  std::string listed = "\n";
  for (const CommandDeclaration& each : command_table())
    listed += fmt::format("{} {} {}\n", each.number, each.name, each.first_format);
  EXPECT_EQ(listed, kGoldenCommands);
}

TEST(CommandTable, a_new_command_has_a_format_that_no_release_has) {
  for (const CommandDeclaration& each : command_table()) {
    EXPECT_EQ(each.first_format > kLastReleaseFormat, each.number > kReleasedCommands) << each.name;
    EXPECT_LT(each.first_format, kFormat) << each.name;  // this test's kFormat is that of the next release
  }
}

TEST(CommandTable, decides_the_format_of_a_command) {
  EXPECT_EQ(format_of(SubmitJob{}), 9);
  EXPECT_EQ(format_of(StageIn{}), 12);
  EXPECT_EQ(format_of(ChangeSignIns{}), 15);
}

}  // namespace
}  // namespace flurm::state
