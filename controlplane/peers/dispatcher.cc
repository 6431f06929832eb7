#include "controlplane/peers/dispatcher.h"

#include "shared/base/check.h"

namespace aurora::peers {

absl::Status UnsupportedCall() {
  return absl::UnimplementedError("its version does not support this query");
}

void Dispatcher::Add(const std::string& name, EncodedHandler handler) {
  AURORA_CHECK(!Handles(name));
  handlers_[name] = std::move(handler);
}

void Dispatcher::Dispatch(const std::string& name, const std::string& request, const admin::Reply<Bytes>& reply) const {
  const auto found = handlers_.find(name);
  if (found == handlers_.end()) {
    reply(UnsupportedCall());
    return;
  }
  found->second(request, reply);
}

}  // namespace aurora::peers
