#include "controlplane/main/policy_rules.h"

#include <string>

#include "controlplane/admin/handlers/audit/teach.h"
#include "controlplane/policy/kinds/last_good.h"
#include "controlplane/policy/kinds/resolve.h"
#include "shared/log/log.h"
#include "shared/schema/kinds.h"

namespace aurora::node {
namespace {

void LogStoreState(const store::StoreState& state) {
  const std::string_view name = store::StateName(state.state);
  if (state.state == store::State::kOpen || state.state == store::State::kStopped) {
    log::Info("store state", {{"state", name}});
  } else {
    log::Error("the store does not accept writes", {{"state", name}, {"reason", state.reason}});
  }
}

}  // namespace

void SetPolicyRules(store::StoreOptions* options) {
  admin::TeachKinds(kinds::All(), options);
  options->facts[std::string(schema::kAuthKey)] = kinds::AuthKeyLastGood;
  options->on_state = LogStoreState;
}

}  // namespace aurora::node
