// Waiting: which event a request waits for, and until when. Thread: one loop. Pure.
// Always: a request has at most one open question. Giving it up cancels it, so that its reply never arrives.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "dataplane/filter/step.h"
#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/outbox.h"
#include "dataplane/proxy/exchange/state/client_side.h"

namespace aurora::exchange {

// It decides which stage gets the next event. A feature that waits for something else asks a question.
enum class Phase : uint8_t {
  kIdle,         // There is no request yet.
  kReadBody,     // The body is arriving.
  kAwaitMemory,  // The body waits for its part of the budget for bodies in flight.
  kQuestion,     // A stage waits for the reply to Waiting::Ask.
  kDial,         // An attempt waits for its connection.
  kAwaitHead,    // The request has been written to the provider.
  kPreview,      // The start of the response is held back until it shows whether another attempt follows.
  kDiscard,      // A retry follows. The rest of this response is read, so that its connection can be reused.
  kBackoff,      // The next attempt begins at the deadline.
  kRelay,        // The response is being relayed to the client.
  kHandedOver,   // The driver passes the request on to another node.
  kSwallow,      // The client has its response. The rest of its request is read and dropped.
  kFinished,
};

class Waiting {
 public:
  // Continues the stage that has asked. Status 0 means that no reply came in time.
  using Then = std::function<Next(int status, std::string_view body, Outbox& out)>;
  // A parked attempt keeps these while another one runs.
  struct Position {
    Phase phase = Phase::kIdle;
    Instant deadline = Instant::Never();
  };

  Phase phase() const { return phase_; }
  bool in(Phase phase) const { return phase_ == phase; }
  bool running() const { return !in(Phase::kIdle) && !in(Phase::kHandedOver) && !in(Phase::kFinished); }
  Instant deadline() const { return deadline_; }
  // Returns what operators see of the phase. That is the topic of an open question.
  std::string_view Name() const;

  void Enter(Phase phase) { phase_ = phase; }
  void set_deadline(Instant deadline) { deadline_ = deadline; }
  Next Await(Phase phase, Instant deadline) {
    phase_ = phase;
    deadline_ = deadline;
    return Next::kWait;
  }
  void Swap(Position& other) {
    std::swap(phase_, other.phase);
    std::swap(deadline_, other.deadline);
  }

  // Lets the driver answer `question`. `topic` is a constant that names the wait for operators.
  Next Ask(std::string_view topic, const ClientSide& client, steps::Question question, Then then, Outbox& out);
  // Runs a job on another thread. It may read the request.
  Next Offload(ClientSide& client, std::shared_ptr<steps::Job> job, std::function<Next(Outbox& out)> then, Outbox& out);
  bool has_question() const { return question_ != nullptr; }
  // Closes the open question, and returns what continues after its reply.
  Then TakeContinuation();
  void CancelQuestion() { question_.reset(); }

 private:
  struct OpenQuestion {
    steps::PendingCall call;
    Then then;
    std::string_view topic;
  };

  std::unique_ptr<OpenQuestion> question_;
  Instant deadline_ = Instant::Never();
  Phase phase_ = Phase::kIdle;
};

}  // namespace aurora::exchange
