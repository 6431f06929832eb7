#include "controlplane/admin/usage_copies/chunks.h"

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <memory>
#include <utility>

#include "aurora/v1/sums.pb.h"
#include "shared/base/status.h"

namespace aurora::admin {
namespace {

constexpr size_t kResponseChunkBytes = 900'000;
constexpr int64_t kChunksKeptMs = 20'000;

absl::Status TooLargeToSend() {
  return ResourceExhausted("its part of the report is too large; use a filter or a shorter time range");
}

struct ChunkFetch {
  void Finish() {
    if (--pending == 0) {
      done(std::move(answers));
    }
  }

  peers::Responses answers;
  std::function<void(peers::Responses)> done;
  std::atomic<size_t> pending = 1;
};

void AppendChunk(peers::Peers& cluster, const std::shared_ptr<ChunkFetch>& fetch, size_t index,
                 v1::ResponseChunk chunk) {
  auto& [node_id, response] = fetch->answers[index];
  if (response->append(chunk.data()).size() >= chunk.total_bytes()) {
    fetch->Finish();
    return;
  }
  chunk.clear_data();
  chunk.set_offset(response->size());
  auto receive = [&cluster, fetch, index](const peers::Responses& answers) {
    v1::ResponseChunk next;
    if (!answers.empty() && next.ParseFromString(answers.front().second.value_or("")) && !next.data().empty()) {
      AppendChunk(cluster, fetch, index, std::move(next));
      return;
    }
    fetch->answers[index].second = Unavailable("its response was interrupted");
    fetch->Finish();
  };
  cluster.CallNodes(node_id, peers::kResponseChunk, chunk, std::move(receive));
}

}  // namespace

absl::StatusOr<std::string> ChunkStore::Offer(std::string response, int64_t now_ms) {
  if (response.size() <= kResponseChunkBytes) {
    return response;
  }
  const std::lock_guard lock(mutex_);
  size_t bytes = response.size();
  for (const auto& [id, kept] : kept_) {
    bytes += kept.bytes.size();
  }
  if (bytes > kChunkedBytesMax) {
    return TooLargeToSend();
  }
  last_id_ = std::max(last_id_ + 1, static_cast<uint64_t>(now_ms));  // A restart must not repeat an id.
  kept_[last_id_] = {now_ms, std::move(response)};
  return TakeChunk(last_id_, 0);
}

absl::StatusOr<std::string> ChunkStore::Respond(const v1::ResponseChunk& wanted) {
  const std::lock_guard lock(mutex_);
  return TakeChunk(wanted.response_id(), wanted.offset());
}

absl::StatusOr<std::string> ChunkStore::TakeChunk(uint64_t id, size_t offset) {
  const auto kept = kept_.find(id);
  if (kept == kept_.end() || offset >= kept->second.bytes.size()) {
    return NotFound("the response has expired");
  }
  v1::ResponseChunk chunk;
  chunk.set_response_id(id);
  chunk.set_offset(offset);
  chunk.set_total_bytes(kept->second.bytes.size());
  chunk.set_data(kept->second.bytes.substr(offset, kResponseChunkBytes));
  if (offset + chunk.data().size() == chunk.total_bytes()) {
    kept_.erase(kept);
  }
  return chunk.SerializeAsString();
}

void ChunkStore::ForgetOld(int64_t now_ms) {
  const std::lock_guard lock(mutex_);
  std::erase_if(kept_, [now_ms](const auto& one) { return std::abs(now_ms - one.second.at_ms) >= kChunksKeptMs; });
}

void FetchChunks(peers::Peers& cluster, peers::Responses answers, std::function<void(peers::Responses)> done) {
  const auto fetch = std::make_shared<ChunkFetch>();
  fetch->answers = std::move(answers);
  fetch->done = std::move(done);
  size_t room = kChunkedBytesMax;
  for (size_t i = 0; i < fetch->answers.size(); ++i) {  // NOLINT(*.Move): this function is still pending
    absl::StatusOr<std::string>& response = fetch->answers[i].second;
    v1::ResponseChunk first;
    if (!response.ok() || !first.ParseFromString(*response) || first.response_id() == 0) {
      continue;
    }
    if (first.total_bytes() > room) {
      response = TooLargeToSend();
      continue;
    }
    room -= first.total_bytes();
    response->clear();
    response->reserve(first.total_bytes());
    ++fetch->pending;
    AppendChunk(cluster, fetch, i, std::move(first));
  }
  fetch->Finish();
}

}  // namespace aurora::admin
