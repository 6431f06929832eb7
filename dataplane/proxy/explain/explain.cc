#include "dataplane/proxy/explain/explain.h"

#include <array>
#include <memory>
#include <utility>

#include "dataplane/base/json/json.h"
#include "dataplane/base/json/json_writer.h"
#include "dataplane/base/memory/arena.h"
#include "dataplane/base/memory/buffer_pool.h"
#include "dataplane/base/types/charge.h"
#include "dataplane/base/types/facts.h"
#include "dataplane/base/types/person.h"
#include "dataplane/cache/answers.h"
#include "dataplane/guardrails/engine/applied.h"
#include "dataplane/guardrails/engine/policy.h"
#include "dataplane/http/headers/allow_list.h"
#include "dataplane/http/headers/endpoints.h"
#include "dataplane/http/headers/forwarded.h"
#include "dataplane/http/payload/token_estimate.h"
#include "dataplane/limits/admission/budgets.h"
#include "dataplane/limits/admission/charges.h"
#include "dataplane/limits/admission/words.h"
#include "dataplane/proxy/admission/admission.h"
#include "dataplane/proxy/admission/end_users.h"
#include "dataplane/proxy/exchange/exchange.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/proxy/explain/targets.h"
#include "dataplane/proxy/explain/waits.h"
#include "dataplane/routing/mcp/servers.h"
#include "dataplane/routing/router/orders.h"
#include "shared/http/decoder.h"

namespace aurora::explain {
namespace {

using dialect::Json;

constexpr std::string_view kSecret = "explain";  // works only in the snapshot of the trial
constexpr int64_t kBytesPerToken = 4;            // about, in English text

// Says whether the cache has an answer, and gives none, so that the request goes on.
class Peek final : public cache::Answers {
 public:
  explicit Peek(cache::Answers& answers) : answers_(answers) {}
  const cache::Rules& rules() const override { return answers_.rules(); }
  std::shared_ptr<const cache::Answer> Find(const cache::Key& key, Instant now, Duration age_max) override {
    found_ = answers_.Find(key, now, age_max) != nullptr;
    return nullptr;
  }
  void Keep(const cache::Key&, std::shared_ptr<const cache::Answer>) override {}
  bool found() const { return found_; }

