// Settlement: turns what was seen of a request into one usage record and one charge, however the request ends. It sees
// no HTTP messages, so any transport can use it. Source: docs/reference/pricing.md, docs/internals/ledger.md.
// Thread: one loop. Pure. Memory: no allocation for a request whose usage is reported.
// Always: the limits are charged exactly the tokens and the cost of the record. Settle is called at most once, and the
// record is final afterwards. Without it nothing is charged and the reservation is given back, as for a request that
// another node takes over.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "dataplane/base/types/usage_record.h"
#include "dataplane/http/routes/route_info.h"
#include "dataplane/proxy/admission/caller.h"
#include "dataplane/proxy/admission/environment.h"
#include "dataplane/proxy/admission/reservation.h"

namespace aurora::settlement {

// What the table of operations says about a request that may cost money.
struct Operation {
  std::string name;
  bool known = true;
  bool unmetered = false;      // The vendor bills something that the usage does not show.
  bool free = false;           // The vendor bills nothing unless the response reports it.
  bool updates = false;        // Its response repeats the usage of the object, which was charged when it was created.
  uint32_t audio_seconds = 0;  // of a transcription: the estimated length of its recording
};

// How a request ended.
struct Ending {
  model::Outcome outcome = model::Outcome::kSuccess;
  const model::Catalog* catalog = nullptr;  // that the request was admitted by; null: it was not admitted
  const model::Model* model = nullptr;      // of the last attempt; null: the catalog does not list it
  routes::Metering metering = routes::Metering::kFree;
  bool executed = false;  // a provider has accepted the request, or had received it when it was cancelled
  bool usage_reported = false;
  uint64_t unreported_output = 0;  // estimated tokens of the text that passed after the last report
  bool repeats_usage = false;      // that is charged elsewhere: the response is cached or stored, or starts a job
  uint64_t streamed_output = 0;    // estimated tokens of all the text that passed in events
  bool discarded = false;          // this node could not use the response
  bool bills_request = false;      // a price per request applies, whatever the outcome
  // The model that a deployment has named; "": none has.
  std::string_view response_model = {};
  // The route of a call that the vendor bills; null: a call without usage is free, as that of an MCP tool.
  const routes::RouteInfo* route = nullptr;
  const Operation* operation = nullptr;  // null: the route says how it is billed
  std::string_view unmetered_tool = {};  // the operation of a tool that the provider has run and bills separately
  bool counts_operation = false;  // The units are pages or seconds of video, for which an operation's price may stand.
  bool lacks_rate = false;        // These units may cost more than the price of their model says.
  bool client_left = false;       // The client has closed its connection while a healthy target was working.
  Duration run_time = {};         // since the last attempt was sent; zero: it is unknown
};

class Settlement {
 public:
  explicit Settlement(admission::Environment& environment) : environment_(environment) {}

  // The request has arrived.
  void Begin() {
    started_ = environment_.now;
    record_.started_unix_us = environment_.UsageTimeUs();
  }
  // In place of Begin, for an attempt of `request` that another one follows. It is priced even without a usage row.
  void BeginAttemptOf(const Settlement& request) {
    started_ = request.started_;
    Expect(request.prompt_tokens_, request.output_max_);
    record_ = request.record_;
    record_.metered = true;
    record_.superseded = true;
  }
  // Attributes the request to its caller. A request without a known key gets no usage row.
  void Attribute(const admission::Caller& caller, bool authenticated);

  // Those who handle the request write here what they see: the target, the status, tokens, sizes and errors.
  model::UsageRecord& record() { return record_; }
  const model::UsageRecord& record() const { return record_; }
  // For Admission::Reserve.
  admission::Reservation& reservation() { return reservation_; }

  // What an estimate starts from. `output_max` is the client's limit; 0: it set none.
  void Expect(uint64_t prompt_tokens, uint32_t output_max) {
    prompt_tokens_ = static_cast<uint32_t>(prompt_tokens);
    output_max_ = output_max;
  }
  uint32_t prompt_tokens() const { return prompt_tokens_; }
  uint32_t output_max() const { return output_max_; }
  // More of the response has passed.
  void Progress(uint64_t unreported_output) {
    if (reservation_.held()) [[unlikely]] {
      reservation_.Grow(record_.tokens.output + static_cast<int64_t>(unreported_output), environment_.now);
    }
  }
  void Settle(const Ending& ending);

 private:
  void Price(const Ending& ending);
  const model::Facts* FactsOfModel(const Ending& ending);
  std::string UnmeasuredOperation(const Ending& ending, const model::Facts* facts) const;
  std::string OperationOfUnits(const Ending& ending, const model::Facts* facts);
  void NoteOperation(const Ending& ending, std::string_view name);
  bool NeedsEstimate(const Ending& ending) const;
  bool MayCost(const Ending& ending) const;
  int64_t OutputByTime(const Ending& ending);
  void Estimate(const Ending& ending, int64_t least_output);
  admission::ModelHistory::Output& output_history() {
    return environment_.history.OutputOf(record_.model_slot, record_.provider.view(), record_.model.view());
  }
  admission::Calibration::Entry& calibration() {
    return environment_.calibration.Of(record_.auth_key_id.view(), record_.model_slot);
  }

  admission::Environment& environment_;
  Instant started_;  // Never: settled
  uint32_t prompt_tokens_ = 0;
  uint32_t output_max_ = 0;
  admission::Reservation reservation_;
  model::UsageRecord record_;
};

}  // namespace aurora::settlement
