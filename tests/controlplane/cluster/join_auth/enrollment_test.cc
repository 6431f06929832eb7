#include <algorithm>
#include <filesystem>
#include <memory>
#include <set>
#include <utility>

#include "controlplane/cluster/ca_keeper/keeper.h"
#include "controlplane/cluster/enrollment/invitations.h"
#include "controlplane/cluster/enrollment/renewal.h"
#include "shared/base/status.h"
#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::enrollment {
namespace {

constexpr int64_t kStart = 1'800'000'000;
constexpr int64_t kDay = 86400;

bool Says(const absl::Status& status, std::string_view text) {
  return Std(status.message()).find(text) != std::string_view::npos;
}

// The first node of a cluster, whose certificate is valid for 90 days.
struct Hub {
  Hub() {
    config.cluster.node_id = "n1";
    config.storage.state_dir = dir.path();
    config.storage.encryption_key = crypto::Secret(std::string(32, 'k'));
    std::filesystem::create_directory(dir.Path("cluster"));

    const crypto::Authority ca = *crypto::NewAuthority("ca", {kStart, kStart + 1000 * kDay});
    const std::string public_key = *crypto::PublicKeyOf(crypto::NewPrivateKey());
    files.record.mutable_self()->set_key_id(crypto::KeyId(public_key));
    files.record.set_encrypted_ca_key(*EncryptCaKey(ca, config.storage.encryption_key.Reveal()));
    files.ca = ca.certificate;
    files.certificate = *crypto::SignCertificate(ca, {public_key, "n1"}, {kStart, kStart + 90 * kDay});
    files.own = *crypto::VerifyCertificate(files.certificate, files.ca);
    keeper = std::make_unique<Keeper>(config, files, kStart);
  }

  void Restart() {
    REQUIRE(ReadMessage(dir.Path("cluster/record.pb"), files.record).ok());
    keeper = std::make_unique<Keeper>(config, files, view.now_s);
  }

  v1::JoinRequest Invited(const std::string& node_id) const {
    v1::JoinRequest request;
    request.set_secret(keeper->Invite(view, "admin", 60, "")->secret());
    request.set_node_id(node_id);
    request.set_signing_request(*crypto::NewSigningRequest(crypto::NewPrivateKey()));
    return request;
  }

  bool Renews(const std::string& certificate, int64_t now_s) const {
    v1::EnrollmentSync request;
    request.set_certificate(certificate);
    return !keeper->Respond(request, now_s)->certificate().empty();
  }

