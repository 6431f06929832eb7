#include "controlplane/admin/audit_copies/own_log.h"

#include <vector>

#include "controlplane/policy/store/writer.h"

namespace aurora::admin {

void OwnAuditLog::Tick(int64_t now_ms) {
  WriteSignIns(now_ms, /*all=*/false);
  if (prune_.TakeTurn(now_ms)) {
    PruneAudit(now_ms);
  }
}

void OwnAuditLog::NoteSignIn(const std::string& address, bool accepted) {
  const std::lock_guard lock(mutex_);
  sign_ins_.Count(address, accepted, deps_.unix_ms());
}

void OwnAuditLog::WriteSignIns(int64_t now_ms, bool all) {
  std::vector<audit::Entry> due;
  {
    const std::lock_guard lock(mutex_);
    due = sign_ins_.Take(now_ms, all);
  }
  for (const audit::Entry& entry : due) {
    deps_.store->AppendAudit(entry);
  }
}

void OwnAuditLog::PruneAudit(int64_t now_ms) {
  const int64_t before_ms = now_ms - deps_.config->storage.changes_max_age.millis();
  deps_.store->Background(
      [before_ms](store::Writer& writer, uint64_t wall_ms) { return writer.PruneAudit(before_ms, wall_ms); }, {});
}

}  // namespace aurora::admin
