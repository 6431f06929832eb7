// Filters see a request or its response while it passes through the gateway, and may change it. Examples are a
// guardrail and a translation. The filters of a workflow see the request in order, and the response in reverse order.
// Source: docs/internals/request-path.md#filters. Thread: one loop. Pure: a filter has no socket, clock, thread or log.
// If it needs another server, it asks a question, and is continued when the reply has arrived.
// Lifetime: text that a filter returns must be valid until its next call, or lie in Work::arena.
// Always: after kBlock a filter sees no further content.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/memory/shared_buffer.h"
#include "dataplane/base/types/usage_record.h"
#include "dataplane/filter/call.h"
#include "dataplane/http/payload/errors.h"
#include "dataplane/http/payload/json_scan.h"
#include "dataplane/http/payload/sse.h"
#include "dataplane/http/routes/route_info.h"

namespace aurora::steps {

enum class Verdict : uint8_t {
  kPass,     // forward the text unchanged
  kReplace,  // forward Work::text instead; "" drops the text
  kHold,     // forward nothing yet: the filter keeps the event, and returns it with a later one or at the end
  kBlock,    // forward nothing more; the client receives Work::error
  kAsk,      // see Work::Ask
};

// A replacement of a part of a body.
struct Edit {
  llm::ByteRange at;
  std::string_view text;
};

// The memory that a filter may use, and the fields in which it returns what its verdict needs.
struct Work {
  explicit Work(memory::Arena& a, memory::SharedBuffer* of_body = nullptr) : arena(a), buffer(of_body) {}
  // The filter waits. Then OnReply returns the verdict on the text that the question was about.
  Verdict Ask(Question asked) {
    question = std::make_unique<Question>(std::move(asked));
    return Verdict::kAsk;
  }
  // Text that this call shows, for use after the call. A large body is not copied.
  memory::SharedBytes Keep(std::string_view shown) const {
    return IsShared(shown) ? memory::SharedBytes{shown, shared.owner} : memory::ShareOrCopy(shown, buffer);
  }
  bool IsShared(std::string_view bytes) const {
    const std::less_equal<> at_most;
    return shared.owner != nullptr && at_most(shared.view.begin(), bytes.begin()) &&
           at_most(bytes.end(), shared.view.end());
  }

  memory::Arena& arena;
  memory::SharedBuffer* const buffer;
  std::string_view text;
  // A filter whose `text` is a whole body may name its owner here. Then the loop need not copy it.
  memory::SharedBytes shared;
  // Instead of `text`, if Request::takes_edits: sorted edits that do not overlap. They lie inside the arrays of the
  // conversation and keep them valid, so the body need not be scanned again. Valid until OnRequestReplaced.
  std::span<const Edit> edits;
  llm::ApiError error;
  model::Outcome outcome = model::Outcome::kRejected;  // with kBlock: how the request is counted
  bool is_stream = false;                              // of OnBody: `text` has all events of a stream
  bool retryable = false;                              // with kBlock: SDKs are told to retry, whatever the status
  std::unique_ptr<Question> question;
};

// The complete request.
struct Request {
  std::string_view body;
  std::string_view model;  // the name that the caller used
  const routes::RouteInfo* route = nullptr;
  model::Dialect dialect = model::Dialect::kOpenAi;  // of the caller
  const model::AuthKey* key = nullptr;
  // The candidate that is tried first.
  std::string_view provider;
  std::string_view model_there;  // its name in the catalog
  model::Dialect dialect_there = model::Dialect::kOpenAi;
  // Through /p/: the route of the provider's path, if the table knows it. It says where the texts are.
  const routes::RouteInfo* known_route = nullptr;
  bool offloads = false;     // the loop serves other keys, so even a few milliseconds of work should be a job
  bool takes_edits = false;  // see Work::edits
  memory::SharedBuffer* buffer = nullptr;  // that holds `body`; null: a filter that waits must copy it
  std::string_view read_target = {};  // of a GET; otherwise ""
  std::string_view headers = {};  // the lines that the provider gets
  bool any_model = false;  // it may run any model of the provider, or read what one has written
  const model::UsageRecord* record = nullptr;  // It names the person and the time. Null: no client has sent this.
  bool is_personal = false;  // The person has signed in or owns the key, so what the request stores is theirs.

