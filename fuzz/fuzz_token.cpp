// fuzz/fuzz_token.cpp — any bytes as a token of auth/slurm or auth/jwt, which is parsed before it is verified.
#include <cstdlib>
#include <tuple>

#include "wire/token.hpp"

namespace {

using namespace flurm;

void token_json(std::string_view json) {
  std::ignore = wire::read_token_header(json);
  std::ignore = wire::read_web_claims(json, "user");
  std::ignore = wire::read_rsa_keys(json);
  const auto claims = wire::read_claims(json);
  if (!claims) return;
  const auto again = wire::read_claims(wire::write_claims(*claims));
  if (!again || again->uid != claims->uid || again->expires != claims->expires || again->payload != claims->payload)
    std::abort();
}

}  // namespace

/// A whole token, or the JSON of one part, which mutations would rarely reach through base64.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  token_json(text);
  std::ignore = wire::is_token(text);
  if (const auto parts = wire::split_token(text))
    for (const std::string_view part : {parts->header, parts->claims, parts->signature})
      if (const auto decoded = wire::from_base64(part)) token_json(*decoded);
  return 0;
}
