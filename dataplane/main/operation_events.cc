#include "dataplane/main/operation_events.h"

namespace aurora::server {

std::optional<OperationEvents::Event> OperationEvents::Note(const model::UsageRecord& record) {
  if (record.operation.empty() || (record.unknown_operation && unknown_ >= kUnknownMax)) {
    return std::nullopt;
  }
  const std::string provider(record.provider.view());
  const std::string operation(record.operation.view());
  const std::string selector = provider + "/" + operation;
  const bool unpriced = record.lacks_operation_price() && unpriced_.insert(selector).second;
  const bool ownerless = record.ownerless && ownerless_.insert(selector).second;
  if (!unpriced && !ownerless) {
    return std::nullopt;
  }

  // Webhooks take the text before " has no price" for the subject of the event.
  std::string text = "operation " + operation + " of provider " + provider;
  if (unpriced) {
    text += " has no price, and ";
    text += record.unknown_operation ? "this version does not know how it is billed"
                                     : "its response does not show all that is billed";
    text += record.cost_source == model::CostSource::kEstimate ? ", so its requests are charged an estimate"
                                                               : ", so its requests count as unpriced";
    text += "; store one with aurora-ctl pricing set " + selector + " --per-request USD";
  } else {
    text += " is unknown to this version";
  }
  if (ownerless) {
    text += ". No owner was recorded for it, so teams share whatever it stores";
  }
  if (record.unknown_operation && ++unknown_ == kUnknownMax) {
    text += ". Further unknown operations are not reported until this node restarts";
  }
  return Event{unpriced ? "model_without_price" : "objects_shared", text};
}

}  // namespace aurora::server
