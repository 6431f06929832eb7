// Echoes the WebSocket messages of one client with the gateway's codec, for the Autobahn suite
// (tests/e2e/websocket_api/soak_websocket.py). The client's socket is the standard input.
#include <array>
#include <string_view>

#include <sys/socket.h>
#include <unistd.h>

#include "dataplane/websocket/codec/frame.h"
#include "dataplane/websocket/codec/handshake.h"
#include "shared/http/decoder.h"

namespace aurora::websocket {
namespace {

constexpr size_t kMessageBytesMax = size_t{16} << 20;

// Valid until the next call; "": the client has left.
std::string_view Receive() {
  static std::array<char, 65536 + memory::kPaddingBytes> buffer;
  const ssize_t size = read(STDIN_FILENO, buffer.data(), buffer.size() - memory::kPaddingBytes);
  return {buffer.data(), size < 0 ? 0 : static_cast<size_t>(size)};
}

bool Send(std::string_view bytes) {
  return send(STDIN_FILENO, bytes.data(), bytes.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(bytes.size());
}

// `in` gets the bytes after the handshake.
bool Accept(std::string_view& in) {
  static http::HeadScratch scratch;
  const http::Limits limits;
  http::Decoder decoder(http::Decoder::Kind::kRequest, limits, &scratch);
  http::Decoder::Event event = http::Decoder::Event::kNeedMore;
  while (event == http::Decoder::Event::kNeedMore && !(in = Receive()).empty()) {
    event = decoder.Next(in);
  }
  return event == http::Decoder::Event::kHead && CheckHandshake(decoder.head()).empty() &&
         Send(AcceptLines(decoder.head()) + "\r\n");
}

void Echo(std::string_view in) {
  Decoder decoder(true, kMessageBytesMax);
  memory::Arena arena;
  const auto reply = [&arena](Opcode opcode, std::string_view payload) {
    return Send(Frame(opcode, payload, std::nullopt, arena));
  };
  for (bool open = true; open; arena.Reset()) {
    switch (decoder.Next(in, arena)) {
      case Decoder::Event::kNeedMore:
        in = Receive();
        open = !in.empty();
        break;
      case Decoder::Event::kText:
        open = reply(Opcode::kText, decoder.payload());
        break;
      case Decoder::Event::kBinary:
        open = reply(Opcode::kBinary, decoder.payload());
        break;
      case Decoder::Event::kPing:
        open = reply(Opcode::kPong, decoder.payload());
        break;
      case Decoder::Event::kPong:
        break;
      case Decoder::Event::kClose:
      case Decoder::Event::kError:
        reply(Opcode::kClose, ClosePayload(decoder.code(), decoder.payload()));
        return;
    }
  }
}

}  // namespace
}  // namespace aurora::websocket

int main() {
  if (std::string_view in; aurora::websocket::Accept(in)) {
    aurora::websocket::Echo(in);
  }
  // Closing with unread bytes would send a reset, which can destroy the close frame.
  shutdown(STDIN_FILENO, SHUT_WR);
  while (!aurora::websocket::Receive().empty()) {
  }
}
