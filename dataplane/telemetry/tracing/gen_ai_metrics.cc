#include "dataplane/telemetry/tracing/gen_ai_metrics.h"

namespace aurora::telemetry {
namespace {

constexpr Instrument Times(std::string_view name, std::string_view help) {
  return {name, "s", help, Instrument::kHistogram};
}
constexpr Instrument Tokens(std::string_view name, std::string_view help, Instrument::Kind kind) {
  return {name, "{token}", help, kind};
}

constexpr std::string_view kDurationHelp = "GenAI operation duration.";
constexpr std::string_view kFirstChunkHelp = "Time from the request to a provider until the first chunk of its stream.";
constexpr std::string_view kNextChunkHelp = "Time from one chunk of a stream to the next.";

constexpr Instrument kDuration = Times("gen_ai.client.operation.duration", kDurationHelp);
constexpr Instrument kFirstChunk = Times("gen_ai.client.operation.time_to_first_chunk", kFirstChunkHelp);
constexpr Instrument kNextChunk = Times("gen_ai.client.operation.time_per_output_chunk", kNextChunkHelp);
constexpr Instrument kTokenUsage =
    Tokens("gen_ai.client.token.usage", "Number of input and output tokens used.", Instrument::kHistogram);

// Of Conventions::kLatest.
constexpr Instrument kInferenceDuration = Times("gen_ai.client.inference.duration", kDurationHelp);
constexpr Instrument kInferenceFirstChunk = Times("gen_ai.client.inference.time_to_first_chunk", kFirstChunkHelp);
constexpr Instrument kInferenceNextChunk = Times("gen_ai.client.inference.time_per_output_chunk", kNextChunkHelp);
constexpr Instrument kInferenceInput =
    Tokens("gen_ai.client.inference.operation.input_tokens", "Input tokens of one operation.", Instrument::kHistogram);
constexpr Instrument kInferenceOutput = Tokens("gen_ai.client.inference.operation.output_tokens",
                                               "Output tokens of one operation.", Instrument::kHistogram);
constexpr Instrument kUsedInput =
    Tokens("gen_ai.client.inference.usage.input_tokens", "Input tokens, with cached ones.", Instrument::kCounter);
constexpr Instrument kUsedOutput =
    Tokens("gen_ai.client.inference.usage.output_tokens", "Output tokens, with reasoning.", Instrument::kCounter);
constexpr Instrument kUsedCacheRead = Tokens("gen_ai.client.inference.usage.cache_read.input_tokens",
                                             "Input tokens read from a provider's cache.", Instrument::kCounter);
constexpr Instrument kUsedCacheWrite = Tokens("gen_ai.client.inference.usage.cache_write.input_tokens",
                                              "Input tokens written to a provider's cache.", Instrument::kCounter);
constexpr Instrument kUsedReasoning = Tokens("gen_ai.client.inference.usage.reasoning.output_tokens",
                                             "Output tokens of reasoning.", Instrument::kCounter);
constexpr Instrument kEmbeddingsDuration = Times("gen_ai.client.embeddings.duration", kDurationHelp);
constexpr Instrument kEmbeddingsInput =
    Tokens("gen_ai.client.embeddings.operation.input_tokens", "Input tokens of one operation.", Instrument::kHistogram);

Histogram OneTime(int64_t us) {
  return Histogram::Of(static_cast<double>(us) / 1e6, kSecondBounds);
}
Histogram OneCount(int64_t tokens) {
  return Histogram::Of(static_cast<double>(tokens), kTokenBounds);
}

}  // namespace

void GenAiMetrics::Add(const Instrument& instrument, const Series& series, const Histogram& observed) {
  Measured& measured = all_[instrument.name];
  measured.instrument = &instrument;
  const bool fits = measured.series.size() < kSeriesMax || measured.series.contains(series);
  (fits ? measured.series[series] : measured.series[{.overflow = true}]).Merge(observed);
}

void GenAiMetrics::AddUsed(const Instrument& instrument, const Series& series, int64_t tokens) {
  if (tokens > 0) {
    Add(instrument, series, OneCount(tokens));
  }
}

void GenAiMetrics::AddChunks(const Instrument& first, const Instrument& next, const Series& series,
                             const Attempt& attempt) {
  if (attempt.first_chunk_us > 0) {
    Add(first, series, OneTime(attempt.first_chunk_us));
  }
  if (attempt.chunk_gaps.count > 0) {
    Add(next, series, attempt.chunk_gaps);
  }
}

void GenAiMetrics::ObserveOperation(const Attempt& attempt, bool stream, const model::TokenCounts& tokens,
                                    Series series) {
  Add(kDuration, series, OneTime(attempt.ended_us - attempt.began_us));
  series.error.clear();
  if (stream) {
    AddChunks(kFirstChunk, kNextChunk, series, attempt);
  }
  series.token_type = "input";
  AddUsed(kTokenUsage, series, tokens.input);
  series.token_type = "output";
  AddUsed(kTokenUsage, series, tokens.output);
}

void GenAiMetrics::ObserveInference(const Attempt& attempt, bool stream, const model::TokenCounts& tokens,
                                    Series series) {
  Add(kInferenceDuration, series, OneTime(attempt.ended_us - attempt.began_us));
  Add(kInferenceInput, series, OneCount(tokens.input));
  Add(kInferenceOutput, series, OneCount(tokens.output));
  series.error.clear();
  if (stream) {
    AddChunks(kInferenceFirstChunk, kInferenceNextChunk, series, attempt);
  }
  AddUsed(kUsedReasoning, series, tokens.reasoning);
  series.modality = "audio";
  AddUsed(kUsedInput, series, tokens.audio_input);
  AddUsed(kUsedOutput, series, tokens.audio_output);
  series.modality = "unknown";  // most providers count text and images together
  AddUsed(kUsedInput, series, tokens.input - tokens.audio_input);
  AddUsed(kUsedOutput, series, tokens.output - tokens.audio_output);
  AddUsed(kUsedCacheRead, series, tokens.cached_input);
  AddUsed(kUsedCacheWrite, series, tokens.cache_creation_input);
}

void GenAiMetrics::Observe(const Trace& trace) {
  const std::string_view operation = model::NamesOf(trace.record.endpoint).trace;
  if (operation.empty() || !trace.mcp_method.empty()) {
    return;
  }
  const bool latest = conventions_ == Conventions::kLatest;
  for (const Attempt& attempt : trace.attempts) {
    const Series series{.operation = operation,
                        .provider = ProviderNameOf(attempt.type, conventions_),
                        .model = attempt.model,
                        .host = attempt.host,
                        .port = attempt.port,
                        .error = ErrorOf(attempt)};
    const model::TokenCounts tokens = attempt.answered ? trace.record.tokens : model::TokenCounts{};
    if (latest && operation == "embeddings") {
      Add(kEmbeddingsDuration, series, OneTime(attempt.ended_us - attempt.began_us));
      Add(kEmbeddingsInput, series, OneCount(tokens.input));
    } else if (latest && (operation == "chat" || operation == "generate_content" || operation == "text_completion")) {
      ObserveInference(attempt, trace.record.stream, tokens, series);
    } else {
      ObserveOperation(attempt, trace.record.stream, tokens, series);
    }
  }
}

}  // namespace aurora::telemetry
