// The kept sums of three nodes, each with a usage log of its own, without a network between them.
#include "controlplane/admin/usage/totals.h"

#include "controlplane/admin/usage/merge.h"
#include "controlplane/admin/usage/usage_queries.h"
#include "shared/schema/traffic_db.h"
#include "shared/schema/usage_batch.h"
#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::traffic {
namespace {

constexpr int64_t kHour = 3'600'000;
constexpr int64_t kNow = 480'000 * kHour;  // ms since 1970

class Node {
 public:
  explicit Node(const std::string& name, const std::string& uid = "") : name_(name) {
    Start(uid.empty() ? "uid of " + name : uid);
  }
  void Start(const std::string& uid) {
    totals_.reset();
    auto opened = Totals::Open(dir_.Path(uid + ".db"), {uid, name_});
    REQUIRE(opened.ok());
    totals_ = *std::move(opened);
  }
  // One request at this time, with `tokens` tokens of input.
  void Serve(int64_t at_ms, int64_t tokens, const std::string& model = "m1", int status = 200) {
    auto db = schema::OpenTrafficForWrite(traffic());
    REQUIRE(db.ok());
    schema::UsageBatchEncoder batch;
    batch.Clear();
    schema::UsageRow row;  // its texts are views
    row.id = at_ms * 1000 + ++served_;
    const std::string key = "k" + std::to_string(served_ % 2);
    row.started_at_us = at_ms * 1000;
    row.model = model;
    row.provider = "p";
    row.auth_key_id = key;
    row.user_path = served_ % 2 == 0 ? "/team/red" : "/team/blue";
    row.outcome = status == 200 ? "success" : "server_error";
    row.status = status;
    row.input_tokens = tokens;
    row.cost_nano_usd = tokens * 7;
    row.cost_source = tokens > 100 ? 0 : 1;
    batch.Add(row);
    auto insert = db->Prepare("INSERT INTO usage_batch VALUES (?1, ?2, ?3, 1, ?4)");
    REQUIRE(insert.ok());
    insert->Bind(1, row.id).Bind(2, row.id).Bind(3, row.started_at_us).BindBlob(4, batch.Finish());
    REQUIRE(insert->Run().ok());
  }
  void Count(int64_t now_ms = kNow) {
    while (true) {
      const auto all = totals_->Count(traffic(), now_ms);
      REQUIRE(all.ok());
      if (*all) {
        return;
      }
    }
  }
  // Takes what another node tells. Returns the number of questions.
  int LearnFrom(Node& other, int64_t now_ms = kNow) {
    for (int asked = 1;; ++asked) {
      const auto answer = other.totals_->Answer(*totals_->Known(), now_ms);
      REQUIRE(answer.ok());
      const auto all = totals_->Learn(*answer, now_ms);
      REQUIRE(all.ok());
      if (*all) {
        return asked;
      }
    }
  }
  // The sum that this node gives while `silent` do not answer. `answers`: nodes that do, besides this one.
  v1::GetUsageSummaryResponse Sum(const v1::GetUsageSummaryRequest& request, const std::vector<std::string>& silent,
                                  const std::vector<std::string>& answers = {}) {
    v1::GetUsageSummaryResponse all;
    all.mutable_total();
    all.add_nodes()->set_node_id(name_);
    for (const std::string& name : answers) {
      all.add_nodes()->set_node_id(name);
    }
    for (const std::string& name : silent) {
      v1::NodePart* const part = all.add_nodes();
      part->set_node_id(name);
      part->set_trouble("it is not connected");
    }
    REQUIRE(totals_->AddMissing(request, &all).ok());
    Sort(&all);
    return all;
  }
  Totals& totals() { return *totals_; }
  std::string traffic() const { return dir_.Path("traffic.db"); }

