// GenAiMetrics: histograms and counters of what providers did in each attempt.
// Source: the conventions for generative AI (names.h): names, units, attributes and buckets. Thread: pure.
// Bounds: kSeriesMax series for each instrument; what comes beyond them counts in one series more, as OpenTelemetry's
// own libraries do.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "dataplane/telemetry/tracing/histogram.h"
#include "dataplane/telemetry/tracing/names.h"
#include "dataplane/telemetry/tracing/trace.h"

namespace aurora::telemetry {

inline constexpr size_t kSeriesMax = 2000;

struct Instrument {
  enum Kind : uint8_t { kHistogram, kCounter };  // a counter's value is the sum of its observations

  std::string_view name;
  std::string_view unit;
  std::string_view help;
  Kind kind = kHistogram;

  const Bounds& bounds() const { return unit == "s" ? kSecondBounds : kTokenBounds; }
};

// An attribute that is "" is left out.
struct Series {
  std::string_view operation = {};
  std::string_view provider = {};  // gen_ai.provider.name
  std::string_view token_type = {};
  std::string_view modality = {};
  std::string model = {};
  std::string host = {};
  uint16_t port = 0;
  std::string error = {};
  bool overflow = false;  // stands for all series beyond kSeriesMax

  auto operator<=>(const Series&) const = default;
};

struct Measured {
  const Instrument* instrument = nullptr;
  std::map<Series, Histogram> series;
};

class GenAiMetrics {
 public:
  explicit GenAiMetrics(Conventions conventions = Conventions::kV141) : conventions_(conventions) {}

  void Observe(const Trace& trace);
  // The instruments that have observations, by name.
  const std::map<std::string_view, Measured>& all() const { return all_; }
  bool empty() const { return all_.empty(); }

 private:
  void ObserveOperation(const Attempt& attempt, bool stream, const model::TokenCounts& tokens, Series series);
  void ObserveInference(const Attempt& attempt, bool stream, const model::TokenCounts& tokens, Series series);
  void AddChunks(const Instrument& first, const Instrument& next, const Series& series, const Attempt& attempt);
  void AddUsed(const Instrument& instrument, const Series& series, int64_t tokens);
  void Add(const Instrument& instrument, const Series& series, const Histogram& observed);

  Conventions conventions_;
  std::map<std::string_view, Measured> all_;
};

}  // namespace aurora::telemetry
