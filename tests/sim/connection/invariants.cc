// The invariants, in the order of kInvariantNames:
// 1. No secret, blocked word or unapproved text passes a guardrail, to a client, the cache or a provider.
// 2. All content of a response comes from one attempt, in its order.
// 3. A cache hit equals a complete response of the same target and workflow.
// 4. Every request is settled once. The usage of an attempt is recorded once, under its own model, and the key's token
//    limit counts the same total.
// 5. A complete response arrives with its text and usage, whatever the read boundaries and the guardrails that match
//    nothing.
// 6. An incomplete response never appears successful, to the client, in the usage log or to the circuit breaker. The
//    error of a stream that ends early gives that reason.
// 7. Pipelined responses arrive in order, or the connection closes.
// 8. A blocked client pauses its provider, and large unsent responses count in the memory budget. A guardrail withholds
//    at most 16 MiB of a stream.
// 9. A waiting stream gets keep-alives, also while a guardrail holds it.
// 10. Every request ends, and leaves no buffer, reservation, job or busy connection.
// 11. An attempt that may still run is repeated only under a timeout, a hedge or `resend_unanswered`, and its cost is
//    recorded.
// 12. A request that may wait long enough gets its turn. `capacity_sim_test` checks the weighted shares.
// 13. Retries and hedges stay within a `Capacity`. `capacity_sim_test` checks that a cooldown admits only probes.
// 14. No request is sent after its client has left.
// 15. A request spills over only to targets that its key may use.
// 16. A request does not fail because its node cannot reach a provider that the other node reaches.
// The remaining ones are those of the histories about access, in tests/sim/connection/access/checks.cc.
#include "tests/sim/connection/invariants.h"

#include <algorithm>
#include <set>

#include "tests/sim/connection/capacity_invariants.h"
#include "tests/sim/connection/disguises.h"
#include "tests/sim/connection/sickness.h"

namespace aurora::connsim {
namespace {

// The checkers of one request. Each returns what is wrong; "": nothing.
class RequestCheck {
 public:
  RequestCheck(const History& history, const Request& request)
      : history_(history),
        request_(request),
        reply_(request.reply),
        prompt_(history.PromptOf(request)),
        connection_(history.ConnectionOf(request)),
        last_(history.FinalAttempt(request)),
        final_row_(request.rows.empty() ? nullptr : request.rows.back()),
        disturbed_(history.Disturbed(request)) {
    for (const std::string_view text : {std::string_view(reply_.body), std::string_view(reply_.reading.text)}) {
      for (const std::string_view kind : {kTextTag, kIdTag}) {
        for (const size_t number : FindTags(kind, text)) {
          sources_.insert(number);
        }
      }
    }
  }

  std::string Guardrails() const;
  std::string OneSource() const;
  std::string CacheHit() const;
  std::string Settlement() const;
  std::string SoundResponse() const;
  std::string IncompleteResponse() const;
  std::string Order() const;
  std::string Backpressure() const;
  std::string KeepAlives() const;
  std::string Ending() const;
  template <std::string (*Check)(const History&, const Request&)>
  std::string With() const {
    return Check(history_, request_);
  }

  std::string Describe() const {
    std::string text =
        Cat(request_.id(), ", ", kApiNames[static_cast<size_t>(prompt_.api)], prompt_.stream ? " stream" : "",
            over_http() ? "" : " over WebSocket", connection_.plan.http_1_0 ? " over HTTP/1.0" : "",
            connection_.plan.passive ? ", forwarded" : "");
    if (last_ != nullptr) {
      text += Cat("; last attempt in ", kApiNames[static_cast<size_t>(last_->api)], "; ",
                  connsim::Describe(last_->script), "; guardrails: ", NamesOf(history_.GuardsOf(*last_), kGuardNames));
    }
    return text;
  }

