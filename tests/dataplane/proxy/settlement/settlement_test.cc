// Settlement alone: what was seen goes in, and one record and one charge come out.
#include "dataplane/proxy/settlement/settlement.h"

#include <optional>

#include "dataplane/base/types/facts.h"
#include "tests/dataplane/proxy/admission/policy_rig.h"
#include "tests/support/test.h"

namespace aurora::settlement {
namespace {

using admission::PolicyRig;

// A request that holds 525 of 10 000 tokens, and whose provider has begun to respond.
struct Running {
  Running() {
    rig.LimitTokens(10'000);
    settlement.emplace(rig.environment);
    settlement->Begin();
    settlement->Attribute({&rig.key}, true);
    admission::Reservation& reservation = settlement->reservation();
    REQUIRE(reservation.Open(*rig.environment.charges, rig.Publish(), rig.key, true));
    rig.environment.charges->Estimate(reservation.hold(), rig.key, 0, 100, true, nullptr);
    REQUIRE(reservation.Take(rig.environment.now).limit == nullptr);
    settlement->Expect(25, 0);
    record().provider = "east";
    record().model = "small";
    record().attempts = 1;
    record().status = 200;
  }
  model::UsageRecord& record() { return settlement->record(); }
  void Settle(model::Outcome outcome, bool usage_reported, const model::Model* listed = nullptr, uint64_t output = 0) {
    settlement->Settle(
        {outcome, &rig.catalog, listed, routes::Metering::kReported, record().status == 200, usage_reported, output});
  }
  int64_t Spent() { return 10'000 - rig.TokensLeft(); }

  PolicyRig rig;
  std::optional<Settlement> settlement;
};

TEST_CASE("an unreported prompt counts as cached if the key's last one was") {
  Running request;
  request.rig.environment.calibration.Of(request.rig.key.id, request.record().model_slot).cached.Learn(1000, 1000);
  request.settlement->Expect(1024, 0);
  request.Settle(model::Outcome::kCancelled, false);
  CHECK(request.record().tokens.input == 1024);
  CHECK(request.record().tokens.cached_input == 992);
}

TEST_CASE("the reported usage replaces the estimate, and is priced") {
  Running request;
  auto facts = std::make_shared<model::Facts>();
  facts->prices.emplace_back().rates = {.input = 1'000'000, .output = 2'000'000};
  model::Model listed;
  listed.facts = facts;
  request.record().tokens = {.input = 600, .output = 100};
  request.rig.environment.now = request.rig.environment.now + Duration::Millis(7);
  request.Settle(model::Outcome::kSuccess, true, &listed);
  CHECK(request.Spent() == 700);
  CHECK(request.record().cost_nano_usd == 800'000);
  CHECK(request.record().cost_source == model::CostSource::kCatalog);
  CHECK(request.record().latency_us == 7000);
  CHECK_FALSE(request.record().unread);
  request.settlement.reset();
  CHECK(request.Spent() == 700);
}

TEST_CASE("a response without usage costs its prompt and the text that passed, in the record and in the limit") {
  for (const uint32_t output_max : {0U, 30U}) {
    Running request;
    request.settlement->Expect(25, output_max);
    request.Settle(model::Outcome::kCancelled, false, nullptr, 40);
    CHECK(request.record().unread);
    CHECK(request.record().tokens.input == 25);
    CHECK(request.record().tokens.output == (output_max == 0 ? 40 : 30));
    CHECK(request.Spent() == 25 + request.record().tokens.output);
  }
}

TEST_CASE("a provider's error costs nothing") {
  Running request;
  request.record().status = 500;
  request.Settle(model::Outcome::kServerError, false);
  CHECK_FALSE(request.record().unread);
  CHECK(request.Spent() == 0);
}

TEST_CASE("a request that is never settled gives its reservation back") {
  Running request;
  CHECK(request.Spent() == 525);
  request.settlement.reset();
  CHECK(request.Spent() == 0);
}

TEST_CASE("a long stream raises its reservation once a second") {
  Running request;
  request.settlement->Progress(2000);
  CHECK(request.Spent() == 525);
  request.rig.environment.now = request.rig.environment.now + Duration::Seconds(1);
  request.settlement->Progress(2000);
  CHECK(request.Spent() == 2000);
}

TEST_CASE("a request has its key's path until admission identifies the person") {
  PolicyRig rig;
  Settlement settlement(rig.environment);
  settlement.Attribute({&rig.key, "ann"}, true);
  CHECK(settlement.record().user_path.view() == "/team");
  CHECK(settlement.record().auth_key_id.view() == "key-1");
}

TEST_CASE("a rejected key gets at most ten rows a second, and an unknown one gets none") {
  PolicyRig rig;
  const auto gets_row = [&rig](const model::AuthKey* key) {
    Settlement settlement(rig.environment);
    settlement.Attribute({key}, false);
    return settlement.record().metered;
  };
  CHECK_FALSE(gets_row(nullptr));
  CHECK(gets_row(&rig.key));
  CHECK_FALSE(gets_row(&rig.key));
  rig.environment.now = rig.environment.now + Duration::Millis(100);
  CHECK(gets_row(&rig.key));
}

TEST_CASE("an estimate is corrected by what the model has reported for the same key, within bounds") {
  admission::Calibration calibration;
  calibration.Of("key", 1).input.Learn(1000, 700);
  CHECK(calibration.Of("key", 1).input.Apply(200) == 140);
  CHECK(calibration.Of("key", 1).output.Apply(200) == 200);
  CHECK(calibration.Of("key", 2).input.Apply(200) == 200);
  calibration.Of("key", 1).input.Learn(1000, 90'000);
  calibration.Of("key", 1).input.Learn(1000, 1);
  CHECK(calibration.Of("key", 1).input.Apply(200) == 140);

  Running request;
  request.rig.environment.calibration.Of(request.rig.key.id, model::kNoSlot).output.Learn(100, 150);
  request.Settle(model::Outcome::kCancelled, false, nullptr, 200);
  CHECK(request.record().tokens.output == 300);
}

}  // namespace
}  // namespace aurora::settlement
