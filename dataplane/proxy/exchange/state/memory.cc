#include "dataplane/proxy/exchange/state/memory.h"

#include <algorithm>

#include "dataplane/proxy/admission/body_memory.h"
#include "dataplane/proxy/exchange/state/upstream.h"

namespace aurora::exchange {

Rejected FitMemory(ClientSide& client, const Routing& routing, uint64_t more) {
  const uint64_t size = client.request.all().size();
  const uint64_t held = size + client.request.file_bytes() + routing.restart.bytes() + routing.filters.held_bytes();
  return GrowMemory(client, std::max(kRequestCopies * size, held + more));
}

Rejected GrowMemory(ClientSide& client, uint64_t total) {
  if (total <= std::max(client.lease.bytes(), kRequestCopies * memory::kUncountedBytes)) {
    return std::nullopt;
  }
  client.lease.Open(client.context().bodies, client.admission.owner());
  const memory::Grant grant = client.lease.Resize(total);
  return grant == memory::Grant::kGranted ? Rejected() : admission::NoBodyMemory(grant);
}

uint64_t KeptBytes(const ClientSide& client, const Routing& routing, const Upstream& upstream) {
  const auto translated_in = [](const Lane* lane) -> uint64_t {
    const bool has_one = lane != nullptr && lane->attempt.has_value() && lane->attempt->translation != nullptr;
    return has_one ? lane->attempt->translation->request_bytes() : 0;
  };
  const Lane* const second_lane = upstream.hedge == nullptr ? nullptr : upstream.hedge->lane.get();
  return client.request.held_bytes() + routing.filters.held_bytes() + routing.restart.bytes() +
         translated_in(&upstream.first_lane) + translated_in(second_lane);
}

}  // namespace aurora::exchange
