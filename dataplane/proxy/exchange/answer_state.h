// AnswerState: what an Exchange knows about the answer that it relays.
// Thread: one loop. Memory: `carry` holds memory only while an event is spread over several reads, or while the meter
// reads a JSON answer that arrives in several reads. `waiting` is allocated only if a step reads the whole answer or
// every event, or asks a question; `inflater` only for a packed answer.
#pragma once

#include <cstdint>
#include <memory>

#include "dataplane/http/response_writer/answer_writer.h"
#include "dataplane/http/payload/sse.h"
#include "dataplane/http/payload/usage.h"
#include "dataplane/base/memory/buffer_pool.h"
#include "shared/base/time.h"
#include "shared/http/inflate.h"

namespace aurora::exchange {

// An event longer than this is forwarded in parts.
inline constexpr size_t kEventBytesMax = 64 * 1024;

// How the body is read while it is relayed.
enum class Reading : uint8_t {
  kBytes,      // not read: an error, or a body that nobody here can unpack
  kJson,       // read for usage
  kPacked,     // unpacked and read for usage; the client gets it as it is
  kEvents,     // read event by event
  kLongEvent,  // inside an event that was too long to keep; read for usage only
  kWhole,      // collected for the steps; the client has not received a head yet
};

// What is kept while a step waits for a reply, or until the answer is complete.
struct Waiting {
  memory::BodyBuffer lines;  // the answer's head without its framing headers
  memory::BodyBuffer body;   // the answer, or the events that the asking step has not passed yet
  memory::BodyBuffer done;   // events that the asking step has already let through
  memory::BodyBuffer later;  // bytes that the provider sent in the meantime
  size_t shown = 0;          // size of the event at the front of `body` that the question is about
  int status = 0;            // status of the answer
  int step = 0;              // index of the step that asks
  bool asking = false;
  bool last = false;         // the stream ends with the events in `body`
  bool step_ended = false;   // the asking step has been told about that end
  bool ended = false;        // the provider's response is complete
};

struct AnswerState {
  answer::AnswerWriter writer;
  Reading reading = Reading::kBytes;
  llm::UsageMeter meter;
  bool client_blocked = false;
  // The client has received a head and comments from this node, because its provider was silent for long. Another
  // provider can still answer.
  bool early = false;
  // The provider has sent the head of a stream that is translated, and nothing that the client has received. Another
  // provider can still answer.
  bool undecided = false;
  bool unpacks = false;   // the provider packed the answer, and the client gets it unpacked
  bool doubtful = false;  // a refusal that may be due to what this gateway added to the request
  // if the event ended in CR and the next read starts with its LF, the LF is dropped too
  bool last_event_dropped = false;
  memory::BodyBuffer carry;
  uint64_t length_left = 0;  // what is left of a body with a Content-Length
  Instant keepalive_at = Instant::Never();
  llm::SseSplitter splitter;
  std::unique_ptr<Waiting> waiting;
  std::unique_ptr<http::Inflater> inflater;
};

}  // namespace aurora::exchange
