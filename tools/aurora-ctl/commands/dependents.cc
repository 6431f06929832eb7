// Names the dependents of an entity before it is deleted.
#include "shared/policyfile/dependents.h"

#include <map>
#include <utility>
#include <vector>

#include "shared/json/parse.h"
#include "shared/policyfile/form.h"
#include "tools/aurora-ctl/apply.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

// The policy as an apply would leave it, with one of the pruned entities still there.
class PolicyAfter {
 public:
  PolicyAfter(Session& session, const v1::ApplyResponse& plan) : session_(session) {
    for (const v1::AppliedDocument& document : plan.documents()) {
      planned_[{document.kind(), document.name()}] = &document;
    }
  }

  std::string WarningOf(const v1::AppliedDocument& pruned) {
    policyfile::Dependents dependents(pruned.kind(), pruned.name());
    for (const std::string_view kind : dependents.KindsToRead()) {
      for (const Entry& entry : Of(std::string(kind))) {
        if (entry.pruned == nullptr || entry.pruned == &pruned) {
          dependents.Add(kind, entry.entity);
        }
      }
    }
    return dependents.Warning();
  }

 private:
  struct Entry {
    Json entity;
    const v1::AppliedDocument* pruned = nullptr;
  };

  const std::vector<Entry>& Of(const std::string& kind) {
    const auto [found, added] = read_.try_emplace(kind);
    std::vector<Entry>& entries = found->second;
    if (!added) {
      return entries;
    }
    (void)EachEntity(session_, kind, [&](const Json& entity) {  // the apply reports its own errors
      const auto document = policyfile::DocumentOf(kind, entity);
      const auto plan =
          document.ok() && document->has_value() ? planned_.find({kind, (*document)->name}) : planned_.end();
      if (plan == planned_.end() || plan->second->result() == "unchanged") {
        entries.push_back({entity});
      } else if (plan->second->result() == "deleted") {
        entries.push_back({entity, plan->second});
      }
    });
    for (const auto& [name, plan] : planned_) {
      if (name.first == kind && (plan->result() == "created" || plan->result() == "changed")) {
        entries.push_back({ParseOrderedJson(plan->after().empty() ? "{}" : plan->after())});
      }
    }
    return entries;
  }

  Session& session_;
  std::map<std::pair<std::string, std::string>, const v1::AppliedDocument*> planned_;
  std::map<std::string, std::vector<Entry>> read_;  // by kind
};

}  // namespace

void WarnOfDependents(Session& session, const std::string& kind, const std::string& id) {
  policyfile::Dependents dependents(kind, id);
  for (const std::string_view other : dependents.KindsToRead()) {
    const auto add = [&dependents, other](const Json& entity) { dependents.Add(other, entity); };
    const auto may_depend = [&dependents](const v1::AuthKey& key) { return dependents.MayInclude(key); };
    if (!EachEntity(session, std::string(other), add, may_depend).ok()) {
      break;  // the delete reports its own errors
    }
  }
  if (const std::string warning = dependents.Warning(); !warning.empty()) {
    session.Fail(kOk, "warning: " + warning);
    session.review.question = "Delete it anyway?";
  }
}

void WarnOfPrunedDependents(Session& session, v1::ApplyRequest request) {
  request.set_dry_run(true);
  v1::ApplyResponse plan;
  if (!session.client->Call(request, &plan).ok()) {
    return;  // the apply fails in the same way
  }
  for (const v1::AppliedDocument& document : plan.documents()) {
    if (document.undescribed()) {
      session.Fail(kOk, "warning: no file describes " + document.kind() + " " + Cell(document.name()) +
                            (document.has_label() ? " (" + Cell(document.label()) + ")" : "") + ", so it is pruned");
      session.review.question = "Apply and prune anyway?";
    }
  }

  PolicyAfter policy(session, plan);
  for (const v1::AppliedDocument& document : plan.documents()) {
    if (const std::string warning = document.result() == "deleted" ? policy.WarningOf(document) : "";
        !warning.empty()) {
      session.Fail(kOk, "warning: " + warning);
      session.review.question = "Apply and prune anyway?";
    }
  }
}

}  // namespace aurora::ctl
