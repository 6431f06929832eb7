#include "controlplane/main/restored_relay.h"

#include <functional>

#include "aurora/v1/local.pb.h"
#include "aurora/v1/restored.pb.h"
#include "shared/base/status.h"

namespace aurora::node {
namespace {

void RelayToPeers(peers::Peers* cluster, const std::string& request, const channel::Reply& reply) {
  v1::RestoredCall call;
  if (!call.ParseFromString(request)) {
    reply(InvalidArgument("the call cannot be read"));
    return;
  }

  const auto collect = [reply](const peers::Responses& nodes) {
    v1::RestoredResponses responses;
    for (const auto& [node_id, page] : nodes) {
      if (page.ok()) {
        responses.add_pages(*page);
      } else if (absl::IsDeadlineExceeded(page.status())) {
        responses.set_timed_out(true);
      }
    }
    reply(responses.SerializeAsString());
  };

  if (call.pulls()) {  // No client waits for a pull, and a full page may take long from another region.
    cluster->CallGroup(peers::Group::kHubs, peers::kExchangeRestored.Within(Duration::Millis(1500)), request, collect);
  } else {
    cluster->CallGroup(peers::Group::kAll, peers::kExchangeRestored, request, collect);
  }
}

}  // namespace

RestoredRelay::RestoredRelay(uv::Loop& loop, uv::Mailbox& mailbox, const std::string& runtime_dir)
    : mailbox_(mailbox), data_plane_(loop, {runtime_dir, channel::Service::kDataPlane, Duration::Seconds(1)}) {}

void RestoredRelay::Start(peers::Peers* cluster, channel::Server& channel, peers::Dispatcher& calls) {
  if (cluster == nullptr) {
    return;
  }

  channel.Serve(channel::Service::kRestored, std::bind_front(RelayToPeers, cluster));
  calls.Handle(peers::kExchangeRestored, [this](const std::string& request, const admin::Reply<std::string>& reply) {
    v1::DataPlaneCall call;
    call.set_exchange_restored(request);
    if (!mailbox_.Post([this, bytes = call.SerializeAsString(), reply] { data_plane_.Call(bytes, reply); })) {
      reply(Unavailable("it is stopping or overloaded"));
    }
  });
}

}  // namespace aurora::node
