#include "dataplane/translate/clouds/event_stream.h"

#include <algorithm>
#include <array>
#include <optional>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/http/payload/frame.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/http/payload/sse.h"
#include "dataplane/translate/anthropic/messages.h"
#include "dataplane/translate/bedrock/converse.h"
#include "shared/crypto/encoding.h"

namespace aurora::clouds {
namespace {

// The text of a member; "" if it is no string.
std::string StringMember(std::string_view object, std::string_view name) {
  const std::string_view value = llm::FindMember(object, name);
  dialect::JsonTree tree;
  std::string text;
  if (value.starts_with('"') && tree.Parse(value)) {
    dialect::AppendUnescaped(text, tree.root().text());
  }
  return text;
}

void AppendErrorEvent(const dialect::Failure& failure, std::string& out) {
  out += "event: error\ndata: ";
  dialect::WriteMessagesError(failure, out);
  out += "\n\n";
}

dialect::Failure FailureOfException(const llm::Frame& frame) {
  dialect::JsonTree tree;
  tree.Parse(frame.payload);
  dialect::Failure failure = dialect::ReadConverseError(502, frame.type, tree.root());
  if (failure.status == 503) {
    failure.status = 529;
  }
  if (failure.message.empty()) {
    failure.message = "The provider's stream has failed.";
  }
  return failure;
}

// Only these exceptions are members of the stream in Amazon's service description.
std::string_view StreamExceptionOf(std::string_view error_type) {
  if (error_type == "rate_limit_error") {
    return "throttlingException";
  }
  if (error_type == "overloaded_error") {
    return "serviceUnavailableException";
  }
  if (error_type == "timeout_error") {
    return "modelTimeoutException";
  }
  return error_type == "api_error" || error_type.empty() ? "internalServerException" : "validationException";
}

void AppendEventFrame(std::string_view type, std::string_view payload, std::string& out) {
  const size_t begin = llm::BeginFrame(type, /*exception=*/false, out);
  out += payload;
  llm::EndFrame(begin, out);
}

void EncodeInvokeEvent(std::string_view raw, std::string& out) {
  std::string joined(raw.size(), '\0');
  const llm::SseEvent event = llm::ParseSseEvent(raw, joined.data());
  const std::string_view type = llm::FindMember(event.data, "type");

  if (event.event == "error" || type == R"("error")") {
    EncodeInvokeError(event.data, out);
  } else if (event.data.starts_with('{') && type != R"("ping")") {
    AppendEventFrame("chunk", R"({"bytes":")" + crypto::Base64Encode(event.data) + R"("})", out);
  } else if (raw.find_first_not_of("\r\n") != std::string_view::npos) {
    AppendEventFrame("ping", "{}", out);
  }
}

}  // namespace

void InvokeStreamDecoder::Read(std::string_view bytes, std::string& out) {
  if (inflater_ == nullptr) {
    ReadPlain(bytes, out);
    return;
  }

  std::array<char, 4096> room{};
  for (bool more = true; more && state_ != State::kFailed;) {
    const auto size = inflater_->Next(bytes, room);
    if (!size.ok()) {
      Fail(out);
      return;
    }
    ReadPlain({room.data(), *size}, out);
    more = !bytes.empty() || *size == room.size();
  }
}

void InvokeStreamDecoder::ReadPlain(std::string_view bytes, std::string& out) {
  if (state_ == State::kStart && !bytes.empty()) {
    state_ = bytes.front() == '\0' ? State::kFrames : State::kNoFrames;
  }
  if (state_ == State::kNoFrames) {
    out += bytes;
  }
  if (state_ != State::kFrames) {
    return;
  }

  incomplete_ += bytes;
  std::string_view rest = incomplete_;
  while (state_ == State::kFrames && rest.size() >= llm::kFrameBytesMin) {
    const size_t size = llm::FrameBytes(rest);
    if (size < llm::kFrameBytesMin || size > llm::kFrameBytesMax) {
      Fail(out);
    } else if (size <= rest.size()) {
      ReadFrame(rest.substr(0, size), out);
      rest.remove_prefix(size);
    } else {
      break;
    }
  }

  if (rest.size() < incomplete_.size()) {
    std::string(rest).swap(incomplete_);  // An idle stream keeps no buffer.
  }
}

void InvokeStreamDecoder::ReadFrame(std::string_view bytes, std::string& out) {
  const llm::Frame frame = llm::ReadFrame(bytes);
  if (!frame.valid) {
    Fail(out);
    return;
  }
  if (frame.exception) {
    AppendErrorEvent(FailureOfException(frame), out);
    state_ = State::kFailed;
    return;
  }
  if (frame.type != "chunk") {
    return;
  }

  std::optional<std::string> data = crypto::Base64Decode(StringMember(frame.payload, "bytes"));
  if (!data.has_value() || data->empty()) {
    Fail(out);
    return;
  }

  // Amazon may add a chunk of its own, which has no type. In JSON, a line break can only be white space.
  const std::string type = StringMember(*data, "type");
  if (!type.empty() && type.find_first_of("\r\n") == std::string::npos) {
    std::ranges::replace_if(*data, [](char c) { return c == '\r' || c == '\n'; }, ' ');
    out.append("event: ").append(type).append("\ndata: ").append(*data).append("\n\n");
  }
}

void InvokeStreamDecoder::Fail(std::string& out) {
  dialect::Failure failure;
  failure.status = 502;
  failure.message = "The provider's stream is damaged.";
  AppendErrorEvent(failure, out);
  state_ = State::kFailed;
}

void EncodeInvokeStream(std::string_view events, std::string& out) {
  llm::SseSplitter splitter;
  while (!events.empty()) {
    const size_t size = splitter.Next(events).bytes;
    EncodeInvokeEvent(events.substr(0, size), out);
    events.remove_prefix(size);
  }
}

void EncodeInvokeError(std::string_view error, std::string& out) {
  const size_t begin = llm::BeginFrame(StreamExceptionOf(StringMember(error, "error.type")), /*exception=*/true, out);
  out += R"({"message":")";
  dialect::AppendEscaped(out, StringMember(error, "error.message"));
  out += R"("})";
  llm::EndFrame(begin, out);
}

}  // namespace aurora::clouds
