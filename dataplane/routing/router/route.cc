#include "dataplane/routing/router/route.h"

#include <algorithm>

#include "dataplane/base/types/aliases.h"
#include "dataplane/base/types/charge.h"
#include "dataplane/base/types/unlisted.h"
#include "dataplane/routing/auth/access.h"
#include "dataplane/routing/health/affinity.h"
#include "dataplane/routing/health/ids.h"
#include "dataplane/routing/health/target_view.h"
#include "dataplane/translate/media/media.h"
#include "dataplane/translate/protocols/table.h"
#include "shared/base/tags.h"
#include "shared/provider/types.h"

namespace aurora::routing {
namespace {

constexpr size_t kTargetsMax = 32;  // the largest number of targets that controlplane/policy/kinds allows in an alias

class Resolver {
 public:
  Resolver(const model::Catalog& catalog, const Question& question, const health::Health& health, Route& out)
      : catalog_(catalog), question_(question), health_(health), out_(out) {}

  // The candidates that are added from now on are sorted by the strategy among themselves.
  void BeginGroup(model::Strategy strategy) {
    strategy_ = strategy;
    group_ = out_.count;
  }

  // At most this many candidates are kept.
  void set_room(uint32_t room) { room_ = room; }

  // Adds the candidates for `name`. It is question.asked, or the name that the alias's target with index `target`
  // contains.
  void Name(std::string_view name, uint32_t target) {
    const auto bare = catalog_.models_by_name.find(name);
    if (bare != catalog_.models_by_name.end()) {
      Bare(bare->second, target);
    }
    const auto qualified = catalog_.model_by_qualified_name.find(name);
    if (qualified != catalog_.model_by_qualified_name.end()) {
      Registered(qualified->second, target);
      return;
    }
    Unlisted(name, target);
  }

  // The models of several providers that have one name. Providers that need no translation come first.
  void Bare(const std::vector<uint32_t>& models, uint32_t target) {
    if (models.size() == 1) {
      Registered(models.front(), target);
      return;
    }
    for (const bool relays : {true, false}) {
      for (const uint32_t index : models) {
        const uint32_t provider = catalog_.models[index].provider_index;
        if (provider < catalog_.providers.size() &&
            Relays(catalog_.providers[provider], *question_.endpoint) == relays) {
          Registered(index, target);
        }
      }
    }
  }

  // Why there is no candidate.
  RouteError error() const {
    return unsupported_ ? RouteError::kUnsupported : forbidden_ ? RouteError::kForbidden : RouteError::kNotFound;
  }

 private:
  void Registered(uint32_t index, uint32_t target) {
    const model::Model& model = catalog_.models[index];
    if (!model.enabled || model.provider_index >= catalog_.providers.size()) {
      return;
    }
    Add({model.provider_index, index, target}, model.id);
  }

  // "provider/model" for a provider whose models are not known. The provider decides whether the name is valid.
  void Unlisted(std::string_view name, uint32_t target) {
    const size_t slash = name.find('/');
    if (slash == std::string_view::npos || slash + 1 == name.size()) {
      return;
    }
    const auto provider = catalog_.provider_by_name.find(name.substr(0, slash));
    if (provider == catalog_.provider_by_name.end()) {
      return;
    }
    const std::string_view model = name.substr(slash + 1);
    const auto& listed = catalog_.providers[provider->second].models;
    if (!listed.empty() && std::find(listed.begin(), listed.end(), model) == listed.end()) {
      return;
    }
    Candidate candidate(provider->second, kNoModel, target);
    candidate.name_begin = static_cast<uint8_t>(slash + 1);  // The name of a provider has at most 128 bytes.
    candidate.named = target == kNoTarget ? nullptr : &out_.alias->targets[target].model;
    Add(candidate, model);
  }

