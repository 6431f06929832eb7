// Inspection: takes whole content through a plan on behalf of a filter, and turns the result into its verdict. It waits
// for judges, and moves large content to another thread. Thread: one loop.
// Always: the job and the questions own what they read, so it can be destroyed at any time.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "dataplane/filter/step.h"
#include "dataplane/guardrails/engine/passage.h"
#include "dataplane/guardrails/engine/plan.h"

namespace aurora::guard {

// Checking this much against ten patterns and for personal data takes about a millisecond.
inline constexpr size_t kAsideBytes = 64 * 1024;
// With steps::Request::offloads. The worst text of this size takes a few milliseconds.
inline constexpr size_t kOffloadBytes = 8 * 1024;
// Large bodies wait for each other.
inline constexpr Duration kAsideMax = Duration::Seconds(60);

// What the checks of one request and of its responses share. The plan and `user_path` belong to the request's snapshot.
struct Setting {
  std::shared_ptr<const model::Catalog> catalog;
  const Plan& plan;
  std::string_view user_path;
  Workspace& work;
  bool offloads = false;
  int64_t choices = 0;                 // see Indexes::ExpectChoices
  bool for_tool = false;               // see Originals::Scope
  const LoopMemory* memory = nullptr;  // null: restored secrets are not remembered
  StoredFiles files = {};
  FoundValues* found = nullptr;  // gets what the guardrails find; null: the request is not logged

  Setting With(const Plan& other) const {
    return {catalog, other, user_path, work, offloads, choices, for_tool, memory, files, found};
  }
};

class Inspection {
 public:
  // `setting` outlives it.
  Inspection(const Setting& setting, bool output) : setting_(setting), output_(output) {
    if (setting.found != nullptr) {
      report_.found.emplace();
    }
  }

  steps::Verdict Begin(const Passage::Subject& subject, std::string_view content, steps::Work& work);
  // All events of a stream, which have passed the other checks and now go to the judges.
  steps::Verdict BeginStream(std::string events, steps::Work& work);
  steps::Verdict OnReply(int status, std::string_view body, steps::Work& work);
  // Frees the text of the latest verdict.
  void Release() { run_ = nullptr; }

  // For content that report() has blocked.
  steps::Verdict Block(steps::Work& work) const;
  steps::Verdict RejectAsBusy(steps::Work& work);

  // Empty while another thread has it.
  Report& report() { return report_; }
  const Report& report() const { return report_; }
  size_t held_bytes() const;
  // Of the results of the request and of its response, the record keeps the more severe one.
  void Settle(model::UsageRecord& record) const;

 private:
  class Aside;

  steps::Verdict Start(steps::Work& work);
  steps::Verdict RunAside(steps::Work& work);
  steps::Verdict Act(Passage::State state, steps::Work& work);

  const Setting& setting_;
  const bool output_;
  Report report_;
  std::shared_ptr<Aside> run_;
  bool aside_ = false;  // another thread has `run_`
};

}  // namespace aurora::guard
