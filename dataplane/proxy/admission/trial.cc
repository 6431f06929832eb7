#include "dataplane/proxy/admission/trial.h"

#include <algorithm>
#include <span>
#include <utility>

#include "dataplane/proxy/admission/admission.h"

namespace aurora::admission {
namespace {

bool IsSameTarget(const routing::Candidate& a, const routing::Candidate& b) {
  return a.provider == b.provider && a.model == b.model && a.target == b.target;
}

}  // namespace

[[gnu::cold]] void Trial::NoteResolved(const model::Catalog& catalog, std::string_view asked,
                                       const routing::Route& route) {
  model = asked;
  targets.clear();
  for (const routing::Candidate& candidate : std::span(route.candidates).first(route.count)) {
    targets.push_back({.candidate = candidate, .model = std::string(routing::ModelName(catalog, candidate, asked))});
  }
}

[[gnu::cold]] void Trial::NoteRemoved(const routing::Route& rest, Removal why) {
  for (Target& target : targets) {
    const auto is_same = [&target](const routing::Candidate& one) { return IsSameTarget(one, target.candidate); };
    if (!target.removal.has_value() && std::ranges::none_of(std::span(rest.candidates).first(rest.count), is_same)) {
      target.removal = why;
    }
  }
}

[[gnu::cold]] Rejected Admission::ReserveInTrial(Demand demand, Reservation& reservation,
                                                 model::UsageRecord& record) const {
  Trial& trial = *environment_.trial;
  if (std::exchange(trial.reached_reserve, true)) {
    return std::nullopt;  // A real request would still hold its reservation.
  }
  if (trial.is_cached) {
    demand.metering = routes::Metering::kFree;
  }

  // Since the request was admitted, only the workflow of its first target can have removed others.
  if (demand.route != nullptr) {
    trial.NoteRemoved(*demand.route, Removal::kNoFallback);
  }
  const Rejected rejected = Precheck(demand, reservation, record);
  if (demand.route != nullptr) {
    trial.NoteRemoved(*demand.route, Removal::kSpentBudget);
    trial.lost_first_target = !IsSameTarget(demand.route->candidates[0], demand.target);
  }
  return rejected;
}

}  // namespace aurora::admission
