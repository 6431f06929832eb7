// Which caps cover an agent session, and how a request is counted in it. Source: docs/reference/limits.md#session-caps.
// Thread: one loop.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "dataplane/limits/admission/charges.h"
#include "dataplane/limits/sessions/counter.h"

namespace aurora::charges {

// The key's cap first, then those from its path upwards.
template <class Visit>
void ForEachSessionCap(const model::SharedLimits& shared, std::string_view key_id, std::string_view path, Visit visit) {
  const auto look_up = [&](std::string_view owner) {
    if (const auto found = shared.session_caps.find(owner); found != shared.session_caps.end()) {
      visit(found->second);
    }
  };
  look_up(key_id);
  if (const auto spelled = shared.spellings.find(path); spelled != shared.spellings.end()) {
    look_up(spelled->second);
  }
  for (path = path.empty() ? "/" : path; !path.empty(); path = model::ParentPath(path)) {
    look_up(path);
  }
}

// Records a client's id as the request log has it: printable, and with a hash in place of what does not fit.
void SetSession(std::string_view id, model::UsageRecord& record);
// False: no cap limits the request. Without `budgets`, those in USD do not.
bool FindSession(const model::SharedLimits& shared, const model::UsageRecord& record, bool budgets, SessionHold& out);
Refusal ReserveInSession(agent_sessions::Counter& counter, const SessionHold& session, agent_sessions::Amount amount);

}  // namespace aurora::charges
