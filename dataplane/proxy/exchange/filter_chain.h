// FilterChain: runs the filters of one exchange (dataplane/filter/step.h): over the request in order, over the response
// in reverse order. The policy's filters come first, then those of the current attempt. A translation is the last one,
// so the policy's filters see the client's protocol in both directions.
// Thread: one loop. Pure. Lifetime: the text of a result is valid until the arena is reset.
// Memory: nothing is allocated unless a filter reads every event, asks a question or blocks.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "dataplane/base/memory/buffer_pool.h"
#include "dataplane/filter/step_list.h"
#include "dataplane/proxy/admission/rejection.h"
#include "dataplane/proxy/exchange/context.h"
#include "dataplane/translate/translator/translation.h"

namespace aurora::exchange {

struct Filtered {
  enum Kind : uint8_t {
    kPass,     // all filters have let the input pass unchanged
    kReplace,  // `text` takes its place
    kAsk,      // a filter waits for the reply to `question`
    kBlock,    // `text` has passed, and FilterChain::rejection() follows it
  };
  Kind kind = kPass;
  std::string_view text = {};
  const steps::Question* question = nullptr;
};

class FilterChain {
 public:
  explicit FilterChain(const Context& context) : context_(context) {}

  // For Admission::ApplyWorkflow, before BeginRequest.
  steps::StepList& policy() { return list_; }
  // Removes all filters, because another workflow applies.
  void Clear() {
    list_.Keep(0);
    list_.features = {};
    policy_count_ = next_ = 0;
    pending_.reset();
  }
  const steps::StepList::Features& features() const { return list_.features; }
  // A mask of Step::Sees.
  uint8_t sees() const { return list_.sees(); }

  // The request. After kReplace the caller replaces the body and continues with the new request. Until then
  // the body must stay where it is.
  Filtered BeginRequest(const steps::Request& request);
  Filtered ContinueRequest(const steps::Request& request);
  // After kReplace: steps::Work::edits, which stand for its text unless they are empty.
  std::span<const steps::Edit> TakeRequestEdits() {
    return pending_ == nullptr ? std::span<const steps::Edit>() : std::exchange(pending_->edits, {});
  }
  // The caller has copied the text of kReplace.
  void OnRequestReplaced() const {
    if (next_ > 0) {
      At(next_ - 1).OnRequestReplaced();
    }
  }
  Filtered OnRequestReply(int status, std::string_view reply, const steps::Request& request);

  // What the policy's filters add to the key of the response cache, after the request has passed them.
  std::string CacheKey() const {
    std::string key;
    for (int i = 0; i < policy_count_; ++i) {
      At(i).AppendCacheKey(key);
    }
    return key;
  }

  // The memory that the policy's filters keep of the request.
  size_t held_bytes() const {
    size_t bytes = 0;
    for (int i = 0; i < policy_count_; ++i) {
      bytes += At(i).held_bytes();
    }
    return bytes;
  }

  // Removes the filters of the previous attempt. Null: this one is not translated.
  void SetTranslation(std::unique_ptr<translation::Translation> translation) {
    list_.Keep(policy_count_);
    translation_ = std::move(translation);
  }
  translation::Translation* translation() const { return translation_.get(); }
  bool translates_response() const { return translation_ != nullptr && !translation_->relays_answer(); }
  // The request is about to be written, perhaps for the second time in this attempt.
  void BeginAttempt() {
    list_.Keep(policy_count_);
    if (translation_ != nullptr) {
      list_.Add(*translation_);
    }
  }
  void AddForAttempt(steps::Step& filter) { list_.Add(filter); }
  void OnAttempt(const steps::Attempt& attempt, steps::Edits& edits) const;

  void OnBytes(std::string_view bytes) const {
    for (int i = 0; i < policy_count_; ++i) {
      At(i).OnBytes(bytes);
    }
  }

  // A stream. `wanted`: the Step::Sees that apply to this event.
  Filtered OnEvent(const steps::Event& event, uint8_t wanted);
  // `rest` is a last event without its blank line, or empty.
  Filtered OnStreamEnd(std::string_view rest) { return RunEvents(last(), rest, true); }
  Filtered OnEventReply(int status, std::string_view reply);
  // Whether the question that was asked last came after OnStreamEnd.
  bool stream_ended() const { return pending_->stream_ends; }

  // A complete response. Unless a filter asks or blocks, the result is kReplace. `body` must stay valid as long as
  // the chain. If the translation makes a stream of it, the result is that of OnStreamEnd.
  Filtered OnResponse(int status, std::string_view body) { return RunResponse(last(), status, body, true); }
  Filtered OnResponseReply(int status, std::string_view reply, int response_status);

  bool waiting() const { return pending_ != nullptr && pending_->asking; }
  // Forgets the response, because another attempt follows.
  void DropResponse() {
    pending_.reset();
    for (int i = 0; i < policy_count_; ++i) {
      At(i).OnResponseDropped();
    }
  }
  // After kBlock.
  admission::Rejection rejection() const { return pending_->rejection; }
  bool blocked_by_policy() const { return pending_->filter < policy_count_; }

  // The exchange is over: the policy's filters write what they did into the record.
  void Settle(model::UsageRecord& record) const {
    for (int i = 0; i < policy_count_; ++i) {
      At(i).Settle(record);
    }
  }

 private:
  struct Pending {
    memory::BodyBuffer input;                  // the response, or the events that the asking filter has not passed yet
    memory::BodyBuffer passed;                 // the events that the running filter has let through
    std::optional<std::string_view> original;  // instead of `input`: the response that no filter has changed
    std::span<const steps::Edit> edits;        // of the request
    admission::Rejection rejection;
    size_t asked_size = 0;  // of the event at the front of `input`, which the question is about
    int filter = 0;         // the one that asks or blocks
    bool asking = false;
    bool stream_ends = false;  // with the events in `input`
    bool saw_end = false;      // the asking filter has been told so
  };

  steps::Step& At(int index) const { return list_[static_cast<size_t>(index)]; }
  int last() const { return static_cast<int>(list_.size()) - 1; }
  Pending& pending();
  Filtered Stop(int filter, steps::Verdict verdict, const steps::Work& work);
  Filtered ReplaceRequest(const steps::Work& work);
  steps::Verdict Reply(int status, std::string_view reply, steps::Work& work);
  Filtered RunEvents(int filter, std::string_view events, bool ends);
  Filtered RunFilter(int filter, std::string_view events, bool ends);
  void Hold(std::string_view asked, std::string_view rest);
  Filtered RunResponse(int filter, int status, std::string_view body, bool original);

  const Context& context_;
  std::unique_ptr<translation::Translation> translation_;  // list_ may refer to it
  steps::StepList list_;
  std::unique_ptr<Pending> pending_;
  uint8_t policy_count_ = 0;
  uint8_t next_ = 0;  // the filter that sees the request next
};

}  // namespace aurora::exchange