  void Add(const Candidate& candidate, std::string_view model) {
    const model::Provider& provider = catalog_.providers[candidate.provider];
    const bool from_alias = candidate.target != kNoTarget;
    const policy::Target target{provider.name, model, from_alias ? question_.asked : std::string_view()};
    if (question_.key != nullptr && !policy::MayUse(*question_.key, catalog_, target)) {
      forbidden_ = true;
      return;
    }
    if (!Serves(provider, *question_.endpoint)) {
      out_.blocking_provider = candidate.provider;
      unsupported_ = true;
      return;
    }
    for (uint32_t i = 0; i < out_.count; ++i) {
      const Candidate& other = out_.candidates[i];
      if (other.provider == candidate.provider && other.model == candidate.model &&
          (candidate.model != kNoModel || UpstreamName(catalog_, other, question_.asked) == model) &&
          SameUse(other, candidate)) {
        return;
      }
    }
    if (strategy_ != model::Strategy::kWeighted) [[unlikely]] {
      Insert(candidate, RankOf(candidate, model));
    } else if (out_.count < room_) {
      out_.candidates[out_.count++] = candidate;
    }
  }

  // An alias may name one model twice, with other defaults or for another class of failure.
  bool SameUse(const Candidate& a, const Candidate& b) const {
    if (out_.alias == nullptr) {
      return true;
    }
    const model::AliasTarget& one = out_.alias->targets[a.target];
    const model::AliasTarget& other = out_.alias->targets[b.target];
    return one.role == other.role && one.defaults == other.defaults;
  }

  int64_t RankOf(const Candidate& candidate, std::string_view model) const {
    const model::Model* known = candidate.model == kNoModel ? nullptr : &catalog_.models[candidate.model];
    if (strategy_ == model::Strategy::kLatency) {
      const model::Slot slot =
          known == nullptr ? model::UnlistedSlot(catalog_, candidate.provider, model) : known->slot;
      return health_.latencies().Rank(slot, question_.stream, question_.now);
    }
    const model::Provider& provider = catalog_.providers[candidate.provider];
    const model::Facts* facts = known == nullptr ? nullptr : known->facts.get();
    const int64_t unix_s = question_.unix_us / 1'000'000;
    return model::TypicalCost(model::PriceOf(catalog_, facts, provider.name, model, unix_s), provider);
  }

  // Behind those of the group that have the same rank. If there is no room, the last one goes.
  void Insert(const Candidate& candidate, int64_t rank) {
    uint32_t at = out_.count;
    while (at > group_ && ranks_[at - 1] > rank) {
      --at;
    }
    if (at == room_) {
      return;
    }
    out_.count = std::min<uint32_t>(out_.count + 1, room_);
    for (uint32_t i = out_.count - 1; i > at; --i) {
      out_.candidates[i] = out_.candidates[i - 1];
      ranks_[i] = ranks_[i - 1];
    }
    out_.candidates[at] = candidate;
    ranks_[at] = rank;
  }

