#include "controlplane/admin/usage/former_logs.h"

#include <utility>

#include "controlplane/admin/usage/summary.h"
#include "shared/base/status.h"

namespace aurora::traffic {

FormerScope FormerScope::Beside(const google::protobuf::RepeatedPtrField<v1::NodePart>& parts, std::string node_id) {
  FormerScope scope{.node_id = std::move(node_id), .is_polled = true};
  for (const v1::NodePart& part : parts) {
    if (part.has_log_starts_at() || part.trouble().empty()) {
      scope.present[part.node_id()] = MicrosOf(part.log_starts_at());
    }
  }
  return scope;
}

void ReadFormerLogs(FormerLogs* logs, FormerScope scope, Duration time_limit,
                    std::function<absl::Status(FormerLog&)> read, std::function<void(ArchivedNodes)> done) {
  if (logs == nullptr) {
    done({});
    return;
  }

  service::Executor::Task task = [logs, scope = std::move(scope), time_limit, read = std::move(read),
                                  done = std::move(done)](bool run) {
    const absl::StatusOr<std::unique_ptr<FormerLog>> log =
        run ? logs->Open(scope, time_limit) : Unavailable("this node is stopping, or too many queries are queued");
    if (!log.ok()) {
      done({.problem = log.status()});
      return;
    }
    const absl::Status status = read(**log);
    ArchivedNodes archived = (*log)->findings();
    archived.problem.Update(status);
    done(std::move(archived));
  };
  if (!logs->executor().Post(task)) {
    task(/*run=*/false);
  }
}

}  // namespace aurora::traffic
