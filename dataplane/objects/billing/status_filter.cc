#include "dataplane/objects/billing/status_filter.h"

#include <memory>
#include <utility>

#include "dataplane/objects/billing/usage.h"
#include "dataplane/objects/registry/object_json.h"

namespace aurora::objects {

void StatusFilter::ChargeIfFinished(dialect::Json status) const {
  const std::string_view state = status["status"].text();
  const ObjectPtr object = scope_.registry().Find(scope_.provider().name, IdOf(status));
  const bool finished =
      state == "completed" || state == "incomplete" || state == "failed" || state == "cancelled" || state == "expired";
  // Once some results are charged, the sum in the status would count them again.
  if (!finished || object == nullptr || object->job == nullptr || object->job->billed ||
      object->job->billed_results > 0) {
    return;
  }
  Bill bill{.object = object, .last = true};
  if (AddUsage(scope_, *object, status, status["request_counts"]["completed"].Int().value_or(1), bill.usage)) {
    scope_.ledger.Charge(std::move(bill));
  }
}

steps::Verdict StatusFilter::OnEvent(const steps::Event& event, steps::Work& /*work*/) {
  if (event.data.find("\"response\"") != std::string_view::npos && tree_.Parse(event.data)) {
    const dialect::Json response = tree_.root()["response"];
    if (!starts_) {
      ChargeIfFinished(response);
    } else if (response.is_object()) {
      running_ = IsRunning(response) ? IdOf(response) : "";
    }
  }
  return steps::Verdict::kPass;
}

steps::Verdict StatusFilter::OnAnswer(int status, std::string_view body, steps::Work& /*work*/) {
  if (status < 300 && !starts_ && tree_.Parse(body)) {
    ChargeIfFinished(tree_.root());
    for (const dialect::Json entry : EntriesOf(tree_.root())) {
      ChargeIfFinished(entry);
    }
  }
  return steps::Verdict::kPass;
}

void StatusFilter::Settle(model::UsageRecord& record) const {
  if (running_.empty()) {
    return;
  }
  Job job = scope_.NewJob(false);
  job.paid_input_tokens = record.tokens.input;
  job.paid_output_tokens = record.tokens.output;
  scope_.ledger.Record({{scope_.provider().name, running_, scope_.key.user_path, std::make_shared<const Job>(job)}},
                       [](int /*result*/) {});
}

}  // namespace aurora::objects
