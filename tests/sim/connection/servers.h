// Servers: the providers, the MCP server, the webhook and the judge of a scenario. They write what they receive into
// the History. Thread: one. Lifetime: they must outlive the events of the Kernel.
#pragma once

#include <memory>
#include <vector>

#include "shared/base/rng.h"
#include "tests/sim/connection/history.h"

namespace aurora::connsim {

class ServerConnection;

class Servers {
 public:
  Servers(History& history, uint64_t seed);
  ~Servers();

 private:
  void Listen(uint16_t port, bool flaky);

  History& history_;
  Rng rng_;
  std::vector<std::unique_ptr<ServerConnection>> connections_;
};

}  // namespace aurora::connsim
