// StatusFilter: charges a batch or a background response when a response shows that it has finished.
// Thread: one loop.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "dataplane/base/json/json.h"
#include "dataplane/filter/step.h"
#include "dataplane/objects/registry/ledger.h"

namespace aurora::objects {

class StatusFilter final : public steps::ResponseFilter {
 public:
  // `starts`: the request starts a background response. As a stream it is charged like any other, and becomes a job
  // only if it ends early, because the provider continues it.
  // `id`: the object in the path, or "".
  StatusFilter(const Scope& scope, bool starts, std::string id)
      : scope_(scope), starts_(starts), running_(std::move(id)) {}

  uint8_t sees() const override { return kEvents | kBody; }
  steps::Verdict OnEvent(const steps::Event& event, steps::Work& work) override;
  steps::Verdict OnBody(int status, std::string_view body, steps::Work& work) override;
  void Settle(model::UsageRecord& record) const override;

 private:
  void ChargeIfFinished(dialect::Json status) const;
  void ChargeWhatWasRead() const;

  const Scope scope_;
  const bool starts_;
  std::string running_;    // the id of the streamed response, until it has finished
  uint64_t quarters_ = 0;  // of the tokens in its events
  dialect::JsonTree tree_;
};

}  // namespace aurora::objects
