// HubLink: drives remote::Client on the thread of the limits, for the loops of a leaf.
// Source: docs/protocols/hubs.md#limits. Thread: the methods of charges::Hub on any loop, under a lock that is held for
// microseconds; all others on the driver's thread. Bounds and errors: those of remote::Client.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <vector>

#include "dataplane/limits/admission/hub.h"
#include "dataplane/limits/remote/client.h"
#include "dataplane/limits/remote/prefetch.h"
#include "shared/uv/mailbox.h"
#include "shared/uv/timer.h"

namespace aurora::limits {

class HubLink final : public charges::Hub {
 public:
  // `send` may call Receive.
  using Send = std::function<void(quota::NodeId hub, const remote::Batch& batch)>;
  HubLink(uv::Loop& loop, uv::Mailbox& mailbox, bool fail_open, Send send);

  remote::Ticket Ask(std::vector<remote::Part> parts) override;
  std::optional<remote::Grant> TakeVerdict(remote::Ticket ticket) override;
  void Watch(remote::Ticket ticket, std::function<void()> wake) override;
  remote::Ticket Adopt(std::vector<remote::Part> parts) override;
  void Update(remote::Ticket ticket, std::span<const int64_t> units, bool end) override;

  void SetHubs(std::vector<quota::NodeId> hubs);
  void Receive(quota::NodeId from, const remote::Batch& batch);
  // Any thread. What was admitted in advance under the earlier limits is not used.
  void OnLimitsChanged();
  // Any thread. True if a hub is there and has not confirmed all costs yet.
  bool unsettled() const;

 private:
  void Wake();
  void Flush();
  void WakeDecided();  // requires mu_

  uv::Mailbox& mailbox_;
  const Send send_;
  uv::Timer timer_;
  std::atomic<bool> woken_{false};
  mutable std::mutex mu_;
  remote::Client client_;                                    // guarded by mu_
  remote::Prefetch prefetch_{client_};                       // guarded by mu_
  std::map<remote::Ticket, std::function<void()>> watched_;  // guarded by mu_
};

}  // namespace aurora::limits
