// The calls with which another node gets this node's part of an admin call.
#include <functional>

#include "aurora/v1/replay.pb.h"
#include "controlplane/admin/handlers/access/token_uses.h"
#include "controlplane/admin/handlers/backup/responder.h"
#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/peers/dispatcher.h"

namespace aurora::admin {

void Handlers::HandlePeerCalls() {
  peers::Dispatcher& calls = *peer_calls_;

  const auto traffic = [this](const auto& request, const auto& reply) { traffic_->Own(request, reply); };
  calls.Handle(peers::kListUsage, traffic);
  calls.Handle(peers::kListFindings, traffic);
  calls.Handle(peers::kFoundSecrets, traffic);
  calls.Handle(peers::kExplain, traffic);
  if (deps_.token_uses != nullptr) {
    calls.Handle(peers::kTokenUses, [this](peers::Empty, const auto& reply) { reply(deps_.token_uses->known()); });
  }
  const auto recent = [this](const auto& request, const auto& reply) { plans_->ReadOwnTraffic(request, reply); };
  calls.Handle(peers::kRecentTraffic, recent);
  calls.Handle(peers::kTrafficOfHour, recent);

  const auto audit = [this](const auto& request, const auto& reply) { audit_->Own(request, reply); };
  calls.Handle(peers::kListAudit, audit);
  calls.Handle(peers::kGetAudit, audit);
  calls.Handle(peers::kCheckAudit, audit);

  calls.Handle(peers::kForwarded, std::bind_front(&Handlers::AnswerForwarded, this));
  calls.Handle(peers::kLeafCall, std::bind_front(&Handlers::AnswerLeaf, this));
  backup_responder_->HandleCalls(calls);
}

}  // namespace aurora::admin
