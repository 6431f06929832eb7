// ReceivedRequest: the bytes of the client's request, from its headers until no attempt needs them any more. It
// collects and decompresses the body. Thread: one loop. Pure. Memory: one pooled buffer, which jobs and filters may
// share. Bounds: Options::body_bytes_max, also after decompression.
#pragma once

#include <algorithm>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

#include "dataplane/base/memory/shared_buffer.h"
#include "dataplane/proxy/admission/rejection.h"
#include "dataplane/proxy/exchange/context.h"
#include "shared/http/message.h"

namespace aurora::exchange {

using admission::Rejected;
using admission::Rejection;

class DecompressJob;  // dataplane/proxy/exchange/request/body_jobs.h

Rejection BodyTooLarge();
Rejection BodyTimedOut();

class ReceivedRequest {
 public:
  static constexpr size_t kModelNameMax = 256;

  explicit ReceivedRequest(Context& context) : context_(context) {}

  Context& context() const { return context_; }

  // Whether receiving the body costs more than the checks that can be made without it.
  bool IsCostly(const http::Head& head) const {
    constexpr uint64_t kSmallBytes = 64 * 1024;
    return compressed() || head.body == http::Head::Body::kChunked || head.content_length > kSmallBytes;
  }
  // True once, if the client waits for 100 Continue.
  bool TakeContinue() { return std::exchange(awaits_continue_, false); }

  // The size of the request once its body has arrived, or has been decompressed, as far as that is known.
  uint64_t expected_bytes() const { return std::max<uint64_t>(buffer_.size(), body_begin() + expected_body_); }
  // Allocates expected_bytes(). Accept has done so only for a small body.
  void Reserve();
  // See Exchange::BodyRoom.
  std::span<char> Room(uint64_t left);
  Rejected Append(std::string_view bytes);
  // When the next bytes of the body are due.
  Instant BodyDeadline() const;
  // No more bytes are expected.
  void End() { ended_ = true; }
  bool ended() const { return ended_; }

  // Decompression takes two jobs, so that the size is known before the memory is needed. The first one only measures.
  bool needs_decompression() const { return compressed() && stage_ != Stage::kDecompressed; }
  bool measured() const { return stage_ != Stage::kReceived; }
  // The next of the two. It fails above `bytes_max`.
  std::shared_ptr<DecompressJob> BeginDecompression(uint64_t bytes_max);
  Rejected EndDecompression(DecompressJob& job);

  // For a request that gets its response before its body has arrived.
  bool expects_more() const { return !ended_ && !awaits_continue_; }
  // Whether the rest can be skipped to keep the connection. It may be too long, or may never be sent.
  bool skippable() const;
  // False: too much has been skipped.
  bool Skip(size_t bytes);

  // Of a request that is not routed by its model.
  void ReplaceTarget(std::string_view target);

  // False: it has been freed, so it cannot be sent again.
  bool held() const { return buffer_.holds_memory(); }
  Duration age() const { return context_.now - started_; }
  bool compressed() const { return encoding_ != Encoding::kIdentity; }
  bool path_names_model() const { return path_model_size_ > 0; }
  std::string_view model_in_path() const { return all().substr(0, path_model_size_); }
  std::string_view all() const { return buffer_.view(); }
  // A query, or a path with its query, or what follows the model in a path that names it.
  std::string_view target() const { return all().substr(path_model_size_, target_size_ - path_model_size_); }
  std::string_view headers() const { return Part(target_size_, headers_size_); }
  std::string_view body() const { return Part(body_begin(), body_size_); }
  // The name that the client used.
  std::string_view model() const { return Part(body_begin() + body_size_, model_size_); }
  memory::SharedBuffer& buffer() { return buffer_; }

 protected:
  // The connection is kept if the unwanted rest of a body is no longer than this.
  static constexpr uint32_t kSkipMax = 1U << 20;

  enum class Encoding : uint8_t { kIdentity, kGzip, kZstd, kUnknown };
  enum class Stage : uint8_t { kReceived, kMeasured, kDecompressed };

  memory::BodyBuffer& Edit() { return buffer_.Edit(*context_.buffers); }
  // The sizes below add up to that of the buffer, so this needs none of the checks of substr.
  std::string_view Part(size_t begin, size_t size) const { return {all().data() + begin, size}; }
  size_t body_begin() const { return size_t{target_size_} + headers_size_; }

  Context& context_;
  memory::SharedBuffer buffer_;  // [model in the path][target][headers][body][model]
  Instant started_;
  uint32_t expected_body_ = 0;
  uint32_t path_model_size_ = 0;
  uint32_t target_size_ = 0;  // with the model in the path
  uint32_t headers_size_ = 0;
  uint32_t body_size_ = 0;
  uint32_t model_size_ = 0;
  uint32_t skipped_ = 0;
  Encoding encoding_ = Encoding::kIdentity;
  Stage stage_ = Stage::kReceived;
  bool ended_ = false;
  bool awaits_continue_ = false;
};

}  // namespace aurora::exchange
