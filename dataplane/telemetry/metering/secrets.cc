#include "dataplane/telemetry/metering/secrets.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "absl/strings/str_cat.h"
#include "dataplane/base/types/found_secrets.h"
#include "shared/schema/usage_secrets.h"

namespace aurora::metering {
namespace {

constexpr std::string_view kSecretEventBegin = "secret ";
constexpr std::string_view kSentClause = ", which has reached a provider,";

int64_t DayOfMicros(int64_t unix_us) {
  return unix_us / 86'400'000'000;
}

// An attempt that has failed may have delivered the request all the same.
bool WasSent(const model::FoundSecret& secret, const model::UsageRecord& record) {
  return secret.passes() && record.attempts > 0;
}

// Webhooks take all up to "was found" for the subject, so that part is the same on all nodes.
std::string SecretEventText(const model::FoundSecret& secret, const model::UsageRecord& record, bool sent) {
  std::string text(kSecretEventBegin);
  text.append(FingerprintText(secret.fingerprint)).append(" (").append(secret.rule).append(")");
  text.append(sent ? kSentClause : "").append(" was found in the request ").append(record.request_id.view());
  text.append(" of the key \"").append(record.secrets->key_name).append("\"");
  if (!record.user_path.view().empty()) {
    text.append(" on ").append(record.user_path.view());
  }
  return text.append(sent ? "; rotate it" : "; no provider has received it in this request");
}

}  // namespace

std::string FingerprintText(uint64_t fingerprint) {
  return absl::StrCat(absl::Hex(fingerprint, absl::kZeroPad16));
}

bool SecretBounds::Admit(OfKey& key, std::string_view path, uint64_t fingerprint) {
  const auto known = key.by_path.find(path);
  if (known != key.by_path.end() && known->second.contains(fingerprint)) {
    return true;
  }
  if (key.count == kPerKeyMax || (known != key.by_path.end() && known->second.size() == kPerPathMax)) {
    return false;
  }
  key.by_path[std::string(path)].insert(fingerprint);
  ++key.count;
  return true;
}

std::string SecretBounds::Apply(const model::UsageRecord& record) {
  if (const int64_t day = DayOfMicros(record.ended_unix_us()); day > day_) {
    day_ = day;
    keys_.clear();
  }

  OfKey& key = keys_[std::string(record.auth_key_id.view())];
  bool has_more = record.secrets->has_more;
  std::string text;
  for (const model::FoundSecret& secret : record.secrets->list) {
    if (Admit(key, record.user_path.view(), secret.fingerprint)) {
      schema::AppendSecret({FingerprintText(secret.fingerprint), secret.rule, WasSent(secret, record)}, text);
    } else {
      has_more = true;
    }
  }
  if (has_more) {
    schema::AppendSecret({.fingerprint = ""}, text);
  }
  return text;
}

void SecretEvents::Recall(std::string_view text, int64_t at_us) {
  const std::string_view digits = text.substr(std::min(kSecretEventBegin.size(), text.size()));
  uint64_t fingerprint = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), fingerprint, 16);
  Reported& reported = reported_[fingerprint];
  reported = {DayOfMicros(at_us), reported.sent || text.contains(kSentClause)};
}

void SecretEvents::BeginDay(int64_t day) {
  day_ = day;
  events_.clear();
  absl::erase_if(reported_, [day](const auto& entry) { return entry.second.day + kRememberedDays < day; });
}

std::vector<SecretEvents::Event> SecretEvents::Add(const model::UsageRecord& record) {
  if (const int64_t day = DayOfMicros(record.ended_unix_us()); day > day_) {
    BeginDay(day);
  }

  std::vector<Event> events;
  for (const model::FoundSecret& secret : record.secrets->list) {
    const bool sent = WasSent(secret, record);
    if (const auto known = reported_.find(secret.fingerprint); known != reported_.end()) {
      known->second.day = day_;
      if (known->second.sent || !sent) {
        continue;
      }
    }

    Counts& counts = events_[{std::string(record.auth_key_id.view()), sent}];
    if (counts.of_key == kPerKeyMax) {
      continue;
    }
    int& of_path = counts.by_path[std::string(record.user_path.view())];
    if (of_path == kPerPathMax) {
      continue;
    }
    reported_[secret.fingerprint] = {day_, sent};
    events.push_back({sent, SecretEventText(secret, record, sent)});
    ++counts.of_key;
    ++of_path;
    if (counts.of_key == kPerKeyMax || of_path == kPerPathMax) {
      events.back().text += ". Further secrets of this sender raise no event today; see aurora-ctl secrets list";
    }
  }
  return events;
}

}  // namespace aurora::metering
