#include "dataplane/routing/detours/detours.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "dataplane/base/types/aliases.h"
#include "dataplane/routing/health/ids.h"

namespace aurora::detours {
namespace {

constexpr Duration kAvoidPeerFor = Duration::Seconds(5);

void BeginPause(std::map<uint64_t, Instant>& pauses, uint64_t peer_id, Instant now) {
  std::erase_if(pauses, [now](const auto& entry) { return entry.second <= now; });
  pauses[peer_id] = now + kAvoidPeerFor;
}

bool IsPaused(const std::map<uint64_t, Instant>& pauses, uint64_t peer_id, Instant now) {
  const auto found = pauses.find(peer_id);
  return found != pauses.end() && now < found->second;
}

// A peer routes by its own region, so it could choose a target that only_in_regions forbids here, or get a prompt that
// is meant to stay in this region.
bool MayEscapeRegion(const Peer& peer, const model::Catalog& catalog, std::string_view model) {
  if (peer.same_region) {
    return false;
  }
  // A ticket has the name from the usage record, which cuts a long one.
  if (model.empty() || model.size() >= decltype(model::UsageRecord::requested_model)::kBytesMax) {
    return !peer.excluded.empty() || !catalog.elsewhere.empty() || !peer.restricted_aliases.empty();
  }

  const auto is_excluded = [&peer](std::string_view name) {
    return std::ranges::any_of(peer.excluded, [name](const ProviderNames& names) { return names.Includes(name); });
  };
  const model::Alias* const alias = model::FindAlias(catalog, model);
  if (alias == nullptr) {
    return catalog.elsewhere.contains(model) || is_excluded(model);
  }

  // The ticket does not say which rule has matched, so each of them counts.
  const auto has_excluded_target = [&](const model::Alias& branch) {
    return std::ranges::any_of(model::Expand(branch, model)->targets, is_excluded, &model::AliasTarget::model);
  };
  const std::string_view name = alias->name.ends_with('*') ? alias->name : model;
  return catalog.elsewhere.contains(name) || std::ranges::binary_search(peer.restricted_aliases, ModelHash(name)) ||
         has_excluded_target(*alias) || std::ranges::any_of(alias->rules, has_excluded_target) ||
         (name != model && is_excluded(model));
}

bool IsKnownHere(const model::Catalog& catalog, std::string_view model) {
  const size_t slash = model.find('/');
  return catalog.models_by_name.contains(model) ||
         (slash != std::string_view::npos && catalog.provider_by_name.contains(model.substr(0, slash)));
}

}  // namespace

void Detours::Adopt(std::shared_ptr<const Table> table) {
  table_ = std::move(table);
  std::erase_if(suspected_at_, [this](const auto& suspected) { return Find(suspected.first) == nullptr; });

  troubled_ = false;
  unlisted_.clear();
  for (const auto& [provider, path] : table_->paths) {
    troubled_ = troubled_ || path.lost || path.unlisted;
    if (path.unlisted) {
      unlisted_.push_back(&path);
    }
  }
}

const Path* Detours::Find(std::string_view provider) const {
  const auto found = table_->paths.find(provider);
  return found == table_->paths.end() ? nullptr : &found->second;
}

const Path* Detours::FindLost(std::string_view provider) const {
  const Path* const path = troubled_ ? Find(provider) : nullptr;
  return path != nullptr && path->lost ? path : nullptr;
}

const Path* Detours::FindUnlisted(std::string_view model) const {
  const auto found = std::ranges::find_if(unlisted_, [model](const Path* path) { return path->names.Includes(model); });
  return found == unlisted_.end() ? nullptr : *found;
}

const Path* Detours::FindForService(std::string_view server, Instant suspected_since) const {
  const Path* const path = Find(server);
  if (path == nullptr || path->lost || path->missing) {
    return path;
  }
  const auto suspected = suspected_at_.find(server);
  return suspected != suspected_at_.end() && suspected->second >= suspected_since ? path : nullptr;
}

const Path* Detours::FindOffload(std::string_view provider, std::string_view model, const model::Catalog& catalog,
                                 Instant now) const {
  if (!table_->outdated) {
    return nullptr;
  }
  const Ticket ticket{.provider = std::string(kOffload).append(provider), .model = std::string(model), .since = now};
  return Next(ticket, catalog, now).peer == nullptr ? nullptr : Find(ticket.provider);
}

void Detours::Suspect(std::string_view server, Instant now) {
  observer_.Suspect(server);
  if (Find(server) != nullptr) {
    suspected_at_.insert_or_assign(std::string(server), now);
  }
}

// Routing has silently skipped the targets that this node does not know, and would make a fallback the first choice.
const Path* Detours::FindForAlias(const model::Catalog& catalog, const routing::Route& route) const {
  for (const model::AliasTarget& target : route.alias->targets) {
    const bool comes_later = route.count > 0 && target.order > route.AliasTargetAt(0)->order;
    if (target.role != model::TargetRole::kRegular || comes_later || IsKnownHere(catalog, target.model)) {
      continue;
    }
    if (const Path* const path = FindUnlisted(target.model); path != nullptr) {
      return path;
    }
  }
  return nullptr;
}

const Path* Detours::FindForModel(const model::Catalog& catalog, const routing::Route& route,
                                  std::string_view model) const {
  if (const Path* const path = route.alias == nullptr ? nullptr : FindForAlias(catalog, route); path != nullptr) {
    return path;
  }
  if (route.count > 0) {
    return FindLost(catalog.providers[route.candidates[0].provider].name);
  }
  return route.alias == nullptr ? FindUnlisted(model) : nullptr;
}

bool Detours::MayTake(const Peer& peer, const Ticket& ticket, const model::Catalog& catalog, Instant now) const {
  // A list of models is not worth a move of the lease.
  if (ticket.lists_models && (table_->moves_lease || !peer.has_all_providers)) {
    return false;
  }
  if (table_->moves_lease) {
    return true;  // The active node's region applies, whichever it is.
  }

  if (IsPaused(avoided_until_, peer.id, now)) {
    return false;
  }
  if (ticket.offloads() && IsPaused(offload_paused_until_, peer.id, now)) {
    return false;
  }
  return std::ranges::count(ticket.tried, peer.id) == 0 && !MayEscapeRegion(peer, catalog, ticket.model);
}

Step Detours::Next(const Ticket& ticket, const model::Catalog& catalog, Instant now) const {
  const Path* const path = Find(ticket.provider);
  if (path == nullptr || now - ticket.since >= kWaitMax) {
    return {};
  }
  const bool works_again = !path->lost && !path->unlisted && path->verified >= ticket.since;
  if (works_again) {
    return {};
  }

  // Callers spread over the best peers. Each stays with one, which knows at once when a request of theirs has ended.
  const auto rank = [&ticket](const Peer& peer) {
    return std::tuple(peer.same_region, !peer.has_problem, health::IdBelow(ticket.caller, peer.address.authority));
  };
  Step step;
  for (const Path::Hop& hop : path->hops) {
    if (!MayTake(*hop.peer, ticket, catalog, now)) {
      continue;
    }
    step.waits = true;
    const bool is_best = step.peer == nullptr || rank(*hop.peer) > rank(*step.peer);
    if (hop.confirmed && !table_->moves_lease && is_best) {
      step.peer = hop.peer;
    }
  }
  step.waits = step.waits && step.peer == nullptr;
  return step;
}

void Detours::Avoid(const Peer& peer, Instant now) {
  observer_.CannotConnect(peer.address.name);
  BeginPause(avoided_until_, peer.id, now);
}

void Detours::AvoidFrozen(uint64_t peer_id, Instant now) {
  BeginPause(avoided_until_, peer_id, now);
}

void Detours::PauseOffload(const Peer& peer, Instant now) {
  BeginPause(offload_paused_until_, peer.id, now);
}

}  // namespace aurora::detours
