// Turn: one response or transcription of a Realtime session, which is admitted and settled like a request.
// Thread: one loop. Pure. Always: it uses the policy and the prices of the time when it began.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "dataplane/base/json/json.h"
#include "dataplane/proxy/admission/admission.h"
#include "dataplane/proxy/settlement/settlement.h"

namespace aurora::guard {
struct Workflow;
}

namespace aurora::websocket {

// Null: none applies.
const guard::Workflow* WorkflowOf(const admission::Admission& admission, std::string_view provider,
                                  std::string_view model);

// The bytes that have passed, for a turn that ends without a report of its usage.
struct Volume {
  uint64_t audio_bytes = 0;  // as base64
  uint64_t text_bytes = 0;
};

class Turn {
 public:
  explicit Turn(admission::Environment& environment) : admission_(environment), settlement_(environment) {}

  // `session`: its admission and its record. `number` counts its turns.
  admission::Rejected Begin(const admission::Admission& session, const model::UsageRecord& record, uint64_t number,
                            std::string_view model);
  // As Admission::Reserve. The session holds the place among the concurrent requests.
  admission::Rejected Reserve();
  admission::Reservation& reservation() { return settlement_.reservation(); }

  // `usage`: as in `response.done`, or of a transcription.
  void Report(dialect::Json usage);
  bool reported() const { return reported_; }

  // Instead of Report. `earlier`: the tokens of the turn before, which are this one's context; `input`: what was sent
  // since.
  void Estimate(const model::TokenCounts& earlier, const Volume& input);

  // Takes the usage of the event, or estimates it from the `seconds` of audio and the transcript.
  void EndTranscription(dialect::Json event, double seconds);

  model::UsageRecord& record() { return settlement_.record(); }
  // Returns the final record.
  const model::UsageRecord& Settle(model::Outcome outcome);

  std::string id;  // as StreamIdOf
  Volume output;
  bool transcribes = false;
  std::optional<model::Outcome> ending;  // that the provider has reported

 private:
  admission::Admission admission_;
  settlement::Settlement settlement_;
  bool budgets_ = true;
  bool reported_ = false;
};

}  // namespace aurora::websocket
