// auth/sha3.cpp — see sha3.hpp.
#include "auth/sha3.hpp"

#include <openssl/evp.h>
#include <array>
#include <cstring>
#include <memory>

namespace flurm::auth {

bool sha3_matches(std::string_view payload, wire::MsgType type, std::string_view body) {
  constexpr char kSha3Plugin = 4;
  std::array<unsigned char, 32> hash{};
  if (payload.size() != 1 + hash.size() || payload.front() != kSha3Plugin) return false;
  const auto number = static_cast<std::uint16_t>(type);
  const std::array suffix{static_cast<unsigned char>(number >> 8), static_cast<unsigned char>(number)};
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  return context && EVP_DigestInit_ex(context.get(), EVP_sha3_256(), nullptr) == 1 &&
         EVP_DigestUpdate(context.get(), body.data(), body.size()) == 1 &&
         EVP_DigestUpdate(context.get(), suffix.data(), suffix.size()) == 1 &&
         EVP_DigestFinal_ex(context.get(), hash.data(), nullptr) == 1 &&
         std::memcmp(hash.data(), &payload[1], hash.size()) == 0;
}

}  // namespace flurm::auth
