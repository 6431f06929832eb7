// Requests pass the real counts of a data plane into the detector, under a simulated clock.
#include <functional>

#include "controlplane/changes/alarm/message.h"
#include "dataplane/telemetry/metering/failure_counts.h"
#include "tests/support/test.h"

namespace aurora::changes {
namespace {

constexpr int kNight = 14 * 3600;

struct Result {
  uint16_t status = 200;
  std::string_view code = {};
  uint8_t attempts = 0;
};
constexpr Result kServed = {200, "", 1};
constexpr Result kNotFound = {404, "model_not_found"};
constexpr Result kUnreachable = {502, "provider_unreachable", 1};
constexpr Result kLimited = {429, "rate_limit_exceeded"};

// The key "team" has used the alias "small" of the provider "main".
class Office {
 public:
  Office() { Run(60, 10, kServed); }

  v1::ChangedRow& Change(const std::string& kind, const std::string& id, const std::string& field) {
    latest_ = std::make_shared<v1::ChangeRecord>();
    latest_->set_id("c" + std::to_string(changes_.size() + 1));
    latest_->set_actor("ci");
    latest_->set_at_ms(now_s_ * 1000);
    changes_.insert(changes_.begin(), latest_);
    return AlsoChange(kind, id, field);
  }

  // Without a field, the entity is deleted.
  v1::ChangedRow& AlsoChange(const std::string& kind, const std::string& id, const std::string& field) {
    v1::ChangedRow& row = *latest_->add_rows();
    row.set_kind(kind);
    row.set_id(id);
    row.set_action(field.empty() ? "deleted" : "changed");
    row.set_tightens(true);
    if (!field.empty()) {
      row.add_fields(field);
    }
    return row;
  }

  void Send(const Result& result, int times = 1, std::string_view alias = "small", std::string_view key = "team") {
    model::UsageRecord record;
    record.auth_key_id = key;
    record.requested_model = alias;
    record.by_alias = true;
    record.provider = std::string_view(alias == "small" ? "main" : "other");
    record.provider_slot = alias == "small" ? 1 : 2;
    record.started_unix_us = now_s_ * 1'000'000 + 500'000;
    record.status = result.status;
    record.error_code = result.code;
    record.attempts = result.attempts;
    record.outcome = result.status == 200 ? model::Outcome::kSuccess : model::Outcome::kRejected;
    record.limited = result.status == 429 ? model::Limited::kLimit : model::Limited::kNot;

    ring_.Push(record);
    for (int i = 0; i < times; ++i) {
      counts_->Add(ring_, 1, now_s_);
    }
    ring_.Consume(1);
  }

  // Returns the seconds until a change was blamed, or 0.
  int Run(int seconds, const std::function<void(int second)>& send) {
    int blamed_after = 0;
    for (int i = 0; i < seconds; ++i) {
      send(i);
      Send(kServed, others_, "chat", "others");

      v1::NodeFailures node;
      node.ParseFromString(counts_->Read(now_s_ - 1, now_s_ + 1));
      for (const v1::FailureSecond& second : node.seconds()) {
        detector_.Add(second);
      }
      alarms_ = detector_.Evaluate(++now_s_ * 1000, changes_);
      if (blamed_after == 0 && std::ranges::any_of(alarms_, &Alarm::caused)) {
        blamed_after = i + 1;
      }
    }
    return blamed_after;
  }
  int Run(int seconds, int every, const Result& result) {
    return Run(seconds, [&](int second) { Send(result, second % every == 0 ? 1 : 0); });
  }
  int RunLimited(int seconds, int per_minute) {
    return Run(seconds, [&](int second) { Send(second % 60 < per_minute ? kServed : kLimited); });
  }

  void Sleep(int seconds) { now_s_ += seconds; }
  void SetOthers(int per_second) { others_ = per_second; }
  void RestartDataPlane() { counts_.emplace(); }
  const std::vector<Alarm>& alarms() const { return alarms_; }
  std::string message() const { return alarms_.empty() ? "" : AlarmMessage(alarms_[0], now_s_ * 1000); }

