#!/usr/bin/env python3
"""Plants a bug in a copy of the sources, builds what simulates them, and tells which seed finds it.

usage: tests/mutation/plant.py [--seeds N] [BUG ...]        without a BUG: all of them

Exit status 1 when a bug was not found. Needs a build's tools and some minutes a bug.
The results: docs/develop/testing.md."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]

# Name: what is wrong then, file, text to replace, text in its place. The last three may repeat.
BUGS = {
    "dedup": ("a request that comes twice is carried out twice", "src/domain/state/apply.cpp",
              "  if (const Reply* known = session.replies.find(id.number)) return *known;\n", ""),
    "clock": ("every member puts its own clock into its state", "src/controller/replica/replica.cpp",
              "  state::Reply reply = state::apply(state_, *entry);\n",
              "  state::Entry mine = *entry;\n  mine.now = io::now();\n"
              "  state::Reply reply = state::apply(state_, mine);\n"),
    "early": ("a submission is acknowledged before it is committed", "src/controller/handlers/submit/submit.cpp",
              "  const Result<state::Reply> reply = co_await c.replica.propose(std::move(*checked));\n",
              "  io::spawn([](Replica& replica, state::Command command) -> io::Task<> {\n"
              "    auto proposal = replica.propose(std::move(command));\n"
              "    (void)co_await proposal;\n"
              "  }(c.replica, std::move(*checked)));\n"
              "  Result<state::Reply> reply = state::Reply{};\n"
              "  reply->job = guess;\n"),
    "stale": ("a read does not wait for the read barrier", "src/controller/replica/leader_proxy.cpp",
              "  if (others_.empty() && !may_be_replaced(log_)) co_return Barrier::current;\n",
              "  if (others_.empty() || access == Access::read) co_return Barrier::current;\n"),
    "grant": ("a federation lock is granted before it is committed", "src/controller/handlers/federation/siblings.cpp",
              "    bytes_ += frame.body.size();\n",
              "    if (const auto job = c_.replica.snapshot()->jobs.get(message.job.v);\n"
              "        message.kind == fed::Kind::lock && call_.type == wire::MsgType::REQUEST_SIB_JOB_LOCK &&\n"
              "        job && job->state.pending() && job->fed && job->fed->holder == 0) {\n"
              "      io::spawn([](Replica& replica, state::Command command) -> io::Task<> {\n"
              "        auto proposal = replica.propose(std::move(command));\n"
              "        (void)co_await proposal;\n"
              "      }(c_.replica, state::SiblingMessages{.from = command_.from, .messages = {message}}));\n"
              "      co_return;\n"
              "    }\n"
              "    bytes_ += frame.body.size();\n"),
    "stamp": ("a node's stamp is not compared with the state", "src/controller/leader/nodes/node_stamps.cpp",
              "  if (judge_node(*context.replica.snapshot(), evidence) == agrees) co_return",
              "  if (!evidence.node.empty()) co_return"),
    "database": ("any accounting database is used", "src/controller/leader/accounting/database_guard.cpp",
                 "  const bool is_replacement = !mismatch.empty();", "  const bool is_replacement = false;"),
    "rack": ("requests to dead nodes keep their places", "src/controller/leader/delivery.cpp",
             "  if (has_timed_out && decides) silent_.insert(id);\n", "",
             "src/controller/leader/patient_gate.hpp", "kOverdueMs = 200;", "kOverdueMs = 60'000;"),
    "disks": ("the leader steps down although all disks are slow", "src/controller/ctld/availability.cpp",
              " && !are_all_disks_slow())", ")"),
    "election": ("the election timeout ignores slow writes", "src/controller/ctld/availability.cpp",
                 "tolerate_stalls(stall_ms, write_ms);", "tolerate_stalls(stall_ms, 0);"),
    "directory": ("an unavailable directory is taken not to have the user", "src/slurm/auth/users.cpp",
                  "nullptr && error == 0)", "nullptr)",
                  "src/controller/leader/jobs/user_record.cpp", " && !was_known_here(job))) return", ")) return",
                  "src/controller/leader/jobs/unknown_users.cpp", " || was_known_here(*job);", ";"),
    "retry": ("a job is retried on every node whose prolog it fails", "src/controller/handlers/submit/retry.cpp",
              "!earlier.empty() && failed->allocation", "false && failed->allocation"),
    "quota": ("nodes stay drained for one user's fault", "src/controller/leader/jobs/failing_prologs.cpp",
              "kNoCoincidence = 3;", "kNoCoincidence = 3000;"),
    "lossy": ("one lucky probe moves the leadership", "src/controller/ctld/reach_check.cpp",
              "kRoundsForFew = 5,", "kRoundsForFew = 1,",
              "src/controller/ctld/reach_check.cpp", "kHandoverPauseMs = 30'000;", "kHandoverPauseMs = 0;"),
    "clocks": ("a wrong clock keeps nodes from going DOWN", "src/controller/ctld/availability.cpp",
               "= is_cut_off && !found.text.empty();", "= is_cut_off || !found.text.empty();"),
    "cores": ("a job's cores come from one socket instead of all in turn", "src/domain/sched/select/distribute.cpp",
              "  return d.block_cores && sockets == 0;", "  return sockets == 0;"),
    "vote": ("a vote is sent before it is stored", "src/consensus/raft/core_election.cpp",
             "  if (vote_is_stored()) send(from, VoteReply{false, true});", "  send(from, VoteReply{false, true});"),
    "term": ("an entry of an old term is committed by counting", "src/consensus/raft/core_replication.cpp",
             "  if (index > committed_ && entries_.term_at(index) == vote_.term) commit(index);",
             "  commit(index);"),
    "cut": ("the log on disk forgets that entries were cut off", "src/consensus/wal/log.cpp",
            "  if (cut) buffer_.add({.type = RecordType::cut, .a = cut->after, .b = cut->term});\n", ""),
}
# Found by random histories of the log alone. The others take whole controllers: flurm-sim.
TESTS = {"vote": "raft_driver_test", "term": "raft_test", "cut": "raft_driver_test"}
SIM_OPTIONS = {"grant": ["--federation"]} | dict.fromkeys(
    ("rack", "disks", "election", "directory", "retry", "quota", "lossy", "clocks"), ["--outages"])


def build(tree: pathlib.Path, *targets: str) -> None:
    subprocess.run(["cmake", "--build", "build/release", "--target", *targets], cwd=tree, check=True,
                   stdout=subprocess.DEVNULL, env=os.environ | {"CCACHE_BASEDIR": str(tree)})


def compare_with_slurm(programs: pathlib.Path) -> list[tuple[int, str]]:
    """The recorded seeds of the differential test in which a job gets other cores. Needs root."""
    run = subprocess.run([ROOT / "tests/sandbox.py", ROOT / "tests/e2e/compat/test_generated.py", "Generated"],
                         capture_output=True, text=True,
                         env=os.environ | {"FLURM_BIN": str(programs), "FLURM_SLURM": "24.11"})
    found = re.findall(r"^FAIL: [^\n]*seed=(\d+).*?^ +(job/CPU_IDs[^\n]*)", run.stderr, re.M | re.S)
    return sorted({int(seed): reason for seed, reason in found}.items())


def simulate(name: str, seeds: int, tree: pathlib.Path) -> list[tuple[int, str]]:
    """The seeds that found something, and what."""
    if name == "cores":
        build(tree, "flurmctld", "flurmdbd", "flurmnd", "flurmstepd")
        return compare_with_slurm(tree / "build/release/bin")
    target = TESTS.get(name, "flurm-sim")
    build(tree, target)
    if name in TESTS:
        run = subprocess.run([tree / "build/release/tests" / target, "--gtest_filter=*Random.*"], text=True,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                             env=os.environ | {"FLURM_SEEDS": str(seeds)})
        found = re.findall(r"^FLURM_SEED=(\d+): (.*)", run.stdout, re.M)
        if run.returncode < 0:  # an assertion has stopped it before it could name the seed
            found.append((0, run.stdout.splitlines()[-1]))
    else:
        run = subprocess.run([tree / "build/release/bin/flurm-sim", "--seeds", str(seeds), *SIM_OPTIONS.get(name, [])],
                             capture_output=True, text=True)
        found = re.findall(r"^seed (\d+): BROKEN: ([^;\n]*)", run.stdout, re.M)
    return sorted((int(seed), reason) for seed, reason in found)


def plant(name, seeds, tree):
    what, *edits = BUGS[name]
    for file, old, new in zip(edits[::3], edits[1::3], edits[2::3]):
        text = (tree / file).read_text()
        if text.count(old) != 1:
            sys.exit(f"{file} has changed: the place for '{name}' is not there")
        if "io::now" in new:
            text = text.replace("#include", '#include "io/clock.hpp"\n#include', 1)
        (tree / file).write_text(text.replace(old, new))
    broken = simulate(name, seeds, tree)
    for file in edits[::3]:
        (tree / file).write_text((ROOT / file).read_text())
    tried = "the recorded seeds" if name == "cores" else f"{seeds} histories"
    print(f"{name}: {what}: {len(broken)} of {tried}", flush=True)
    for seed, reason in broken[:3]:
        print(f"    seed {seed}: {reason}", flush=True)
    return bool(broken)


def main():
    arguments = sys.argv[1:]
    seeds = 200
    if "--seeds" in arguments:
        at = arguments.index("--seeds")
        seeds = int(arguments[at + 1])
        del arguments[at:at + 2]
    unknown = [name for name in arguments if name not in BUGS]
    if unknown:
        sys.exit(f"unknown bug '{unknown[0]}': there are {', '.join(BUGS)}")
    with tempfile.TemporaryDirectory(prefix="flurm-plant-") as folder:
        tree = pathlib.Path(folder, "tree")
        shutil.copytree(ROOT, tree, ignore=shutil.ignore_patterns("build", ".git"))
        subprocess.run(["cmake", "--preset", "release"], cwd=tree, check=True, stdout=subprocess.DEVNULL)
        found = [plant(name, seeds, tree) for name in arguments or BUGS]
    return 0 if all(found) else 1


if __name__ == "__main__":
    sys.exit(main())
