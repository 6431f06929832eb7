#include "controlplane/policy/kinds/validate.h"

#include <algorithm>
#include <array>
#include <set>

#include <nlohmann/json.hpp>

#include "absl/strings/str_replace.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/mcp_server.h"
#include "controlplane/policy/kinds/spending.h"
#include "shared/base/status.h"
#include "shared/http/url.h"
#include "shared/json/parse.h"
#include "shared/provider/capabilities.h"
#include "shared/provider/types.h"

namespace aurora::kinds {
namespace {

constexpr int64_t kDayMs = 86'400'000;
constexpr int64_t kQueueMaxMs = 600'000;
constexpr int64_t kLimitMax = 1'000'000'000'000;

template <class List, class Check>
absl::Status CheckEach(std::string_view field, const List& list, Check check) {
  AURORA_RETURN_IF_ERROR(CheckCount(field, list.size(), kListMax));
  for (int i = 0; i < list.size(); ++i) {
    AURORA_RETURN_IF_ERROR(check(Indexed(field, i), list.Get(i)));
  }
  return absl::OkStatus();
}

// A region is any text, as in cluster.region.
absl::Status CheckRegion(std::string_view field, std::string_view value) {
  if (value.empty() || value.front() == ' ' || value.back() == ' ') {
    return Bad(field, Quote(value) + " is not allowed, want the cluster.region of some nodes, such as eu-west");
  }
  return CheckText(field, value, kNameBytesMax);
}

absl::Status CheckCapability(std::string_view field, std::string_view value) {
  const std::string problem = provider::CheckOverride(value);
  return problem.empty() ? absl::OkStatus() : Bad(field, Quote(value) + " " + problem);
}

absl::Status CheckResilience(const v1::ProviderResilience& r) {
  AURORA_RETURN_IF_ERROR(CheckRange("resilience.max_retries", r.max_retries(), -1, 10));
  AURORA_RETURN_IF_ERROR(
      CheckRange("resilience.breaker_failures", r.breaker_failures(), -1, 10'000));
  AURORA_RETURN_IF_ERROR(
      CheckRange("resilience.breaker_open_ms", r.breaker_open_ms(), 0, 3'600'000));
  return CheckRange("resilience.cooldown_ms", r.cooldown_ms(), 0, kDayMs);
}

absl::Status CheckQueueAndPool(const v1::ProviderSpec& spec) {
  AURORA_RETURN_IF_ERROR(CheckRange("queue_ms", spec.queue_ms(), 0, kQueueMaxMs));
  AURORA_RETURN_IF_ERROR(CheckRange("address_concurrency", spec.address_concurrency(), 0, 1'000'000));
  if (spec.address_concurrency() > 0 && !spec.pool()) {
    return Bad("address_concurrency", std::to_string(spec.address_concurrency()) +
                                          " requires pool: true; to limit the whole provider, use concurrent_requests "
                                          "of a Capacity");
  }
  return absl::OkStatus();
}

absl::Status CheckTargetTimes(const std::string& field, const v1::AliasTarget& t) {
  AURORA_RETURN_IF_ERROR(CheckRange(field + ".spill_after_ms", t.spill_after_ms(), 0, kQueueMaxMs));
  AURORA_RETURN_IF_ERROR(CheckRange(field + ".first_token_timeout_ms", t.first_token_timeout_ms(), 0, kDayMs));
  AURORA_RETURN_IF_ERROR(CheckRange(field + ".idle_timeout_ms", t.idle_timeout_ms(), 0, kDayMs));
  return CheckRange(field + ".hedge_after_ms", t.hedge_after_ms(), 0, kDayMs);
}

// Cloudflare's models have names such as "@cf/meta/llama-3.1-8b-instruct".
absl::Status CheckModelId(std::string_view field, std::string_view value) {
  return value.starts_with('@') && CheckName(field, value.substr(1)).ok() ? absl::OkStatus() : CheckName(field, value);
}

absl::Status CheckExtraBody(const std::string& field, const std::string& text) {
  constexpr size_t kExtraBodyBytesMax = 8192;
  constexpr int kExtraBodyDepthMax = 8;
  if (text.size() > kExtraBodyBytesMax) {
    return Bad(field, "has " + std::to_string(text.size()) + " bytes; at most 8192 are allowed");
  }
  int deepest = 0;
  const auto measure = [&deepest](int depth, nlohmann::json::parse_event_t, const nlohmann::json&) {
    deepest = std::max(deepest, depth);
    return true;
  };
  const nlohmann::json json = ParseJson(text, measure);
  if (!json.is_object() || deepest > kExtraBodyDepthMax) {
    return Bad(field, json.is_object() ? "is nested deeper than 8 levels" : "is not a JSON object");
  }
  for (const char* name : {"model", "stream", "stream_options"}) {
    if (json.contains(name)) {
      return Bad(field + "." + name, "is not allowed, because the client's request decides it");
    }
  }
  return absl::OkStatus();
}

absl::Status CheckTargetDefaults(const std::string& field, const v1::AliasTarget& t) {
  constexpr std::array<std::string_view, 8> kEfforts = {"", "none", "minimal", "low", "medium", "high", "xhigh", "max"};
  if (std::find(kEfforts.begin(), kEfforts.end(), t.reasoning_effort()) == kEfforts.end()) {
    return Bad(field + ".reasoning_effort",
               Quote(t.reasoning_effort()) + " is unknown; allowed are none, minimal, low, medium, high, xhigh, max");
  }
  AURORA_RETURN_IF_ERROR(CheckRange(field + ".max_tokens", t.max_tokens(), 0, 100'000'000));
  AURORA_RETURN_IF_ERROR(CheckRange(field + ".timeout_ms", t.timeout_ms(), 0, kDayMs));
  return t.has_extra_body() ? CheckExtraBody(field + ".extra_body", t.extra_body().text()) : absl::OkStatus();
}

template <class List>
absl::Status CheckFallbacks(std::string_view field, const List& models, const std::string& alias) {
  AURORA_RETURN_IF_ERROR(CheckCount(field, models.size(), 4));
  return CheckEach(field, models, [&alias](std::string_view at, std::string_view model) {
    return model == alias ? Bad(at, "an alias cannot point at itself") : CheckName(at, model);
  });
}

absl::Status CheckPersonSource(const v1::AuthKeySpec& spec) {
  constexpr size_t kPathMax = 110;  // leaves room for the hash of a name in the 128 bytes of a person's path
  const std::string& header = spec.person_header();
  AURORA_RETURN_IF_ERROR(CheckLoggedHeader("person_header", header, "x-openwebui-user-email"));
  // Below "/", a name would be the path of a team.
  const bool names_people = !header.empty() || spec.person_from_body();
  if (names_people && (spec.user_path().size() < 2 || spec.user_path().size() > kPathMax)) {
    return Bad("user_path", Quote(spec.user_path()) + " cannot have people below it; a key with person_header or " +
                                "person_from_body needs a path such as /team, of at most 110 bytes");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckTimeouts(const v1::ProviderTimeouts& t) {
  AURORA_RETURN_IF_ERROR(CheckRange("timeouts.connect_ms", t.connect_ms(), 0, 300'000));
  AURORA_RETURN_IF_ERROR(CheckRange("timeouts.first_byte_ms", t.first_byte_ms(), 0, kDayMs));
  AURORA_RETURN_IF_ERROR(CheckRange("timeouts.idle_ms", t.idle_ms(), 0, kDayMs));
  return CheckRange("timeouts.total_ms", t.total_ms(), 0, kDayMs);
}

absl::Status Validate(const v1::AuthKeySpec& spec) {
  if (spec.name().empty()) {
    return Bad("name", "is required");
  }
  AURORA_RETURN_IF_ERROR(CheckText("name", spec.name(), kNameBytesMax));
  AURORA_RETURN_IF_ERROR(CheckText("description", spec.description(), kDescriptionBytesMax));
  AURORA_RETURN_IF_ERROR(CheckUserPath("user_path", spec.user_path()));
  AURORA_RETURN_IF_ERROR(
      CheckEach("allowed_providers", spec.allowed_providers().values(), CheckSegment));
  AURORA_RETURN_IF_ERROR(CheckPersonSource(spec));
  if (!v1::KeyPriority_IsValid(spec.priority())) {
    return Bad("priority", std::to_string(spec.priority()) + " is unknown; allowed are low, normal, high");
  }
  AURORA_RETURN_IF_ERROR(CheckEach("allowed_models", spec.allowed_models().values(), CheckPattern));
  AURORA_RETURN_IF_ERROR(CheckEach("denied_models", spec.denied_models(), CheckPattern));
  AURORA_RETURN_IF_ERROR(CheckEach("tools", spec.tools(), CheckToolPattern));
  AURORA_RETURN_IF_ERROR(ValidateLimits("rate_limits.", spec.rate_limits()));
  AURORA_RETURN_IF_ERROR(
      CheckTime("expires_at", spec.expires_at().seconds(), spec.expires_at().nanos()));
  AURORA_RETURN_IF_ERROR(CheckCount("secrets", spec.secrets_size(), 10));
  for (const v1::KeySecret& s : spec.secrets()) {
    if (s.sha256().size() != 32) {
      return Bad("secrets", "a hash is not 32 bytes");
    }
  }
  return absl::OkStatus();
}

absl::Status Validate(const v1::ProviderSpec& spec) {
  AURORA_RETURN_IF_ERROR(CheckSegment("name", spec.name()));
  if (spec.name() == "status") {
    return Bad("name", "\"status\" is reserved (GET providers/status); choose another");
  }
  if (!provider::Known(spec.type())) {
    return Bad("type", "is required; allowed are " + absl::StrReplaceAll(Absl(provider::kTypeNames), {{"|", ", "}}));
  }
  const provider::TypeInfo& type = provider::InfoOf(static_cast<provider::Type>(spec.type()));
  if (!spec.region().empty() && !provider::IsRegion(spec.region())) {
    return Bad("region", "\"" + spec.region() + "\" is not allowed, want 1 to 32 of a-z 0-9 -, such as eu-west-1");
  }
  if (spec.base_url().empty() && spec.region().empty() && provider::NeedsRegion(type)) {
    return Bad("region", "is required for " + std::string(type.name) + " without a base_url, e.g. eu-west-1");
  }
  if (spec.base_url().empty() && type.base_url.empty()) {
    return Bad("base_url", "is required for " + std::string(type.name) + ", e.g. " + std::string(type.example_url));
  }
  if (!spec.base_url().empty()) {
    AURORA_RETURN_IF_ERROR(CheckText("base_url", spec.base_url(), kUrlBytesMax));
    if (const auto url = http::ParseBaseUrl(spec.base_url()); !url.ok()) {
      return Bad("base_url", Std(url.status().message()));
    }
  }
  if (!spec.token_url().empty()) {
    AURORA_RETURN_IF_ERROR(CheckText("token_url", spec.token_url(), kUrlBytesMax));
    if (const auto url = http::ParseBaseUrl(spec.token_url()); !url.ok()) {
      return Bad("token_url", Std(url.status().message()));
    }
  }
  AURORA_RETURN_IF_ERROR(CheckText("api_version", spec.api_version(), 64));
  AURORA_RETURN_IF_ERROR(CheckText("ca_file", spec.ca_file(), 4096));
  AURORA_RETURN_IF_ERROR(CheckEach("models", spec.models(), CheckModelId));
  AURORA_RETURN_IF_ERROR(CheckEach("capability_overrides", spec.capability_overrides(), CheckCapability));
  AURORA_RETURN_IF_ERROR(CheckEach("only_in_regions", spec.only_in_regions(), CheckRegion));
  AURORA_RETURN_IF_ERROR(CheckTimeouts(spec.timeouts()));
  AURORA_RETURN_IF_ERROR(CheckResilience(spec.resilience()));
  AURORA_RETURN_IF_ERROR(CheckQueueAndPool(spec));
  if (spec.client_credential() && !spec.credentials().empty()) {
    return Bad("client_credential", "true excludes credentials; store those in a second provider");
  }
  AURORA_RETURN_IF_ERROR(CheckCount("credentials", spec.credentials_size(), 100));
  std::set<std::string> ids;
  for (int i = 0; i < spec.credentials_size(); ++i) {
    const v1::SealedCredential& c = spec.credentials(i);
    AURORA_RETURN_IF_ERROR(CheckSegment(Indexed("credentials", i) + ".id", c.id()));
    AURORA_RETURN_IF_ERROR(
        CheckRange(Indexed("credentials", i) + ".weight", c.weight(), 0, 1'000'000));
    if (!ids.insert(c.id()).second) {
      return Bad(Indexed("credentials", i) + ".id", "\"" + c.id() + "\" is listed twice");
    }
  }
  return absl::OkStatus();
}

absl::Status Validate(const v1::ModelSpec& spec) {
  AURORA_RETURN_IF_ERROR(CheckModelId("id", spec.id()));
  AURORA_RETURN_IF_ERROR(CheckSegment("provider", spec.provider()));
  AURORA_RETURN_IF_ERROR(CheckText("upstream_id", spec.upstream_id(), kPathBytesMax));
  AURORA_RETURN_IF_ERROR(CheckText("base_model", spec.base_model(), kPathBytesMax));
  AURORA_RETURN_IF_ERROR(CheckText("display_name", spec.display_name(), kPathBytesMax));
  AURORA_RETURN_IF_ERROR(CheckRange("context_window", spec.context_window(), 0, kLimitMax));
  AURORA_RETURN_IF_ERROR(CheckRange("max_output_tokens", spec.max_output_tokens(), 0, kLimitMax));
  AURORA_RETURN_IF_ERROR(CheckEach("capabilities", spec.capabilities(), CheckSegment));
  AURORA_RETURN_IF_ERROR(CheckEach("capability_overrides", spec.capability_overrides(), CheckCapability));
  return CheckEach("modalities", spec.modalities(), CheckSegment);
}

absl::Status Validate(const v1::AliasSpec& spec) {
  AURORA_RETURN_IF_ERROR(CheckName("name", spec.name()));
  if (spec.targets().empty()) {
    return Bad("targets", "at least one is required");
  }
  AURORA_RETURN_IF_ERROR(CheckCount("targets", spec.targets_size(), 32));
  for (int i = 0; i < spec.targets_size(); ++i) {
    const v1::AliasTarget& t = spec.targets(i);
    const std::string field = Indexed("targets", i);
    AURORA_RETURN_IF_ERROR(CheckName(field + ".model", t.model()));
    AURORA_RETURN_IF_ERROR(CheckRange(field + ".weight", t.weight(), 0, 1'000'000));
    AURORA_RETURN_IF_ERROR(CheckRange(field + ".order", t.order(), 0, 1'000));
    AURORA_RETURN_IF_ERROR(CheckEach(field + ".only_in_regions", t.only_in_regions(), CheckRegion));
    if (t.model() == spec.name()) {
      return Bad(field + ".model", "an alias cannot point at itself");
    }
    AURORA_RETURN_IF_ERROR(CheckTargetDefaults(field, t));
    AURORA_RETURN_IF_ERROR(CheckTargetTimes(field, t));
  }
  AURORA_RETURN_IF_ERROR(CheckRange("queue_ms", spec.queue_ms(), 0, kQueueMaxMs));
  AURORA_RETURN_IF_ERROR(CheckFallbacks("context_window_fallbacks", spec.context_window_fallbacks(), spec.name()));
  return CheckFallbacks("content_policy_fallbacks", spec.content_policy_fallbacks(), spec.name());
}

absl::Status Validate(const v1::ApplySetSpec& spec) {
  AURORA_RETURN_IF_ERROR(CheckSegment("owner", spec.owner()));
  AURORA_RETURN_IF_ERROR(CheckCount("rows", spec.rows_size(), kApplySetRowsMax));
  for (int i = 0; i < spec.rows_size(); ++i) {
    if (spec.rows(i).kind().empty() || spec.rows(i).id().empty()) {
      return Bad(Indexed("rows", i), "needs a kind and an id");
    }
  }
  return absl::OkStatus();
}

absl::Status Validate(const v1::ModelOverrideSpec& spec) {
  if (spec.selector() != "/") {
    AURORA_RETURN_IF_ERROR(CheckName("selector", spec.selector()));
  }
  return CheckEach("user_paths", spec.user_paths().values(),
                   [](std::string_view field, std::string_view path) {
                     return path.empty() ? Bad(field, "is empty; \"/\" means all users")
                                         : CheckUserPath(field, path);
                   });
}

}  // namespace aurora::kinds