 private:
  cache::Answers& answers_;
  bool found_ = false;
};

// The same policy with one more secret for the key, because nobody knows its real ones.
std::shared_ptr<const model::Snapshot> WithSecret(const model::Snapshot& snapshot,
                                                  std::shared_ptr<const model::AuthKey> key) {
  auto out = std::make_shared<model::Snapshot>(snapshot);
  out->counts = false;
  const model::SecretHash hash = crypto::Sha256Of(kSecret);
  auto shard = std::make_shared<model::KeyShard>();
  shard->emplace(hash, model::KeySecret{.sha256 = hash, .not_after_ms = 0, .key = std::move(key)});
  out->key_shards[hash[0]] = std::move(shard);
  return out;
}

std::string ClientText(const exchange::Outbox& outbox) {
  std::string text;
  for (size_t i = 0; i < outbox.client.count(); ++i) {
    text += outbox.client[i];
  }
  return text;
}

// Reads what this node would answer itself.
void ReadAnswer(const exchange::Outbox& outbox, int status, Explanation& out) {
  const std::string text = ClientText(outbox);
  const size_t head = text.find("\r\n\r\n");
  dialect::JsonTree tree;
  out.status = status;
  if (head == std::string::npos || !tree.Parse(std::string_view(text).substr(head + 4))) {
    out.result = "served by this node without a provider";
    return;
  }
  const Json error = tree.root()["error"] ? tree.root()["error"] : tree.root();
  if (const std::string_view message = error["message"].text(); !message.empty()) {
    const std::string_view code = error["code"].text();
    out.code = code.empty() ? error["type"].text() : code;
    out.result = "rejected: ";
    dialect::AppendUnescaped(out.result, message);
  } else {
    out.result = "served by this node without a provider";
  }
}

// The header with which the client would name the person, after the end of the previous line.
std::string PersonLine(const model::AuthKey& key, const std::string& person) {
  return key.person_header.empty() || person.empty() ? "" : "\r\n" + key.person_header + ": " + person;
}

std::vector<std::string> OmittedHeaders(const Asked& asked, const model::AuthKey& key,
                                        const model::Provider& provider) {
  std::vector<std::string> omitted;
  for (const std::string& name : asked.headers) {
    const http::Header header{.name = name, .value = "", .id = http::ClassifyHeader(name)};
    const bool goes_with_credential = provider.client_credential && heads::GoesWithOwnCredential(header);
    if (!goes_with_credential &&
        !(heads::ToProvider(header, key.person_header) && heads::IsAllowedAt(provider, name))) {
      omitted.push_back(name);
    }
  }
  return omitted;
}

// Serves the request up to the point where it would leave this node.
void Try(exchange::Context& context, const Peek* peek, const model::AuthKey& key, const Asked& asked,
         Explanation& out) {
  constexpr size_t kPadding = 64;  // what the decoder may read behind the head
  std::string head = "POST " + asked.path + " HTTP/1.1\r\nHost: explain\r\nAuthorization: Bearer " +
                     std::string(kSecret) + PersonLine(key, asked.person) +
                     "\r\nContent-Type: application/json\r\nContent-Length: " + std::to_string(asked.body.size()) +
                     "\r\n\r\n";
  std::string_view in(head.append(kPadding, ' '));
  in.remove_suffix(kPadding);
  const http::Limits limits;
  http::HeadScratch scratch;
  http::Decoder decoder(http::Decoder::Kind::kRequest, limits, &scratch);
  if (decoder.Next(in) != http::Decoder::Event::kHead) {
    out.status = decoder.error().status;
    out.code = decoder.error().reason;
    out.result = "rejected: the path is malformed";
    return;
  }
  exchange::Outbox outbox;
  exchange::Exchange trial(context);
  trial.RequestHead(decoder.head(), outbox);
  trial.RequestBody(asked.body, outbox);
  trial.RequestEnd(outbox);
  out.findings = trial.Findings();
  const model::Catalog& catalog = *context.snapshot->catalog;
  if (const auto found = catalog.provider_by_name.find(trial.record().provider.view());
      found != catalog.provider_by_name.end()) {
    out.omitted_headers = OmittedHeaders(asked, key, catalog.providers[found->second]);
  }
  if (peek != nullptr && peek->found() && outbox.dial != nullptr) {
    out.result = "served from the response cache";
    out.status = 200;
  } else if (outbox.dial != nullptr) {
    out.result = "sent to provider " + outbox.dial->name;
    if (trial.held_body() != asked.body) {
      out.changed_body = trial.held_body();
    }
  } else if (outbox.ask != nullptr && outbox.ask->calls != nullptr && trial.running().phase != exchange::Phase::kAsk) {
    const bool files = trial.running().phase == exchange::Phase::kFetch;
    out.result = "sent to provider " + std::string(trial.record().provider.view()) +
                 (files ? ", once the files that it names were fetched" : ", one request for each text");
  } else if (outbox.ask != nullptr && outbox.ask->server == nullptr) {
    out.result = "guardrails check it first, and decide what follows";
  } else if (outbox.ask != nullptr) {
    out.result = "a guardrail calls provider " + outbox.ask->server->name + " first, and its response decides";
  } else {
    ReadAnswer(outbox, trial.record().status, out);
  }
}

// What the other rules say of the request.
struct Judged {
  bool budgets = true;  // false: the workflow switches them off
  bool cached = false;  // the answer is in the cache
  size_t body_size = 0;
  std::string person = {};  // the user path
};

// Who would serve a request. `provider` "": nobody.
struct Served {
  std::string_view provider;
  std::string_view model;
  uint32_t slot = 0;
};

Served ServedBy(const model::Catalog& catalog, const routing::Candidate& first, std::string_view asked) {
  return {catalog.providers[first.provider].name, routing::ModelName(catalog, first, asked),
          first.model == routing::kNoModel ? 0 : catalog.models[first.model].slot};
}

// The limits that cover the request, and whether one of them refuses it. The trial itself is not counted, because what
// it took would be missing for a moment. True: a model budget rejects it.
bool JudgeLimits(const exchange::Context& loop, const model::AuthKey& key, const Served& served, const Judged& judged,
                 Explanation& out) {
  charges::Hold* const hold = loop.charges == nullptr || !loop.snapshot->counts
                                  ? nullptr
                                  : loop.charges->Begin(*loop.snapshot, key, judged.budgets, {judged.person});
  if (hold == nullptr) {
    return false;
  }
  const model::Catalog& catalog = *loop.snapshot->catalog;
  const auto& [provider, model, slot] = served;
  const model::Price* const price = provider.empty() ? nullptr
                                                     : model::PriceOf(catalog, model::FactsOf(catalog, provider, model),
                                                                      provider, model, loop.unix_us / 1'000'000);
  const bool free = judged.cached || (provider.starts_with(mcp::kProviderPrefix) && price == nullptr);
  loop.charges->Estimate(*hold, key, slot, judged.body_size, !free, price);
  for (size_t i = 0; i < hold->limits.size(); ++i) {
    const model::CountedLimit* const limit = hold->limits[i];
    if (!charges::CountsModel(*limit, provider, model)) {
      hold->bookings[i].units = 0;
      continue;
    }
    const std::string budget(limit->model_budget());
    out.limits.push_back({.scope = limit->Scope() + (budget.empty() ? "" : ", budget " + budget),
                          .unit = UnitName(limit->unit),
                          .window = model::NameOfWindow(limit->window),
                          .max = limit->max,
                          .left = loop.charges->Left(*limit)});
  }
  const charges::Refusal refusal = loop.charges->Foresee(*hold);
  const bool admitted = out.status == 0 || judged.cached;  // by all other rules
  if (refusal.limit != nullptr && admitted) {
    const charges::RefusalText text = charges::TextOf(refusal);
    out.status = 429;
    out.code = text.code;
    out.result = "rejected: " + std::string(text.message);
  }
  const bool by_model = refusal.limit != nullptr && admitted && !refusal.limit->model_budget().empty();
  loop.charges->Cancel(hold);
  return by_model;
}

// A model budget has rejected the first target, so an alias goes on to the next.
void JudgeTargets(const exchange::Context& loop, const model::AuthKey& key, const routing::Route& route,
                  const Judged& judged, Explanation& out) {
  for (uint32_t i = 1; i < route.count && route.RoleAt(i) == model::TargetRole::kRegular; ++i) {
    const Served next = ServedBy(*loop.snapshot->catalog, route.candidates[i], out.model);
    Explanation trial;
    JudgeLimits(loop, key, next, judged, trial);
    if (trial.status == 0) {
      out.status = 0;
      out.code = {};
      out.result = "sent to " + std::string(next.provider) + "/" + std::string(next.model) +
                   ", because the model budget of the first target is spent";
      return;
    }
  }
}

// What the request's first target brings with it: guardrails and a price. False: its workflow switches budgets off.
bool AddRules(const exchange::Context& context, const Served& served, std::string_view person_path, size_t prompt_bytes,
              Explanation& out) {
  constexpr auto kSources =
      std::to_array<std::string_view>({"", "stored", "provider", "catalog", "", "client", "estimate", "self_hosted"});
  const model::Catalog& catalog = *context.snapshot->catalog;
  const auto& [provider, model, slot] = served;
  const guard::Choice choice =
      catalog.guards == nullptr ? guard::Choice() : catalog.guards->Find(out.user_path, provider, model, person_path);
  out.workflow = choice.workflow == nullptr ? "" : guard::ScopeOf(*choice.workflow);
  for (const guard::GuardrailPtr& guardrail : guard::AppliedGuardrails(choice.plan)) {
    out.guardrails.push_back(guardrail->name);
  }
  model::TokenCounts tokens;
  tokens.input = static_cast<int64_t>(prompt_bytes) / kBytesPerToken;
  const model::Charge charge = model::ChargeOf(
      catalog, model::FactsOf(catalog, provider, model),
      {.provider = provider, .model = model, .began_s = context.unix_us / 1'000'000, .tokens = &tokens});
  out.cost_source = kSources[static_cast<size_t>(charge.source)];
  out.input_tokens = tokens.input;
  out.input_nano_usd = charge.nano_usd;
  return choice.workflow == nullptr || choice.workflow->budget;
}

// No server is asked, so it is not known whether it has the tool.
void ExplainToolCall(const exchange::Context& loop, const exchange::Context& context, const model::AuthKey& key,
                     const Asked& asked, Judged judged, Explanation& out) {
  dialect::JsonTree tree;
  (void)tree.Parse(asked.body);  // else its root is null
  const Json message = tree.root();
  const mcp::Servers* const servers = context.snapshot->catalog->mcp.get();
  const std::string_view named = std::string_view(asked.path).substr(std::min<size_t>(asked.path.size(), 5));
  out.model.clear();
  dialect::AppendUnescaped(out.model, message["params"]["name"].text());
  const mcp::MergedTool found = servers == nullptr ? mcp::MergedTool()
                                : named.empty()    ? servers->FindMerged(out.model)
                                                   : mcp::MergedTool{servers->Find(named), out.model};
  const auto reject = [&out](int status, std::string_view code, const std::string& why) {
    out.status = status;
    out.code = code;
    out.result = "rejected: " + why;
  };
  const mcp::Server* const server = found.server;
  if (const admission::Rejected rejected =
          admission::CheckKey(context.snapshot.get(), crypto::Sha256Of(kSecret), context.unix_us)) {
    reject(rejected->error.status, rejected->error.code, std::string(rejected->error.message));
  } else if (message["method"].text() != "tools/call") {
    reject(400, "invalid_value", "only a message with the method tools/call can be explained");
  } else if (server == nullptr) {
    reject(404, "mcp_server_not_found", "no enabled MCP server has this name; on /mcp a tool is called SERVER__TOOL");
  } else if (!mcp::IsGranted({key, judged.person.empty() ? key.user_path : judged.person}, *server, found.tool)) {
    reject(403, "tool_not_allowed", "neither the key's tools nor a grant of " + server->name + " covers this tool");
  } else if (server->pinned && !server->pins.contains(found.tool)) {
    reject(403, "tool_not_allowed", "the tool has no pin; approve it with aurora-ctl mcp-servers approve");
  } else if (!server->problem.empty()) {
    reject(502, "mcp_server_error", "MCP server " + server->name + " " + server->problem);
  } else {
    out.result = "sent to MCP server " + server->name + (server->pinned ? ", if the tool still matches its pin" : "");
    const Served served{server->address.name, found.tool};
    judged.budgets = AddRules(context, served, judged.person, 0, out);
    JudgeLimits(loop, key, served, judged, out);
  }
}

void NameAlias(const routing::Route& route, Explanation& out) {
  if (route.alias != nullptr) {
    out.alias = route.alias->stored().name;
    out.alias_rule = route.alias->stored().condition.text;
  }
}

void ObeyFallbackSwitch(const model::Catalog& catalog, const routing::Question& question, const health::Health& health,
                        routing::Route& route) {
  const auto falls_back = [&](std::string_view provider, std::string_view model) {
    const guard::Workflow* const workflow = catalog.guards->Find(question.key->user_path, provider, model).workflow;
    return workflow == nullptr || workflow->fallback;
  };
  if (catalog.guards != nullptr && route.count > 0) {
    routing::DropLaterOrders(catalog, question, health, falls_back, route);
  }
}

// A trial takes no lease, limit, quota, memory or worker from real requests.
exchange::Context WithoutSideEffects(exchange::Context context) {
  context.gate = nullptr;
  context.charges = nullptr;
  context.capacity = nullptr;
  context.pools = nullptr;
  context.bodies = nullptr;
  context.options.offloads = false;
  return context;
}

// Returns "" if the body names nobody.
std::string PersonInBody(dialect::Json body, const routes::RouteInfo* route) {
  std::string user;
  dialect::AppendUnescaped(user, body["user"].text());
  const std::vector<std::string> names = admission::EndUsersOf(
      {.user = user, .json = body.raw(), .dialect = route == nullptr ? model::Dialect::kOpenAi : route->dialect});
  return names.empty() ? "" : names.front();
}

// Returns false if the person is blocked.
bool JudgePerson(const exchange::Context& loop, const model::AuthKey& key, const std::string& person, Judged& judged,
                 Explanation& out) {
  const std::string segment = person.empty() ? key.owner : model::PersonSegment(person);
  judged.person = model::PersonPath(key.user_path, segment);

  const auto session = signin::Session::WithoutSignIn(signin::StableHash(segment));
  if (const admission::Rejected blocked = admission::CheckPerson(*loop.snapshot, session, key.user_path)) {
    out.result = "rejected: the person is blocked";
    out.status = blocked->error.status;
    out.code = blocked->error.code;
    return false;
  }
  return true;
}

routing::RequestTraits TraitsOf(const model::AuthKey& key, const Judged& judged) {
  return {judged.person.empty() ? std::string_view(key.user_path) : std::string_view(judged.person), key.tags.all(),
          static_cast<int64_t>(judged.body_size / llm::kQuartersPerToken)};
}

}  // namespace

std::shared_ptr<const model::AuthKey> FindKey(const model::Snapshot& snapshot, std::string_view wanted) {
  std::shared_ptr<const model::AuthKey> named;
  bool several = false;
  for (const auto& shard : snapshot.key_shards) {
    if (shard == nullptr) {
      continue;
    }
    for (const auto& [hash, secret] : *shard) {
      if (secret.key != nullptr && secret.key->id == wanted) {
        return secret.key;
      }
      if (secret.key != nullptr && secret.key->name == wanted) {
        several = several || (named != nullptr && named->id != secret.key->id);
        named = secret.key;
      }
    }
  }
  return several ? nullptr : named;
}

std::string_view UnitName(model::LimitUnit unit) {
  constexpr std::array<std::string_view, 4> kUnits = {"requests", "tokens", "micro_usd", "running"};
  return kUnits[static_cast<size_t>(unit)];
}

Explanation Explain(const exchange::Context& loop, const Asked& asked) {
  Explanation out;
  if (loop.snapshot == nullptr || loop.snapshot->catalog == nullptr) {
    out.result = "rejected: this node has no policy yet";
    out.status = 503;
    return out;
  }
  const std::shared_ptr<const model::AuthKey> key = FindKey(*loop.snapshot, asked.key);
  if (key == nullptr) {
    out.code = kNoKey;
    return out;
  }
  out.auth_key_id = key->id;
  out.auth_key_name = key->name;
  out.user_path = key->user_path;
  // Copies, so that the loop does not notice.
  memory::Arena arena;
  memory::BufferPool buffers;
  health::Health health = *loop.health;
  exchange::Context context = WithoutSideEffects(loop);
  context.arena = &arena;
  context.buffers = &buffers;
  context.health = &health;
  context.snapshot = WithSecret(*loop.snapshot, key);
  const std::unique_ptr<Peek> peek = loop.cache == nullptr ? nullptr : std::make_unique<Peek>(*loop.cache);
  context.cache = peek.get();
  const model::Catalog& catalog = *context.snapshot->catalog;
  const heads::Match match = heads::FindEndpoint(std::string_view(asked.path).substr(0, asked.path.find('?')), arena);
  dialect::JsonTree tree;
  (void)tree.Parse(asked.body);  // else its root is null
  out.model = match.model.empty() ? tree.root()["model"].text() : match.model;
  Judged judged;
  const bool from_body = asked.person.empty() && key->person_from_body;
  if (!JudgePerson(loop, *key, from_body ? PersonInBody(tree.root(), match.endpoint) : asked.person, judged, out)) {
    return out;
  }
  if (asked.path == "/mcp" || asked.path.starts_with("/mcp/")) {
    ExplainToolCall(loop, context, *key, asked, judged, out);
    return out;
  }
  judged.body_size = llm::PromptQuarters(asked.body);
  routing::Route route;
  routing::Expansion expanded;
  Served served;
  if (match.endpoint != nullptr && match.endpoint->handling == heads::Handling::kRelay && !out.model.empty()) {
    routing::Question question{out.model, match.endpoint, key.get(), context.now};
    question.unix_us = context.unix_us;
    question.stream = tree.root()["stream"].is_true() || asked.path.find("stream") != std::string::npos;
    const routing::RequestTraits traits = TraitsOf(*key, judged);
    question.traits = &traits;
    health::Health drawn = health;  // targets of one order are drawn at random: the trial draws the same ones
    expanded = routing::ResolveInAnyCase(catalog, question, drawn, route);
    NameAlias(route, out);
    const routing::Route all_orders = route;
    ObeyFallbackSwitch(catalog, question, health, route);
    out.targets = TargetsOf(catalog, question, route, health, all_orders);
    for (uint32_t i = 0; i < route.count; ++i) {
      out.targets[i].reason += WaitAt(loop, question, route.candidates[i], asked.body.size());
    }
    if (route.count > 0) {
      served = ServedBy(catalog, route.candidates[0], out.model);
      judged.budgets = AddRules(context, served, judged.person, asked.body.size(), out);
    }
  }
  Try(context, peek.get(), *key, asked, out);
  judged.cached = peek != nullptr && peek->found();
  if (JudgeLimits(loop, *key, served, judged, out)) {
    JudgeTargets(loop, *key, route, judged, out);
  }
  return out;
}

}  // namespace aurora::explain
