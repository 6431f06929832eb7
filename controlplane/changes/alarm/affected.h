// Judges a change by the clients that it affects, however small their share of the traffic is and however late they
// return. Source: docs/internals/change-history.md#small-teams-and-quiet-hours. Thread: pure. Units: Unix seconds.
// Always: without the counts of each client, only a recent change of a provider is blamed.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "controlplane/changes/alarm/window.h"

namespace aurora::changes {

struct Inquiry {
  const v1::ChangeRecord& change;
  std::span<const RecordPtr> changes;  // all that are not undone, this one included
  int64_t now_s = 0;
  bool recent = false;  // the change is a few minutes old, or watched
  bool is_up = false;   // its alarm is, so only the end of the failures is in question
};

// Returns the series of the clients that the change has cut off, or none if the evidence is too weak.
// For a provider's address, or its credentials after a 401 or 403, the provider was not failing before and has served
// nothing since. For an alias, model, access rule, budget or guardrail, the key has used that model name before, and no
// failing key has since. A guardrail must block three clients, or 20 requests within 15 minutes of the change, and a
// path's budget is a suspect only for that time. A lower rate limit or capacity must reject 10 requests and two thirds
// of those of the keys, within their first 15 minutes of use.
std::vector<Series*> FindCutOff(const Inquiry& inquiry, std::span<Series* const> all);

}  // namespace aurora::changes