  const model::Catalog& catalog_;
  const Question& question_;
  const health::Health& health_;
  Route& out_;
  model::Strategy strategy_ = model::Strategy::kWeighted;
  uint32_t room_ = kCandidatesMax;
  uint32_t group_ = 0;                         // index of the group's first candidate
  std::array<int64_t, kCandidatesMax> ranks_;  // of the group's candidates, ascending
  bool forbidden_ = false;
  bool unsupported_ = false;
};

// The targets order[begin] to order[end - 1], those nearest to the conversation first.
void SortByConversation(const model::Alias& alias, uint64_t conversation, uint8_t* begin, uint8_t* end) {
  std::array<double, kTargetsMax> distances;
  for (const uint8_t* at = begin; at != end; ++at) {
    distances[*at] = health::DistanceOf(conversation, alias.targets[*at].model, alias.targets[*at].weight);
  }
  std::sort(begin, end, [&distances](uint8_t a, uint8_t b) { return distances[a] < distances[b]; });
}

// Draws order[begin] to order[end - 1] at random by weight, each once.
void Draw(const model::Alias& alias, Rng& rng, uint8_t* begin, uint8_t* end) {
  const auto weight = [&alias](uint8_t target) { return std::max<uint32_t>(alias.targets[target].weight, 1); };
  for (uint8_t* at = begin; end - at > 1; ++at) {
    uint64_t total = 0;
    for (const uint8_t* each = at; each != end; ++each) {
      total += weight(*each);
    }
    uint64_t pick = rng.Below(total);
    uint8_t* drawn = at;
    while (pick >= weight(*drawn)) {
      pick -= weight(*drawn);
      ++drawn;
    }
    std::swap(*at, *drawn);
  }
}

size_t RegularTargets(const model::Alias& alias) {
  size_t count = alias.targets.size();
  while (count > 0 && alias.targets[count - 1].role != model::TargetRole::kRegular) {
    --count;
  }
  return count;
}

void ResolveAlias(const model::Alias& alias, const health::Requester& requester, health::Health& health,
                  Resolver& resolver) {
  // health::Placements chooses for such a conversation.
  const bool placed = alias.strategy == model::Strategy::kLatency && requester.cached;
  std::array<uint8_t, kTargetsMax> order;
  const size_t regular = RegularTargets(alias);
  const size_t n = std::min(regular, kTargetsMax);
  const size_t kept_free = std::min(alias.targets.size() - regular, kCandidatesMax / 2);
  resolver.set_room(static_cast<uint32_t>(kCandidatesMax - kept_free));
  for (size_t i = 0; i < n; ++i) {
    order[i] = static_cast<uint8_t>(i);
  }
  for (size_t begin = 0; begin < n;) {
    size_t end = begin;
    while (end < n && alias.targets[end].order == alias.targets[begin].order) {
      ++end;
    }
    if (requester.conversation != 0) {
      SortByConversation(alias, requester.conversation, order.data() + begin, order.data() + end);
    } else {
      Draw(alias, health.rng(), order.data() + begin, order.data() + end);
    }
    resolver.BeginGroup(placed ? model::Strategy::kWeighted : alias.strategy);
    for (; begin < end; ++begin) {
      resolver.Name(alias.targets[order[begin]].model, order[begin]);
    }
  }
}

// Each role has at least half of the remaining room, so that the second one is not crowded out.
void AddClassFallbacks(const model::Alias& alias, const Route& route, Resolver& resolver) {
  const auto most = static_cast<uint32_t>(kCandidatesMax);
  const auto second = static_cast<uint32_t>(
      std::count_if(alias.targets.begin(), alias.targets.end(),
                    [](const model::AliasTarget& one) { return one.role == model::TargetRole::kContentPolicy; }));
  const uint32_t first_room = most - std::min(second, (most - route.count) / 2);
  resolver.BeginGroup(model::Strategy::kWeighted);
  for (auto i = static_cast<uint32_t>(RegularTargets(alias)); i < alias.targets.size(); ++i) {
    resolver.set_room(alias.targets[i].role == model::TargetRole::kContextWindow ? first_room : most);
    resolver.Name(alias.targets[i].model, i);
  }
}

// First the targets that fail often, then those with an open breaker. std::stable_sort would allocate.
void MoveFailingLast(const model::Catalog& catalog, const Question& question, health::Health& health, Route& out) {
  std::array<int, kCandidatesMax> ranks;
  for (uint32_t i = 0; i < out.count; ++i) {
    const Candidate& candidate = out.candidates[i];
    const health::Target target = TargetOf(catalog, candidate);
    const uint64_t id = health::TargetId(target.provider.name, ModelName(catalog, candidate, question.asked));
    ranks[i] = health::TargetView(health, target, id, question.requester, question.now).Rank(health.rng());
    for (uint32_t at = i; at > 0 && ranks[at - 1] > ranks[at]; --at) {
      std::swap(ranks[at - 1], ranks[at]);
      std::swap(out.candidates[at - 1], out.candidates[at]);
      out.avoids_failing = out.avoids_failing || at == 1;
    }
  }
}

bool Matches(const model::AliasCondition& condition, const RequestTraits& request) {
  return policy::PathCovers(condition.user_path, request.user_path) &&
         (condition.tag.empty() || HasTag(request.tags, condition.tag)) &&
         (condition.above_input_tokens == 0 || request.input_tokens > condition.above_input_tokens);
}

// Whether the pattern leads to providers that this node has, and none of them has the model.
bool LeadsToNoModel(const model::Catalog& catalog, const model::Alias& expanded) {
  const auto is_lacking = [&catalog](const model::AliasTarget& target) {
    const auto provider = catalog.provider_by_name.find(target.model.substr(0, target.model.find('/')));
    return provider != catalog.provider_by_name.end() && !catalog.providers[provider->second].models.empty() &&
           !catalog.model_by_qualified_name.contains(target.model);
  };
  return !catalog.elsewhere.contains(expanded.stored().name) && std::ranges::all_of(expanded.targets, is_lacking);
}

// As in ResolveInAnyCase, because the client has chosen the case of the text that replaces the *. False: all is right.
bool CorrectCase(const model::Catalog& catalog, model::Alias& expanded) {
  bool corrected = false;
  for (size_t i = 0; i < expanded.targets.size(); ++i) {
    std::string& name = expanded.targets[i].model;
    if (!expanded.pattern->targets[i].model.ends_with('*') || catalog.model_by_qualified_name.contains(name)) {
      continue;
    }
    if (const std::string_view listed = NameInOtherCase(catalog, name);
        catalog.model_by_qualified_name.contains(listed)) {
      name = listed;
      corrected = true;
    }
  }
  return corrected;
}

// For out.alias, or else for the name itself.
void FindCandidates(const model::Catalog& catalog, const Question& question, health::Health& health, Route& out) {
  out.count = 0;
  out.error = RouteError::kNone;
  out.by_latency = false;
  out.avoids_failing = false;
  Resolver resolver(catalog, question, health, out);
  if (out.alias != nullptr) {
    out.by_latency = out.alias->strategy == model::Strategy::kLatency;
    ResolveAlias(*out.alias, question.requester, health, resolver);
  } else {
    resolver.Name(question.asked, kNoTarget);
  }
  if (out.count == 0) {
    out.error = resolver.error();
    return;
  }
  if (out.count > 1) {
    MoveFailingLast(catalog, question, health, out);
  }
  if (out.alias != nullptr && out.alias->targets.back().role != model::TargetRole::kRegular) {
    AddClassFallbacks(*out.alias, out, resolver);
  }
}

Expansion ResolvePattern(const model::Catalog& catalog, const Question& question, health::Health& health, Route& out) {
  std::unique_ptr<model::Alias> expanded = model::Expand(*out.alias, question.asked);
  out.alias = expanded.get();
  FindCandidates(catalog, question, health, out);
  const auto is_unlisted = [](const Candidate& one) { return one.model == kNoModel; };
  const bool all_listed =
      out.count > 0 && std::none_of(out.candidates.begin(), out.candidates.begin() + out.count, is_unlisted);
  if (!all_listed && CorrectCase(catalog, *expanded)) {
    FindCandidates(catalog, question, health, out);
  }

  // A pattern does not take away a model that it cannot serve.
  if (out.count == 0 && expanded->pattern->condition.text.empty() && LeadsToNoModel(catalog, *expanded) &&
      (catalog.models_by_name.contains(question.asked) || catalog.model_by_qualified_name.contains(question.asked))) {
    out.alias = nullptr;
    FindCandidates(catalog, question, health, out);
  }
  return expanded;
}

}  // namespace

const model::Alias& ChooseRule(const model::Alias& alias, const Question& question) {
  RequestTraits request;
  if (question.traits != nullptr) {
    request = *question.traits;
  } else if (question.key != nullptr) {
    request = {.user_path = question.key->user_path, .tags = question.key->tags.all()};
  }
  const auto rule = std::ranges::find_if(
      alias.rules, [&request](const model::Alias& one) { return Matches(one.condition, request); });
  return rule == alias.rules.end() ? alias : *rule;
}

bool Relays(const model::Provider& provider, const routes::RouteInfo& endpoint) {
  switch (endpoint.relayed_by) {
    case routes::RelayedBy::kOwnProtocol:
      return provider.Speaks(endpoint.dialect);
    case routes::RelayedBy::kOpenAiAndCohere:
      return (provider.dialect == model::Dialect::kOpenAi || provider.dialect == model::Dialect::kCohere) &&
             !media::Serves(provider.type, endpoint.operation, endpoint.path);
    case routes::RelayedBy::kGoogle:
      return provider.dialect == model::Dialect::kGemini || provider.dialect == model::Dialect::kVertex;
    case routes::RelayedBy::kAll:
      return true;
    case routes::RelayedBy::kNone:
      break;
  }
  return false;
}

bool Serves(const model::Provider& provider, const routes::RouteInfo& endpoint) {
  switch (endpoint.translated_for) {
    case routes::TranslatedFor::kAll:
      return true;
    case routes::TranslatedFor::kEmbeddingProviders:
      return dialect::HasEmbeddings(provider.dialect);
    case routes::TranslatedFor::kMediaProviders:
      return Relays(provider, endpoint) || media::Serves(provider.type, endpoint.operation, endpoint.path);
    case routes::TranslatedFor::kNone:
      break;
  }
  return Relays(provider, endpoint);
}

std::string_view WhoServes(const routes::RouteInfo& endpoint) {
  if (endpoint.dialect == model::Dialect::kGemini) {
    const bool both = endpoint.relayed_by == routes::RelayedBy::kGoogle;
    return both ? "a gemini or vertex provider serves it" : "a gemini provider serves it";
  }
  const bool openai = provider::FamilyOf(endpoint.dialect) == model::Dialect::kOpenAi ||
                      endpoint.relayed_by == routes::RelayedBy::kOpenAiAndCohere;
  return openai ? "an OpenAI-compatible or azure provider serves it" : "a provider of the same protocol serves it";
}

Expansion Resolve(const model::Catalog& catalog, const Question& question, health::Health& health, Route& out) {
  out.requester = question.requester;
  out.alias = question.alias.has_value() ? *question.alias : model::FindAlias(catalog, question.asked);
  if (out.alias != nullptr && !out.alias->rules.empty()) [[unlikely]] {
    out.alias = &ChooseRule(*out.alias, question);
  }
  if (out.alias != nullptr && out.alias->name.ends_with('*')) [[unlikely]] {
    return ResolvePattern(catalog, question, health, out);
  }
  FindCandidates(catalog, question, health, out);
  return nullptr;
}

RouteError ErrorOfTarget(const model::Catalog& catalog, const Question& question, const health::Health& health,
                         const model::Alias& alias, uint32_t target) {
  Route route;
  route.alias = &alias;
  Resolver resolver(catalog, question, health, route);
  resolver.Name(alias.targets[target].model, target);
  return route.count == 0 ? resolver.error() : RouteError::kNone;
}

health::Target TargetOf(const model::Catalog& catalog, const Candidate& candidate) {
  return {catalog.providers[candidate.provider],
          candidate.model == kNoModel ? model::kNoSlot : catalog.models[candidate.model].slot};
}

std::string_view UpstreamName(const model::Catalog& catalog, const Candidate& candidate, std::string_view asked) {
  if (candidate.model == kNoModel) {
    const std::string_view text = candidate.named == nullptr ? asked : *candidate.named;
    return text.substr(std::min<size_t>(candidate.name_begin, text.size()));
  }
  const model::Model& model = catalog.models[candidate.model];
  return model.upstream_id.empty() ? std::string_view(model.id) : std::string_view(model.upstream_id);
}

std::string_view ModelName(const model::Catalog& catalog, const Candidate& candidate, std::string_view asked) {
  return candidate.model == kNoModel ? UpstreamName(catalog, candidate, asked)
                                     : std::string_view(catalog.models[candidate.model].id);
}

}  // namespace aurora::routing
