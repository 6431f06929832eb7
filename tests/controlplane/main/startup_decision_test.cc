// When a node applies the policy of its settings file.
#include "controlplane/startup_policy/decision.h"
#include "tests/support/test.h"

namespace aurora::startup_policy {
namespace {

Situation After(Fingerprint previous, Standing standing, bool has_policy) {
  return {standing, has_policy, std::move(previous), {"now", {{"provider", "secret"}}}};
}

TEST_CASE("a joining node only reports, and never stops") {
  const Situation joiner =
      After({GENERATE("", "old", "now"), {{"provider", "old"}}}, Standing::kJoiner, GENERATE(false, true));
  CHECK(Decide(joiner) == Action::kReport);
  CHECK(!StopsOnRejection(joiner));
}

TEST_CASE("an empty node that is alone or has created its cluster applies the file, or stops") {
  const Standing standing = GENERATE(Standing::kAlone, Standing::kCreator);
  const Situation empty = After({GENERATE("", "now"), {}}, standing, /*has_policy=*/false);
  CHECK(Decide(empty) == Action::kApplyAll);
  CHECK(StopsOnRejection(empty));
}

TEST_CASE("a node with policy applies only what has changed on it, and never stops") {
  const Standing standing = GENERATE(Standing::kAlone, Standing::kCreator, Standing::kMember);
  const auto decide = [standing](const Fingerprint& previous) {
    const Situation situation = After(previous, standing, /*has_policy=*/true);
    CHECK(!StopsOnRejection(situation));
    return Decide(situation);
  };
  CHECK(decide({"", {}}) == Action::kApplyAll);
  CHECK(decide({"old", {}}) == Action::kApplyEdits);
  CHECK(decide({"now", {{"provider", "secret"}}}) == Action::kReport);
  CHECK(decide({"now", {{"provider", "old"}}}) == Action::kApplyEdits);
  CHECK(decide({"now", {}}) == Action::kReport);
}

TEST_CASE("a node's first file may be older than the one that is already applied") {
  Situation first = After({}, GENERATE(Standing::kAlone, Standing::kMember), /*has_policy=*/true);
  first.has_file_policy = true;
  CHECK(Decide(first) == Action::kReport);
}

TEST_CASE("a restart does not make a node apply the file with which it joined an empty cluster") {
  CHECK(Decide(After({"now", {}}, Standing::kMember, /*has_policy=*/false)) == Action::kReport);
}

TEST_CASE("with a bucket, a start applies no later file by itself") {
  Situation start = After({GENERATE("", "old", "now"), {{"provider", "old"}}}, Standing::kMember, /*has_policy=*/true);
  start.needs_agreement = true;
  CHECK(Decide(start) == Action::kReport);
}

}  // namespace
}  // namespace aurora::startup_policy
