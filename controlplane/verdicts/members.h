// The verdicts on single members of a cluster. Source: docs/reference/verdicts.md#other-verdicts.
// Thread: pure. Errors: none.
#pragma once

#include "aurora/v1/admin.pb.h"

namespace aurora::verdicts {

v1::Verdict JudgeMember(const v1::ClusterNode& node);
v1::Verdict JudgeVoter(const v1::Voter& voter);
v1::Verdict JudgeSyncPeer(const v1::SyncPeer& peer);

}  // namespace aurora::verdicts
