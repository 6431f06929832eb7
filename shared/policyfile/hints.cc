#include "shared/policyfile/hints.h"

#include <algorithm>
#include <array>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "shared/base/status.h"

namespace aurora::policyfile {
namespace {

// A row applies to an unknown field of one of `kinds` that is one of `fields`.
struct Hint {
  std::string_view kinds;
  std::string_view fields;
  const char* advice;
};

constexpr std::string_view kBudgetWords =
    "budget budget_usd max_budget monthly_budget monthly_budget_usd budget_limit limit limit_usd max_spend spend_limit "
    "amount usd";
constexpr std::string_view kRateWords =
    "rpm tpm rpd rpm_limit tpm_limit rate_limit rate_limits limits requests_per_minute requests_per_day "
    "tokens_per_minute tokens_per_day concurrent_requests max_parallel_requests max_concurrent_requests concurrency";
constexpr std::string_view kPeriodWords = "period budget_duration budget_period duration reset daily_budget_usd";

constexpr auto kHints = std::to_array<Hint>({
    {"Provider", "api_base url endpoint host base api_url azure_endpoint", "did you mean base_url?"},
    {"Provider", "key token secret api_key_env apikey", "did you mean api_key, as in `api_key: env:NAME`?"},
    {"Provider", "api_key api_keys keys", "write `credentials: [{api_key: env:FIRST}, {api_key: env:SECOND}]`"},
    {"Provider", "aws_access_key_id aws_secret_access_key access_key access_key_id secret_key secret_access_key",
     "join the two, as in `api_key: env:AWS_ACCESS_KEY_ID:AWS_SECRET_ACCESS_KEY`"},
    {"Provider", "aws_region aws_region_name location vertex_location", "did you mean region?"},
    {"Provider", "provider kind", "did you mean type?"},
    {"Provider", "deployment deployments deployment_name allowed_models", "did you mean models, a list of names?"},
    {"Provider", "organization organization_id org_id extra_headers",
     "write `headers: [{name: HEADER, value: TEXT}]`, with a header such as OpenAI-Organization"},
    {"Provider", "project project_id vertex_project",
     "remove it for Vertex, whose service account names the project; OpenAI takes `headers: [{name: OpenAI-Project, "
     "value: ID}]`"},
    {"Provider", "credentials_file service_account service_account_file vertex_credentials api_key_file key_file",
     "write `api_key: file:PATH`"},
    {"Provider", "proxy proxy_url http_proxy https_proxy",
     "remove it, and set the variable HTTPS_PROXY for the gateway"},
    {"Provider", "tls ca ca_cert ca_bundle verify verify_ssl ssl_verify insecure insecure_skip_verify",
     "certificates are always verified; to trust a private CA, write `ca_file: PATH`"},
    {"Provider", "weight priority", "it belongs to an alias, as in `targets: [{model: NAME, weight: 70}, ...]`"},
    {"Provider Model Alias", kBudgetWords,
     "it is in the section `model_budgets`, as in `path:/@NAME: {models: [PROVIDER/*], period: month, limit_usd: "
     "500}`"},
    {"Provider AuthKey Alias", "disabled active blocked", "write `enabled: false`"},
    {"Provider", "timeout timeout_ms timeout_seconds request_timeout", "write `timeouts: {total_ms: 60000}`"},
    {"Provider", "retries retry max_retries num_retries", "write `resilience: {max_retries: 3}`"},
    {"Provider", kRateWords,
     "a provider's quota is in the section `capacities`, as in `NAME: {models: [PROVIDER/*], requests_per_minute: "
     "500}`"},
    {"Provider Model", "fallback fallbacks", "fallbacks are in the section `aliases`, as in `NAME: [FIRST, SECOND]`"},
    {"Alias", "model models primary fallback fallbacks target",
     "write `targets: [FIRST, SECOND]` in the order of fallback, or `targets: [{model: NAME, weight: 70}, ...]` to "
     "share requests"},
    {"Alias", "weights load_balance load_balancing", "write `targets: [{model: NAME, weight: 70}, ...]`"},
    {"Alias", "routing routing_strategy mode", "did you mean strategy?"},
    {"Alias", "timeout timeout_ms", "it belongs to a target, as in `targets: [{model: NAME, timeout_ms: 30000}]`"},
    {"Alias", "max_tokens reasoning_effort", "it belongs to a target, as in `targets: [{model: NAME, FIELD: VALUE}]`"},
    {"Alias", "temperature top_p params parameters defaults",
     "write `targets: [{model: NAME, extra_body: {temperature: 0.2}}]`"},
    {"Alias", "retries max_retries num_retries", "a provider has them, as in `resilience: {max_retries: 3}`"},
    {"Alias AuthKey Team", "system_prompt", "write a guardrail with `type: system_prompt` and `config: {text: TEXT}`"},
    {"Alias AuthKey Team Provider", "cache cache_ttl",
     "outside `policy`, `cache: {max_bytes: 256MiB, ttl: 1h}` turns the cache on for all"},
    {"AuthKey Team", "allowed_ips ips ip_allowlist allowed_cidrs networks",
     "Aurora does not restrict clients by address; a firewall or reverse proxy does"},
    {"AuthKey Team", "max_tokens max_output_tokens",
     "it belongs to an alias, as in `targets: [{model: NAME, max_tokens: 4096}]`"},
    {"AuthKey Team", "log_prompts logging store_prompts",
     "write `workflows: {\"/#/TEAM\": {features: {audit: true}}}` below `policy`, or `false`"},
    {"AuthKey Team", "models allow allow_models", "did you mean allowed_models?"},
    {"AuthKey Team", "providers", "did you mean allowed_providers?"},
    {"AuthKey Team", "deny blocked_models block_models", "did you mean denied_models?"},
    {"AuthKey", "key secret token api_key", "did you mean value, as in `value: env:NAME`?"},
    {"AuthKey", "expires expiry expiration valid_until duration ttl", "did you mean expires_at, as in 2027-12-31?"},
    {"AuthKey", "team team_id teams group", "write `team: NAME` in the short form, or `user_path: /NAME`"},
    {"AuthKey", "user user_id email", "did you mean owner?"},
    {"AuthKey", "labels", "did you mean tags, a list of texts, or metadata, an object?"},
    {"AuthKey", "mcp mcp_servers allowed_tools", "did you mean tools, as in [SERVER/*]?"},
    {"AuthKey", kRateWords,
     "write `rate_limits: {requests_per_minute: 60, tokens_per_minute: 100000, concurrent_requests: 10}`"},
    {"AuthKey", kBudgetWords,
     "a key's budget is in the section `budgets`, as in `key:NAME@month: {limit_usd: 50}`; or give its team one"},
    {"AuthKey", kPeriodWords, "the period is in the name of a budget, as in `key:NAME@day: {limit_usd: 5}`"},
    {"AuthKey Team", "guardrails", "give the guardrail `team: NAME`; without one it applies to everyone"},
    {"Team", "per_user_budget user_budget user_budget_usd member_budget per_person_budget per_user_budget_usd",
     "did you mean person_budget_usd?"},
    {"Team", kBudgetWords, "did you mean budget_usd, which is per month?"},
    {"Team", kPeriodWords,
     "budget_usd is per month; other periods are in the section `budgets`, as in `path:/NAME@day: {limit_usd: 20}`"},
    {"Team", kRateWords,
     "a team's limits are in the section `rate_limits`, as in `path:/NAME: {requests_per_minute: 60, "
     "tokens_per_minute: 100000, concurrent_requests: 10}`"},
    {"Team", "keys members", "give each key in the section `keys` the field `team: NAME`"},
    {"Team AuthKey", "alert alert_at alert_percent alert_threshold soft_limit soft_budget",
     "a budget alerts at 80 %; for another part, write `budgets: {path:/TEAM@month: {limit_usd: 500, alert_percent: "
     "90}}` in place of budget_usd"},
    {"Team", "parent", "a name such as `sales/emea` puts a team below another"},
    {"Team", "name", "did you mean display_name?"},
    {"Budget ModelBudget SessionCap", kBudgetWords, "did you mean limit_usd?"},
    {"Budget", "team key", "the scope is in the name, as in `path:/TEAM@month` or `key:NAME@month`"},
    {"Budget", "alert alert_at soft_limit soft_budget threshold", "did you mean alert_percent?"},
    {"RateLimit", "team key", "the scope is the name, as in `path:/TEAM`; a key has its own `rate_limits`"},
    {"AuthKey RateLimit Capacity", "rpm requests", "did you mean requests_per_minute?"},
    {"AuthKey RateLimit Capacity", "tpm tokens", "did you mean tokens_per_minute?"},
    {"AuthKey RateLimit Capacity", "max_parallel_requests concurrency parallel", "did you mean concurrent_requests?"},
    {"Guardrail", "mode on_match", "did you mean action, or direction?"},
    {"Guardrail", "words keywords blocklist banned_words pattern regex",
     "write `type: regex_block` and `config: {patterns: [WORD, ...], case_insensitive: true}`"},
    {"Guardrail", "prompt system_prompt content", "write `config: {text: TEXT}`"},
    {"Guardrail", "max_tokens max_length max_input_tokens max_chars", "write `config: {max_characters: 100000}`"},
    {"Guardrail", "teams keys applies_to", "write `team: NAME` in the short form, or `user_path: /NAME`"},
    {"Pricing", "input input_price input_cost input_cost_per_token prompt",
     "did you mean input_per_mtok, in US dollars per million tokens?"},
    {"Pricing", "output output_price output_cost output_cost_per_token completion",
     "did you mean output_per_mtok, in US dollars per million tokens?"},
    {"McpServer", "token api_key auth auth_token bearer_token headers",
     "did you mean secret, as in `secret: env:NAME`?"},
    {"McpServer", "command args transport", "Aurora reaches MCP servers only by Streamable HTTP, so give only its url"},
    {"Webhook", "type kind", "did you mean format?"},
    {"Webhook", "on alerts", "did you mean events?"},
});

// A row adds to a mistake in one of `fields`, which exist.
constexpr auto kExamples = std::to_array<Hint>({
    {"Budget", "name scope", "a name such as `path:/TEAM@month` or `key:NAME@day` has both"},
    {"ModelBudget Credit", "name scope", "write a name such as `path:/TEAM@NAME`"},
    {"Provider", "type", "any compatible server has the type openai"},
    {"Provider", "headers", "write `headers: [{name: HEADER, value: TEXT}]`"},
    {"Provider", "credentials", "for one key or one file, write `api_key: env:NAME` or `api_key: file:PATH`"},
    {"Guardrail", "type",
     "words are blocked by `{type: regex_block, config: {patterns: [WORD, ...], case_insensitive: true}}`, and "
     "personal "
     "data is hidden by `{type: sensitive_data}`; the options of a type belong in `config`"},
    {"AuthKey Provider", "owner description api_version", "if it is a number, put it in quotes"},
    {"Webhook", "secret", "for Slack, write `format: slack` instead"},
    {"AuthKey Team", "allowed_models allowed_providers denied_models tools tags",
     "a list is written as [FIRST, SECOND]"},
    {"Alias", "strategy",
     "a list of models without a strategy is the order of fallback, and `targets: [{model: A}, {model: B}]` shares "
     "requests"},
});

bool IsAmong(std::string_view word, std::string_view words) {
  const std::vector<absl::string_view> all = absl::StrSplit(Absl(words), ' ');
  return std::ranges::count(all, Absl(word)) > 0;
}

}  // namespace

std::string_view FieldInSpec(std::string_view mistake) {
  constexpr std::string_view kSpec = "spec.";
  const std::string_view field = mistake.substr(0, mistake.find(": "));
  return field.starts_with(kSpec) && field.find(' ') == std::string_view::npos ? field.substr(kSpec.size()) : "";
}

std::string InShortForm(std::string_view mistake) {
  return std::string(absl::StripPrefix(Absl(mistake), "spec."));
}

std::string WithHint(const Document& document, std::string_view mistake) {
  const std::string_view path = mistake.substr(0, mistake.find(": "));
  const std::string field = absl::AsciiStrToLower(std::string(path.substr(path.rfind('.') + 1)));
  const auto applies = [&](const Hint& hint) {
    return IsAmong(document.kind, hint.kinds) && IsAmong(field, hint.fields);
  };

  constexpr std::string_view kUnknown = ": no such field";
  const size_t unknown_at = mistake.find(kUnknown);
  if (unknown_at == std::string_view::npos) {
    const auto* const example = std::ranges::find_if(kExamples, applies);
    const bool adds_nothing = example == kExamples.end() || mistake.contains(" write ");
    return std::string(mistake) + (adds_nothing ? "" : std::string("; ") + example->advice);
  }

  const auto* const hint = std::ranges::find_if(kHints, applies);
  if (hint == kHints.end()) {
    return std::string(mistake);
  }
  const bool is_question = std::string_view(hint->advice).starts_with("did you");
  return std::string(mistake.substr(0, unknown_at + kUnknown.size())) + (is_question ? ", " : "; ") + hint->advice;
}

}  // namespace aurora::policyfile
