// Frames of Amazon's event streams, in which Bedrock sends the events of an answer. Reads and writes them.
// Format: total length, length of the headers and CRC-32 of both, 4 bytes each; headers; payload; CRC-32 of everything
// before. A header is the length of its name in one byte, the name, its type (7 = text), the length of its value in two
// bytes, the value. Numbers are big-endian.
// Source: https://docs.aws.amazon.com/transcribe/latest/dg/event-stream.html. Thread: pure. Bounds: kFrameBytesMax.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace aurora::llm {

inline constexpr size_t kFrameBytesMin = 16;
inline constexpr size_t kFrameBytesMax = (16u << 20) - 1;

struct Frame {
  bool valid = false;        // false: the frame is malformed or damaged
  bool exception = false;    // the stream has failed
  std::string_view type;     // of the event or the exception: "contentBlockDelta"
  std::string_view payload;  // JSON
};

// The length of the frame that starts with these bytes. 0: more bytes are needed to tell. Above kFrameBytesMax: the
// stream is damaged.
size_t FrameBytes(std::string_view front);
// Requires: `bytes` is one whole frame.
Frame ReadFrame(std::string_view bytes);

// Appends a frame with an event, or with an exception, which ends a stream that has failed. Call EndFrame when the
// payload stands behind it: between the two the caller may append to `out`. Returns where the frame begins.
size_t BeginFrame(std::string_view type, bool exception, std::string& out);
void EndFrame(size_t begin, std::string& out);

}  // namespace aurora::llm
