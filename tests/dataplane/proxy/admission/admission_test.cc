// Admission alone: values go in, and a route or a rejection comes out.
#include "dataplane/proxy/admission/admission.h"

#include "tests/dataplane/proxy/admission/policy_rig.h"
#include "tests/support/test.h"

namespace aurora::admission {
namespace {

std::string CodeOf(const Rejected& rejected) {
  return rejected ? std::to_string(rejected->error.status) + " " + std::string(rejected->error.code) : "admitted";
}

// A caller who has passed the early stage.
struct Admitted {
  explicit Admitted(PolicyRig& rig) : admission(rig.environment) {
    rig.Publish();
    REQUIRE(CodeOf(rig.Authenticate(admission)) == "admitted");
  }
  std::string Ask(std::string_view name) {
    call = {.model = name, .route = &routes::kChatCompletions, .conversation = {}};
    return CodeOf(admission.RouteByModel(call, route, record));
  }

  Admission admission;
  ModelCall call;
  routing::Route route;
  model::UsageRecord record;
};

TEST_CASE("the early stage needs a current policy and a valid key") {
  PolicyRig rig;
  Admission admission(rig.environment);
  CHECK(CodeOf(rig.Authenticate(admission)) == "503 not_ready");
  rig.Publish();
  rig.environment.admission = Readiness::kUnsynced;
  CHECK(CodeOf(rig.Authenticate(admission)) == "503 not_synced");
  rig.environment.admission = Readiness::kStale;
  CHECK(CodeOf(rig.Authenticate(admission)) == "503 stale_policy");
  rig.environment.admission = Readiness::kOpen;
  CHECK(CodeOf(rig.Authenticate(admission, "")) == "401 missing_api_key");
  CHECK(CodeOf(rig.Authenticate(admission, "other")) == "401 invalid_api_key");
  CHECK(rig.caller.key == nullptr);
  CHECK_FALSE(admission.authenticated());
  CHECK(CodeOf(rig.Authenticate(admission)) == "admitted");
  CHECK(admission.key().id == "key-1");
}

TEST_CASE("a revoked key is rejected, but its caller is known") {
  PolicyRig rig;
  rig.key.ended = true;
  rig.Publish();
  Admission admission(rig.environment);
  CHECK(CodeOf(rig.Authenticate(admission)) == "401 deactivated_api_key");
  CHECK_FALSE(admission.authenticated());
  REQUIRE(rig.caller.key != nullptr);
  CHECK(rig.caller.key->id == "key-1");
}

TEST_CASE("a model selects only targets that the key may use") {
  PolicyRig rig;
  rig.key.denied_models = {"large"};
  Admitted caller(rig);
  CHECK(caller.Ask("large") == "403 model_not_allowed");
  CHECK(caller.Ask("LARGE") == "403 model_not_allowed");
  CHECK(caller.Ask("medium") == "404 model_not_found");
  CHECK(caller.Ask("SMALL") == "admitted");
  CHECK(caller.call.model == "small");
  CHECK(caller.route.count == 1);
  CHECK(caller.route.candidates[0].provider == 0);
}

TEST_CASE("a request without a model needs one provider that it can mean") {
  PolicyRig rig;
  Admitted caller(rig);
  CHECK(caller.Ask("") == "400 provider_needed");
  CHECK(CodeOf(caller.admission.RouteToAccounts(model::Dialect::kOpenAi, true, caller.route, caller.record)) ==
        "admitted");
  CHECK(caller.route.count == 2);
  CHECK(CodeOf(caller.admission.PinProvider("north")) == "400 provider_not_found");
  CHECK(CodeOf(caller.admission.PinProvider("west")) == "admitted");
  CHECK(caller.Ask("") == "admitted");
  CHECK(caller.route.candidates[0].provider == 1);
}

TEST_CASE("naming the provider escapes neither provider rules nor model rules") {
  PolicyRig rig;
  rig.key.allowed_providers = {{"east"}};
  rig.key.allowed_models = {{"small"}};
  Admitted caller(rig);
  const Admission& admission = caller.admission;
  CHECK(CodeOf(admission.RouteToProvider("north", caller.route, caller.record)) == "404 provider_not_found");
  CHECK(CodeOf(admission.RouteToProvider("west", caller.route, caller.record)) == "403 provider_not_allowed");
  CHECK(caller.record.provider.view() == "west");
  REQUIRE(CodeOf(admission.RouteToProvider("east", caller.route, caller.record)) == "admitted");
  CHECK(CodeOf(admission.CheckModels(caller.route, {"small", ""})) == "admitted");
  CHECK(CodeOf(admission.CheckModels(caller.route, {"small", "large"})) == "403 model_not_allowed");
  CHECK(CodeOf(admission.CheckModels(caller.route, {"", ""})) == "403 model_not_readable");
  CHECK(CodeOf(admission.CheckModels(caller.route, {"small", "", false})) == "403 model_not_readable");
}

TEST_CASE("a reservation takes the estimate, and one that does not fit is rejected") {
  PolicyRig rig;
  rig.LimitTokens(1000);
  Admitted caller(rig);
  Reservation first;
  CHECK(CodeOf(caller.admission.Reserve(PolicyRig::SmallDemand(), first, caller.record)) == "admitted");
  CHECK(first.granted());
  CHECK(rig.TokensLeft() == 475);
  Reservation second;
  CHECK(CodeOf(caller.admission.Reserve(PolicyRig::SmallDemand(), second, caller.record)) == "429 rate_limit_exceeded");
  CHECK_FALSE(second.granted());
  CHECK(caller.record.limited == model::Limited::kLimit);
  CHECK(rig.TokensLeft() == 475);
}

TEST_CASE("a reservation waits for confirmations, but not for ever") {
  PolicyRig rig;
  rig.LimitTokens(1000);
  rig.counters.confirmed = false;
  Admitted caller(rig);
  Reservation reservation;
  CHECK_FALSE(caller.admission.Reserve(PolicyRig::SmallDemand(), reservation, caller.record).has_value());
  CHECK(reservation.held());
  CHECK_FALSE(reservation.granted());
  rig.environment.now = rig.environment.now + Duration::Millis(30);
  CHECK(caller.admission.Reserve(PolicyRig::SmallDemand(), reservation, caller.record).has_value());
  CHECK(caller.record.limited == model::Limited::kUnconfirmed);
}

TEST_CASE("a later policy ends a running request only if it takes away the key or the target") {
  PolicyRig rig;
  const Admitted caller(rig);
  const policy::Target target{"east", "small", "small"};
  rig.key.denied_models = {"large"};
  CHECK(CodeOf(caller.admission.Recheck(rig.Publish(), &target)) == "admitted");
  rig.key.denied_models = {"small"};
  CHECK(CodeOf(caller.admission.Recheck(rig.Publish(), &target)) == "403 model_not_allowed");
  rig.key.ended = true;
  CHECK(CodeOf(caller.admission.Recheck(rig.Publish(), nullptr)) == "401 deactivated_api_key");
  CHECK(CodeOf(CheckKey(nullptr, caller.admission.key_hash(), 0)) == "401 deactivated_api_key");
}

}  // namespace
}  // namespace aurora::admission
