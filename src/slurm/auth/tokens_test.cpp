// auth/tokens_test.cpp — tokens of auth/slurm: who may make, read and use them, and the files with their keys.
#include "auth/tokens.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "auth/request_credential.hpp"
#include "base/slurm_releases.hpp"
#include "codec/pack.hpp"
#include "codec/unpack.hpp"
#include "gtest/gtest.h"

namespace flurm::auth {
namespace {

constexpr std::int64_t kNow = 1'700'000'000;

/// A folder with keys, and what works with them at a time that the test sets.
class TokensTest : public testing::Test {
 protected:
  TokensTest() {
    char name[] = "/tmp/flurm-tokens-XXXXXX";
    folder = mkdtemp(name);
    put("slurm.key", std::string(32, 'k'));
  }
  ~TokensTest() override { std::filesystem::remove_all(folder); }

  void put(const std::string& name, const std::string& text, mode_t mode = 0600) const {
    std::ofstream(folder + "/" + name, std::ios::binary) << text;
    chmod((folder + "/" + name).c_str(), mode);
  }
  TokenOptions options() {
    return {.folder = folder,
            .cluster = "c",
            .slurm_user = getuid(),
            .node_user = getuid(),
            .on_identity = {},
            .now = [this] { return TimeS{now}; }};
  }
  /// A key set with keys "old" and "new", whose secrets are 32 times `o` and `n`.
  static std::string jwks(const std::string& more_of_old, const std::string& more_of_new) {
    const auto key = [](const std::string& id, char secret, const std::string& more) {
      return fmt::format(R"({{"alg":"HS256","kty":"oct","kid":"{}","k":"{}"{}}})", id,
                         wire::base64url(std::string(32, secret)), more);
    };
    return R"({"keys":[)" + key("old", 'o', more_of_old) + "," + key("new", 'n', more_of_new) + "]}";
  }
  /// A token as somebody makes it who has the key `secret` and any wish.
  static std::string forged(const std::string& header, const wire::Claims& claims, const std::string& secret) {
    const std::string text = wire::base64url(header) + "." + wire::base64url(wire::write_claims(claims));
    return text + "." + wire::base64url(token_mac({.id = {}, .secret = secret, .expires = {}}, text));
  }
  wire::Claims claims() const {
    wire::Claims out;
    out.context = "auth";
    out.issued = {now};
    out.expires = {now + 60};
    out.host = "h";
    return out;
  }

