// ListFoundSecrets: the secrets that guardrails have found on all nodes. Source: docs/reference/leaked-secrets.md.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/listing.h"
#include "controlplane/admin/handlers/people/named_usage.h"
#include "controlplane/admin/handlers/traffic/everywhere.h"
#include "controlplane/admin/usage/data_plane.h"
#include "controlplane/admin/usage/found_secrets.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/rbac/rights.h"
#include "controlplane/service/on_worker.h"
#include "shared/schema/usage_secrets.h"

namespace aurora::admin {
namespace {

using SecretsRequest = v1::ListFoundSecretsRequest;
using SecretsResponse = v1::ListFoundSecretsResponse;

constexpr int64_t kSecretsDefaultDays = 30;
constexpr size_t kAskedSecretBytesMax = size_t{64} * 1024;
constexpr int kAskedFingerprintsMax = 100;

absl::Status CheckSecretsRequest(const Caller& caller, const SecretsRequest& request) {
  // The lookup confirms a guess of a password, so it is for those who may read prompts anyway.
  if (!request.secret().empty() && !caller.unlimited() && !access::MayReadTexts(caller.role)) {
    return PermissionDenied("secret: the role " + caller.role + " may list secrets, but not look one up");
  }
  if (request.secret().size() > kAskedSecretBytesMax) {
    return kinds::Bad("secret", "is longer than 64 KiB");
  }
  if (!request.secret().empty() && absl::StripAsciiWhitespace(request.secret()).empty()) {
    return kinds::Bad("secret", "has only white space");
  }
  AURORA_RETURN_IF_ERROR(kinds::CheckCount("fingerprints", request.fingerprints_size(), kAskedFingerprintsMax));
  for (const std::string& fingerprint : request.fingerprints()) {
    if (fingerprint.size() != schema::kFingerprintDigits ||
        fingerprint.find_first_not_of("0123456789abcdef") != std::string::npos) {
      return kinds::Bad("fingerprints", "has an item that is no fingerprint; allowed are 16 hex digits in lower case");
    }
  }
  return absl::OkStatus();
}

absl::Status SetSecretsRange(int64_t now_ms, SecretsRequest& request) {
  v1::GetUsageSummaryRequest range;
  range.set_period(request.period());
  range.set_allocated_since(request.release_since());
  range.set_allocated_until(request.release_until());
  if (range.period().empty() && !range.has_since()) {
    const int64_t end_s = range.has_until() ? range.until().seconds() : now_ms / 1000;
    range.mutable_since()->set_seconds(std::max<int64_t>(end_s - kSecretsDefaultDays * sums::kDayS, 0));
  }
  AURORA_RETURN_IF_ERROR(traffic::SetRange(now_ms, 0, &range));
  *request.mutable_since() = range.since();
  *request.mutable_until() = range.until();
  return absl::OkStatus();
}

// The data plane has the detector and the key. The result no longer holds the secret.
absl::StatusOr<SecretsRequest> WithFingerprints(const config::Config& config, SecretsRequest request) {
  if (request.secret().empty()) {
    return request;
  }
  v1::DataPlaneCall call;
  call.set_fingerprint_secret(std::string(absl::StripAsciiWhitespace(request.secret())));
  request.clear_secret();
  const absl::StatusOr<std::string> lines = traffic::CallDataPlane(config, call);
  if (!lines.ok()) {
    return Unavailable(absl::StrCat("the data plane of this node cannot look up a secret, so use another node: ",
                                    lines.status().message()));
  }
  const std::vector<std::string> fingerprints = absl::StrSplit(*lines, '\n', absl::SkipEmpty());
  request.mutable_fingerprints()->Add(fingerprints.begin(), fingerprints.end());
  return request;
}

void NameSenders(const people::Directory& directory, SecretsResponse& out) {
  for (v1::FoundSecret& secret : *out.mutable_secrets()) {
    for (v1::SecretSender& sender : *secret.mutable_senders()) {
      sender.set_auth_key_name(std::string(directory.KeyName(sender.auth_key_id())));
    }
  }
}

}  // namespace

void TrafficCalls::Own(const SecretsRequest& r, Reply<SecretsResponse> reply) {
  OnWorker<SecretsResponse>(worker_, std::move(reply),
                            [path = deps_.traffic_path, r] { return traffic::ListSecrets(path, r); });
}

void TrafficCalls::ListSecretsEverywhere(const SecretsRequest& r, const Reply<SecretsResponse>& reply) {
  const auto finish = [this, r, reply](const SecretsResponse& all, const traffic::ArchivedNodes& archived) {
    WithDirectory(deps_, [=, this, out = all](const absl::StatusOr<people::SharedDirectory>& directory) mutable {
      if (directory.ok()) {
        NameSenders(**directory, out);
      }
      *out.mutable_since() = r.since();
      *out.mutable_until() = r.until();
      const sums::Interval ids = {traffic::MicrosOf(r.since()) - 1, traffic::MicrosOf(r.until())};
      const absl::Status arranged = Arrange(QueryOf(r), &out);
      arranged.ok() ? ReplyWithGoneRows(worker_, *deps_.usage, {ids, r.node_id(), archived}, std::move(out), reply)
                    : reply(arranged);
    });
  };
  const auto add_former = [r](traffic::FormerLog& log, SecretsResponse& all) -> absl::Status {
    AURORA_ASSIGN_OR_RETURN(SecretsResponse part, traffic::ListSecrets(log, r));
    traffic::MergeSecrets(std::move(part), &all);
    return absl::OkStatus();
  };
  Everywhere<SecretsRequest, SecretsResponse>(
      {deps_, worker_}, peers::kFoundSecrets, r, [this](const auto& own, auto done) { Own(own, std::move(done)); },
      traffic::MergeSecrets,
      [this, node_id = r.node_id(), reply, add_former, finish](absl::StatusOr<SecretsResponse> present) {
        AddFormerRows(deps_, {node_id}, std::move(present), reply, add_former, finish);
      });
}

void TrafficCalls::Handle(const Caller& c, const SecretsRequest& r, const Reply<SecretsResponse>& reply) {
  SecretsRequest request = r;
  request.mutable_filter()->set_user_path(kinds::AskedUserPath(r.filter().user_path()));
  absl::Status status = CheckSecretsRequest(c, request);
  if (status.Update(SetSecretsRange(deps_.unix_ms(), request)); !status.ok()) {
    reply(status);
    return;
  }

  WithPersonFilter(deps_, request, reply, [this, reply](const SecretsRequest& filtered) {
    const auto list = [this, reply](const absl::StatusOr<SecretsRequest>& complete) {
      complete.ok() ? ListSecretsEverywhere(*complete, reply) : reply(complete.status());
    };
    OnWorker<SecretsRequest>(trials_, list, [this, filtered] { return WithFingerprints(*deps_.config, filtered); });
  });
}

}  // namespace aurora::admin
