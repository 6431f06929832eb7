#include "controlplane/admin/usage/found_secrets.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <google/protobuf/util/time_util.h>

#include "controlplane/admin/usage/index/log_search.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/admin/usage/usage_log.h"
#include "shared/base/status.h"
#include "shared/base/string_map.h"
#include "shared/schema/usage_attempts.h"
#include "shared/schema/usage_secrets.h"

namespace aurora::traffic {
namespace {

using google::protobuf::util::TimeUtil;

constexpr int kSecretSendersMax = 10;
constexpr size_t kSecretListBytesMax = 800'000;

void JoinSecret(const v1::FoundSecret& part, v1::FoundSecret& all) {
  all.set_requests(all.requests() + part.requests());
  all.set_reached_provider(all.reached_provider() || part.reached_provider());
  if (MicrosOf(part.first_seen_at()) < MicrosOf(all.first_seen_at())) {
    *all.mutable_first_seen_at() = part.first_seen_at();
    all.set_first_request_id(part.first_request_id());
  }
  if (MicrosOf(part.last_seen_at()) > MicrosOf(all.last_seen_at())) {
    *all.mutable_last_seen_at() = part.last_seen_at();
  }

  for (const std::string& provider : part.providers()) {
    if (!std::ranges::contains(all.providers(), provider)) {
      all.add_providers(provider);
    }
  }
  for (const v1::SecretSender& sender : part.senders()) {
    const auto is_same = [&sender](const v1::SecretSender& other) {
      return other.auth_key_id() == sender.auth_key_id() && other.user_path() == sender.user_path();
    };
    if (all.senders_size() < kSecretSendersMax && std::ranges::none_of(all.senders(), is_same)) {
      *all.add_senders() = sender;
    }
  }
}

// Joins entries that have the same fingerprint.
class SecretList {
 public:
  explicit SecretList(v1::ListFoundSecretsResponse& out) : out_(out) {
    for (v1::FoundSecret& known : *out.mutable_secrets()) {
      entries_[known.fingerprint()] = &known;
    }
  }

  void Add(const v1::FoundSecret& secret) {
    v1::FoundSecret*& entry = entries_[secret.fingerprint()];
    if (entry == nullptr) {
      entry = &(*out_.add_secrets() = secret);
      bytes_ += secret.ByteSizeLong();
      return;
    }
    const int senders = entry->senders_size();
    JoinSecret(secret, *entry);
    bytes_ += entry->senders_size() > senders ? secret.senders(0).ByteSizeLong() : 0;
  }

  bool is_full() const { return bytes_ > kSecretListBytesMax; }

 private:
  v1::ListFoundSecretsResponse& out_;
  StringMap<v1::FoundSecret*> entries_;
  size_t bytes_ = 0;
};

v1::FoundSecret SecretOfRow(const schema::UsageRow& row, const schema::UsageSecret& found) {
  v1::FoundSecret secret;
  secret.set_fingerprint(std::string(found.fingerprint));
  secret.set_kind(std::string(found.rule));
  *secret.mutable_first_seen_at() = *secret.mutable_last_seen_at() =
      TimeUtil::MicrosecondsToTimestamp(row.started_at_us);
  secret.set_first_request_id(std::string(row.request_id));
  secret.set_requests(1);
  secret.set_reached_provider(found.sent);
  v1::SecretSender& sender = *secret.add_senders();
  sender.set_auth_key_id(std::string(row.auth_key_id));
  sender.set_user_path(std::string(row.user_path));

  std::vector<schema::UsageAttempt> attempts;
  if (found.sent) {
    schema::ReadAttempts(row, &attempts);
  }
  for (const schema::UsageAttempt& attempt : attempts) {
    if (!std::ranges::contains(secret.providers(), attempt.provider)) {
      secret.add_providers(std::string(attempt.provider));
    }
  }
  return secret;
}

}  // namespace

absl::StatusOr<v1::ListFoundSecretsResponse> ListSecrets(const std::string& traffic_path,
                                                         const v1::ListFoundSecretsRequest& request) {
  AURORA_ASSIGN_OR_RETURN(LogSearch log, LogSearch::Open(traffic_path, kSearchWithin));
  return ListSecrets(log, request);
}

absl::StatusOr<v1::ListFoundSecretsResponse> ListSecrets(RequestLog& log, const v1::ListFoundSecretsRequest& request) {
  const sums::Filter filter = FilterOf(request.filter());
  const std::string& session = request.filter().session();
  const LogQuery query = {.since_us = MicrosOf(request.since()),
                          .until_us = MicrosOf(request.until()),
                          .terms = Terms::OfSession(session),
                          .filter = filter,
                          .only_with_findings = true,
                          .text = std::string(schema::kSecretMark)};
  v1::ListFoundSecretsResponse found;
  SecretList list(found);
  int64_t full_at_id = 0;
  const auto add = [&](const schema::UsageRow& row) {
    if (row.secrets.empty() || (!session.empty() && row.session != session) || !filter.Matches(CellOf(row))) {
      return true;
    }
    std::string_view secrets = row.secrets;
    for (schema::UsageSecret secret; schema::TakeSecret(secrets, secret);) {
      if (secret.fingerprint.empty()) {
        found.set_requests_with_more(found.requests_with_more() + 1);
      } else if (request.fingerprints().empty() || std::ranges::contains(request.fingerprints(), secret.fingerprint)) {
        list.Add(SecretOfRow(row, secret));
      }
    }
    full_at_id = list.is_full() ? row.id : 0;
    return !list.is_full();
  };
  AURORA_ASSIGN_OR_RETURN(const int64_t unread_id, log.ForEach(query, add));
  if (const int64_t end_id = std::max(unread_id, full_at_id); end_id > 0) {
    *found.mutable_complete_since() = TimeUtil::MicrosecondsToTimestamp(std::min(end_id + 1, query.until_us));
  }

  v1::ListFoundSecretsResponse sorted;
  AURORA_RETURN_IF_ERROR(log.Describe(sorted.add_nodes()));
  MergeSecrets(std::move(found), &sorted);
  return sorted;
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): admin::Everywhere moves each part into this function
void MergeSecrets(v1::ListFoundSecretsResponse part, v1::ListFoundSecretsResponse* all) {
  SecretList list(*all);
  for (const v1::FoundSecret& secret : part.secrets()) {
    list.Add(secret);
  }
  const auto urgency = [](const v1::FoundSecret* secret) {
    return std::tuple(secret->reached_provider(), MicrosOf(secret->last_seen_at()),
                      std::string_view(secret->fingerprint()));
  };
  std::sort(all->mutable_secrets()->pointer_begin(), all->mutable_secrets()->pointer_end(),
            [&urgency](const auto* a, const auto* b) { return urgency(a) > urgency(b); });

  all->set_requests_with_more(all->requests_with_more() + part.requests_with_more());
  if (MicrosOf(part.complete_since()) > MicrosOf(all->complete_since())) {
    *all->mutable_complete_since() = part.complete_since();
  }
}

}  // namespace aurora::traffic