 private:
  aurora::testing::TempDir dir_;
  std::string name_;
  std::unique_ptr<Totals> totals_;
  int served_ = 0;
};

v1::GetUsageSummaryRequest Request(const std::string& group_by = "", int64_t since_ms = 0) {
  v1::GetUsageSummaryRequest request;
  request.set_group_by(group_by);
  request.mutable_since()->set_seconds(since_ms / 1000);
  request.mutable_until()->set_seconds(kNow / 1000);
  return request;
}

TEST_CASE("the kept share of a silent node is what the node itself would answer") {
  Node a("a");
  Node b("b");
  for (int i = 0; i < 40; ++i) {
    b.Serve(kNow - i * kHour / 3 - 1, i * 5, i % 3 == 0 ? "m1" : "m2", i % 7 == 0 ? 500 : 200);
  }
  b.Count();
  a.LearnFrom(b);
  std::vector<v1::GetUsageSummaryRequest> requests;
  for (const char* const group : {"", "model", "provider", "auth_key", "user_path", "hour", "day"}) {
    requests.push_back(Request(group, kNow - 8 * kHour));
  }
  requests.push_back(Request("model"));
  requests.back().mutable_filter()->set_errors(true);
  requests.push_back(Request("model"));
  requests.back().mutable_filter()->set_user_path("/team");
  requests.push_back(Request("model"));
  requests.back().mutable_filter()->set_auth_key_id("k1");
  for (const v1::GetUsageSummaryRequest& request : requests) {
    INFO(request.ShortDebugString());
    auto own = UsageSummary(b.traffic(), request, kNow);
    REQUIRE(own.ok());
    Sort(&*own);
    const v1::GetUsageSummaryResponse kept = a.Sum(request, {"b"});
    CHECK(kept.total().requests() > 0);
    CHECK(kept.total().requests() == own->total().requests());
    CHECK(kept.total().errors() == own->total().errors());
    CHECK(kept.total().cost_nano_usd() == own->total().cost_nano_usd());
    CHECK(kept.total().unpriced() == own->total().unpriced());
    REQUIRE(kept.groups_size() == own->groups_size());
    for (int i = 0; i < kept.groups_size(); ++i) {
      CHECK(kept.groups(i).group() == own->groups(i).group());
      CHECK(kept.groups(i).total_tokens() == own->groups(i).total_tokens());
    }
    REQUIRE(kept.nodes_size() == 2);
    CHECK(kept.nodes(1).trouble().empty());
    CHECK(kept.nodes(1).silent() == "it is not connected");
    CHECK(kept.nodes(1).as_of().seconds() == kNow / 1000);
  }
}

TEST_CASE("a node that answers is not counted twice, and one that nobody knows stays missing") {
  Node a("a");
  Node b("b");
  b.Serve(kNow - 1, 10);
  b.Count();
  a.LearnFrom(b);
  CHECK(a.Sum(Request(), {}, {"b"}).total().requests() == 0);
  const v1::GetUsageSummaryResponse sum = a.Sum(Request(), {"c"}, {"b"});
  CHECK(sum.total().requests() == 0);
  CHECK(sum.nodes(2).trouble() == "it is not connected");
}

TEST_CASE("only what changed is sent again, and a repeated answer changes nothing") {
  Node a("a");
  Node b("b");
  b.Serve(kNow - 2 * kHour, 10);
  b.Count();
  a.LearnFrom(b);
  b.Serve(kNow - 1, 10);
  b.Serve(kNow - 1, 10);
  b.Count();
  const auto answer = b.totals().Answer(*a.totals().Known(), kNow);
  REQUIRE(answer.ok());
  CHECK(answer->nodes(0).totals_size() == 2);  // of two keys, and nothing of the earlier hour
  REQUIRE(a.totals().Learn(*answer, kNow).ok());
  REQUIRE(a.totals().Learn(*answer, kNow).ok());
  CHECK(a.Sum(Request(), {"b"}).total().requests() == 3);
}

TEST_CASE("a removed node stays in the sums, also at a node that came after it") {
  Node a("a");
  Node b("b");
  Node later("later");
  b.Serve(kNow - 1, 10);
  b.Count();
  a.LearnFrom(b);
  later.LearnFrom(a, kNow + 1000);
  CHECK(later.Sum(Request(), {}, {"a"}).total().requests() == 0);  // b may still be there and answer for itself
  later.LearnFrom(a, kNow + kGoneAfterMs + 1);
  const v1::GetUsageSummaryResponse sum = later.Sum(Request(), {}, {"a"});
  CHECK(sum.total().requests() == 1);
  CHECK(sum.nodes(2).node_id() == "b");
  CHECK(sum.nodes(2).silent() == "it is no longer a member");
}

TEST_CASE("a node that comes back with an empty disk keeps its earlier share") {
  Node a("a");
  Node b("b");
  b.Serve(kNow - 5 * kHour, 10);
  b.Count(kNow - 4 * kHour);
  a.LearnFrom(b, kNow - 4 * kHour);
  Node again("b", "another uid");
  again.Serve(kNow - 1, 10);
  again.Count();
  a.LearnFrom(again);
  CHECK(a.Sum(Request(), {}, {"b"}).total().requests() == 1);
  CHECK(a.Sum(Request(), {"b"}).total().requests() == 2);
  // With the same log under a new uid nothing counts twice.
  b.Start("a third uid");
  b.Count(kNow + 1000);
  a.LearnFrom(b, kNow + 1000);
  CHECK(a.Sum(Request(), {}, {"b"}).total().requests() == 0);
}

TEST_CASE("a disk that is replaced within the hour loses nothing of that hour") {
  Node a("a");
  Node b("b");
  b.Serve(kNow - 3000, 10);
  b.Count(kNow - 2000);
  a.LearnFrom(b, kNow - 2000);
  Node again("b", "another uid");
  again.Serve(kNow - 1000, 10);
  again.Count();
  a.LearnFrom(again);
  CHECK(a.Sum(Request(), {"b"}).total().requests() == 2);
  Node later("later");
  later.LearnFrom(a, kNow + kGoneAfterMs + 1);
  CHECK(later.Sum(Request(), {}, {"a"}).total().requests() == 2);
}

TEST_CASE("when costs have changed, all is counted anew and the old sums stay until then") {
  Node a("a");
  Node b("b");
  b.Serve(kNow - 1, 10);
  b.Count();
  REQUIRE(b.totals().CountAnew().ok());
  a.LearnFrom(b);
  CHECK(a.Sum(Request(), {"b"}).total().requests() == 1);
  b.Count(kNow + 1000);
  a.LearnFrom(b, kNow + 1000);
  CHECK(a.Sum(Request(), {"b"}).total().requests() == 1);
  CHECK(a.Sum(Request(), {"b"}).total().cost_nano_usd() == 70);
}

TEST_CASE("old sums are deleted") {
  Node a("a");
  Node b("b");
  b.Serve(kNow - 10 * kHour, 10);
  b.Serve(kNow - 1, 10);
  b.Count();
  a.LearnFrom(b);
  REQUIRE(a.totals().Prune(kNow - 5 * kHour).ok());
  CHECK(a.Sum(Request(), {"b"}).total().requests() == 1);
}

}  // namespace
}  // namespace aurora::traffic
