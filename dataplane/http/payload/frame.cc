#include "dataplane/http/payload/frame.h"

#include <cstdint>

#include "shared/base/crc32.h"

namespace aurora::llm {
namespace {

constexpr size_t kPreludeBytes = 12;
constexpr size_t kChecksumBytes = 4;
constexpr uint8_t kTextHeader = 7;

// Requires: `size` bytes at `at`.
uint32_t BigEndian(std::string_view bytes, size_t at, size_t size) {
  uint32_t value = 0;
  for (size_t i = 0; i < size; ++i) {
    value = (value << 8) | static_cast<uint8_t>(bytes[at + i]);
  }
  return value;
}

bool ReadHeaders(std::string_view headers, Frame& frame) {
  while (!headers.empty()) {
    const size_t name_size = static_cast<uint8_t>(headers[0]);
    const size_t value_at = 1 + name_size + 3;
    if (headers.size() < value_at || static_cast<uint8_t>(headers[1 + name_size]) != kTextHeader) {
      return false;
    }
    const size_t value_size = BigEndian(headers, value_at - 2, 2);
    if (headers.size() < value_at + value_size) {
      return false;
    }
    const std::string_view name = headers.substr(1, name_size);
    const std::string_view value = headers.substr(value_at, value_size);
    if (name == ":message-type") {
      frame.exception = value != "event";
    } else if (name == ":event-type" || name == ":exception-type" || name == ":error-code") {
      frame.type = value;
    }
    headers.remove_prefix(value_at + value_size);
  }
  return true;
}

void PutBigEndian(size_t value, size_t size, size_t at, std::string& out) {
  for (size_t i = 0; i < size; ++i) {
    out[at + i] = static_cast<char>((value >> (8 * (size - 1 - i))) & 0xff);
  }
}

void AppendHeader(std::string_view name, std::string_view value, std::string& out) {
  out += static_cast<char>(name.size());
  out += name;
  out += static_cast<char>(kTextHeader);
  out.append(2, '\0');
  PutBigEndian(value.size(), 2, out.size() - 2, out);
  out += value;
}

}  // namespace

size_t FrameBytes(std::string_view front) {
  return front.size() < 4 ? 0 : BigEndian(front, 0, 4);
}

Frame ReadFrame(std::string_view bytes) {
  Frame frame;
  if (bytes.size() < kPreludeBytes + kChecksumBytes || FrameBytes(bytes) != bytes.size()) {
    return frame;
  }
  const size_t headers_size = BigEndian(bytes, 4, 4);
  const size_t body_size = bytes.size() - kPreludeBytes - kChecksumBytes;
  if (headers_size > body_size || Crc32(bytes.substr(0, 8)) != BigEndian(bytes, 8, 4) ||
      Crc32(bytes.substr(0, bytes.size() - kChecksumBytes)) != BigEndian(bytes, bytes.size() - kChecksumBytes, 4)) {
    return frame;
  }
  frame.valid = ReadHeaders(bytes.substr(kPreludeBytes, headers_size), frame);
  frame.payload = bytes.substr(kPreludeBytes + headers_size, body_size - headers_size);
  return frame;
}

size_t BeginFrame(std::string_view type, bool exception, std::string& out) {
  const size_t begin = out.size();
  out.append(kPreludeBytes, '\0');
  AppendHeader(exception ? ":exception-type" : ":event-type", type, out);
  AppendHeader(":content-type", "application/json", out);
  AppendHeader(":message-type", exception ? "exception" : "event", out);
  PutBigEndian(out.size() - begin - kPreludeBytes, 4, begin + 4, out);
  return begin;
}

void EndFrame(size_t begin, std::string& out) {
  PutBigEndian(out.size() - begin + kChecksumBytes, 4, begin, out);
  PutBigEndian(Crc32(std::string_view(out).substr(begin, 8)), 4, begin + 8, out);
  const uint32_t checksum = Crc32(std::string_view(out).substr(begin));
  out.append(kChecksumBytes, '\0');
  PutBigEndian(checksum, kChecksumBytes, out.size() - kChecksumBytes, out);
}

}  // namespace aurora::llm
