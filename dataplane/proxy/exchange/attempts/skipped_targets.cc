#include "dataplane/proxy/exchange/attempts/skipped_targets.h"

#include <algorithm>
#include <set>
#include <span>

namespace aurora::exchange {
namespace {

// Sorted, because the order of a route is random and each new text takes room in a table.
using SkippedLines = std::set<std::string>;

std::string_view WhyUnrouted(routing::RouteError error, bool skips_for_media) {
  switch (error) {
    case routing::RouteError::kNotFound:
      return "no enabled provider on this node has the model";
    case routing::RouteError::kForbidden:
      return "the API key may not use it";
    case routing::RouteError::kUnsupported:
      return "its provider does not serve this endpoint";
    case routing::RouteError::kNone:
      break;
  }
  if (skips_for_media) {
    return "its model does not take the request's media, or a workflow or a budget excludes it";
  }
  return "a workflow, a budget or the limit of targets excludes it";
}

void AddUnroutedTargets(const ClientSide& client, const Routing& routing, const model::Alias& alias,
                        SkippedLines& lines) {
  const routing::Route& route = routing.attempts.route();
  const routing::Question question{alias.pattern == nullptr ? std::string_view(alias.name) : client.record().alias(),
                                   &client.request.route(), &client.admission.key(), client.context().now};
  for (uint32_t i = 0; i < alias.targets.size(); ++i) {
    if (alias.targets[i].role == model::TargetRole::kRegular &&
        std::ranges::count(std::span(route.candidates).first(route.count), i, &routing::Candidate::target) == 0) {
      const routing::RouteError error =
          routing::ErrorOfTarget(client.catalog(), question, *client.context().health, alias, i);
      lines.insert(alias.targets[i].model + "\t" + std::string(WhyUnrouted(error, routing.skips_for_media)));
    }
  }
}

void AddUntriedCandidates(const ClientSide& client, const Routing& routing, uint32_t tried, SkippedLines& lines) {
  const model::Catalog& catalog = client.catalog();
  const routing::Route& route = routing.attempts.route();
  for (uint32_t i = 0; i < route.count; ++i) {
    if ((tried >> i & 1U) != 0 || route.RoleAt(i) != model::TargetRole::kRegular) {
      continue;
    }
    const routing::Candidate& candidate = route.candidates[i];
    std::string name = catalog.providers[candidate.provider].name;
    if (candidate.model != routing::kNoModel) {
      name += "/" + catalog.models[candidate.model].id;
    } else if (route.alias != nullptr) {
      name = route.AliasTargetAt(i)->model;
    }
    lines.insert(name.append("\t").append(routing.attempts.targets().WhyPassedOver(client.context(), i)));
  }
}

}  // namespace

std::string SkippedTargets(const ClientSide& client, const Routing& routing, uint32_t tried) {
  const routing::Route& route = routing.attempts.route();
  SkippedLines lines;
  if (route.alias != nullptr) {
    AddUnroutedTargets(client, routing, *route.alias, lines);
  }
  if (tried != 0) {  // otherwise the error applies to all of them
    AddUntriedCandidates(client, routing, tried, lines);
  }
  std::string text;
  for (const std::string& line : lines) {
    text += line + "\n";
  }
  return text;
}

}  // namespace aurora::exchange
