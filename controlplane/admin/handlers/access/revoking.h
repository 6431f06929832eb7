// Decides which writes count as revocations. These wait for all members by default, whichever call makes them.
// Source: docs/internals/change-path.md#the-response. Thread: stateless.
#pragma once

#include <cstdint>

#include "aurora/v1/admin.pb.h"
#include "controlplane/policy/store/store.h"

namespace aurora::admin {

// Returns true for a key that is disabled or has expired.
bool IsStoppedKey(const store::Entry& entry, int64_t now_ms);

// Returns true if the write has disabled a key, replaced its secret or let it expire, or has blocked a person.
bool Revokes(const store::Entry& before, const store::Entry& after, int64_t now_ms);

// Returns true if the update disables its key or lets it expire. It does so when it is repeated, too.
bool StopsKey(const v1::UpdateAuthKeyRequest& request, int64_t now_ms);

}  // namespace aurora::admin