 private:
  int64_t now_s_ = 1'800'000'000;
  int others_ = 24;
  metering::UsageRing ring_;
  std::optional<metering::FailureCounts> counts_{std::in_place};
  std::shared_ptr<v1::ChangeRecord> latest_;
  std::vector<RecordPtr> changes_;
  Detector detector_;
  std::vector<Alarm> alarms_;
};

TEST_CASE("a team with 4 % of the traffic that loses its alias has an alarm for as long as it fails") {
  Office office;
  office.Change("Alias", "small", "");
  CHECK(office.Run(1800, 1, kNotFound) == 11);
  CHECK(office.message() ==
        "Alias small: requests fail (4 % of all) with 404 model_not_found. Affected: key team. Cause: ci deleted "
        "Alias small 30 min ago. Undo: aurora-ctl undo c1");
  office.Run(31, 1, kServed);
  CHECK(office.message().empty());
}

TEST_CASE("a key that loses one of its models is noticed, but a model that it never had is its own error") {
  Office office;
  office.Change("AuthKey", "team", "denied_models");
  const std::string alias = GENERATE("small", "typo");
  CHECK(office.Run(100, [&](int) {
    office.Send(kServed, 1, "chat");
    office.Send({403, "model_not_allowed"}, 1, alias);
  }) == (alias == "small" ? 11 : 0));
}

TEST_CASE("a wrong URL at six requests a minute is named with the fifth failure, also the next morning") {
  Office office;
  office.SetOthers(GENERATE(0, 24));
  office.Change("Provider", "main", "base_url");
  office.Sleep(GENERATE(0, kNight));
  CHECK(office.Run(300, 10, kUnreachable) == 41);
  CHECK_THAT(office.message(), Catch::EndsWith("undo c1"));
}

TEST_CASE("an outage is not blamed on harmless edits that no request has used") {
  Office office;
  office.Change("Provider", "main", "queue_ms");
  office.Change("Provider", "main", "credentials");
  office.Change("Alias", "small", "targets");
  office.Change("AuthKey", "team", "denied_models");
  office.Change("WorkflowScope", "/", "guardrails");
  office.Sleep(GENERATE(0, kNight));
  CHECK(office.Run(600, GENERATE(1, 10), kUnreachable) == 0);
}

TEST_CASE("a new URL is not blamed for failures that it has not caused") {
  Office office;
  Result failure = kUnreachable;
  SECTION("the outage began before it") {
    office.Run(20, 10, kUnreachable);
    office.Change("Provider", "main", "base_url");
  }
  SECTION("it has worked, even if the node has forgotten that") {
    office.Change("Provider", "main", "base_url");
    office.Run(20, 10, kServed);
    office.Sleep(kNight);
    if (GENERATE(false, true)) {
      office.RestartDataPlane();
    }
  }
  SECTION("the requests are wrong") {
    office.Change("Provider", "main", "base_url");
    failure = {400, "invalid_request", 1};
  }
  CHECK(office.Run(1200, 10, failure) == 0);
}

TEST_CASE("a limit of the evening stays a suspect until it has been used") {
  Office office;
  office.Change("AuthKey", "team", "rate_limits");
  office.Sleep(GENERATE(1, 4) * kNight);
  SECTION("it rejects nearly all, and is accepted after 15 minutes") {
    CHECK(office.RunLimited(640, 1) == 12);
    CHECK_THAT(office.message(), Catch::Contains("Cause: ci changed AuthKey team (rate_limits)"));
    office.RunLimited(320, 1);
    CHECK(office.RunLimited(600, 1) == 0);
  }
  SECTION("it only cuts the peaks") {
    CHECK(office.RunLimited(1200, 35) == 0);
  }
  SECTION("it was raised since") {
    office.Change("AuthKey", "team", "rate_limits").set_tightens(false);
    CHECK(office.RunLimited(300, 1) == 0);
  }
  SECTION("a client runs wild after 15 minutes of use") {
    office.Run(900, 60, kServed);
    CHECK(office.RunLimited(300, 1) == 0);
  }
}

TEST_CASE("of the changes of a night, the one that explains the failures best is named, and only once") {
  Office office;
  office.Change("Alias", "small", "");
  office.Change("Provider", "other", "models");
  office.Sleep(kNight);
  CHECK(office.Run(20, 1, kNotFound) == 11);
  CHECK_THAT(office.message(), Catch::EndsWith("undo c1"));
  office.Run(3600, [](int) {});
  CHECK(office.Run(20, 1, kNotFound) == 0);
}

TEST_CASE("an alarm never advises an undo that lets a key in again") {
  Office office;
  office.SetOthers(0);
  Result failure = {401, "disabled_api_key"};
  SECTION("it is disabled") {
    office.Change("AuthKey", "team", "enabled").mutable_disable();
  }
  SECTION("it is made to expire") {
    office.Change("AuthKey", "team", "expires_at");
    failure.code = "expired_api_key";
  }
  SECTION("it is deleted, or gets a new secret") {
    office.Change("AuthKey", "team", GENERATE("", "tags")).set_replaces_secret(true);
    failure.code = "invalid_api_key";
  }
  SECTION("the same file has a mistake") {
    office.Change("AuthKey", "leaked", "enabled").mutable_disable();
    office.AlsoChange("Alias", "small", "");
    failure = kNotFound;
  }
  REQUIRE(office.Run(30, 1, failure) == 10);
  CHECK_THAT(office.message(), Catch::EndsWith("Details: aurora-ctl changes c1") && !Catch::Contains("ndo"));
  CHECK_FALSE(IsUndoable(office.alarms()[0]));
}

TEST_CASE("people who are blocked or signed out raise no alarm, even right after an edit of their key") {
  Office office;
  office.Change("AuthKey", "team", "person_header");
  const Result failure = GENERATE(Result{403, "person_blocked"}, Result{401, "signed_out"});
  office.Run(30, [&](int) {
    office.Send(failure, 50);
    office.Send(failure, 50, "chat", "others");
  });
  CHECK(office.alarms().empty());
}

}  // namespace
}  // namespace aurora::changes
