#include "tools/aurora-ctl/kinds.h"

#include <algorithm>
#include <array>

#include "shared/base/check.h"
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

constexpr std::array kModelColumns = {
    Column{"PROVIDER", "provider"},           Column{"ID", "id"},
    Column{"UPSTREAM", "upstream_id"},        Column{"ENABLED", "enabled"},
    Column{"CONTEXT", "context_window"},      Column{"MAX-OUTPUT", "max_output_tokens", true},
    Column{"BASE-MODEL", "base_model", true}, Column{"CAPABILITIES", "capabilities", true},
    Column{"UPDATED", "updated_at", true}};

constexpr std::array kAliasColumns = {Column{"NAME", "name"}, Column{"STRATEGY", "strategy"},
                                      Column{"TARGETS", "targets"}, Column{"UPDATED", "updated_at", true}};

constexpr std::array kCapacityColumns = {Column{"NAME", "name"},
                                         Column{"MODELS", "models"},
                                         Column{"REQUESTS/MIN", "requests_per_minute"},
                                         Column{"TOKENS/MIN", "tokens_per_minute"},
                                         Column{"INPUT/MIN", "input_tokens_per_minute"},
                                         Column{"OUTPUT/MIN", "output_tokens_per_minute"},
                                         Column{"CONCURRENT", "concurrent_requests"},
                                         Column{"ENABLED", "enabled"},
                                         Column{"UPDATED", "updated_at", true}};

constexpr std::array kModelOverrideColumns = {Column{"SELECTOR", "selector"}, Column{"ENABLED", "enabled"},
                                              Column{"USER-PATHS", "user_paths"},
                                              Column{"UPDATED", "updated_at", true}};

constexpr std::array kGuardrailColumns = {Column{"NAME", "name"},
                                          Column{"TYPE", "type"},
                                          Column{"DIRECTION", "direction"},
                                          Column{"ENABLED", "enabled"},
                                          Column{"ORDER", "order"},
                                          Column{"ON-ERROR", "on_error"},
                                          Column{"PATH", "user_path", true},
                                          Column{"UPDATED", "updated_at", true},
                                          Column{"ACTION", "action"}};

constexpr std::array kWorkflowColumns = {Column{"SCOPE", "scope"}, Column{"ACTIVE", "active"}, Column{"NAME", "name"},
                                         Column{"ID", "id"}, Column{"CREATED", "created_at", true}};

constexpr std::array kPricingColumns = {Column{"SELECTOR", "selector"},
                                        Column{"FROM", "effective_from"},
                                        Column{"INPUT", "input_per_mtok"},
                                        Column{"OUTPUT", "output_per_mtok"},
                                        Column{"CACHED", "cached_input_per_mtok"},
                                        Column{"MULTIPLIER", "multiplier"},
                                        Column{"CACHE-WRITE", "cache_write_per_mtok", true},
                                        Column{"REASONING", "reasoning_output_per_mtok", true},
                                        Column{"REQUEST", "per_request", true}};

constexpr std::array kTeamColumns = {Column{"PATH", "path"},
                                     Column{"NAME", "display_name"},
                                     Column{"BUDGET-USD", "budget_usd"},
                                     Column{"PER-PERSON-USD", "person_budget_usd"},
                                     Column{"DESCRIPTION", "description", true},
                                     Column{"MODELS", "allowed_models", true},
                                     Column{"DENIED", "denied_models", true},
                                     Column{"PROVIDERS", "allowed_providers", true}};

constexpr std::array kBudgetColumns = {Column{"SCOPE", "scope"},
                                       Column{"PERIOD", "period"},
                                       Column{"LIMIT-USD", "limit_usd"},
                                       Column{"ENABLED", "enabled"},
                                       Column{"UPDATED", "updated_at", true},
                                       Column{"TIME-ZONE", "time_zone", true},
                                       Column{"IMPORTED-USD", "imported_usd", true}};

constexpr std::array kCalendarColumns = {Column{"NAME", "name"}, Column{"TIME-ZONE", "time_zone"}};

constexpr std::array kModelBudgetColumns = {Column{"SCOPE", "scope"},         Column{"NAME", "name"},
                                            Column{"MODELS", "models"},       Column{"PERIOD", "period"},
                                            Column{"LIMIT-USD", "limit_usd"}, Column{"ENABLED", "enabled"}};

constexpr std::array kCreditColumns = {Column{"SCOPE", "scope"},        Column{"NAME", "name"},
                                       Column{"USD", "amount_usd"},     Column{"MODEL-BUDGET", "model_budget"},
                                       Column{"EXPIRES", "expires_at"}, Column{"REASON", "reason"}};

constexpr std::array kSessionCapColumns = {
    Column{"SCOPE", "scope"},   Column{"LIMIT-USD", "limit_usd"},      Column{"REQUESTS", "max_requests"},
    Column{"HEADER", "header"}, Column{"REQUIRED", "require_session"}, Column{"ENABLED", "enabled"}};

