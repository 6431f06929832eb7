// The exchange of proofs on a new Control stream, over loopback.
#include "tests/controlplane/cluster/transport/nodes.h"
#include "tests/controlplane/cluster/transport/raw_peer.h"

namespace aurora::streams {
namespace {

using testing::HelloOf;
using testing::LinkedBothWays;
using testing::Node;
using testing::RawPeer;
using testing::RunUntil;

JoinSecrets Holding(const std::string& secret) {
  JoinSecrets secrets;
  secrets.keys.push_back({secret, joining::DeriveKey("test", crypto::Secret(secret))});
  return secrets;
}

Node::Options With(JoinSecrets secrets) {
  Node::Options options;
  options.secrets = std::move(secrets);
  return options;
}

TEST_CASE("nodes that share a secret prove it to each other and agree on a key") {
  uv::Loop loop;
  Node a(loop, "a", With(Holding("shared")));
  Node b(loop, "b", With(Holding("shared")));
  a.links->SetTargets({b.AsTarget()});
  REQUIRE(RunUntil(loop, [&] { return LinkedBothWays(a, b); }));
  const joining::Introduction& from_a = b.PeerOf(a).introduction;
  const joining::Introduction& from_b = a.PeerOf(b).introduction;
  CHECK(from_a.proven);
  CHECK(from_b.proven);
  CHECK(from_a.session.size() == 32);
  CHECK(from_a.session.Reveal() == from_b.session.Reveal());
}

TEST_CASE("nodes with different secrets, or with one secret between them, prove nothing") {
  const std::string other = GENERATE("", "other");
  uv::Loop loop;
  Node a(loop, "a", With(Holding("one")));
  Node b(loop, "b", other.empty() ? Node::Options() : With(Holding(other)));
  a.links->SetTargets({b.AsTarget()});
  REQUIRE(RunUntil(loop, [&] { return LinkedBothWays(a, b); }));  // the admission of this test lets everybody in
  CHECK_FALSE(b.PeerOf(a).introduction.proven);
  CHECK_FALSE(a.PeerOf(b).introduction.proven);
}

TEST_CASE("a dialler without a challenge is judged without a proof, at once") {
  uv::Loop loop;
  Node a(loop, "a", With(Holding("shared")));
  const RawPeer plain(a.address(), [](RawPeer::Stream& stream) {
    v1::ControlRequest request;
    *request.mutable_frame()->mutable_hello() = HelloOf("plain");
    stream.Write(request);
  });
  REQUIRE(RunUntil(loop, [&] { return !a.introductions.empty(); }));
  CHECK_FALSE(a.introductions[0].proven);
  CHECK(a.introductions[0].session.empty());
}

TEST_CASE("a challenge that is no public key, and a proof that nobody asked for, end the stream") {
  const bool early = GENERATE(false, true);
  uv::Loop loop;
  Node a(loop, "a", With(Holding("shared")));
  const RawPeer rude(a.address(), [early](RawPeer::Stream& stream) {
    v1::ControlRequest request;
    *request.mutable_frame()->mutable_hello() = HelloOf("rude");
    if (!early) {
      request.mutable_frame()->mutable_hello()->set_challenge(std::string(32, '\0'));
    }
    stream.Write(request);
    request.mutable_frame()->mutable_proof()->add_macs(std::string(32, 'x'));
    stream.Write(request);
  });
  REQUIRE(RunUntil(loop, [&] { return rude.over(); }));
  CHECK(rude.bye().reason() == v1::Bye::REASON_BAD_FRAME);
}

}  // namespace
}  // namespace aurora::streams
