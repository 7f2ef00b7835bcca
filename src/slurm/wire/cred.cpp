// wire/cred.cpp — the credentials' fields, and carriage of their exact bytes.
#include "wire/cred.hpp"

#include <limits>
#include <utility>

#include "base/slurm_releases.hpp"
#include "codec/pack.hpp"
#include "codec/unpack.hpp"
#include "wire/token.hpp"

namespace flurm::wire {

using codec::Archive, codec::count, codec::counted, codec::Kind, codec::secret, codec::since, codec::sized,
    codec::until;

namespace {

/// Source: slurm 26.05 plugins/switch/nvidia_imex/switch_nvidia_imex.c.
struct ImexData {
  std::vector<ImexChannel> channels;
};

void fields(Archive& ar, ImexData& m) {
  constexpr std::uint32_t kImexPlugin = 105;
  std::uint32_t plugin = kImexPlugin;
  ar("plugin_id", plugin);
  if (plugin != kImexPlugin) return ar.reject("another switch plugin");
  if (ar.version() >= v25_11) return ar("channels", codec::absent_if_empty(m.channels));
  std::uint32_t id = m.channels.empty() ? kNoVal32 : m.channels.front().id;
  ar("channel", id);
  if (ar.fills() && id != kNoVal32) m.channels = {{.id = id}};
}

void switch_data(Archive& ar, std::vector<ImexChannel>& channels) {
  if (ar.kind() == Kind::fuzz || ar.kind() == Kind::dump) return;
  std::string data = channels.empty() ? "" : codec::pack(ImexData{channels}, ar.version());
  ar("switch_data", codec::bytes(data));
  if (!ar.fills() || data.empty()) return;
  auto imex = codec::unpack<ImexData>(data, ar.version());
  if (!imex) return ar.reject("switch plugin data is not supported");
  channels = std::move(imex->channels);
}

/// A count of width W, then two arrays of that length when it is not 0.
template <class W, class A, class B>
void counted_pair(Archive& ar, const char* size_name, const char* first_name, std::vector<A>& first,
                  const char* second_name, std::vector<B>& second) {
  auto n = static_cast<std::uint32_t>(first.size());
  ar(size_name, count<W>(n));
  if (n == 0 && ar.kind() != Kind::layout) return;
  ar(first_name, sized(first, n));
  ar(second_name, sized(second, n));
}

void body(Archive& ar, Cred& m) {
  ar("step_id", m.step_id);
  ar("id", m.id);
  ar("job_gres_list", counted<std::uint16_t>(m.job_gres_list));
  ar("step_gres_list", counted<std::uint16_t>(m.step_gres_list));
  ar("job_core_spec", m.job_core_spec);
  ar("job_account", m.job_account);
  ar("job_node_addrs", m.job_node_addrs, since(v23_11));
  ar("job_alias_list", m.job_alias_list);
  ar("job_comment", m.job_comment);
  ar("job_constraints", m.job_constraints);
  ar("job_end_time", m.job_end_time, since(v23_02));
  ar("job_extra", m.job_extra, since(v23_02));
  ar("job_exclusive", m.job_exclusive, since(v26_05));
  ar("job_oversubscribe", m.job_oversubscribe, since(v23_02));
  // From 23.02 to 24.05 a switch plugin hides its data behind the NUL of this string. Such strings are refused.
  ar("job_partition", m.job_partition);
  ar("job_qos", m.job_qos, since(v26_05));
  ar("job_reservation", m.job_reservation);
  ar("job_restart_cnt", m.job_restart_cnt);
  ar("job_start_time", m.job_start_time, since(v23_02));
  ar("job_std_err", m.job_std_err);
  ar("job_std_in", m.job_std_in);
  ar("job_std_out", m.job_std_out);
  ar("step_hostlist", m.step_hostlist);
  ar("job_x11", m.job_x11);
  ar("ctime", m.ctime);
  ar("tot_core_cnt", m.tot_core_cnt);
  ar("job_core_bitmap", m.job_core_bitmap);
  ar("step_core_bitmap", m.step_core_bitmap);
  auto core_array_size = static_cast<std::uint32_t>(m.cores_per_socket.size());
  ar("core_array_size", count<std::uint16_t>(core_array_size));
  if (core_array_size != 0 || ar.kind() == Kind::layout) {
    ar("cores_per_socket", sized(m.cores_per_socket, core_array_size));
    ar("sockets_per_node", sized(m.sockets_per_node, core_array_size));
    ar("sock_core_rep_count", sized(m.sock_core_rep_count, core_array_size));
  }
  counted_pair<std::uint32_t>(ar, "cpu_array_count", "cpu_array", m.cpu_array, "cpu_array_reps", m.cpu_array_reps);
  ar("job_nhosts", m.job_nhosts);
  ar("job_ntasks", m.job_ntasks);
  ar("job_hostlist", m.job_hostlist);
  ar("job_licenses", m.job_licenses, since(v23_02));
  counted_pair<std::uint32_t>(ar, "job_mem_alloc_size", "job_mem_alloc", m.job_mem_alloc, "job_mem_alloc_rep_count",
                              m.job_mem_alloc_rep_count);
  counted_pair<std::uint32_t>(ar, "step_mem_alloc_size", "step_mem_alloc", m.step_mem_alloc, "step_mem_alloc_rep_count",
                              m.step_mem_alloc_rep_count);
  ar("job_selinux_context", m.job_selinux_context);
  if (ar.version() >= v24_11) switch_data(ar, m.imex_channels);
}

void body(Archive& ar, SbcastCred& m) {
  if (ar.version() < v23_11) {
    ar("ctime", m.ctime);
    ar("expiration", m.expiration);
    ar("job_id", m.step_id.job_id);
    ar("het_job_id", m.het_job_id);
    ar("step_id", m.step_id.step_id);
    ar("uid", m.id.uid);
    ar("gid", m.id.gid);
    ar("user_name", m.id.pw_name);
    ar("gids", m.id.gids);
  } else {
    ar("step_id", m.step_id, since(v25_11));
    ar("id", m.id);
    ar("ctime", m.ctime);
    ar("expiration", m.expiration);
    ar("job_id", m.step_id.job_id, until(v25_11));
    ar("het_job_id", m.het_job_id);
    ar("step_id", m.step_id.step_id, until(v25_11));
  }
  ar("nodes", m.nodes);
}

template <class C>
std::string packed_body(const C& cred, std::uint16_t version) {
  std::string out;
  {
    codec::Packer packer(out, version);
    body(packer, const_cast<C&>(cred));  // a packer only reads
  }
  return out;
}

/// Whether a string with a token comes next. Fields never look like one: it would take a job of a billion steps.
bool token_ahead(const Archive& ar) {
  const std::string_view ahead = ar.ahead();
  if (ahead.size() < 8 || ahead.substr(4, 3) != "eyJ") return false;
  std::size_t length = 0;  // with the NUL
  for (std::size_t i = 0; i < 4; ++i) length = length << 8 | static_cast<unsigned char>(ahead[i]);
  return length > 1 && length <= ahead.size() - 4 && is_token(ahead.substr(4, length - 1));
}

/// cred/slurm packs the fields into the token.
void from_claims(const Archive& ar, Claims& claims, Cred& m, std::string& wrong) {
  codec::Unpacker unpacker(claims.payload, ar.version());
  body(unpacker, m);
  if (const auto done = unpacker.finish(); !done) wrong = done.error().text;
  if (m.id.uid != claims.uid || m.id.gid != claims.gid) wrong = "the token and its payload name different users";
  if (claims.id && m.id.pw_name.empty()) m.id = std::move(*claims.id);
}

/// That of sbcast has them as members, and no time but the token's: a transfer may outlast it.
void from_claims(const Archive&, Claims& claims, SbcastCred& m, std::string& wrong) {
  if (!claims.sbcast) wrong = "a token without \"sbcast\"";
  if (claims.sbcast) m = std::move(*claims.sbcast);
  m.id = claims.id ? std::move(*claims.id) : Identity{.uid = claims.uid, .gid = claims.gid};
  m.ctime = claims.issued;
  m.expiration = {std::numeric_limits<std::int64_t>::max()};
}

/// Nobody has checked the token yet, as nobody has the signature of other credentials.
template <class C>
void unpack_token(Archive& ar, C& m, std::string_view context) {
  std::string token, wrong;
  ar("token", secret(token));
  const auto parts = split_token(token);
  auto text = parts ? from_base64(parts->claims) : Result<std::string>(fail(parts.error()));
  auto claims = text ? read_claims(*text) : Result<Claims>(fail(text.error()));
  if (!claims) return ar.reject(claims.error().text);
  if (claims->context != context) return ar.reject("the token has the wrong context");
  from_claims(ar, *claims, m, wrong);
  if (!wrong.empty()) return ar.reject(wrong);
  m.signed_bytes = std::move(*text);
  m.signature = std::move(token);
}

template <class C>
void signed_fields(Archive& ar, C& m, std::string_view context) {
  if (token_ahead(ar)) return unpack_token(ar, m, context);
  if (ar.kind() == Kind::pack && is_token(m.signature)) return ar("token", secret(m.signature));
  if (ar.kind() == Kind::pack && !m.signed_bytes.empty()) {
    ar.raw(m.signed_bytes);
  } else {
    std::size_t start = ar.position();
    body(ar, m);
    if (ar.kind() == Kind::unpack) m.signed_bytes = ar.consumed_since(start);
    if (ar.kind() == Kind::fuzz) m.signed_bytes = packed_body(m, ar.version());
  }
  // Until 23.02 Slurm calls this bytes; they always end with the munge text's NUL, so a string is the same.
  ar("signature", secret(m.signature));
}

}  // namespace

void fields(Archive& ar, ImexChannel& m) {
  ar("id", m.id);
  ar("nodes", m.nodes);
}

void fields(Archive& ar, Identity& m) {
  ar("uid", m.uid);
  ar("gid", m.gid);
  ar("pw_name", m.pw_name);
  ar("pw_gecos", m.pw_gecos);
  ar("pw_dir", m.pw_dir);
  ar("pw_shell", m.pw_shell);
  ar("gids", m.gids);
  ar("gr_names", m.gr_names);
  if (ar.kind() == Kind::fuzz && !m.gr_names.empty()) m.gr_names.resize(m.gids.size());
  if (!m.gr_names.empty() && m.gr_names.size() != m.gids.size()) ar.reject("group names do not match groups");
}

void fields(Archive& ar, Cred& m) { signed_fields(ar, m, "launch"); }
void fields(Archive& ar, SbcastCred& m) { signed_fields(ar, m, "sbcast"); }

std::string pack_cred_body(const Cred& cred, std::uint16_t version) { return packed_body(cred, version); }
std::string pack_cred_body(const SbcastCred& cred, std::uint16_t version) { return packed_body(cred, version); }

void versioned_cred(Archive& ar, std::uint16_t& cred_version, Cred& cred) {
  std::uint16_t version = cred_version == 0 ? ar.version() : cred_version;
  ar("cred_version", version);
  if (ar.kind() == Kind::fuzz) version = kVersions[ar.choose(kVersions.size())];
  if (ar.fills()) cred_version = version;
  if (!supported(version)) return ar.reject("the credential has an unsupported protocol version");
  ar.in_version(version, [&] { ar("cred", cred); });
}

}  // namespace flurm::wire
