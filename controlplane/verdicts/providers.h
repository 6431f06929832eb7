// The verdicts on a provider and on a model, in the whole cluster. Source: docs/reference/verdicts.md#other-verdicts.
// Thread: pure. Errors: none.
#pragma once

#include <string_view>

#include "aurora/v1/admin.pb.h"

namespace aurora::verdicts {

// Requires: its health, its cause and its attempts are set.
v1::Verdict JudgeProvider(const v1::ProviderStatus& provider);

v1::Verdict JudgeServer(const v1::PoolServer& server);
// Orders the states of a pool's servers; 0 is healthy.
int RankOfServer(const v1::PoolServer& server);
// Whether the server is in a state that an operator should look into.
bool IsAvoided(const v1::PoolServer& server);

// `health`: as in ProviderStatus.
v1::Verdict JudgeHealth(std::string_view health);

}  // namespace aurora::verdicts
