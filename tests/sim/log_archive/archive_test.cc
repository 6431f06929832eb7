#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/usage/usage_queries.h"
#include "controlplane/bucket/log_archive/prompts.h"
#include "tests/sim/log_archive/rig.h"

namespace aurora::log_archive {
namespace {

using traffic::kDayUs;
using Ids = std::vector<int64_t>;

struct Bucket {
  Bucket() {
    store.before_request = [this](std::string_view method, const std::string& name) {
      requests.push_back(std::string(method) + " " + name);
      return absl::OkStatus();
    };
  }

  void Compact(int64_t now_us = kNoonUs) { REQUIRE(Compactor(vault, kCluster, kMonth).Run(now_us / 1000).ok()); }

  // Returns how many requests since the last call had this method and this text in the name.
  ptrdiff_t TakeCount(std::string_view method, std::string_view text) {
    return std::ranges::count_if(std::exchange(requests, {}),
                                 [&](const std::string& one) { return one.starts_with(method) && one.contains(text); });
  }

  testing::MemoryStore store;
  bucket::Vault vault{store, KeyOf('k')};
  std::vector<std::string> requests;
};

Ids IdsOf(Reader& reader, const traffic::LogQuery& query = {}) {
  Ids ids;
  CHECK(ValueOf(reader.ForEach(query, [&ids](const schema::UsageRow& row) {
          ids.push_back(row.id);
          return true;
        })) == 0);
  return ids;
}

TEST_CASE("a node sends each row once, also after a restart, and an idle one sends nothing") {
  Bucket bucket;
  Node node("a", bucket.vault);
  node.Serve({{.id = kNoonUs}});
  REQUIRE(node.Upload().ok());
  CHECK(bucket.TakeCount("", "") == 1);

  node.Restart();
  REQUIRE(node.Upload().ok());
  CHECK(bucket.TakeCount("", "") == 0);

  node.Serve({{.id = kNoonUs + 1}});
  REQUIRE(node.Upload().ok());
  CHECK(bucket.TakeCount("", "") == 1);
  CHECK(IdsOf(*NewReader(bucket.vault)) == Ids{kNoonUs + 1, kNoonUs});
}

TEST_CASE("a batch across midnight, one that is written late, and those behind a damaged one all arrive") {
  constexpr int64_t kMidnightUs = kNoonUs + kDayUs / 2;
  Bucket bucket;
  Node node("a", bucket.vault);
  node.Serve({{.id = kMidnightUs - 1}, {.id = kMidnightUs}});
  node.Serve({{.id = kMidnightUs + 5}});
  node.Serve({{.id = kMidnightUs + 9}});
  REQUIRE(node.db().Execute(absl::StrCat("UPDATE usage_batch SET data = 'x' WHERE last_id = ", kMidnightUs + 5)).ok());
  REQUIRE(node.Upload().ok());
  node.Serve({{.id = kMidnightUs + 7}});
  REQUIRE(node.Upload().ok());

  const Ids expected = {kMidnightUs + 9, kMidnightUs + 7, kMidnightUs, kMidnightUs - 1};
  CHECK(IdsOf(*NewReader(bucket.vault)) == expected);
  bucket.Compact();
  CHECK(IdsOf(*NewReader(bucket.vault)) == expected);
}

TEST_CASE("of a node that responds itself, only the rows before its own log are taken") {
  Bucket bucket;
  Node node("a", bucket.vault);
  node.Serve({{.id = kNoonUs}, {.id = kNoonUs + 1}, {.id = kNoonUs + 2}});
  REQUIRE(node.Upload().ok());
  CHECK(IdsOf(*NewReader(bucket.vault, {.present = {{"a", kNoonUs + 1}}})) == Ids{kNoonUs});
  CHECK(IdsOf(*NewReader(bucket.vault, {.node_id = "b"})).empty());

  bucket.TakeCount("", "");
  CHECK(IdsOf(*NewReader(bucket.vault, {.present = {{"a", kNoonUs}}})).empty());
  CHECK(bucket.TakeCount("GET", "") == 0);
}

TEST_CASE("a lookup by id, session or time fetches one piece of many") {
  const std::string long_prefix(40, 'p');
  const auto uuid = [](int64_t day) { return absl::StrCat(1000 + day, "0000-0000-4000-8000-000000000000"); };
  Bucket bucket;
  Node node("a", bucket.vault);
  for (int64_t day = 20; day > 0; --day) {
    const int64_t id = kNoonUs - day * kDayUs;
    node.Serve({{.id = id, .request_id = uuid(day), .session = absl::StrCat("session ", day)},
                {.id = id + 1, .request_id = absl::StrCat(long_prefix, day), .path = "/" + uuid(day + 100)}});
  }
  REQUIRE(node.Upload().ok());
  bucket.Compact();
  const int64_t wanted_id = kNoonUs - 12 * kDayUs;

  const auto check_lookup = [&](const std::string& request_id, int64_t id) {
    bucket.TakeCount("", "");
    CHECK(ValueOf(traffic::FindUsage(*NewReader(bucket.vault), request_id, "")).id() == id);
    CHECK(bucket.TakeCount("GET", "merged") == 1);
  };
  check_lookup(uuid(12), wanted_id);
  check_lookup(long_prefix + "12", wanted_id + 1);
  check_lookup(absl::StrCat(wanted_id, "@a"), wanted_id);
  CHECK(absl::IsNotFound(traffic::FindUsage(*NewReader(bucket.vault), uuid(12), "/other").status()));

  const auto check_list = [&](const v1::ListUsageRequest& request, int64_t id) {
    bucket.TakeCount("", "");
    const v1::ListUsageResponse page = ValueOf(traffic::ListUsage(*NewReader(bucket.vault), request, 10));
    REQUIRE(page.entries_size() == 1);
    CHECK(page.entries(0).id() == id);
    CHECK(bucket.TakeCount("GET", "merged") == 1);
  };
  v1::ListUsageRequest request;
  request.set_search(uuid(12));
  check_list(request, wanted_id);
  request.set_search(uuid(112));
  check_list(request, wanted_id + 1);
  request.Clear();
  request.mutable_filter()->set_session("session 12");
  check_list(request, wanted_id);

  CHECK(IdsOf(*NewReader(bucket.vault), {.since_us = wanted_id - 2000, .until_us = wanted_id}).size() == 2);
  CHECK(bucket.TakeCount("GET", "") <= 3);
}

TEST_CASE("a piece that is deleted, damaged or has another name is reported, and the other rows are served") {
  Bucket bucket;
  Node lost("lost", bucket.vault);
  Node kept("kept", bucket.vault);
  lost.Serve({{.id = kNoonUs}});
  REQUIRE(lost.Upload().ok());
  bucket.Compact();
  const std::string name = bucket.store.NamesWith(Layout(kCluster).MergedFolder(kNoonUs / kDayUs)).at(0);
  kept.Serve({{.id = kNoonUs + 1}});
  REQUIRE(kept.Upload().ok());

  SECTION("deleted") {
    bucket.store.objects.erase(name);
  }
  SECTION("damaged") {
    bucket.store.objects[name].back() ^= 1;
  }
  SECTION("moved") {
    const std::string other = bucket.store.NamesWith(Layout(kCluster).ListPrefix() + "added").at(0);
    bucket.store.objects[name] = bucket.store.objects[other];
  }
  const std::unique_ptr<Reader> reader = NewReader(bucket.vault);
  CHECK(IdsOf(*reader) == Ids{kNoonUs + 1});
  CHECK(reader->findings().damaged == std::set<std::string>{"lost"});
}

TEST_CASE("retention deletes one expired day in each run") {
  Bucket bucket;
  Node node("a", bucket.vault);
  node.Serve({{.id = kNoonUs - kDayUs}});
  node.Serve({{.id = kNoonUs}});
  REQUIRE(node.Upload().ok());
  bucket.Compact(kNoonUs + 29 * kDayUs);
  CHECK(IdsOf(*NewReader(bucket.vault)).size() == 2);

  bucket.Compact(kNoonUs + 400 * kDayUs);
  CHECK(IdsOf(*NewReader(bucket.vault)) == Ids{kNoonUs});
  bucket.Compact(kNoonUs + 400 * kDayUs);
  CHECK(bucket.store.objects.empty());
}

TEST_CASE("after a rotation the new key alone opens all rows, and no merged piece was written again") {
  Bucket bucket;
  Node node("a", bucket.vault);
  node.Serve({{.id = kNoonUs - kDayUs}});
  REQUIRE(node.Upload().ok());
  bucket.Compact();
  node.Serve({{.id = kNoonUs}});
  REQUIRE(node.Upload().ok());

  bucket::Vault both(bucket.store, {KeyOf('n'), KeyOf('k')});
  bucket.TakeCount("", "");
  REQUIRE(Compactor(both, kCluster, kMonth).ReEncrypt().ok());
  CHECK(bucket.TakeCount("PUT", "merged") == 1);

  bucket::Vault only_new(bucket.store, KeyOf('n'));
  CHECK(IdsOf(*NewReader(only_new)) == Ids{kNoonUs, kNoonUs - kDayUs});
  const std::unique_ptr<Reader> with_old = NewReader(bucket.vault);
  CHECK(IdsOf(*with_old).empty());
  CHECK(absl::IsFailedPrecondition(with_old->findings().problem));
}

TEST_CASE("prompts go to the bucket only if asked for, belong to one key, and expire by themselves") {
  Bucket bucket;
  Node node("a", bucket.vault);
  node.Serve({{.id = kNoonUs, .request_id = "r"}});
  const std::string text = absl::StrCat("1, ", kNoonUs - 1000, ", 9, 'r', 'ask', 'ok', '', '/team'");
  REQUIRE(node.db().Execute("INSERT INTO request_text VALUES (" + text + ")").ok());
  REQUIRE(node.Upload().ok());
  CHECK(bucket.store.NamesWith("prompts/").empty());

  constexpr Duration kTwoDays = Duration::Seconds(int64_t{2} * 86'400);
  node.Restart(/*keeps_state=*/true, kTwoDays);
  REQUIRE(node.Upload().ok());
  REQUIRE(node.Upload().ok());
  CHECK(bucket.store.NamesWith("prompts/").size() == 1);

  v1::ExplainResponse found;
  *found.mutable_served() = ValueOf(traffic::FindUsage(*NewReader(bucket.vault), "r", ""));
  v1::ExplainResponse of_other_key = found;
  of_other_key.mutable_served()->set_auth_key_id("other");
  REQUIRE(FindPrompt(bucket.vault, Layout(kCluster), found).ok());
  REQUIRE(FindPrompt(bucket.vault, Layout(kCluster), of_other_key).ok());
  CHECK(found.request_text() == "ask");
  CHECK(found.answer_text() == "ok");
  CHECK(of_other_key.request_text().empty());

  Compactor compactor(bucket.vault, kCluster, {kMonth.rows, kTwoDays});
  REQUIRE(compactor.Run((kNoonUs + 2 * kDayUs) / 1000).ok());
  CHECK(bucket.store.NamesWith("prompts/").size() == 1);
  REQUIRE(compactor.Run((kNoonUs + 3 * kDayUs) / 1000).ok());
  CHECK(bucket.store.NamesWith("prompts/").empty());
  CHECK(IdsOf(*NewReader(bucket.vault)).size() == 1);
}

}  // namespace
}  // namespace aurora::log_archive
