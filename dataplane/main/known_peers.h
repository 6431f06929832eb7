// KnownPeers: keeps the hubs that the control plane has last named in the file peers.pb, so that a data plane which
// starts without its control plane can offload requests to them. Source: docs/internals/reach.md#offloading.
// Thread: the main thread; the file is written on another one. Bounds: one write a second, and only after a change.
// Errors: a failed write is logged, and a file that cannot be read counts as empty.
#pragma once

#include <map>
#include <string>

#include "aurora/v1/reach.pb.h"
#include "shared/base/time.h"
#include "shared/uv/side_thread.h"

namespace aurora::server {

class KnownPeers {
 public:
  KnownPeers(uv::Loop& loop, const std::string& state_dir) : path_(state_dir + "/peers.pb"), writer_(loop) {}

  // Applies a call of the control plane that names peers.
  void Update(const v1::ReachCall& call);
  // The control plane has no peers any more.
  void Clear();
  void Tick(Instant now);

  // Returns what an earlier data plane has stored, in the field `changed`.
  v1::ReachCall Load() const;

 private:
  const std::string path_;
  std::map<std::string, v1::ReachPeer> hubs_;  // by node id
  bool changed_ = false;
  bool cleared_ = false;
  bool writing_ = false;
  Instant next_write_;
  uv::SideThread writer_;
};

}  // namespace aurora::server
