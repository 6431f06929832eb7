#include "dataplane/proxy/exchange/request/received_request.h"

#include "dataplane/base/memory/arena.h"
#include "dataplane/proxy/exchange/request/body_jobs.h"

namespace aurora::exchange {
namespace {

// The whole body must arrive within this many body timeouts, even if it keeps arriving.
constexpr int64_t kBodyTimeoutsMax = 5;

}  // namespace

Rejection BodyTooLarge() {
  return admission::ClientError(413, "request_too_large", "The body is larger than this gateway accepts.");
}

Rejection BodyTimedOut() {
  return admission::ClientError(408, "request_timeout", "The body did not arrive in time.");
}

// Placeholders are longer than most values that they replace. Without room for them, the whole body would be copied.
void ReceivedRequest::Reserve() {
  constexpr size_t kBytesPerSpareByte = 256;
  const size_t spare = expected_body_ > memory::BufferPool::kClasses.back() ? expected_body_ / kBytesPerSpareByte : 0;
  Edit().Reserve(*context_.buffers, body_begin() + expected_body_ + kModelNameMax + spare);
}

std::span<char> ReceivedRequest::Room(uint64_t left) {
  constexpr size_t kWorthIt = 8 * 1024;
  constexpr uint64_t kReadMax = 1U << 20;  // a connection reads once in an iteration, and others wait meanwhile
  const std::span<char> room = Edit().Room();
  return left < kWorthIt || room.size() < left ? std::span<char>() : room.first(std::min(left, kReadMax));
}

Rejected ReceivedRequest::Append(std::string_view bytes) {
  if (bytes.size() > context_.options.body_bytes_max - body_size_) {
    return BodyTooLarge();
  }
  Edit().Append(*context_.buffers, bytes);
  body_size_ += static_cast<uint32_t>(bytes.size());
  return std::nullopt;
}

Instant ReceivedRequest::BodyDeadline() const {
  const Duration timeout = context_.options.body_timeout;
  return std::min(started_ + timeout * kBodyTimeoutsMax, context_.now + timeout);
}

std::shared_ptr<DecompressJob> ReceivedRequest::BeginDecompression(uint64_t bytes_max) {
  const auto compression = encoding_ == Encoding::kZstd ? http::Compression::kZstd : http::Compression::kGzip;
  auto job = std::make_shared<DecompressJob>(compression, body(), measured() ? expected_body_ : bytes_max);
  if (measured()) {
    job->output.Reserve(*context_.buffers, body_begin() + expected_body_ + kModelNameMax);
    job->output.AppendInPlace(all().substr(0, body_begin()));
  }
  return job;
}

Rejected ReceivedRequest::EndDecompression(DecompressJob& job) {
  if (job.result() == http::Decompressed::kStopped) {
    return admission::ClientError(413, "request_too_large", "The decompressed body is too large for this gateway.");
  }
  if (job.result() == http::Decompressed::kMalformed) {
    return admission::ClientError(
        400, "invalid_encoding",
        encoding_ == Encoding::kZstd ? "The body is not valid zstd." : "The body is not valid gzip.");
  }
  expected_body_ = static_cast<uint32_t>(job.size());
  if (measured()) {
    Edit().Swap(job.output);
    body_size_ = expected_body_;
  }
  stage_ = measured() ? Stage::kDecompressed : Stage::kMeasured;
  return std::nullopt;
}

void ReceivedRequest::ReplaceTarget(std::string_view target) {
  const std::string_view rest = context_.arena->Copy(all().substr(target_size_));
  Edit().Shorten(buffer_.size());
  Edit().Append(*context_.buffers, target);
  Edit().Append(*context_.buffers, rest);
  target_size_ = static_cast<uint32_t>(target.size());
}

bool ReceivedRequest::skippable() const {
  return ended_ || (!awaits_continue_ && skipped_ < kSkipMax);
}

bool ReceivedRequest::Skip(size_t bytes) {
  skipped_ += static_cast<uint32_t>(std::min<size_t>(bytes, kSkipMax));
  return skipped_ <= 8 * kSkipMax;
}

}  // namespace aurora::exchange