  testing::TempDir dir;
  config::Config config;
  Enrolled files;
  View view{kStart, "cluster", false, {{"n1", Member::Status::kAlive, true, "10.0.0.1:7946"}}, {}};
  std::unique_ptr<Keeper> keeper;
};

TEST_CASE("an invitation survives line breaks, and every cut or changed one is rejected") {
  const Hub hub;
  const std::string text = FormatInvitation(*hub.keeper->Invite(hub.view, "admin", 60, ""));
  CHECK(ParseInvitation(text.substr(0, 80) + "\r\n " + text.substr(80))->addresses(0) == "10.0.0.1:7951");
  for (size_t i = 0; i < text.size(); ++i) {
    std::string changed = text;
    changed[i] = text[i] == 'A' ? 'B' : 'A';
    CHECK_FALSE(ParseInvitation(changed).ok());
    CHECK_FALSE(ParseInvitation(text.substr(0, i)).ok());
  }
}

TEST_CASE("an invitation admits one key, which may repeat its request until the expiry") {
  Hub hub;
  const v1::JoinRequest request = hub.Invited("n2");
  REQUIRE(hub.keeper->Redeem(hub.view, request).ok());
  hub.Restart();

  v1::JoinRequest other = hub.Invited("n3");
  other.set_secret(request.secret());
  CHECK(Says(hub.keeper->Redeem(hub.view, other).status(), "already used by n2"));
  other.set_secret("");
  CHECK(Says(hub.keeper->Redeem(hub.view, other).status(), "does not know"));
  CHECK(hub.keeper->Redeem(hub.view, request).ok());
  hub.view.now_s += 60;
  CHECK(Says(hub.keeper->Redeem(hub.view, request).status(), "expired"));
}

TEST_CASE("an issuer that cannot record the use of an invitation delivers nothing") {
  const Hub hub;
  const v1::JoinRequest request = hub.Invited("n2");
  std::filesystem::remove_all(hub.dir.Path("cluster"));
  CHECK(absl::IsUnavailable(hub.keeper->Redeem(hub.view, request).status()));
  CHECK(StateOf(hub.keeper->record().invitations(0), kStart) == InvitationState::kUsable);
}

TEST_CASE("a certificate is not renewed if it has expired, is foreign, or its node was replaced or removed") {
  const Hub hub;
  const std::string first = hub.keeper->Redeem(hub.view, hub.Invited("n2"))->certificate();
  CHECK(hub.Renews(first, kStart + 90 * kDay - 1));
  CHECK_FALSE(hub.Renews(first, kStart + 90 * kDay));
  CHECK_FALSE(hub.Renews(Hub().files.certificate, kStart));

  const v1::JoinRequest replacement = hub.Invited("n2");
  const std::string second = hub.keeper->Redeem(hub.view, replacement)->certificate();
  CHECK_FALSE(hub.Renews(first, kStart));
  CHECK(hub.Renews(second, kStart));

  CHECK(*hub.keeper->Remove("n2"));
  CHECK_FALSE(hub.Renews(second, kStart));
  CHECK(Says(hub.keeper->Redeem(hub.view, replacement).status(), "removed"));
}

TEST_CASE("a restarted hub waits for news of removals before it signs") {
  Hub hub;
  const std::string certificate = hub.keeper->Redeem(hub.view, hub.Invited("n2"))->certificate();
  hub.Restart();
  CHECK_FALSE(hub.Renews(certificate, kStart + 29));
  CHECK(hub.Renews(certificate, kStart + 30));
}

TEST_CASE("only a node without peers renews its own expired certificate") {
  for (const bool has_peer : {false, true}) {
    Hub hub;
    if (has_peer) {
      REQUIRE(hub.keeper->Redeem(hub.view, hub.Invited("n2")).ok());
    }
    hub.view.now_s += 500 * kDay;
    REQUIRE(hub.keeper->EndRound(hub.view, {}).ok());
    CHECK(hub.keeper->Problem(hub.view.now_s).empty() == !has_peer);
  }
}

TEST_CASE("the CA's key goes only to a hub that has not been removed") {
  Hub hub;
  REQUIRE(hub.keeper->Redeem(hub.view, hub.Invited("n2")).ok());
  hub.view.members.push_back({.node_id = "n2", .is_hub = false});
  CHECK_FALSE(hub.keeper->CaKeyFor(hub.view, "n2").has_value());
  hub.view.members.back().is_hub = true;
  CHECK(hub.keeper->CaKeyFor(hub.view, "n2").has_value());
  REQUIRE(hub.keeper->Remove("n2").ok());
  CHECK_FALSE(hub.keeper->CaKeyFor(hub.view, "n2").has_value());
}

TEST_CASE("a leaf deletes the CA's key once a hub has it") {
  Hub hub;
  hub.view.is_leaf = true;
  std::vector<v1::EnrollmentSync> responses(1);
  for (const bool hub_has_key : {false, true}) {
    responses[0].set_has_ca_key(hub_has_key);
    REQUIRE(hub.keeper->EndRound(hub.view, responses).ok());
    CHECK(hub.keeper->record().encrypted_ca_key().empty() == hub_has_key);
  }
}

TEST_CASE("the CA's key follows a rotation of the encryption key") {
  Hub hub;
  hub.Invited("n2");
  config::Storage& storage = hub.config.storage;
  storage.encryption_key_previous = std::exchange(storage.encryption_key, crypto::Secret(std::string(32, 'n')));
  hub.Restart();
  REQUIRE(hub.keeper->EndRound(hub.view, {}).ok());

  storage.encryption_key_previous = {};
  hub.Restart();
  CHECK(hub.Renews(hub.files.certificate, kStart));
}

TEST_CASE("lists of nodes merge to the same result in any order, and keep a removal forever") {
  std::vector<v1::EnrolledNode> news(4);
  for (v1::EnrolledNode& node : news) {
    node.set_key_id("b");
  }
  news[0].set_key_id("a");
  news[1].set_removed(true);
  news[2].set_certificate_end_s(kStart);
  news[3].set_renames(1);

  std::set<std::string> digests;
  std::vector<size_t> order = {0, 1, 2, 3};
  do {
    v1::EnrollmentRecord record;
    for (const size_t i : order) {
      MergeNode(record, news[i]);
    }
    digests.insert(DigestOfNodes(record));
    DropEndedNodes(record, kStart + 1000 * kDay);
    CHECK(record.nodes_size() == 1);
    CHECK(IsRemoved(record, "b"));
  } while (std::next_permutation(order.begin(), order.end()));
  CHECK(digests.size() == 1);
}

}  // namespace
}  // namespace aurora::enrollment
