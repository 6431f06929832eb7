// History: what clients, servers and the usage log have observed in one run. The invariants are checked against it.
// Thread: one. Always: it holds only what can be seen from outside the gateway, and a few counters of its resources.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "dataplane/base/types/usage_record.h"
#include "tests/sim/connection/scenario.h"
#include "tests/sim/connection/text.h"

namespace aurora::connsim {

struct Tokens {
  int64_t input = 0;
  int64_t cached = 0;  // part of `input`
  int64_t output = 0;
};

// One request that has reached a provider. Its text, its secret and its token counts are unique.
struct Attempt {
  size_t number = 0;
  size_t request = 0;
  size_t target = 0;
  Api api = Api::kChat;  // of the provider
  bool stream = false;   // the form of the response
  bool reports_usage = true;
  Script script;
  std::string text;
  std::string secret;
  Tokens tokens;
  Instant began;
  bool got_prompt_secret = false;
  bool got_withheld = false;
  std::string placeholder;        // that it got for the secret of the prompt, and that its text repeats; "": none
  bool sends_late_delta = false;  // after the end of a Realtime response
  std::string id_in_session;      // of an MCP call; a server sends its result to any request with that id

  size_t usage_end = SIZE_MAX;  // how many bytes of the response it takes to know the input tokens
  size_t largest_event = 0;
  size_t body_bytes = 0;
  size_t taken = 0;                // bytes that the gateway has read
  size_t taken_while_blocked = 0;  // the most in one period in which the client was blocked
  size_t withheld = 0;             // the most by which `taken` exceeded the client's body
  uint8_t allowed_by = 0;          // kWebhook, kJudge
  bool replaced = false;           // by the webhook
};

// What a client's SDK would make of a response or a turn.
struct Reading {
  std::string text;
  std::string other_text;     // what a client of another API, or one that decodes token ids, puts together
  bool out_of_order = false;  // reasoning follows the text, or a repetition of the text is ahead of it
  bool events = false;
  bool final_event = false;  // or a whole JSON response
  bool error = false;        // in the form of the client's protocol
  bool malformed = false;
  bool usage_chunk = false;  // Chat's
  bool keep_alive = false;
  std::optional<int64_t> output_tokens;
};

struct Reply {
  int status = 0;  // 0: nothing has arrived
  std::string request_id;
  bool cache_hit = false;
  bool compressed = false;
  bool fixed_length = false;
  bool until_close = false;
  bool ended = false;  // as its framing requires
  std::string body;    // decompressed; WebSocket messages are written as events
  Reading reading;
  Duration longest_silence;  // since the first attempt

  bool successful() const {
    return status == 200 && ended && reading.final_event && !reading.error && !reading.malformed;
  }
};

struct Row {
  model::UsageRecord record;
  Instant at;
  bool healthy = true;  // its model's breaker and the servers of its pool, when the record was made
};

struct Request {
  size_t number = 0;
  size_t prompt = 0;
  size_t client = 0;
  bool repeat = false;
  Instant sent = Instant::Never();
  Instant over = Instant::Never();  // its response has ended, or its connection
  std::vector<size_t> attempts;
  std::vector<const Row*> rows;
  std::string state;  // for InSession::kContinuation
  Reply reply;
  bool reply_had_secret = false;  // when it reached the MCP server
  bool input_allowed = false;     // by the webhook
  bool hook_objected = false;     // a webhook or judge has blocked it, or has failed

  std::string id() const { return Cat("r", number); }
};

struct Connection {
  ClientPlan plan;
  std::vector<size_t> requests;
  std::weak_ptr<Socket> gateway_end;
  bool gave_up = false;  // it has aborted, or stalled for longer than the gateway waits
  bool closed = false;
  std::string protocol_error;  // the gateway's bytes were no HTTP or WebSocket, or belonged to no request
  Duration ignored_for;        // how long a request was without any response when the gateway closed the connection

  size_t queued_bytes() const {
    const std::shared_ptr<Socket> socket = gateway_end.lock();
    return socket == nullptr ? 0 : socket->queued_bytes();
  }
};

struct History {
  History(const Scenario& chosen, bool traces) : scenario(chosen), tracing(traces) {}

  template <class... Parts>
  void Trace(const Parts&... parts) {
    if (tracing) {
      Print(Cat(parts...));
    }
  }
  void Print(const std::string& line) const;

  const Prompt& PromptOf(const Request& request) const { return scenario.prompts[request.prompt]; }
  const Connection& ConnectionOf(const Request& request) const { return connections[request.client]; }
  uint8_t GuardsOf(const Attempt& attempt) const {
    const bool exempt = PromptOf(requests[attempt.request]).in_session == InSession::kUnguardedCall;
    if (exempt && scenario.HasOneWorkflow()) {
      return scenario.targets[0].guards;  // its scope is everything, so also the tools without a workflow
    }
    return exempt ? 0 : scenario.targets[attempt.target].guards;
  }
  // The latest one with the prompt that `text` names; null: it names none.
  Request* FindRequest(std::string_view text);
  // Whether something other than its providers and guardrails may have ended it.
  bool Disturbed(const Request& request) const;
  // The last one, or the one that has won against a hedge. Null: there is none.
  const Attempt* FinalAttempt(const Request& request) const;
  // A requestState that some client has received, or else a guess.
  std::string StateOfGuardedTool() const;
  // Fills Request::rows.
  void AssignRows();

  const Scenario& scenario;
  const bool tracing;
  const Instant began = Kernel::Get().now();
  std::deque<Connection> connections;
  std::deque<Request> requests;
  std::deque<Attempt> attempts;
  std::deque<Row> rows;
  Instant incident_at = Instant::Never();
  Instant lease_moved_at = Instant::Never();  // away from a sick node
  size_t detours = 0;
  size_t uncounted_bytes = 0;          // the most by which the bytes that wait for clients exceeded the memory budget's
  std::vector<std::string> leftovers;  // what had not ended when the run did
  bool disguise_passed = false;        // a provider has found the secret in one
  std::optional<int64_t> charged_tokens;  // to the key's limit, if it has one
  size_t failed_connects = 0;
  std::vector<std::string> cut_requests;  // the servers to which the gateway has sent only a part of a request
  std::vector<Verdict> verdicts;
  size_t judge_calls = 0;
  size_t judge_rows = 0;  // These are not in `rows`, which has those of the clients' requests.
};

}  // namespace aurora::connsim
