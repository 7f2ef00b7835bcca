// noded/jobs/container_config.cpp — see container_config.hpp.
#include "noded/jobs/container_config.hpp"

#include <nlohmann/json.hpp>

namespace flurm::noded {
namespace {

using nlohmann::json;

constexpr int kNestingMax = 64;
constexpr std::string_view kScriptInside = "/tmp/slurm/startup";  // SLURM_CONTAINER_BATCH_SCRIPT

json bind_mount(std::string_view source, std::string_view destination, bool read_only) {
  json options = json::array({"bind"});
  if (read_only) options.push_back("ro");
  return {{"destination", destination}, {"type", "none"}, {"source", source}, {"options", options}};
}

/// No more brackets within brackets than `most`: a parser takes memory for each.
bool is_nested_within(std::string_view text, int most) {
  int depth = 0;
  bool quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (quoted) {
      if (c == '\\')
        ++i;
      else if (c == '"')
        quoted = false;
    } else if (c == '"') {
      quoted = true;
    } else if (c == '{' || c == '[') {
      if (++depth > most) return false;
    } else if (c == '}' || c == ']') {
      --depth;
    }
  }
  return true;
}

}  // namespace

Result<ContainerConfig> container_config(std::string_view text, const std::string& bundle,
                                         std::vector<std::string> command, const std::vector<std::string>& environment,
                                         bool is_script) {
  if (!is_nested_within(text, kNestingMax))
    return fail(Errc::einval, "{}/config.json: nested more than {} levels deep", bundle, kNestingMax);
  json config = json::parse(text, nullptr, false);
  if (!config.is_object()) return fail(Errc::einval, "{}/config.json is not a valid JSON object", bundle);
  std::string root;
  try {  // members of the wrong kind
    root = config.at("root").at("path").get<std::string>();
    if (!root.starts_with('/')) root = bundle + "/" + root;
    config["root"]["path"] = root;
    json& process = config["process"];
    process["terminal"] = false;  // its streams are ours
    if (!config.contains("mounts")) config["mounts"] = json::array();
    if (is_script) {
      config["mounts"].push_back(bind_mount(command.front(), kScriptInside, true));
      command.front() = kScriptInside;
    }
    process["args"] = command;
    if (!process.contains("env")) process["env"] = json::array();
    for (const std::string& entry : environment) process["env"].push_back(entry);
  } catch (const json::exception& error) {
    return fail(Errc::einval, "{}/config.json: {}", bundle, error.what());
  }
  // Indentation could make a deeply nested text sixty times as long.
  return ContainerConfig{config.dump(-1, ' ', false, json::error_handler_t::replace), std::move(root),
                         std::move(command)};
}

}  // namespace flurm::noded
