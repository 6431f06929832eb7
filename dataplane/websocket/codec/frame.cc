#include "dataplane/websocket/codec/frame.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "shared/base/utf8.h"

namespace aurora::websocket {
namespace {

static_assert(std::endian::native == std::endian::little, "masks are turned as little-endian words");

constexpr size_t kControlBytesMax = 125;
constexpr uint8_t kLength16 = 126;
constexpr uint8_t kLength64 = 127;

using Block = uint32_t __attribute__((vector_size(16)));

bool IsControl(Opcode opcode) {
  return opcode >= Opcode::kClose;
}

// Returns the mask for the bytes that follow.
uint32_t CopyMasked(std::string_view from, uint32_t mask, char* to) {
  size_t at = 0;
  for (; at + sizeof(Block) <= from.size(); at += sizeof(Block)) {
    Block block;
    std::memcpy(&block, from.data() + at, sizeof block);
    block ^= mask;
    std::memcpy(to + at, &block, sizeof block);
  }
  for (; at < from.size(); ++at) {
    to[at] = static_cast<char>(from[at] ^ static_cast<char>(mask));
    mask = std::rotr(mask, 8);
  }
  return mask;
}

bool MayBeSent(uint16_t code) {
  return (code >= 1000 && code <= 1003) || (code >= 1007 && code <= 1014) || (code >= 3000 && code <= 4999);
}

}  // namespace

Decoder::Event Decoder::Next(std::string_view& in, memory::Arena& arena) {
  if (message_opcode_ == Opcode::kContinuation && !message_.empty()) {
    std::string().swap(message_);
  }
  while (!failed_ && (in_frame_ || ReadHeader(in))) {
    const bool control = IsControl(opcode_);
    std::string& joined = control ? control_ : message_;
    const std::string_view part = in.substr(0, left_);
    in.remove_prefix(part.size());
    left_ -= part.size();
    in_frame_ = left_ > 0;
    const bool complete = !in_frame_ && final_;
    std::string_view payload = part;
    if (!complete || !joined.empty()) {
      joined.resize(joined.size() + part.size());
      mask_ = CopyMasked(part, mask_, joined.data() + joined.size() - part.size());
      payload = joined;
    } else if (masked_) {
      char* const plain = arena.Allocate(part.size());
      CopyMasked(part, mask_, plain);
      payload = {plain, part.size()};
    }
    if (complete) {
      return Complete(control ? opcode_ : std::exchange(message_opcode_, Opcode::kContinuation), payload);
    }
    if (in_frame_) {
      break;
    }
  }
  return failed_ ? Event::kError : Event::kNeedMore;
}

bool Decoder::ReadHeader(std::string_view& in) {
  const auto length_bytes = [this]() -> size_t {
    const uint8_t length = header_[1] & 0x7f;
    return length == kLength64 ? 8 : length == kLength16 ? 2 : 0;
  };
  while (header_size_ < 2 || header_size_ < 2 + length_bytes() + ((header_[1] & 0x80) != 0 ? 4 : 0)) {
    if (in.empty()) {
      return false;
    }
    header_[header_size_++] = static_cast<uint8_t>(in.front());
    in.remove_prefix(1);
  }
  header_size_ = 0;
  final_ = (header_[0] & 0x80) != 0;
  opcode_ = static_cast<Opcode>(header_[0] & 0x0f);
  left_ = length_bytes() == 0 ? header_[1] & 0x7fU : 0;
  for (size_t i = 0; i < length_bytes(); ++i) {
    left_ = left_ << 8U | header_[2 + i];
  }
  mask_ = 0;
  if (masked_) {
    std::memcpy(&mask_, &header_[2 + length_bytes()], sizeof mask_);
  }
  if (!CheckHeader()) {
    return false;
  }
  control_.clear();
  message_opcode_ = IsControl(opcode_) || opcode_ == Opcode::kContinuation ? message_opcode_ : opcode_;
  return true;
}

bool Decoder::CheckHeader() {
  const bool control = IsControl(opcode_);
  if ((header_[0] & 0x70) != 0 || opcode_ > Opcode::kPong || (!control && opcode_ > Opcode::kBinary)) {
    Fail(kProtocolError, "reserved bits or opcode");
  } else if (((header_[1] & 0x80) != 0) != masked_) {
    Fail(kProtocolError, masked_ ? "a client must mask its frames" : "a server must not mask its frames");
  } else if (control && (!final_ || left_ > kControlBytesMax)) {
    Fail(kProtocolError, "a control frame is fragmented or too long");
  } else if (!control && (opcode_ == Opcode::kContinuation) == (message_opcode_ == Opcode::kContinuation)) {
    Fail(kProtocolError, "the fragments of a message are out of order");
  } else if (!control && left_ > message_bytes_max_ - message_.size()) {
    Fail(kMessageTooBig, "the message exceeds server.limits.websocket_message_max_bytes");
  }
  return !failed_;
}

Decoder::Event Decoder::Complete(Opcode opcode, std::string_view payload) {
  payload_ = payload;
  switch (opcode) {
    case Opcode::kText:
      return IsUtf8(payload) ? Event::kText : Fail(kInvalidText, "the text is not UTF-8");
    case Opcode::kPing:
      return Event::kPing;
    case Opcode::kPong:
      return Event::kPong;
    case Opcode::kClose:
      return CompleteClose();
    case Opcode::kBinary:
    case Opcode::kContinuation:
      break;
  }
  return Event::kBinary;
}

Decoder::Event Decoder::CompleteClose() {
  code_ = kNoCode;
  if (payload_.empty()) {
    return Event::kClose;
  }
  const auto byte = [this](size_t i) { return static_cast<unsigned char>(payload_[i]); };
  code_ = payload_.size() < 2 ? 0 : static_cast<uint16_t>(byte(0) << 8U | byte(1));
  if (!MayBeSent(code_)) {
    return Fail(kProtocolError, "invalid close code");
  }
  payload_.remove_prefix(2);
  return IsUtf8(payload_) ? Event::kClose : Fail(kInvalidText, "the reason is not UTF-8");
}

Decoder::Event Decoder::Fail(uint16_t code, std::string_view what) {
  failed_ = true;
  code_ = code;
  payload_ = what;
  return Event::kError;
}

std::string_view Frame(Opcode opcode, std::string_view payload, std::optional<uint32_t> mask, memory::Arena& arena) {
  const size_t length_bytes = payload.size() < kLength16 ? 0 : payload.size() <= UINT16_MAX ? 2 : 8;
  const size_t header_bytes = 2 + length_bytes + (mask.has_value() ? 4 : 0);
  char* const frame = arena.Allocate(header_bytes + payload.size());
  const size_t length = length_bytes == 0 ? payload.size() : length_bytes == 2 ? kLength16 : kLength64;
  frame[0] = static_cast<char>(0x80U | static_cast<unsigned>(opcode));
  frame[1] = static_cast<char>(length | (mask.has_value() ? 0x80U : 0U));
  for (size_t i = 0; i < length_bytes; ++i) {
    frame[2 + i] = static_cast<char>(uint64_t{payload.size()} >> (8 * (length_bytes - 1 - i)));
  }
  if (mask.has_value()) {
    std::memcpy(frame + 2 + length_bytes, &*mask, sizeof *mask);
    CopyMasked(payload, *mask, frame + header_bytes);
  } else if (!payload.empty()) {
    std::memcpy(frame + header_bytes, payload.data(), payload.size());
  }
  return {frame, header_bytes + payload.size()};
}

std::string ClosePayload(uint16_t code, std::string_view reason) {
  if (code == kNoCode) {
    return "";
  }
  reason = reason.substr(0, kControlBytesMax - 2);
  return std::string{static_cast<char>(code >> 8U), static_cast<char>(code)}.append(reason, 0, Utf8PrefixSize(reason));
}

}  // namespace aurora::websocket
