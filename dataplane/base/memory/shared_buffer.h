// SharedBuffer: a BodyBuffer whose bytes can be shared without a copy, for example with a job on another thread.
// Thread: one loop. Any thread may read shared bytes, but the share must be dropped on the loop.
// Memory: nothing is allocated until the bytes are shared.
// Always: shared bytes neither change nor go away. If the owner changes or frees them first, the share keeps the
// memory.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "dataplane/base/memory/buffer_pool.h"

namespace aurora::memory {

// Bytes that stay valid as long as `owner`.
struct SharedBytes {
  std::string_view view;
  std::shared_ptr<const void> owner;
};

class SharedBuffer {
 public:
  SharedBuffer() = default;
  ~SharedBuffer() { Release(); }
  SharedBuffer(const SharedBuffer&) = delete;
  SharedBuffer& operator=(const SharedBuffer&) = delete;

  // For any change. It costs a copy if the bytes are still shared.
  BodyBuffer& Edit(BufferPool& pool) {
    if (share_ != nullptr) [[unlikely]] {
      const std::string_view bytes = view();
      if (EndSharing()) {
        buffer_.Append(pool, bytes);
      }
    }
    return buffer_;
  }
  void Release() {
    if (share_ != nullptr) [[unlikely]] {
      EndSharing();
    }
    buffer_.Release();
  }
  // Keeps the present view() valid.
  std::shared_ptr<const void> Share() {
    if (share_ == nullptr) {
      share_ = std::make_shared<BodyBuffer>();
    }
    return share_;
  }

  std::string_view view() const { return buffer_.view(); }
  size_t size() const { return buffer_.size(); }
  size_t capacity() const { return buffer_.capacity(); }
  bool holds_memory() const { return buffer_.holds_memory(); }

 private:
  // True: a share has taken the memory.
  [[gnu::noinline]] bool EndSharing() {
    const std::shared_ptr<BodyBuffer> share = std::move(share_);
    if (share.use_count() > 1) {
      share->Swap(buffer_);
    }
    return share.use_count() > 1;
  }

  BodyBuffer buffer_;
  std::shared_ptr<BodyBuffer> share_;  // empty until it takes the memory
};

// Shares `bytes` if they lie in `buffer`, which may be null, and copies them otherwise.
inline SharedBytes ShareOrCopy(std::string_view bytes, SharedBuffer* buffer) {
  const std::string_view all = buffer == nullptr ? std::string_view() : buffer->view();
  const std::less_equal<> at_most;
  if (!all.empty() && at_most(all.data(), bytes.data()) &&
      at_most(bytes.data() + bytes.size(), all.data() + all.size())) {
    return {bytes, buffer->Share()};  // NOLINT(clang-analyzer-core.CallAndMessage): `all` is empty without it
  }
  const auto copy = std::make_shared<const std::string>(bytes);
  return {*copy, copy};
}

}  // namespace aurora::memory
