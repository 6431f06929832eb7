#include "tests/sim/connection/playback.h"

#include <algorithm>
#include <array>

#include "dataplane/websocket/codec/frame.h"
#include "shared/http/deflate.h"
#include "tests/sim/connection/provider_formats.h"

namespace aurora::connsim {
namespace {

// The body of a response with status 200, in the parts in which it is written.
struct Body {
  std::vector<std::string> parts;
  size_t usage_part = SIZE_MAX;  // the first that reports tokens
};

// Some servers repeat the text in a member that the protocol does not have.
std::string WithSnapshot(const Attempt& attempt, const std::string& data) {
  const bool repeats = attempt.api != Api::kMcp && attempt.number % 5 == 4 && data.ends_with('}');
  return repeats ? Cat(data.substr(0, data.size() - 1), R"(,"snapshot":")", attempt.secret, "\"}") : data;
}

std::string Render(const Attempt& attempt, const Event& event) {
  const std::string data = WithSnapshot(attempt, event.data);
  if (attempt.api == Api::kRealtime) {
    memory::Arena arena(0);
    return std::string(websocket::Frame(websocket::Opcode::kText, data, std::nullopt, arena));
  }
  const std::string_view line_end = attempt.script.has(kCrLf) ? "\r\n" : "\n";
  return Cat(event.name.empty() ? "" : Cat("event: ", event.name, line_end), "data: ", data, line_end, line_end);
}

Body StreamBody(const Attempt& attempt, std::string_view call_id, Rng& rng) {
  const Script& script = attempt.script;
  Stream stream = StreamOf(attempt, call_id, rng);
  std::string partial;
  if (BreaksBody(script.fault)) {
    const size_t count = script.right_after_opening ? stream.opening : rng.Below(stream.final + 1);
    if (script.inside_event && script.fault != Fault::kErrorEvent && count < stream.final) {
      const std::string next = Render(attempt, stream.events[count]);
      partial = next.substr(0, 1 + rng.Below(next.size() - 6));  // never all of its data
    }
    stream.events.resize(count);
    if (script.fault == Fault::kErrorEvent) {
      stream.events.push_back(ErrorEvent(attempt, call_id));
    }
  }
  Body body;
  for (const Event& event : stream.events) {
    body.usage_part = event.has_usage ? std::min(body.usage_part, body.parts.size()) : body.usage_part;
    body.parts.push_back(Render(attempt, event));
    if (script.has(kComments) && &event != &stream.events.back() && rng.OneIn(3)) {
      body.parts.back() += ": ping\n\n";
    }
    // A body may be anyone's text, so all of its lines are content. An id would promise that an MCP call can be
    // resumed.
    if (script.has(kComments) && attempt.api != Api::kRealtime) {
      const size_t field = attempt.api == Api::kMcp ? 1 : attempt.number % 3 * size_t{body.parts.size() > 1};
      body.parts.back().insert(0, Cat(std::array{"id: ", ": ", " : "}[field], attempt.secret, "\n"));
    }
    constexpr size_t kCommentBytes = 60'000;
    for (size_t size = 0; &event == &stream.events.front() && size < script.padding_bytes; size += kCommentBytes) {
      body.parts.push_back(Cat(":", std::string(kCommentBytes, '-'), "\n\n"));
    }
  }
  if (!partial.empty()) {
    body.parts.push_back(partial);
  } else if (script.has(kUnterminated) && script.fault == Fault::kNone) {
    std::string& last = body.parts.back();
    last.resize(last.size() - (script.has(kCrLf) ? 2 : 1) * (1 + rng.Below(2)));
  }
  if (script.has(kByteOrderMark) && !body.parts.empty()) {
    body.parts.front().insert(0, "\xef\xbb\xbf");
  }
  return body;
}

Body JsonBody(const Attempt& attempt, std::string_view call_id, Rng& rng) {
  const Fault fault = attempt.script.fault;
  const std::string text =
      fault == Fault::kErrorEvent ? ErrorEvent(attempt, call_id).data : WholeResponse(attempt, call_id);
  const size_t cut = 1 + rng.Below(text.size() - 1);
  Body body;
  body.parts = {text.substr(0, cut)};
  if (fault == Fault::kNone || fault == Fault::kErrorEvent) {
    body.parts.push_back(text.substr(cut));
  }
  return body;
}

Body Compressed(const Body& plain, Rng& rng) {
  std::string text;
  for (const std::string& part : plain.parts) {
    text += part;
  }
  const std::string bytes = http::Gzip(text);
  const size_t cut = 1 + rng.Below(bytes.size() - 1);
  return {.parts = {bytes.substr(0, cut), bytes.substr(cut)}};
}

Playback PlayBody(Attempt& attempt, std::string_view call_id, Rng& rng) {
  const Script& script = attempt.script;
  Body body = attempt.stream ? StreamBody(attempt, call_id, rng) : JsonBody(attempt, call_id, rng);
  for (const std::string& part : body.parts) {
    attempt.largest_event = std::max(attempt.largest_event, part.size());
    attempt.body_bytes += part.size();
  }
  body = script.has(kGzip) ? Compressed(body, rng) : std::move(body);
  size_t length = 0;
  for (const std::string& part : body.parts) {
    length += part.size();
  }
  const bool abandoned = script.fault == Fault::kHalfThenReset || script.fault == Fault::kHalfThenStall;
  const bool frames = attempt.api == Api::kRealtime;
  const bool until_close =
      script.fault == Fault::kHalfThenClose || (script.has(kUntilClose) && script.fault != Fault::kHalfThenLastChunk);
  const bool has_length = !until_close && script.has(kContentLength) == attempt.stream;
  const bool chunked = !frames && !until_close && !has_length;
  const std::string head = Cat("HTTP/1.1 200 OK\r\nContent-Type: ",
                               !attempt.stream          ? "application/json"
                               : script.has(kPlainType) ? "text/plain"
                                                        : "text/event-stream",
                               script.has(kCrLf) && attempt.stream ? "; padding=" + std::string(600, 'x') : "", "\r\n",
                               script.has(kGzip) ? "Content-Encoding: gzip\r\n" : "",
                               until_close  ? "Connection: close"
                               : has_length ? Cat("Content-Length: ", length + (abandoned ? 100 : 0))
                                            : "Transfer-Encoding: chunked",
                               "\r\n\r\n");
  Playback playback;
  playback.pieces.push_back({script.head_delay, frames ? "" : head});
  size_t offset = playback.pieces.back().bytes.size();
  for (size_t i = 0; i < body.parts.size(); ++i) {
    playback.pieces.push_back({script.gap, chunked ? Chunk(body.parts[i]) : std::move(body.parts[i])});
    offset += playback.pieces.back().bytes.size();
    attempt.usage_end = i == body.usage_part ? offset : attempt.usage_end;
  }
  playback.pieces.push_back({std::min(script.gap, Duration::Millis(30)), chunked && !abandoned ? "0\r\n\r\n" : ""});
  if (script.fault == Fault::kHalfThenReset) {
    playback.ending = Playback::Ending::kReset;
  } else if (!abandoned && (until_close || script.has(kSilentClose))) {
    playback.ending = Playback::Ending::kClose;
  }
  return playback;
}

// The status says that it has failed, but the body has the model's text.
Playback ErrorWithEvents(const Attempt& attempt, Duration delay) {
  const std::string ping = attempt.script.has(kComments) ? "data:\n\n" : "";
  const std::string events =
      ping + Cat(R"(data: {"choices":[{"index":0,"delta":{"content":")", attempt.text, "\"}}]}\n\n");
  const bool gzip = attempt.script.has(kGzip);
  return PlainResponse(500, gzip ? http::Gzip(events) : events, delay,
                       Cat("Content-Type: text/event-stream\r\n", gzip ? "Content-Encoding: gzip\r\n" : ""));
}

}  // namespace

