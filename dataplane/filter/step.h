// Step: sees a request and its answer while they pass through the gateway, and may change them. Examples are a
// guardrail, a translation and a cache. The steps of an exchange see the request in order and the answer in reverse
// order, so the last step is the first to see the provider's answer.
// Thread: one loop. Pure: a step has no socket, clock, thread or log. If it needs information from another server, it
// asks a question (Verdict::kAsk), and the exchange continues when the reply has arrived.
// Lifetime: text that a step returns must be valid until the next call of that step; allocate it in Work::arena.
// Always: after kBlock a step is not called again.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/types/types.h"
#include "dataplane/base/types/usage_record.h"
#include "dataplane/http/payload/errors.h"
#include "dataplane/http/payload/json_scan.h"
#include "dataplane/http/payload/sse.h"
#include "dataplane/http/routes/route_info.h"
#include "shared/base/time.h"
#include "shared/http/message.h"

namespace aurora::steps {

enum class Verdict : uint8_t {
  kPass,     // forward the text unchanged
  kReplace,  // forward Work::text instead; "" drops the text
  kHold,     // forward nothing yet: the step keeps the text, and returns it with a later event or at the end
  kBlock,    // forward nothing more; the caller receives Work::error
  kAsk,      // wait until Work::question is answered; then OnReply decides
};

// Work that would keep a loop busy for too long. Run is called on another thread. The step must not touch the job
// before OnReply. It may borrow the request and the response: the driver keeps a finished exchange until its job ends.
class Job {
 public:
  virtual ~Job() = default;
  virtual void Run() = 0;
  // The most memory that Run needs besides its input and its result.
  virtual uint64_t work_bytes() const { return 0; }

  // True once the result is no longer needed; Run should then return soon. The driver sets it before Run.
  std::function<bool()> cancelled = [] { return false; };
};

// A request to another server, or a job for another thread.
struct Question {
  const model::Provider* server = nullptr;
  std::string_view request = {};  // one HTTP/1.1 request, head and body
  Duration timeout = Duration::Seconds(10);
  std::shared_ptr<Job> job = nullptr;  // instead of a request; its reply is an empty 200
  // Instead of both: starts something on this loop, which later calls `done` with the status of an empty reply.
  std::function<void(std::function<void(int status)> done)> start = nullptr;
};

// One of several requests to other servers.
struct Call {
  const model::Provider* server = nullptr;
  std::string_view request = {};  // one HTTP/1.1 request, head and body
  size_t answer_bytes_max = 0;    // a longer answer is none
  size_t id = 0;                  // chosen by the asker
  bool fresh = false;             // on a connection of its own, which is closed afterwards
  // only while this node may send requests to providers (dataplane/proxy/exchange/gate.h)
  bool gated = false;
  // May be empty. Called with each part of the response's body. Returns true if the rest is not needed.
  std::function<bool(const http::Head& head, std::string_view bytes)> suffices = nullptr;
};

// Several requests of which the driver keeps kAtOnce running.
// Lifetime: the exchange keeps the object until all is over, or until it drops the calls.
class Calls {
 public:
  static constexpr size_t kAtOnce = 4;
  static constexpr std::string_view kTooLong = "the response is too long";
  struct Reply {
    const http::Head* head = nullptr;  // null: no whole answer came
    std::string_view body = {};
    std::string_view problem = {};  // why none came
    bool connected = false;         // there was a connection, so the server may have got the request
  };

  virtual ~Calls() = default;
  // Fills in the next request, whose parts must stay valid until its reply. False: nothing is left to send now.
  virtual bool Next(Call& call) = 0;
  // Takes the reply to a request; Next is asked again afterwards. False: the other requests are not needed any more.
  virtual bool OnReply(size_t id, const Reply& reply) = 0;
};

// A replacement of a part of a body.
struct Edit {
  llm::ByteRange at;
  std::string_view text;
};

// The memory that a step may use, and the fields in which it returns what its verdict needs.
struct Work {
  explicit Work(memory::Arena& a, bool stays = false) : arena(a), input_stays(stays) {}
  memory::Arena& arena;
  // The body that this call shows stays valid until the step's last OnReply, and until a job has ended. Copying a large
  // one would stall the loop.
  bool input_stays;
  std::string_view text;
  // Instead of `text`, if Request::takes_edits: sorted edits that do not overlap. They lie inside the arrays of the
  // conversation and keep them valid, so the body need not be scanned again. Valid until OnRequestReplaced.
  std::span<const Edit> edits;
  llm::ApiError error;
  model::Outcome outcome = model::Outcome::kRejected;  // with kBlock: how the request is counted
  const Question* question = nullptr;                  // owned by the step, which must keep it until OnReply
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
  bool offloads = false;  // the loop serves other keys, so even a few milliseconds of work should be a job
  bool takes_edits = false;  // see Work::edits

