// WebSocket frames: the events do not depend on how the bytes are split, and a message survives being encoded.
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/websocket/codec/frame.h"
#include "shared/base/check.h"
#include "shared/base/utf8.h"

namespace {

using aurora::websocket::Decoder;
using Events = std::vector<std::pair<Decoder::Event, std::string>>;

Events Decode(std::string_view bytes, size_t piece, bool masked, size_t limit) {
  Decoder decoder(masked, limit);
  aurora::memory::Arena arena;
  Events events;
  for (size_t at = 0; at < bytes.size(); at += piece) {
    std::string_view in = bytes.substr(at, piece);
    for (Decoder::Event event{}; (event = decoder.Next(in, arena)) != Decoder::Event::kNeedMore;) {
      events.emplace_back(event, decoder.payload());
      if (event == Decoder::Event::kError) {
        return events;
      }
    }
    AURORA_CHECK(in.empty() && decoder.held_bytes() <= limit);
  }
  return events;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  for (const bool masked : {false, true}) {
    AURORA_CHECK(Decode(bytes, size + 1, masked, 1000) == Decode(bytes, 1 + size % 7, masked, 1000));
  }
  aurora::memory::Arena arena;
  const auto mask = static_cast<uint32_t>(size * 0x9e3779b1U);
  const Events again = Decode(Frame(aurora::websocket::Opcode::kText, bytes, mask, arena), 1 + size % 97, true, size);
  AURORA_CHECK(again.size() == 1);
  AURORA_CHECK(aurora::Utf8PrefixSize(bytes) == size ? again[0].second == bytes
                                                     : again[0].first == Decoder::Event::kError);
  return 0;
}
