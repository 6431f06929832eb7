// When a cluster with a bucket applies a version of its settings file.
#include "controlplane/startup_policy/agreement.h"

#include "tests/support/test.h"

namespace aurora::startup_policy {
namespace {

using AgreedStep = Agreement::Step;

Instant AfterSeconds(int64_t seconds) {
  return Instant() + Duration::Seconds(seconds);
}

NodeFile HolderWith(const char* node_id, const char* version) {
  return {.node_id = node_id, .version = version, .holds_claim = true};
}

AgreedStep StepAmong(const std::vector<NodeFile>& nodes) {
  return Agreement().Review(nodes, /*agreed=*/"old", AfterSeconds(0)).step;
}

TEST_CASE("the holder of the claim applies a version once all nodes with a file have it") {
  CHECK(StepAmong({HolderWith("b", "new"), {"a", "new"}, {"c", ""}}) == AgreedStep::kApply);
  CHECK(StepAmong({{"a", "new"}, HolderWith("b", "new")}) == AgreedStep::kAwaitDecider);
  CHECK(StepAmong({HolderWith("b", "new"), {"a", "new"}, {"c", "old"}}) == AgreedStep::kNone);
  CHECK(StepAmong({HolderWith("b", "old"), {"a", "old"}}) == AgreedStep::kNone);
}

TEST_CASE("a holder without a file leaves it to the node with the lowest id, and without a holder nobody applies it") {
  CHECK(StepAmong({{"b", "new"}, HolderWith("a", ""), {"c", "new"}}) == AgreedStep::kApply);
  CHECK(StepAmong({{"c", "new"}, HolderWith("a", ""), {"b", "new"}}) == AgreedStep::kAwaitDecider);
  CHECK(StepAmong({{"b", "new"}, {"c", "new"}}) == AgreedStep::kNone);
}

TEST_CASE("a silent node delays a version for 30 s, and a node of an older release for as long as it runs") {
  const auto response = GENERATE(NodeFile::Response::kNone, NodeFile::Response::kOlderRelease);
  const std::vector<NodeFile> nodes = {HolderWith("a", "new"), {.node_id = "b", .response = response}};
  Agreement agreement;
  CHECK(agreement.Review(nodes, "old", AfterSeconds(100)).step == AgreedStep::kNone);
  CHECK(agreement.Review(nodes, "old", AfterSeconds(129)).step == AgreedStep::kNone);
  const bool applies = agreement.Review(nodes, "old", AfterSeconds(130)).step == AgreedStep::kApply;
  CHECK(applies == (response == NodeFile::Response::kNone));
}

TEST_CASE("a withheld version is never applied, and only a node that may serve replaces its node") {
  NodeFile withheld = HolderWith("a", "new");
  withheld.is_withheld = true;
  const auto is_replaceable = [&](const NodeFile& other) {
    const Agreement::Verdict verdict = Agreement().Review({withheld, other}, "old", AfterSeconds(0));
    CHECK(verdict.step == AgreedStep::kNone);
    return verdict.is_replaceable;
  };
  CHECK(is_replaceable({"b", "old"}));
  CHECK_FALSE(is_replaceable({"b", "new"}));
  CHECK_FALSE(is_replaceable({.node_id = "b", .version = "newer", .is_withheld = true}));
}

TEST_CASE("the verdict says which nodes have which version, and is overdue after an hour") {
  const std::vector<NodeFile> mixed = {HolderWith("b", "old"), {"a", "old"}, {"c", "new"}};
  Agreement agreement;
  CHECK(agreement.Review(mixed, "old", AfterSeconds(0)).pending == "version new on c; version old (in effect) on a, b");
  CHECK_FALSE(agreement.Review(mixed, "old", AfterSeconds(3599)).is_overdue);
  CHECK(agreement.Review(mixed, "old", AfterSeconds(3600)).is_overdue);

  CHECK(agreement.Review({mixed[0], mixed[1]}, "old", AfterSeconds(3601)).pending.empty());
  CHECK_FALSE(agreement.Review(mixed, "old", AfterSeconds(3602)).is_overdue);
}

}  // namespace
}  // namespace aurora::startup_policy
