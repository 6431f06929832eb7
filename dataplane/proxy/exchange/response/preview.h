// ResponsePreview: holds back the start of a provider's response until its body shows whether it is a failure after
// which another credential or target should be tried, or a stream with a wrong Content-Type.
// Thread: one loop. Pure. Memory: one pooled buffer while a response is held; see llm::FailureDetector for its bounds.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/memory/buffer_pool.h"
#include "dataplane/http/payload/failure_class.h"
#include "dataplane/http/response_writer/answer_writer.h"

namespace aurora::exchange {

class ResponsePreview {
 public:
  // Whether the body of this response can show what its headers do not.
  static bool MayShowFailure(const http::Head& head);
  static bool MayBeMislabelled(const http::Head& head) {
    return head.status == 200 && (head.body == http::Head::Body::kNone || !answer::HasEvents(head));
  }

  struct Purpose {
    bool classifies : 1 = false;
    bool past_opening : 1 = false;  // see llm::FailureDetector::Body
    bool sniffs : 1 = false;
    bool brief : 1 = false;        // only a rate limit counts, and nothing fails because the response is held
    bool reads_error : 1 = false;  // The caller needs the whole error, even if it does not need its class.
  };
  void Begin(const http::Head& head, Purpose purpose, memory::BufferPool& pool);
  // Empty: more of the body is needed. `last`: the body has ended.
  std::optional<llm::FailureClass> Add(std::string_view bytes, bool last, memory::BufferPool& pool);
  // Ends the preview. Returns the body so far; it and `head` lie in the arena. A stream gets its right Content-Type.
  std::string_view Take(http::Head& head, memory::Arena& arena);

  int status() const { return reading_.status; }
  bool brief() const { return reading_.purpose.brief; }
  size_t held_bytes() const { return buffer_.size(); }
  // See llm::FailureDetector.
  bool opened() const { return reading_.detector.opened(); }
  bool decided() const { return reading_.detector.decided(); }
  bool accepted() const { return reading_.status / 100 == 2; }
  // The body that is still held, of a successful response.
  std::string_view accepted_bytes() const { return accepted() && !buffer_.empty() ? body() : std::string_view(); }

 private:
  std::string_view body() const { return buffer_.view().substr(reading_.body_begin); }
  void BeginDetector(bool events);

  memory::BodyBuffer buffer_;  // the headers, then the body
  struct Reading {
    llm::FailureDetector detector;
    uint32_t body_begin = 0;
    uint16_t status = 0;
    Purpose purpose;
    bool compressed : 1 = false;
    bool mislabelled : 1 = false;
  } reading_;
};

}  // namespace aurora::exchange
