#include "dataplane/proxy/explain/limits.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/base/types/person.h"
#include "dataplane/limits/admission/charges.h"
#include "dataplane/proxy/explain/explain.h"
#include "shared/time_zone/time_zone.h"

namespace aurora::explain {
namespace {

struct State {
  model::CountedLimit limit;
  std::string_view key;  // its id; "" = it belongs to a path
  int64_t left;
  int64_t set_aside;
  std::string_view state;  // "": it is no budget

  double LeftShare() const { return limit.max <= 0 ? 0 : static_cast<double>(left) / static_cast<double>(limit.max); }
};

State StateOf(const exchange::Context& loop, const model::CountedLimit& limit, std::string_view key) {
  const std::string_view state =
      limit.unit == model::LimitUnit::kMicroUsd ? quota::NameOf(loop.charges->StateOf(limit)) : "";
  return {limit, key, loop.charges->Left(limit), loop.charges->SetAside(limit), state};
}

std::vector<State> OfKey(const exchange::Context& loop, const model::AuthKey& key, std::string_view person) {
  std::vector<State> out;
  const std::string path = model::PersonPath(key.user_path, person.empty() ? key.owner : model::PersonSegment(person));
  if (charges::Hold* const hold = loop.charges->Begin(*loop.snapshot, key, true, {path}); hold != nullptr) {
    for (const model::CountedLimit* limit : hold->limits) {
      out.push_back(StateOf(loop, *limit, limit->path == nullptr ? std::string_view(key.id) : ""));
    }
    loop.charges->Cancel(hold);
  }
  return out;
}

std::vector<State> Shared(const exchange::Context& loop, const model::SharedLimits& shared) {
  std::vector<State> out;
  for (const auto& [key, limits] : shared.by_key) {
    for (const model::CountedLimit& limit : limits) {
      out.push_back(StateOf(loop, limit, key));
    }
  }
  for (const auto& [path, limits] : shared.by_path) {
    for (const model::CountedLimit& limit : limits) {
      out.push_back(StateOf(loop, limit, ""));
    }
  }
  return out;
}

void SortByUse(std::vector<State>& states) {
  std::sort(states.begin(), states.end(), [](const State& a, const State& b) {
    return std::pair(a.LeftShare(), a.limit.id) < std::pair(b.LeftShare(), b.limit.id);
  });
}

std::string JsonOfStates(const std::vector<State>& states, bool with_states) {
  std::string out;
  memory::Arena arena;
  dialect::JsonWriter writer(out);
  writer.Object().Array("limits");
  for (size_t i = 0; i < std::min(states.size(), kLimitsMax); ++i) {
    const State& state = states[i];
    const model::CountedLimit& limit = state.limit;
    writer.Object();
    writer.Text("user_path", dialect::Escape(limit.path == nullptr ? std::string_view() : *limit.path, arena));
    writer.Text("auth_key_id", dialect::Escape(state.key, arena));
    writer.Text("unit", UnitName(limit.unit));
    writer.Text("window", model::NameOfWindow(limit.window));
    writer.Number("max", limit.max).Number("left", state.left);
    if (state.set_aside > 0) {
      writer.Number("set_aside", state.set_aside);
    }
    if (limit.terms != nullptr) {
      writer.Number("credit", limit.credit()).Text("model_budget", limit.model_budget()).Array("models");
      for (const std::string& pattern : limit.terms->models) {
        writer.Text(dialect::Escape(pattern, arena));
      }
      writer.EndArray();
    }
    if (limit.zone != tz::kUtc) {
      writer.Text("time_zone", tz::NameOf(limit.zone));
    }
    if (limit.imported() > 0) {
      writer.Number("imported", limit.imported());
    }
    if (with_states) {
      writer.Text("state", state.state);
    }
    writer.EndObject();
  }
  writer.EndArray().Number("total", static_cast<int64_t>(states.size())).EndObject();
  return out;
}

void AppendLine(const State& state, std::string& out) {
  out.append(UnitName(state.limit.unit)).append("\t").append(model::NameOfWindow(state.limit.window)).append("\t");
  for (const int64_t number : {state.limit.max, state.left, state.set_aside}) {
    out.append(std::to_string(number)).append("\t");
  }
  out.append(state.key).append("\t").append(state.limit.path == nullptr ? "" : *state.limit.path);
  if (const model::BudgetTerms* const terms = state.limit.terms.get(); terms != nullptr) {
    out.append("\t").append(std::to_string(terms->credit)).append("\t").append(terms->name);
    for (const std::string& pattern : terms->models) {
      out.append("\t").append(pattern);
    }
  }
  out.append("\n");
  if (state.limit.zone != tz::kUtc || state.limit.imported() > 0) {
    out.append("+\t").append(tz::NameOf(state.limit.zone)).append("\t");
    out.append(std::to_string(state.limit.imported())).append("\n");
  }
  if (!state.state.empty()) {
    out.append("=\t").append(state.state).append("\n");
  }
}

bool HasSharedLimits(const exchange::Context& loop) {
  const model::Snapshot* const snapshot = loop.snapshot.get();
  return snapshot != nullptr && loop.charges != nullptr && snapshot->counts && snapshot->shared_limits != nullptr;
}

}  // namespace

std::string StateOfLimits(const exchange::Context& loop, std::string_view key, std::string_view person,
                          bool with_states) {
  std::vector<State> states;
  const model::Snapshot* const snapshot = loop.snapshot.get();
  const std::shared_ptr<const model::AuthKey> found =
      snapshot == nullptr || key.empty() ? nullptr : FindKey(*snapshot, key);
  if (!key.empty() && found == nullptr) {
    return "";
  }
  if (snapshot != nullptr && loop.charges != nullptr && snapshot->counts) {
    if (found != nullptr) {
      states = OfKey(loop, *found, person);
    } else if (snapshot->shared_limits != nullptr) {
      states = Shared(loop, *snapshot->shared_limits);
    }
  }
  SortByUse(states);
  return JsonOfStates(states, with_states);
}

std::string LinesOfLimits(const exchange::Context& loop) {
  if (!HasSharedLimits(loop)) {
    return "";
  }
  std::vector<State> states = Shared(loop, *loop.snapshot->shared_limits);
  SortByUse(states);
  std::string out;
  for (size_t i = 0; i < std::min(states.size(), kLimitLinesMax); ++i) {
    AppendLine(states[i], out);
  }
  return out;
}

std::string LinesOfInstances(const exchange::Context& loop, std::string_view paths) {
  std::string out;
  model::AuthKey key;
  while (!paths.empty() && HasSharedLimits(loop)) {
    key.user_path = paths.substr(0, paths.find('\n'));
    paths.remove_prefix(std::min(key.user_path.size() + 1, paths.size()));
    charges::Hold* const hold = loop.charges->Begin(*loop.snapshot, key, true, {});
    if (hold == nullptr) {
      continue;
    }
    for (const model::CountedLimit* limit : hold->limits) {
      if (limit->instance && *limit->path == key.user_path) {
        AppendLine(StateOf(loop, *limit, ""), out);
      }
    }
    loop.charges->Cancel(hold);
  }
  return out;
}

}  // namespace aurora::explain
