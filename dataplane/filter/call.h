// What a request can wait for: another server, a job on another thread, or something on its own loop. PendingCall is
// the one way to wait, for HTTP, MCP and Realtime alike.
// Source: docs/internals/adr/0027-ownership-in-the-response-path.md. Thread: one loop, except Job::Run. Pure.
// Always: a call owns its input. Once it is cancelled, the driver neither starts it nor delivers its reply.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "dataplane/base/types/types.h"
#include "shared/base/time.h"
#include "shared/http/message.h"

namespace aurora::steps {

// Work that would keep a loop busy for too long. Run is called on another thread, and the job is destroyed on the loop.
// Run may outlast the request, so it reads only the job's members, its `input` and the policy.
class Job {
 public:
  virtual ~Job() = default;
  virtual void Run() = 0;
  // The most memory that Run needs besides its input and its result.
  virtual uint64_t work_bytes() const { return 0; }

  // True once the result is no longer needed; Run should then return soon. The driver sets it before Run.
  std::function<bool()> cancelled = [] { return false; };
  std::shared_ptr<const void> input;  // keeps alive the bytes that the job's views refer to
};

struct Call;

// Decides whether a failed request is repeated, perhaps at another server. Only the last reply is delivered.
class Retries {
 public:
  virtual ~Retries() = default;
  // The request to send now. Its parts stay valid as long as this object.
  virtual Call Current() = 0;
  // Takes each reply, with null if no whole response came. Returns the pause before Current is sent, or nothing.
  virtual std::optional<Duration> OnReply(const http::Head* head, Duration elapsed) = 0;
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
  Duration timeout = {};                // zero: only that of the question applies
  const aws::Signer* signer = nullptr;  // the driver, which knows the time, adds the signature
  Retries* retries = nullptr;           // null: the first reply counts
  // The model of `server` that a chat request runs, whose cost the driver charges to the caller. "": there is none.
  std::string_view billed_model = {};
};

// Several requests of which the driver keeps at_once() running.
class Calls {
 public:
  static constexpr size_t kAtOnce = 4;
  static constexpr std::string_view kTooLong = "the response is too long";
  static constexpr std::string_view kTimedOut = "timeout";
  struct Reply {
    const http::Head* head = nullptr;  // null: no whole answer came
    std::string_view body = {};
    std::string_view problem = {};  // why none came
    bool connected = false;         // there was a connection, so the server may have got the request
  };

  virtual ~Calls() = default;
  virtual size_t at_once() const { return kAtOnce; }
  // Fills in the next request, whose parts must stay valid until its reply. False: nothing is left to send now.
  virtual bool Next(Call& call) = 0;
  // Is called before OnReply. If it returns a job, that runs first, and may read the body of the reply.
  virtual std::shared_ptr<Job> Prepare(size_t /*id*/, const Reply& /*reply*/) { return nullptr; }
  // Takes the reply to a request; Next is asked again afterwards. False: the other requests are not needed any more.
  virtual bool OnReply(size_t id, const Reply& reply) = 0;
  // Returns how many bytes of the latest reply were not kept. They no longer count as memory of the request.
  virtual size_t freed_bytes() const { return 0; }
};

// It has one of `server`, `job`, `start` and `calls`. The reply to the last three is empty.
struct Question {
  const model::Provider* server = nullptr;  // of the policy
  std::string request = {};                 // one HTTP/1.1 request, head and body
  Duration timeout = Duration::Seconds(10);
  std::shared_ptr<Job> job = nullptr;
  // Starts something on this loop, which later calls `done` with the status of the reply.
  std::function<void(std::function<void(int status)> done)> start = nullptr;
  std::shared_ptr<Calls> calls = nullptr;
  const aws::Signer* signer = nullptr;         // of `request`, as in Call
  std::shared_ptr<Retries> retries = nullptr;  // likewise
};

// What the driver shares with a PendingCall, until its socket or thread has finished.
struct CallData : Question {
  std::shared_ptr<const void> policy;  // the snapshot that the question refers to
  Instant deadline;
  bool cancelled = false;
};

// A question that waits for its reply. Destroying or replacing it cancels the call.
class PendingCall {
 public:
  PendingCall() = default;
  PendingCall(Question question, std::shared_ptr<const void> policy, Instant now) {
    const Instant deadline = now + question.timeout;
    data_ = std::make_shared<CallData>(CallData{std::move(question), std::move(policy), deadline});
  }
  ~PendingCall() {
    if (data_ != nullptr) {
      data_->cancelled = true;
    }
  }
  PendingCall(PendingCall&&) = default;
  PendingCall& operator=(PendingCall&& other) noexcept {
    const PendingCall replaced = std::move(*this);
    data_ = std::move(other.data_);
    return *this;
  }

  bool waiting() const { return data_ != nullptr; }
  // From then on the owner treats the call as failed, with status 0.
  Instant deadline() const { return waiting() ? data_->deadline : Instant::Never(); }
  // For Outbox::ask.
  std::shared_ptr<const CallData> Share() const { return data_; }

 private:
  std::shared_ptr<CallData> data_;
};

}  // namespace aurora::steps
