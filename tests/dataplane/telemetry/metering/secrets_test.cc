#include "dataplane/telemetry/metering/secrets.h"

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "dataplane/base/types/found_secrets.h"
#include "shared/schema/usage_secrets.h"
#include "tests/support/test.h"

namespace aurora::metering {
namespace {

constexpr int64_t kMicrosPerDay = 86'400'000'000;

struct Sighting {
  uint64_t fingerprint = 1;
  std::string key = "k";
  std::string path = "/eng/ann";
  int64_t day = 1;
  bool sent = false;
};

model::UsageRecord RecordWith(const Sighting& sighting) {
  using Fate = model::FoundSecret::Fate;
  auto secrets = std::make_shared<model::FoundSecrets>();
  secrets->Add({sighting.fingerprint, "github_token", sighting.sent ? Fate::kMonitored : Fate::kHidden});
  model::UsageRecord record;
  record.auth_key_id = sighting.key;
  record.user_path = sighting.path;
  record.started_unix_us = sighting.day * kMicrosPerDay;
  record.attempts = 1;
  record.secrets = std::move(secrets);
  return record;
}

bool IsRecorded(SecretBounds& bounds, const Sighting& sighting) {
  const std::string text = bounds.Apply(RecordWith(sighting));
  std::string_view rest = text;
  schema::UsageSecret secret;
  REQUIRE(schema::TakeSecret(rest, secret));
  return secret.fingerprint == FingerprintText(sighting.fingerprint);
}

TEST_CASE(
    "a flood of secrets displaces neither known ones, nor other people, nor other keys, and only until midnight") {
  SecretBounds bounds;
  for (uint64_t i = 1; i <= 1000; ++i) {
    REQUIRE(IsRecorded(bounds, {.fingerprint = i}) == (i <= SecretBounds::kPerPathMax));
  }
  CHECK(IsRecorded(bounds, {.fingerprint = 7}));
  CHECK(IsRecorded(bounds, {.fingerprint = 999, .path = "/eng/bob"}));

  for (uint64_t i = 0; i < SecretBounds::kPerKeyMax; ++i) {
    IsRecorded(bounds, {.fingerprint = i, .path = absl::StrCat("/eng/", i)});
  }
  CHECK_FALSE(IsRecorded(bounds, {.fingerprint = 999, .path = "/eng/carol"}));
  CHECK(IsRecorded(bounds, {.fingerprint = 999, .key = "another"}));
  CHECK(IsRecorded(bounds, {.fingerprint = 999, .day = 2}));
}

TEST_CASE("a secret raises one event, and another when it first reaches a provider or returns after a week") {
  SecretEvents events;
  CHECK(events.Add(RecordWith({})).size() == 1);
  CHECK(events.Add(RecordWith({.key = "another", .day = 5})).empty());
  CHECK(events.Add(RecordWith({.day = 11})).empty());

  const std::vector<SecretEvents::Event> sent = events.Add(RecordWith({.day = 11, .sent = true}));
  REQUIRE(sent.size() == 1);
  CHECK(sent[0].sent);
  CHECK(events.Add(RecordWith({.day = 11, .sent = true})).empty());
  CHECK(events.Add(RecordWith({.day = 19})).size() == 1);

  SecretEvents restarted;
  restarted.Recall(sent[0].text, 11 * kMicrosPerDay);
  CHECK(restarted.Add(RecordWith({.day = 12, .sent = true})).empty());
}

TEST_CASE("one person does not silence the others, and harmless findings do not silence a secret that has left") {
  SecretEvents events;
  size_t raised = 0;
  for (uint64_t i = 1; i <= 100; ++i) {
    raised += events.Add(RecordWith({.fingerprint = i})).size();
  }
  CHECK(raised == SecretEvents::kPerPathMax);
  for (uint64_t i = 1000; i < 2000; ++i) {
    raised += events.Add(RecordWith({.fingerprint = i, .path = absl::StrCat("/eng/", i)})).size();
  }
  CHECK(raised == SecretEvents::kPerKeyMax);
  CHECK(events.Add(RecordWith({.fingerprint = 200, .sent = true})).size() == 1);
  CHECK(events.Add(RecordWith({.fingerprint = 100, .day = 2})).size() == 1);
}

}  // namespace
}  // namespace aurora::metering
