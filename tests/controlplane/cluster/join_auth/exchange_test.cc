#include "controlplane/cluster/join_auth/exchange.h"

#include "tests/support/test.h"

namespace aurora::joining {
namespace {

struct Pair {
  Exchange dialler{Side::kDialler, crypto::Secret(std::string(32, 'd'))};
  Exchange accepter{Side::kAccepter, crypto::Secret(std::string(32, 'a'))};
  Pair() {
    REQUIRE(accepter.Meet(dialler.challenge()));
    REQUIRE(dialler.Meet(accepter.challenge()));
  }
};

JoinKey Key(const std::string& secret) {
  return {secret, DeriveKey("test", crypto::Secret(secret))};
}

TEST_CASE("both ends agree on a key, and a shared secret is found among others") {
  const Pair pair;
  CHECK(pair.dialler.session().Reveal() == pair.accepter.session().Reveal());
  CHECK(pair.dialler.session().size() == 32);
  const std::vector<JoinKey> keys = {Key("one"), Key("two")};
  const std::vector<std::string> macs = {pair.dialler.Proof(Key("three"), Side::kDialler, "ud", "n1"),
                                         pair.dialler.Proof(Key("two"), Side::kDialler, "ud", "n1")};
  const JoinKey* found = pair.accepter.Find(keys, macs, Side::kDialler, "ud", "n1");
  REQUIRE(found != nullptr);
  CHECK(found->name == "two");
  CHECK(pair.accepter.Find({Key("one")}, macs, Side::kDialler, "ud", "n1") == nullptr);
  CHECK(pair.accepter.Find(keys, {}, Side::kDialler, "ud", "n1") == nullptr);
}

TEST_CASE("a proof holds for its stream, its side and the nodes that it names alone") {
  const Pair pair;
  const std::vector<JoinKey> keys = {Key("one")};
  const std::vector<std::string> macs = {pair.dialler.Proof(keys[0], Side::kDialler, "ud", "n1")};
  CHECK(pair.accepter.Find(keys, macs, Side::kDialler, "ud", "n1") != nullptr);
  CHECK(pair.accepter.Find(keys, macs, Side::kAccepter, "ud", "n1") == nullptr);
  CHECK(pair.accepter.Find(keys, macs, Side::kDialler, "ux", "n1") == nullptr);
  CHECK(pair.accepter.Find(keys, macs, Side::kDialler, "ud", "n2") == nullptr);
  CHECK(pair.accepter.Find(keys, macs, Side::kDialler, "udn", "1") == nullptr);
  Exchange other(Side::kAccepter, crypto::Secret(std::string(32, 'b')));
  REQUIRE(other.Meet(pair.dialler.challenge()));
  CHECK(other.Find(keys, macs, Side::kDialler, "ud", "n1") == nullptr);
}

TEST_CASE("no proof counts before the challenges are exchanged, and only the first challenge does") {
  Exchange early(Side::kAccepter, crypto::Secret(std::string(32, 'a')));
  const std::vector<JoinKey> keys = {Key("one")};
  CHECK_FALSE(early.met());
  CHECK(early.Find(keys, {early.Proof(keys[0], Side::kDialler, "u", "n")}, Side::kDialler, "u", "n") == nullptr);
  CHECK_FALSE(early.Meet("no key"));
  const Exchange peer(Side::kDialler, crypto::Secret(std::string(32, 'd')));
  CHECK(early.Meet(peer.challenge()));
  CHECK_FALSE(early.Meet(peer.challenge()));
}

TEST_CASE("the same bytes give other keys for another purpose, and a second stream proves the first") {
  const crypto::Secret secret(std::string(32, 's'));
  CHECK(DeriveKey("a", secret).Reveal() != DeriveKey("b", secret).Reveal());
  CHECK(DeriveFromPassword(secret).Reveal() == DeriveFromPassword(secret).Reveal());
  CHECK(DeriveFromPassword(secret).Reveal() != DeriveFromPassword(crypto::Secret("other")).Reveal());
  CHECK(SecondProof(secret, "a", "b") == SecondProof(secret, "a", "b"));
  CHECK(SecondProof(secret, "a", "b") != SecondProof(secret, "b", "a"));
}

}  // namespace
}  // namespace aurora::joining
