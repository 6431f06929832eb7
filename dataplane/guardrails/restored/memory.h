// Memory: where requests find and leave the fingerprints of restored secrets. Thread: any.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "dataplane/guardrails/restored/fingerprint.h"

namespace aurora::restored {

class Memory {
 public:
  // Its argument is false if some node or the control plane has not responded in time.
  using Done = std::function<void(bool in_time)>;

  virtual ~Memory() = default;
  virtual bool empty() const = 0;
  // Returns null if the caller has no fingerprints.
  virtual std::shared_ptr<const Fingerprints> Find(uint64_t caller) const = 0;
  // This node has them when the call returns, and the others within seconds.
  virtual void Add(const Fingerprints& fingerprints) = 0;

  virtual bool has_peers() const = 0;
  // Sends them to all other nodes now. `done` runs at most once, on any thread.
  virtual void Announce(Fingerprints fingerprints, Done done) = 0;
};

}  // namespace aurora::restored
