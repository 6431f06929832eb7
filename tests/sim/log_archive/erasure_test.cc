#include <algorithm>
#include <memory>
#include <set>
#include <string>

#include "aurora/v1/erasure.pb.h"
#include "controlplane/bucket/log_archive/erasing.h"
#include "shared/erasure/rows.h"
#include "tests/sim/log_archive/rig.h"

namespace aurora::log_archive {
namespace {

constexpr Duration kPromptsKept = Duration::Seconds(int64_t{7} * 86'400);

// The session and the prompt of a request are "secret-of-" and the name of its person.
struct ErasingCluster {
  ErasingCluster() {
    v1::Erasure ann;
    ann.set_id("erasure-of-ann");
    ann.set_person("ann");
    ann.set_until_us(kNoonUs);
    selection->Add(ann);
  }

  static void Serve(Node& node, int64_t id) {
    node.Restart(/*keeps_state=*/true, kPromptsKept);
    for (const std::string person : {"ann", "bob"}) {
      node.Serve({{.id = ++id, .session = "secret-of-" + person, .path = "/team/" + person}});
      sqlite::Statement add =
          ValueOf(node.db().Prepare("INSERT INTO request_text VALUES (NULL, ?1, 9, 'r', ?2, '', 'key', ?3)"));
      REQUIRE(add.Bind(1, id - 1000).BindText(2, "secret-of-" + person).BindText(3, "/team/" + person).Run().ok());
    }
    REQUIRE(node.Upload().ok());
  }

  absl::Status Compact(bool knows_erasure) {
    Compactor compactor(vault, kCluster, {kMonth.rows, kPromptsKept});
    if (knows_erasure) {
      compactor.SetErasures(selection);
    }
    return compactor.Run(kNoonUs / 1000);
  }

  // Returns all that the cluster's key can decrypt, directly or through an index.
  std::string Decrypted() {
    std::string all;
    for (const std::string& name : store.NamesWith("prompts/")) {
      v1::LoggedPrompts prompts;
      REQUIRE(Decompress(ValueOf(vault.Decrypt(name, ValueOf(store.Get(name)).bytes)).Reveal(), prompts).ok());
      all += prompts.SerializeAsString();
    }
    for (auto& [day, listed] : layout.Parse(ValueOf(store.List(layout.ListPrefix())))) {
      if (!listed.index_etag.empty()) {
        const std::string name = layout.IndexName(day);
        const v1::LogDay index = ValueOf(DecryptIndex(vault, name, ValueOf(store.Get(name)).bytes));
        listed.added.insert(listed.added.end(), index.pieces().begin(), index.pieces().end());
      }
      for (const v1::LogPieceInfo& piece : listed.added) {
        all += ValueOf(DecryptPiece(vault, piece, ValueOf(store.Get(piece.name())).bytes)).SerializeAsString();
      }
    }
    return all;
  }

  // Each call of Serve leaves one erased row and one of Bob, who also keeps his prompt.
  void CheckErased(int64_t calls) {
    CHECK(!Decrypted().contains("secret-of-ann"));
    int64_t erased = 0;
    int64_t of_bob = 0;
    ValueOf(NewReader(vault)->ForEach({}, [&](const schema::UsageRow& row) {
      erased += erasure::IsErased(row) ? row.cost_nano_usd : 0;
      of_bob += row.session == "secret-of-bob" ? 1 : 0;
      return true;
    }));
    CHECK(erased == calls);
    CHECK(of_bob == calls);
    CHECK(std::ssize(store.NamesWith("prompts/")) >= calls);
  }

  testing::MemoryStore store;
  bucket::Vault vault{store, KeyOf('k')};
  const Layout layout{kCluster};
  const std::shared_ptr<erasure::Selection> selection = std::make_shared<erasure::Selection>();
};

TEST_CASE("an erasure in the bucket that fails at any request is not recorded, and the next run completes it") {
  for (int failing = 0;; ++failing) {
    ErasingCluster cluster;
    Node node("a", cluster.vault);
    ErasingCluster::Serve(node, kNoonUs - traffic::kDayUs);
    ErasingCluster::Serve(node, kNoonUs - 50'000);
    REQUIRE(cluster.Compact(/*knows_erasure=*/false).ok());
    ErasingCluster::Serve(node, kNoonUs - 10'000);
    REQUIRE(cluster.Decrypted().contains("secret-of-ann"));

    int requests = 0;
    cluster.store.before_request = [&](std::string_view /*method*/, const std::string& /*name*/) {
      return requests++ < failing ? absl::OkStatus() : Unavailable("killed");
    };
    const bool has_ended = cluster.Compact(/*knows_erasure=*/true).ok();
    cluster.store.before_request = [](std::string_view, const std::string&) { return absl::OkStatus(); };
    CHECK(ValueOf(ReadErasedIds(cluster.vault, cluster.layout)).contains("erasure-of-ann") == has_ended);

    REQUIRE((has_ended || cluster.Compact(/*knows_erasure=*/true).ok()));
    cluster.CheckErased(3);
    if (has_ended) {
      CHECK(failing > 10);
      return;
    }
  }
}

TEST_CASE("what a node sends before it learns of an erasure is erased later, whoever has merged it") {
  ErasingCluster cluster;
  Node present("a", cluster.vault);
  ErasingCluster::Serve(present, kNoonUs - 50'000);
  REQUIRE(cluster.Compact(/*knows_erasure=*/true).ok());
  Node returning("b", cluster.vault);
  ErasingCluster::Serve(returning, kNoonUs - 40'000);

  SECTION("by the node itself") {
    REQUIRE(returning.uploader().Erase(*cluster.selection).ok());
  }
  SECTION("by the next merge") {
    REQUIRE(cluster.Compact(/*knows_erasure=*/true).ok());
  }
  SECTION("after a merge by a hub that does not know it either") {
    REQUIRE(cluster.Compact(/*knows_erasure=*/false).ok());
    REQUIRE(cluster.Compact(/*knows_erasure=*/true).ok());
  }
  cluster.CheckErased(2);
}

TEST_CASE("a finished erasure fetches no merged piece again, and spares later requests") {
  ErasingCluster cluster;
  Node node("a", cluster.vault);
  ErasingCluster::Serve(node, kNoonUs - 50'000);
  REQUIRE(cluster.Compact(/*knows_erasure=*/true).ok());

  int fetched = 0;
  cluster.store.before_request = [&fetched](std::string_view /*method*/, const std::string& name) {
    fetched += name.contains("/merged/") ? 1 : 0;
    return absl::OkStatus();
  };
  REQUIRE(cluster.Compact(/*knows_erasure=*/true).ok());
  CHECK(fetched == 0);

  ErasingCluster::Serve(node, kNoonUs + 50'000);
  REQUIRE(cluster.Compact(/*knows_erasure=*/true).ok());
  const std::string all = cluster.Decrypted();
  CHECK(all.find("secret-of-ann") < all.rfind("secret-of-ann"));  // in a row and in a prompt
}

}  // namespace
}  // namespace aurora::log_archive
