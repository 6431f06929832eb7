// Passage: takes a request or a whole answer through its plan: the texts are checked, judges are asked, and then system
// prompts or the originals of redacted texts are put in. A response that a client could read both as events and as a
// document passes two rounds of checks and judges, one for each reading.
// Thread: one at a time, which may change between calls. Bounds: RemoteCheck::BytesMax.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/filter/step.h"
#include "dataplane/guardrails/engine/body_check.h"
#include "dataplane/guardrails/engine/plan.h"
#include "dataplane/guardrails/engine/recall.h"
#include "dataplane/guardrails/engine/remote_check.h"
#include "dataplane/guardrails/engine/text_pass.h"
#include "dataplane/http/routes/route_info.h"

namespace aurora::guard {

class Passage {
 public:
  struct Subject {
    bool output = false;
    Form form = Form::kBody;
    bool checked = false;                      // only judges and what follows them are missing
    const routes::RouteInfo* route = nullptr;  // of a request
    model::Dialect dialect_there = model::Dialect::kOpenAi;
    std::string_view user_path = {};
    bool takes_edits = false;                        // as steps::Request
    std::shared_ptr<const Recall> recall = nullptr;  // null: the caller has no restored secrets
  };
  enum class State : uint8_t { kAsks, kBlocked, kDone };

  // `content` must stay valid until Keep. The plan belongs to the catalog.
  Passage(std::shared_ptr<const model::Catalog> catalog, const Plan& plan, const Subject& subject,
          std::string_view content)
      : catalog_(std::move(catalog)), plan_(plan), subject_(subject), content_(content) {}

  State Run(Workspace& work, Report& report);
  // Takes the reply to TakeQuestion().
  State OnReply(int status, std::string_view body, Workspace& work, Report& report);
  // After kAsks.
  steps::Question TakeQuestion() { return *std::exchange(question_, std::nullopt); }
  // Makes the content independent of the caller of `work`. It then stays valid as long as the result.
  std::shared_ptr<const void> Keep(const steps::Work& work);
  // Replaces the content, if `text` has a value.
  void Become(std::optional<std::string> text);

  std::string_view content() const { return content_; }
  // Unless they are empty, content() still lacks these changes.
  std::span<const steps::Edit> edits() const { return edits_; }
  bool changed() const { return changed_ || !edits_.empty(); }

 private:
  const Checks& checks() const { return subject_.output ? plan_.output : plan_.input; }
  const Guardrail& judge() const { return *checks().judges[next_]; }
  TextPass Pass(Workspace& work, Report& report, uint8_t authors = kAllAuthors) const {
    return {plan_, subject_.output, form_, work, report, authors};
  }
  State BeginRound(Form form, Workspace& work, Report& report);
  bool CheckTexts(Workspace& work, Report& report);
  State AskNext(Workspace& work, Report& report);
  State Finish(Workspace& work, Report& report);
  bool HideKnownValues(const Recall* recall, Workspace& work, Report& report);
  void ApplyReplacements();
  bool BeginRemoteCheck(Workspace& work, Report& report);
  bool TakeResult(const RemoteResult& result, Workspace& work, Report& report);
  bool TakeTexts(const RemoteResult& result, Workspace& work, Report& report);

  const std::shared_ptr<const model::Catalog> catalog_;
  const Plan& plan_;
  const Subject subject_;
  Form whole_form_ = subject_.form;  // as the first check has read the content
  Form form_ = Form::kBody;          // of this round
  std::string_view content_;
  std::string own_;  // holds the content once it has changed
  bool changed_ = false;
  Edits replacements_;  // holds the texts of `edits_`
  std::vector<steps::Edit> edits_;
  size_t next_ = 0;                   // of the judges
  std::vector<std::string> texts_;    // that it checks
  std::vector<std::string> decoded_;  // the same for Type::kRemote
  RemoteCheck::Subject remote_subject_;
  std::unique_ptr<RemoteCheck> remote_;  // null between judges
  std::optional<steps::Question> question_;
};

}  // namespace aurora::guard
