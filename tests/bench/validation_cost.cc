// Compares ScanRequest with simdjson's first stage on the request body that is on stdin (ADR 0025).
// `tools/bench --turns validator` runs it. Prints the best time of each in microseconds.
#include <algorithm>
#include <chrono>
#include <iostream>
#include <iterator>
#include <string>

#include "dataplane/http/payload/json_impl.h"
#include "dataplane/http/payload/json_scan.h"
#include "shared/base/check.h"

namespace {

template <class Work>
double BestMicros(Work work) {
  constexpr int kRuns = 200;
  auto best = std::chrono::duration<double, std::micro>::max();
  for (int i = 0; i < kRuns; ++i) {
    const auto began = std::chrono::steady_clock::now();
    AURORA_CHECK(work());
    best = std::min<decltype(best)>(best, std::chrono::steady_clock::now() - began);
  }
  return best.count();
}

}  // namespace

int main() {
  namespace llm = aurora::llm;
  const std::string padded =
      std::string(std::istreambuf_iterator<char>(std::cin), {}) + std::string(llm::kJsonPadding, ' ');
  const std::string_view body(padded.data(), padded.size() - llm::kJsonPadding);
  llm::JsonParser parser;
  const double own = BestMicros([&] {
    llm::RequestScan scan;
    llm::ScanRequest(parser, body, scan);
    return scan.error == llm::ScanError::kNone;
  });
  const double library = BestMicros([&] {
    llm::json::Document document;
    return llm::json::Parse(parser, body, document);
  });
  std::cout << own << ' ' << library << '\n';
}
