// Audited: a reply that notes the call in the audit log. For calls that change the cluster and write no policy row.
// Internal to controlplane/admin/handlers. Thread: the store's, or with `answer_first` that of the reply. Errors: none;
// a log that cannot be written does not change the answer. Always: an answered call is in the log, also after power
// loss, unless `answer_first` is set. A call that was refused is not noted. One with an unknown outcome is, with the
// error.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "controlplane/admin/handlers/handlers_impl.h"

namespace aurora::admin {

struct Deed {
  std::string action;
  std::string kind;
  std::string id;
  std::string detail;
  bool answer_first = false;  // for a failover and the like, which must work while the disk does not
};

inline bool WasRefused(const absl::Status& status) {
  return absl::IsInvalidArgument(status) || absl::IsNotFound(status) || absl::IsFailedPrecondition(status) ||
         absl::IsAlreadyExists(status) || absl::IsPermissionDenied(status) || absl::IsUnimplemented(status);
}

// Answers once the entry is written.
template <class Response>
void AnswerAfter(store::Store& store, audit::Entry&& entry, Reply<Response> reply, absl::StatusOr<Response> answer) {
  auto waiting =
      std::make_shared<std::pair<Reply<Response>, absl::StatusOr<Response>>>(std::move(reply), std::move(answer));
  store.AppendAudit(std::move(entry), [waiting](const absl::Status&) { waiting->first(std::move(waiting->second)); });
}

// `name`: std::string(const Response&), the id if only the answer has it.
template <class Response, class Name>
Reply<Response> Audited(const Deps& deps, const Caller& caller, Deed deed, Reply<Response> reply, Name name) {
  auto entry = AuditOf(caller, deed.action);
  return [store = deps.store, entry = std::move(entry), deed = std::move(deed), reply = std::move(reply),
          name = std::move(name)](absl::StatusOr<Response> answer) mutable {
    if (WasRefused(answer.status())) {
      reply(std::move(answer));
      return;
    }
    entry.kind = std::move(deed.kind);
    entry.id = answer.ok() ? name(*answer) : std::move(deed.id);
    entry.detail = std::move(deed.detail);
    if (!answer.ok()) {
      entry.detail +=
          (entry.detail.empty() ? "" : "; ") + std::string("failed: ") + std::string(Std(answer.status().message()));
    }
    if (deed.answer_first) {
      store->AppendAudit(std::move(entry));
      reply(std::move(answer));
    } else {
      AnswerAfter(*store, std::move(entry), std::move(reply), std::move(answer));
    }
  };
}

template <class Response>
Reply<Response> Audited(const Deps& deps, const Caller& caller, Deed deed, Reply<Response> reply) {
  std::string id = deed.id;
  return Audited(deps, caller, std::move(deed), std::move(reply), [id = std::move(id)](const Response&) { return id; });
}

}  // namespace aurora::admin
