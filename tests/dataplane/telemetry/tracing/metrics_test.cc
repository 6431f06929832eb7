// The histograms of what providers did.
#include <numeric>

#include "dataplane/telemetry/tracing/gen_ai_metrics.h"
#include "tests/dataplane/telemetry/tracing/make.h"
#include "tests/support/test.h"

namespace aurora::telemetry {
namespace {

TEST_CASE("each attempt is measured, and tokens count for the one that answered") {
  GenAiMetrics metrics;
  CHECK(metrics.empty());
  metrics.Observe(*MakeTrace());
  metrics.Observe(*MakeTrace());
  const auto& durations = metrics.all().at("gen_ai.client.operation.duration").series;
  REQUIRE(durations.size() == 2);
  for (const auto& [series, histogram] : durations) {
    CHECK(histogram.count == 2);
    CHECK(series.error == (series.provider == "openai" ? "" : "503"));
    CHECK(histogram.sum == Approx(series.provider == "openai" ? 1.0 : 0.002));
    CHECK(std::accumulate(histogram.counts.begin(), histogram.counts.end(), uint64_t{0}) == 2);
  }
  REQUIRE(metrics.all().at("gen_ai.client.operation.time_to_first_chunk").series.size() == 1);
  const auto& tokens = metrics.all().at("gen_ai.client.token.usage").series;
  REQUIRE(tokens.size() == 2);
  for (const auto& [series, histogram] : tokens) {
    CHECK(histogram.sum == (series.token_type == "input" ? 24 : 68));
    // 12 tokens are in the bucket up to 16, 34 in that up to 64.
    CHECK(histogram.counts[series.token_type == "input" ? 2 : 3] == 2);
  }
}

TEST_CASE("a value on a bound belongs to the bucket below it") {
  GenAiMetrics metrics;
  const auto trace = MakeTrace();
  trace->record.tokens = {.input = 16, .output = 0};
  metrics.Observe(*trace);
  CHECK(metrics.all().at("gen_ai.client.token.usage").series.begin()->second.counts[2] == 1);
}

TEST_CASE("requests for names without end share one series") {
  GenAiMetrics metrics;
  const auto trace = MakeTrace();
  trace->attempts.erase(trace->attempts.begin());
  for (size_t i = 0; i < kSeriesMax + 100; ++i) {
    trace->attempts[0].model = "made-up-" + std::to_string(i);
    metrics.Observe(*trace);
  }
  const auto& series = metrics.all().at("gen_ai.client.operation.duration").series;
  CHECK(series.size() == kSeriesMax + 1);
  uint64_t beyond = 0;
  for (const auto& [key, histogram] : series) {
    beyond += key.overflow ? histogram.count : 0;
  }
  CHECK(beyond == 100);
}

TEST_CASE("files and other requests without a model are not measured") {
  GenAiMetrics metrics;
  const auto trace = MakeTrace();
  trace->record.endpoint = model::Endpoint::kFiles;
  metrics.Observe(*trace);
  CHECK(metrics.empty());
}

TEST_CASE("the latest conventions have metrics of their own for inference and embeddings") {
  GenAiMetrics metrics(Conventions::kLatest);
  const auto trace = MakeTrace();
  trace->record.tokens = {
      .input = 12, .output = 34, .cached_input = 5, .cache_creation_input = 3, .reasoning = 7, .audio_input = 2};
  trace->attempts[1].chunk_gaps = Histogram::Of(0.25, kSecondBounds);
  metrics.Observe(*trace);
  trace->record.endpoint = model::Endpoint::kEmbeddings;
  trace->attempts.erase(trace->attempts.begin());
  metrics.Observe(*trace);
  std::map<std::string, double> sums;
  for (const auto& [name, measured] : metrics.all()) {
    for (const auto& [series, histogram] : measured.series) {
      sums[std::string(name) + " " + std::string(series.modality) + series.error] = histogram.sum;
    }
  }
  const std::map<std::string, double> expected = {
      {"gen_ai.client.embeddings.duration ", 0.5},
      {"gen_ai.client.embeddings.operation.input_tokens ", 12},
      {"gen_ai.client.inference.duration ", 0.5},
      {"gen_ai.client.inference.duration 503", 0.001},
      {"gen_ai.client.inference.operation.input_tokens ", 12},
      {"gen_ai.client.inference.operation.input_tokens 503", 0},
      {"gen_ai.client.inference.operation.output_tokens ", 34},
      {"gen_ai.client.inference.operation.output_tokens 503", 0},
      {"gen_ai.client.inference.time_per_output_chunk ", 0.25},
      {"gen_ai.client.inference.time_to_first_chunk ", 0.1},
      {"gen_ai.client.inference.usage.cache_read.input_tokens unknown", 5},
      {"gen_ai.client.inference.usage.cache_write.input_tokens unknown", 3},
      {"gen_ai.client.inference.usage.input_tokens audio", 2},
      {"gen_ai.client.inference.usage.input_tokens unknown", 10},
      {"gen_ai.client.inference.usage.output_tokens unknown", 34},
      {"gen_ai.client.inference.usage.reasoning.output_tokens ", 7},
  };
  CHECK(sums == expected);
}

}  // namespace
}  // namespace aurora::telemetry
