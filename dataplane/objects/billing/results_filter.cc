#include "dataplane/objects/billing/results_filter.h"

#include <algorithm>
#include <utility>

#include "dataplane/objects/billing/usage.h"

namespace aurora::objects {

void ResultsFilter::AddLine(std::string_view line, Bill& bill) const {
  dialect::JsonTree tree;
  if (++bill.results <= bill.object->job->billed_results || !tree.Parse(line)) {
    return;
  }
  const dialect::Json response = tree.root()["response"];  // Google's; OpenAI's has a body
  const dialect::Json holder = response["body"] ? response["body"] : response;
  if (AddUsage(scope_, *bill.object, holder ? holder : tree.root()["result"]["message"], 1, bill.usage)) {
    bill.usage.back().line = bill.results;
  }
}

void ResultsFilter::OnBytes(std::string_view bytes) {
  while (!bytes.empty()) {
    const size_t end = bytes.find('\n');
    line_.append(bytes.substr(0, std::min(end, kLineBytesMax - line_.size())));
    if (end == std::string_view::npos) {
      return;
    }
    AddLine(line_, bill_);
    line_.clear();
    bytes.remove_prefix(end + 1);
  }
}

void ResultsFilter::Settle(model::UsageRecord& record) const {
  Bill bill = bill_;
  bill.last = record.outcome == model::Outcome::kSuccess;
  if (dialect::JsonTree().Parse(line_)) {  // the last line need not end
    AddLine(line_, bill);
  }
  if (!bill.usage.empty()) {
    scope_.ledger.Charge(std::move(bill));
  }
}

}  // namespace aurora::objects