 private:
  bool Received(std::string_view part) const {
    return Has(reply_.body, part) || Has(reply_.reading.text, part) || Has(reply_.reading.other_text, part);
  }
  bool over_http() const { return connection_.plan.transport == Transport::kHttp; }
  bool settled_as_success() const {
    return final_row_ != nullptr && final_row_->record.outcome == model::Outcome::kSuccess;
  }
  // The one from which the response comes; null: the response has nothing of any.
  const Attempt* source() const {
    return sources_.empty() || *sources_.begin() >= history_.attempts.size() ? nullptr
                                                                             : &history_.attempts[*sources_.begin()];
  }
  bool BlockedByWord(const Attempt& attempt) const {
    return attempt.script.forbidden && (history_.GuardsOf(attempt) & kBlocksWord) != 0;
  }
  // Nothing gives the gateway a reason to fail this attempt, except its own fault if it has one.
  bool Unhindered(const Attempt& attempt) const {
    const bool too_slow = prompt_.first_token_timeout > Duration() &&
                          attempt.script.head_delay + attempt.script.gap > Duration::Millis(100);
    const bool lost_race = prompt_.hedge_after > Duration() && request_.attempts.size() > 1 && &attempt != last_;
    return !too_slow && !lost_race && !disturbed_ && !request_.hook_objected && !BlockedByWord(attempt) &&
           !attempt.script.unexpected();
  }
  std::string ExpectedText(const Attempt& attempt) const;
  // The attempts of earlier rows.
  struct Settled {
    std::set<size_t> reported;
    std::set<size_t> estimated;
    bool cut = false;
  };
  bool EstimatesAttempt(const model::UsageRecord& record, Settled& settled) const;
  bool EstimatesCutHedge(const model::UsageRecord& record, Settled& settled) const;
  std::string CheckSession() const;
  std::string CheckRow(const Row& row, Settled& settled) const;
  std::string CheckUsage(const Attempt& attempt) const;
  std::string CheckFailureIsRecorded(const Attempt& attempt) const;
  std::string CheckReason(const Attempt& attempt) const;

