#include "controlplane/admin/handlers/backup/responder.h"

#include <utility>

#include "aurora/v1/limits.pb.h"
#include "controlplane/admin/backup/audit_merge.h"
#include "controlplane/admin/backup/nodes.h"
#include "controlplane/admin/services/services.h"
#include "controlplane/admin/usage/data_plane.h"
#include "controlplane/admin/usage/worker.h"
#include "controlplane/service/on_worker.h"

namespace aurora::admin {

void BackupResponder::HandleCalls(peers::Dispatcher& calls) {
  calls.Handle(peers::kLimitTotals, [this](const v1::ClaimsFrame& cursor, const auto& reply) {
    v1::DataPlaneCall call;
    call.set_read_totals(cursor.SerializeAsString());
    OnWorker(worker_, reply,
             [this, call] { return peers::kLimitTotals.Decode(traffic::CallDataPlane(*deps_.config, call)); });
  });

  calls.Handle(peers::kRestoreRecords, [this](const v1::RestoreRecordsRequest& request, const auto& reply) {
    // An empty request is a probe, and a busy worker must not make this node look absent.
    if (request.ByteSizeLong() == 0) {
      reply(v1::RestoreRecordsResponse());
      return;
    }
    OnWorker(worker_, reply, [this, request] { return Restore(request); });
  });
}

absl::StatusOr<v1::RestoreRecordsResponse> BackupResponder::Restore(const v1::RestoreRecordsRequest& request) {
  if (!request.totals().empty()) {
    v1::DataPlaneCall call;
    call.set_restore_totals(request.totals());
    AURORA_RETURN_IF_ERROR(traffic::CallDataPlane(*deps_.config, call).status());
  }
  int64_t requests = 0;
  if (!request.usage().empty()) {
    AURORA_ASSIGN_OR_RETURN(traffic::Blocks* const blocks, services_.usage().OpenBlocks());
    AURORA_ASSIGN_OR_RETURN(requests, usage_.Merge(request, *blocks, deps_.unix_ms()));
  }
  int64_t entries = 0;
  if (!request.audit().empty()) {
    AURORA_ASSIGN_OR_RETURN(audit::Copies* const copies, services_.audit().Opened());
    AURORA_ASSIGN_OR_RETURN(sqlite::Database own, OpenAudit(deps_.policy_path));
    AURORA_ASSIGN_OR_RETURN(entries,
                            backup::MergeAudit(request, deps_.store->origin().node_uid, own, *copies, deps_.unix_ms()));
  }
  v1::RestoreRecordsResponse response;
  response.set_added(requests + entries);
  return response;
}

}  // namespace aurora::admin
