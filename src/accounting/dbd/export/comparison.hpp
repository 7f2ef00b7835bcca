// dbd/export/comparison.hpp — FLURM's association data beside slurmdbd's, and requests that make them equal. Pure.
#pragma once
#include <string>
#include <vector>
#include "acct/books.hpp"
#include "codec/pack.hpp"
#include "wire/msg/dbd_conditions.hpp"
#include "wire/msg_type.hpp"

namespace flurm::dbd {

struct ExportRequest {
  std::string what;  ///< "add account physics"
  wire::MsgType type;
  std::string body;
  /// Controllers store the IDs of associations, QOS and TRES, so a new row of this table should get this ID.
  std::string table{};
  std::uint32_t id = 0;
};

/// Records are matched by name.
struct Comparison {
  const acct::Books& ours;
  const acct::Books& theirs;
  std::uint16_t version;
  std::vector<ExportRequest> requests{};

  template <class Message>
  void request(std::string what, wire::MsgType type, const Message& message, std::string table = {},
               std::uint32_t id = 0) {
    requests.push_back({std::move(what), type, codec::pack(message, version), std::move(table), id});
  }
  /// In the fields that slurmdbd's release has.
  template <class Message>
  bool differ(const Message& a, const Message& b) const {
    return codec::pack(a, version) != codec::pack(b, version);
  }

  /// slurmdbd's ID for one of ours; 0: it has none.
  std::uint32_t their_qos(std::uint32_t id) const;
  std::uint32_t their_assoc(const std::string& cluster, std::uint32_t number) const;
};

template <class Record>
bool is_live(const Record* record) {
  return record != nullptr && !record->deleted;
}

/// The association of `books` with the same names, even if it is deleted; or null.
const acct::Assoc* counterpart(const acct::Books& books, const acct::Assoc& assoc);
/// "association site/physics/alice".
std::string assoc_text(const acct::Assoc& assoc);
/// Selects exactly this one.
wire::AssocCond selecting(const acct::Assoc& assoc);

// Each adds the requests that are still needed. One may depend on the results of those before it.
void plan_renames(Comparison& c);
void plan_new_entities(Comparison& c);
void plan_new_assocs(Comparison& c);
void plan_entity_changes(Comparison& c);
void plan_limits(Comparison& c);
void plan_resources(Comparison& c);
void plan_federations(Comparison& c);
void plan_removals(Comparison& c);

}  // namespace flurm::dbd