Playback PlainResponse(int status, std::string_view body, Duration delay, std::string_view headers) {
  return {.pieces = {{delay, Cat("HTTP/1.1 ", status, " Status\r\n", headers, "Content-Length: ", body.size(),
                                 "\r\n\r\n", body)}}};
}

Playback PlayAttempt(Attempt& attempt, std::string_view target, std::string_view call_id, Rng& rng) {
  const Duration delay = attempt.script.head_delay;
  const auto error = [&](int status, std::string_view code, std::string_view message) {
    return PlainResponse(status, ErrorBody(attempt.api, status, code, message), delay);
  };
  switch (attempt.script.fault) {
    case Fault::kReset:
      return {.pieces = {{delay, ""}}, .ending = Playback::Ending::kReset};
    case Fault::kStall:
      return {};
    case Fault::kRedirect:
      return PlainResponse(307, "", delay, Cat("Location: /moved", target, "\r\n"));
    case Fault::kRedirectWithoutLocation:
      return PlainResponse(307, "", delay, "");
    case Fault::kRateLimit:
      return error(429, "rate_limit_exceeded", "Slow down.");
    case Fault::kServerError:
      if (attempt.stream && attempt.api == Api::kChat && rng.OneIn(2)) {
        return ErrorWithEvents(attempt, delay);
      }
      if (attempt.api == Api::kChat && rng.OneIn(2)) {  // as OpenRouter quotes what its own provider has sent
        return PlainResponse(
            500, Cat(R"({"error":{"message":"Failed.","metadata":{"raw":)", Quoted(attempt.text), "}}}"), delay);
      }
      return error(rng.OneIn(2) ? 500 : 503, "server_error", "The server had an error.");
    case Fault::kContextOverflow:
      return error(400, "context_length_exceeded", "prompt is too long: maximum context length is 8 tokens");
    case Fault::kUnsupported:
      return attempt.api == Api::kResponses ? error(404, "not_found", "Not found.")
                                            : error(400, "unknown_parameter", "Unknown parameter: stream_options");
    case Fault::kForeignJson:
      // A list of numbers is not empty, but has no first element that a reader could take.
      return PlainResponse(504, rng.OneIn(4) ? "[1]" : R"({"message":"Endpoint request timed out"})", delay);
    case Fault::kHtml:
      return PlainResponse(502, "<html>\n<title>502 Bad Gateway</title>\n</html>\n", delay,
                           "Content-Type: text/html\r\n");
    case Fault::kNone:
    case Fault::kErrorEvent:
    case Fault::kHalfThenClose:
    case Fault::kHalfThenLastChunk:
    case Fault::kHalfThenReset:
    case Fault::kHalfThenStall:
      break;
  }
  return PlayBody(attempt, call_id, rng);
}

}  // namespace aurora::connsim
