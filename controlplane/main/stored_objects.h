// Connects the ledger of stored objects to the other parts of the control plane.
// Thread: the control loop. Lifetime: `handlers` is copied; what it points to, and the mailbox, outlive the ledger's
// use.
#pragma once

#include <memory>
#include <string>

#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/policy/objects/ledger.h"
#include "controlplane/policy/objects/ledger_socket.h"
#include "shared/uv/mailbox.h"

namespace aurora::node {

class StoredObjects {
 public:
  StoredObjects(uv::Loop& loop, uv::Mailbox& mailbox, const admin::Deps& handlers);

  // For admin::Deps::other_questions.
  bool Respond(const std::string& method, const std::string& request, admin::Reply<std::string>& reply);

 private:
  objects::ObjectLedger ledger_;
  std::unique_ptr<objects::LedgerSocket> socket_;  // null: it could not be opened
};

}  // namespace aurora::node
