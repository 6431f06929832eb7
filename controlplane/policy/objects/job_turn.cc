#include "controlplane/policy/objects/job_turn.h"

#include <algorithm>

#include "controlplane/peers/calls.h"

namespace aurora::objects {
namespace {

void RemoveOffered(const absl::StatusOr<std::string>& response, v1::JobTurn& turn) {
  const absl::StatusOr<v1::JobTurn> offer = peers::kOfferJobTurn.Decode(response);
  if (!offer.ok()) {
    return;
  }
  v1::JobTurn rest;
  for (const std::string& provider : turn.providers()) {
    if (std::ranges::count(offer->providers(), provider) == 0) {
      rest.add_providers(provider);
    }
  }
  turn = rest;
}

}  // namespace

bool ReachesMostHubs(const TurnNode& node, const peers::Responses& hubs) {
  peers::Responses all = hubs;
  if (!node.leaf) {
    all.emplace_back(node.id, std::string());
  }

  const auto responded = [](const auto& hub) { return hub.second.ok(); };
  const auto reached = static_cast<size_t>(std::ranges::count_if(all, responded));
  if (2 * reached != all.size() || all.empty()) {
    return 2 * reached > all.size();
  }
  return responded(*std::ranges::min_element(all, {}, &peers::Responses::value_type::first));
}

void YieldToHubs(const TurnNode& node, const peers::Responses& hubs, v1::JobTurn& turn) {
  for (const auto& [id, response] : hubs) {
    if (node.leaf || id < node.id) {
      RemoveOffered(response, turn);
    }
  }
}

void YieldToLeaves(const TurnNode& node, const peers::Responses& others, v1::JobTurn& turn) {
  for (const auto& [id, response] : others) {
    if (id < node.id) {
      RemoveOffered(response, turn);
    }
  }
}

}  // namespace aurora::objects
