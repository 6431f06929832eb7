// AnswerWriter: writes one answer to the client: the head, the framed body, and the event that ends a broken stream. It
// also decides whether the connection is kept. Every answer on the client port is written here.
// Source: RFC 9112 sections 6 and 7. Thread: one loop. Pure. Memory: some bytes; text is rendered in the arena.
// Errors: none. Lifetime: output is valid until the arena is reset.
// Always: there is one head. It is followed by exactly the body that it announces, or the connection is closed.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "dataplane/http/payload/errors.h"
#include "dataplane/base/memory/arena.h"
#include "dataplane/base/memory/pieces.h"
#include "shared/http/encoder.h"
#include "shared/http/message.h"

namespace aurora::answer {

// How the client detects the end of the body.
enum class Framing : uint8_t { kNotBegun, kNoBody, kLength, kChunked, kUntilClose };
std::string_view NameOf(Framing framing);

// The properties of the request that affect how its answer is written.
struct Asker {
  bool head = false;        // a HEAD request: no body follows
  bool old_client = false;  // HTTP/1.0: does not know chunked framing
  bool keep = true;         // the connection may serve another request
  uint8_t idle_s = 0;       // how long the client may keep it idle; 0: it is not told
};

// The ids that an answer's head names.
struct RequestIds {
  std::string_view own = {};       // "": the answer has its own
  std::string_view upstream = {};  // the provider's; "" if it gave none
  bool anthropic = false;          // the caller reads `own` from the header request-id too
  uint16_t attempts = 0;           // 0: neither they nor the target are named
  std::string_view provider = {};
  std::string_view model = {};
};

// Whether a header from the server behind this node is relayed to the client. Hop-by-hop headers, headers that
// Connection lists and Content-Length are never relayed.
using Passes = bool (*)(const http::Header& header);

// Whether the body is a stream of events, compressed or not: server-sent ones or Amazon's frames.
bool HasEvents(const http::Head& head);
// Whether they are Amazon's frames.
bool HasFrames(const http::Head& head);
// Whether the body is an uncompressed stream of events.
bool IsEventStream(const http::Head& head);
// Whether the body is uncompressed.
bool IsIdentity(const http::Head& head);

// Adds the header with the cost to a response with status 200, whose head is still at the start of `client`.
void InsertCost(int64_t nano_usd, memory::Arena& arena, memory::Pieces& client);

class AnswerWriter {
 public:
  // Adds header lines to every head that this writer writes. Each ends in CRLF. They must outlive the writer.
  void AddLines(std::string_view lines) { lines_ = lines; }
  std::string_view lines() const { return lines_; }

  // Tells the client's SDK that it must not send the request again by itself.
  void ForbidRetry() { forbids_retry_ = true; }

  // Writes the head of an answer from a server behind this node.
  // `length_may_change`: the body gets new framing, because parts of it may be removed or added.
  void Relay(const http::Head& head, const Asker& asker, Passes passes, const RequestIds& ids,
             bool length_may_change, memory::Arena& arena, memory::Pieces& client);
  // Writes head and body of an answer that has arrived completely. `lines` are LinesOf(head).
  size_t RelayWhole(std::string_view lines, const Asker& asker, std::string_view body, memory::Arena& arena,
                    memory::Pieces& client);
  // Status line, relayed headers and request id: the whole head except its framing.
  static std::string_view LinesOf(const http::Head& head, Passes passes, const RequestIds& ids,
                                  memory::Arena& arena);
  // Writes a complete answer of this node. `content_type` "": it has no body. `extra_lines` end in CRLF. Returns what
  // Body() returns.
  size_t Own(int status, std::string_view content_type, std::string_view body, const RequestIds& ids,
             std::string_view extra_lines, const Asker& asker, memory::Arena& arena, memory::Pieces& client);

  // Writes the head of a stream of this node's own. `extra_lines` end in CRLF.
  void BeginEvents(const RequestIds& ids, const Asker& asker, std::string_view extra_lines, memory::Arena& arena,
                   memory::Pieces& client, std::string_view content_type = "text/event-stream; charset=utf-8");

  // Writes the next bytes of the body. Returns how many of them the client receives.
  size_t Body(std::string_view bytes, memory::Arena& arena, memory::Pieces& client);
  // Ends a complete answer.
  void End(memory::Arena& arena, memory::Pieces& client);
  // Ends an answer that cannot be completed. A stream gets an error event. The caller must close the connection of any
  // other answer, so that no client takes it for complete. `inside_event`: the bytes so far end within an event.
  // Nothing can follow a part of a frame, so such a stream is left without an end too. Returns what Body() returns.
  size_t Break(llm::ErrorRenderer render_event, const llm::ApiError& error, bool inside_event, memory::Arena& arena,
               memory::Pieces& client);

  bool begun() const { return framing_ != Framing::kNotBegun; }
  Framing framing() const { return framing_; }
  bool events() const { return events_; }  // the body is a stream of server-sent events
  // Valid after the head. False: the head said Connection: close, or the body ends when the connection is closed.
  bool keeps_connection() const { return keep_; }

 private:
  void AppendAddedLines(http::Buffer& head) const;
  void ChooseFraming(const http::Head& head, const Asker& asker, bool length_may_change);

  std::string_view lines_;
  Framing framing_ = Framing::kNotBegun;
  bool keep_ = true;
  bool events_ = false;
  bool frames_ = false;  // the relayed events are Amazon's frames
  bool forbids_retry_ = false;
};

}  // namespace aurora::answer
