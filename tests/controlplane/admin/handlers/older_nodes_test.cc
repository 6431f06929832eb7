#include "controlplane/admin/handlers/policy/older_nodes.h"

#include "absl/strings/str_join.h"
#include "aurora/v1/policy.pb.h"
#include "tests/support/test.h"

namespace aurora::admin {
namespace {

fields::MemberVersions OlderAndCurrent() {
  return {{"n1", 600}, {"n2", 600}, {"n3", 700}};
}

std::string IgnoredIn(std::string_view kind, const google::protobuf::Message& value) {
  return absl::StrJoin(IgnoredFieldWarnings(OlderAndCurrent(), kind, value.SerializeAsString()), "|");
}

std::string RejectionOf(const std::string& kind, const google::protobuf::Message& spec) {
  store::Entry before;
  before.kind = kind;
  return std::string(CheckMembersEnforce(OlderAndCurrent(), before, spec.SerializeAsString()).message());
}

TEST_CASE("a warning names the fields in use and only the members that ignore them") {
  v1::PricingSpec price;
  price.set_input_per_mtok(1);
  CHECK(IgnoredIn("Pricing", price).empty());
  price.set_multiplier(0.8);
  CHECK(IgnoredIn("Pricing", price) == "multiplier: ignored by versions before 0.7.0; upgrade n1, n2");
  CHECK(RejectionOf("Pricing", price).empty());
}

TEST_CASE("what a member must not ignore is rejected, and reported if it is stored already") {
  v1::SessionCapSpec cap;
  cap.set_max_requests(1);
  CHECK(RejectionOf("SessionCap", cap).empty());
  cap.set_max_requests(0);
  CHECK(RejectionOf("SessionCap", cap) ==
        "versions before 0.7.0 cannot enforce max_requests = 0; first upgrade n1, n2");
  CHECK(IgnoredIn("SessionCap", cap) == "max_requests = 0: ignored by versions before 0.7.0; upgrade n1, n2");
}

}  // namespace
}  // namespace aurora::admin
