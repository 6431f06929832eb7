// ResponsePreview: holds back the start of a provider's response until its body shows whether it is a failure after
// which another credential or target should be tried.
// Thread: one loop. Pure. Memory: one pooled buffer while a response is held; see llm::FailureDetector for its bounds.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/memory/buffer_pool.h"
#include "dataplane/http/payload/failure_class.h"
#include "shared/http/message.h"

namespace aurora::exchange {

class ResponsePreview {
 public:
  // Whether the body of this response can show a failure that its status does not.
  static bool Helps(const http::Head& head);

  // `past_opening`: see llm::FailureDetector::Body.
  void Begin(const http::Head& head, bool past_opening, memory::BufferPool& pool);
  // Empty: more of the body is needed. `last`: the body has ended.
  std::optional<llm::FailureClass> Add(std::string_view bytes, bool last, memory::BufferPool& pool);
  // Ends the preview. Returns the body so far; it and `head` lie in the arena.
  std::string_view Take(http::Head& head, memory::Arena& arena);
  void Discard() { buffer_.Release(); }

  // Of the latest response.
  bool accepted() const { return accepted_; }

 private:
  memory::BodyBuffer buffer_;  // the headers, then the body
  llm::FailureDetector detector_;
  uint32_t body_begin_ = 0;
  bool accepted_ = false;
};

}  // namespace aurora::exchange
