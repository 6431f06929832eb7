// Carries a response between nodes that does not fit into a frame, such as the sessions of a month. The responding node
// keeps it and sends the first chunk, and the asking node fetches the others. Source: aurora.v1.ResponseChunk.
// Thread: any. Bounds: kChunkedBytesMax for what a node keeps, and for the responses to one question.
// Errors: a response that cannot be completed becomes the error of its node.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "absl/status/statusor.h"
#include "controlplane/service/service.h"

namespace aurora::admin {

inline constexpr size_t kChunkedBytesMax = size_t{96} << 20;

class ChunkStore {
 public:
  // Returns a small response unchanged, and the first chunk of a large one.
  absl::StatusOr<std::string> Offer(std::string response, int64_t now_ms);
  absl::StatusOr<std::string> Respond(const v1::ResponseChunk& wanted);
  void ForgetOld(int64_t now_ms);

 private:
  // Requires: mutex_ is held.
  absl::StatusOr<std::string> TakeChunk(uint64_t id, size_t offset);

  struct Kept {
    int64_t at_ms = 0;
    std::string bytes;
  };
  std::mutex mutex_;
  std::map<uint64_t, Kept> kept_;
  uint64_t last_id_ = 0;
};

// Replaces each first chunk among the responses by the whole response.
void FetchChunks(peers::Peers& cluster, peers::Responses answers, std::function<void(peers::Responses)> done);

}  // namespace aurora::admin
