// RecheckFilter: checks the owners of a request's ids again if a webhook has rewritten it. A client can choose a text
// so that its replacement spells the id of another team's object. Source: docs/reference/stored-objects.md. Thread: one
// loop. Pure. Errors: 404 `object_not_found`; 503 `guardrail_busy` if a large body is not checked in time.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/filter/step_list.h"
#include "dataplane/objects/registry/ledger.h"
#include "dataplane/routing/router/route.h"
#include "shared/base/string_map.h"

namespace aurora::objects {

class RecheckFilter final : public steps::RequestFilter {
 public:
  // What the first check has found.
  struct Checked {
    routing::Route route;
    StringMap<std::string> known_ids;  // the sealed ids, by the provider's ids that have replaced them
    std::vector<std::string> models;   // as Call::models
    bool form = false;
  };

  // `checked` and `filters` outlive it.
  RecheckFilter(const Scope& scope, const Checked& checked, const steps::StepList& filters)
      : scope_(scope), checked_(checked), filters_(filters) {}

  bool sees_request() const override;
  steps::Verdict OnRequest(const steps::Request& request, steps::Work& work) override;
  steps::Verdict OnReply(int status, std::string_view body, steps::Work& work) override;

 private:
  struct Search;

  const Scope scope_;
  const Checked& checked_;
  const steps::StepList& filters_;
  std::shared_ptr<Search> search_;
};

}  // namespace aurora::objects
