// LedgerSocket: passes the requests of the data plane's loops, one connection each, to the Ledger.
// Thread: the control loop. Errors: the response to a loop that has gone is dropped.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "controlplane/policy/objects/ledger.h"
#include "shared/uv/packets.h"

namespace aurora::objects {

class LedgerSocket {
 public:
  static absl::StatusOr<std::unique_ptr<LedgerSocket>> Open(uv::Loop& loop, const std::string& path,
                                                            ObjectLedger& ledger);
  ~LedgerSocket();

 private:
  class Connection;
  explicit LedgerSocket(ObjectLedger& ledger) : ledger_(ledger) {}

  ObjectLedger& ledger_;
  std::unique_ptr<uv::PacketListener> listener_;
  std::map<const Connection*, std::shared_ptr<Connection>> connections_;
  Connection* accepted_ = nullptr;  // the latest
};

}  // namespace aurora::objects