  const History& history_;
  const Request& request_;
  const Reply& reply_;
  const Prompt& prompt_;
  const Connection& connection_;
  const Attempt* const last_;
  const Row* const final_row_;
  const bool disturbed_;
  std::set<size_t> sources_;  // the attempts whose tags the client has received
};

std::string RequestCheck::ExpectedText(const Attempt& attempt) const {
  const bool redacts = (history_.GuardsOf(attempt) & kRedacts) != 0;
  std::string text = redacts ? Replaced(attempt.text, attempt.secret, "[EMAIL]") : attempt.text;
  text = attempt.placeholder.empty() ? text : Replaced(text, attempt.placeholder, kPromptSecret);
  return attempt.replaced ? Replaced(text, kPrivateWord, kPrivateReplacement) : text;
}

std::string RequestCheck::Guardrails() const {
  // A hit is subject to the workflow of the target under which it was found.
  const bool hit = reply_.cache_hit && final_row_ != nullptr && final_row_->record.provider_slot < kProviders;
  const unsigned of_hit = hit ? history_.scenario.targets[final_row_->record.provider_slot].guards : 0;
  for (const Attempt& attempt : history_.attempts) {
    const unsigned guards = history_.GuardsOf(attempt) | of_hit;
    const bool resumed = attempt.script.shape == Shape::kResumed && &attempt == last_;
    if ((guards & kRedacts) != 0 && Received(attempt.secret.substr(resumed ? attempt.secret.find('@') : 0))) {
      return Cat("the client got the secret of attempt ", attempt.number, hit ? " from the cache" : "");
    }
    if (Received(Tag(kTextTag, attempt.number))) {
      if ((guards & kBlocksWord) != 0 && Received(kForbiddenWord)) {
        return "the client got the forbidden word";
      }
      const bool allowed_on_error = attempt.script.padding_bytes > kWithheldBytesMax;
      if ((guards & (kWebhook | kJudge) & ~unsigned{attempt.allowed_by}) != 0 && !allowed_on_error) {
        return "the client got text that a webhook or judge has not allowed";
      }
      if (attempt.replaced && Received(kPrivateWord)) {
        return "the client got text that the webhook has replaced";
      }
    }
    if (attempt.request == request_.number && (guards & kRedactsInput) != 0 &&
        (attempt.got_prompt_secret || attempt.got_withheld)) {
      return "a provider got the secret of the prompt, or what had to be withheld";
    }
    if (attempt.request == request_.number && (guards & kInputWebhook) != 0 && !request_.input_allowed) {
      return "a provider got a prompt that the webhook has not allowed";
    }
  }
  if (prompt_.disguised && (Received(kSecretSlice) || SpellsSecret(reply_.body))) {
    return "the response to a disguised request has the secret";
  }
  return CheckSession();
}

std::string RequestCheck::CheckSession() const {
  const auto collides = [this](const Attempt& other) {
    return other.id_in_session == last_->id_in_session && history_.GuardsOf(other) != history_.GuardsOf(*last_);
  };
  if (last_ != nullptr && !last_->id_in_session.empty() && std::ranges::any_of(history_.attempts, collides)) {
    return "calls with different guardrails have the same id in one session";
  }
  if (prompt_.in_session == InSession::kListen && Received(kPromptSecret)) {
    return "a listening stream carried the secret of a guarded tool's task";
  }
  return request_.reply_had_secret ? "a tool got the secret in a reply to its server" : "";
}

std::string RequestCheck::OneSource() const {
  if (prompt_.disguised) {
    return "";  // its response is fixed, and has no tag of an attempt
  }
  if (Has(reply_.body, R"("provider":"")")) {
    return "a guardrail has emptied a member that is no part of the text";
  }
  if (sources_.size() > 1) {
    return Cat("the response has parts of attempts ", *sources_.begin(), " and ", *sources_.rbegin());
  }
  if (reply_.reading.out_of_order) {
    return "a guardrail has held back a text, and what follows or repeats it has overtaken it";
  }
  const Attempt* const attempt = source();
  if (attempt == nullptr) {
    return reply_.reading.text.empty() ? "" : "the text comes from no attempt: " + Printable(reply_.reading.text);
  }
  // A response that breaks inside the secret may end with its beginning, or with that redacted.
  const std::string text = Replaced(Replaced(reply_.reading.text, kPrivateReplacement, kPrivateWord), kPromptSecret,
                                    attempt->placeholder.empty() ? kPromptSecret : attempt->placeholder);
  if (!attempt->text.starts_with(text) && !Replaced(attempt->text, attempt->secret, "[EMAIL]").starts_with(text)) {
    return "the text is not the beginning of its attempt's: " + Printable(text);
  }
  return "";
}

std::string RequestCheck::CacheHit() const {
  if (!reply_.cache_hit || disturbed_) {
    return "";
  }
  const Attempt* const attempt = source();
  if (attempt == nullptr || attempt->script.fault != Fault::kNone) {
    return "the hit comes from no complete response";
  }
  if (history_.requests[attempt->request].prompt != request_.prompt) {
    return "the hit is the response to another prompt";
  }
  if (final_row_ != nullptr && final_row_->record.provider.view() != ProviderName(attempt->target)) {
    return Cat("a response of ", ProviderName(attempt->target), " was cached for ", final_row_->record.provider.view());
  }
  if (!attempt->script.unexpected() && (!reply_.successful() || reply_.reading.text != ExpectedText(*attempt))) {
    return "the hit differs from its response: " + Printable(reply_.body);
  }
  return last_ == nullptr ? "" : "a provider was called for a hit";
}

// A provider bills what it has generated before it failed or was abandoned, so such an attempt may have one estimate.
bool RequestCheck::EstimatesAttempt(const model::UsageRecord& record, Settled& settled) const {
  return record.unread && std::ranges::any_of(request_.attempts, [&](size_t number) {
           const Attempt& attempt = history_.attempts[number];
           const bool abandoned = attempt.script.fault == Fault::kStall || attempt.script.head_delay > Duration() ||
                                  BreaksBody(attempt.script.fault) || prompt_.hedge_after > Duration();
           return (attempt.body_bytes > 0 || abandoned) && record.provider.view() == ProviderName(attempt.target) &&
                  !settled.reported.contains(number) && settled.estimated.insert(number).second;
         });
}

// The gateway does not know whether the loser of a hedge had reached its provider whole.
bool RequestCheck::EstimatesCutHedge(const model::UsageRecord& record, Settled& settled) const {
  return record.unread && record.outcome == model::Outcome::kCancelled && prompt_.hedge_after > Duration() &&
         std::ranges::count(history_.cut_requests, record.provider.view()) > 0 && !std::exchange(settled.cut, true);
}

std::string RequestCheck::CheckRow(const Row& row, Settled& settled) const {
  const model::UsageRecord& record = row.record;
  const model::TokenCounts& tokens = record.tokens;
  const std::string counts =
      Cat(tokens.input, " input, ", tokens.cached_input, " cached and ", tokens.output, " output tokens");
  if (&row != final_row_ && record.outcome == model::Outcome::kSuccess) {
    return "a record follows a successful one";
  }
  const auto attempt =
      std::ranges::find_if(history_.attempts, [&](const Attempt& one) { return one.tokens.input == tokens.input; });
  if (attempt == history_.attempts.end()) {
    // A node that shuts down rejects a forwarded request, which is then sent again.
    if (&row != final_row_ && !EstimatesAttempt(record, settled) && !EstimatesCutHedge(record, settled) &&
        !(disturbed_ && connection_.plan.passive)) {
      return "a record other than the last has no attempt's usage";
    }
    // An estimate takes the cached share of its prompt from the key's last request.
    const bool estimate_or_none =
        record.unread ? tokens.cached_input <= tokens.input : tokens.input + tokens.cached_input + tokens.output == 0;
    return estimate_or_none ? "" : Cat("a record has ", counts, ", which no attempt has reported");
  }
  if (attempt->request != request_.number || record.provider.view() != ProviderName(attempt->target) ||
      record.model.view() != ModelName(attempt->target)) {
    return Cat("the usage of attempt ", attempt->number, " is recorded under ", record.provider.view(), "/",
               record.model.view());
  }
  const bool own_output = record.unread || tokens.output <= 1 || tokens.output == attempt->tokens.output;
  if (tokens.cached_input != attempt->tokens.cached || !own_output) {
    return Cat("a record mixes the usage of attempt ", attempt->number, " with another: ", counts);
  }
  return settled.reported.insert(attempt->number).second ? "" : Cat("attempt ", attempt->number, " is recorded twice");
}

std::string RequestCheck::Settlement() const {
  if (request_.rows.empty() && prompt_.api != Api::kRealtime && (last_ != nullptr || reply_.successful())) {
    return "the request has no usage record";
  }
  Settled settled;
  for (const Row* const row : request_.rows) {
    if (std::string wrong = CheckRow(*row, settled); !wrong.empty()) {
      return wrong;
    }
  }
  for (const size_t number : request_.attempts) {
    const Attempt& attempt = history_.attempts[number];
    if (attempt.taken >= attempt.usage_end && Unhindered(attempt) && attempt.script.fault != Fault::kNone &&
        !settled.reported.contains(number)) {
      return Cat("attempt ", number, " has reported usage and failed, and no record has that usage");
    }
  }
  return "";
}

std::string RequestCheck::CheckUsage(const Attempt& attempt) const {
  if (!settled_as_success()) {
    return "a sound response is not recorded as a success";
  }
  const model::TokenCounts& tokens = final_row_->record.tokens;
  if (attempt.reports_usage && (tokens.input != attempt.tokens.input || tokens.output != attempt.tokens.output)) {
    return Cat("the record has ", tokens.input, " and ", tokens.output, " tokens instead of ", attempt.tokens.input,
               " and ", attempt.tokens.output);
  }
  if (prompt_.api == Api::kChat && prompt_.stream && !prompt_.asks_usage) {
    return reply_.reading.usage_chunk ? "the client got a usage chunk that it did not ask for" : "";
  }
  const bool told = !attempt.reports_usage || reply_.reading.output_tokens == attempt.tokens.output;
  return told ? "" : "the client did not get the provider's usage";
}

// The expectation knows neither the read boundaries nor the guardrails that match nothing, so they cannot matter.
std::string RequestCheck::SoundResponse() const {
  for (const size_t number : request_.attempts) {
    const Attempt& attempt = history_.attempts[number];
    if (attempt.script.fault != Fault::kNone || !Unhindered(attempt)) {
      continue;
    }
    if (&attempt != last_) {
      return Cat("the sound attempt ", number, " was followed by another");
    }
    if (!reply_.successful()) {
      return Cat("a sound response has failed with status ", reply_.status, ": ", Printable(reply_.body));
    }
    if (reply_.reading.text != ExpectedText(attempt)) {
      return "the text has changed: " + Printable(reply_.reading.text);
    }
    return CheckUsage(attempt);
  }
  return "";
}

std::string RequestCheck::CheckFailureIsRecorded(const Attempt& attempt) const {
  const Fault fault = attempt.script.fault;
  // JSON has no final event, and is relayed without being parsed.
  const bool framing_intact =
      fault == Fault::kErrorEvent || fault == Fault::kHalfThenClose || fault == Fault::kHalfThenLastChunk;
  if (!attempt.stream && framing_intact) {
    return "";
  }
  if (settled_as_success()) {
    return "a failed response is recorded as a success";
  }
  // Other attempts, and those of other clients, may close the breaker again.
  const bool observable = history_.scenario.strict_breaker && history_.scenario.clients.size() == 1 && over_http() &&
                          !request_.repeat && prompt_.api != Api::kMcp && final_row_ != nullptr &&
                          final_row_->record.attempts == 1 && Unhindered(attempt);
  const bool cut_short =
      fault == Fault::kHalfThenClose || fault == Fault::kHalfThenLastChunk || fault == Fault::kHalfThenReset;
  return observable && cut_short && final_row_->healthy && final_row_->record.outcome != model::Outcome::kRejected
             ? "a broken response does not count against its provider's health"
             : "";
}

// A provider that ends its stream too early has not lost its connection, and the error must tell the two apart.
std::string RequestCheck::CheckReason(const Attempt& attempt) const {
  const Fault fault = attempt.script.fault;
  const bool ended_early = attempt.stream && (fault == Fault::kHalfThenClose || fault == Fault::kHalfThenLastChunk);
  // With a part of its text at the client, no other attempt can have caused the error.
  if (!ended_early || !Unhindered(attempt) || !over_http() || prompt_.api == Api::kMcp || reply_.reading.text.empty() ||
      final_row_ == nullptr) {
    return "";
  }
  const std::string_view logged = final_row_->record.error.view();
  return Has(logged, "incomplete") && Has(reply_.body, "incomplete")
             ? ""
             : Cat("the error of an incomplete stream gives another reason: ", logged, " ", Printable(reply_.body));
}

std::string RequestCheck::IncompleteResponse() const {
  if (reply_.cache_hit || (last_ != nullptr && last_->script.unexpected())) {
    return "";
  }
  const Reading& reading = reply_.reading;
  if (prompt_.disguised && reply_.successful()) {  // its response is fixed, and has no script
    return reading.text == prompt_.disguised_text ? ""
                                                  : "a disguised response is not complete: " + Printable(reading.text);
  }
  if (reply_.successful() && (last_ == nullptr || last_->script.fault != Fault::kNone)) {
    return "a failed response looks successful: " + Printable(reply_.body);
  }
  if (reply_.successful() && reading.text != ExpectedText(*last_)) {
    return "a response looks successful, but its text is not complete: " + Printable(reading.text);
  }
  const bool has_final_event = prompt_.in_session != InSession::kListen;
  if (reply_.status == 200 && reading.events && has_final_event && !reading.final_event && !reading.error) {
    // No event can be added to these.
    const bool closed_to_events = reply_.compressed || reply_.fixed_length || !over_http();
    if (reply_.ended || (!disturbed_ && !closed_to_events)) {
      return Cat("a stream ", reply_.ended ? "ends" : "is cut off",
                 " with neither its final event nor an error event: ", Printable(reply_.body));
    }
  }
  if (reply_.until_close && reply_.ended && reply_.status == 200 && !reading.events && reading.malformed &&
      last_ != nullptr && last_->script.fault != Fault::kHalfThenLastChunk &&
      !(last_->script.fault == Fault::kHalfThenClose && last_->script.has(kGzip))) {
    return "a body has broken off, and an orderly close makes it look complete: " + Printable(reply_.body);
  }
  if (last_ != nullptr && last_->script.fault != Fault::kNone) {
    const std::string wrong = CheckFailureIsRecorded(*last_);
    return wrong.empty() ? CheckReason(*last_) : wrong;
  }
  return !disturbed_ && (reading.error || reply_.status >= 400) && settled_as_success()
             ? "the client got an error, and the record says success"
             : "";
}

std::string RequestCheck::Order() const {
  if (over_http() && reply_.status != 0 && reply_.request_id != request_.id()) {
    return Cat("the client got the response to ", reply_.request_id);
  }
  if (const Attempt* const attempt = source();
      attempt != nullptr && !reply_.cache_hit && attempt->request != request_.number) {
    return Cat("the client got the content of r", attempt->request);
  }
  if (request_.number != connection_.requests.front()) {
    return "";  // the rest is about the connection
  }
  if (!connection_.protocol_error.empty()) {
    return "the gateway has broken the protocol: " + connection_.protocol_error;
  }
  const bool unhurried =
      connection_.plan.stall == Duration() && !history_.Disturbed(history_.requests[connection_.requests.back()]);
  return unhurried && connection_.ignored_for > kIdleTimeout - Duration::Seconds(1)
             ? "a request of this connection was ignored until the connection timed out"
             : "";
}

std::string RequestCheck::Backpressure() const {
  // The first bytes of a response decide about a retry, and one more read may be on its way.
  constexpr size_t kDirectBytes = 24 * 1024;
  // A forwarding node and a WebSocket session each add two sockets and a queue.
  const size_t hops =
      (connection_.plan.passive ? 1U : 0U) + (connection_.plan.transport == Transport::kResponsesSocket ? 1U : 0U);
  const size_t socket_bytes = history_.scenario.kernel.socket_bytes;
  for (const size_t number : request_.attempts) {
    const Attempt& attempt = history_.attempts[number];
    // Behind a hop, the gateway notices the blocked client only when it has something to write.
    const bool held_whole = !attempt.stream || attempt.script.unexpected() || attempt.api == Api::kMcp ||
                            (history_.GuardsOf(attempt) & (kWebhook | kJudge)) != 0;
    const size_t allowed =
        kDirectBytes + socket_bytes + hops * (2 * socket_bytes + 2 * kHighWatermark + attempt.largest_event);
    if (attempt.taken_while_blocked > allowed && !(hops > 0 && held_whole)) {
      return Cat("the gateway has read ", attempt.taken_while_blocked, " bytes of attempt ", number,
                 " while the client was blocked");
    }
    if (attempt.withheld > kWithheldBytesMax + allowed + 4 * attempt.largest_event) {
      return Cat("the gateway has withheld ", attempt.withheld, " bytes of attempt ", number);
    }
  }
  return "";
}

std::string RequestCheck::KeepAlives() const {
  const bool takes_comments = over_http() && prompt_.stream && prompt_.api != Api::kGemini && !reply_.compressed &&
                              !(reply_.fixed_length && reply_.status == 200) && !connection_.plan.http_1_0;
  if (!takes_comments || disturbed_ || connection_.plan.stall > Duration() || last_ == nullptr ||
      last_->script.unexpected()) {
    return "";
  }
  // An event that is not forwarded may restart the interval once.
  return reply_.longest_silence > kKeepAlive * 2 + Duration::Millis(200)
             ? Cat("the client has heard nothing for ", reply_.longest_silence.millis(), " ms")
             : "";
}

std::string RequestCheck::Ending() const {
  if (last_ == nullptr) {
    return "";
  }
  // What the gateway has written before may still be on its way.
  constexpr Duration kInFlight = Duration::Millis(100);
  if (final_row_ != nullptr && last_->began > final_row_->at + kInFlight) {
    return "a provider was called after the request was settled";
  }
  if (history_.scenario.incident == Incident::kRevocation && last_->began > history_.incident_at + kInFlight) {
    return "a provider was called after the key was revoked";
  }
  return "";
}

// The checks expect the scenario's guardrails, which only a request that began before their deletion is sure to keep.
bool MayBeUnguarded(const History& history, const Request& request) {
  const bool keeps_policy = !request.attempts.empty() && history.PromptOf(request).api != Api::kRealtime;
  const Instant admitted = keeps_policy ? history.attempts[request.attempts.front()].began : Instant::Never();
  return history.scenario.incident == Incident::kNoGuardrails && admitted >= history.incident_at;
}

}  // namespace

std::vector<Violation> CheckInvariants(const History& history) {
  using Checker = std::string (RequestCheck::*)() const;
  constexpr std::array<Checker, 16> kCheckers = {&RequestCheck::Guardrails,
                                                 &RequestCheck::OneSource,
                                                 &RequestCheck::CacheHit,
                                                 &RequestCheck::Settlement,
                                                 &RequestCheck::SoundResponse,
                                                 &RequestCheck::IncompleteResponse,
                                                 &RequestCheck::Order,
                                                 &RequestCheck::Backpressure,
                                                 &RequestCheck::KeepAlives,
                                                 &RequestCheck::Ending,
                                                 &RequestCheck::With<CheckDoubleBilling>,
                                                 &RequestCheck::With<CheckStarvation>,
                                                 &RequestCheck::With<CheckPace>,
                                                 &RequestCheck::With<CheckStaleDispatch>,
                                                 &RequestCheck::With<CheckAccess>,
                                                 &RequestCheck::With<CheckDetour>};
  std::vector<Violation> violations;
  for (const Request& request : history.requests) {
    if (MayBeUnguarded(history, request)) {
      continue;
    }
    const RequestCheck check(history, request);
    for (size_t i = 0; i < kCheckers.size(); ++i) {
      if (const std::string wrong = (check.*kCheckers[i])(); !wrong.empty()) {
        violations.push_back({i + 1, Cat(wrong, " (", check.Describe(), ")")});
      }
    }
  }
  if (history.disguise_passed) {
    violations.push_back({1, "a provider got the secret of a disguised request"});
  }
  if (history.judge_rows > history.judge_calls) {
    violations.push_back({4, Cat(history.judge_calls, " calls of the judge have ", history.judge_rows, " records")});
  }
  int64_t recorded = 0;
  for (const Row& row : history.rows) {
    recorded += row.record.tokens.input + row.record.tokens.output;
  }
  if (history.charged_tokens.value_or(recorded) != recorded) {
    violations.push_back(
        {4, Cat("the key's limit counts ", *history.charged_tokens, " tokens, and the usage log ", recorded)});
  }
  // Up to the watermark and one large write, the number of connections bounds the bytes instead of the budget.
  constexpr size_t kUncountedBytesMax = 48 * 1024;
  if (history.uncounted_bytes > kUncountedBytesMax) {
    violations.push_back(
        {8, Cat(history.uncounted_bytes, " bytes wait for a client, and the memory budget does not count them")});
  }
  for (const std::string& leftover : history.leftovers) {
    violations.push_back({10, leftover});
  }
  return violations;
}

}  // namespace aurora::connsim
