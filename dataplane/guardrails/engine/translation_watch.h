// TranslationWatch: keeps a translation from hiding what guardrails would have found in the relayed response.
// Source: docs/guardrails.md#translated-responses. Thread: one loop. Bounds: kJunctionBytesMax for judges.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "dataplane/guardrails/engine/plan.h"
#include "dataplane/guardrails/engine/seam.h"
#include "dataplane/translate/ir/observer.h"

namespace aurora::guard {

class TranslationWatch final : public dialect::Observer {
 public:
  static constexpr size_t kJunctionBytesMax = size_t{1} << 20;

  explicit TranslationWatch(const Checks& checks) : checks_(checks) {}

  std::optional<std::string> OnFile(std::string_view media_type, std::string_view base64) override;
  void OnText(dialect::BlockKind kind, std::string_view text, bool new_block) override;
  void OnTextsEnd() override;
  void OnErrorBody(std::string_view body) override;
  void OnEarlyError(std::string_view data, dialect::Failure& failure) override;

  // Whether something that cannot be checked has been translated since the last call.
  bool TakeUnreadable() { return std::exchange(unreadable_, false); }
  // The provider's error had more than the usual members, so its message may quote the model.
  bool error_has_content() const { return error_has_content_; }
  // At the end of a stream: events for the judges, with the text around each place where the translation has cut one.
  std::string TakeJunctions();
  size_t held_bytes() const { return junctions_.size(); }

 private:
  struct RunningText {
    std::string end;  // at least the last Seam::kSideBytes
    Seam seam;        // at its latest cut
  };

  void KeepJunction(const Seam& seam);

  const Checks& checks_;
  std::map<dialect::BlockKind, RunningText> texts_;
  std::string junctions_;
  bool unreadable_ = false;
  bool error_has_content_ = false;
};

}  // namespace aurora::guard
