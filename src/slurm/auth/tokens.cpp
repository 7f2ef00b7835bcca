// auth/tokens.cpp — see tokens.hpp.
#include "auth/tokens.hpp"

#include <unistd.h>

#include <chrono>
#include <cstdint>
#include <utility>

#include "base/log.hpp"
#include "base/slurm_releases.hpp"
#include "codec/pack.hpp"

namespace flurm::auth {
namespace {

constexpr std::string_view kAlgorithm = "HS256";

std::string short_host_name() {
  char name[256] = "";
  gethostname(name, sizeof name - 1);
  return std::string(name).substr(0, std::string_view(name).find('.'));
}

bool is_of_message(const wire::Claims& claims) { return claims.context == "auth" || claims.context == "sack"; }

template <class... Args>
auto refuse(fmt::format_string<Args...> text, Args&&... args) {
  return fail(Errc::protocol_authentication, "auth/slurm: {}", fmt::format(text, std::forward<Args>(args)...));
}

Decoded decoded(wire::Claims claims) {
  return {.uid = claims.uid,
          .gid = claims.gid,
          .payload = std::move(claims.payload),
          .encode_time = claims.issued,
          .expires = claims.expires};
}

}  // namespace

Tokens::Tokens(TokenOptions options) : options_(std::move(options)), host_(short_host_name()) {}

TimeS Tokens::now() const {
  using namespace std::chrono;
  if (options_.now) return options_.now();
  return {duration_cast<seconds>(system_clock::now().time_since_epoch()).count()};
}

Result<void> Tokens::reach() const {
  const auto file = find_token_keys(options_.folder);
  if (!file)
    return fail(Errc::einval, "AuthType=auth/slurm needs a key: neither {}/slurm.jwks nor {}/slurm.key exists",
                options_.folder, options_.folder);
  FLURM_TRY(TokenKeys read, TokenKeys::read(*file, options_.slurm_user));
  const std::lock_guard lock(mutex_);
  keys_ = std::make_shared<const TokenKeys>(std::move(read));
  return {};
}

std::shared_ptr<const TokenKeys> Tokens::keys() const {
  {
    const std::lock_guard lock(mutex_);
    if (keys_) return keys_;
  }
  if (const auto read = reach(); !read) log(Level::error, "auth.no_key", {{"error", read.error().text}});
  const std::lock_guard lock(mutex_);
  return keys_;
}

Result<std::string> Tokens::make(wire::Claims claims) const {
  const auto keys = this->keys();
  if (!keys) return fail(Errc::auth_cred_invalid, "auth/slurm has no key");
  const TokenKey& key = keys->usual();
  claims.issued = now();
  claims.expires = claims.issued + options_.ttl_s;
  if (key.expires && key.expires < claims.issued)
    return fail(Errc::auth_cred_invalid, "the signing key \"{}\" has expired: set another default in slurm.jwks",
                key.id.value_or(""));
  claims.version = wire::kNewestVersion;
  claims.cluster = options_.cluster;
  claims.host = host_;
  std::string token = wire::base64url(wire::write_token_header({.alg = std::string(kAlgorithm), .kid = key.id})) + "." +
                      wire::base64url(wire::write_claims(claims));
  const std::string mac = token_mac(key, token);
  return token.append(".").append(wire::base64url(mac));
}

/// Checks everything but what the token is for. Nothing in it is believed before its signature was right.
Result<wire::Claims> Tokens::open(std::string_view token, uid_t reader) const {
  const auto keys = this->keys();
  if (!keys) return fail(Errc::auth_cred_invalid, "auth/slurm has no key");
  const auto parts = wire::split_token(token);
  if (!parts) return refuse("the credential is not a token");
  const auto header_text = wire::from_base64(parts->header);
  const auto header =
      header_text ? wire::read_token_header(*header_text) : Result<wire::TokenHeader>(fail(Errc::corrupt));
  if (!header) return refuse("the token has no header");
  // What the header says of the algorithm is compared, never followed.
  if (header->alg != kAlgorithm) return refuse("a token must be signed with {}", kAlgorithm);
  const TokenKey* key = keys->find(header->kid);
  if (!key) return refuse("the token is signed with a key that slurm.jwks does not have");
  const TimeS now = this->now();
  if (key->expires && key->expires < now)
    return refuse("the key \"{}\" of the token has expired", key->id.value_or(""));
  const auto mac = wire::from_base64(parts->signature);
  if (!mac || !token_mac_matches(*key, parts->signed_text, *mac))
    return refuse("the token is not signed with this cluster's key");
  const auto text = wire::from_base64(parts->claims);
  auto claims = text ? wire::read_claims(*text) : Result<wire::Claims>(fail(text.error()));
  if (!claims) return refuse("{}", claims.error().text);
  if (claims->restrict_uid != wire::kAnyUser && claims->restrict_uid != reader)
    return refuse("the token is for user {}, not for {}", claims->restrict_uid, reader);
  if (claims->expires < now) return refuse("the token expired {} s ago", now - claims->expires);
  if (claims->not_before > now) return refuse("the token is not valid for another {} s", claims->not_before - now);
  return claims;
}

Result<wire::Claims> Tokens::open_message(std::string_view token, uid_t reader) const {
  if (token.size() > kMessageTokenMax)
    return refuse("the token has {} bytes; the limit is {}", token.size(), kMessageTokenMax);
  FLURM_TRY(wire::Claims claims, open(token, reader));
  // A job's credential says whose job it is, not who sends it.
  if (!is_of_message(claims))
    return refuse("a token with context \"{}\" cannot authenticate a message", claims.context);
  return claims;
}

Result<std::string> Tokens::encode(std::string_view payload, std::optional<uid_t> restrict_uid) const {
  wire::Claims claims;
  claims.context = "auth";
  claims.uid = getuid();
  claims.gid = getgid();
  claims.restrict_uid = restrict_uid.value_or(wire::kAnyUser);
  claims.payload = payload;
  return make(std::move(claims));
}

Result<std::string> Tokens::encode_for(uid_t uid, gid_t gid, std::string_view payload, uid_t restrict_uid,
                                       std::optional<wire::Identity> identity) const {
  wire::Claims claims;
  claims.context = "sack";
  claims.uid = uid;
  claims.gid = gid;
  claims.restrict_uid = restrict_uid;
  claims.payload = payload;
  claims.id = std::move(identity);
  return make(std::move(claims));
}

Result<Decoded> Tokens::decode(std::string_view credential) const {
  FLURM_TRY(wire::Claims claims, open_message(credential, geteuid()));
  if (options_.use_client_ids && options_.on_identity && claims.id) options_.on_identity(*claims.id);
  return decoded(std::move(claims));
}

Result<void> Tokens::check_for(uid_t uid, std::string_view token) const {
  const auto claims = open_message(token, uid);
  return claims ? Result<void>() : fail(claims.error());
}

Result<std::string> Tokens::sign(const wire::Cred& cred) const {
  wire::Claims claims;
  claims.context = "launch";
  claims.uid = cred.id.uid;
  claims.gid = cred.id.gid;
  claims.restrict_uid = options_.node_user;
  claims.payload = cred.signed_bytes;
  if (!cred.id.pw_name.empty()) claims.id = cred.id;
  return make(std::move(claims));
}

Result<std::string> Tokens::sign(const wire::SbcastCred& cred) const {
  wire::Claims claims;
  claims.context = "sbcast";
  claims.uid = cred.id.uid;
  claims.gid = cred.id.gid;
  claims.restrict_uid = options_.node_user;
  if (!cred.id.pw_name.empty()) claims.id = cred.id;
  claims.sbcast = cred;
  return make(std::move(claims));
}

Result<std::string> Tokens::sign(const wire::NodeAddrs& addresses, std::uint16_t) const {
  wire::Claims claims;
  claims.context = "net";
  claims.uid = getuid();
  claims.gid = getgid();
  claims.restrict_uid = options_.node_user;
  claims.addresses = addresses;
  return make(std::move(claims));
}

/// Who holds the key is SlurmUser or a daemon of the cluster, so there is no signer to compare.
Result<void> Tokens::verify(std::string_view signature, std::string_view signed_bytes, uid_t) const {
  const auto refused = [](const std::string& why) { return fail(Errc::node_invalid_job_credential, "{}", why); };
  if (signature.size() > kJobTokenMax)
    return refused(fmt::format("the token is too long ({} bytes)", signature.size()));
  const auto claims = open(signature, geteuid());
  if (!claims && claims.error().code == Errc::auth_cred_invalid) return fail(claims.error());
  if (!claims) return refused(claims.error().text);
  if (claims->context != "launch" && claims->context != "sbcast")
    return refused(fmt::format("auth/slurm: a token with context \"{}\" is not a job credential", claims->context));
  const auto text = wire::from_base64(wire::split_token(signature)->claims);
  if (!text || *text != signed_bytes) return refused("the token belongs to another credential");
  return {};
}

Result<wire::NodeAddrs> Tokens::read_addresses(std::string_view credential, std::uint16_t, uid_t) const {
  if (credential.size() > kJobTokenMax) return refuse("the token is too long ({} bytes)", credential.size());
  FLURM_TRY(wire::Claims claims, open(credential, geteuid()));
  if (claims.context != "net" || !claims.addresses) return refuse("the token has no addresses");
  return std::move(*claims.addresses);
}

Result<Decoded> read_checked_token(std::string_view token) {
  const auto parts = wire::split_token(token);
  const auto text = parts ? wire::from_base64(parts->claims) : Result<std::string>(fail(parts.error()));
  auto claims = text ? wire::read_claims(*text) : Result<wire::Claims>(fail(text.error()));
  if (!claims || !is_of_message(*claims)) return refuse("the credential cannot be read");
  return decoded(std::move(*claims));
}

}  // namespace flurm::auth
