#include "shared/litellm/advice.h"

#include <algorithm>
#include <array>
#include <string>

namespace aurora::litellm {
namespace {

struct AdviceRow {
  std::string_view names;  // as for MatchesAny
  Severity severity;
  std::string_view text;
};

// The first row that matches the name of the value applies.
constexpr AdviceRow kAdvice[] = {
    {"*end_user_budget* *internal_user_budget* default_internal_user_params", Severity::kProtection,
     "is not imported: give each person a budget with aurora-ctl budgets set '/TEAM/*'"},
    {"user_id org_id organization_id budget_id project_id litellm_budget_table access_group_ids", Severity::kProtection,
     "is not imported, and neither are the models, limits and budget that come with it; set them on a user path"},
    {"team_member_* default_team_member_models", Severity::kProtection,
     "is not imported: give each member of a team a budget or rate limit on the path /TEAM/*"},
    {"model_max_budget provider_budget_config", Severity::kProtection,
     "is not imported: set it with aurora-ctl model-budgets set"},
    {"model_rpm_limit model_tpm_limit tag_budget_config", Severity::kProtection,
     "is not imported: limits and budgets belong to keys and user paths; use a key of its own for such a model"},
    {"soft_budget", Severity::kChanged, "is not imported: set alert_percent on the budget"},
    {"max_budget rpm_limit tpm_limit *max_parallel_requests", Severity::kProtection,
     "is not imported: set it as a number on a key or a user path, with aurora-ctl budgets set or rate-limits set"},
    {"guardrails policies policy_attachments", Severity::kProtection,
     "is not imported: select guardrails for a model or a user path with a Workflow"},
    {"allowed_ips", Severity::kProtection, "is not imported: restrict client addresses in a firewall or an ingress"},
    {"custom_auth enable_jwt_auth litellm_jwtauth enable_oauth2*", Severity::kProtection,
     "is not imported: clients authenticate with API keys, or with tokens (node settings server.jwt)"},
    {"max_request_size_mb", Severity::kProtection, "is a node setting: server.limits.body_max_bytes"},
    {"allowed_model_region region_name", Severity::kProtection,
     "is not imported: restrict keys with allowed_providers, or providers with only_in_regions"},
    {"team_id", Severity::kProtection, "is not imported: restrict the model to the team with aurora-ctl overrides set"},
    {"master_key", Severity::kChanged, "is a node setting: AURORA_MASTER_KEY"},
    {"salt_key", Severity::kInfo, "is not needed: AURORA_ENCRYPTION_KEY of the nodes encrypts credentials"},
    {"store_model_in_db", Severity::kChanged,
     "keeps models in LiteLLM's database, which no file has: import them with aurora-ctl import litellm --from URL"},
    {"database_* proxy_batch_write_at allow_requests_on_db_unavailable", Severity::kInfo,
     "is not needed: each node keeps its own SQLite"},
    {"redis_*", Severity::kInfo, "is not needed: the nodes count limits together without Redis"},
    {"cost_margin_config", Severity::kProtection,
     "is not imported; for a margin in percent, store a price with aurora-ctl pricing set PROVIDER/ --multiplier"},
    {"*cost_per_* *_token_cost*", Severity::kProtection,
     "is not imported, so budgets do not count this price; see aurora-ctl pricing set"},
    {"cache cache_params cache_responses", Severity::kChanged,
     "is a node setting: see the settings of the response cache"},
    {"drop_params modify_params", Severity::kChanged,
     "is not imported: Aurora fits requests to the models that it knows, but rejects a parameter whose loss changes "
     "the "
     "result unless server.allow_unsupported names it; for other models set capability_overrides with "
     "adapt_relayed=true"},
    {"additional_drop_params", Severity::kChanged,
     "is not imported here: name the fields in drop_fields of an alias's target"},
    {"allowed_openai_params", Severity::kChanged,
     "is not imported: describe what the model accepts in capability_overrides, with adapt_relayed=true"},
    {"alerting* alert_*", Severity::kChanged, "is not imported: see the alert rules for Prometheus"},
    {"*verbose* *debug* json_logs log_level log_format log_file logging_level", Severity::kInfo,
     "is a node setting: see the settings log.*"},
    {"port num_workers workers keepalive_timeout", Severity::kInfo, "is a node setting: see the settings server.*"},
    {"host", Severity::kChanged, "is a node setting: server.listen"},
    {"timezone", Severity::kChanged, "is not imported: set it with aurora-ctl calendars set default --time-zone"},
    {"otel langfuse_* service_callback*", Severity::kChanged, "is not imported: see the settings telemetry.*"},
    {"*aiohttp* force_ipv4 *prisma* *_cache_ttl proxy_budget_rescheduler_* check_provider_endpoint", Severity::kInfo,
     "is not needed: it tunes LiteLLM's own process"},
    {"maximum_spend_logs_*", Severity::kChanged, "is a node setting: storage.traffic_max_age"},
    {"telemetry", Severity::kInfo, "is not needed: Aurora reports nothing to its developers"},
    {"turn_off_message_logging redact_* store_prompts_in_spend_logs disable_spend_logs disable_error_logs",
     Severity::kInfo, "is not imported: usage is logged, and prompts are not; a Workflow changes both"},
    {"*health_check*", Severity::kInfo, "is not needed: Aurora detects failing providers from real requests"},
    {"supports_*", Severity::kInfo, "is not imported: set capability_overrides if the model's capabilities differ"},
    {"retry_policy model_group_retry_policy allowed_fails_policy retry_after", Severity::kChanged,
     "is not imported: retries and circuit breakers are set for each provider, in resilience"},
    {"enable_pre_call_checks", Severity::kChanged,
     "is not imported: a prompt that is too long is sent, and then goes to the context_window_fallbacks"},
    {"tags enable_tag_filtering", Severity::kChanged, "is not imported: give the alias a rule for each tag"},
    {"extra_headers headers default_headers organization", Severity::kChanged,
     "is not imported: set the provider's headers"},
    {"default_litellm_params", Severity::kChanged, "is not imported: write them into each litellm_params"},
    {"vertex_project", Severity::kChanged, "is not imported: the project of the service account's file is used"},
    {"aws_* azure_ad_token* tenant_id client_id client_secret", Severity::kChanged,
     "is not imported: write the identity into the provider's api_key, as the manual's page on providers shows"},
    {"ssl_verify ssl_certificate", Severity::kChanged,
     "is not imported: certificates are always verified; set the provider's ca_file for a private CA"},
    {"aliases model_aliases litellm_model_table", Severity::kChanged,
     "is not imported: aliases are the same for all keys; create them with aurora-ctl aliases set"},
    {"admins members", Severity::kInfo,
     "is not imported: an admin token with the role team lets a team manage its keys"},
    {"spend model_spend", Severity::kInfo, "is not imported, because no imported budget counts it"},
    {"pass_through_endpoints", Severity::kChanged, "is not imported: add a provider, and call /p/PROVIDER/PATH"},
};

// Members of model_info that only describe a model.
constexpr std::string_view kDescriptiveNames =
    "description display_name version key litellm_provider db_model created_at created_by updated_at updated_by "
    "max_tokens output_vector_size source deprecation_date";

bool MatchesOne(std::string_view pattern, std::string_view name) {
  const bool any_start = pattern.starts_with('*');
  const bool any_end = pattern.ends_with('*');
  pattern.remove_prefix(any_start ? 1 : 0);
  pattern.remove_suffix(any_end ? 1 : 0);
  if (any_start) {
    return any_end ? name.find(pattern) != std::string_view::npos : name.ends_with(pattern);
  }
  return any_end ? name.starts_with(pattern) : name == pattern;
}

}  // namespace

bool MatchesAny(std::string_view patterns, std::string_view name) {
  while (!patterns.empty()) {
    const size_t end = std::min(patterns.find(' '), patterns.size());
    if (MatchesOne(patterns.substr(0, end), name)) {
      return true;
    }
    patterns.remove_prefix(std::min(end + 1, patterns.size()));
  }
  return false;
}

Advice AdviceFor(std::string_view field) {
  std::string_view name = field.substr(field.rfind('.') + 1);
  name = name.substr(0, name.find('['));
  if (field.starts_with("environment_variables")) {
    return {Severity::kChanged, "is not imported: no deployment uses it; set it for the nodes if they need it"};
  }
  if (field.starts_with("guardrails")) {
    return {Severity::kProtection, "is not imported: compare the Guardrail document with it, and add what is missing"};
  }
  for (const AdviceRow& row : kAdvice) {
    if (MatchesAny(row.names, name)) {
      return {row.severity, row.text};
    }
  }
  const bool of_model = field.starts_with("model_list");
  if (of_model && field.find(".model_info.") != std::string_view::npos && MatchesAny(kDescriptiveNames, name)) {
    return {Severity::kInfo, "is not imported: describe the model in a Model document if clients need this"};
  }
  if (of_model && field.find(".litellm_params.") != std::string_view::npos) {
    return {Severity::kProtection,
            "is not imported: it is unknown or has an unexpected value; if the provider must "
            "receive it, add it to the target's extra_body"};
  }
  return {Severity::kProtection,
          "is not imported: it is unknown or has an unexpected value; if it restricts "
          "clients, use the rules of keys, user paths or guardrails"};
}

}  // namespace aurora::litellm