constexpr std::array kMcpServerColumns = {Column{"NAME", "name"}, Column{"URL", "url"}, Column{"PINNED", "pinned"},
                                          Column{"ENABLED", "enabled"}, Column{"UPDATED", "updated_at", true}};

constexpr std::array kWebhookColumns = {Column{"NAME", "name"},       Column{"URL", "url"},
                                        Column{"FORMAT", "format"},   Column{"EVENTS", "events"},
                                        Column{"ENABLED", "enabled"}, Column{"UPDATED", "updated_at", true}};

constexpr std::array kCatalogColumns = {Column{"NAME", "name"}, Column{"UPDATED", "updated_at"}};

constexpr std::array kRateLimitColumns = {Column{"SCOPE", "scope"},
                                          Column{"REQUESTS/MIN", "requests_per_minute"},
                                          Column{"REQUESTS/DAY", "requests_per_day"},
                                          Column{"TOKENS/MIN", "tokens_per_minute"},
                                          Column{"TOKENS/DAY", "tokens_per_day"},
                                          Column{"CONCURRENT", "concurrent_requests"},
                                          Column{"ENABLED", "enabled"},
                                          Column{"UPDATED", "updated_at", true}};

constexpr SetCommand kNoSet = {"", "", {}};

constexpr std::array kKindCommands = {
    KindCommands{
        schema::kProvider,
        "Manage providers",
        kProviderColumns,
        {"NAME", "Provider name, such as openai", {"--api-key-file", "File with the provider's key; - for stdin"}}},
    KindCommands{schema::kModel, "Manage model names and capabilities", kModelColumns, {"MODEL", "provider/model"}},
    KindCommands{schema::kAlias,
                 "Manage aliases: fallbacks and load "
                 "balancing",
                 kAliasColumns,
                 {"NAME",
                  "Model name that clients "
                  "request",
                  {"--models", "Comma-separated: the primary model, then its fallbacks"}}},
    KindCommands{schema::kModelOverride,
                 "Restrict models and providers to user paths",
                 kModelOverrideColumns,
                 {"MODEL", "provider/model, or provider/"}},
    KindCommands{schema::kGuardrail, "Manage guardrails", kGuardrailColumns, {"NAME", "Guardrail name, such as pii"}},
    KindCommands{schema::kWorkflow,
                 "Manage workflows: guardrails and features by scope",
                 kWorkflowColumns,
                 {"SCOPE", "/, provider/ or provider/model, optionally followed by #/user/path"}},
    KindCommands{schema::kPricing, "Manage custom prices", kPricingColumns, {"MODEL", "provider/model"}},
    KindCommands{schema::kTeam,
                 "Manage teams, their budgets and their model rules",
                 kTeamColumns,
                 {"PATH", "Such as /sales or /sales/emea"}},
    KindCommands{schema::kBudget,
                 "Manage budgets of teams and keys",
                 kBudgetColumns,
                 {"SCOPE",
                  "a user path such as /team, /team/* for each person in it, or a key",
                  {"--period", "hour, day, week, month (default), or total, which never resets"}}},
    KindCommands{schema::kModelBudget,
                 "Manage budgets for some models",
                 kModelBudgetColumns,
                 {"SCOPE@NAME", "A user path or key, and a name, such as /team@opus"}},
    KindCommands{schema::kCredit,
                 "Manage one-time increases of budgets",
                 kCreditColumns,
                 {"SCOPE@NAME", "A user path or key, and a name, such as /team@launch"}},
    KindCommands{
        schema::kCalendar, "Manage the default time zone of budgets", kCalendarColumns, {"NAME", "Always default"}},
    KindCommands{schema::kSessionCap,
                 "Manage the caps of agent sessions",
                 kSessionCapColumns,
                 {"SCOPE", "A user path such as /team, or a key"}},
    KindCommands{schema::kMcpServer,
                 "Manage MCP servers and their tools",
                 kMcpServerColumns,
                 {"NAME", "Server name, such as docs"}},
    KindCommands{schema::kWebhook,
                 "Manage webhooks that receive events",
                 kWebhookColumns,
                 {"NAME", "Webhook name, such as alerts", {"--url", "The endpoint, unless its URL is a secret"}}},
    KindCommands{schema::kCapacity,
                 "Manage the quotas of providers",
                 kCapacityColumns,
                 {"NAME", "Capacity name, such as sonnet"}},
    KindCommands{schema::kCatalog, "Manage the model catalog", kCatalogColumns, kNoSet},
    KindCommands{schema::kRateLimit,
                 "Manage rate limits of user paths",
                 kRateLimitColumns,
                 {"PATH", "User path, such as /team, or /team/* for each person in it"}},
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