  const routes::RouteInfo& rules() const { return known_route != nullptr ? *known_route : *route; }
};

// The request as it is about to be sent to one provider.
struct Attempt {
  std::string_view body;
  std::string_view model;        // the name that the caller used
  std::string_view model_there;  // the name that this provider uses
  llm::ByteRange model_at;       // position in the body, with the quotes; empty: the body names no model
  llm::UsageEdit usage_edit = llm::UsageEdit::kNone;
  llm::ByteRange usage_at;
  bool empty_object = false;
  bool form = false;       // the body is multipart/form-data, so the name has no quotes
  bool model_fits = true;  // the body contains `model`; false: the path named it
};

// Replacements of parts of the body. Bounds: at most kMax, which must not overlap.
class Edits {
 public:
  static constexpr size_t kMax = 4;
  void Replace(llm::ByteRange at, std::string_view text);
  // Sorted by position.
  const Edit* begin() const { return edits_.data(); }
  const Edit* end() const { return edits_.data() + count_; }

 private:
  std::array<Edit, kMax> edits_;
  size_t count_ = 0;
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

class Step {
 public:
  // What a step wants to see. All other data passes without a call and costs nothing.
  enum Sees : uint8_t {
    kRequest = 1,      // OnRequest
    kAttempt = 2,      // OnAttempt
    kEvents = 4,       // OnEvent for every event, and OnEnd
    kUsageEvents = 8,  // OnEvent for events that report usage
    kAnswer = 16,      // OnAnswer; the whole answer is collected before the client receives its head
    kBytes = 32,       // OnBytes
  };

  virtual ~Step() = default;
  virtual uint8_t sees() const = 0;

  // Called once, before the first attempt. kHold is not allowed, because there is no later text.
  virtual Verdict OnRequest(const Request&, Work&) { return Verdict::kPass; }
  // The request that the step has returned with kReplace has been copied, so the step may free it.
  virtual void OnRequestReplaced() {}
  // Called for each provider that is tried.
  virtual void OnAttempt(const Attempt&, Edits&, Work&) {}
  virtual Verdict OnEvent(const Event&, Work&) { return Verdict::kPass; }
  // The stream has ended. This is the last chance to return text that was held (kReplace).
  virtual Verdict OnEnd(Work&) { return Verdict::kPass; }
  // Called with a complete answer that is not a stream. kHold is not allowed.
  virtual Verdict OnAnswer(int status, std::string_view body, Work&) {
    (void)status, (void)body;
    return Verdict::kPass;
  }
  // Another attempt follows. What the step holds of this response must not reach the client.
  virtual void OnResponseDropped() {}
  // The next bytes of the provider's response, decompressed, before any step has changed them.
  virtual void OnBytes(std::string_view) {}
  // The reply to a question; status 0: no reply came in time. The verdict applies to the text that the question was
  // about.
  virtual Verdict OnReply(int status, std::string_view body, Work&) {
    (void)status, (void)body;
    return Verdict::kPass;
  }
  // Appends what the step's changes to the response depend on, besides the filtered request and the policy. The
  // response cache makes it a part of its key. Called after the request has passed.
  virtual void AppendCacheKey(std::string&) const {}
  // The memory that the step keeps of a request that has passed.
  virtual size_t held_bytes() const { return 0; }
  // The exchange is over: the step writes into its record what it did.
  virtual void Settle(model::UsageRecord& record) const { (void)record; }
  // The exchange no longer needs this step. A step that belongs to a single exchange deletes itself here.
  virtual void LetGo() {}
};

}  // namespace aurora::steps
