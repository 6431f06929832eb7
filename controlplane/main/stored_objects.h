// Connects the ledger of stored objects, and the reads of translated responses, to the other parts of the control
// plane.
// Thread: the control loop. Lifetime: `handlers` is copied; what it points to, and the mailbox, outlive the ledger's
// use.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/usage/worker.h"
#include "controlplane/peers/dispatcher.h"
#include "controlplane/policy/objects/ledger.h"
#include "controlplane/policy/objects/response_reader.h"
#include "shared/channel/server.h"
#include "shared/uv/mailbox.h"

namespace aurora::node {

using LedgerReply = std::function<void(const v1::LedgerResponse&)>;

class StoredObjects {
 public:
  // The data plane uses the same service to read the usage of a key.
  using ReadKeyUsage = std::function<void(const v1::ReadKeyUsage&, const LedgerReply&)>;
  StoredObjects(channel::Server& channel, uv::Mailbox& mailbox, const admin::Deps& handlers,
                ReadKeyUsage read_key_usage);

  void HandleCalls(peers::Dispatcher& calls);
  // Ends the reads for other nodes. Call it before the cluster is destroyed.
  void Stop() { pages_.reset(); }

 private:
  void Handle(const v1::LedgerRequest& request, const LedgerReply& respond);
  void ServePage(v1::ReadResponse read, admin::Reply<v1::LedgerResponse> reply);

  const config::Config& config_;
  const ReadKeyUsage read_key_usage_;
  objects::ObjectLedger ledger_;
  objects::ResponseReader reader_;
  std::unique_ptr<traffic::Worker> pages_;  // asks the data plane; null until another node reads a response
};

}  // namespace aurora::node
