#include "dataplane/http/payload/sse.h"

#include <cstring>

#include "dataplane/http/payload/frame.h"

namespace aurora::llm {
namespace {

// The offset of the first CR or LF at or after `from`; in.size() if there is none.
size_t FindLineEnd(std::string_view in, size_t from) {
  const char* begin = in.data() + from;
  const size_t n = in.size() - from;
  const void* lf = std::memchr(begin, '\n', n);
  const size_t to_lf = lf == nullptr ? n : static_cast<size_t>(static_cast<const char*>(lf) - begin);
  const void* cr = std::memchr(begin, '\r', to_lf);
  return from + (cr == nullptr ? to_lf : static_cast<size_t>(static_cast<const char*>(cr) - begin));
}

}  // namespace

// A length that no frame has ends the frame, and whoever reads it finds it damaged.
SseSplitter::Step SseSplitter::NextFrame(std::string_view in) {
  constexpr uint32_t kLengthBytes = 4;
  size_t pos = 0;
  for (; frame_read_ < kLengthBytes; ++frame_read_, ++pos) {
    if (pos == in.size()) {
      return {pos, false, false};
    }
    frame_length_ = (frame_length_ << 8) | static_cast<uint8_t>(in[pos]);
  }
  const size_t left = frame_length_ < kFrameBytesMin ? 0 : frame_length_ - frame_read_;
  if (left > in.size() - pos) {
    frame_read_ += static_cast<uint32_t>(in.size() - pos);
    return {in.size(), false, false};
  }
  frame_length_ = frame_read_ = 0;
  return {pos + left, true, false};
}

SseSplitter::Step SseSplitter::Next(std::string_view in) {
  if (!text_) [[unlikely]] {
    if (frame_read_ > 0 || in.starts_with('\0')) {
      return NextFrame(in);
    }
    text_ = !in.empty();
  }
  size_t pos = 0;
  while (pos < in.size()) {
    if (skip_lf_) {
      skip_lf_ = false;
      if (in[pos] == '\n') {
        ++pos;
        if (ended_) {
          ended_ = false;
          return {pos, true, true};
        }
        continue;
      }
    }
    ended_ = false;
    const size_t end = FindLineEnd(in, pos);
    if (end > pos) {
      line_started_ = true;
    }
    if (end == in.size()) {
      return {in.size(), false, false};
    }
    pos = end + 1;
    if (in[end] == '\r') {
      if (pos == in.size()) {
        skip_lf_ = true;
      } else if (in[pos] == '\n') {
        ++pos;
      }
    }
    if (line_started_) {
      line_started_ = false;
      event_started_ = true;
    } else if (event_started_) {
      event_started_ = false;
      ended_ = true;
      return {pos, true, false};
    }
  }
  return {in.size(), false, false};
}

SseEvent ParseSseEvent(std::string_view raw, char* scratch) {
  SseEvent out;
  if (!raw.empty() && raw.front() == '\0') [[unlikely]] {
    const Frame frame = ReadFrame(raw);
    return {frame.type, frame.payload, frame.valid};
  }
  size_t joined = 0;
  bool copied = false;
  if (raw.substr(0, 3) == "\xEF\xBB\xBF") {
    raw.remove_prefix(3);
  }
  while (!raw.empty()) {
    const size_t end = FindLineEnd(raw, 0);
    const std::string_view line = raw.substr(0, end);
    // if CR LF ends the line, the LF counts as one more blank line
    raw.remove_prefix(end < raw.size() ? end + 1 : end);
    const size_t colon = line.find(':');
    const std::string_view field = line.substr(0, colon);
    // A field without a colon has an empty value. The value still needs a valid pointer, because it is copied later.
    std::string_view value = line.substr(colon == std::string_view::npos ? line.size() : colon + 1);
    if (!value.empty() && value.front() == ' ') {
      value.remove_prefix(1);
    }
    if (field == "event") {
      out.event = value;
    } else if (field == "data") {
      if (!out.has_data) {
        out.has_data = true;
        out.data = value;
        continue;
      }
      if (!copied) {
        std::memcpy(scratch, out.data.data(), out.data.size());
        joined = out.data.size();
        copied = true;
      }
      scratch[joined++] = '\n';
      std::memcpy(scratch + joined, value.data(), value.size());
      joined += value.size();
      out.data = {scratch, joined};
    } else if (field.find_first_not_of(" \t") != std::string_view::npos && field != "id" && field != "retry") {
      out.has_foreign_line = true;
    }
  }
  return out;
}

}  // namespace aurora::llm
