#include "dataplane/server/downstream/own_loop_call.h"

#include <utility>

namespace aurora::server {

bool OwnLoopCall::Start(std::unique_ptr<uv::TcpStream> stream, std::string_view request) {
  wire_.Accept(std::move(stream), nullptr);
  return wire_.Write(request);
}

void OwnLoopCall::OnWireData(std::span<char> bytes) {
  loop_.Refresh();
  for (std::string_view in(bytes.data(), bytes.size());;) {
    switch (decoder_.Next(in)) {
      case http::Decoder::Event::kNeedMore:
        return;
      case http::Decoder::Event::kHead:
        observer_.OnHead(decoder_.head());
        break;
      case http::Decoder::Event::kBody:
        observer_.OnBody(decoder_.body());
        break;
      case http::Decoder::Event::kEnd:
      case http::Decoder::Event::kError:
        End();
        return;
    }
  }
}

void OwnLoopCall::End() {
  loop_.Refresh();
  wire_.Close();
  observer_.OnEnd();
}

}  // namespace aurora::server
