#include "dataplane/proxy/explain/explain.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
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
#include "dataplane/limits/admission/budgets.h"
#include "dataplane/limits/admission/charges.h"
#include "dataplane/proxy/admission/admission.h"
#include "dataplane/proxy/admission/end_users.h"
#include "dataplane/proxy/admission/trial.h"
#include "dataplane/proxy/exchange/exchange.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/proxy/explain/targets.h"
#include "dataplane/proxy/explain/waits.h"
#include "dataplane/routing/mcp/servers.h"
#include "shared/http/decoder.h"

namespace aurora::explain {
namespace {

using dialect::Json;

constexpr std::string_view kSecret = "explain";  // works only in the snapshot of the trial
constexpr int64_t kBytesPerToken = 4;            // about, in English text

// Tells the trial whether the response is cached, and returns none, so that the request goes on.
class Peek final : public cache::Answers {
 public:
  Peek(cache::Answers& answers, admission::Trial& trial) : answers_(answers), trial_(trial) {}
  const cache::Rules& rules() const override { return answers_.rules(); }
  std::shared_ptr<const cache::Answer> Find(const cache::Key& key, Instant now, Duration age_max) override {
    trial_.is_cached = answers_.Find(key, now, age_max) != nullptr;
    return nullptr;
  }
  void Keep(const cache::Key&, std::shared_ptr<const cache::Answer>) override {}

