#include "dataplane/main/revocation_wiring.h"

#include "aurora/v1/revocations.pb.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"

namespace aurora::server {

RevocationWiring::RevocationWiring(const rolepage::DataPage& page, snapshot::Reader& reader, RoleWiring& role,
                                   ControlCalls& calls)
    : page_(page), reader_(reader), role_(role), process_id_(std::to_string(crypto::RandomU64())) {
  calls.Add(DataPlaneCall::kHoldRevocations,
            [this](const DataPlaneCall& call, const channel::Reply& reply) { Hold(call, reply); });
}

void RevocationWiring::Hold(const DataPlaneCall& call, const channel::Reply& reply) {
  v1::HoldRevocations hold;
  if (!hold.ParseFromString(call.hold_revocations())) {
    reply(InvalidArgument("the revocations cannot be read"));
    return;
  }
  if (!holds_) {
    holds_ = true;
    log::Info("enforcing revocations from memory until they are stored");
  }

  const bool complete = hold.complete_for() == process_id_;
  reader_.HoldRevocations(hold, [&role = role_, id = process_id_, complete, reply](bool enforced) {
    if (!enforced) {
      reply(Unavailable("aurora.db cannot be read"));
      return;
    }
    if (complete) {
      role.OnRevocationsHeld();
    }
    reply(id);
  });
}

void RevocationWiring::ReleaseStored() {
  // An invalid page says nothing about the disk.
  if (holds_ && page_.problem().empty() && !page_.holds_revocations()) {
    holds_ = false;
    reader_.ReleaseRevocations();
    log::Info("all revocations are stored");
  }
}

}  // namespace aurora::server
