#include "dataplane/websocket/codec/frame.h"

#include <string>
#include <vector>

#include "dataplane/websocket/codec/handshake.h"
#include "tests/support/test.h"

namespace aurora::websocket {
namespace {

using namespace std::string_literals;
using Events = std::vector<std::string>;

Events Decode(std::string_view bytes, size_t piece, bool masked = true, size_t limit = 1 << 20) {
  constexpr std::array kNames = {"", "text ", "binary ", "ping ", "pong ", "close ", "error "};
  Decoder decoder(masked, limit);
  memory::Arena arena;
  Events events;
  for (size_t at = 0; at < bytes.size(); at += piece) {
    std::string_view in = bytes.substr(at, piece);
    for (auto event = decoder.Next(in, arena); event != Decoder::Event::kNeedMore; event = decoder.Next(in, arena)) {
      const bool coded = event >= Decoder::Event::kClose;
      events.push_back(kNames[static_cast<size_t>(event)] +
                       (coded ? std::to_string(decoder.code()) : std::string(decoder.payload())));
      if (event == Decoder::Event::kError) {
        return events;
      }
    }
  }
  return events;
}

// `first`: the first byte, with the FIN bit and the opcode.
std::string Masked(int first, std::string_view payload) {
  memory::Arena arena;
  std::string frame(Frame(Opcode::kText, payload, 0x3d21fa37, arena));
  frame[0] = static_cast<char>(first);
  return frame;
}

TEST_CASE("The examples of RFC 6455 are read and written") {
  memory::Arena arena;
  CHECK(Frame(Opcode::kText, "Hello", std::nullopt, arena) == "\x81\x05Hello");
  CHECK(Masked(0x81, "Hello") == "\x81\x85\x37\xfa\x21\x3d\x7f\x9f\x4d\x51\x58");
  CHECK(Decode("\x01\x03Hel\x80\x02lo", 100, false) == Events{"text Hello"});
  CHECK(Frame(Opcode::kBinary, std::string(256, 'x'), std::nullopt, arena).starts_with("\x82\x7e\x01\x00"s));
  CHECK(
      Frame(Opcode::kBinary, std::string(65536, 'x'), std::nullopt, arena).starts_with("\x82\x7f\0\0\0\0\0\x01\0\0"s));
  CHECK(AcceptValue("dGhlIHNhbXBsZSBub25jZQ==") == "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
}

TEST_CASE("Frames may be cut at every byte, and a ping may come between fragments") {
  const std::string long_text = std::string(300, 'a') + "\xc3\xa4" + std::string(70, 'b');
  const std::string bytes = Masked(0x01, long_text.substr(0, 301)) + Masked(0x89, "are you there") + Masked(0x00, "") +
                            Masked(0x80, long_text.substr(301)) + Masked(0x82, "\xff") + Masked(0x81, "") +
                            Masked(0x88, ClosePayload(1000, "bye"));
  for (size_t piece = 1; piece <= bytes.size(); ++piece) {
    REQUIRE(Decode(bytes, piece) ==
            Events{"ping are you there", "text " + long_text, "binary \xff", "text ", "close 1000"});
  }
}

TEST_CASE("A malformed frame names its close code") {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"\x81\x01x", "error 1002"},
      {Masked(0xc1, "x"), "error 1002"},
      {Masked(0x83, "x"), "error 1002"},
      {Masked(0x8b, "x"), "error 1002"},
      {Masked(0x09, "x"), "error 1002"},
      {Masked(0x89, std::string(126, 'x')), "error 1002"},
      {Masked(0x80, "x"), "error 1002"},
      {Masked(0x01, "x") + Masked(0x81, "x"), "error 1002"},
      {Masked(0x88, "x"), "error 1002"},
      {Masked(0x88, "\x03\xed"), "error 1002"},
      {Masked(0x88, "\x03\xe8\xff"), "error 1007"},
      {Masked(0x81, "\xed\xa0\x80"), "error 1007"},
      {Masked(0x81, std::string(100, 'x') + "\xc3" + std::string(100, 'x')), "error 1007"},
      {Masked(0x01, std::string(600, 'x')) + Masked(0x80, std::string(401, 'x')), "error 1009"},
      {"\x82\xff\xff\xff\xff\xff\xff\xff\xff\xffmask", "error 1009"},
  };
  for (const auto& [bytes, error] : cases) {
    CHECK(Decode(bytes, 1, true, 1000) == Events{error});
    CHECK(Decode(bytes, bytes.size(), true, 1000) == Events{error});
  }
}

TEST_CASE("A long reason is cut between characters") {
  CHECK(ClosePayload(1008, std::string(122, 'x') + "\xc3\xa4") == "\x03\xf0" + std::string(122, 'x'));
}

}  // namespace
}  // namespace aurora::websocket