 private:
  cache::Answers& answers_;
  admission::Trial& trial_;
};

// The same policy with one more secret for the key, because nobody knows its real ones.
std::shared_ptr<const model::Snapshot> WithSecret(const model::Snapshot& snapshot,
                                                  std::shared_ptr<const model::AuthKey> key) {
  auto out = std::make_shared<model::Snapshot>(snapshot);
  const model::SecretHash hash = crypto::Sha256Of(kSecret);
  auto shard = std::make_shared<model::KeyShard>();
  shard->emplace(hash, model::KeySecret{.sha256 = hash, .not_after_ms = 0, .key = std::move(key)});
  out->key_shards[hash[0]] = std::move(shard);
  return out;
}

// The trial names the person in a header, whichever way the key's real requests name theirs.
std::shared_ptr<const model::AuthKey> WithPersonHeader(const model::AuthKey& key) {
  auto out = std::make_shared<model::AuthKey>(key);
  out->owner_hash = 0;
  if (out->person_header.empty()) {
    out->person_header = "x-aurora-explained-person";
  }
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
void ReadAnswer(const exchange::Outbox& outbox, const model::UsageRecord& record, Explanation& out) {
  const std::string text = ClientText(outbox);
  const size_t head = text.find("\r\n\r\n");
  dialect::JsonTree tree;
  out.status = record.status;
  if (head == std::string::npos || !tree.Parse(std::string_view(text).substr(head + 4))) {
    out.result = "served by this node without a provider";
    return;
  }
  const Json error = tree.root()["error"] ? tree.root()["error"] : tree.root();
  if (const std::string_view message = error["message"].text(); !message.empty()) {
    const std::string_view code = error["code"].text();
    out.code = code.empty() ? error["type"].text() : code;
    if (record.outcome == model::Outcome::kRateLimited) {
      out.code = record.error_code.view();  // Some protocols have one error for all limits and budgets.
    }
    out.result = "rejected: ";
    dialect::AppendUnescaped(out.result, message);
  } else {
    out.result = "served by this node without a provider";
  }
}

// The header with which the client would name the person, after the end of the previous line.
std::string PersonLine(const model::AuthKey& key, const std::string& person) {
  return person.empty() ? "" : "\r\n" + key.person_header + ": " + person;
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
void Try(const exchange::Context& context, exchange::Exchange& trial, const model::AuthKey& key, const Asked& asked,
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
  trial.RequestHead(decoder.head(), outbox);
  trial.RequestBody(asked.body, outbox);
  trial.RequestEnd(outbox);
  out.findings = trial.Findings();
  const model::Catalog& catalog = *context.snapshot->catalog;
  if (const auto found = catalog.provider_by_name.find(trial.record().provider.view());
      found != catalog.provider_by_name.end()) {
    out.omitted_headers = OmittedHeaders(asked, key, catalog.providers[found->second]);
  }
  if (context.trial->is_cached && outbox.dial != nullptr) {
    out.result = "served from the response cache";
    out.status = 200;
  } else if (outbox.dial != nullptr) {
    out.result = context.trial->lost_first_target
                     ? "sent to " + outbox.dial->name + "/" + std::string(trial.record().model.view()) +
                           ", because the model budget of the first target is spent"
                     : "sent to provider " + outbox.dial->name;
    if (trial.held_body() != asked.body) {
      out.changed_body = trial.held_body();
    }
  } else if (outbox.ask != nullptr && outbox.ask->calls != nullptr && trial.running().phase != "ask") {
    const bool files = trial.running().phase == "fetch";
    out.result = "sent to provider " + std::string(trial.record().provider.view()) +
                 (files ? ", once the files that it names were fetched" : ", one request for each text");
  } else if (outbox.ask != nullptr && outbox.ask->server == nullptr) {
    out.result = "guardrails check it first, and decide what follows";
  } else if (outbox.ask != nullptr) {
    out.result = "a guardrail calls provider " + outbox.ask->server->name + " first, and its response decides";
  } else {
    ReadAnswer(outbox, trial.record(), out);
  }
}

// Who would serve a request. `provider` "": nobody.
struct Served {
  std::string_view provider;
  std::string_view model;
};

// Lists the limits that count the request at `served`, and the model budgets that have kept it from other targets.
// Whether one of them rejects it is the trial's result.
void ListLimits(const exchange::Context& context, const model::AuthKey& key, const Served& served,
                std::string_view person_path, bool budgets, Explanation& out) {
  admission::Reservation reservation;
  if (!context.snapshot->counts ||
      !reservation.Open(*context.charges, *context.snapshot, key, budgets, {person_path})) {
    return;
  }

  for (const model::CountedLimit* const limit : reservation.hold().limits) {
    const auto is_spent_on = [&](const admission::Trial::Target& target) {
      const std::string& provider = context.snapshot->catalog->providers[target.candidate.provider].name;
      return target.removal == admission::Removal::kSpentBudget && charges::CountsModel(*limit, provider, target.model);
    };
    if (charges::CountsModel(*limit, served.provider, served.model) ||
        std::ranges::any_of(context.trial->targets, is_spent_on)) {
      const std::string budget(limit->model_budget());
      out.limits.push_back({.scope = limit->Scope() + (budget.empty() ? "" : ", budget " + budget),
                            .unit = UnitName(limit->unit),
                            .window = model::NameOfWindow(limit->window),
                            .max = limit->max,
                            .left = context.charges->Left(*limit)});
    }
  }
}

// What the request's first target brings with it: guardrails and a price. False: its workflow switches budgets off.
bool AddRules(const exchange::Context& context, const Served& served, std::string_view person_path, size_t prompt_bytes,
              Explanation& out) {
  constexpr auto kSources =
      std::to_array<std::string_view>({"", "stored", "provider", "catalog", "", "client", "estimate", "self_hosted"});
  const model::Catalog& catalog = *context.snapshot->catalog;
  const auto& [provider, model] = served;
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

admission::Rejected PrecheckToolCall(const exchange::Context& context, admission::Admission& caller,
                                     const Served& served, std::string_view person_path, bool budgets) {
  if (!caller.has_limits()) {
    return std::nullopt;
  }

  model::UsageRecord record;
  record.user_path = caller.key().user_path;
  record.model = served.model;
  record.started_unix_us = context.unix_us;
  caller.ResumePerson(person_path, record);
  admission::Reservation reservation;
  return caller.Precheck(admission::DemandOfToolCall(caller.catalog(), served.provider, record, budgets), reservation,
                         record);
}

// No server is asked, so it is not known whether it has the tool.
void ExplainToolCall(const exchange::Context& context, const model::AuthKey& key, const Asked& asked,
                     std::string_view person_path, Explanation& out) {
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
  admission::Admission caller(context);
  if (const admission::Rejected rejected = caller.AuthenticateReplayed(crypto::Sha256Of(kSecret))) {
    reject(rejected->error.status, rejected->error.code, std::string(rejected->error.message));
  } else if (message["method"].text() != "tools/call") {
    reject(400, "invalid_value", "only a message with the method tools/call can be explained");
  } else if (server == nullptr) {
    reject(404, "mcp_server_not_found", "no enabled MCP server has this name; on /mcp a tool is called SERVER__TOOL");
  } else if (!mcp::IsGranted({key, person_path.empty() ? std::string_view(key.user_path) : person_path}, *server,
                             found.tool)) {
    reject(403, "tool_not_allowed", "neither the key's tools nor a grant of " + server->name + " covers this tool");
  } else if (server->pinned && !server->pins.contains(found.tool)) {
    reject(403, "tool_not_allowed", "the tool has no pin; approve it with aurora-ctl mcp-servers approve");
  } else if (!server->problem.empty()) {
    reject(502, "mcp_server_error", "MCP server " + server->name + " " + server->problem);
  } else {
    out.result = "sent to MCP server " + server->name + (server->pinned ? ", if the tool still matches its pin" : "");
    const Served served{server->address.name, found.tool};
    const bool budgets = AddRules(context, served, person_path, 0, out);
    ListLimits(context, key, served, person_path, budgets, out);
    if (const admission::Rejected over = PrecheckToolCall(context, caller, served, person_path, budgets)) {
      reject(over->error.status, over->error.code, std::string(over->error.message));
    }
  }
}

// Lists the targets of a request whose model has selected them, as the trial has found them.
void ListTargets(const exchange::Context& loop, const routing::Question& question, const routing::Route& route,
                 const admission::Trial& trial, size_t body_bytes, Explanation& out) {
  if (route.alias != nullptr) {
    out.alias = route.alias->stored().name;
    out.alias_rule = route.alias->stored().condition.text;
  }

  // The trial may have used up a probe in its copy of the health, so this reads the loop's.
  out.targets = TargetsOf(*loop.snapshot->catalog, question, route, *loop.health, trial);
  for (uint32_t i = 0; i < route.count; ++i) {
    out.targets[i].reason += WaitAt(loop, question, route.candidates[i], body_bytes);
  }
}

// `loop` is the real context, and `context` that of the trial.
void ExplainRequest(const exchange::Context& loop, exchange::Context& context, const routes::RouteInfo* endpoint,
                    const Asked& asked, std::string_view person_path, Explanation& out) {
  const model::AuthKey& key = *context.snapshot->FindKey(crypto::Sha256Of(kSecret))->key;
  admission::Trial& trial = *context.trial;
  exchange::Exchange request(context);
  Try(context, request, key, asked, out);

  const routing::Route& route = request.route();
  const bool by_model = endpoint != nullptr && endpoint->handling == heads::Handling::kRelay && !trial.model.empty();
  if (by_model) {
    // The workflow of the first target may have removed others after the trial's last note.
    trial.NoteRemoved(route, admission::Removal::kNoFallback);
    const routing::Question question{.asked = trial.model,
                                     .endpoint = endpoint,
                                     .key = &key,
                                     .now = context.now,
                                     .requester = route.requester,
                                     .unix_us = context.unix_us,
                                     .stream = request.record().stream};
    ListTargets(loop, question, route, trial, asked.body.size(), out);
  }

  Served served{request.record().provider.view(), request.record().model.view()};
  bool budgets = true;
  if (by_model && route.count > 0) {
    served = {out.targets.front().provider, out.targets.front().model};
    budgets = AddRules(context, served, person_path, asked.body.size(), out);
  }
  ListLimits(context, key, served, person_path, trial.with_budgets.value_or(budgets), out);
}

// A trial takes no lease, limit, quota, memory or worker from real requests.
exchange::Context WithoutSideEffects(exchange::Context context, admission::Trial& trial) {
  context.trial = &trial;
  context.gate = nullptr;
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

// Returns the user path of the person, which is "" if there is none. Absent: the person is blocked.
std::optional<std::string> JudgePerson(const exchange::Context& loop, const model::AuthKey& key,
                                       const std::string& person, Explanation& out) {
  const std::string segment = person.empty() ? key.owner : model::PersonSegment(person);
  const auto session = signin::Session::WithoutSignIn(signin::StableHash(segment));
  if (const admission::Rejected blocked = admission::CheckPerson(*loop.snapshot, session, key.user_path)) {
    out.result = "rejected: the person is blocked";
    out.status = blocked->error.status;
    out.code = blocked->error.code;
    return std::nullopt;
  }
  return model::PersonPath(key.user_path, segment);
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
  admission::Trial trial;
  exchange::Context context = WithoutSideEffects(loop, trial);
  context.arena = &arena;
  context.buffers = &buffers;
  context.health = &health;
  context.snapshot = WithSecret(*loop.snapshot, asked.person.empty() ? key : WithPersonHeader(*key));
  const std::unique_ptr<Peek> peek = loop.cache == nullptr ? nullptr : std::make_unique<Peek>(*loop.cache, trial);
  context.cache = peek.get();

  const heads::Match match = heads::FindEndpoint(std::string_view(asked.path).substr(0, asked.path.find('?')), arena);
  dialect::JsonTree tree;
  (void)tree.Parse(asked.body);  // else its root is null
  out.model = match.model.empty() ? tree.root()["model"].text() : match.model;
  const bool from_body = asked.person.empty() && key->person_from_body;
  const std::optional<std::string> person_path =
      JudgePerson(loop, *key, from_body ? PersonInBody(tree.root(), match.endpoint) : asked.person, out);
  if (!person_path.has_value()) {
    return out;
  }

  if (asked.path == "/mcp" || asked.path.starts_with("/mcp/")) {
    ExplainToolCall(context, *key, asked, *person_path, out);
  } else {
    ExplainRequest(loop, context, match.endpoint, asked, *person_path, out);
  }
  return out;
}

}  // namespace aurora::explain
