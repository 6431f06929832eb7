// Restart: what a request needs to start again, either on another node or under the workflow of another target.
// Thread: one loop. Pure. Memory: one pointer, unless the body has been changed or the targets' workflows differ.
#pragma once

#include <memory>
#include <string_view>
#include <utility>

#include "dataplane/base/memory/buffer_pool.h"
#include "dataplane/filter/step_list.h"

namespace aurora::exchange {

class Restart {
 public:
  bool has_copy() const { return kept_ != nullptr; }
  size_t bytes() const { return kept_ == nullptr ? 0 : kept_->unfiltered.size() + kept_->received.size(); }

  // Is called before the gateway itself rewrites the body, so that another node can get it as the client has sent it.
  void KeepReceived(memory::BufferPool& pool, std::string_view body) { kept().received.Append(pool, body); }
  // One of these two is called before a filter changes the body.
  void KeepUnfiltered(memory::BufferPool& pool, std::string_view body) { kept().unfiltered.Append(pool, body); }
  void AdoptUnfiltered(memory::BodyBuffer& body) { kept().unfiltered.Swap(body); }
  // These two require has_copy().
  std::string_view unfiltered() const { return kept_->unfiltered.view(); }
  std::string_view received() const { return kept_->received.empty() ? unfiltered() : kept_->received.view(); }

  // The targets have different workflows. `first` is that of the first one, with budgets if any of them has those on.
  void PlanSwitches(const steps::StepSource::Workflow& first) {
    kept().differ = true;
    kept_->applied = first.id;
    kept_->budgets = first.budget;
  }
  bool workflows_differ() const { return kept_ != nullptr && kept_->differ; }
  // These three require workflows_differ().
  bool budgets() const { return kept_->budgets; }
  const void* applied_workflow() const { return kept_->applied; }
  void NoteSwitch(const void* workflow) {
    kept_->applied = workflow;
    kept_->switched = true;
  }
  // Whether the first workflow has been replaced by another one.
  bool switched() const { return kept_ != nullptr && kept_->switched; }

  // A filter has named another model, so the request gets new targets. Only the client's body is still of use.
  void ForgetWorkflows(memory::BufferPool& pool) {
    if (has_copy()) {
      auto fresh = std::make_unique<Kept>();
      fresh->received.Append(pool, received());
      kept_ = std::move(fresh);
    }
  }
  // A response is being relayed, so no other node will get the request.
  void StayOnThisNode() {
    if (has_copy() && !kept_->differ) [[unlikely]] {
      kept_.reset();
    }
  }
  // No other attempt can follow.
  void ReleaseCopies() {
    if (has_copy()) {
      kept_->unfiltered.Release();
      kept_->received.Release();
    }
  }

 private:
  struct Kept {
    memory::BodyBuffer unfiltered;  // as the first workflow got it
    memory::BodyBuffer received;    // as the client sent it, if that differs
    const void* applied = nullptr;  // the workflow whose filters have run
    bool budgets = false;
    bool switched = false;
    bool differ = false;
  };

  Kept& kept() {
    if (kept_ == nullptr) {
      kept_ = std::make_unique<Kept>();
    }
    return *kept_;
  }

  std::unique_ptr<Kept> kept_;
};

}  // namespace aurora::exchange
