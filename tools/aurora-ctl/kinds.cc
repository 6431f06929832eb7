#include "tools/aurora-ctl/kinds.h"

#include <algorithm>
#include <array>

#include "shared/base/check.h"
#include "shared/provider/types.h"
#include "shared/schema/kinds.h"

namespace aurora::ctl {
namespace {

constexpr std::array kProviderColumns = {Column{"NAME", "name"},
                                         Column{"TYPE", "type"},
                                         Column{"BASE-URL", "base_url"},
                                         Column{"ENABLED", "enabled"},
                                         Column{"SOURCE", "source"},
                                         Column{"MODELS", "models", true},
                                         Column{"UPDATED", "updated_at", true}};
constexpr std::array kProviderFlags = {
    FieldFlag{"--type", "type", FlagForm::kText, provider::kTypeNames},
    FieldFlag{"--base-url", "base_url", FlagForm::kText, "Default: the provider type's URL"},
    FieldFlag{"--api-key-file", "", FlagForm::kText, "File with the provider's key; - for stdin"},
    FieldFlag{"--models", "models", FlagForm::kList, "Comma-separated; default: discovered from the provider"},
    FieldFlag{"--queue-ms", "queue_ms", FlagForm::kNumber, "Longest wait for capacity; default: 10000, 0 = no queue"},
    FieldFlag{"--client-credential", "client_credential", FlagForm::kBoolean,
              "true: forward the client's Authorization header instead of a stored key"},
    FieldFlag{"--pool", "pool", FlagForm::kBoolean, "true: each address of the host is a separate server"},
    FieldFlag{"--address-concurrency", "address_concurrency", FlagForm::kNumber,
              "Concurrent requests to one address of a pool, 0 = no limit"},
    FieldFlag{"--enabled", "enabled", FlagForm::kBoolean, "true or false"},
};

constexpr std::array kModelColumns = {
    Column{"PROVIDER", "provider"},           Column{"ID", "id"},
    Column{"UPSTREAM", "upstream_id"},        Column{"ENABLED", "enabled"},
    Column{"CONTEXT", "context_window"},      Column{"MAX-OUTPUT", "max_output_tokens", true},
    Column{"BASE-MODEL", "base_model", true}, Column{"CAPABILITIES", "capabilities", true},
    Column{"UPDATED", "updated_at", true}};

constexpr std::array kAliasColumns = {Column{"NAME", "name"}, Column{"STRATEGY", "strategy"},
                                      Column{"TARGETS", "targets"}, Column{"UPDATED", "updated_at", true}};
constexpr std::array kAliasFlags = {
    FieldFlag{"--models", "", FlagForm::kList, "Comma-separated: the primary model, then its fallbacks"},
    FieldFlag{"--strategy", "strategy", FlagForm::kText,
              "Balance across the models instead: weighted, latency or cost"},
    FieldFlag{"--context-window-fallbacks", "context_window_fallbacks", FlagForm::kList,
              "Comma-separated models for prompts that are too long"},
    FieldFlag{"--content-policy-fallbacks", "content_policy_fallbacks", FlagForm::kList,
              "Comma-separated models for prompts that a provider's content filter rejects"},
    FieldFlag{"--auto-cache", "auto_cache", FlagForm::kBoolean, "true: add prompt cache marks to requests"},
    FieldFlag{"--queue-ms", "queue_ms", FlagForm::kNumber, "Longest wait for capacity; default: the provider's"},
    FieldFlag{"--spill-after-ms", "targets.spill_after_ms", FlagForm::kNumber,
              "For each model: the wait for its capacity before a fallback is used"},
    FieldFlag{"--first-token-timeout-ms", "targets.first_token_timeout_ms", FlagForm::kNumber,
              "For each model: the timeout for a stream's first content, 0 = none"},
    FieldFlag{"--idle-timeout-ms", "targets.idle_timeout_ms", FlagForm::kNumber,
              "For each model: the timeout between two chunks, 0 = the provider's"},
    FieldFlag{"--hedge-after-ms", "targets.hedge_after_ms", FlagForm::kNumber,
              "For each model: the wait before another one is called too, 0 = never"},
};

constexpr std::array kCapacityColumns = {Column{"NAME", "name"},
                                         Column{"MODELS", "models"},
                                         Column{"REQUESTS/MIN", "requests_per_minute"},
                                         Column{"TOKENS/MIN", "tokens_per_minute"},
                                         Column{"INPUT/MIN", "input_tokens_per_minute"},
                                         Column{"OUTPUT/MIN", "output_tokens_per_minute"},
                                         Column{"CONCURRENT", "concurrent_requests"},
                                         Column{"ENABLED", "enabled"},
                                         Column{"UPDATED", "updated_at", true}};
constexpr std::array kCapacityFlags = {
    FieldFlag{"--models", "models", FlagForm::kList, "Comma-separated, each `provider/model` or `provider/prefix*`"},
    FieldFlag{"--rpm", "requests_per_minute", FlagForm::kNumber, "requests per minute, 0 = learned from the provider"},
    FieldFlag{"--tpm", "tokens_per_minute", FlagForm::kNumber, "tokens per minute"},
    FieldFlag{"--input-tpm", "input_tokens_per_minute", FlagForm::kNumber, "input tokens per minute"},
    FieldFlag{"--output-tpm", "output_tokens_per_minute", FlagForm::kNumber, "output tokens per minute"},
    FieldFlag{"--concurrent", "concurrent_requests", FlagForm::kNumber, "concurrent requests, 0 = no limit"},
    FieldFlag{"--per-credential", "per_credential", FlagForm::kBoolean, "false: all credentials share the quota"},
    FieldFlag{"--output-weight", "output_weight", FlagForm::kNumber, "Weight of an output token in --tpm; default: 1"},
    FieldFlag{"--utilization", "utilization", FlagForm::kNumber, "Part of the quota to use; default: 0.95"},
    FieldFlag{"--enabled", "enabled", FlagForm::kBoolean, "true or false"},
};

constexpr std::array kModelOverrideColumns = {Column{"SELECTOR", "selector"}, Column{"ENABLED", "enabled"},
                                              Column{"USER-PATHS", "user_paths"},
                                              Column{"UPDATED", "updated_at", true}};
constexpr std::array kModelOverrideFlags = {
    FieldFlag{"--user-paths", "user_paths", FlagForm::kList, "Comma-separated user paths that may use it"},
    FieldFlag{"--enabled", "enabled", FlagForm::kBoolean, "true or false"},
};

constexpr std::array kGuardrailColumns = {Column{"NAME", "name"},
                                          Column{"TYPE", "type"},
                                          Column{"DIRECTION", "direction"},
                                          Column{"ENABLED", "enabled"},
                                          Column{"ORDER", "order"},
                                          Column{"ON-ERROR", "on_error"},
                                          Column{"PATH", "user_path", true},
                                          Column{"UPDATED", "updated_at", true}};

constexpr std::array kWorkflowColumns = {Column{"SCOPE", "scope"}, Column{"ACTIVE", "active"}, Column{"NAME", "name"},
                                         Column{"ID", "id"}, Column{"CREATED", "created_at", true}};

constexpr std::array kPricingColumns = {Column{"SELECTOR", "selector"},
                                        Column{"FROM", "effective_from"},
                                        Column{"INPUT", "input_per_mtok"},
                                        Column{"OUTPUT", "output_per_mtok"},
                                        Column{"CACHED", "cached_input_per_mtok"},
                                        Column{"CACHE-WRITE", "cache_write_per_mtok", true},
                                        Column{"REASONING", "reasoning_output_per_mtok", true},
                                        Column{"REQUEST", "per_request", true}};
constexpr std::array kPricingFlags = {
    FieldFlag{"--input", "input_per_mtok", FlagForm::kNumber, kPerMtok},
    FieldFlag{"--output", "output_per_mtok", FlagForm::kNumber, kPerMtok},
    FieldFlag{"--cached-input", "cached_input_per_mtok", FlagForm::kNumber, "default: --input"},
};

constexpr std::array kBudgetColumns = {Column{"SCOPE", "scope"}, Column{"PERIOD", "period"},
                                       Column{"LIMIT-USD", "limit_usd"}, Column{"ENABLED", "enabled"},
                                       Column{"UPDATED", "updated_at", true}};
constexpr std::array kBudgetFlags = {
    FieldFlag{"--usd", "limit_usd", FlagForm::kNumber, "US dollars per period"},
    FieldFlag{"--period", "", FlagForm::kText, "hour, day, week or month (default)"},
    FieldFlag{"--reject-unpriced", "reject_unpriced", FlagForm::kBoolean, "true: reject models without a price"},
};

constexpr std::array kModelBudgetColumns = {Column{"SCOPE", "scope"},         Column{"NAME", "name"},
                                            Column{"MODELS", "models"},       Column{"PERIOD", "period"},
                                            Column{"LIMIT-USD", "limit_usd"}, Column{"ENABLED", "enabled"}};
constexpr std::array kModelBudgetFlags = {
    FieldFlag{"--models", "models", FlagForm::kList, "Comma-separated patterns, such as claude-opus-*"},
    FieldFlag{"--usd", "limit_usd", FlagForm::kNumber, "US dollars per period"},
    FieldFlag{"--period", "period", FlagForm::kText, "hour, day, week or month (default)"},
    FieldFlag{"--enabled", "enabled", FlagForm::kBoolean, "true or false"},
};

constexpr std::array kCreditColumns = {Column{"SCOPE", "scope"},        Column{"NAME", "name"},
                                       Column{"USD", "amount_usd"},     Column{"MODEL-BUDGET", "model_budget"},
                                       Column{"EXPIRES", "expires_at"}, Column{"REASON", "reason"}};
constexpr std::array kCreditFlags = {
    FieldFlag{"--usd", "amount_usd", FlagForm::kNumber, "US dollars to add until the period ends"},
    FieldFlag{"--reason", "reason", FlagForm::kText, "Why it is granted, for the audit log"},
    FieldFlag{"--period", "period", FlagForm::kText, "Of the budget: hour, day, week or month (default)"},
    FieldFlag{"--model-budget", "model_budget", FlagForm::kText, "Raise the model budget of this name instead"},
};

constexpr std::array kSessionCapColumns = {
    Column{"SCOPE", "scope"},   Column{"LIMIT-USD", "limit_usd"},      Column{"REQUESTS", "max_requests"},
    Column{"HEADER", "header"}, Column{"REQUIRED", "require_session"}, Column{"ENABLED", "enabled"}};
constexpr std::array kSessionCapFlags = {
    FieldFlag{"--usd", "limit_usd", FlagForm::kNumber, "US dollars per session, 0 = no limit"},
    FieldFlag{"--requests", "max_requests", FlagForm::kNumber, "Requests per session, 0 = no limit"},
    FieldFlag{"--header", "header", FlagForm::kText, "Header with the session id; default: those of known agents"},
    FieldFlag{"--require-session", "require_session", FlagForm::kBoolean, "true: reject requests without an id"},
    FieldFlag{"--enabled", "enabled", FlagForm::kBoolean, "true or false"},
};

constexpr std::array kMcpServerColumns = {Column{"NAME", "name"}, Column{"URL", "url"}, Column{"PINNED", "pinned"},
                                          Column{"ENABLED", "enabled"}, Column{"UPDATED", "updated_at", true}};
constexpr std::array kMcpServerFlags = {
    FieldFlag{"--url", "url", FlagForm::kText, "The server's endpoint, such as https://docs.example.com/mcp"},
    FieldFlag{"--secret-file", "secret", FlagForm::kFile, "File with the token or OAuth client secret; - for stdin"},
    FieldFlag{"--header", "header", FlagForm::kText, "Header for the secret; default: Authorization with Bearer"},
    FieldFlag{"--token-url", "token_url", FlagForm::kText, "OAuth token endpoint"},
    FieldFlag{"--client-id", "client_id", FlagForm::kText, "OAuth client id"},
    FieldFlag{"--oauth-scope", "oauth_scope", FlagForm::kText, "OAuth scopes, separated by spaces"},
    FieldFlag{"--as-person", "as_person", FlagForm::kText, "Call it as the person: exchange, on_behalf_of or relay"},
    FieldFlag{"--audience", "audience", FlagForm::kText, "With exchange: the server's name at the token endpoint"},
    FieldFlag{"--authorization-url", "authorization_url", FlagForm::kText, "With relay; default: from its metadata"},
    FieldFlag{"--pinned", "pinned", FlagForm::kBoolean, "true: hide tools until they are approved"},
    FieldFlag{"--enabled", "enabled", FlagForm::kBoolean, "true or false"},
};

constexpr std::array kWebhookColumns = {Column{"NAME", "name"},       Column{"URL", "url"},
                                        Column{"FORMAT", "format"},   Column{"EVENTS", "events"},
                                        Column{"ENABLED", "enabled"}, Column{"UPDATED", "updated_at", true}};
constexpr std::array kWebhookFlags = {
    FieldFlag{"--url", "url", FlagForm::kText, "The endpoint, unless its URL is a secret"},
    FieldFlag{"--url-file", "url", FlagForm::kFile, "File with the URL, such as Slack's; - for stdin"},
    FieldFlag{"--secret-file", "secret", FlagForm::kFile, "File with the signing secret, whsec_...; - for stdin"},
    FieldFlag{"--format", "format", FlagForm::kText, "standard (default) or slack"},
    FieldFlag{"--events", "events", FlagForm::kList, "Comma-separated event types; default: all"},
    FieldFlag{"--enabled", "enabled", FlagForm::kBoolean, "true or false"},
};

constexpr std::array kCatalogColumns = {Column{"NAME", "name"}, Column{"UPDATED", "updated_at"}};

constexpr std::array kRateLimitColumns = {Column{"SCOPE", "scope"},
                                          Column{"REQUESTS/MIN", "requests_per_minute"},
                                          Column{"REQUESTS/DAY", "requests_per_day"},
                                          Column{"TOKENS/MIN", "tokens_per_minute"},
                                          Column{"TOKENS/DAY", "tokens_per_day"},
                                          Column{"CONCURRENT", "concurrent_requests"},
                                          Column{"ENABLED", "enabled"},
                                          Column{"UPDATED", "updated_at", true}};
constexpr std::array kRateLimitFlags = {
    FieldFlag{"--rpm", "requests_per_minute", FlagForm::kNumber, "requests per minute, 0 = no limit"},
    FieldFlag{"--rpd", "requests_per_day", FlagForm::kNumber, "requests per day"},
    FieldFlag{"--tpm", "tokens_per_minute", FlagForm::kNumber, "tokens per minute"},
    FieldFlag{"--tpd", "tokens_per_day", FlagForm::kNumber, "tokens per day"},
    FieldFlag{"--concurrent", "concurrent_requests", FlagForm::kNumber, "concurrent requests"},
};

constexpr SetCommand kNoSet = {"", "", {}};

constexpr std::array kKindCommands = {
    KindCommands{schema::kProvider,
                 "Manage providers",
                 kProviderColumns,
                 {"NAME", "Provider name, such as openai", kProviderFlags}},
    KindCommands{schema::kModel, "Manage model names and capabilities", kModelColumns, kNoSet},
    KindCommands{schema::kAlias,
                 "Manage aliases: fallbacks and load "
                 "balancing",
                 kAliasColumns,
                 {"NAME",
                  "Model name that clients "
                  "request",
                  kAliasFlags}},
    KindCommands{schema::kModelOverride,
                 "Restrict models and providers to user paths",
                 kModelOverrideColumns,
                 {"MODEL", "provider/model, or provider/", kModelOverrideFlags}},
    KindCommands{schema::kGuardrail, "Manage guardrails", kGuardrailColumns, kNoSet},
    KindCommands{schema::kWorkflow, "Manage workflows: guardrails and features by scope", kWorkflowColumns, kNoSet},
    KindCommands{schema::kPricing, "Manage custom prices", kPricingColumns, {"MODEL", "provider/model", kPricingFlags}},
    KindCommands{schema::kBudget,
                 "Manage budgets of teams and keys",
                 kBudgetColumns,
                 {"SCOPE", "a user path such as /team, /team/* for each person in it, or a key", kBudgetFlags}},
    KindCommands{schema::kModelBudget,
                 "Manage budgets for some models",
                 kModelBudgetColumns,
                 {"SCOPE@NAME", "A user path or key, and a name, such as /team@opus", kModelBudgetFlags}},
    KindCommands{schema::kCredit,
                 "Manage one-time increases of budgets",
                 kCreditColumns,
                 {"SCOPE@NAME", "A user path or key, and a name, such as /team@launch", kCreditFlags}},
    KindCommands{schema::kSessionCap,
                 "Manage the caps of agent sessions",
                 kSessionCapColumns,
                 {"SCOPE", "A user path such as /team, or a key", kSessionCapFlags}},
    KindCommands{schema::kMcpServer,
                 "Manage MCP servers and their tools",
                 kMcpServerColumns,
                 {"NAME", "Server name, such as docs", kMcpServerFlags}},
    KindCommands{schema::kWebhook,
                 "Manage webhooks that receive events",
                 kWebhookColumns,
                 {"NAME", "Webhook name, such as alerts", kWebhookFlags}},
    KindCommands{schema::kCapacity,
                 "Manage the quotas of providers",
                 kCapacityColumns,
                 {"NAME", "Capacity name, such as sonnet", kCapacityFlags}},
    KindCommands{schema::kCatalog, "Manage the model catalog", kCatalogColumns, kNoSet},
    KindCommands{schema::kRateLimit,
                 "Manage rate limits of user paths",
                 kRateLimitColumns,
                 {"PATH", "User path, such as /team, or /team/* for each person in it", kRateLimitFlags}},
};
static_assert(schema::HasRowPerKind(kKindCommands, &KindCommands::kind,
                                    [](const schema::KindInfo& info) {
                                      return schema::IsInFiles(info) && info.names.kind != schema::kAuthKey;
                                    }),
              "every kind of policy files needs a row; only API keys have commands of their own");

}  // namespace

const KindCommands& CommandsOf(std::string_view kind) {
  const auto* const found = std::find_if(kKindCommands.begin(), kKindCommands.end(),
                                         [kind](const KindCommands& row) { return row.kind == kind; });
  AURORA_CHECK(found != kKindCommands.end());
  return *found;
}

}  // namespace aurora::ctl
