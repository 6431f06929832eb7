// Gives each miss of a provider's prompt cache a cause and a price, and adds them up by team and client program.
// Source: docs/reference/spend.md#why-the-prompt-cache-missed; docs/internals/spend.md. Thread: pure. Units: nano-USD.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>

#include "aurora/v1/admin.pb.h"
#include "aurora/v1/spend.pb.h"
#include "controlplane/admin/causes/rates.h"

namespace aurora::causes {

inline constexpr size_t kMissGroupsMax = 1000;

struct MissOptions {
  int64_t since_us = 0;  // Earlier turns only show what was cached.
  int sample = 1;        // Each turn stands for so many.
  std::function<std::string_view(std::string_view path)> team_of;
};

// Sets `groups`, `lost_nano_usd` and `sample`.
void FindCacheMisses(const v1::ConversationTurns& turns, const RateTable& rates, const MissOptions& options,
                     v1::ListCacheMissesResponse& out);

}  // namespace aurora::causes
