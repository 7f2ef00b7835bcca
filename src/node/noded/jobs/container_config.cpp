// noded/jobs/container_config.cpp — see container_config.hpp.
#include "noded/jobs/container_config.hpp"

#include <nlohmann/json.hpp>

namespace flurm::noded {
namespace {

using nlohmann::json;

constexpr int kNestingMax = 64;

json bind_mount(std::string_view source, std::string_view destination, bool read_only) {
  json options = json::array({"bind"});
  if (read_only) options.push_back("ro");
  return {{"destination", destination}, {"type", "none"}, {"source", source}, {"options", options}};
}

/// Of an object that is not empty, with the closing brace. Indentation could make a nested text sixty times as long.
std::string members_of(const json& object) {
  return object.dump(-1, ' ', false, json::error_handler_t::replace).substr(1);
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
                                         const ContainerChanges& changes) {
  if (!is_nested_within(text, kNestingMax))
    return fail(Errc::einval, "{}/config.json: nested more than {} levels deep", bundle, kNestingMax);
  json config = json::parse(text, nullptr, false);
  if (!config.is_object()) return fail(Errc::einval, "{}/config.json is not a valid JSON object", bundle);
  ContainerConfig out;
  try {  // members of the wrong kind
    out.root = config.at("root").at("path").get<std::string>();
    if (!out.root.starts_with('/')) out.root = bundle + "/" + out.root;
    config["root"]["path"] = out.root;
    if (!config.contains("mounts")) config["mounts"] = json::array();
    for (const ContainerMount& each : changes.mounts)
      config["mounts"].push_back(bind_mount(each.source, each.destination, each.read_only));
    if (const auto hooks = config.find("hooks"); hooks != config.end() && !hooks->is_null())
      for (const std::string_view kind : changes.disabled_hooks) hooks->erase(std::string(kind));
    json process = std::move(config["process"]);
    config.erase("process");
    process["terminal"] = changes.terminal;
    if (!process["env"].is_null()) out.env = process["env"].get<std::vector<std::string>>();
    process.erase("env");
    process.erase("args");
    out.tail = members_of(process) + "," + members_of(config);
  } catch (const json::exception& error) {
    return fail(Errc::einval, "{}/config.json: {}", bundle, error.what());
  }
  return out;
}

}  // namespace flurm::noded