  std::string folder;
  std::int64_t now = kNow;
};

TEST_F(TokensTest, round_trip_tells_who_made_it) {
  const Tokens tokens(options());
  const std::string payload("\0binary\xff", 8);
  const auto text = tokens.encode(payload, geteuid());
  ASSERT_TRUE(text) << text.error().text;
  const auto decoded = tokens.decode(*text);
  ASSERT_TRUE(decoded) << decoded.error().text;
  EXPECT_EQ(decoded->payload, payload);
  EXPECT_EQ(decoded->uid, getuid());
  EXPECT_EQ(decoded->gid, getgid());
  EXPECT_EQ(decoded->encode_time.v, kNow);
  EXPECT_TRUE(tokens.decode(*text)) << "as under Slurm, a token is good until it expires";
}

TEST_F(TokensTest, expires_and_begins) {
  const Tokens tokens(options());
  const std::string text = *tokens.encode("x");
  now += 60;
  EXPECT_TRUE(tokens.decode(text));
  now += 1;
  EXPECT_EQ(tokens.decode(text).error().code, Errc::protocol_authentication);
  wire::Claims later = claims();
  later.not_before = {now + 1};
  const std::string early = forged(R"({"alg":"HS256"})", later, std::string(32, 'k'));
  EXPECT_EQ(tokens.decode(early).error().code, Errc::protocol_authentication);
  now += 1;
  EXPECT_TRUE(tokens.decode(early));
}

TEST_F(TokensTest, only_our_key_and_only_its_algorithm_count) {
  const Tokens tokens(options());
  const std::string secret(32, 'k');
  ASSERT_TRUE(tokens.decode(forged(R"({"alg":"HS256","typ":"JWT"})", claims(), secret)));
  for (const std::string& wrong :
       {forged(R"({"alg":"HS256"})", claims(), std::string(32, 'K')), forged(R"({"alg":"none"})", claims(), secret),
        forged(R"({"alg":"HS512"})", claims(), secret), forged(R"({})", claims(), secret),
        forged("{", claims(), secret), std::string(), std::string(".."), std::string("MUNGE:a:")})
    EXPECT_EQ(tokens.decode(wrong).error().code, Errc::protocol_authentication) << wrong;
  // "alg": "none" and nothing behind the last dot.
  std::string unsigned_one = forged(R"({"alg":"none"})", claims(), secret);
  unsigned_one.resize(unsigned_one.rfind('.') + 1);
  EXPECT_EQ(tokens.decode(unsigned_one).error().code, Errc::protocol_authentication);
  std::string cut = *tokens.encode("x");
  cut.resize(cut.rfind('.') + 1);
  EXPECT_EQ(tokens.decode(cut).error().code, Errc::protocol_authentication);
}

TEST_F(TokensTest, an_altered_token_is_refused_wherever_it_was_altered) {
  const Tokens tokens(options());
  const std::string text = *tokens.encode("x");
  ASSERT_TRUE(tokens.decode(text));
  // The last character holds four bits of the signature and two of nothing.
  for (std::size_t at = 0; at + 1 < text.size(); ++at) {
    std::string other = text;
    other[at] = other[at] == 'A' ? 'B' : 'A';
    EXPECT_FALSE(tokens.decode(other)) << at;
  }
}

TEST_F(TokensTest, a_token_for_something_or_somebody_else_is_none_for_us) {
  const Tokens tokens(options());
  for (const char* context : {"launch", "sbcast", "net", ""}) {
    wire::Claims other = claims();
    other.context = context;
    EXPECT_EQ(tokens.decode(forged(R"({"alg":"HS256"})", other, std::string(32, 'k'))).error().code,
              Errc::protocol_authentication)
        << context;
  }
  EXPECT_FALSE(tokens.decode(*tokens.encode("x", geteuid() + 1)));
  EXPECT_FALSE(tokens.decode(std::string(Tokens::kMessageTokenMax + 1, 'e')));
  const std::string for_a_user = *tokens.encode("x", 4242);
  EXPECT_TRUE(tokens.check_for(4242, for_a_user));
  EXPECT_FALSE(tokens.check_for(4243, for_a_user));
}

TEST_F(TokensTest, a_job_credential_is_good_for_launches_alone) {
  const Tokens tokens(options());
  wire::Cred cred;
  cred.id = {.uid = 1000,
             .gid = 100,
             .pw_name = "ada",
             .pw_gecos = {},
             .pw_dir = {},
             .pw_shell = {},
             .gids = {},
             .gr_names = {}};
  cred.signed_bytes = wire::pack_cred_body(cred, wire::kNewestVersion);
  cred.signature = *tokens.sign(cred);
  const auto travelled = codec::unpack<wire::Cred>(codec::pack(cred, wire::kNewestVersion), wire::kNewestVersion);
  ASSERT_TRUE(travelled) << travelled.error().text;
  const auto verified = tokens.verify(travelled->signature, travelled->signed_bytes, getuid());
  EXPECT_TRUE(verified) << verified.error().text;
  EXPECT_EQ(tokens.verify(travelled->signature, travelled->signed_bytes + " ", getuid()).error().code,
            Errc::node_invalid_job_credential);
  EXPECT_FALSE(tokens.decode(travelled->signature)) << "it says whose job it is, not who sends a message";
  // What every user can get from the local daemon.
  const std::string users = *tokens.encode_for(1000, 100, cred.signed_bytes, wire::kAnyUser, {});
  EXPECT_EQ(tokens.verify(users, *wire::from_base64(wire::split_token(users)->claims), getuid()).error().code,
            Errc::node_invalid_job_credential);
  now += 61;
  EXPECT_FALSE(tokens.verify(travelled->signature, travelled->signed_bytes, getuid()));
}

TEST_F(TokensTest, keys_are_replaced_one_by_one) {
  const Tokens before(options());
  const std::string with_key_file = *before.encode("x");
  put("slurm.jwks", jwks("", R"(,"use":"default")"));
  const Tokens tokens(options());
  const std::string by_new = *tokens.encode("x");
  EXPECT_EQ(wire::read_token_header(*wire::from_base64(wire::split_token(by_new)->header))->kid, "new");
  EXPECT_TRUE(tokens.decode(by_new));
  EXPECT_TRUE(tokens.decode(forged(R"({"alg":"HS256","kid":"old"})", claims(), std::string(32, 'o'))));
  EXPECT_FALSE(tokens.decode(forged(R"({"alg":"HS256","kid":"old"})", claims(), std::string(32, 'n'))));
  EXPECT_FALSE(tokens.decode(forged(R"({"alg":"HS256","kid":"none"})", claims(), std::string(32, 'n'))));
  EXPECT_FALSE(tokens.decode(with_key_file));

  put("slurm.jwks", jwks(fmt::format(R"(,"exp":{})", kNow - 1), ""));
  ASSERT_TRUE(tokens.reach());
  EXPECT_FALSE(tokens.decode(forged(R"({"alg":"HS256","kid":"old"})", claims(), std::string(32, 'o'))));
  const auto expired = tokens.encode("x");
  ASSERT_FALSE(expired) << "the first key signs where none is the default, and it has expired";
  EXPECT_NE(expired.error().text.find("\"old\""), std::string::npos) << expired.error().text;

  put("slurm.jwks", "{");
  EXPECT_EQ(tokens.reach().error().code, Errc::einval);
  EXPECT_TRUE(tokens.decode(by_new)) << "the keys of before stay";
}

TEST_F(TokensTest, files_that_others_may_read_are_refused) {
  put("slurm.key", std::string(32, 'k'), 0604);
  const auto refused = Tokens(options()).reach();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::einval);
  EXPECT_NE(refused.error().text.find(folder + "/slurm.key"), std::string::npos) << refused.error().text;
  EXPECT_NE(refused.error().text.find("0604"), std::string::npos) << refused.error().text;
  EXPECT_EQ(Tokens(options()).encode("x").error().code, Errc::auth_cred_invalid);
  put("slurm.key", std::string(32, 'k'), 0640);
  EXPECT_TRUE(Tokens(options()).reach()) << "a group's is the site's affair, as with Slurm";
  if (geteuid() == 0) {
    ASSERT_EQ(chown((folder + "/slurm.key").c_str(), 4242, 0), 0);
    EXPECT_FALSE(Tokens(options()).reach());
  }
}

TEST(TokenKeys, say_what_is_wrong_and_never_what_is_secret) {
  const std::string secret = wire::base64url(std::string(32, 's'));
  const auto set = [&](const std::string& key) { return R"({"keys":[)" + key + "]}"; };
  const std::string good = R"({"alg":"HS256","kty":"oct","kid":"a","k":")" + secret + "\"}";
  ASSERT_TRUE(TokenKeys::parse(set(good), true));
  for (const std::string& wrong :
       {std::string("{"), std::string("[]"), std::string(R"({"keys":[]})"),
        set(std::string(good).append(",").append(good)), set(R"({"alg":"HS256","kty":"oct","k":")" + secret + "\"}"),
        set(R"({"alg":"none","kty":"oct","kid":"a","k":")" + secret + "\"}"),
        set(R"({"alg":"HS256","kty":"RSA","kid":"a","k":")" + secret + "\"}"),
        set(R"({"alg":"HS256","kty":"oct","kid":"a","k":"c2hvcnQ"})"),
        set(R"({"alg":"HS256","kty":"oct","kid":"a","exp":"soon","k":")" + secret + "\"}")}) {
    const auto keys = TokenKeys::parse(wrong, true);
    ASSERT_FALSE(keys) << wrong;
    EXPECT_EQ(keys.error().text.find(secret), std::string::npos);
  }
  EXPECT_FALSE(TokenKeys::parse("short", false));
}

