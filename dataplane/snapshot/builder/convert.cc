#include "dataplane/snapshot/builder/convert.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "aurora/v1/policy.pb.h"
#include "dataplane/limits/config/limits.h"
#include "dataplane/snapshot/builder/regions.h"
#include "dataplane/snapshot/cloud_auth/identity.h"
#include "dataplane/snapshot/cloud_auth/token.h"
#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/seal.h"
#include "shared/crypto/sha256.h"
#include "shared/http/message.h"
#include "shared/http/url.h"
#include "shared/metrics/lasting.h"
#include "shared/people/owner.h"
#include "shared/provider/identity.h"
#include "shared/schema/kinds.h"
#include "shared/signin/person.h"

namespace aurora::snapshot {
namespace {

template <class Proto>
absl::StatusOr<Proto> Parse(std::string_view bytes, std::string_view kind) {
  Proto proto;
  if (!proto.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return InvalidArgument(std::string(kind) + ": the stored bytes do not parse");
  }
  return proto;
}

int64_t Millis(const google::protobuf::Timestamp& t) {
  return t.seconds() * 1000 + t.nanos() / 1'000'000;
}

model::NameSet Names(bool present, const aurora::v1::StringList& list) {
  if (!present) {
    return std::nullopt;
  }
  std::vector<std::string> names(list.values().begin(), list.values().end());
  std::sort(names.begin(), names.end());
  return names;
}

template <class Spec>
void ReadModelRules(const Spec& spec, model::ModelRules& rules) {
  rules.allowed_providers = Names(spec.has_allowed_providers(), spec.allowed_providers());
  rules.allowed_models = Names(spec.has_allowed_models(), spec.allowed_models());
  rules.denied_models.assign(spec.denied_models().begin(), spec.denied_models().end());
  std::ranges::sort(rules.denied_models);
}

std::string CredentialLines(model::ProviderType type, std::string_view secret) {
  return secret.empty() ? "" : std::string(provider::InfoOf(type).key_header) + std::string(secret) + "\r\n";
}

// A credential becomes part of a header line. A line break in it would add headers.
bool PrintableAscii(std::string_view s) {
  return std::all_of(s.begin(), s.end(), [](char c) { return c > 0x20 && c < 0x7f; });
}

// Vertex AI's paths name the project, which only the account knows.
void SetVertexPath(std::string_view project, model::Provider& p) {
  if (p.type == model::ProviderType::kVertex && p.base_path.empty()) {
    p.base_path = "/v1/projects/" + std::string(project) + "/locations/" + (p.region.empty() ? "global" : p.region);
  }
}

absl::StatusOr<std::shared_ptr<const model::TokenAccount>> AccountOf(std::string_view id, std::string_view secret,
                                                                     std::string_view token_url, model::Provider& p) {
  auto parsed = accounts::ParseAccount(provider::InfoOf(p.type).tokens, secret, token_url);
  if (!parsed.ok()) {
    return FailedPrecondition("provider " + p.name + ": credential " + std::string(id) + ": " +
                              std::string(Std(parsed.status().message())));
  }
  if (!parsed->project.empty()) {
    SetVertexPath(parsed->project, p);
  }
  if (secret == provider::kWebIdentity && parsed->account.url.empty()) {
    parsed->account.url = accounts::StsUrl(RegionOf(p));
  }
  parsed->account.role_arn = p.role_arn;
  parsed->account.external_id = p.external_id;
  const crypto::Digest digest =
      crypto::Sha256Of(std::string(secret) + "\n" + parsed->account.url + p.role_arn + "\n" + p.external_id);
  parsed->account.key = p.name + "/" + std::string(id) + "/" +
                        crypto::HexLower({reinterpret_cast<const char*>(digest.data()), digest.size()});
  return std::make_shared<const model::TokenAccount>(std::move(parsed->account));
}

absl::Status AddCredential(std::string_view id, std::string_view secret, std::string_view token_url, uint32_t weight,
                           Slots& slots, model::Provider& p) {
  const bool account = !p.role_arn.empty() || accounts::IsAccount(provider::InfoOf(p.type).tokens, secret);
  if (!account && !PrintableAscii(secret)) {
    return FailedPrecondition("provider " + p.name + ": credential " + std::string(id) +
                              " contains a character that is not allowed in a header");
  }
  model::Credential c;
  c.id = id;
  c.lasting_id = metrics::Lasting(c.id).c_str();
  c.slot = slots.credentials.Of(p.name + "/" + c.id);
  c.weight = weight;
  const std::string_view service = provider::InfoOf(p.type).signing_name;
  if (!account && !service.empty() && secret.find(':') != std::string_view::npos) {
    std::optional<aws::Keys> keys = aws::ParseKeys(secret);
    const std::string region = RegionOf(p);
    if (!keys.has_value() || region.empty()) {
      return FailedPrecondition("provider " + p.name + ": credential " + std::string(id) + " " +
                                (keys.has_value() ? "needs a region to sign for" : std::string(aws::kKeysWanted)));
    }
    c.signer = std::make_shared<const aws::Signer>(*std::move(keys), region, std::string(service));
  } else if (account) {
    AURORA_ASSIGN_OR_RETURN(c.account, AccountOf(id, secret, token_url, p));
  } else {
    c.header_lines = CredentialLines(p.type, secret);
  }
  p.credentials.push_back(std::move(c));
  return absl::OkStatus();
}

absl::Status AddHeaders(const aurora::v1::ProviderSpec& proto, const crypto::SealKeys& keys, model::Provider& p) {
  for (const aurora::v1::ProviderHeader& header : proto.headers()) {
    const auto value =
        crypto::Open(keys, header.value().sealed(),
                     std::string(schema::kProvider) + "/" + p.name + "/headers[" + header.name() + "].value");
    if (!value.ok()) {
      return WithContext("provider " + p.name + ": header " + header.name(), value.status());
    }
    p.constant_lines.append(header.name()).append(": ").append(value->Reveal()).append("\r\n");
    if (!http::EqualsIgnoreCase(header.name(), "anthropic-beta")) {  // The client's body may depend on its own betas.
      p.fixed_headers.push_back(header.name());
    }
  }
  return absl::OkStatus();
}

Duration Or(int64_t ms, Duration fallback) {
  return ms > 0 ? Duration::Millis(ms) : fallback;
}

model::Resilience ResilienceOf(const aurora::v1::ProviderResilience& r) {
  model::Resilience out;
  if (r.max_retries() != 0) {
    out.max_retries = std::max(r.max_retries(), 0);
  }
  if (r.breaker_failures() != 0) {
    out.breaker_failures = std::max(r.breaker_failures(), 0);
  }
  out.breaker_open = Or(r.breaker_open_ms(), out.breaker_open);
  out.cooldown = Or(r.cooldown_ms(), out.cooldown);
  out.resend_unanswered = r.resend_unanswered();
  return out;
}

model::AliasTarget AliasTargetOf(const aurora::v1::AliasTarget& t) {
  model::AliasTarget out{.model = t.model(),
                         .weight = t.has_weight() ? t.weight() : 1,
                         .order = t.order(),
                         .timeout = Duration::Millis(t.timeout_ms()),
                         .first_token_timeout = Duration::Millis(t.first_token_timeout_ms()),
                         .idle_timeout = Duration::Millis(t.idle_timeout_ms()),
                         .hedge_after = Duration::Millis(t.hedge_after_ms())};
  if (t.has_spill_after_ms()) {
    out.spill_after = Duration::Millis(t.spill_after_ms());
  }
  model::TargetDefaults defaults{t.reasoning_effort(), t.max_tokens(), t.extra_body().text(),
                                 {t.drop_fields().begin(), t.drop_fields().end()}};
  if (defaults != model::TargetDefaults()) {
    out.defaults = std::move(defaults);
  }
  return out;
}

// `holder`: an alias or one of its rules.
template <class Holder>
std::vector<model::AliasTarget> AliasTargetsOf(const Holder& holder, std::string_view region, std::string* elsewhere) {
  std::vector<model::AliasTarget> targets;
  for (const aurora::v1::AliasTarget& t : holder.targets()) {
    if (t.has_weight() && t.weight() == 0) {
      continue;
    }
    if (UsedIn(t.only_in_regions(), region)) {
      targets.push_back(AliasTargetOf(t));
    } else {
      AddRegions(t.only_in_regions(), elsewhere);
    }
  }
  std::stable_sort(targets.begin(), targets.end(), [](const auto& a, const auto& b) { return a.order < b.order; });

  if (!holder.search_model().empty()) {
    targets.push_back({.model = holder.search_model(), .role = model::TargetRole::kSearch});
  }
  for (const std::string& name : holder.context_window_fallbacks()) {
    targets.push_back({.model = name, .role = model::TargetRole::kContextWindow});
  }
  for (const std::string& name : holder.content_policy_fallbacks()) {
    targets.push_back({.model = name, .role = model::TargetRole::kContentPolicy});
  }
  return targets;
}

model::AliasCondition ConditionOf(const aurora::v1::AliasRule& rule, size_t number) {
  std::vector<std::string> parts;
  if (!rule.user_path().empty()) {
    parts.push_back("user path " + rule.user_path());
  }
  if (!rule.tag().empty()) {
    parts.push_back("tag " + rule.tag());
  }
  if (rule.above_input_tokens() > 0) {
    parts.push_back(absl::StrCat("above ", rule.above_input_tokens(), " input tokens"));
  }
  return {.user_path = rule.user_path(),
          .tag = rule.tag(),
          .above_input_tokens = rule.above_input_tokens(),
          .text = absl::StrCat("rule ", number, " (", absl::StrJoin(parts, ", "), ")")};
}

}  // namespace

std::string RegionOf(const model::Provider& p) {
  return std::string(p.region.empty() ? aws::RegionOfHost(p.host) : std::string_view(p.region));
}

model::Timeouts TimeoutsOf(const aurora::v1::ProviderTimeouts& t) {
  const model::Timeouts d;
  return {Or(t.connect_ms(), d.connect), Or(t.first_byte_ms(), d.first_byte),
          Or(t.idle_ms(), d.idle), Or(t.total_ms(), d.total)};
}

absl::Status SetUrl(std::string_view base_url, model::Provider& p) {
  AURORA_ASSIGN_OR_RETURN(http::Url url, http::ParseBaseUrl(base_url));
  p.tls = url.tls;
  p.host = url.host;
  p.port = url.port;
  p.authority = url.authority;
  p.base_path = url.path;
  p.constant_lines = "Host: " + p.authority + "\r\n";
  return absl::OkStatus();
}

void UseToken(std::string_view token, const model::Provider& provider, model::Credential& credential) {
  credential.header_lines.clear();
  credential.signer = nullptr;
  if (credential.account->source != provider::TokenSource::kAmazon) {
    credential.header_lines = token.empty() ? "" : "Authorization: Bearer " + std::string(token) + "\r\n";
  } else if (std::optional<aws::Keys> keys = aws::ParseKeys(token); keys.has_value()) {
    credential.signer = std::make_shared<const aws::Signer>(*std::move(keys), RegionOf(provider),
                                                            std::string(provider::InfoOf(provider.type).signing_name));
  }
}

absl::StatusOr<KeyAndSecrets> ConvertAuthKey(std::string_view id, std::string_view resolved) {
  // One message for all keys of a thread: parsing into it again allocates almost nothing.
  static thread_local aurora::v1::AuthKeyResolved proto;
  if (!proto.ParseFromArray(resolved.data(), static_cast<int>(resolved.size()))) {
    return InvalidArgument("AuthKey: the stored bytes do not parse");
  }
  const aurora::v1::AuthKeySpec& spec = proto.spec();
  auto key = std::make_shared<model::AuthKey>();
  key->id = id;
  key->name = spec.name();
  key->user_path = spec.user_path();
  ReadModelRules(spec, *key);
  key->tools.assign(spec.tools().begin(), spec.tools().end());
  key->tags = model::RequestTags(absl::StrJoin(spec.tags(), ","));
  key->counted = LimitsOfKey(id, spec.rate_limits());
  key->provider_admin = spec.provider_admin();
  key->person_header = spec.person_header();
  key->person_from_body = spec.person_from_body();
  if (const people::Owner owner = people::OwnerOf(spec); !owner.name.empty()) {
    key->owner = owner.path == spec.user_path() ? "" : owner.name;
    key->owner_hash = signin::StableHash(owner.name);
  }
  key->priority = spec.priority() == aurora::v1::KEY_PRIORITY_HIGH  ? model::Priority::kHigh
                  : spec.priority() == aurora::v1::KEY_PRIORITY_LOW ? model::Priority::kLow
                                                                    : model::Priority::kNormal;
  key->enabled = proto.enabled();
  key->ended = proto.has_deactivated_at();
  key->expires_at_ms = spec.has_expires_at() ? Millis(spec.expires_at()) : 0;
  KeyAndSecrets out;
  out.key = key;
  for (const aurora::v1::KeySecret& s : spec.secrets()) {
    if (s.sha256().size() != sizeof(model::SecretHash)) {
      return InvalidArgument("AuthKey: a secret hash is not 32 bytes");
    }
    model::KeySecret secret;
    std::copy(s.sha256().begin(), s.sha256().end(), reinterpret_cast<char*>(secret.sha256.data()));
    std::memcpy(&key->prompt_key, secret.sha256.data(), sizeof key->prompt_key);
    secret.not_after_ms = s.has_not_after() ? Millis(s.not_after()) : 0;
    secret.key = key;
    out.secrets.push_back(std::move(secret));
  }
  for (const aurora::v1::KeySecret& s : spec.replaced_secrets()) {
    model::KeySecret& secret = out.replaced.emplace_back(model::KeySecret{.not_after_ms = 1, .key = key});
    std::copy_n(s.sha256().begin(), std::min(s.sha256().size(), secret.sha256.size()), secret.sha256.begin());
  }
  return out;
}

absl::StatusOr<model::Provider> ConvertProvider(std::string_view spec,
                                                const crypto::SealKeys& keys, Slots& slots) {
  AURORA_ASSIGN_OR_RETURN(auto proto, Parse<aurora::v1::ProviderSpec>(spec, "Provider"));
  if (!proto.enabled()) {
    return NotFound("provider " + proto.name() + " is disabled");
  }
  if (!provider::Known(proto.type())) {
    return InvalidArgument("provider " + proto.name() + ": a type this version does not know");
  }
  model::Provider p;
  p.name = proto.name();
  p.slot = slots.providers.Of(p.name);
  p.type = static_cast<model::ProviderType>(proto.type());
  p.dialect = provider::InfoOf(p.type).dialect;
  p.stamp = proto.stamp();
  p.share_objects = proto.share_objects();
  p.deny_unowned_objects = proto.deny_unowned_objects();
  p.api_version = proto.api_version();
  p.region = proto.region();
  p.role_arn = proto.role_arn();
  p.external_id = proto.external_id();
  p.ca_file = proto.ca_file();
  p.models.assign(proto.models().begin(), proto.models().end());
  p.listed_models = Names(proto.has_listed_models(), proto.listed_models());
  p.capability_overrides.assign(proto.capability_overrides().begin(), proto.capability_overrides().end());
  p.forward_headers.assign(proto.forward_headers().begin(), proto.forward_headers().end());
  p.timeouts = TimeoutsOf(proto.timeouts());
  p.resilience = ResilienceOf(proto.resilience());
  p.queue = proto.has_queue_ms() ? Duration::Millis(proto.queue_ms()) : p.queue;
  p.pool = proto.pool();
  if (proto.has_self_hosted()) {
    p.hosting = proto.self_hosted() ? model::Hosting::kOwn : model::Hosting::kVendor;
  } else if (!proto.expects_estimates()) {
    p.hosting = model::Hosting::kUndecided;
  }
  p.client_credential = proto.client_credential() && proto.credentials().empty();  // a stored row may have both
  p.address_concurrency = static_cast<uint32_t>(proto.address_concurrency());
  AURORA_RETURN_IF_ERROR(SetUrl(
      proto.base_url().empty() ? provider::DefaultUrl(provider::InfoOf(p.type), p.region) : proto.base_url(), p));
  for (const aurora::v1::SealedCredential& c : proto.credentials()) {
    if (keys.current.empty()) {
      return FailedPrecondition(
          "provider " + p.name +
          " has encrypted credentials, but this node has no AURORA_ENCRYPTION_KEY");
    }
    auto secret = crypto::Open(keys, c.sealed(), "provider/" + p.name + "/" + c.id());
    if (!secret.ok()) {
      return WithContext("provider " + p.name + ": credential " + c.id(), secret.status());
    }
    const std::string_view text = config::Trim(secret->Reveal());  // earlier versions stored the key as it was typed
    if (provider::IsIdentity(provider::InfoOf(p.type).tokens, text)) {
      return FailedPrecondition("provider " + p.name + ": credential " + c.id() + " " +
                                std::string(provider::kIdentityRefused));
    }
    AURORA_RETURN_IF_ERROR(AddCredential(c.id(), text, proto.token_url(), c.has_weight() ? c.weight() : 1, slots, p));
  }
  AURORA_RETURN_IF_ERROR(AddHeaders(proto, keys, p));
  return p;
}

absl::StatusOr<model::Provider> ConvertProvider(const config::ProviderConfig& config,
                                                Slots& slots) {
  model::Provider p;
  p.name = config.name;
  p.slot = slots.providers.Of(p.name);
  p.type = config.type;
  p.dialect = provider::InfoOf(p.type).dialect;
  p.from_environment = true;
  if (config.self_hosted.has_value()) {
    p.hosting = *config.self_hosted ? model::Hosting::kOwn : model::Hosting::kVendor;
  }
  p.stamp = config.stamp;
  p.share_objects = config.share_objects;
  p.deny_unowned_objects = config.deny_unowned_objects;
  p.api_version = config.api_version;
  p.region = config.region;
  p.role_arn = config.role_arn;
  p.external_id = config.external_id;
  p.ca_file = config.ca_file;
  p.models = config.models;
  p.capability_overrides = config.capability_overrides;
  p.forward_headers = config.forward_headers;
  p.timeouts = {config.timeouts.connect, config.timeouts.first_byte, config.timeouts.idle,
                config.timeouts.total};
  p.resilience = {std::max(config.resilience.max_retries, 0), std::max(config.resilience.breaker_failures, 0),
                  config.resilience.breaker_open, config.resilience.cooldown,
                  config.resilience.resend_unanswered};
  p.queue = config.queue;
  p.pool = config.pool;
  p.client_credential = config.client_credential;
  p.address_concurrency = static_cast<uint32_t>(config.address_concurrency);
  AURORA_RETURN_IF_ERROR(SetUrl(config.base_url, p));
  if (!config.project.empty()) {
    SetVertexPath(config.project, p);
  }
  if (!config.api_key.empty()) {
    AURORA_RETURN_IF_ERROR(AddCredential("environment", config.api_key.Reveal(), config.token_url, 1, slots, p));
    std::string& lines = p.credentials.back().header_lines;
    if (config.bearer) {
      lines = "Authorization: Bearer " + std::string(config.api_key.Reveal()) + "\r\n";
    }
    if (p.type == model::ProviderType::kOpenAi) {
      lines += config.organization.empty() ? "" : "OpenAI-Organization: " + config.organization + "\r\n";
      lines += config.project.empty() ? "" : "OpenAI-Project: " + config.project + "\r\n";
    }
  }
  return p;
}

absl::StatusOr<model::Provider> ConvertWebhook(std::string_view guardrail, std::string_view url, bool public_only,
                                               Slots& slots) {
  model::Provider p;
  p.name = "webhook/" + std::string(guardrail);
  p.public_only = public_only;
  AURORA_RETURN_IF_ERROR(SetUrl(url, p));
  p.slot = slots.providers.Of(p.name);
  return p;
}

absl::StatusOr<RegisteredModel> ConvertModel(std::string_view spec) {
  AURORA_ASSIGN_OR_RETURN(auto proto, Parse<aurora::v1::ModelSpec>(spec, "Model"));
  RegisteredModel out;
  out.provider = proto.provider();
  out.capability_overrides.assign(proto.capability_overrides().begin(), proto.capability_overrides().end());
  out.model.id = proto.id();
  out.model.upstream_id = proto.upstream_id().empty() ? proto.id() : proto.upstream_id();
  out.model.base_model = proto.base_model();
  out.model.display_name = proto.display_name();
  if (proto.context_window() > 0 || proto.max_output_tokens() > 0 || !proto.modalities().empty()) {
    auto facts = std::make_shared<model::Facts>();
    facts->context_window = proto.context_window();
    facts->output_max = proto.max_output_tokens();
    facts->input_modalities.assign(proto.modalities().begin(), proto.modalities().end());
    out.model.facts = std::move(facts);
  }
  out.model.created_s = proto.created_at().seconds();
  out.model.enabled = proto.enabled();
  out.model.registered = true;
  return out;
}

absl::StatusOr<model::Alias> ConvertAlias(std::string_view spec, std::string_view region, std::string* elsewhere) {
  AURORA_ASSIGN_OR_RETURN(auto proto, Parse<aurora::v1::AliasSpec>(spec, "Alias"));
  model::Alias out;
  out.name = proto.name();
  out.strategy = proto.strategy() == aurora::v1::ALIAS_STRATEGY_LATENCY ? model::Strategy::kLatency
                 : proto.strategy() == aurora::v1::ALIAS_STRATEGY_COST  ? model::Strategy::kCost
                                                                        : model::Strategy::kWeighted;
  out.auto_cache = proto.auto_cache();
  out.web_search = proto.web_search();
  if (proto.has_queue_ms()) {
    out.queue = Duration::Millis(proto.queue_ms());
  }

  std::vector<model::Alias> rules;
  for (const aurora::v1::AliasRule& stored : proto.rules()) {
    model::Alias& rule = rules.emplace_back(out);
    rule.targets = AliasTargetsOf(stored, region, elsewhere);
    rule.condition = ConditionOf(stored, rules.size());
  }
  out.rules = std::move(rules);
  out.targets = AliasTargetsOf(proto, region, elsewhere);
  return out;
}

absl::StatusOr<model::Capacity> ConvertCapacity(std::string_view spec) {
  AURORA_ASSIGN_OR_RETURN(auto proto, Parse<aurora::v1::CapacitySpec>(spec, "Capacity"));
  if (proto.has_enabled() && !proto.enabled()) {
    return NotFound("capacity " + proto.name() + " is disabled");
  }
  model::Capacity out;
  out.name = proto.name();
  out.models.assign(proto.models().begin(), proto.models().end());
  out.requests = proto.requests_per_minute();
  out.tokens = proto.tokens_per_minute();
  out.input_tokens = proto.input_tokens_per_minute();
  out.output_tokens = proto.output_tokens_per_minute();
  out.concurrent_requests = proto.concurrent_requests();
  out.per_credential = proto.has_per_credential() ? proto.per_credential() : out.per_credential;
  out.output_weight = proto.has_output_weight() ? proto.output_weight() : out.output_weight;
  out.utilization = proto.has_utilization() ? proto.utilization() : out.utilization;
  return out;
}

absl::StatusOr<model::TeamRules> ConvertTeamRules(std::string_view spec) {
  AURORA_ASSIGN_OR_RETURN(auto proto, Parse<aurora::v1::TeamSpec>(spec, "Team"));
  if (!proto.has_allowed_providers() && !proto.has_allowed_models() && proto.denied_models().empty()) {
    return NotFound("the team has no model rules");
  }

  model::TeamRules rules;
  ReadModelRules(proto, rules);
  const std::string of_team = " of its team " + proto.path();
  rules.reasons = {.provider_not_allowed = "the provider is not in the allowed_providers" + of_team,
                   .model_denied = "the model is in the denied_models" + of_team,
                   .model_not_allowed = "the model is not in the allowed_models" + of_team};
  return rules;
}

bool IsDisabledProvider(std::string_view spec) {
  const auto proto = Parse<aurora::v1::ProviderSpec>(spec, "Provider");
  return proto.ok() && !proto->enabled();
}

absl::StatusOr<model::Override> ConvertOverride(std::string_view spec) {
  AURORA_ASSIGN_OR_RETURN(auto proto, Parse<aurora::v1::ModelOverrideSpec>(spec, "ModelOverride"));
  model::Override out;
  out.selector = proto.selector();
  out.enabled = proto.enabled();
  if (proto.has_user_paths()) {
    out.user_paths.emplace(proto.user_paths().values().begin(), proto.user_paths().values().end());
  }
  return out;
}

}  // namespace aurora::snapshot
