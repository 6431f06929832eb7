// KeepStep: lets clients of the Responses API continue a translated answer by its id. It writes the conversation into
// the request that names one, so any provider can serve it, and keeps the answer for the next request.
// Answers of providers that have the Responses API themselves are kept there. Their ids pass unchanged.
// Thread: one loop. Memory: the items of its request until the answer ends.
// Errors: an id of this gateway's that neither this node nor the one that made it has is refused by name, because the
// model would miss the conversation.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "dataplane/base/json/json.h"
#include "dataplane/filter/step_list.h"
#include "dataplane/translate/response_store/fetch.h"
#include "dataplane/translate/response_store/store.h"

namespace aurora::responses {

class KeepStep final : public steps::RequestFilter {
 public:
  // `now` is the loop's time, and outlives the step. `peers`: null without a cluster.
  KeepStep(Store& store, Peers* peers, const Instant& now, std::string_view owner)
      : store_(store), peers_(peers), now_(now), owner_(owner) {}

  steps::Verdict OnRequest(const steps::Request& request, steps::Work& work) override;
  steps::Verdict OnReply(int status, std::string_view body, steps::Work& work) override;
  std::unique_ptr<steps::ResponseFilter> ForAttempt(int status) const override;
  size_t held_bytes() const override { return input_.size() + (fetch_ == nullptr ? 0 : fetch_->held_bytes()); }

 private:
  class Keeper;
  enum class Input : uint8_t { kUnchanged, kExpanded, kTooLarge };
  void BeginFetch(dialect::Json root);
  steps::Verdict Expand(dialect::Json root, steps::Work& work);
  Input ReadInput(dialect::Json input);
  steps::Verdict KeepAnswer(std::string_view text, std::string_view response, steps::Work& work) const;

  Store& store_;
  Peers* const peers_;
  const Instant& now_;
  const std::string owner_;
  std::unique_ptr<Fetch> fetch_;
  memory::SharedBytes body_;  // the request, while it waits for the fetch
  std::string previous_;      // the response that the request continues
  std::string input_;         // the request's own items
  bool keeps_ = false;        // the client has not declined it
};

// Adds the step to requests for the Responses API. Thread: one loop.
class Source final : public steps::StepSource {
 public:
  Source(Store& store, const Instant& now, Peers* peers = nullptr) : store_(store), peers_(peers), now_(now) {}

  // Chooses the steps after this one; null: there are none.
  void SetNext(steps::StepSource* next) { next_ = next; }
  void StepsFor(const steps::Request& request, const model::Snapshot& snapshot, steps::StepList& steps) override;
  Workflow WorkflowOf(const steps::Request& request, const model::Snapshot& snapshot) const override {
    return next_ == nullptr ? Workflow() : next_->WorkflowOf(request, snapshot);
  }
  std::vector<std::string_view> ModelsWithOtherGuardrails(const steps::Request& request,
                                                          const model::Snapshot& snapshot) const override {
    return next_ == nullptr ? std::vector<std::string_view>() : next_->ModelsWithOtherGuardrails(request, snapshot);
  }
  bool MayDisableBudgets(std::string_view user_path, const model::Snapshot& snapshot) const override {
    return next_ != nullptr && next_->MayDisableBudgets(user_path, snapshot);
  }

 private:
  Store& store_;
  Peers* const peers_;
  const Instant& now_;
  steps::StepSource* next_ = nullptr;
};

}  // namespace aurora::responses
