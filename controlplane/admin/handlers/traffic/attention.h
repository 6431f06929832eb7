// AttentionReader: collects the reports from which verdicts::JudgeAttention says what needs attention.
// Source: docs/reference/verdicts.md#attention. Thread: any; the reply may come on another one.
// Bounds: callers with the same permissions share the reports on traffic for two seconds, so their cost does not grow
// with the number of open dashboards. The status is read for every call.
// Errors: PermissionDenied for a role that may not read budgets. Always: each report is read with the caller's role.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "aurora/v1/rest.pb.h"
#include "controlplane/admin/handlers/handlers.h"

namespace aurora::admin {

class AttentionReader {
 public:
  explicit AttentionReader(Handlers& handlers) : handlers_(handlers) {}

  void Read(const Caller& caller, const Reply<v1::GetAttentionResponse>& reply);

 private:
  class Round;

  std::shared_ptr<Round> RoundFor(const Caller& caller);

  Handlers& handlers_;
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<Round>> rounds_;  // by the role, the paths and the node of their callers
};

}  // namespace aurora::admin
