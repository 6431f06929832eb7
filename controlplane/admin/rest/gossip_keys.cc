// The routes of the keys that seal gossip.
#include <array>
#include <utility>

#include "controlplane/admin/rest/routes.h"

namespace aurora::admin::rest {
namespace {

using http::Method;

void ListGossipKeys(Call call) {  // NOLINT(performance-unnecessary-value-param): the signature of the table
  Show(call, v1::ListGossipKeysRequest());
}

void InstallGossipKey(Call call) {  // NOLINT(performance-unnecessary-value-param)
  if (v1::InstallGossipKeyRequest request; OptionalBody(call, &request)) {
    Show(call, request);
  }
}

void UseGossipKey(Call call) {  // NOLINT(performance-unnecessary-value-param)
  v1::UseGossipKeyRequest request;
  request.set_fingerprint(call.id);
  Show(call, request);
}

void RemoveGossipKey(Call call) {  // NOLINT(performance-unnecessary-value-param)
  v1::RemoveGossipKeyRequest request;
  request.set_fingerprint(call.id);
  Show(call, request);
}

constexpr std::array kGossipKeyRoutes = {
    Route{Method::kGet, "cluster/gossip-keys", "", ListGossipKeys, {"ListGossipKeys"}},
    Route{Method::kPost, "cluster/gossip-keys", "", InstallGossipKey, {"InstallGossipKey"}},
    Route{Method::kPost, "cluster/gossip-keys/:fingerprint/use", "", UseGossipKey, {"UseGossipKey"}},
    Route{Method::kDelete, "cluster/gossip-keys/:fingerprint", "", RemoveGossipKey, {"RemoveGossipKey"}},
};

}  // namespace

std::span<const Route> GossipKeyRoutes() {
  return kGossipKeyRoutes;
}

}  // namespace aurora::admin::rest
