// tests/interop/libslurm/libslurm_test.cpp — every message we describe, against Slurm's library in each of its
// protocols.
//
// Goal: our bytes are Slurm's bytes. Method: a random message is packed by us and unpacked by libslurmfull, which
// must consume all of it; then the library packs what it understood, and the result must equal ours byte for byte.
// limits.txt has the exceptions. Each case runs in its own process, because the library exits on some errors.
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "consistent.hpp"
#include "field_trace.hpp"
#include "gtest/gtest.h"
#include "libslurm.hpp"
#include "wire/msg/topology.hpp"
#include "wire/registry.hpp"

namespace flurm::interop {
namespace {

using wire::MessageInfo, wire::MsgType;
constexpr int kSeeds = 200;

struct Case {
  const MessageInfo* info;
  std::uint16_t version;
  bool repack;
  std::vector<std::string> lost;  // "/STRUCTURE.FIELD/"
  std::string topology;           // the library reads only the topology of its configured plugin
  std::uint32_t topology_id = 0;
};

void PrintTo(const Case& each, std::ostream* out) {
  std::string release(wire::release_name(each.version));
  std::ranges::replace(release, '.', '_');
  *out << each.info->name() << (each.topology.empty() ? "" : "_") << each.topology << "_" << release;
}

/// The names in the rows of limits.txt that are of `kind`, and apply to this library and `version`.
std::vector<std::string> limits(std::string_view kind, std::uint16_t version) {
  const auto has = [](const std::string& list, std::uint16_t release) {
    return list == "all" || list.contains(wire::release_name(release));
  };
  std::ifstream file(FLURM_LIMITS);
  FLURM_CHECK(file.is_open(), "cannot read {}", FLURM_LIMITS);
  std::vector<std::string> names;
  for (std::string line; std::getline(file, line);) {
    std::string first, libraries, protocols, name;
    std::istringstream(line) >> first >> libraries >> protocols >> name;
    if (first == kind && has(libraries, LibSlurm::release()) && has(protocols, version)) names.push_back(name);
  }
  return names;
}

void add_topologies(std::vector<Case>& cases, Case each) {
  const auto add = [&](const char* name, std::uint32_t id) {
    each.topology = name;
    each.topology_id = id;
    cases.push_back(each);
  };
  add("tree", wire::topology_plugin::tree);
  if (each.version < wire::v23_11) return;
  add(LibSlurm::release() < wire::v25_05 ? "default" : "flat", wire::topology_plugin::flat);
  add("block", wire::topology_plugin::block);
  if (each.version < wire::v26_05) return;
  add("ring", wire::topology_plugin::ring);
  add("torus3d", wire::topology_plugin::torus3d);
}

std::vector<Case> all_cases() {
  const std::uint16_t release = LibSlurm::release();
  FLURM_CHECK(wire::released(release), "the library has the unknown protocol {:#x}", release);
  const int earlier = release < wire::v24_11 ? 2 : 3;  // how many releases before its own a library speaks
  std::vector<Case> cases;
  for (std::uint16_t version : wire::kVersions) {
    if (version > release || version < release - (earlier << 8)) continue;
    auto unknown = limits("unknown", version), one_way = limits("one-way", version), lost = limits("lost", version);
    for (std::string& field : lost) field = "/" + field + "/";
    for (const MessageInfo& info : wire::messages()) {
      if (!info.in(version) || std::ranges::count(unknown, info.name())) continue;
      const Case each{&info, version, !std::ranges::count(one_way, info.name()), lost, ""};
      if (info.type == MsgType::RESPONSE_TOPO_INFO) {
        add_topologies(cases, each);
      } else {
        cases.push_back(each);
      }
    }
  }
  return cases;
}

std::string shown(const TracedField& field) {
  std::string text = field.path + " ";
  for (char byte : field.bytes.substr(0, 24)) text += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return text;
}

/// The field that has the last of the first `size` bytes.
std::string last_field(const Case& each, std::string_view body, std::size_t size) {
  std::string last = "nothing";
  for (const TracedField& field : trace_fields(*each.info, body, each.version)) {
    if (field.bytes.data() < body.data() + size) last = shown(field);
  }
  return last;
}

std::vector<TracedField> kept_fields(const Case& each, std::string_view body) {
  std::vector<TracedField> fields = trace_fields(*each.info, body, each.version);
  std::erase_if(fields, [&](const TracedField& field) {
    return std::ranges::any_of(each.lost, [&](const std::string& lost) { return field.path.contains(lost); });
  });
  fields.push_back({"the end", ""});
  return fields;
}

/// Empty: all is well.
std::string compare(LibSlurm& library, const Case& each, const std::string& body) {
  const LibSlurm::Outcome outcome = library.round_trip(static_cast<std::uint16_t>(each.info->type), body, each.repack);
  if (!outcome.unpacked || outcome.left_over != 0) {
    return fmt::format("  the library {} with {} of {} bytes left, after {}\n", outcome.unpacked ? "stops" : "fails",
                       outcome.left_over, body.size(), last_field(each, body, body.size() - outcome.left_over));
  }
  if (!each.repack || outcome.repacked == body) return "";
  const std::vector<TracedField> ours = kept_fields(each, body), theirs = kept_fields(each, outcome.repacked);
  std::string problem;
  for (std::size_t i = 0; i < std::min(ours.size(), theirs.size()); ++i) {
    if (ours[i] != theirs[i]) problem += fmt::format("  ours {}, theirs {}\n", shown(ours[i]), shown(theirs[i]));
    if (ours[i].path != theirs[i].path) break;
  }
  return problem;
}

/// Prints the first message that fails.
bool check(const Case& each, const std::string& folder) {
  LibSlurm library(folder, each.version, each.topology);
  for (std::uint64_t seed = 0; seed < kSeeds; ++seed) {
    const wire::AnyMessage message = each.info->fuzz(seed, each.version);
    if (each.topology_id) static_cast<wire::TopoInfoResponse*>(message.get())->plugin_id = each.topology_id;
    make_consistent(each.info->type, message.get(), each.version);
    const std::string problem = compare(library, each, each.info->pack(message.get(), each.version));
    if (problem.empty()) continue;
    fmt::print(stderr, "seed {}: {}\n{}", seed, each.info->dump(message.get(), each.version), problem);
    return false;
  }
  return true;
}

class Interop : public ::testing::TestWithParam<Case> {};

TEST_P(Interop, bytes_are_slurms) {
  std::string folder = std::filesystem::temp_directory_path() / fmt::format("flurm-interop-{}", getpid());
  std::filesystem::create_directories(folder);
  const pid_t child = fork();
  ASSERT_GE(child, 0);
  if (child == 0) _exit(check(GetParam(), folder) ? 0 : 1);
  int status = -1;
  waitpid(child, &status, 0);
  std::filesystem::remove_all(folder);
  EXPECT_EQ(status, 0) << (WIFSIGNALED(status) ? "the library crashed" : "the reason is above");
}

INSTANTIATE_TEST_SUITE_P(All, Interop, ::testing::ValuesIn(all_cases()), ::testing::PrintToStringParamName());

}  // namespace
}  // namespace flurm::interop
