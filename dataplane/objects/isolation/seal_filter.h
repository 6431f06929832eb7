// SealFilter: replaces the ids in a stored response, a conversation or their items by sealed ones.
// Thread: one loop. Memory: the ids of one response.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/filter/step.h"
#include "dataplane/objects/registry/ledger.h"

namespace aurora::objects {

class SealFilter final : public steps::ResponseFilter {
 public:
  // `known`: the client's names of the provider's ids that the request has named.
  SealFilter(const Scope& scope, std::string owner, StringMap<std::string> known)
      : scope_(scope), owner_(std::move(owner)), sealed_(std::move(known)) {}

  uint8_t sees() const override { return kEvents | kBody; }
  steps::Verdict OnEvent(const steps::Event& event, steps::Work& work) override;
  steps::Verdict OnBody(int status, std::string_view body, steps::Work& work) override;

 private:
  // False: it has no id to replace.
  bool Seal(std::string_view json, std::string& out);
  void FindIds(dialect::Json value, std::vector<std::string_view>& ids);

  const Scope scope_;
  const std::string owner_;
  StringMap<std::string> sealed_;
  dialect::JsonTree tree_;
  bool translated_ = false;  // this node stores the response, for its key alone
};

}  // namespace aurora::objects
