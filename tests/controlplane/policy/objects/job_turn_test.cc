// Which node polls, by what the others have responded.
#include "controlplane/policy/objects/job_turn.h"

#include "tests/support/test.h"

namespace aurora::objects {
namespace {

v1::JobTurn TurnOf(const std::vector<std::string>& providers) {
  v1::JobTurn turn;
  for (const std::string& provider : providers) {
    turn.add_providers(provider);
  }
  return turn;
}

std::string OfferOf(const std::vector<std::string>& providers) {
  return TurnOf(providers).SerializeAsString();
}

TEST_CASE("at most one side of a partition polls") {
  const absl::Status absent = absl::UnavailableError("it is not connected");
  CHECK(ReachesMostHubs({"n1"}, {}));
  CHECK(ReachesMostHubs({"n3"}, {{"n1", absent}, {"n2", std::string()}}));
  CHECK_FALSE(ReachesMostHubs({"n1"}, {{"n2", absent}, {"n3", absent}}));

  CHECK(ReachesMostHubs({"n1"}, {{"n2", absent}}));
  CHECK_FALSE(ReachesMostHubs({"n2"}, {{"n1", absent}}));

  CHECK_FALSE(ReachesMostHubs({"leaf", /*leaf=*/true}, {}));
  CHECK_FALSE(ReachesMostHubs({"leaf", /*leaf=*/true}, {{"n1", OfferOf({})}, {"n2", absent}, {"n3", absent}}));
}

TEST_CASE("a provider goes to the first node that offers it, and to a leaf only if no hub does") {
  const peers::Responses hubs = {
      {"n0", absl::UnavailableError("it is not connected")}, {"n1", OfferOf({"a"})}, {"n3", OfferOf({"a", "b"})}};
  v1::JobTurn turn = TurnOf({"a", "b"});
  YieldToHubs({"n2"}, hubs, turn);
  CHECK(turn.SerializeAsString() == OfferOf({"b"}));

  const TurnNode leaf{"leaf2", /*leaf=*/true};
  turn = TurnOf({"a", "b", "c", "d"});
  YieldToHubs(leaf, hubs, turn);
  YieldToLeaves(leaf, {{"leaf1", OfferOf({"c"})}, {"leaf3", OfferOf({"d"})}}, turn);
  CHECK(turn.SerializeAsString() == OfferOf({"d"}));
}

}  // namespace
}  // namespace aurora::objects
