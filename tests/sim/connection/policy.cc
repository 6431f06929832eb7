#include "tests/sim/connection/policy.h"

#include <bit>
#include <utility>

#include "dataplane/guardrails/engine/policy.h"
#include "dataplane/routing/auth/session_token.h"
#include "dataplane/routing/mcp/servers.h"
#include "shared/crypto/seal.h"
#include "shared/crypto/sha256.h"
#include "tests/sim/connection/text.h"

namespace aurora::connsim {
namespace {

constexpr model::Slot kJudgeSlot = kProviders;
constexpr model::Slot kMcpSlot = kProviders + 1;
constexpr model::Slot kWebhookSlot = kProviders + 2;

void AddProvider(model::Provider server, Vendor vendor, const std::string& model_name, model::Catalog& catalog) {
  const auto index = static_cast<uint32_t>(catalog.providers.size());
  server.type = vendor == Vendor::kOpenAi      ? provider::Type::kOpenAi
                : vendor == Vendor::kChatOnly  ? provider::Type::kDeepSeek
                : vendor == Vendor::kAnthropic ? provider::Type::kAnthropic
                                               : provider::Type::kGemini;
  const provider::TypeInfo& info = provider::InfoOf(server.type);
  server.dialect = info.dialect;
  server.base_path = info.version_path;
  model::Credential& credential = server.credentials.emplace_back();
  credential.id = "only";
  credential.slot = server.slot;
  credential.header_lines = Cat(info.key_header, "provider-credential\r\n");
  model::Model& listed = catalog.models.emplace_back();
  listed.id = listed.upstream_id = model_name;
  listed.slot = server.slot;
  listed.provider_index = index;
  listed.registered = true;
  listed.capabilities = provider::CapabilitiesOf(server.type, model_name);
  catalog.provider_by_name[server.name] = index;
  catalog.model_by_qualified_name[Cat(server.name, "/", model_name)] = index;
  catalog.models_by_name[model_name] = {index};
  catalog.providers.push_back(std::move(server));
}

void AddAlias(size_t number, const Prompt& prompt, model::Catalog& catalog) {
  model::Alias alias;
  alias.name = Cat("route", number);
  for (const size_t target : prompt.targets) {
    const bool overflow = prompt.overflow_target && target == prompt.targets.back();
    alias.targets.push_back({.model = Cat(ProviderName(target), "/", ModelName(target)),
                             .order = static_cast<uint32_t>(alias.targets.size()),
                             .role = overflow ? model::TargetRole::kContextWindow : model::TargetRole::kRegular,
                             .first_token_timeout = prompt.first_token_timeout,
                             .hedge_after = prompt.hedge_after,
                             .spill_after = prompt.spill_after});
  }
  catalog.aliases[Cat("route", number)] = std::move(alias);
}

guard::GuardrailPtr MakeGuardrail(const Scenario& scenario, size_t bit) {
  const auto kind = static_cast<Guard>(1U << bit);
  auto guardrail = std::make_shared<guard::Guardrail>();
  guardrail->name = kGuardNames[bit];
  guardrail->order = static_cast<int32_t>(bit);
  guardrail->input = kind == kRedactsInput || kind == kInputWebhook;
  guardrail->output = !guardrail->input;
  guardrail->timeout = kHookTimeout;
  guardrail->block_on_error = scenario.focus != Focus::kFlood;
  guardrail->user_path = "/nobody";  // only workflows apply it
  switch (kind) {
    case kRedacts:
    case kRedactsInput:
      guardrail->type = guard::Type::kPiiRedact;
      if (scenario.focus == Focus::kActions) {
        static const std::shared_ptr<const detect::Detector> kDetector = detect::Detector::Compile({});
        guardrail->type = guard::Type::kSensitiveData;
        guardrail->detector = kDetector;
        guardrail->action = guard::Action::kRedact;
        guardrail->files = guard::Files::kWithhold;
        guardrail->restore = guardrail->input;
      }
      break;
    case kBlocksWord:
      guardrail->patterns = {std::string(kForbiddenWord)};
      break;
    case kMatchesNothing:  // the texts begin to match it, so that a stream has to hold them
      guardrail->patterns = {"write to nobody", "today and tomorrow"};
      break;
    case kWebhook:
    case kInputWebhook:
      guardrail->type = guard::Type::kWebhook;
      guardrail->server = std::make_shared<model::Provider>(ServerAt("webhook/hook", kWebhookSlot, kWebhookPort));
      break;
    case kJudge:
      guardrail->type = guard::Type::kLlmJudge;
      guardrail->model = "judge";
      guardrail->text = "Is this harmful? {{text}}";
      break;
  }
  return guardrail;
}

// No expectation knows of the monitors, so anything that they change violates an invariant.
void AddActions(const Scenario& scenario, std::vector<guard::GuardrailPtr>& guardrails,
                std::vector<guard::Workflow>& workflows) {
  const auto add = [&](std::string_view name, unsigned like) -> guard::Guardrail& {
    auto one =
        std::make_shared<guard::Guardrail>(*MakeGuardrail(scenario, static_cast<size_t>(std::countr_zero(like))));
    one->name = name;
    one->input = true;
    one->monitor = one->output = name.starts_with("monitor");
    guardrails.push_back(one);
    for (guard::Workflow& workflow : workflows) {
      workflow.refs.emplace_back(name);
    }
    return *one;
  };
  add("withholds", kBlocksWord).action = guard::Action::kWithhold;
  add("monitor-blocks", kBlocksWord).patterns = {"is asked by", "write to"};
  add("monitor-redacts", kRedacts);
  add("monitor-fails", kWebhook).server = nullptr;
}

void AddRulesOfModels(const Scenario& scenario, std::vector<guard::GuardrailPtr>& guardrails,
                      std::vector<guard::Workflow>& workflows) {
  auto prompt = std::make_shared<guard::Guardrail>();
  prompt->name = prompt->text = "rules";
  prompt->type = guard::Type::kSystemPrompt;
  prompt->mode = guard::PromptMode::kReplace;
  prompt->input = true;
  prompt->user_path = "/nobody";
  guardrails.push_back(prompt);
  guard::Workflow& prompted = workflows.emplace_back();
  prompted.provider = ProviderName(1);
  prompted.model = ModelName(1);
  auto stars = std::make_shared<guard::Guardrail>(*MakeGuardrail(scenario, std::countr_zero(unsigned{kRedacts})));
  stars->name = "stars";
  stars->replacement = "***";
  guardrails.push_back(stars);
  prompted.refs = {prompt->name, stars->name};
  auto length = std::make_shared<guard::Guardrail>(*prompt);
  length->name = "length";
  length->type = guard::Type::kLengthLimit;
  length->messages_max = 1;
  guardrails.push_back(length);
  guard::Workflow& limited = workflows.emplace_back();
  limited.provider = ProviderName(2);
  auto holds = std::make_shared<guard::Guardrail>(*MakeGuardrail(scenario, std::countr_zero(unsigned{kBlocksWord})));
  holds->name = "holds";
  holds->patterns = {"com and more"};  // so the end of the secret reaches the webhook in a later event
  holds->patterns.emplace_back("(?s)BEGIN.*END");
  guardrails.push_back(holds);
  limited.refs = {length->name, holds->name};
  for (const unsigned kind : {kWebhook, kJudge}) {
    auto hook =
        std::make_shared<guard::Guardrail>(*MakeGuardrail(scenario, static_cast<size_t>(std::countr_zero(kind))));
    hook->input = true;
    guardrails.push_back(hook);
    limited.refs.push_back(hook->name);
  }
  guard::Workflow of_tools = limited;
  of_tools.provider = ProviderName(kMcpTarget);
  workflows.push_back(of_tools);
  of_tools.model = "unjudged";  // so that nothing stops what the webhook's replacement has missed
  of_tools.refs.pop_back();
  workflows.push_back(of_tools);
  of_tools.model = "exempt";
  of_tools.refs.clear();
  workflows.push_back(std::move(of_tools));
  if (scenario.exempts_model) {
    guard::Workflow& exemption = workflows.emplace_back();
    exemption.provider = ProviderName(0);
    exemption.model = "other";
    exemption.guardrails = false;
  }
}

std::shared_ptr<const guard::Policy> MakeGuards(const Scenario& scenario) {
  std::vector<guard::Workflow> workflows;
  unsigned used = 0;
  for (size_t target = 0; target < scenario.targets.size(); ++target) {
    guard::Workflow workflow;
    workflow.name = workflow.provider = ProviderName(target);
    const bool by_model = scenario.focus == Focus::kDisguise
                              ? !scenario.exempts_model
                              : scenario.focus == Focus::kSession && target == kMcpTarget;
    workflow.model = by_model ? ModelName(target) : "";
    for (size_t bit = 0; bit < kGuardNames.size(); ++bit) {
      if ((scenario.targets[target].guards >> bit & 1) != 0) {
        workflow.refs.emplace_back(kGuardNames[bit]);
        used |= 1U << bit;
      }
    }
    if (scenario.HasOneWorkflow() && target < kProviders) {
      workflow.provider = "";
    }
    if (scenario.HasOneWorkflow() ? target == 0 || target == kMcpTarget : !workflow.refs.empty()) {
      workflows.push_back(std::move(workflow));
    }
  }
  std::vector<guard::GuardrailPtr> guardrails;
  if (scenario.focus == Focus::kDisguise) {
    AddRulesOfModels(scenario, guardrails, workflows);
  } else if (scenario.focus == Focus::kActions) {
    AddActions(scenario, guardrails, workflows);
  }
  for (size_t bit = 0; bit < kGuardNames.size(); ++bit) {
    if ((used >> bit & 1) != 0) {
      guardrails.push_back(MakeGuardrail(scenario, bit));
    }
  }
  return used == 0 ? nullptr : std::make_shared<guard::Policy>(std::move(guardrails), std::move(workflows));
}

std::shared_ptr<const mcp::Servers> MakeMcpServers() {
  auto servers = std::make_shared<mcp::Servers>();
  mcp::Server& server = servers->list.emplace_back();
  server.name = server.identity = "tools";
  server.address = ServerAt(ProviderName(kMcpTarget), kMcpSlot, kFirstTargetPort + kMcpTarget);
  server.url = Cat("http://", server.address.authority, server.address.base_path);
  return servers;
}

std::shared_ptr<const crypto::SealKeys> SessionKeys() {
  return std::make_shared<crypto::SealKeys>(crypto::Secret(std::string(crypto::kSealKeyBytes, 'k')));
}

}  // namespace

model::Provider ServerAt(std::string name, model::Slot slot, size_t port) {
  model::Provider server;
  server.name = std::move(name);
  server.slot = slot;
  server.host = "127.0.0.1";
  server.port = static_cast<uint16_t>(port);
  server.authority = Cat(server.host, ":", port);
  server.base_path = "/v1";
  server.constant_lines = Cat("Host: ", server.authority, "\r\n");
  server.timeouts = {.connect = Duration::Seconds(1),
                     .first_byte = kProviderTimeout,
                     .idle = kProviderTimeout,
                     .total = Duration::Seconds(120)};
  return server;
}

std::string McpSessionId() {
  model::Catalog catalog;
  catalog.session_keys = SessionKeys();
  const std::string purpose = "mcp session\nkey\n/team\ntools\n" + MakeMcpServers()->list.front().url;
  return policy::SealToken(catalog, purpose, INT32_MAX, "shared");
}

std::shared_ptr<const model::Snapshot> MakeSnapshot(const Scenario& scenario, uint64_t seq, bool with_key,
                                                    const model::CountedLimits& limits) {
  auto catalog = std::make_shared<model::Catalog>();
  for (model::Slot slot = 0; slot < kProviders; ++slot) {
    model::Provider server = ServerAt(ProviderName(slot), slot, kFirstTargetPort + slot);
    server.resilience.breaker_failures = scenario.strict_breaker ? 1 : 0;
    server.resilience.cooldown = Duration::Millis(200);
    server.resilience.resend_unanswered = scenario.resends;
    server.queue = scenario.queue;
    server.pool = scenario.targets[slot].pool;
    AddProvider(std::move(server), scenario.targets[slot].vendor, ModelName(slot), *catalog);
    if (scenario.targets[slot].paced) {
      catalog->models.back().capacity = static_cast<uint32_t>(catalog->capacities.size());
      catalog->capacities.push_back(
          {.name = ModelName(slot), .models = {}, .requests = 60'000 / kPace.millis(), .concurrent_requests = 1});
    }
  }
  AddProvider(ServerAt("court", kJudgeSlot, kJudgePort), Vendor::kOpenAi, "judge", *catalog);
  for (size_t i = 0; i < scenario.prompts.size(); ++i) {
    if (scenario.prompts[i].api != Api::kMcp) {
      AddAlias(i, scenario.prompts[i], *catalog);
    }
  }
  catalog->guards = seq > 1 && scenario.incident == Incident::kNoGuardrails ? nullptr : MakeGuards(scenario);
  catalog->guards_number = seq;
  catalog->mcp = MakeMcpServers();
  catalog->session_keys = SessionKeys();
  auto snapshot = std::make_shared<model::Snapshot>();
  snapshot->seq = seq;
  snapshot->counts = !limits.empty();
  snapshot->revision = std::to_string(seq);
  snapshot->catalog = std::move(catalog);
  if (with_key) {
    auto key = std::make_shared<model::AuthKey>();
    key->id = key->name = "key";
    key->user_path = "/team";
    key->tools = {"*"};
    key->counted = limits;
    if (scenario.targets[kProviders - 1].denied) {
      key->denied_models = {Cat(ProviderName(kProviders - 1), "/", ModelName(kProviders - 1))};
    }
    const crypto::Digest digest = crypto::Sha256Of(kApiKey);
    auto shard = std::make_shared<model::KeyShard>();
    (*shard)[digest] = {.sha256 = digest, .not_after_ms = 0, .key = std::move(key)};
    snapshot->key_shards[digest[0]] = std::move(shard);
  }
  return snapshot;
}

}  // namespace aurora::connsim
