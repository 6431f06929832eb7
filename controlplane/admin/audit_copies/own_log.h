// OwnAuditLog: writes the counted sign-ins to this node's audit log, and deletes its old entries.
// Thread: NoteSignIn and Flush on any. Bounds: those of SignIns.
#pragma once

#include <mutex>
#include <string>

#include "controlplane/admin/audit_copies/sign_ins.h"
#include "controlplane/service/service.h"

namespace aurora::admin {

class OwnAuditLog final : public service::Service {
 public:
  explicit OwnAuditLog(const service::Deps& deps) : deps_(deps) {}

  void Tick(int64_t now_ms) override;
  void Stop() override { Flush(); }

  void NoteSignIn(const std::string& address, bool accepted);
  // Also writes the sign-ins that are not due yet.
  void Flush() { WriteSignIns(deps_.unix_ms(), /*all=*/true); }

 private:
  void WriteSignIns(int64_t now_ms, bool all);
  void PruneAudit(int64_t now_ms);

  const service::Deps& deps_;
  service::Interval prune_{Duration::Seconds(86'400), /*first_after=*/Duration::Seconds(60)};
  std::mutex mutex_;
  SignIns sign_ins_;  // guarded by mutex_
};

}  // namespace aurora::admin