TEST_F(TokensTest, users_are_who_their_tokens_say) {
  std::vector<wire::Identity> heard;
  TokenOptions with_ids = options();
  with_ids.use_client_ids = true;
  with_ids.on_identity = [&](const wire::Identity& id) { heard.push_back(id); };
  const Tokens tokens(with_ids);
  const wire::Identity ada{.uid = 70'000,
                           .gid = 70'000,
                           .pw_name = "ada",
                           .pw_gecos = {},
                           .pw_dir = "/home/ada",
                           .pw_shell = "/bin/sh",
                           .gids = {27, 70'000},
                           .gr_names = {"sudo", "ada"}};
  ASSERT_TRUE(tokens.decode(*tokens.encode_for(ada.uid, ada.gid, "x", wire::kAnyUser, ada)));
  ASSERT_EQ(heard.size(), 1U);
  EXPECT_EQ(heard[0].pw_name, "ada");
  EXPECT_EQ(heard[0].uid, 70'000U);
  const Tokens without(options());
  ASSERT_TRUE(without.decode(*tokens.encode_for(ada.uid, ada.gid, "x", wire::kAnyUser, ada)));
  EXPECT_EQ(heard.size(), 1U);
}

TEST_F(TokensTest, a_signed_request_is_good_once_and_for_itself_alone) {
  TokenOptions real_time = options();
  real_time.now = {};
  const Tokens tokens(real_time);
  const RequestText drain{"POST", "/api/drain", "{}"};
  const std::string once = *sign_request(tokens, drain);
  const auto signer = request_signer(tokens, once, drain);
  ASSERT_TRUE(signer) << signer.error().text;
  EXPECT_EQ(*signer, getuid());
  EXPECT_FALSE(request_signer(tokens, once, drain)) << "used before";
  EXPECT_TRUE(request_signer(tokens, *sign_request(tokens, drain), drain)) << "the same again is another one";
  EXPECT_FALSE(request_signer(tokens, *sign_request(tokens, drain), {"POST", "/api/resume", "{}"}));
  EXPECT_FALSE(request_signer(tokens, "Slurm " + *tokens.encode("x"), drain));
}

}  // namespace
}  // namespace flurm::auth
