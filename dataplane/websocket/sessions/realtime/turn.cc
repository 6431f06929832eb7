#include "dataplane/websocket/sessions/realtime/turn.h"

#include <algorithm>
#include <cmath>

#include "dataplane/guardrails/engine/policy.h"

namespace aurora::websocket {
namespace {

// 24 kHz PCM is 64 000 bytes of base64 a second. OpenAI counts ten tokens for a second of input, twenty for output.
constexpr uint64_t kInputAudioBytesPerToken = 6400;
constexpr double kInputTokensPerSecond = 10;
constexpr uint64_t kOutputAudioBytesPerToken = 3200;
constexpr uint64_t kTextBytesPerToken = 4;

int64_t CountOf(dialect::Json value) {
  constexpr int64_t kTokensMax = 1'000'000'000;
  return std::clamp<int64_t>(value.Int().value_or(0), 0, kTokensMax);
}

int64_t TokensOf(uint64_t bytes, uint64_t bytes_per_token) {
  return static_cast<int64_t>((bytes + bytes_per_token - 1) / bytes_per_token);
}

// The provider counts cached tokens also among those of their kind; TokenCounts does not.
model::TokenCounts ReadUsage(dialect::Json usage) {
  const dialect::Json input = usage["input_token_details"];
  const dialect::Json cached = input["cached_tokens_details"];
  model::TokenCounts tokens;
  tokens.input = CountOf(usage["input_tokens"]);
  tokens.output = CountOf(usage["output_tokens"]);
  tokens.cached_input = CountOf(input["cached_tokens"]);
  tokens.cached_audio_input = CountOf(cached["audio_tokens"]);
  tokens.audio_input = std::max<int64_t>(CountOf(input["audio_tokens"]) - tokens.cached_audio_input, 0);
  tokens.image_input = std::max<int64_t>(CountOf(input["image_tokens"]) - CountOf(cached["image_tokens"]), 0);
  tokens.audio_output = CountOf(usage["output_token_details"]["audio_tokens"]);
  tokens.units.audio_seconds =
      static_cast<uint32_t>(std::ceil(std::clamp(usage["seconds"].Number().value_or(0), 0.0, 86'400.0)));
  return tokens;
}

}  // namespace

const guard::Workflow* WorkflowOf(const admission::Admission& admission, std::string_view provider,
                                  std::string_view model) {
  const guard::Policy* const guards = admission.catalog().guards.get();
  return guards == nullptr ? nullptr : guards->Find(admission.key().user_path, provider, model).workflow;
}

admission::Rejected Turn::Begin(const admission::Admission& session, const model::UsageRecord& record, uint64_t number,
                                std::string_view model) {
  constexpr size_t kSessionIdBytesMax = 52;
  model::UsageRecord& own = settlement_.record();
  settlement_.Begin();
  own.request_id = std::string(record.request_id.view().substr(0, kSessionIdBytesMax)) + "-" + std::to_string(number);
  own.auth_key_id = record.auth_key_id;
  own.user_path = record.user_path;
  own.provider = record.provider;
  own.credential_id = record.credential_id;
  own.provider_slot = record.provider_slot;
  own.model = model;
  own.model_slot = model == record.model.view() ? record.model_slot : model::kNoSlot;
  own.requested_model = record.requested_model;
  own.by_alias = record.by_alias;
  own.session = record.session;
  own.client_program = record.client_program;
  own.tags = record.tags;
  own.endpoint = record.endpoint;
  own.term = record.term;
  own.stream = own.metered = true;
  own.status = 200;
  own.attempts = 1;
  admission::Rejected rejected = admission_.Resume(session);
  if (const guard::Workflow* const workflow = WorkflowOf(admission_, own.provider.view(), model)) {
    own.metered = workflow->usage;
    budgets_ = workflow->budget;
  }
  return rejected;
}

admission::Rejected Turn::Reserve() {
  model::UsageRecord& record = settlement_.record();
  // A transcription may have a price per minute, for which an estimate of tokens would reserve nothing.
  const admission::Demand demand{.target = {},
                                 .model = record.model.view(),
                                 .metering = transcribes ? routes::Metering::kOpaque : routes::Metering::kReported,
                                 .budgets = budgets_,
                                 .server = record.provider.view(),
                                 .running = false};
  return admission_.has_limits() ? admission_.Reserve(demand, reservation(), record) : std::nullopt;
}

void Turn::Report(dialect::Json usage) {
  settlement_.record().tokens = ReadUsage(usage);
  reported_ = true;
}

// The estimate has tokens and seconds, of which a price uses one.
void Turn::EndTranscription(dialect::Json event, double seconds) {
  transcribes = true;
  ending = model::Outcome::kSuccess;
  if (const dialect::Json usage = event["usage"]; usage["input_tokens"] || usage["seconds"]) {
    Report(usage);
    return;
  }
  seconds = std::min(seconds, 86'400.0);
  model::TokenCounts& tokens = settlement_.record().tokens;
  tokens.units.audio_seconds = static_cast<uint32_t>(std::ceil(seconds));
  tokens.input = tokens.audio_input = static_cast<int64_t>(std::ceil(seconds * kInputTokensPerSecond));
  tokens.output = TokensOf(event["transcript"].text().size(), kTextBytesPerToken);
}

void Turn::Estimate(const model::TokenCounts& earlier, const Volume& input) {
  model::TokenCounts& tokens = settlement_.record().tokens;
  tokens.cached_input = earlier.input;
  tokens.cached_audio_input = earlier.audio_input + earlier.cached_audio_input;
  tokens.audio_input = earlier.audio_output + TokensOf(input.audio_bytes, kInputAudioBytesPerToken);
  tokens.input = tokens.cached_input + tokens.audio_input +
                 std::max<int64_t>(earlier.output - earlier.audio_output, 0) +
                 TokensOf(input.text_bytes, kTextBytesPerToken);
  tokens.audio_output = TokensOf(output.audio_bytes, kOutputAudioBytesPerToken);
  tokens.output = tokens.audio_output + TokensOf(output.text_bytes, kTextBytesPerToken);
}

// The provider bills a turn that the limits have not admitted, too.
const model::UsageRecord& Turn::Settle(model::Outcome outcome) {
  const bool charged = reservation().granted();
  settlement_.Settle({.outcome = outcome,
                      .catalog = &admission_.catalog(),
                      .metering = routes::Metering::kReported,
                      .executed = true,
                      .usage_reported = reported_});
  model::UsageRecord& record = settlement_.record();
  record.upstream_us = record.latency_us;
  if (!charged && admission_.has_limits()) {
    admission_.Spend(record, budgets_);
  }
  return record;
}

}  // namespace aurora::websocket