  const routes::RouteInfo& rules() const { return known_route != nullptr ? *known_route : *route; }
  // The key's user path, followed by the person if the request has one. "": no client has sent this.
  std::string_view person_path() const { return record == nullptr ? std::string_view() : record->user_path.view(); }
};

// One event of a stream.
struct Event {
  std::string_view raw;           // the original bytes, with the final blank line
  std::string_view data;          // the data lines, joined; 64 readable bytes follow
  bool has_foreign_line = false;  // see llm::SseEvent
};

// `scratch`: as for llm::ParseSseEvent.
inline Event ParseEvent(std::string_view raw, char* scratch) {
  const llm::SseEvent parsed = llm::ParseSseEvent(raw, scratch);
  return {raw, parsed.data, parsed.has_foreign_line};
}

inline llm::SseEvent ParseFields(std::string_view raw, memory::Arena& arena) {
  char* const scratch = arena.Allocate(raw.size());
  const llm::SseEvent event = llm::ParseSseEvent(raw, scratch);
  if (event.data.data() != scratch) {
    arena.ShrinkTo(scratch);  // the event has one data line, which was read in place
  }
  return event;
}

inline Event ParseEvent(std::string_view raw, memory::Arena& arena) {
  const llm::SseEvent parsed = ParseFields(raw, arena);
  return {raw, parsed.data, parsed.has_foreign_line};
}

// Sees the response of one attempt, and is destroyed with it. It may read the filter that made it, but not change it.
class ResponseFilter {
 public:
  // What it wants to see. All other data passes without a call and costs nothing. kEvents may change during a stream.
  enum Sees : uint8_t {
    kEvents = 1,  // OnEvent and OnEnd
    kBody = 2,    // OnBody; the whole response is collected before the client receives its headers
    kBytes = 4,   // OnBytes
    // As kBody, unless the headers show that the response is a download or no JSON. That passes without a call.
    kSmallJson = 8,
  };

  virtual ~ResponseFilter() = default;
  virtual uint8_t sees() const = 0;

  virtual Verdict OnEvent(const Event& /*event*/, Work& /*work*/) { return Verdict::kPass; }
  // The stream has ended. This is the last chance to return events that were held.
  virtual Verdict OnEnd(Work& /*work*/) { return Verdict::kPass; }
  // A complete response that is no stream.
  virtual Verdict OnBody(int /*status*/, std::string_view /*body*/, Work& /*work*/) { return Verdict::kPass; }
  // The next bytes of the provider's response, decompressed, before any filter has changed them.
  virtual void OnBytes(std::string_view /*bytes*/) {}
  // Status 0: no reply came. The body is then the cause, or empty after a timeout.
  virtual Verdict OnReply(int /*status*/, std::string_view /*body*/, Work& /*work*/) { return Verdict::kPass; }
  // For a translation: if a stream has one text, its reasoning and calls, the client gets exactly those texts.
  virtual bool keeps_single_texts() const { return false; }
  // For a translation: a filter before it has changed reasoning, so the provider's signature no longer fits.
  virtual void OnReasoningChanged() {}

  virtual size_t held_bytes() const { return 0; }
  // The response has started a job at the provider, whose usage is charged when it has finished.
  virtual bool defers_usage() const { return false; }
  // Only for the last attempt of a request: the filter writes into the record what it did.
  virtual void Settle(model::UsageRecord& /*record*/) const {}
};

// Sees a request once, before the first attempt at a target of its workflow. It outlives the filters that it makes.
class RequestFilter {
 public:
  virtual ~RequestFilter() = default;
  // False: it only makes response filters.
  virtual bool sees_request() const { return true; }

  virtual Verdict OnRequest(const Request& /*request*/, Work& /*work*/) { return Verdict::kPass; }
  virtual Verdict OnReply(int /*status*/, std::string_view /*body*/, Work& /*work*/) { return Verdict::kPass; }
  // The request that the filter has returned with kReplace has been copied, so the filter may free it.
  virtual void OnRequestReplaced() {}
  // All filters have let the request pass, and it has a header that not every provider gets. Returns the lines that
  // take the place of these, or "" if they stay.
  virtual std::string OnUncommonHeaders(std::string_view /*lines*/) { return ""; }
  // Whether it has put text of another server into the request.
  virtual bool took_foreign_text() const { return false; }
  // If the request uploads the file of a batch: appends the identity of each guardrail that has checked all of it.
  virtual void AppendFileChecks(std::vector<uint64_t>& /*guardrails*/) const {}

  // A provider has responded with this status. Null: its response needs no filter.
  virtual std::unique_ptr<ResponseFilter> ForAttempt(int /*status*/) const { return nullptr; }
  // Instead, if Aurora translates or rewords the response: the filters on both sides of `rewriter`.
  using Around = std::pair<std::unique_ptr<ResponseFilter>, std::unique_ptr<ResponseFilter>>;
  virtual Around ForRewritten(int status, ResponseFilter& /*rewriter*/) const { return {nullptr, ForAttempt(status)}; }
  // Appends what the changes to the response depend on, besides the filtered request and the policy. The response cache
  // makes it a part of its key.
  virtual void AppendCacheKey(std::string& /*key*/) const {}
  // The memory that the filter keeps of a request that has passed.
  virtual size_t held_bytes() const { return 0; }
  // The request is over. `responded`: the filters of ForAttempt are settled too.
  virtual void Settle(model::UsageRecord& /*record*/, bool /*responded*/) const {}
};

}  // namespace aurora::steps
