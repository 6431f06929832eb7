// Forward, the end of relayed sessions that would otherwise hold a drain until its timeout.
#include <array>

#include "dataplane/base/memory/arena.h"
#include "dataplane/proxy/exchange/drain_notice.h"
#include "dataplane/proxy/peer_forward/forward.h"

namespace aurora::forward {

void Forward::EndSession(exchange::Outbox& out) {
  if (state_ != State::kRelaying) {
    return;
  }

  // Only the node that serves a WebSocket session knows whether a turn runs.
  if (upgraded() && !sent_drain_notice_ && client_frames_.between_frames()) {
    // This is the header of a pong whose mask is zero.
    static constexpr std::array<char, 6> kHeader = {'\x8A', static_cast<char>(0x80U | exchange::kDrainNotice.size())};
    out.upstream.Add(std::string_view(kHeader.data(), kHeader.size()));
    out.upstream.Add(exchange::kDrainNotice);
    sent_drain_notice_ = true;
  }

  // An MCP client opens its stream of notifications again.
  const bool listens = record_.endpoint == model::Endpoint::kMcp && record_.stream && head_.ListensToMcp();
  if (listens && !position_.inside_event()) {
    DropUpstream(out);
    writer_.End(*deps_.context.arena, out.client.pieces_);
    out.close_client = true;
    Finish(Ending::kRelayed, out);
  }
}

}  // namespace aurora::forward
