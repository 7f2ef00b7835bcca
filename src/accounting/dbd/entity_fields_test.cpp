// dbd/entity_fields_test.cpp — the effect of the fields and flags in requests for accounts, users, clusters and
// resources.
#include "dbd/session_fixture.hpp"

namespace flurm::dbd::test {
namespace {

namespace wish = wire::flag_wish;

class Entities : public SessionFixture {
 protected:
  auto accounts(const wire::AccountCond& cond) { return ask<wire::AccountList>(DBD_GET_ACCOUNTS, cond).list; }
  auto users(const wire::UserCond& cond) { return ask<wire::UserList>(DBD_GET_USERS, cond).list; }
  auto clusters(const wire::ClusterCond& cond) { return ask<wire::ClusterList>(DBD_GET_CLUSTERS, cond).list; }
  auto wckeys(const wire::WckeyCond& cond) { return ask<wire::WckeyList>(DBD_GET_WCKEYS, cond).list; }
  auto resources(wire::ResCond cond) {
    if (cond.flags == 0) cond.flags = wish::not_set;
    return ask<wire::ResList>(DBD_GET_RES, cond).list;
  }

  const wire::AssocCond ann{.user_list = Names{"ann"}}, lab{.acct_list = {"lab"}};
};

TEST_F(Entities, deleted_records_are_listed_on_request) {
  wire::DbdJobStart job = running(1);
  job.assoc_id = add_ann();
  job.qos_id = 2;
  add<wire::QosList>(DBD_ADD_QOS, {.name = "q"});
  add<wire::ResList>(DBD_ADD_RES, {.id = kNoVal32, .name = "cad", .server = "db"});
  add<wire::FederationList>(DBD_ADD_FEDERATIONS, {wire::FederationRec{.name = "f"}});
  run_until(job, now);
  now = now + 2 * kDay;
  const auto check = [&]<class List>(wire::MsgType remove, wire::MsgType get, const List&, auto cond) {
    ok(remove, cond);
    for (const auto version : {wire::v22_05, wire::v26_05}) {
      connect("c", version);
      for (const bool with_deleted : {false, true}) {
        cond.with_deleted = with_deleted;
        EXPECT_EQ(ask<List>(get, cond).list.size(), with_deleted ? 1U : 0U) << wire::msg_type_name(get);
      }
    }
  };
  check(DBD_REMOVE_QOS, DBD_GET_QOS, wire::QosList{}, wire::QosCond{.name_list = {"q"}});
  check(DBD_REMOVE_RES, DBD_GET_RES, wire::ResList{}, wire::ResCond{.flags = wish::not_set});
  check(DBD_REMOVE_FEDERATIONS, DBD_GET_FEDERATIONS, wire::FederationList{}, wire::FederationCond{});
  check(DBD_REMOVE_WCKEYS, DBD_GET_WCKEYS, wire::WckeyList{}, wire::WckeyCond{.name_list = {"blue"}});
  check(DBD_REMOVE_ASSOCS, DBD_GET_ASSOCS, wire::AssocList{}, ann);
  check(DBD_REMOVE_USERS, DBD_GET_USERS, wire::UserList{}, wire::UserCond{.assoc_cond = ann});
  check(DBD_REMOVE_ACCOUNTS, DBD_GET_ACCOUNTS, wire::AccountList{}, wire::AccountCond{.assoc_cond = lab});
  check(DBD_REMOVE_CLUSTERS, DBD_GET_CLUSTERS, wire::ClusterList{}, wire::ClusterCond{});
}

TEST_F(Entities, association_conditions) {
  add_ann();
  add<wire::QosList>(DBD_ADD_QOS, {.name = "q"});
  ok(DBD_MODIFY_ASSOCS, wire::ModifyAssocs{{ann, {.qos_list = Names{"+2"}}}});
  for (const auto version : {wire::v22_05, wire::v26_05}) {
    connect("c", version);
    const wire::AssocRec plain = assocs(ann).at(0);
    EXPECT_EQ(std::tie(plain.max_jobs, plain.qos_list), std::tuple(7U, Names{"1", "2"}));
    EXPECT_NE(plain.parent_id, 0U);
    EXPECT_EQ(assocs({.user_list = ann.user_list, .with_raw_qos = true}).at(0).qos_list, Names{"+2"});
    EXPECT_EQ(assocs({.user_list = ann.user_list, .without_parent_info = true}).at(0).parent_id, 0U);
    EXPECT_EQ(assocs({.user_list = ann.user_list, .without_parent_limits = true}).at(0).max_jobs, kInfinite32);
    EXPECT_EQ(assocs({.only_defs = true}).size(), 2U);
    EXPECT_EQ(assocs({.acct_list = {"root"}, .with_sub_accts = true}).size(), 4U);
  }
}

TEST_F(Entities, association_values) {
  add_ann();
  add<wire::AssocList>(
      DBD_ADD_ASSOCS,
      {.acct = "root", .cluster = "c", .comment = "guest", .is_def = 1, .max_tres_run_mins = "1=5", .user = "ann"});
  const wire::AssocCond usual{.only_defs = true, .user_list = ann.user_list};
  const wire::AssocRec added = assocs(usual).at(0);
  EXPECT_EQ(std::tie(added.acct, added.comment, added.max_tres_run_mins), std::tuple("root", "guest", "1=5"));
  ok(DBD_MODIFY_ASSOCS, wire::ModifyAssocs{{usual, {.comment = "", .max_tres_run_mins = "1+=18446744073709551600"}}});
  EXPECT_FALSE(assocs(usual).at(0).comment);
  EXPECT_EQ(assocs(usual).at(0).max_tres_run_mins, "1=18446744073709551600");
  EXPECT_FALSE(accepts(DBD_MODIFY_ASSOCS, wire::ModifyAssocs{{lab, {.flags = 1U << 16}}})) << "UsersAreCoords";
}

TEST_F(Entities, coordinators_and_wckeys) {
  add_ann();
  add<wire::UserList>(DBD_ADD_USERS, {.coord_accts = {{"lab", 1}, {"root", 0}}, .name = "bob"});
  const auto full = accounts({.with_assocs = true, .with_coords = true});
  EXPECT_EQ(column(full.at(0).coordinators, &wire::CoordRec::name), "bob");
  EXPECT_TRUE(full.at(1).coordinators.empty());
  EXPECT_EQ(full.at(0).assoc_list.size(), 2U);
  EXPECT_EQ(users({.assoc_cond = ann, .with_wckeys = true}).at(0).wckey_list.size(), 2U);
  ok(DBD_MODIFY_USERS, wire::ModifyUsers{{{.assoc_cond = ann}, {.default_wckey = "blue"}}});
  EXPECT_EQ(column(wckeys({.only_defs = true}), &wire::WckeyRec::name), "blue");
}

TEST_F(Entities, cluster_values) {
  constexpr std::uint32_t kMultipleSlurmd = 1U << 7, kDrainAndRemove = 0x31;
  add<wire::ClusterList>(
      DBD_ADD_CLUSTERS,
      {.fed_state = kDrainAndRemove, .flags = kMultipleSlurmd, .name = "d", .root_assoc = {.max_jobs = 3}});
  const wire::ClusterRec added = clusters({.flags = kMultipleSlurmd}).at(0);
  EXPECT_EQ(std::tie(added.name, added.root_assoc.max_jobs, added.fed_state), std::tuple("d", 3U, kDrainAndRemove));
  ok(DBD_ADD_ACCOUNTS_COND, wire::AddAccountsCond{{.acct_list = {"lab"}, .cluster_list = {"d"}}, {}});
  EXPECT_EQ(column(assocs(lab), &wire::AssocRec::cluster), "d");
  EXPECT_FALSE(accepts(DBD_MODIFY_CLUSTERS, wire::ModifyClusters{{{}, {.control_port = 2}}}));
  connect("c", wire::v22_05);
  ok(DBD_REGISTER_CTLD, wire::DbdRegisterCtld{.dimensions = 3, .flags = kMultipleSlurmd, .plugin_id_select = 102});
  const wire::ClusterRec own = clusters({}).at(0);
  EXPECT_EQ(std::tie(own.dimensions, own.flags, own.plugin_id_select), std::tuple(3, kMultipleSlurmd, 102U));
}

TEST_F(Entities, external_clusters) {
  const wire::DbdRegisterCtld external{.flags = 1U << 12};
  EXPECT_FALSE(accepts(DBD_REGISTER_CTLD, external));
  connect("far");
  ok(DBD_REGISTER_CTLD, external);
  ok(DBD_ADD_ACCOUNTS_COND, wire::AddAccountsCond{{.acct_list = {"lab"}}, {}});
  EXPECT_EQ(column(assocs(lab), &wire::AssocRec::cluster), "c");
}

TEST_F(Entities, flags_are_added_removed_or_left) {
  add<wire::ResList>(DBD_ADD_RES, {.flags = 1, .id = kNoVal32, .name = "cad", .server = "db"});
  add<wire::FederationList>(DBD_ADD_FEDERATIONS, {wire::FederationRec{.name = "f", .flags = 1}});
  for (const auto& [change, expected] :
       {std::pair(1U, 1U), {wish::add | 2, 3U}, {wish::not_set, 3U}, {wish::remove | 1, 2U}}) {
    ok(DBD_MODIFY_RES, wire::ModifyRes{{{.flags = wish::not_set}, {.flags = change}}});
    ok(DBD_MODIFY_QOS, wire::ModifyQos{{{.name_list = {"normal"}}, {.flags = change, .priority = 1}}});
    ok(DBD_MODIFY_FEDERATIONS, wire::ModifyFederations{{{}, {wire::FederationRec{.flags = change}}}});
    EXPECT_EQ(resources({}).at(0).flags, expected);
    EXPECT_EQ(ask<wire::QosList>(DBD_GET_QOS, wire::QosCond{}).list.at(0).flags, expected);
    EXPECT_EQ(ask<wire::FederationList>(DBD_GET_FEDERATIONS, wire::FederationCond{}).list.at(0).federation->flags,
              expected);
  }
}

TEST_F(Entities, resource_values_and_conditions) {
  add<wire::ResList>(DBD_ADD_RES, {.id = kNoVal32, .name = "other", .server = "elsewhere", .type = 2});
  add<wire::ResList>(DBD_ADD_RES, {.count = 500,
                                   .description = "d",
                                   .flags = acct::Resource::kAbsolute,
                                   .id = kNoVal32,
                                   .manager = "m",
                                   .name = "cad",
                                   .server = "db"});
  add<wire::ResList>(DBD_ADD_RES, {.clus_res_list = {{.cluster = "c", .allowed = 200}}, .id = 2});
  ok(DBD_MODIFY_RES,
     wire::ModifyRes{{{.flags = wish::not_set}, {.count = kNoVal32, .flags = wish::not_set, .allocated = 300}}});
  EXPECT_EQ(ledger->books()->remote_licenses("c"), "cad@db:300");
  const wire::ResCond conditions[] = {{.description_list = {"d"}},
                                      {.flags = acct::Resource::kAbsolute},
                                      {.id_list = {"2"}},
                                      {.manager_list = {"m"}},
                                      {.server_list = {"db"}},
                                      {.type_list = {"1"}},
                                      {.allowed_list = {"300"}, .with_clusters = 1}};
  for (const wire::ResCond& cond : conditions) EXPECT_EQ(column(resources(cond), &wire::ResRec::name), "cad");
  EXPECT_TRUE(resources({.allowed_list = {"200"}, .with_clusters = 1}).empty());
}

TEST_F(Entities, transaction_conditions) {
  const auto count = [&](const wire::TxnCond& cond) { return ask<wire::TxnList>(DBD_GET_TXN, cond).list.size(); };
  const std::size_t earlier = count({});
  now = now + 10;
  add<wire::QosList>(DBD_ADD_QOS, {.description = "urgent", .name = "fast"});
  EXPECT_EQ(count({.info_list = {"urgent"}}), 1U);
  EXPECT_EQ(count({.name_list = {"fast"}}), 1U);
  EXPECT_EQ(count({.time_start = now - 5}), 1U);
  EXPECT_EQ(count({.time_end = now - 5}), earlier);
  EXPECT_EQ(count({.cluster_list = {"c"}}), earlier);
}

TEST_F(Entities, a_tres_is_added) {
  add<wire::TresList>(DBD_ADD_TRES, {.name = "gpu", .type = "gres"});
  EXPECT_EQ(ask<wire::TresList>(DBD_GET_TRES, wire::TresCond{.type_list = {"gres"}}).list.at(0).name, "gpu");
}

TEST_F(Entities, the_connection_is_closed_on_request) {
  EXPECT_FALSE(send(DBD_FINI, wire::DbdFini{}).close);
  EXPECT_TRUE(send(DBD_FINI, wire::DbdFini{.close_conn = 1}).close);
}

}  // namespace
}  // namespace flurm::dbd::test
