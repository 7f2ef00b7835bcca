// acct/books.hpp — all that accounting knows besides jobs, as one value.
//
// A copy shares records and indexes, and costs a few pointers: a request that changes something works on a copy, and
// the copy takes the place of the original when the change is committed.
#pragma once
#include <array>
#include <map>
#include <memory>
#include <span>
#include <tuple>

#include "acct/records.hpp"
#include "acct/table.hpp"
#include "base/result.hpp"

namespace flurm::acct {

class Books {
 public:
  Table<std::string, Cluster> clusters;
  Table<std::string, Account> accounts;
  Table<std::string, User> users;
  Table<std::uint32_t, Qos> qos;
  Table<std::uint32_t, Tres> tres;
  Table<std::uint32_t, Wckey> wckeys;
  Table<std::uint32_t, Resource> resources;
  Table<std::string, Federation> federations;
  Table<std::string, LastNumbers> last_numbers;

  const Table<std::uint32_t, Assoc>& assocs() const { return assocs_; }
  void set_assoc(Assoc assoc);
  /// The same with a record of other books.
  void share_assoc(std::shared_ptr<const Assoc> assoc);
  void erase_assoc(std::uint32_t id);

  /// With `partition` empty: that of all partitions. Deleted ones too.
  const Assoc* find_assoc(const std::string& cluster, const std::string& account, const std::string& user,
                          const std::string& partition) const;
  /// By Assoc::number(). Deleted ones too.
  const Assoc* find_assoc(const std::string& cluster, std::uint32_t number) const;
  /// One of the user's associations with the account that is not deleted, before others that of all partitions; null: none.
  const Assoc* user_assoc(const std::string& cluster, const std::string& account, const std::string& user) const;
  /// The account's own association, if it is not deleted.
  const Assoc* account_assoc(const std::string& cluster, const std::string& account) const;
  /// The same on each cluster.
  std::vector<const Assoc*> account_assocs(const std::string& account) const;
  const Qos* find_qos(std::string_view name) const;
  const Tres* find_tres(std::string_view type, std::string_view name) const;
  const Wckey* find_wckey(const std::string& cluster, const std::string& user, const std::string& name) const;
  const Resource* find_resource(std::string_view name, std::string_view server, std::uint32_t type) const;
  /// Licenses of servers that the cluster has shares of, as slurm.conf would say it: "fluent@server:20,idl@server:5".
  std::string remote_licenses(const std::string& cluster) const;
  /// The default association of the user on the cluster; null: none.
  const Assoc* default_assoc(const std::string& cluster, const std::string& user) const;

  /// The association with what the accounts above give it.
  Assoc effective(const Assoc& assoc) const;
  /// QOS that jobs of the association may use; `with_default` is of no concern here.
  std::vector<std::uint32_t> effective_qos(const Assoc& assoc) const;
  /// `assoc` is `ancestor` or below it.
  bool below(const Assoc& assoc, std::uint32_t ancestor) const;

  /// A cluster's associations as a tree is written: each before those below it. left and right number them so that
  /// those below another have numbers between its two. Deleted ones stand where they were.
  struct Placed {
    const Assoc* assoc;
    std::uint32_t left, right;
  };
  std::vector<Placed> tree(const std::string& cluster) const;
  /// Those right below it, in that order.
  std::vector<const Assoc*> children(std::uint32_t id) const;
  /// Those of them that are no user's.
  std::vector<const Assoc*> sub_accounts(std::uint32_t id) const;

  /// Gives a new record its id and its cluster's next number.
  void give_number(Assoc& assoc);
  void give_number(Wckey& wckey);

  /// Ids for new records; they are never used twice.
  std::uint32_t next_assoc_id = 1, next_qos_id = 1, next_wckey_id = 1, next_tres_id = tres_first_dynamic,
                next_resource_id = 1;

 private:
  using Name = std::tuple<std::string, std::string, std::string, std::string>;
  /// The parent's id, and then the order of the tree.
  using Place = std::array<std::uint32_t, 3>;
  struct Child {
    const Assoc* assoc;
    bool is_account;  // so that a walk need not fetch the records of users
  };
  std::vector<Child> right_below(std::uint32_t id) const;

  Table<std::uint32_t, Assoc> assocs_;
  SharedMap<Name, std::uint32_t> assoc_by_name_;
  SharedMap<Place, Child> assoc_by_place_;
  /// Only those whose number is not their id.
  SharedMap<std::tuple<std::string, std::uint32_t>, std::uint32_t> assoc_by_number_;
};

/// What an empty set of books begins with: the TRES that always exist, the QOS "normal", the account and the user root.
Books founding_books(TimeS now);

}  // namespace flurm::acct
